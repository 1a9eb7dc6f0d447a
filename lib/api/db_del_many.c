/** Deletes several keys in one transaction. */
#include "collections/call.h"

struct deletion_results {
    uint8_t *deleted; /**< may be NULL */
    uint64_t count;
};

/** The first key is the target of the call, and the others are its sources. */
static blitzdb_status run(const struct bzd_call *call, blitzdb *inside) {
    struct deletion_results *results = call->results;
    for (size_t i = 0; i <= call->count; i++) {
        struct bzd_draft *draft = bzd_call_draft(inside, i == 0 ? &call->target : &call->sources[i - 1]);
        if (results != NULL && results->deleted != NULL)
            results->deleted[i] = draft->present;
        if (results != NULL)
            results->count += draft->present;
        if (draft->present)
            bzd_txn_del(draft);
    }
    return BLITZDB_OK;
}

blitzdb_status blitzdb_del_many(blitzdb *db, size_t count, const blitzdb_key keys[], uint8_t deleted_out[],
                                uint64_t *count_out) {
    struct deletion_results results = {NULL, 0};
    if (count == 0 || keys == NULL)
        return BLITZDB_INVALID;
    results.deleted = deleted_out;
    const struct bzd_call call = {
        .run = run, .target = keys[0], .count = count - 1, .sources = keys + 1, .results = &results};
    blitzdb_status status = bzd_call_submit(&call, db);
    if (status == BLITZDB_OK && count_out != NULL && (db->scope == NULL || db->scope->batch == NULL))
        *count_out = results.count;
    return status;
}
