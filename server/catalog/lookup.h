/**
 * @file
 * @brief The table of all commands, and the lookup of a command by its name.
 *
 * Commands are added once, before any thread starts (commands/families.h). After that the table is constant.
 */
#ifndef BLITZDB_SERVER_LOOKUP_H
#define BLITZDB_SERVER_LOOKUP_H

#include "base/slice.h"
#include "catalog/declaration.h"

/** Finds a command by name in constant time, ignoring case. Returns NULL if there is none. */
const struct bzs_command *bzs_command_find(struct bzs_slice name);
/** Finds a command, or a subcommand with a name like "client|id". Returns NULL if there is none. */
const struct bzs_command *bzs_command_find_full(struct bzs_slice full_name);
/** Finds a subcommand of a command that has subcommands. Returns NULL if there is none with this name. */
const struct bzs_command *bzs_command_find_child(const struct bzs_command *parent, struct bzs_slice name);

/** Finds the command or subcommand that these arguments call. Returns NULL if there is none. */
static inline const struct bzs_command *bzs_command_of_call(const struct bzs_slice *argv, size_t argc) {
    const struct bzs_command *command = bzs_command_find(argv[0]);
    bool has_child = command != NULL && command->subcommands != NULL && argc > 1;
    return has_child ? bzs_command_find_child(command, argv[1]) : command;
}

enum { BZS_COMMAND_ROWS_MAX = 2048 };
/** All declarations. A command with subcommands is followed by them and by a nameless row. */
extern struct bzs_command bzs_command_rows[BZS_COMMAND_ROWS_MAX];

/** Returns the number of rows in use. */
size_t bzs_command_row_count(void);

/** Returns the index of a command's row, which also indexes per-command statistics and permissions. */
static inline size_t bzs_command_id(const struct bzs_command *command) {
    return (size_t)(command - bzs_command_rows);
}

/**
 * Adds a table of commands that ends with a nameless row. Call it before the event loops start. Returns false
 * if not all commands fit; the earlier ones remain added.
 */
bool bzs_command_add_table(const struct bzs_command table[]);

/** Returns true if a command accepts this number of arguments, including its name. */
static inline bool bzs_command_fits_arity(const struct bzs_command *command, size_t argc) {
    return command->arity >= 0 ? argc == (size_t)command->arity : argc >= (size_t)-command->arity;
}

/**
 * Implements the setting rename-command. The new name must be in lower case and stay valid forever, and an
 * empty name removes the command. Call it before the event loops start. Returns NULL, or the reason for
 * failure.
 */
const char *bzs_command_rename(const char *from, const char *to);
/** Returns the number of commands, without subcommands. */
size_t bzs_command_count(void);
/** Returns the command at an index in the order of declaration, or NULL after the last one. */
const struct bzs_command *bzs_command_at(size_t index);

#endif
