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

/** The keys from argument `first` to the last argument, with room for the status of each. */
struct bzs_lookups {
    size_t first, count;
    blitzdb_txn *txn; /**< NULL unless the command writes */
    blitzdb *db;      /**< the handle to call the library with */
    struct bzs_data_keys keys;
    blitzdb_status *statuses;
    blitzdb_status few[BZS_DATA_KEYS_INLINE];
};

/** Prepares `lookups` for the keys from argument `first` on. Returns false after replying with an error. */
bool bzs_lookups_begin(struct bzs_lookups *lookups, struct bzs_call *call, size_t first);

/**
 * Works like bzs_lookups_begin(), and also begins a transaction over the keys from argument `target` on. The
 * transaction delays the write, so that the `keymiss` events are sent before the events of the write.
 */
bool bzs_lookups_begin_write(struct bzs_lookups *lookups, struct bzs_call *call, size_t first, size_t target);

/** Counts the keys that were looked up, frees the arrays, and commits a write if `status` is OK. Returns
 * false after replying with an error. */
bool bzs_lookups_end(struct bzs_lookups *lookups, struct bzs_call *call, blitzdb_status status);

#endif
