/**
 * @file
 * @brief Generates the commands that build a collection under its key, replacing any existing value.
 *
 * They are DEL, then HSET, SADD, ZADD or RPUSH with up to a few hundred elements or a megabyte each, then
 * HPEXPIREAT for each field that expires, and PEXPIREAT. A stream gets its groups from RESTORE, because no
 * other command can set all their state, followed by XADD and XSETID.
 */
#ifndef BLITZDB_TRANSFER_ENTRY_COMMANDS_H
#define BLITZDB_TRANSFER_ENTRY_COMMANDS_H

#include "entry.h"

/** The limit on the words of a command. Only XADD may exceed it. */
enum { BZX_COMMAND_WORDS_MAX = 512 };

/** Receives one command, whose first word is zero-terminated. Returning false stops the generation. */
typedef bool (*bzx_command_fn)(void *user, const struct bzs_slice words[], size_t count);

/**
 * Passes the commands for an entry to `take`. For a stream, `stream` is the loaded entry and `version` the
 * latest RDB version that may be used. Returns false if `take` does or if memory runs out.
 */
bool bzx_entry_commands(const struct bzx_entry *entry, blitzdb *stream, unsigned version, bzx_command_fn take,
                        void *user);

/** Emits the first part of those commands, which builds the value without any expiry. */
bool bzx_entry_value_commands(const struct bzx_entry *entry, blitzdb *stream, unsigned version,
                              bzx_command_fn take, void *user);

/** Emits the second part, which sets the expiries of the key and its fields. */
bool bzx_entry_expiry_commands(const struct bzx_entry *entry, bzx_command_fn take, void *user);

#endif
