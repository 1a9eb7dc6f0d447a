/**
 * @file
 * @brief The commands that build a collection under its key, in the place of whatever is there.
 *
 * DEL; HSET, SADD, ZADD or RPUSH, of some hundred elements or a megabyte each; HPEXPIREAT for each field that
 * expires; PEXPIREAT. A stream gets its groups by RESTORE, as no other command tells all about them, and then
 * XADD and XSETID.
 */
#ifndef BLITZDB_TRANSFER_ENTRY_COMMANDS_H
#define BLITZDB_TRANSFER_ENTRY_COMMANDS_H

#include "entry.h"

/** Only XADD may have more. */
enum { BZX_COMMAND_WORDS_MAX = 512 };

/** Takes a command, whose first word is a static text; false ends the work. */
typedef bool (*bzx_command_fn)(void *user, const struct bzs_slice words[], size_t count);

/** `stream` is the entry, loaded, if it is one; `version` the latest of RDB that may be used for it. False if
 * `take` was, or without memory. */
bool bzx_entry_commands(const struct bzx_entry *entry, blitzdb *stream, unsigned version, bzx_command_fn take,
                        void *user);

#endif
