/**
 * @file
 * @brief What a command in a log of Redis did to keys, also where this server cannot do it again.
 *
 * A command stands in a log only if it took effect. So a condition in it was met, and the key that it wrote
 * no longer holds what it held before, whether or not the command is known here. Commands are as Redis 8.8
 * and Valkey 9.1 log them.
 *
 * Functions of the command that the reader has read last.
 */
#ifndef BLITZDB_TRANSFER_AOF_COMMAND_H
#define BLITZDB_TRANSFER_AOF_COMMAND_H

#include "aof_reader.h"
#include "base/slice.h"

/** A key that a command replaces, whatever it held. */
struct bzx_aof_replaced {
    size_t index; /**< of the argument; 0: none */
    unsigned long keyspace;
};

/** Whether an argument is this word, in capital letters or not. */
bool bzx_aof_argument_is(const struct bzx_aof_reader *reader, size_t index, const char *word);

/** The number that an argument begins with. */
unsigned long bzx_aof_number_at(const struct bzx_aof_reader *reader, size_t index);

/** What COPY or RENAME replaced; `keyspace` is that of the last SELECT. */
struct bzx_aof_replaced bzx_aof_find_replaced(const struct bzx_aof_reader *reader, unsigned long keyspace);

/** The argument that is the key which the command changed; 0: none that is kept here. */
size_t bzx_aof_find_changed(const struct bzx_aof_reader *reader);

/** Most words of a translated command. */
enum { BZX_AOF_WORDS_MAX = 8 };

/**
 * Says the same in commands that this server knows, if only newer servers have the command or its condition.
 * @param[in] part which of these commands, from 0
 * @param[out] words_out its words, valid as long as the arguments
 * @return their number; 0: there is no such part. Without part 0 the command is to be taken as it stands.
 */
size_t bzx_aof_translate(const struct bzx_aof_reader *reader, size_t part,
                         struct bzs_slice words_out[BZX_AOF_WORDS_MAX]);

#endif
