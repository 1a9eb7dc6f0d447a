/**
 * blitzdb_derive(), which computes a collection from other collections.
 *
 *     take read views -> compute and log the result, unlocked -> lock, validate the sources -> store
 *
 * A source is unchanged as long as its key has the same root page as its read view. If all sources are small,
 * or one has changed and the program asks for no retry (blitzdb/large_change.h), the result is computed under
 * the locks. In a transaction it is computed under the locks, from the staged data, unless the transaction
 * may pause.
 */
#include "api/db_derive.h"

#include "collections/reading.h"
#include "write/assignment.h"
#include "write/optimistic.h"

struct derivation {
    blitzdb *db;
    size_t count;
    blitzdb_derive_fn derive;
    void *user;
    /* These arrays share one allocation. Each has the sources, followed by the result or its target. */
    struct blitzdb_value *values;
    blitzdb **handles;
    blitzdb_key *keys;
    struct bzd_assignment result;
    const struct bzd_buffer *delta;
    bool logs_delta;
    bool is_made; /**< the result matches the current read views */
    bool may_compute_locked;
    blitzdb_outcome outcome;
};

static blitzdb_status init(struct derivation *job, const blitzdb_key *sources, const blitzdb_key *target) {
    struct bzd_core *core = job->db->core;
    size_t count = job->count + 1;
    job->values =
        bzd_alloc(&core->env, count * (sizeof *job->values + sizeof(blitzdb *) + sizeof *job->keys));
    if (job->values == NULL)
        return BLITZDB_NO_MEMORY;
    job->handles = (blitzdb **)(void *)(job->values + count);
    job->keys = (blitzdb_key *)(void *)(job->handles + count);
    int64_t now_ms = job->db->scope != NULL ? bzd_txn_now_ms(job->db->scope->txn) : bzd_clock_ms(job->db);
    for (size_t i = 0; i < count; i++) {
        bzd_keyless_init(&job->values[i], core, now_ms);
        job->values[i].passes_limit = bzd_passes_limit(job->db);
        job->handles[i] = &job->values[i].handle;
    }
    memcpy(job->keys, sources, job->count * sizeof *sources);
    job->keys[job->count] = target != NULL ? *target : sources[0];
    return BLITZDB_OK;
}

static void deinit(struct derivation *job) {
    struct bzd_core *core = job->db->core;
    uint64_t made_bytes = bzd_value_bytes(&job->values[job->count].value);
    for (size_t i = 0; i <= job->count; i++)
        bzd_value_release(&job->values[i].value);
    bzd_free(&core->env, job->values);
    if (job->db->section == NULL)
        bzd_heap_collect_bytes(&core->store.heap, made_bytes);
}

/**
 * Takes new read views of the sources, and clears `is_made` if a source has changed. `inside` is the handle
 * of a section or transaction that has locked the sources.
 */
static blitzdb_status freeze(struct derivation *job, const blitzdb *inside) {
    for (size_t i = 0; i < job->count; i++) {
        const blitzdb_key *key = &job->keys[i];
        const struct bzd_value before = job->values[i].value, *now = &job->values[i].value;
        blitzdb handle = *inside;
        handle.keyspace = key->keyspace;
        blitzdb_status status =
            bzd_reading_freeze(&job->values[i], &handle, bzd_slice_of(key->data, key->size));
        if (status != BLITZDB_OK)
            return status;
        job->is_made &= now->type == before.type && now->trees->root == before.trees->root;
        bzd_value_release(&before);
    }
    return BLITZDB_OK;
}

static blitzdb_status make(struct derivation *job) {
    struct bzd_value *value = &job->values[job->count].value;
    bzd_value_release(value);
    bzd_value_init(value, value->trees->home, NULL);
    blitzdb_status status = job->derive(job->user, job->count, job->handles, job->handles[job->count]);
    job->result.value = *value;
    job->result.parts.number = 0;
    job->outcome.length = bzd_value_shown_count(value);
    job->is_made = true;
    job->logs_delta = job->db->core->has_log && job->delta != NULL && job->delta->size > 0 &&
                      job->delta->size <= BZD_DELTA_SIZE_MAX;
    return status;
}

/**
 * Checks that the result fits in the memory limit, and logs it in advance unless its delta will be logged. No
 * key is locked.
 */
static blitzdb_status prepare(struct derivation *job) {
    if (!bzd_assignment_can_fit(&job->result, job->db))
        return BLITZDB_MEMORY_LIMIT;
    if (!job->logs_delta)
        bzd_assignment_prepare(&job->result, job->db);
    return BLITZDB_OK;
}

static bool is_small(const struct derivation *job) {
    uint64_t bytes = 0;
    for (size_t i = 0; i < job->count; i++)
        bytes += bzd_value_bytes(&job->values[i].value);
    return bytes <= BZD_PART_BYTES;
}

/**
 * Takes new read views, and stores the result if it matches them or can be computed under the locks.
 * Otherwise `is_made` is false afterwards.
 */
static blitzdb_status store(struct derivation *job, const blitzdb *inside) {
    const blitzdb_key *target = &job->keys[job->count];
    blitzdb *handle = bzd_section_handle(inside->section, target->keyspace);
    blitzdb_status status = freeze(job, inside);
    if (status == BLITZDB_OK && !job->is_made && (job->may_compute_locked || is_small(job)))
        status = make(job);
    if (status != BLITZDB_OK || !job->is_made)
        return status;
    status = job->logs_delta
                 ? bzd_delta_store(job->delta, &job->result.value, handle, target)
                 : bzd_assignment_store(&job->result, handle, bzd_slice_of(target->data, target->size), true);
    job->outcome.removed =
        job->logs_delta || job->result.has_replaced; /* A delta needs an existing target. */
    return status;
}

/**
 * Runs `step` in a section of the given `kind` over the job's keys, or under the locks that the caller
 * already holds.
 */
static blitzdb_status locked(struct derivation *job, uint32_t kind,
                             blitzdb_status (*step)(struct derivation *, const blitzdb *)) {
    if (job->db->section != NULL || job->db->scope != NULL)
        return step(job, job->db);
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .keys = job->keys, .key_count = job->count + 1, .kind = kind};
    blitzdb_section *section;
    blitzdb *inside;
    blitzdb_status status = blitzdb_section_begin(job->db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, 0, &inside);
    if (status == BLITZDB_OK)
        status = step(job, inside);
    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    return status != BLITZDB_OK ? status : ended;
}

static blitzdb_status make_and_stage(struct derivation *job, const struct bzd_scope *scope) {
    const blitzdb_key *target = &job->keys[job->count];
    struct bzd_txn_key *txn_key =
        bzd_scope_txn_key(scope, target->keyspace, bzd_slice_of(target->data, target->size));
    blitzdb_status status = txn_key != NULL ? make(job) : bzd_scope_refuse_key(job->db);
    if (status != BLITZDB_OK)
        return status;
    if (!is_small(job) && !bzd_assignment_can_fit(&job->result, job->db))
        return BLITZDB_MEMORY_LIMIT;
    job->outcome.removed = txn_key->present;
    job->result.is_one_record = true;
    if (job->logs_delta)
        return bzd_delta_store(job->delta, &job->result.value, job->db, target);
    return bzd_assignment_stage(&job->result, scope->txn, txn_key);
}

/**
 * Computes and logs the result without locks, and stores it unless a source has changed meanwhile. In that
 * case it clears `is_made`.
 */
static blitzdb_status make_unlocked_and_store(struct derivation *job) {
    blitzdb_status status = make(job);
    if (status == BLITZDB_OK)
        status = prepare(job);
    if (status != BLITZDB_OK)
        return status;
    status = locked(job, BLITZDB_SECTION_WRITES, store);
    bzd_parts_log_end(&job->result.parts, job->db->core);
    return status;
}

/**
 * Works like make_unlocked_and_store() in an optimistic transaction, which gives up its locks during the
 * computation. A large result is logged in advance, in parts. The transaction takes ownership of these parts,
 * because it may still be rolled back.
 */
static blitzdb_status make_paused(struct derivation *job, bool stores) {
    struct bzd_section *section = job->db->section;
    struct bzd_parts_log *parts = &job->result.parts;
    if (bzd_buffer_reserve(&section->adopted, sizeof *parts) != BLITZDB_OK ||
        bzd_optimistic_pause(section) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    blitzdb_status status = make(job);
    if (status == BLITZDB_OK && stores)
        status = prepare(job);
    struct bzd_parts_log logged = *parts;
    const blitzdb_status resumed = bzd_optimistic_add_keys(section, job->keys, job->count + 1);
    job->may_compute_locked = true;
    status = resumed != BLITZDB_OK ? resumed : status;
    if (status == BLITZDB_OK && stores)
        status = store(job, job->db);
    if (status != BLITZDB_OK || parts->unused != 0) /* No record of the transaction refers to the parts. */
        logged.number = 0;
    (void)bzd_buffer_append(&section->adopted, &logged, sizeof logged);
    return status;
}

static blitzdb_status make_and_store(struct derivation *job) {
    if (job->db->scope != NULL)
        return make_and_stage(job, job->db->scope);
    for (unsigned attempts = 1; !is_small(job); attempts++) {
        blitzdb_status status = make_unlocked_and_store(job);
        if (status != BLITZDB_OK || job->is_made)
            return status;
        if (job->db->section != NULL || !bzd_large_change_retries(job->db->core, attempts))
            break;
        /*
         * The program's callback (blitzdb/large_change.h) delays other writers only from now on. The sources
         * may have changed again before that, so new read views are taken.
         */
        status = locked(job, BLITZDB_SECTION_READS, freeze);
        if (status != BLITZDB_OK)
            return status;
    }
    job->may_compute_locked = true;
    return locked(job, BLITZDB_SECTION_WRITES, store);
}

blitzdb_status bzd_derive(blitzdb *db, size_t count, const blitzdb_key sources[], const blitzdb_key *target,
                          blitzdb_derive_fn derive, void *user, blitzdb_outcome *outcome_out,
                          const struct bzd_buffer *delta) {
    struct derivation job = {.db = db, .count = count, .derive = derive, .user = user, .delta = delta};
    blitzdb_status status = derive != NULL ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = db->scope == NULL || db->scope->txn != NULL
                     ? bzd_check_keys(db->core, count, sources, target)
                     : bzd_refuse(db, "a batch calls no callbacks; derive in a transaction");
    if (status == BLITZDB_OK)
        status = init(&job, sources, target);
    if (status != BLITZDB_OK)
        return status;
    /* If the sources are small, the first step stores the result, so the keys are locked only once. */
    status = target != NULL && db->scope == NULL ? locked(&job, BLITZDB_SECTION_WRITES, store)
                                                 : locked(&job, BLITZDB_SECTION_READS, freeze);
    if (status == BLITZDB_OK && bzd_optimistic_may_pause(db) && !is_small(&job))
        status = make_paused(&job, target != NULL);
    else if (status == BLITZDB_OK && !job.is_made)
        status = target != NULL ? make_and_store(&job) : make(&job);
    if (status == BLITZDB_OK && outcome_out != NULL)
        *outcome_out = job.outcome;
    deinit(&job);
    return status;
}

blitzdb_status blitzdb_derive(blitzdb *db, size_t count, const blitzdb_key sources[],
                              const blitzdb_key *target, blitzdb_derive_fn derive, void *user,
                              blitzdb_outcome *outcome_out) {
    return bzd_derive(db, count, sources, target, derive, user, outcome_out, NULL);
}
