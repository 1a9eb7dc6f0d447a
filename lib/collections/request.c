#include "collections/request.h"

#include "types/value_lookup.h"
#include "write/admit.h"
#include "write/evict.h"

size_t bzd_request_growth(const struct bzd_request *request, size_t key_size) {
    enum { BESIDE_ELEMENT = 8 };
    return request->grows
               ? key_size + BZD_ANCHOR_SIZE_MAX + BESIDE_ELEMENT * request->count + bzd_request_bytes(request)
               : 0;
}

/* -- Running ----------------------------------------------------------------------------------------- */

static blitzdb_status check(const struct bzd_request *request, const blitzdb *db, struct bzd_slice key) {
    blitzdb_status status = bzd_scope_enter(db, key, request->type);
    if (request->count > 0 && request->elements == NULL)
        return BLITZDB_INVALID;
    for (size_t i = 0; i < request->count && status == BLITZDB_OK; i++) {
        status = bzd_check_bytes(request->elements[i].data, request->elements[i].size);
        if (status == BLITZDB_OK && request->has_values)
            status = bzd_check_bytes(request->elements[i].value, request->elements[i].value_size);
    }
    return status;
}

static inline blitzdb_status run(const struct bzd_request *request, struct bzd_editing *editing,
                                 struct bzd_subject subject) {
    blitzdb_status status = bzd_editing_begin(editing, subject, request->type);
    if (status == BLITZDB_OK && request->count >= BZD_PREFETCH_NAMES_MIN)
        (void)bzd_value_prefetch_names(&editing->value, request->elements, request->count);
    return bzd_editing_end(editing, status == BLITZDB_OK ? request->run(editing, request) : status);
}

/** Passes the list element in a retained blob to the caller if `status` is OK, and releases the blob. */
static __attribute__((cold, noinline)) void
deliver_blob(const struct bzd_results *results, const struct bzd_editing *editing, blitzdb_status status) {
    struct bzd_heap *heap = &editing->core->store.heap;
    struct bzd_decoded decoded;
    bzd_type_decode_name(bzd_cell_bytes(heap, editing->taken_room, BZD_BLOB_MARK), &decoded);
    if (status == BLITZDB_OK)
        (void)results->see(results->user, &decoded.element);
    bzd_heap_release_blobs(heap, &(uint8_t){BZD_BLOB_MARK}, 1, editing->taken_room);
}

/** Passes the results to the caller if `status` is OK, frees the taken elements, and returns `status`. */
static blitzdb_status deliver(const struct bzd_request *request, struct bzd_editing *editing,
                              blitzdb_status status) {
    const struct bzd_results *results = &request->results;
    if (status == BLITZDB_OK && results->outcome != NULL)
        *results->outcome = editing->outcome;
    if (status == BLITZDB_OK && results->sum != NULL)
        memcpy(results->sum, &editing->sum, sizeof editing->sum);
    if (editing->taken.data != NULL) {
        bzd_edits_show(&editing->taken, status == BLITZDB_OK ? results->see : NULL, results->user);
        bzd_editing_free_taken(editing);
    }
    if (editing->has_taken_blob)
        deliver_blob(results, editing, status);
    /*
     * Free more of the heap's dropped blocks (pages/heap.h) than this call can have allocated, so that memory
     * stays bounded even without maintenance.
     */
    enum { COPIED_FOR_EDIT = 16 * 1024 };
    struct bzd_heap *heap = &editing->core->store.heap;
    if (bzd_heap_has_dropped(heap))
        bzd_heap_collect_bytes(heap, 2 * bzd_request_growth(request, 0) + COPIED_FOR_EDIT * editing->ways);
    return status;
}

static blitzdb_status run_and_deliver(const struct bzd_request *request, struct bzd_subject subject) {
    struct bzd_editing editing;
    return deliver(request, &editing, run(request, &editing, subject));
}

blitzdb_status bzd_request_stage(const struct bzd_request *request, struct bzd_txn *txn,
                                 struct bzd_txn_key *txn_key) {
    return run_and_deliver(request, (struct bzd_subject){.txn = txn, .txn_key = txn_key});
}

/**
 * Returns true if a value without a key may grow by `growth` bytes. Nothing is evicted here, because locks
 * may be held. The value may grow as long as it could still be stored within the memory limit.
 */
static bool may_grow(const struct blitzdb_value *value, size_t growth) {
    const struct bzd_core *core = value->handle.core;
    return growth == 0 || value->passes_limit || bzd_evict_has_room(core, growth) ||
           bzd_heap_has_dropped(&core->store.heap) ||
           bzd_evict_can_make_room(core, bzd_value_bytes(&value->value) + growth);
}

static blitzdb_status submit_in_scope(const struct bzd_request *request, const blitzdb *db,
                                      struct bzd_slice key) {
    const struct bzd_scope *scope = db->scope;
    if (scope->batch != NULL)
        return scope->keep(scope->batch, key, request);
    if (scope->value != NULL && !may_grow(scope->value, bzd_request_growth(request, 0)))
        return BLITZDB_MEMORY_LIMIT;
    if (scope->value != NULL)
        return run_and_deliver(request, (struct bzd_subject){.keyless = scope->value});
    struct bzd_txn_key *txn_key = bzd_scope_txn_key(scope, db->keyspace, key);
    return txn_key != NULL ? bzd_request_stage(request, scope->txn, txn_key) : bzd_scope_refuse_key(db);
}

blitzdb_status bzd_request_submit(const struct bzd_request *request, blitzdb *db, const void *key,
                                  size_t key_size) {
    struct bzd_txn_key txn_key; /* The transaction fills this in, so it is not zeroed. */
    struct bzd_txn txn;
    struct bzd_editing editing;
    txn_key.key = bzd_slice_of(key, key_size);
    blitzdb_status status = check(request, db, txn_key.key);
    if (status != BLITZDB_OK)
        return status;
    if (db->scope != NULL)
        return submit_in_scope(request, db, txn_key.key);
    txn_key.selected = db->keyspace;
    txn_key.is_hashed = false;
    status = bzd_txn_begin(&txn, db, &txn_key, 1, bzd_request_growth(request, key_size));
    if (status != BLITZDB_OK)
        return status;
    txn.borrows_record = true;
    status = bzd_txn_end(&txn, run(request, &editing, (struct bzd_subject){&txn, &txn_key, true, NULL}));
    bzd_editing_free_edits(&editing);
    if (request->grows)
        bzd_admit_after_write(db); /* Pages may have been copied or split. */
    return deliver(request, &editing, status);
}

/**
 * Adds the element that a move has taken to the target key. If the target is the source, the key keeps its
 * expiry, even if it had no other element.
 */
static blitzdb_status put_taken(struct bzd_request put, struct bzd_editing *taking, struct bzd_txn_key *to,
                                int64_t expire_at_ms) {
    struct bzd_txn *txn = taking->subject.txn;
    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(taking->taken.data, taking->taken.size));
    struct bzd_edit taken;
    blitzdb_outcome outcome;
    put.count = bzd_edit_decode(&cursor, &taken);
    put.elements = &taken.element;
    put.results.outcome = &outcome;
    blitzdb_status status = bzd_request_stage(&put, txn, to);
    if (status != BLITZDB_OK || put.count == 0)
        return status != BLITZDB_OK ? status : BLITZDB_NOT_FOUND;
    taking->outcome.added = outcome.added;
    if (to != taking->subject.txn_key)
        return BLITZDB_OK;
    taking->outcome.length = outcome.length;
    return to->now.expire_at_ms == expire_at_ms ? BLITZDB_OK : bzd_txn_expire_at(txn, to, expire_at_ms);
}

/**
 * Stages both halves of a move or neither, because the transaction may continue after a failure. The caller
 * must call deliver() afterwards.
 */
static __attribute__((cold)) blitzdb_status stage_move(const struct bzd_request *take,
                                                       const struct bzd_request *put,
                                                       struct bzd_editing *taking, struct bzd_subject from,
                                                       struct bzd_txn_key *to) {
    struct bzd_savepoint before;
    bzd_txn_save(from.txn, from.txn_key, &before);
    struct bzd_request first = *take;
    first.flags = from.txn_key == to;
    blitzdb_status status = run(&first, taking, from);
    if (status == BLITZDB_OK)
        status = before.txn_key.present ? put_taken(*put, taking, to, before.txn_key.now.expire_at_ms)
                                        : BLITZDB_NOT_FOUND;
    return bzd_txn_keep_or_restore(from.txn, from.txn_key, &before, status);
}

static __attribute__((cold)) blitzdb_status run_batched_move(const struct bzd_call *call, blitzdb *inside) {
    const struct bzd_request *halves = (const void *)call->arguments.data;
    const blitzdb_element member = {.data = call->more.data, .size = call->more.size};
    struct bzd_request take = halves[0];
    take.elements = &member;
    take.results = (struct bzd_results){0};
    return bzd_request_move(&take, &halves[1], inside, bzd_slice_of(call->sources->data, call->sources->size),
                            bzd_slice_of(call->target.data, call->target.size));
}

static __attribute__((cold)) blitzdb_status keep_move(const struct bzd_request *take,
                                                      const struct bzd_request *put, const blitzdb *db,
                                                      struct bzd_slice key, struct bzd_slice to) {
    const struct bzd_request halves[] = {*take, *put};
    const struct bzd_call call = {.run = run_batched_move,
                                  .count = 1,
                                  .sources = &(blitzdb_key){key.data, key.size, db->keyspace},
                                  .target = {to.data, to.size, db->keyspace},
                                  .growth = bzd_request_growth(put, to.size),
                                  .arguments = bzd_slice_of(halves, sizeof halves),
                                  .more = take->count > 0 ? bzd_element_name(take->elements)
                                                          : bzd_slice_of(NULL, 0)};
    return db->scope->keep_call(db->scope->batch, &call);
}

static __attribute__((cold)) blitzdb_status move_in_scope(const struct bzd_request *take,
                                                          const struct bzd_request *put, const blitzdb *db,
                                                          struct bzd_slice key, struct bzd_slice to) {
    if (db->scope->batch != NULL)
        return keep_move(take, put, db, key, to);
    const struct bzd_subject from = {.txn = db->scope->txn,
                                     .txn_key = bzd_scope_txn_key(db->scope, db->keyspace, key)};
    struct bzd_txn_key *target = bzd_scope_txn_key(db->scope, db->keyspace, to);
    struct bzd_editing taking;
    if (from.txn_key == NULL || target == NULL)
        return bzd_scope_refuse_key(db);
    return deliver(take, &taking, stage_move(take, put, &taking, from, target));
}

/**
 * Moves an element between two keys without copying pages, which speeds up job queues. Returns
 * CONDITION_FAILED if this fast path does not apply.
 */
static blitzdb_status move_in_place(const struct bzd_request *take, const struct bzd_request *put,
                                    struct bzd_editing *taking, struct bzd_txn *txn) {
    const struct bzd_subject from = {.txn = txn, .txn_key = txn->txn_keys},
                             to = {.txn = txn, .txn_key = txn->txn_keys + 1};
    struct bzd_editing putting;
    struct bzd_move move;
    if (txn->count < 2 || bzd_editing_begin(taking, from, take->type) != BLITZDB_OK ||
        bzd_editing_begin(&putting, to, put->type) != BLITZDB_OK)
        return BLITZDB_CONDITION_FAILED;
    blitzdb_status status = take->plan_move(taking, take, &putting.value, put->number, &move);
    if (status == BLITZDB_OK)
        status = bzd_editing_move(taking, &putting, &move);
    if (status == BLITZDB_CONDITION_FAILED)
        bzd_editing_free_taken(taking);
    return bzd_editing_end(taking, bzd_editing_end(&putting, status));
}

blitzdb_status bzd_request_move(const struct bzd_request *take, const struct bzd_request *put, blitzdb *db,
                                struct bzd_slice key, struct bzd_slice to) {
    blitzdb_status status = check(take, db, key);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(to.data, to.size);
    if (status != BLITZDB_OK)
        return status;
    if (db->scope != NULL)
        return move_in_scope(take, put, db, key, to);
    struct bzd_txn_key txn_keys[2] = {{.key = key, .selected = db->keyspace},
                                      {.key = to, .selected = db->keyspace}};
    size_t count = bzd_slice_equal(key, to) ? 1 : 2;
    struct bzd_txn txn;
    struct bzd_editing taking;
    status = bzd_txn_begin(&txn, db, txn_keys, count, bzd_request_growth(put, to.size));
    if (status != BLITZDB_OK)
        return status;
    status = move_in_place(take, put, &taking, &txn);
    if (status == BLITZDB_CONDITION_FAILED)
        status = stage_move(take, put, &taking, (struct bzd_subject){.txn = &txn, .txn_key = txn_keys},
                            &txn_keys[count - 1]);
    return deliver(take, &taking, bzd_txn_end(&txn, status));
}
