/**
 * The calls of hyperloglog.h. Most writes change a copy of the string, and then stage the bytes that differ.
 */
#include <blitzdb/section.h>

#include "api/db_string_view.h"
#include "base/number.h"
#include "base/struct_size.h"
#include "collections/call.h"
#include "strings/differences.h"
#include "strings/hyperloglog_format.h"

enum {
    HLL_SPARSE_SIZE_DEFAULT = 3000,
    HLL_MERGE_GAP = 64 /* a merge may change most registers; thousands of patches would be slow */
};

/* -- Writing ----------------------------------------------------------------------------------------- */

/** The target of a write, and what the write reports. */
struct hll_write {
    const struct bzd_call *call;
    blitzdb *inside;
    struct bzd_txn_key *txn_key;
    bool has_changed;
    bool is_staged; /**< The change is in the transaction already, and `hll` is not valid any more. */
    size_t gap;     /**< for bzd_differences_find() */
    struct bzd_hll hll;
};

struct hll_write_arguments {
    blitzdb_status (*change)(struct hll_write *write);
    size_t sparse_size_max;
};

struct hll_write_results {
    int *changed;
    uint64_t *count;
    blitzdb_status *statuses;
};

static blitzdb_status stage_patches(const struct hll_write *write, struct bzd_patch *patches, size_t count) {
    const struct bzd_buffer list = {.data = (uint8_t *)patches, .size = count * sizeof *patches};
    return bzd_differences_stage(&list, write->inside, write->txn_key);
}

/**
 * Stages a HyperLogLog that has grown. All bytes after its first changed run have moved, so they are written
 * without being compared.
 */
static blitzdb_status stage_growth(const struct hll_write *write, const uint8_t *stored) {
    const struct bzd_hll *hll = &write->hll;
    BZD_ASSERT(hll->changed_at < hll->size);
    const size_t head_at = bzd_differences_skip(stored, hll->bytes, 0, BZD_HLL_HEAD_SIZE);
    struct bzd_patch patches[] = {
        {head_at, {hll->bytes + head_at, BZD_HLL_HEAD_SIZE - head_at}},
        {hll->changed_at, {hll->bytes + hll->changed_at, hll->size - hll->changed_at}}};
    return head_at < BZD_HLL_HEAD_SIZE ? stage_patches(write, patches, 2)
                                       : stage_patches(write, patches + 1, 1);
}

static blitzdb_status stage(const struct hll_write *write) {
    struct bzd_txn *txn = bzd_call_txn(write->inside);
    const struct bzd_slice wanted = {write->hll.bytes, write->hll.size};
    const struct bzd_slice stored = bzd_txn_key_string(write->txn_key);
    if (wanted.size < stored.size)
        return bzd_txn_set(txn, write->txn_key, wanted, write->txn_key->now.expire_at_ms);
    if (wanted.size > stored.size && stored.size > 0)
        return stage_growth(write, stored.data);
    struct bzd_buffer patches = {.env = &txn->core->env};
    blitzdb_status status = bzd_differences_find(&patches, stored, (struct bzd_patch){0, wanted}, write->gap);
    if (status == BLITZDB_OK)
        status = bzd_differences_stage(&patches, write->inside, write->txn_key);
    bzd_buffer_deinit(&patches);
    return status;
}

static blitzdb_status run_write(const struct bzd_call *call, blitzdb *inside) {
    const struct hll_write_arguments *arguments = call->arguments.data;
    const struct hll_write_results *results = call->results;
    struct hll_write *write = bzd_alloc(&inside->core->env, sizeof *write);
    if (write == NULL)
        return BLITZDB_NO_MEMORY;
    write->call = call;
    write->inside = inside;
    write->txn_key = bzd_call_txn_key(inside, &call->target);
    write->has_changed = !write->txn_key->present;
    write->is_staged = false;
    write->gap = BZD_DIFFERENCES_GAP;
    bzd_hll_init(&write->hll, arguments->sparse_size_max);
    blitzdb_status status = arguments->change(write);
    if (status == BLITZDB_OK && write->has_changed && !write->is_staged)
        status = stage(write);
    if (results != NULL && results->changed != NULL)
        *results->changed = write->has_changed;
    bzd_free(&inside->core->env, write);
    return status;
}

/** Fills in the remaining fields of `call` so that it runs `change`, and submits the call. */
static blitzdb_status submit(struct bzd_call *call, blitzdb *db, blitzdb_status (*change)(struct hll_write *),
                             const blitzdb_hyperloglog_options *given) {
    blitzdb_hyperloglog_options options = {0};
    if (!bzd_struct_copy(&options, given, sizeof options))
        return BLITZDB_INVALID;
    const struct hll_write_arguments arguments = {
        change, options.sparse_size_max != 0 ? options.sparse_size_max : HLL_SPARSE_SIZE_DEFAULT};
    call->run = run_write;
    call->arguments = bzd_slice_of(&arguments, sizeof arguments);
    return bzd_call_submit(call, db);
}

/** Calls bzd_hll_decode() for the target and `write->hll`. After NOT_FOUND, `write->hll` is empty. */
static blitzdb_status load_target(struct hll_write *write, const struct bzd_slice *next_element) {
    const struct bzd_slice string = bzd_txn_key_string(write->txn_key);
    blitzdb_status status = bzd_txn_key_string_status(write->txn_key);
    return status == BLITZDB_OK ? bzd_hll_decode(&write->hll, string.data, string.size, next_element)
                                : status;
}

static bool is_error(blitzdb_status status) {
    return status != BLITZDB_OK && status != BLITZDB_NOT_FOUND;
}

/** Adds one element to a dense HyperLogLog, without copying and comparing all registers. */
static blitzdb_status add_one_to_dense(struct hll_write *write, struct bzd_slice element) {
    uint8_t room[4];
    struct bzd_patch patches[2];
    const size_t count = bzd_hll_patches_of_add(write->hll.bytes, element, room, patches);
    write->has_changed = write->is_staged = count > 0;
    return stage_patches(write, patches, count);
}

static blitzdb_status add_elements(struct hll_write *write) {
    const size_t count = write->call->element_count;
    const struct bzd_slice first =
        count > 0 ? bzd_element_name(write->call->elements) : bzd_slice_of(NULL, 0);
    blitzdb_status status = load_target(write, &first);
    if (is_error(status))
        return status;
    if (count == 1 && !bzd_hll_is_sparse(write->hll.bytes))
        return add_one_to_dense(write, first);
    for (size_t i = 0; i < count; i++)
        write->has_changed |= bzd_hll_add(&write->hll, bzd_element_name(&write->call->elements[i]));
    return BLITZDB_OK;
}

blitzdb_status blitzdb_hyperloglog_add(blitzdb *db, const void *key, size_t key_size, size_t count,
                                       const blitzdb_element elements[],
                                       const blitzdb_hyperloglog_options *options, int *changed_out) {
    struct bzd_call call = {.target = bzd_call_key(db, key, key_size),
                            .element_count = count,
                            .elements = elements,
                            .results = &(struct hll_write_results){.changed = changed_out}};
    return submit(&call, db, add_elements, options);
}

static blitzdb_status add_to_union(void *all, struct bzd_slice string) {
    blitzdb_status status = bzd_hll_check(string.data, string.size);
    if (status == BLITZDB_OK)
        bzd_hll_union_add(all, string.data);
    return status;
}

static blitzdb_status merge_sources(struct hll_write *write) {
    const struct hll_write_results *results = write->call->results;
    const blitzdb_status loaded = load_target(write, NULL);
    struct bzd_hll_union all = {.has_dense = false};
    for (size_t i = 0; i < write->call->count; i++) {
        const struct bzd_txn_key *source = bzd_call_txn_key(write->inside, &write->call->sources[i]);
        blitzdb_status status = source == write->txn_key ? loaded : bzd_txn_key_string_status(source);
        if (status == BLITZDB_OK && source != write->txn_key)
            status = add_to_union(&all, source->now.value);
        if (results != NULL && results->statuses != NULL)
            results->statuses[i] = status;
        if (is_error(status))
            return status;
    }
    if (is_error(loaded))
        return loaded;
    bzd_hll_merge(&write->hll, &all);
    write->gap = HLL_MERGE_GAP;
    write->has_changed =
        !bzd_slice_equal(bzd_txn_key_string(write->txn_key), bzd_slice_of(write->hll.bytes, write->hll.size));
    if (write->has_changed)
        return BLITZDB_OK;
    /* WATCH must see a write even if the merge adds nothing, as in Redis. */
    return bzd_patch_stage(bzd_call_txn(write->inside), write->txn_key,
                           (struct bzd_patch){0, {write->hll.bytes, 1}});
}

blitzdb_status blitzdb_hyperloglog_merge(blitzdb *db, size_t count, const blitzdb_key sources[],
                                         const blitzdb_key *target,
                                         const blitzdb_hyperloglog_options *options,
                                         blitzdb_status statuses_out[]) {
    if (target == NULL)
        return BLITZDB_INVALID;
    struct bzd_call call = {.target = *target,
                            .count = count,
                            .sources = sources,
                            .results = &(struct hll_write_results){.statuses = statuses_out}};
    return submit(&call, db, merge_sources, options);
}

static blitzdb_status make_dense(struct hll_write *write) {
    blitzdb_status status = load_target(write, NULL);
    write->has_changed = status == BLITZDB_OK && bzd_hll_is_sparse(write->hll.bytes);
    if (write->has_changed)
        bzd_hll_make_dense(&write->hll);
    return status;
}

blitzdb_status blitzdb_hyperloglog_make_dense(blitzdb *db, const void *key, size_t key_size,
                                              int *changed_out) {
    struct bzd_call call = {.target = bzd_call_key(db, key, key_size),
                            .results = &(struct hll_write_results){.changed = changed_out}};
    return submit(&call, db, make_dense, NULL);
}

/* -- Counting ---------------------------------------------------------------------------------------- */

/**
 * Stores the cached estimate in the int64_t at `estimate_out`. If the cache is stale, the estimate is
 * negative, and the caller must validate the string.
 */
static blitzdb_status read_cached(void *estimate_out, struct bzd_slice string) {
    const int64_t cached = string.size >= BZD_HLL_HEAD_SIZE ? bzd_hll_cached(string.data) : 0;
    const blitzdb_status status = cached < 0 ? BLITZDB_OK : bzd_hll_check(string.data, string.size);
    if (status == BLITZDB_OK)
        *(int64_t *)estimate_out = cached;
    return status;
}

static blitzdb_status read_estimate(void *estimate_out, struct bzd_slice string) {
    const blitzdb_status status = bzd_hll_check(string.data, string.size);
    if (status != BLITZDB_OK)
        return status;
    const int64_t cached = bzd_hll_cached(string.data);
    *(int64_t *)estimate_out = cached >= 0 ? cached : bzd_hll_estimate(string.data, string.size);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_hyperloglog_count(blitzdb *db, const void *key, size_t key_size, uint64_t *count_out) {
    if (count_out == NULL)
        return BLITZDB_INVALID;
    int64_t estimate = 0;
    blitzdb_status status = bzd_string_view(db, key, key_size, read_estimate, &estimate);
    *count_out = (uint64_t)estimate;
    return status;
}

static blitzdb_status cache_estimate(struct hll_write *write) {
    /* `results` is not NULL, because the handle of a batch has already refused this read. */
    const struct hll_write_results *results = write->call->results;
    blitzdb_status status = load_target(write, NULL);
    if (status != BLITZDB_OK)
        return status;
    /* Setting this gap joins all changed bytes of the cached count into one patch, so the write cannot fail
     * halfway. */
    write->gap = sizeof(int64_t);
    write->has_changed = bzd_hll_cached(write->hll.bytes) < 0;
    if (write->has_changed)
        bzd_hll_cache(&write->hll, bzd_hll_estimate(write->hll.bytes, write->hll.size));
    *results->count = (uint64_t)bzd_hll_cached(write->hll.bytes);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_hyperloglog_count_and_cache(blitzdb *db, const void *key, size_t key_size,
                                                   uint64_t *count_out, int *changed_out) {
    if (count_out == NULL)
        return BLITZDB_INVALID;
    int64_t cached = 0;
    int changed = 0;
    blitzdb_status status = bzd_string_view(db, key, key_size, read_cached, &cached);
    *count_out = (uint64_t)cached;
    struct bzd_call call = {.target = bzd_call_key(db, key, key_size),
                            .results = &(struct hll_write_results){.changed = &changed, .count = count_out}};
    if (cached < 0 && submit(&call, db, cache_estimate, NULL) != BLITZDB_OK) {
        changed = 0;
        status = blitzdb_hyperloglog_count(db, key, key_size, count_out);
    }
    if (changed_out != NULL)
        *changed_out = changed;
    return status;
}

/** Counts a union through the handle of a section or a transaction that has all sources. */
static blitzdb_status count_locked(const blitzdb *inside, size_t count, const blitzdb_key *sources,
                                   blitzdb_status *statuses_out, struct bzd_hll_union *all) {
    blitzdb handle = *inside;
    for (size_t i = 0; i < count; i++) {
        handle.keyspace = sources[i].keyspace;
        blitzdb_status status = bzd_string_view(&handle, sources[i].data, sources[i].size, add_to_union, all);
        if (statuses_out != NULL)
            statuses_out[i] = status;
        if (is_error(status))
            return status;
    }
    return BLITZDB_OK;
}

static blitzdb_status lock_and_count(blitzdb *db, size_t count, const blitzdb_key *sources,
                                     blitzdb_status *statuses_out, struct bzd_hll_union *all) {
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .keys = sources, .key_count = count, .kind = BLITZDB_SECTION_READS};
    blitzdb_section *section;
    blitzdb *inside;
    blitzdb_status status = blitzdb_section_begin(db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, 0, &inside);
    if (status == BLITZDB_OK)
        status = count_locked(inside, count, sources, statuses_out, all);
    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    return status != BLITZDB_OK ? status : ended;
}

blitzdb_status blitzdb_hyperloglog_count_union(blitzdb *db, size_t count, const blitzdb_key sources[],
                                               blitzdb_status statuses_out[], uint64_t *count_out) {
    blitzdb_status status = count_out != NULL ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_check_keys(db->core, count, sources, NULL);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_hll_union all = {.has_dense = false};
    status = db->section != NULL || db->scope != NULL
                 ? count_locked(db, count, sources, statuses_out, &all)
                 : lock_and_count(db, count, sources, statuses_out, &all);
    if (status == BLITZDB_OK)
        *count_out = (uint64_t)bzd_hll_registers_estimate(all.registers);
    return status;
}

/* -- Debugging --------------------------------------------------------------------------------------- */

struct hll_inspection {
    blitzdb_hyperloglog_run_fn see;
    void *user;
    int *is_sparse;
};

static blitzdb_status inspect(void *user, struct bzd_slice string) {
    const struct hll_inspection *inspection = user;
    blitzdb_status status = bzd_hll_check(string.data, string.size);
    if (status == BLITZDB_OK && inspection->is_sparse != NULL)
        *inspection->is_sparse = bzd_hll_is_sparse(string.data);
    if (status == BLITZDB_OK && inspection->see != NULL)
        bzd_hll_show_runs(string.data, inspection->see, inspection->user);
    return status;
}

blitzdb_status blitzdb_hyperloglog_inspect(blitzdb *db, const void *key, size_t key_size,
                                           blitzdb_hyperloglog_run_fn see, void *user, int *is_sparse_out) {
    return bzd_string_view(db, key, key_size, inspect, &(struct hll_inspection){see, user, is_sparse_out});
}

/**
 * Returns true if the sparse and the dense encoding give the same estimates for test data, and the estimates
 * are within six standard errors (5 %) of the true counts.
 */
static bool estimates_are_right(struct bzd_hll *sparse, struct bzd_hll *dense) {
    bool is_right = true;
    bzd_hll_init(sparse, 512);
    bzd_hll_init(dense, 0);
    for (int64_t count = 0, goal = 1; is_right && goal <= 10000; goal *= 10) {
        for (; count < goal; count++) {
            char text[BZD_INTEGER_TEXT_MAX];
            const struct bzd_slice element = {text, bzd_format_integer(count, text)};
            is_right &= bzd_hll_add(sparse, element) == bzd_hll_add(dense, element);
        }
        const int64_t estimate = bzd_hll_estimate(dense->bytes, dense->size);
        is_right &= estimate == bzd_hll_estimate(sparse->bytes, sparse->size) &&
                    estimate >= count - count / 20 && estimate <= count + count / 20;
    }
    return is_right;
}

blitzdb_status blitzdb_hyperloglog_self_test(blitzdb *db) {
    blitzdb_status status = bzd_enter_any(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_hll *pair = bzd_alloc(&db->core->env, 2 * sizeof *pair);
    if (pair == NULL)
        return BLITZDB_NO_MEMORY;
    const bool is_right = estimates_are_right(&pair[0], &pair[1]);
    bzd_free(&db->core->env, pair);
    return is_right ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
}
