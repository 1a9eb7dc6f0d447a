/** Deletes several keys in one transaction. */
#include "collections/call.h"
#include "write/change.h"
#include "write/striped.h"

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
 * Deletes the keys in a new transaction. That transaction finds each key by its index, whereas a bzd_call
 * would hash each key twice.
 */
static blitzdb_status delete_alone(blitzdb *db, size_t count, const blitzdb_key keys[],
                                   struct deletion_results *results) {
    struct bzd_distinct distinct;
    struct bzd_txn txn;
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_distinct_init(&distinct, &db->core->store, count);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        status = bzd_check_key(db->core, &keys[i]);
        if (status == BLITZDB_OK)
            bzd_distinct_add(&distinct, keys[i].keyspace, bzd_slice_of(keys[i].data, keys[i].size));
    }
    if (status == BLITZDB_OK)
        status = bzd_striped_begin(&txn, db, &distinct, 0, BZD_STRIPED_IGNORES_VALUES);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++)
        note(results, i, bzd_change_del(bzd_distinct_txn_key(&distinct, i)) == BLITZDB_OK);
    if (status == BLITZDB_OK)
        status = bzd_striped_end(&txn, status, BLITZDB_DURABILITY_DEFAULT);
    bzd_distinct_deinit(&distinct);
    return status;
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
