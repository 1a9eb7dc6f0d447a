#include "collections/call.h"

#include "write/admit.h"

struct bzd_txn_key *bzd_call_txn_key(const blitzdb *inside, const blitzdb_key *key) {
    return bzd_scope_txn_key(inside->scope, key->keyspace, bzd_slice_of(key->data, key->size));
}

blitzdb_status bzd_call_run(const struct bzd_call *call, struct bzd_core *core,
                            const struct bzd_scope *scope) {
    blitzdb inside;
    return call->run(call, bzd_scope_handle(&inside, core, call->target.keyspace, scope));
}

static blitzdb_status check(const struct bzd_call *call, const blitzdb *db) {
    blitzdb_status status = bzd_enter_any(db);
    if (status == BLITZDB_OK)
        status = call->count > 0 ? bzd_check_keys(db->core, call->count, call->sources, &call->target)
                                 : bzd_check_key(db->core, &call->target);
    if (status == BLITZDB_OK && call->element_count > 0 && call->elements == NULL)
        return BLITZDB_INVALID;
    for (size_t i = 0; i < call->element_count && status == BLITZDB_OK; i++)
        status = bzd_check_bytes(call->elements[i].data, call->elements[i].size);
    return status;
}

static blitzdb_status submit_in_scope(const struct bzd_call *call, const blitzdb *db) {
    if (db->scope->batch != NULL)
        return db->scope->keep_call(db->scope->batch, call);
    for (size_t i = 0; i <= call->count; i++)
        if (bzd_call_txn_key(db, i < call->count ? &call->sources[i] : &call->target) == NULL)
            return bzd_scope_refuse_key(db);
    return bzd_call_run(call, db->core, db->scope);
}

/** Runs the call in a new transaction. `keys` may be NULL if there is a single key. */
static blitzdb_status run_alone(const struct bzd_call *call, blitzdb *db, struct bzd_txn_key *txn_keys,
                                const struct bzd_distinct *keys) {
    struct bzd_txn txn;
    bool may_grow = bzd_admit_may_grow(db);
    blitzdb_status status =
        bzd_txn_init(&txn, db, txn_keys, keys != NULL ? keys->txn_key_count : 1, call->growth);
    txn.accepts_compressed = call->accepts_compressed;
    if (status == BLITZDB_OK)
        status = bzd_txn_lock_and_read(&txn);
    if (status != BLITZDB_OK)
        return status;
    txn.may_grow = may_grow;
    const struct bzd_scope scope = {.txn = &txn, .keys = keys, .refusal = db->refusal};
    status = bzd_txn_end(&txn, bzd_call_run(call, db->core, &scope));
    if (txn.published)
        bzd_admit_after_write(db);
    return status;
}

static blitzdb_status run_on_several(const struct bzd_call *call, blitzdb *db) {
    struct bzd_distinct keys;
    blitzdb_status status = bzd_distinct_init(&keys, &db->core->store, call->count + 1);
    for (size_t i = 0; i <= call->count && status == BLITZDB_OK; i++) {
        const blitzdb_key *key = i < call->count ? &call->sources[i] : &call->target;
        bzd_distinct_add(&keys, key->keyspace, bzd_slice_of(key->data, key->size));
    }
    if (status == BLITZDB_OK)
        status = run_alone(call, db, keys.txn_keys, &keys);
    bzd_distinct_deinit(&keys);
    return status;
}

blitzdb_status bzd_call_submit(const struct bzd_call *call, blitzdb *db) {
    blitzdb_status status = check(call, db);
    if (status != BLITZDB_OK)
        return status;
    if (db->scope != NULL)
        return submit_in_scope(call, db);
    if (call->count > 0)
        return run_on_several(call, db);
    struct bzd_txn_key txn_key = {.key = bzd_slice_of(call->target.data, call->target.size),
                                  .selected = call->target.keyspace};
    return run_alone(call, db, &txn_key, NULL);
}
