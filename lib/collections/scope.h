/**
 * @file
 * @brief A scope redirects the calls through a handle to a transaction, a batch, a value without a key, or a
 * read view.
 *
 * So each public call is implemented once, and works in all of them and on the database itself.
 */
#ifndef BZD_SCOPE_H
#define BZD_SCOPE_H

#include "store/read_view_access.h"
#include "write/distinct.h"

struct bzd_call;
struct bzd_request;

/** A read view of the database, with the keyspace map that the database had when it was opened. */
struct bzd_scoped_view {
    const struct bzd_read_view *view;
    uint16_t to_stored[BLITZDB_KEYSPACES_MAX];
};

/** Exactly one of `txn`, `batch` and `value` is set. A read view has a transaction without keys. */
struct bzd_scope {
    struct bzd_txn *txn;
    const struct bzd_distinct *keys; /**< the keys of `txn`, or NULL if it has a single key */
    /**
     * Receives the status with which the commit must fail. It is NULL if a failed call ends the transaction
     * anyway.
     */
    blitzdb_status *failure;
    blitzdb_batch *batch;
    blitzdb_status (*keep)(blitzdb_batch *batch, struct bzd_slice key, const struct bzd_request *request);
    blitzdb_status (*keep_call)(blitzdb_batch *batch, const struct bzd_call *call);
    struct blitzdb_value *value;
    const struct bzd_scoped_view *view;
    const char **refusal; /**< receives the text for blitzdb_handle_error() from the scope's handles */
};

struct blitzdb_value {
    struct bzd_value value; /**< holds a reference to its trees */
    int64_t now_ms;         /**< the fixed time against which expiries are checked */
    bool passes_limit;      /**< The value was created in a section that ignores the memory limit. */
    struct bzd_scope scope;
    struct blitzdb handle;
};

/** Initializes a handle for a scope, and returns it. */
static inline blitzdb *bzd_scope_handle(blitzdb *handle, struct bzd_core *core, unsigned keyspace,
                                        const struct bzd_scope *scope) {
    *handle = (struct blitzdb){.core = core,
                               .keyspace = keyspace,
                               .fast_path = &bzd_fast_path_closed,
                               .scope = scope,
                               .refusal = scope->refusal};
    return handle;
}

/**
 * Returns the transaction key for a key, or NULL if the scope is not a transaction or has not named the key.
 */
static inline struct bzd_txn_key *bzd_scope_txn_key(const struct bzd_scope *scope, unsigned keyspace,
                                                    struct bzd_slice key) {
    if (scope->keys != NULL)
        return bzd_distinct_find(scope->keys, keyspace, key);
    struct bzd_txn_key *only = scope->txn != NULL ? scope->txn->txn_keys : NULL;
    return only != NULL && only->selected == keyspace && bzd_slice_equal(only->key, key) ? only : NULL;
}

/** Refuses a call because bzd_scope_txn_key() has returned NULL for one of its keys. */
static inline blitzdb_status bzd_scope_refuse_key(const blitzdb *db) {
    if (db->scope->batch != NULL)
        return bzd_refuse(db, bzd_reason_batch_cannot_read);
    return bzd_refuse(db, bzd_reason_key_outside_transaction);
}

/** Finds a key through the handle of a read view, as bzd_read_view_find() does. */
static inline blitzdb_status bzd_scope_view_find(const blitzdb *db, struct bzd_slice key,
                                                 struct bzd_shard **shard_out, const uint8_t **block_out) {
    const struct bzd_scoped_view *scoped = db->scope->view;
    if (scoped->view->backlogs != NULL)
        return BLITZDB_INVALID;
    return bzd_read_view_find(scoped->view, &db->core->store, scoped->to_stored[db->keyspace], key, shard_out,
                              block_out);
}

/** Checks the keys of a call that reads some sources, and may write a target. */
static inline blitzdb_status bzd_check_keys(const struct bzd_core *core, size_t count,
                                            const blitzdb_key sources[], const blitzdb_key *target) {
    blitzdb_status status = count > 0 && sources != NULL ? BLITZDB_OK : BLITZDB_INVALID;
    for (size_t i = 0; i < count + (target != NULL) && status == BLITZDB_OK; i++)
        status = bzd_check_key(core, i < count ? &sources[i] : target);
    return status;
}

/** Initializes an empty value without a key, which must not be moved afterwards. */
static inline void bzd_keyless_init(struct blitzdb_value *value, struct bzd_core *core, int64_t now_ms) {
    unsigned arena = atomic_fetch_add_explicit(&core->values, 1, memory_order_relaxed) % BZD_HEAP_ARENAS;
    bzd_value_init(&value->value, (struct bzd_home){&core->store.heap, arena}, NULL);
    value->now_ms = now_ms;
    value->passes_limit = false;
    value->scope = (struct bzd_scope){.value = value};
    (void)bzd_scope_handle(&value->handle, core, 0, &value->scope);
}

/** Checks the handle, the key and the type of a call on a collection. */
static inline blitzdb_status bzd_scope_enter(const blitzdb *db, struct bzd_slice key, unsigned type) {
    blitzdb_status status = bzd_enter_any(db);
    if (status != BLITZDB_OK)
        return status;
    const struct bzd_type *wanted = bzd_type_at(type);
    bool is_collection = type == BLITZDB_TYPE_NONE || (wanted != NULL && wanted->tree_count > 0);
    return is_collection ? bzd_check_bytes(key.data, key.size) : BLITZDB_INVALID;
}

/** Returns WRONG_TYPE unless a value is empty or has this ::blitzdb_type. NONE accepts any collection. */
static inline blitzdb_status bzd_check_type(const struct bzd_value *value, unsigned type) {
    const struct bzd_type *is = value->type;
    bool fits = is == NULL || is->number == type || (type == BLITZDB_TYPE_NONE && is->tree_count > 0);
    return fits ? BLITZDB_OK : BLITZDB_WRONG_TYPE;
}

/** Borrows the current value of a transaction key. */
static inline void bzd_txn_key_value(const struct bzd_txn_key *txn_key, struct bzd_value *value_out) {
    if (txn_key->present)
        bzd_value_of_entry(value_out, txn_key->shard->home, &txn_key->now);
    else
        bzd_value_init(value_out, txn_key->shard->home, NULL);
}

#endif
