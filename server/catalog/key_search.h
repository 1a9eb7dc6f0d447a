/**
 * @file
 * @brief Finds the keys among the arguments of a call, using the key specifications of its command.
 *
 * Transactions, client tracking, COMMAND GETKEYS, cluster routing and the ACL checks rely on it.
 */
#ifndef BLITZDB_SERVER_KEY_SEARCH_H
#define BLITZDB_SERVER_KEY_SEARCH_H

#include "catalog/declaration.h"

/** Writes one range for each specification that matches keys, and returns the number of ranges. */
size_t bzs_keys_find(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc,
                     struct bzs_key_range ranges_out[BZS_KEY_SPECS_MAX]);

/** Returns true if an argument that must be the number of keys is invalid. */
bool bzs_keys_are_miscounted(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc);

/** Returns true if the command declares any keys. */
bool bzs_keys_are_declared(const struct bzs_command *command);

/** The first key, last key (negative: from the end) and step, as COMMAND INFO reports them to old clients. */
struct bzs_key_summary {
    int first, last, step; /**< All are 0 if the command has no keys that can be described in this way. */
};
struct bzs_key_summary bzs_keys_summary(const struct bzs_command *command);

#endif
