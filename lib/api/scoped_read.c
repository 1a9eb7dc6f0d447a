/** Reads of strings and whole keys through the handle of a read view, or of a transaction with its changes.
 */
#include "api/scoped.h"

blitzdb_status bzd_scoped_find(const blitzdb *db, struct bzd_slice key, struct bzd_scoped_entry *found_out) {
    blitzdb_status status = bzd_scope_enter(db, key, BLITZDB_TYPE_NONE);
    if (status != BLITZDB_OK)
        return status;
    found_out->is_locked = db->scope->view != NULL;
    if (found_out->is_locked) {
        status = bzd_scope_view_find(db, key, &found_out->shard, &found_out->block);
        if (status == BLITZDB_OK)
            bzd_entry_decode_general(found_out->block, &found_out->entry);
        return status;
    }
    const struct bzd_txn_key *txn_key = bzd_scope_txn_key(db->scope, db->keyspace, key);
    if (txn_key == NULL)
        return bzd_scope_refuse_key(db);
    if (!txn_key->present)
        return BLITZDB_NOT_FOUND;
    found_out->entry = txn_key->now;
    found_out->shard = txn_key->shard;
    found_out->block =
        bzd_arena_at(txn_key->shard->arena, txn_key->staged != 0 ? txn_key->staged : txn_key->old_ref);
    return BLITZDB_OK;
}

blitzdb_status bzd_scoped_get(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                              size_t *value_size_out) {
    struct bzd_scoped_entry found;
    blitzdb_status status = bzd_scoped_find(db, bzd_slice_of(key, key_size), &found);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_copy_entry(found.shard, &found.entry, buffer, buffer_size, value_size_out);
    bzd_scoped_end(&found);
    return status;
}

/**
 * Checks all keys of a read in advance, so that the read cannot be refused after it has returned some keys.
 */
static blitzdb_status check_keys(const blitzdb *db, size_t count, const void *const keys[],
                                 const size_t key_sizes[]) {
    blitzdb_status status =
        count > 0 && (keys == NULL || key_sizes == NULL) ? BLITZDB_INVALID : bzd_enter_any(db);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        struct bzd_scoped_entry found;
        status = bzd_scoped_find(db, bzd_slice_of(keys[i], key_sizes[i]), &found);
        if (status == BLITZDB_OK)
            bzd_scoped_end(&found);
        status = status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    }
    return status;
}

blitzdb_status bzd_scoped_view(blitzdb *db, size_t count, const void *const keys[], const size_t key_sizes[],
                               blitzdb_view_fn view, void *user) {
    blitzdb_status status = check_keys(db, count, keys, key_sizes);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        struct bzd_scoped_entry found;
        status = bzd_scoped_find(db, bzd_slice_of(keys[i], key_sizes[i]), &found);
        if (status == BLITZDB_OK) {
            status = bzd_show_entry(found.shard, i, &found.entry, view, user);
            bzd_scoped_end(&found);
        } else if (status == BLITZDB_NOT_FOUND) {
            view(user, &(blitzdb_view_entry){.index = i});
            status = BLITZDB_OK;
        }
    }
    return status;
}

blitzdb_status bzd_scoped_mget(blitzdb *db, size_t count, const void *const keys[], const size_t key_sizes[],
                               void *const buffers[], const size_t buffer_sizes[], size_t value_sizes_out[],
                               blitzdb_status statuses_out[]) {
    blitzdb_status status = check_keys(db, count, keys, key_sizes);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++)
        statuses_out[i] =
            bzd_scoped_get(db, keys[i], key_sizes[i], buffers[i], buffer_sizes[i], &value_sizes_out[i]);
    return status;
}
