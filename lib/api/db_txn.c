/** Transactions over named keys: the public face of txn.h. */
#include "collections/scope.h"
#include "write/admit.h"
#include "write/change.h"
#include "write/distinct.h"

struct blitzdb_txn {
    struct bzd_txn txn;
    struct bzd_distinct distinct;
    struct bzd_scope scope;
    const char *refusal;      /**< for blitzdb_handle_error() */
    blitzdb_status failure;   /**< the status of a call that has staged only a part of its change */
    struct blitzdb handles[]; /**< one for each keyspace, initialized on first use */
};

/** Checks the keys, finds the distinct ones and copies their bytes. */
static blitzdb_status add_keys(blitzdb_txn *txn, const struct bzd_core *core, const blitzdb_key *keys,
                               size_t count) {
    for (size_t i = 0; i < count; i++) {
        blitzdb_status status = bzd_check_key(core, &keys[i]);
        if (status != BLITZDB_OK)
            return status;
        bzd_distinct_add(&txn->distinct, keys[i].keyspace, bzd_slice_of(keys[i].data, keys[i].size));
    }
    return bzd_distinct_own_keys(&txn->distinct);
}

blitzdb_status blitzdb_txn_begin(blitzdb *db, const blitzdb_key *keys, size_t count, blitzdb_txn **txn_out) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (keys == NULL || count == 0 || txn_out == NULL)
        return BLITZDB_INVALID;
    struct bzd_core *core = db->core;
    blitzdb_txn *txn = bzd_alloc(&core->env, sizeof *txn + core->keyspace_count * sizeof *txn->handles);
    if (txn == NULL)
        return BLITZDB_NO_MEMORY;
    memset(txn, 0, sizeof *txn);
    status = bzd_distinct_init(&txn->distinct, &core->store, count);
    if (status == BLITZDB_OK)
        status = add_keys(txn, core, keys, count);
    bool may_grow = status == BLITZDB_OK && bzd_admit_may_grow(db); /* by how much: at commit */
    if (status == BLITZDB_OK)
        status = bzd_txn_begin(&txn->txn, db, txn->distinct.txn_keys, txn->distinct.txn_key_count, 0);
    if (status != BLITZDB_OK) {
        bzd_distinct_deinit(&txn->distinct);
        bzd_free(&core->env, txn);
        return status;
    }
    txn->txn.may_grow = may_grow;
    if (bzd_thread_end_is_mine(&core->owner))
        core->own_txn = txn;
    *txn_out = txn;
    return BLITZDB_OK;
}

/** Checks a transaction, and returns the key with this index in the list of blitzdb_txn_begin(). */
static blitzdb_status enter(blitzdb_txn *txn, size_t index, struct bzd_txn_key **txn_key_out) {
    if (txn == NULL || index >= txn->distinct.count)
        return BLITZDB_INVALID;
    *txn_key_out = bzd_distinct_txn_key(&txn->distinct, index);
    return bzd_enter(txn->txn.db);
}

blitzdb_status blitzdb_txn_handle(blitzdb_txn *txn, unsigned keyspace, blitzdb **handle_out) {
    if (txn == NULL || keyspace >= txn->txn.core->keyspace_count || handle_out == NULL)
        return BLITZDB_INVALID;
    txn->scope = (struct bzd_scope){
        .txn = &txn->txn, .keys = &txn->distinct, .failure = &txn->failure, .refusal = &txn->refusal};
    *handle_out = bzd_scope_handle(&txn->handles[keyspace], txn->txn.core, keyspace, &txn->scope);
    return bzd_enter_any(*handle_out);
}

const char *blitzdb_handle_error(blitzdb *handle) {
    if (handle == NULL || handle->refusal == NULL)
        return NULL;
    const char *reason = *handle->refusal;
    *handle->refusal = NULL;
    return reason;
}

blitzdb_status blitzdb_txn_get(blitzdb_txn *txn, size_t index, const void **value_out, size_t *value_size_out,
                               int64_t *expire_at_ms_out) {
    struct bzd_txn_key *txn_key;
    blitzdb_status status = enter(txn, index, &txn_key);
    if (status != BLITZDB_OK)
        return status;
    if (value_out == NULL || value_size_out == NULL)
        return BLITZDB_INVALID;
    if (!txn_key->present)
        return BLITZDB_NOT_FOUND;
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    *value_out = txn_key->now.value.data;
    *value_size_out = txn_key->now.value.size;
    if (expire_at_ms_out != NULL)
        *expire_at_ms_out = txn_key->now.expire_at_ms;
    return BLITZDB_OK;
}

blitzdb_status blitzdb_txn_set(blitzdb_txn *txn, size_t index, const void *value, size_t value_size,
                               int64_t expire_at_ms) {
    struct bzd_txn_key *txn_key;
    blitzdb_status status = enter(txn, index, &txn_key);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(value, value_size);
    if (status != BLITZDB_OK)
        return status;
    if (expire_at_ms > BLITZDB_EXPIRE_MAX_MS)
        return BLITZDB_OUT_OF_RANGE;
    return bzd_txn_set(&txn->txn, txn_key, bzd_slice_of(value, value_size), expire_at_ms);
}

blitzdb_status blitzdb_txn_set_range(blitzdb_txn *txn, size_t index, size_t offset, const void *data,
                                     size_t data_size) {
    struct bzd_txn_key *txn_key;
    blitzdb_status status = enter(txn, index, &txn_key);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(data, data_size);
    if (status != BLITZDB_OK)
        return status;
    return bzd_change_set_range(&txn->txn, txn_key, (struct bzd_patch){offset, {data, data_size}});
}

blitzdb_status blitzdb_txn_expire_at(blitzdb_txn *txn, size_t index, int64_t expire_at_ms) {
    struct bzd_txn_key *txn_key;
    blitzdb_status status = enter(txn, index, &txn_key);
    if (status != BLITZDB_OK)
        return status;
    if (expire_at_ms > BLITZDB_EXPIRE_MAX_MS)
        return BLITZDB_OUT_OF_RANGE;
    if (!txn_key->present)
        return BLITZDB_NOT_FOUND;
    return bzd_txn_expire_at(&txn->txn, txn_key, expire_at_ms);
}

blitzdb_status blitzdb_txn_del(blitzdb_txn *txn, size_t index) {
    struct bzd_txn_key *txn_key;
    blitzdb_status status = enter(txn, index, &txn_key);
    if (status != BLITZDB_OK)
        return status;
    if (!txn_key->present)
        return BLITZDB_NOT_FOUND;
    bzd_txn_del(txn_key);
    return BLITZDB_OK;
}

static void release(blitzdb_txn *txn) {
    struct bzd_core *core = txn->txn.core;
    const blitzdb_env *env = &core->env;
    if (bzd_thread_end_is_mine(&core->owner))
        core->own_txn = NULL;
    bzd_distinct_deinit(&txn->distinct);
    bzd_free(env, txn);
}

blitzdb_status blitzdb_txn_commit(blitzdb_txn *txn, unsigned durability) {
    struct bzd_txn_key *first;
    blitzdb_status status = enter(txn, 0, &first);
    if (status != BLITZDB_OK)
        return status;
    if (durability > BLITZDB_DURABILITY_ALWAYS)
        status = BLITZDB_INVALID;
    else if (txn->failure != BLITZDB_OK)
        status = txn->failure;
    else if (!bzd_txn_fits(&txn->txn, txn->txn.may_grow))
        status = BLITZDB_MEMORY_LIMIT;
    if (status == BLITZDB_OK)
        status = bzd_txn_commit(&txn->txn, durability);
    else
        bzd_txn_abort(&txn->txn);
    if (status == BLITZDB_OK)
        bzd_admit_after_write(txn->txn.db);
    release(txn);
    return status;
}

void blitzdb_txn_abort(blitzdb_txn *txn) {
    struct bzd_txn_key *first;
    if (enter(txn, 0, &first) != BLITZDB_OK)
        return; /* none, or the parent's: its locks are not ours to give back */
    bzd_txn_abort(&txn->txn);
    release(txn);
}
