/**
 * @file
 * @brief The commands that build a collection under its key, in the place of whatever is there.
 *
 * DEL; HSET, SADD, ZADD or RPUSH, of some hundred elements or a megabyte each; HPEXPIREAT for each field that
 * expires; PEXPIREAT.
 */
#ifndef BLITZDB_TRANSFER_ENTRY_COMMANDS_H
#define BLITZDB_TRANSFER_ENTRY_COMMANDS_H

#include "entry.h"

enum { BZX_COMMAND_WORDS_MAX = 512 };

/** Takes a command, whose first word is a static text; false ends the work. */
typedef bool (*bzx_command_fn)(void *user, const struct bzs_slice words[], size_t count);

/** False if `take` was. */
bool bzx_entry_commands(const struct bzx_entry *entry, bzx_command_fn take, void *user);

#endif
