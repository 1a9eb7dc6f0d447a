/**
 * @file
 * @brief A scope: where the calls through a handle find their collection, if not under a key of the database.
 *
 * So each call exists once, and works in a transaction, in a batch and on a value without a key.
 */
#ifndef BZD_SCOPE_H
#define BZD_SCOPE_H

#include "write/distinct.h"

struct bzd_request;

/** A write that names several keys, as a batch keeps it. The commit runs it through the handle of its
 * transaction, in the keyspace of the target. */
struct bzd_call {
    blitzdb_status (*run)(const struct bzd_call *call, blitzdb *inside);
    size_t count;
    const blitzdb_key *sources;
    blitzdb_key target;
    size_t growth;                    /**< bytes that it is known to add; 0: it is never refused */
    struct bzd_slice arguments, more; /**< for `run`: a structure, and what is copied right behind it */
};

/** One of the three is set. */
struct bzd_scope {
    struct bzd_txn *txn;
    const struct bzd_distinct *keys; /**< of that */
    blitzdb_batch *batch;
    blitzdb_status (*keep)(blitzdb_batch *batch, struct bzd_slice key, const struct bzd_request *request);
    blitzdb_status (*keep_call)(blitzdb_batch *batch, const struct bzd_call *call);
    struct blitzdb_value *value;
};

struct blitzdb_value {
    struct bzd_value value; /**< retained */
    int64_t now_ms;         /**< the moment at which its time stands */
    struct bzd_scope scope;
    struct blitzdb handle;
};

/** Fills a handle in, and returns it. */
static inline blitzdb *bzd_scope_handle(blitzdb *handle, struct bzd_core *core, unsigned keyspace,
                                        const struct bzd_scope *scope) {
    *handle = (struct blitzdb){.core = core, .keyspace = keyspace, .lane = &bzd_lane_closed, .scope = scope};
    return handle;
}

/** The draft of a key; NULL: this is no transaction, or it has not named the key. */
static inline struct bzd_draft *bzd_scope_draft(const struct bzd_scope *scope, unsigned keyspace,
                                                struct bzd_slice key) {
    return scope->txn != NULL ? bzd_distinct_find(scope->keys, keyspace, key) : NULL;
}

/** Checks the keys of a call that reads some, and may write one. */
static inline blitzdb_status bzd_check_keys(size_t count, const blitzdb_key sources[],
                                            const blitzdb_key *target) {
    blitzdb_status status = count > 0 && sources != NULL ? BLITZDB_OK : BLITZDB_INVALID;
    for (size_t i = 0; i < count + (target != NULL) && status == BLITZDB_OK; i++)
        status = bzd_check_key(i < count ? &sources[i] : target);
    return status;
}

/** Makes an empty value, which must not move. */
static inline void bzd_keyless_init(struct blitzdb_value *value, struct bzd_core *core, int64_t now_ms) {
    unsigned arena = atomic_fetch_add_explicit(&core->values, 1, memory_order_relaxed) % BZD_HEAP_ARENAS;
    bzd_value_init(&value->value, (struct bzd_home){&core->store.heap, arena}, NULL);
    value->now_ms = now_ms;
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

/** WRONG_TYPE unless a value is empty, of this ::blitzdb_type or, for none, any collection. */
static inline blitzdb_status bzd_check_type(const struct bzd_value *value, unsigned type) {
    const struct bzd_type *is = value->type;
    bool fits = is == NULL || is->number == type || (type == BLITZDB_TYPE_NONE && is->tree_count > 0);
    return fits ? BLITZDB_OK : BLITZDB_WRONG_TYPE;
}

/** Borrows what a draft shows. */
static inline void bzd_draft_value(const struct bzd_draft *draft, struct bzd_value *value_out) {
    if (draft->present)
        bzd_value_of_entry(value_out, draft->shard->home, &draft->now);
    else
        bzd_value_init(value_out, draft->shard->home, NULL);
}

#endif
