/** Reads of strings and whole keys through the handle of a transaction. They see its staged changes. */
#include "api/scoped.h"

blitzdb_status bzd_scoped_find(const blitzdb *db, struct bzd_slice key,
                               const struct bzd_txn_key **txn_key_out) {
    blitzdb_status status = bzd_scope_enter(db, key, BLITZDB_TYPE_NONE);
    if (status != BLITZDB_OK)
        return status;
    *txn_key_out = bzd_scope_txn_key(db->scope, db->keyspace, key);
    if (*txn_key_out == NULL)
        return bzd_scope_refuse_key(db);
    return (*txn_key_out)->present ? BLITZDB_OK : BLITZDB_NOT_FOUND;
}

blitzdb_status bzd_scoped_get(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                              size_t *value_size_out) {
    const struct bzd_txn_key *txn_key;
    blitzdb_status status = bzd_scoped_find(db, bzd_slice_of(key, key_size), &txn_key);
    if (status != BLITZDB_OK)
        return status;
    if (bzd_txn_key_is_collection(txn_key))
        return BLITZDB_WRONG_TYPE;
    return bzd_copy_value(txn_key->now.value, buffer, buffer_size, value_size_out);
}

/** Checks all keys first, so that a call is refused before it has returned any of them. */
static blitzdb_status check_keys(const blitzdb *db, size_t count, const void *const keys[],
                                 const size_t key_sizes[]) {
    blitzdb_status status =
        count > 0 && (keys == NULL || key_sizes == NULL) ? BLITZDB_INVALID : bzd_enter_any(db);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        const struct bzd_txn_key *txn_key;
        status = bzd_scoped_find(db, bzd_slice_of(keys[i], key_sizes[i]), &txn_key);
        status = status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    }
    return status;
}

blitzdb_status bzd_scoped_view(blitzdb *db, size_t count, const void *const keys[], const size_t key_sizes[],
                               blitzdb_view_fn view, void *user) {
    blitzdb_status status = check_keys(db, count, keys, key_sizes);
    for (size_t i = 0; i < count && status == BLITZDB_OK; i++) {
        const struct bzd_txn_key *txn_key;
        blitzdb_view_entry shown = {.index = i};
        if (bzd_scoped_find(db, bzd_slice_of(keys[i], key_sizes[i]), &txn_key) == BLITZDB_OK)
            shown = bzd_view_entry_of(i, &txn_key->now);
        view(user, &shown);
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
