/**
 * @file
 * @brief Which arguments of a call are keys, and what happens to them, as the declaration of its command
 * tells.
 *
 * For a transaction that locks them, a cache that remembers them, COMMAND GETKEYS, and whoever has to decide
 * whether a user may read or write them.
 */
#ifndef BLITZDB_SERVER_KEY_SEARCH_H
#define BLITZDB_SERVER_KEY_SEARCH_H

#include "catalog/declaration.h"

/** Finds the keys of a call, one range for each specification that finds some; how many ranges there are. */
size_t bzs_keys_find(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc,
                     struct bzs_key_range ranges_out[BZS_KEY_SPECS_MAX]);

/** True if an argument that has to tell how many keys follow does not. */
bool bzs_keys_are_miscounted(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc);

/** True if a command may have keys at all. */
bool bzs_keys_are_declared(const struct bzs_command *command);

/** First key, last key (negative: from the end) and step, which is what old clients know of the keys. */
struct bzs_key_summary {
    int first, last, step; /**< 0: the command has no keys, or none that could be told this way */
};
struct bzs_key_summary bzs_keys_summary(const struct bzs_command *command);

#endif
