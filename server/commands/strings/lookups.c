#include "commands/strings/lookups.h"

#include <stdlib.h>

/**
 * Counts a key as a hit or a miss, unless the status shows that the call failed before it looked up the key.
 */
static void count_lookup(const struct bzs_call *call, size_t index, blitzdb_status status) {
    if (status == BLITZDB_OK || status == BLITZDB_NOT_FOUND || status == BLITZDB_WRONG_TYPE ||
        status == BLITZDB_NOT_A_HYPERLOGLOG || status == BLITZDB_DAMAGED_VALUE)
        bzs_data_looked_up(call, call->argv[index], status != BLITZDB_NOT_FOUND);
}

bool bzs_lookup_succeeded(struct bzs_call *call, blitzdb_status status) {
    count_lookup(call, 1, status);
    return status == BLITZDB_NOT_FOUND || bzs_data_succeeded(call, status);
}

bool bzs_lookups_begin(struct bzs_lookups *lookups, struct bzs_call *call, size_t first) {
    lookups->txn = NULL;
    lookups->db = call->db;
    lookups->first = first;
    lookups->count = call->argc - first;
    if (!bzs_data_keys_init(&lookups->keys, call, first, lookups->count))
        return false;
    lookups->statuses = lookups->count <= BZS_DATA_KEYS_INLINE
                            ? lookups->few
                            : calloc(lookups->count, sizeof(*lookups->statuses));
    if (lookups->statuses == NULL) {
        bzs_data_keys_deinit(&lookups->keys);
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
        return false;
    }
    for (size_t i = 0; i < lookups->count; i++)
        lookups->statuses[i] = BLITZDB_CANCELED;
    return true;
}

bool bzs_lookups_begin_write(struct bzs_lookups *lookups, struct bzs_call *call, size_t first,
                             size_t target) {
    blitzdb_txn *txn = NULL;

    if (!bzs_data_begin_at(call, target, call->argc - target, &txn))
        return false;
    if (!bzs_lookups_begin(lookups, call, first)) {
        blitzdb_txn_abort(txn);
        return false;
    }
    lookups->txn = txn;

    blitzdb_status status = blitzdb_txn_handle(txn, bzs_data_keyspace(call), &lookups->db);

    return status == BLITZDB_OK || bzs_lookups_end(lookups, call, status);
}

bool bzs_lookups_end(struct bzs_lookups *lookups, struct bzs_call *call, blitzdb_status status) {
    for (size_t i = 0; i < lookups->count; i++)
        count_lookup(call, lookups->first + i, lookups->statuses[i]);
    bzs_data_keys_deinit(&lookups->keys);
    if (lookups->statuses != lookups->few)
        free(lookups->statuses);
    return bzs_data_succeeded(call, lookups->txn != NULL ? bzs_data_end(lookups->txn, status) : status);
}
