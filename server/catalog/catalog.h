/**
 * @file
 * @brief Iterates over the declarations of all commands, and converts their flags and categories to names.
 */
#ifndef BLITZDB_SERVER_CATALOG_H
#define BLITZDB_SERVER_CATALOG_H

#include "catalog/lookup.h"

/** The position of an iteration over the commands. It starts as `{0}`. */
struct bzs_catalog_walk {
    size_t next;                     /**< The index of the next command. */
    const struct bzs_command *child; /**< The next subcommand of the previous command, or NULL. */
};

/** Returns the next command or subcommand, or NULL at the end. Subcommands follow their command. */
const struct bzs_command *bzs_catalog_next(struct bzs_catalog_walk *walk);

/** Returns the bit of the category with this name (without the @), or 0 if there is none. */
unsigned bzs_catalog_category(struct bzs_slice name);

/** Writes ::bzs_command_flags as a set of words. */
void bzs_catalog_write_flags(unsigned flags, struct bzs_reply *reply);
/** Writes ::bzs_key_flags as a set of words. */
void bzs_catalog_write_key_flags(unsigned flags, struct bzs_reply *reply);
/** Writes ::bzs_command_categories, each with its @, as a set. */
void bzs_catalog_write_categories(unsigned bits, struct bzs_reply *reply);
/** Replies with the names of all categories. */
void bzs_catalog_reply_categories(struct bzs_reply *reply);
/** Replies with the names of the commands in a category. */
void bzs_catalog_reply_category(struct bzs_reply *reply, unsigned category);

#endif
