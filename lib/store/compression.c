#include "store/compression.h"

#include "base/alloc.h"
#include "base/prefetch.h"
#include "store/compressible.h"
#include "store/dictionary_training.h"

enum {
    /* Work is measured in converted bytes. A step takes at most about half a millisecond. */
    COST_PER_STEP = 32 * 1024,
    COST_OF_ENTRY = 32,
    COST_OF_CONVERSION = 256,
    RECOMPRESSION_SLOWNESS = 4, /* Recompressing a byte costs this many times as much. */
    CELLS_PER_COST = 32,
    CELLS_PER_SEARCH = 4096,
    STEPS_PER_ROUND = 8,
    BUCKETS_PER_STEP = 8,
    CHAIN_MAX = 64, /* The hash is keyed, so no bucket has more entries in practice. */
    /* Writers help with a stage only while it saves, on average, one byte for this many units of work. */
    COST_PER_SAVED_BYTE = 512,
    WASTE_BEFORE_EVICTION = 8 * COST_PER_STEP,
    WASTE_BEFORE_REFUSAL = 64 * COST_PER_STEP,
    /* A write that skips a stage subtracts this much from its waste, so that the stage is tried again. */
    WASTE_PER_WRITE = COST_PER_STEP / 32,
    NEAR_LIMIT_SHARE = 4,
    RETRY_S = 10,
    COOLING_S = 60,
    /* A load leaves up to this many bytes plain, because more edits may follow. */
    EDITED_BYTES_MAX = 64 << 20,
};

/** The entries of a bucket. They are collected first, because a visit must not change the table. */
struct chain {
    const struct bzd_arena *arena;
    size_t count;
    bzd_ref refs[CHAIN_MAX];
};

static void add_to_chain(void *user, bzd_ref ref) {
    struct chain *chain = user;
    bzd_prefetch(bzd_arena_at(chain->arena, ref));
    if (chain->count < CHAIN_MAX)
        chain->refs[chain->count++] = ref;
}

/** Collects the bucket at a cursor of bzd_table_scan(), and returns the next cursor. */
static uint64_t collect_chain(struct chain *chain, const struct bzd_table *table, uint64_t cursor) {
    chain->arena = table->arena;
    chain->count = 0;
    return bzd_table_scan(table, cursor, add_to_chain, chain);
}

/* -- One step ---------------------------------------------------------------------------------------- */

struct compression_step {
    struct bzd_store *store;
    struct bzd_shard *shard;
    enum bzd_compression_stage stage;
    struct bzd_dictionary_use use;
    uint64_t ceiling_bytes;
    size_t cost;
    int64_t saved_bytes;
    struct bzd_compressible value;
    struct bzd_buffer scratch;
};

/** Returns true if another key or a reader shares the value, so that compressing it would free nothing. */
static bool is_shared_value(const struct bzd_shard *shard, const struct bzd_entry *entry) {
    struct bzd_value value;
    if (entry->blob != NULL)
        return !bzd_string_blob_is_private(shard->home.heap, entry->blob, 1);
    bzd_value_of_entry(&value, shard->home, entry);
    return value.trees->root != 0 && bzd_head_is_shared(bzd_heap_head(shard->home.heap, value.trees->root));
}

/** Returns true if the store would still be below its memory limit with `bytes` more bytes. */
static bool is_below_limit(const struct bzd_store *store, uint64_t bytes) {
    const uint64_t limit = store->dictionaries.limit_bytes;
    return limit == 0 || bzd_store_claimed_bytes(store) + bytes < limit;
}

static bool is_near_limit(const struct bzd_store *store) {
    return !is_below_limit(store, store->dictionaries.limit_bytes / NEAR_LIMIT_SHARE);
}

/**
 * Returns true if the store is above its limit, and eviction may be unable to help. Compression then
 * continues even if it has been turned off. The reason is that writes such as a rename decompress the values
 * that they touch, and are never refused for lack of memory.
 */
static bool must_compress(const struct bzd_store *store) {
    return !store->dictionaries.has_allkeys_policy && !is_below_limit(store, 0);
}

/**
 * Returns true if an entry may grow, even above the memory limit, in order to move from its old dictionary to
 * the current one. That is always allowed within one codec, because training has shown that the new
 * dictionary saves more. After a change of codec, it is allowed only while the second stage keeps saving
 * memory.
 */
static bool is_migration_useful(const struct compression_step *step, const struct bzd_entry *entry) {
    const struct bzd_dictionaries *all = &step->store->dictionaries;
    return step->stage == BZD_RECOMPRESS &&
           (all->wasted_work[BZD_RECOMPRESS] < WASTE_BEFORE_EVICTION ||
            memcmp(&all->slots[entry->dictionary - 1].codec, &step->use.codec, sizeof step->use.codec) == 0);
}

/** Compresses an entry with the current dictionary. It returns CONDITION_FAILED if that gains nothing. */
static blitzdb_status try_to_compress(struct compression_step *step, uint64_t hash, bzd_ref ref,
                                      const struct bzd_entry *entry) {
    if (step->use.number == 0 || !bzd_compressible_read(&step->value, step->shard, entry))
        return BLITZDB_CONDITION_FAILED;
    const size_t size = step->value.bytes.size,
                 stored_size = entry->dictionary != 0 ? entry->value.size : size;
    const struct bzd_compression_mode mode = {
        .dictionary = step->use.number,
        .is_thorough = step->stage == BZD_RECOMPRESS && bzd_is_worth_recompressing(&step->use.codec, size),
        .may_grow = entry->dictionary != step->use.number &&
                    (is_migration_useful(step, entry) || is_below_limit(step->store, 0))};
    step->cost += (COST_OF_CONVERSION + size) * (mode.is_thorough ? RECOMPRESSION_SLOWNESS : 1);
    if (is_shared_value(step->shard, entry)) {
        /* Retry later, because nothing marks the key as a candidate when its value stops being shared. */
        bzd_candidates_defer(bzd_shard_partition(step->shard, entry->keyspace)->candidates, hash);
        step->store->dictionaries.has_shared = true;
        return BLITZDB_BUSY;
    }
    const blitzdb_status status =
        bzd_shard_compress(step->shard, hash, ref, &step->value, mode, &step->scratch);
    if (status == BLITZDB_OK)
        step->saved_bytes += (int64_t)stored_size - (int64_t)step->scratch.size;
    /*
     * A failure counts as a use of the key. A key whose values often fail to shrink thus becomes hot, and is
     * skipped for a while.
     */
    if (status == BLITZDB_CONDITION_FAILED)
        bzd_shard_vote(step->shard, entry);
    return status;
}

static blitzdb_status try_to_decompress(struct compression_step *step, uint64_t hash, bzd_ref ref,
                                        const struct bzd_entry *entry) {
    const size_t size = bzd_compressed_plain_size(entry);
    if (bzd_store_claimed_bytes(step->store) + size > step->ceiling_bytes &&
        !is_migration_useful(step, entry))
        return BLITZDB_MEMORY_LIMIT;
    step->cost += COST_OF_CONVERSION + size / 4;
    if (step->stage == BZD_RECOMPRESS)
        step->saved_bytes -= (int64_t)(size - entry->value.size);
    return bzd_shard_decompress(step->shard, hash, &ref);
}

static void request_second_stage(struct compression_step *step, struct bzd_candidates *candidates) {
    candidates->has_pending[BZD_RECOMPRESS] = true;
    step->shard->compression[BZD_RECOMPRESS].has_candidates = true;
}

/**
 * Compresses an entry with the current dictionary, and returns true on success. If the value does not shrink,
 * this tries to make the entry plain, and returns false.
 */
static bool apply_dictionary(struct compression_step *step, uint64_t hash, bzd_ref ref,
                             const struct bzd_entry *entry) {
    blitzdb_status status = try_to_compress(step, hash, ref, entry);
    if (status == BLITZDB_OK)
        return true;
    if (status == BLITZDB_CONDITION_FAILED && entry->dictionary != 0)
        status = try_to_decompress(step, hash, ref, entry);
    if (status != BLITZDB_OK && status != BLITZDB_CONDITION_FAILED && status != BLITZDB_BUSY)
        step->store->dictionaries.has_leftover = true;
    return false;
}

/** Compresses or decompresses an entry according to the rules in compression.h. */
static void examine_in_first_stage(struct compression_step *step, struct bzd_candidates *candidates,
                                   uint64_t hash, bzd_ref ref, const struct bzd_entry *entry) {
    struct bzd_dictionaries *all = &step->store->dictionaries;
    if (step->use.codec.train != NULL && bzd_candidates_is_hot(candidates, hash)) {
        all->has_hot = true;
        if (entry->dictionary != 0 && try_to_decompress(step, hash, ref, entry) != BLITZDB_OK)
            bzd_candidates_forget(candidates, hash); /* Further uses can make the key hot again. */
        return;
    }
    if (step->use.codec.train != NULL && (step->use.number == 0 || step->use.number == entry->dictionary))
        return;
    const bool is_deferred = step->use.number != 0 && entry->dictionary != 0 && is_near_limit(step->store);
    if (is_deferred || (apply_dictionary(step, hash, ref, entry) &&
                        bzd_is_worth_recompressing(&step->use.codec, step->value.bytes.size)))
        request_second_stage(step, candidates);
}

static void examine_in_second_stage(struct compression_step *step, uint64_t hash, bzd_ref ref,
                                    const struct bzd_entry *entry) {
    if (entry->dictionary == 0 || step->use.number == 0)
        return;
    if (entry->dictionary != step->use.number) {
        step->store->dictionaries.is_migrating = true;
        (void)apply_dictionary(step, hash, ref, entry);
    } else if (bzd_is_worth_recompressing(&step->use.codec, bzd_compressed_plain_size(entry))) {
        (void)try_to_compress(step, hash, ref, entry);
    }
}

static void examine_cell(struct compression_step *step, const struct bzd_partition *partition,
                         uint32_t cell) {
    struct bzd_candidates *candidates = partition->candidates;
    const uint8_t bits = bzd_candidates_take(candidates, step->stage, cell);
    struct chain chain;
    (void)collect_chain(&chain, &partition->table, cell);
    for (size_t i = 0; i < chain.count; i++) {
        struct bzd_entry entry;
        bzd_entry_decode_general(bzd_arena_at(chain.arena, chain.refs[i]), &entry);
        const uint64_t hash = bzd_store_hash(step->store, entry.keyspace, entry.key);
        step->cost += COST_OF_ENTRY;
        if ((hash & (candidates->cell_count - 1)) != cell || (bzd_candidate_bit(hash) & bits) == 0)
            continue;
        if (step->stage == BZD_COMPRESS)
            examine_in_first_stage(step, candidates, hash, chain.refs[i], &entry);
        else
            examine_in_second_stage(step, hash, chain.refs[i], &entry);
    }
}

/**
 * Allocates new candidates for a partition if they are missing or no longer match the size of its table.
 * Returns false if the partition has no key to examine.
 */
static bool begin_partition(struct compression_step *step, struct bzd_partition *partition) {
    struct bzd_shard_compression *passes = step->shard->compression;
    const struct bzd_table *table = &partition->table;
    if (table->entry_count == 0)
        return false;
    if (!bzd_candidates_fit(partition->candidates, table->bucket_count)) {
        bzd_partition_set_candidates(partition, bzd_candidates_create(table->env, table->bucket_count));
        for (unsigned stage = 0; stage < BZD_COMPRESSION_STAGES; stage++)
            if (passes[stage].partition == partition)
                passes[stage].cell = 0;
    }
    if (partition->candidates == NULL) {
        step->store->dictionaries.has_leftover = true;
        return false;
    }
    return passes[step->stage].cell > 0 ||
           atomic_exchange(&partition->candidates->has_pending[step->stage], false);
}

/**
 * Returns true if a step has done its share of work. A step also ends if the arena needs a new region, to
 * avoid that region's page faults under the lock.
 */
static bool is_step_over(const struct compression_step *step) {
    return step->cost >= COST_PER_STEP || bzd_arena_wants_region(step->shard->arena);
}

/** Continues the pass over a partition, and returns true when it has ended. */
static bool continue_partition(struct compression_step *step, struct bzd_partition *partition) {
    uint32_t *cell = &step->shard->compression[step->stage].cell;
    step->cost += COST_OF_ENTRY;
    if (!begin_partition(step, partition))
        return true;
    const struct bzd_candidates *candidates = partition->candidates;
    do {
        const uint32_t left = candidates->cell_count - *cell;
        const uint32_t end = *cell + (left < CELLS_PER_SEARCH ? left : CELLS_PER_SEARCH);
        const uint32_t next = bzd_candidates_skip(candidates, step->stage, *cell, end);
        step->cost += 1 + (next - *cell) / CELLS_PER_COST;
        *cell = next;
        if (next < end)
            examine_cell(step, partition, (*cell)++);
    } while (*cell < candidates->cell_count && !is_step_over(step));
    return *cell == candidates->cell_count;
}

static void continue_shard(struct compression_step *step) {
    struct bzd_shard_compression *pass = &step->shard->compression[step->stage];
    if (pass->partition == NULL && atomic_exchange(&pass->has_candidates, false)) {
        pass->partition = &step->shard->first;
        pass->cell = 0;
    }
    while (pass->partition != NULL && !is_step_over(step) && continue_partition(step, pass->partition)) {
        pass->partition = bzd_partition_next(pass->partition);
        pass->cell = 0;
    }
    pass->is_passing = pass->partition != NULL;
}

static bool has_candidates(const struct bzd_shard *shard, enum bzd_compression_stage stage) {
    return shard->compression[stage].has_candidates || shard->compression[stage].is_passing;
}

/** Adds `work`, which may be negative, to a stage's `wasted_work`. An update lost in a race does no harm. */
static void add_waste(struct bzd_dictionaries *all, enum bzd_compression_stage stage, int64_t work) {
    enum { WASTE_MAX = WASTE_BEFORE_REFUSAL + COST_PER_STEP };
    const int64_t sum = all->wasted_work[stage] + work;
    all->wasted_work[stage] = sum < 0 ? 0 : (uint32_t)(sum < WASTE_MAX ? sum : WASTE_MAX);
}

/**
 * Does one step of compression in the next shard that has candidate keys. Returns false if no shard has any.
 */
static bool do_step(struct bzd_store *store, enum bzd_compression_stage stage, uint64_t ceiling_bytes) {
    struct bzd_dictionaries *all = &store->dictionaries;
    struct compression_step step = {.store = store,
                                    .stage = stage,
                                    .ceiling_bytes = ceiling_bytes,
                                    .value.buffer.env = store->env,
                                    .scratch.env = store->env};
    for (uint32_t i = 0, first = all->next_shard; i < store->shard_count && step.shard == NULL; i++)
        if (has_candidates(&store->shards[(first + i) % store->shard_count], stage))
            step.shard = &store->shards[(first + i) % store->shard_count];
    if (step.shard == NULL) {
        all->wasted_work[stage] = 0;
        return false;
    }
    all->next_shard = step.shard->index + 1;
    /* Mapping memory is slow, so it is done before the lock is taken. */
    (void)bzd_arena_prepare(step.shard->arena);
    bzd_rwlock_write_acquire(&step.shard->lock);
    const bool may_work = all->holds == 0;
    bzd_dictionaries_acquire(all, must_compress(store), &step.use);
    if (may_work)
        continue_shard(&step);
    bzd_rwlock_write_release(&step.shard->lock);
    bzd_dictionaries_release(all, &step.use);
    all->work_done += step.cost;
    add_waste(all, stage, (int64_t)step.cost - COST_PER_SAVED_BYTE * step.saved_bytes);
    bzd_buffer_deinit(&step.value.buffer);
    bzd_buffer_deinit(&step.scratch);
    return may_work;
}

/* -- All shards -------------------------------------------------------------------------------------- */

/**
 * Restarts compression in all shards. If `marks` is true, every key becomes a candidate. Otherwise writers
 * stop marking candidates. The caller holds the `training` mutex.
 */
static void restart_shards(struct bzd_store *store, bool marks) {
    store->dictionaries.shards_mark = marks;
    store->dictionaries.has_leftover = false;
    for (struct bzd_shard *shard = store->shards; shard < store->shards + store->shard_count; shard++) {
        bzd_rwlock_write_acquire(&shard->lock);
        for (struct bzd_partition *at = &shard->first; at != NULL; at = bzd_partition_next(at))
            bzd_partition_set_candidates(at, NULL);
        shard->marks_candidates = marks;
        for (unsigned stage = 0; stage < BZD_COMPRESSION_STAGES; stage++) {
            struct bzd_shard_compression *pass = &shard->compression[stage];
            pass->has_candidates = marks && (stage == BZD_COMPRESS || has_candidates(shard, BZD_RECOMPRESS));
            pass->is_passing = false;
            pass->partition = NULL;
        }
        bzd_rwlock_write_release(&shard->lock);
    }
}

bool bzd_compression_cool(struct bzd_store *store) {
    if (!atomic_exchange(&store->dictionaries.has_hot, false))
        return false;
    for (struct bzd_shard *shard = store->shards; shard < store->shards + store->shard_count; shard++) {
        bzd_rwlock_read_acquire(&shard->lock);
        for (struct bzd_partition *at = &shard->first; at != NULL; at = bzd_partition_next(at))
            if (at->candidates != NULL && bzd_candidates_cool(at->candidates))
                shard->compression[BZD_COMPRESS].has_candidates = true;
        bzd_rwlock_read_release(&shard->lock);
    }
    return true;
}

/**
 * Returns true if at least `seconds` have passed since `*noted_ns`, and then sets `*noted_ns` to the current
 * time.
 */
static bool has_passed(const blitzdb_env *env, uint64_t *noted_ns, unsigned seconds) {
    const uint64_t now_ns = env->monotonic_ns(env->user);
    if (now_ns - *noted_ns < seconds * UINT64_C(1000000000))
        return false;
    *noted_ns = now_ns;
    return true;
}

/**
 * Trains a dictionary if one is due, and frees unused ones. Makes every key a candidate again if the
 * dictionary has changed, or if `may_retry` is set and RETRY_S seconds have passed since the last retry.
 */
static void renew(struct bzd_store *store, bool only_urgent, bool may_retry) {
    struct bzd_dictionaries *all = &store->dictionaries;
    bool has_any;
    bzd_mutex_acquire(&all->training);
    bool restarts = bzd_dictionary_train_if_due(store, only_urgent);
    const uint64_t freed = bzd_dictionaries_collect(all, &has_any);
    store->table_claim -= freed;
    store->observer_bytes -= freed;
    restarts |= may_retry && has_passed(store->env, &all->retried_ns, RETRY_S);
    if (has_any != all->shards_mark || (has_any && restarts))
        restart_shards(store, has_any);
    const bool cools = !only_urgent && has_passed(store->env, &all->cooled_ns, COOLING_S);
    bzd_mutex_release(&all->training);
    if (cools && atomic_exchange(&all->has_shared, false))
        all->has_hot = true;
    if (cools)
        (void)bzd_compression_cool(store);
}

static bool must_train(const struct bzd_store *store) {
    const uint64_t urgent_bytes = store->dictionaries.urgent_bytes;
    return urgent_bytes != UINT64_MAX && bzd_store_data_bytes(store) >= urgent_bytes;
}

bool bzd_compression_has_work(const struct bzd_store *store) {
    if (!bzd_compression_is_active(store))
        return false;
    for (uint32_t i = 0; i < store->shard_count; i++)
        if (has_candidates(&store->shards[i], BZD_COMPRESS) ||
            has_candidates(&store->shards[i], BZD_RECOMPRESS))
            return true;
    return must_train(store);
}

bool bzd_compression_round(struct bzd_store *store, uint64_t ceiling_bytes) {
    if (!bzd_compression_is_active(store))
        return false;
    const uint64_t claimed = bzd_store_claimed_bytes(store);
    const bool may_retry = store->dictionaries.has_leftover && claimed + claimed / 64 < ceiling_bytes &&
                           !bzd_compression_has_work(store);
    renew(store, false, may_retry);
    unsigned steps = 0;
    while (steps < STEPS_PER_ROUND && do_step(store, BZD_COMPRESS, ceiling_bytes))
        steps++;
    const bool has_caught_up_with_writes = steps > 0 && steps < STEPS_PER_ROUND;
    while (steps < STEPS_PER_ROUND && do_step(store, BZD_RECOMPRESS, ceiling_bytes))
        steps++;
    /*
     * While writes arrive, leftover recompression is not reported as more work, because the values may change
     * again. Moving values to a new dictionary is always reported.
     */
    const bool has_more = atomic_exchange(&store->dictionaries.is_migrating, false) ||
                          (steps == STEPS_PER_ROUND && !has_caught_up_with_writes);
    store->dictionaries.has_backlog = has_more && !is_near_limit(store);
    return has_more;
}

/** Trains a dictionary if that is urgent. Returns true if the store has a current dictionary. */
static bool prepare_dictionary(struct bzd_store *store) {
    if (must_train(store))
        renew(store, true, false);
    return store->dictionaries.current != 0;
}

/**
 * Does one step of compression, unless the stage has recently wasted too much work. A pass visits the keys in
 * the order of their hashes, so the rest of the pass would probably save as little.
 */
static bool do_useful_step(struct bzd_store *store, enum bzd_compression_stage stage, uint32_t waste_max) {
    if (store->dictionaries.wasted_work[stage] < waste_max)
        return do_step(store, stage, 0);
    add_waste(&store->dictionaries, stage, -WASTE_PER_WRITE);
    return false;
}

bool bzd_compression_step(struct bzd_store *store, bool may_evict) {
    if (!prepare_dictionary(store) && !must_compress(store))
        return false;
    if (may_evict)
        return do_useful_step(store, BZD_COMPRESS, WASTE_BEFORE_EVICTION);
    return do_useful_step(store, BZD_COMPRESS, WASTE_BEFORE_REFUSAL) ||
           do_useful_step(store, BZD_RECOMPRESS, WASTE_BEFORE_REFUSAL) || bzd_compression_cool(store);
}

/**
 * Compresses all candidates, and recompresses while the store is above `goal_bytes`. Values that do not
 * shrink with a new dictionary are made plain, so that the old dictionary can be freed. Otherwise the old
 * dictionary would keep counting against the memory limit.
 */
static void compress_all(struct bzd_store *store, uint64_t goal_bytes) {
    bool has_worked = false;
    while (prepare_dictionary(store) &&
           (do_step(store, BZD_COMPRESS, UINT64_MAX) ||
            (bzd_store_claimed_bytes(store) > goal_bytes && do_step(store, BZD_RECOMPRESS, UINT64_MAX))))
        has_worked = true;
    if (has_worked)
        renew(store, true, false);
}

/**
 * A load that exceeds the limit trains a new dictionary, because the later data may differ from the earlier
 * data. If that does not help, it trains again when the excess has doubled.
 */
void bzd_compression_catch_up(struct bzd_store *store) {
    struct bzd_dictionaries *all = &store->dictionaries;
    if (!bzd_compression_is_active(store))
        return;
    const uint64_t limit = all->limit_bytes != 0 ? all->limit_bytes : UINT64_MAX, goal = limit - limit / 32;
    uint64_t claimed = bzd_store_claimed_bytes(store);
    if (all->has_edits && claimed < all->caught_up_bytes + EDITED_BYTES_MAX && claimed < limit / 2)
        return;
    all->has_edits = false;
    compress_all(store, goal);
    claimed = bzd_store_claimed_bytes(store);
    all->caught_up_bytes = claimed;
    if (claimed <= limit || claimed - limit <= all->load_excess_bytes)
        return;
    all->urgent_bytes = 0;
    compress_all(store, goal);
    claimed = bzd_store_claimed_bytes(store);
    all->load_excess_bytes = claimed > goal ? 2 * (claimed - goal) : 0;
}

blitzdb_status bzd_compression_decompress_covered(struct bzd_shard *shard,
                                                  const struct bzd_coverage *coverage, uint64_t *cursor) {
    const struct bzd_table *table = bzd_shard_table(shard, coverage->keyspace);
    blitzdb_status status = BLITZDB_OK;
    unsigned buckets = 0;
    do {
        struct chain chain;
        *cursor = collect_chain(&chain, table, *cursor);
        for (size_t i = 0; i < chain.count && status == BLITZDB_OK; i++) {
            struct bzd_entry entry;
            bzd_entry_decode_general(bzd_arena_at(shard->arena, chain.refs[i]), &entry);
            if (entry.dictionary != 0 && coverage->covers(coverage->user, &entry))
                status = bzd_shard_decompress(shard, bzd_hash(table->hash_key, entry.keyspace, entry.key),
                                              &chain.refs[i]);
        }
    } while (*cursor != 0 && ++buckets < BUCKETS_PER_STEP && status == BLITZDB_OK);
    return status;
}
