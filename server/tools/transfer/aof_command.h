/**
 * @file
 * @brief Finds the keys that a command in an append-only file used, even if this server cannot run the
 * command.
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

/** The name of a key, and the keyspace that holds it. */
struct bzx_aof_key {
    unsigned keyspace;
    struct bzs_slice name;
};

/** Returns true if the name of the command is one of these words, which are separated by blanks. */
static inline bool bzx_aof_is(struct bzx_aof_command command, const char *names) {
    return bzs_slice_is_among(command.argv[0], names);
}

/** Returns the index of the first argument at or after `from` that is one of these words, or 0. */
size_t bzx_aof_find_option(struct bzx_aof_command command, size_t from, const char *words);

/**
 * Returns the number in an argument, or UINT_MAX if the argument is missing or is not a number in the range
 * of `unsigned`.
 */
unsigned bzx_aof_number_at(struct bzx_aof_command command, size_t index);

/** Finds the keys of any command, and returns the number of ranges. No range goes beyond the arguments. */
size_t bzx_aof_find_keys(struct bzx_aof_command command,
                         struct bzs_replay_keys ranges_out[BZS_REPLAY_RANGES_MAX]);

/**
 * Returns true for a command that moves or copies the key in its first argument. The command runs in
 * `keyspace`, and `to_out` receives the destination.
 */
bool bzx_aof_moves_or_copies(unsigned keyspace, struct bzx_aof_command command, struct bzx_aof_key *to_out);

/** Returns true for a SORT with a pattern, which may read any key. */
bool bzx_aof_reads_by_pattern(struct bzx_aof_command command);

/**
 * Removes the options IDMP and IDMPAUTO from an XADD, and returns the new number of arguments. That is 0 if
 * the source has recognized the entry as a duplicate, and the command must be skipped.
 */
size_t bzx_aof_drop_producer(struct bzs_slice *argv, size_t argc);

/** The limit on the words of a translated command. */
enum { BZX_AOF_WORDS_MAX = 8 };

/**
 * Translates a command or condition that only newer servers have into commands that this server knows.
 *
 * `part` selects one of the resulting commands, starting at 0. `words_out` receives its words, which are
 * valid as long as the arguments. Returns their number, or 0 if there is no such part. A command that has no
 * part 0 needs no translation.
 */
size_t bzx_aof_translate(struct bzx_aof_command command, size_t part,
                         struct bzs_slice words_out[BZX_AOF_WORDS_MAX]);

#endif
