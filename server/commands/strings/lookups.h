/**
 * @file
 * @brief Counts hits and misses from the statuses that the library reports for the keys of a command.
 */
#ifndef BLITZDB_SERVER_LOOKUPS_H
#define BLITZDB_SERVER_LOOKUPS_H

#include "commands/data.h"

/** Counts the read of argument 1. Returns true if the key was read or is absent, and otherwise replies with
 * the error. */
bool bzs_lookup_succeeded(struct bzs_call *call, blitzdb_status status);

/** The keys from one argument to the last, with room for the status of each. */
struct bzs_lookups {
    size_t first, count;
    struct bzs_data_keys keys;
    blitzdb_status *statuses;
    blitzdb_status few[BZS_DATA_KEYS_INLINE];
};

/** Returns false after replying with an error. */
bool bzs_lookups_begin(struct bzs_lookups *lookups, struct bzs_call *call, size_t first);

/** Counts the keys that the library has looked up, and frees the arrays. */
void bzs_lookups_end(struct bzs_lookups *lookups, const struct bzs_call *call);

#endif
