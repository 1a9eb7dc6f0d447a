/**
 * @file
 * @brief Tells which keys a command in a log of Redis used, also if this server cannot run the command.
 *
 * A command is in a log only if it took effect, so any condition in it was met. Commands are as Redis 8.8 and
 * Valkey 9.1 log them.
 */
#ifndef BLITZDB_TRANSFER_AOF_COMMAND_H
#define BLITZDB_TRANSFER_AOF_COMMAND_H

#include "base/slice.h"
#include "process/replay.h"

/** A command with at least its name. The arguments are borrowed. */
struct bzx_aof_command {
    const struct bzs_slice *argv;
    size_t argc;
};

/** Returns true if the name of the command is one of these words, which are separated by blanks. */
static inline bool bzx_aof_is(struct bzx_aof_command command, const char *names) {
    return bzs_slice_is_among(command.argv[0], names);
}

/** Returns the index of the first argument at or after `from` that is one of these words, or 0. */
size_t bzx_aof_find_option(struct bzx_aof_command command, size_t from, const char *words);

/** Returns the number in an argument, or UINT_MAX if the argument is missing or is no such number. */
unsigned bzx_aof_number_at(struct bzx_aof_command command, size_t index);

/** Finds the keys of any command, and returns the number of ranges. No range goes beyond the arguments. */
size_t bzx_aof_find_keys(struct bzx_aof_command command,
                         struct bzs_replay_keys ranges_out[BZS_REPLAY_RANGES_MAX]);

/** Removes the options IDMP and IDMPAUTO from an XADD, and returns the new number of arguments. */
size_t bzx_aof_drop_producer(struct bzs_slice *argv, size_t argc);

/** Most words of a translated command. */
enum { BZX_AOF_WORDS_MAX = 8 };

/**
 * Says the same in commands that this server knows, if only newer servers have the command or its condition.
 * @param[in] part which of these commands, from 0
 * @param[out] words_out its words, valid as long as the arguments
 * @return their number; 0: there is no such part. Without part 0 the command is to be taken as it stands.
 */
size_t bzx_aof_translate(struct bzx_aof_command command, size_t part,
                         struct bzs_slice words_out[BZX_AOF_WORDS_MAX]);

#endif
