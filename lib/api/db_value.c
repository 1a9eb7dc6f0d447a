/** The calls of value.h on values without a key, and copies of whole values between keys. */
#include "collections/call.h"
#include "collections/reading.h"
#include "write/admit.h"
#include "write/assignment.h"
#include "write/patch.h"

blitzdb_status blitzdb_value_create(blitzdb *db, blitzdb_value **value_out) {
    blitzdb_status status = value_out != NULL ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    blitzdb_value *value = bzd_alloc(&db->core->env, sizeof *value);
    if (value == NULL)
        return BLITZDB_NO_MEMORY;
    bzd_keyless_init(value, db->core, bzd_clock_ms(db));
    value->passes_limit = bzd_passes_limit(db);
    *value_out = value;
    return BLITZDB_OK;
}

void blitzdb_value_destroy(blitzdb_value *value) {
    if (value == NULL || bzd_enter_any(&value->handle) != BLITZDB_OK)
        return;
    bzd_value_release(&value->value);
    bzd_free(&value->handle.core->env, value);
}

blitzdb *blitzdb_value_handle(blitzdb_value *value) {
    return value != NULL ? &value->handle : NULL;
}

blitzdb_status blitzdb_value_freeze(blitzdb *db, const void *key, size_t key_size, uint32_t type,
                                    blitzdb_value **value_out) {
    blitzdb_value *value = NULL;
    blitzdb_status status =
        value_out != NULL ? bzd_scope_enter(db, bzd_slice_of(key, key_size), type) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = blitzdb_value_create(db, &value);
    if (status == BLITZDB_OK)
        status = bzd_reading_freeze(value, db, bzd_slice_of(key, key_size));
    if (status == BLITZDB_OK)
        status = bzd_check_type(&value->value, type);
    if (status == BLITZDB_OK)
        *value_out = value;
    else
        blitzdb_value_destroy(value);
    return status;
}

/** The `arguments` of the call that stores a value through a transaction or a batch. */
struct value_store {
    struct bzd_assignment assignment;
    bool replaces;
};

static blitzdb_status run_store(const struct bzd_call *call, blitzdb *inside) {
    struct value_store store = *(const struct value_store *)(const void *)call->arguments.data;
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    if (txn_key->present && !store.replaces)
        return BLITZDB_CONDITION_FAILED;
    store.assignment.is_one_record = true;
    return bzd_assignment_stage(&store.assignment, bzd_call_txn(inside), txn_key);
}

static void release_store(const struct bzd_call *kept) {
    bzd_value_release(&((const struct value_store *)(const void *)kept->arguments.data)->assignment.value);
}

/**
 * Stores a value through the handle of a transaction or a batch. A batch keeps a copy-on-write copy of the
 * value, so the caller may then change or destroy the original.
 */
static blitzdb_status store_in_scope(blitzdb *db, struct bzd_slice key, const struct value_store *store) {
    const struct bzd_value *value = &store->assignment.value;
    const struct bzd_call call = {.run = run_store,
                                  .target = bzd_call_key(db, key.data, key.size),
                                  .growth = bzd_value_count(value) > 0 ? key.size + BZD_ANCHOR_SIZE_MAX : 0,
                                  .arguments = bzd_slice_of(store, sizeof *store),
                                  .release = release_store};
    blitzdb_status status = bzd_call_submit(&call, db);
    if (status == BLITZDB_OK && db->scope->batch != NULL)
        bzd_value_retain(value);
    return status;
}

blitzdb_status blitzdb_value_store(blitzdb *db, const void *key, size_t key_size, const blitzdb_value *value,
                                   int64_t expire_at_ms, unsigned flags) {
    blitzdb_status status = bzd_enter_any(db);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(key, key_size);
    if (status != BLITZDB_OK)
        return status;
    if (value == NULL || value->handle.core != db->core || flags > BLITZDB_COPY_REPLACE)
        return BLITZDB_INVALID;
    if (expire_at_ms > BLITZDB_EXPIRE_MAX_MS)
        return BLITZDB_OUT_OF_RANGE;
    struct bzd_assignment assignment = {.value = value->value, .expire_at_ms = expire_at_ms};
    if (!bzd_assignment_can_fit(&assignment, db))
        return BLITZDB_MEMORY_LIMIT;
    if (db->scope != NULL)
        return store_in_scope(db, bzd_slice_of(key, key_size),
                              &(struct value_store){assignment, flags == BLITZDB_COPY_REPLACE});
    if (flags != BLITZDB_COPY_REPLACE && blitzdb_exists(db, key, key_size) == BLITZDB_OK)
        return BLITZDB_CONDITION_FAILED; /* Fail early, before anything is logged. */
    bzd_assignment_prepare(&assignment, db);
    status =
        bzd_assignment_store(&assignment, db, bzd_slice_of(key, key_size), flags == BLITZDB_COPY_REPLACE);
    bzd_parts_log_end(&assignment.parts, db->core);
    return status;
}

/* -- Copies ------------------------------------------------------------------------------------------ */

/**
 * Stages a copy of the key `from` to the key `to`. If the source was logged in advance, `assignment` holds
 * the source's state at that time.
 */
static blitzdb_status stage_copy(struct bzd_txn *txn, struct bzd_txn_key *from, struct bzd_txn_key *to,
                                 struct bzd_assignment *assignment, unsigned flags) {
    if (!from->present)
        return BLITZDB_NOT_FOUND;
    if (to->present && (flags & BLITZDB_COPY_REPLACE) == 0)
        return BLITZDB_CONDITION_FAILED;
    if (from == to)
        return BLITZDB_OK;
    bzd_ref logged_root = assignment->value.trees->root;
    bzd_txn_key_value(from, &assignment->value);
    /*
     * The read view that was logged still shares the old root page, so any change to the source since then
     * has given it a new root. The logged parts are then out of date.
     */
    if (assignment->value.trees->root != logged_root)
        assignment->parts.number = 0;
    assignment->source = from;
    assignment->expire_at_ms = from->now.expire_at_ms;
    blitzdb_status status = bzd_txn_key_is_collection(from) ? bzd_assignment_stage(assignment, txn, to)
                                                            : bzd_patch_stage_copy(txn, from, to);
    if (status == BLITZDB_OK && (flags & BLITZDB_COPY_MOVE) != 0)
        bzd_txn_del(from);
    return status;
}

/**
 * Logs the source of a copy in advance if a snapshot is running and has no room for another read view. A COPY
 * record cannot be used then, because the snapshot would have to keep the source as it was at the time of the
 * copy.
 */
static void prepare_copy(const blitzdb *db, const struct bzd_txn_key *from,
                         struct bzd_assignment *assignment) {
    struct blitzdb_value frozen;
    if (db->section != NULL || !bzd_checkpoint_is_running(&db->core->checkpoint) ||
        bzd_copy_sources_have_room(&db->core->checkpoint.copy_sources) ||
        bzd_reading_freeze(&frozen, &db->core->handles[0][from->selected], from->key) != BLITZDB_OK)
        return;
    assignment->value = frozen.value;
    bzd_assignment_prepare(assignment, db);
}

static blitzdb_status run_copy(const struct bzd_call *call, blitzdb *inside) {
    struct bzd_txn *txn = bzd_call_txn(inside);
    const unsigned *flags = (const void *)call->arguments.data;
    struct bzd_assignment assignment = {.is_one_record = true};
    return stage_copy(txn, bzd_call_txn_key(inside, call->sources), bzd_call_txn_key(inside, &call->target),
                      &assignment, *flags);
}

static blitzdb_status copy_in_scope(blitzdb *db, const blitzdb_key *from, const blitzdb_key *to,
                                    unsigned flags) {
    const struct bzd_call call = {.run = run_copy,
                                  .target = *to,
                                  .count = 1,
                                  .sources = from,
                                  .growth =
                                      (flags & BLITZDB_COPY_MOVE) == 0 ? to->size + BZD_ANCHOR_SIZE_MAX : 0,
                                  .arguments = bzd_slice_of(&flags, sizeof flags)};
    return bzd_call_submit(&call, db);
}

blitzdb_status blitzdb_copy(blitzdb *db, const blitzdb_key *from, const blitzdb_key *to, unsigned flags) {
    blitzdb_status status = flags < 2 * BLITZDB_COPY_MOVE ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_check_key(db->core, from);
    if (status == BLITZDB_OK)
        status = bzd_check_key(db->core, to);
    if (status != BLITZDB_OK)
        return status;
    if (db->scope != NULL)
        return copy_in_scope(db, from, to, flags);
    struct bzd_txn_key txn_keys[2] = {{.key = {from->data, from->size}, .selected = from->keyspace},
                                      {.key = {to->data, to->size}, .selected = to->keyspace}};
    bool is_same = from->keyspace == to->keyspace && bzd_slice_equal(txn_keys[0].key, txn_keys[1].key);
    bool grows = (flags & BLITZDB_COPY_MOVE) == 0;
    struct bzd_assignment assignment = {0};
    struct bzd_txn txn;
    prepare_copy(db, txn_keys, &assignment);
    const struct bzd_value frozen = assignment.value;
    status = bzd_txn_begin(&txn, db, txn_keys, is_same ? 1 : 2, grows ? to->size + BZD_ANCHOR_SIZE_MAX : 0);
    if (status == BLITZDB_OK) {
        status = stage_copy(&txn, txn_keys, &txn_keys[txn.count - 1], &assignment, flags);
        if (status == BLITZDB_OK && grows && !bzd_txn_fits(&txn, true))
            status = BLITZDB_MEMORY_LIMIT;
        status = bzd_txn_end(&txn, status);
        bzd_admit_after_write(db);
    }
    bzd_parts_log_end(&assignment.parts, db->core);
    bzd_value_release(&frozen);
    return status;
}
