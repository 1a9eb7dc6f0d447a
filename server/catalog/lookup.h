/**
 * @file
 * @brief The commands that there are, and how one is found by its name.
 *
 * They are declared once, before any thread runs (see commands/families.h); from then on everything here is
 * constant.
 */
#ifndef BLITZDB_SERVER_LOOKUP_H
#define BLITZDB_SERVER_LOOKUP_H

#include "base/slice.h"
#include "catalog/declaration.h"

/** Finds a command by name, case-insensitively; NULL if there is none. Constant time. */
const struct bzs_command *bzs_command_find(struct bzs_slice name);
/** Finds a command, or with a name like "client|id" a subcommand; NULL if there is none. */
const struct bzs_command *bzs_command_find_full(struct bzs_slice full_name);
/** Finds a subcommand of a command that has some; NULL if there is none with this name. */
const struct bzs_command *bzs_command_find_child(const struct bzs_command *parent, struct bzs_slice name);

/** Finds the command or subcommand that these arguments call; NULL if there is none. */
static inline const struct bzs_command *bzs_command_of_call(const struct bzs_slice *argv, size_t argc) {
    const struct bzs_command *command = bzs_command_find(argv[0]);
    bool has_child = command != NULL && command->subcommands != NULL && argc > 1;
    return has_child ? bzs_command_find_child(command, argv[1]) : command;
}

/** All declarations, each command followed by its subcommands and a row without name. There is room for so
 * many. */
enum { BZS_COMMAND_ROWS_MAX = 2048 };
extern struct bzs_command bzs_command_rows[BZS_COMMAND_ROWS_MAX];

/** How many rows are in use. */
size_t bzs_command_row_count(void);

/** Index of a row: what per-command numbers are kept by. */
static inline size_t bzs_command_id(const struct bzs_command *command) {
    return (size_t)(command - bzs_command_rows);
}

/**
 * Adds the commands of a family; its table ends with a row without name. Only before the loops start.
 * @return false: there is no room for all of them, and those before are there
 */
bool bzs_command_add_table(const struct bzs_command table[]);

/** True if a command may be called with so many arguments, its name included. */
static inline bool bzs_command_fits_arity(const struct bzs_command *command, size_t argc) {
    return command->arity >= 0 ? argc == (size_t)command->arity : argc >= (size_t)-command->arity;
}

/**
 * Makes a command listen to another name only, in lower case and borrowed for good, or to none if that is
 * empty: what the setting rename-command asks for. Only before the loops start.
 * @return NULL, or why it cannot be done.
 */
const char *bzs_command_rename(const char *from, const char *to);
/** Number of commands, subcommands not counted. */
size_t bzs_command_count(void);
/** The commands one after the other, family by family. */
const struct bzs_command *bzs_command_at(size_t index);

#endif
