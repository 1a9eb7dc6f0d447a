/** Deletes several keys in one transaction. */
#include "collections/call.h"

struct deletion_results {
    uint8_t *deleted; /**< may be NULL */
    uint64_t count;
};

static void note(struct deletion_results *results, size_t index, bool is_deleted) {
    if (results->deleted != NULL)
        results->deleted[index] = is_deleted;
    results->count += is_deleted;
}

/** Deletes the keys of a call. The first key is the target of the call, and the others are its sources. */
static blitzdb_status run(const struct bzd_call *call, blitzdb *inside) {
    for (size_t i = 0; i <= call->count; i++) {
        struct bzd_txn_key *txn_key =
            bzd_call_txn_key(inside, i == 0 ? &call->target : &call->sources[i - 1]);
        if (call->results != NULL)
            note(call->results, i, txn_key->present);
        if (txn_key->present)
            bzd_txn_del(txn_key);
    }
    return BLITZDB_OK;
}

/**
 * Deletes in a transaction of its own. The transaction finds the keys by their index, whereas a bzd_call
 * would hash each key twice.
 */
static blitzdb_status delete_alone(blitzdb *db, size_t count, const blitzdb_key keys[],
                                   struct deletion_results *results) {
    blitzdb_txn *txn;
    blitzdb_status status = blitzdb_txn_begin(db, keys, count, &txn);
    if (status != BLITZDB_OK)
        return status;
    for (size_t i = 0; i < count; i++)
        note(results, i, blitzdb_txn_del(txn, i) == BLITZDB_OK);
    return blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT);
}

blitzdb_status blitzdb_del_many(blitzdb *db, size_t count, const blitzdb_key keys[], uint8_t deleted_out[],
                                uint64_t *count_out) {
    struct deletion_results results = {NULL, 0};
    if (db == NULL || count == 0 || keys == NULL)
        return BLITZDB_INVALID;
    results.deleted = deleted_out;
    const struct bzd_call call = {
        .run = run, .target = keys[0], .count = count - 1, .sources = keys + 1, .results = &results};
    blitzdb_status status =
        db->scope == NULL ? delete_alone(db, count, keys, &results) : bzd_call_submit(&call, db);
    if (status == BLITZDB_OK && count_out != NULL && (db->scope == NULL || db->scope->batch == NULL))
        *count_out = results.count;
    return status;
}
