#include "write/evict.h"

#include "memory/arena_class.h"
#include "store/compression.h"
#include "store/flush.h"
#include "store/key_events.h"
#include "store/run_entries.h"
#include "store/victim.h"
#include "write/reclaim.h"
#include "write/txn_log.h"

enum {
    /* While the data is above the limit, a write that has freed its own size goes on until it has evicted
     * this many entries. */
    EVICTIONS_MAX = 64,
    /* In this many searches in a row, a shard may be skipped if it has few keys and all are in use. */
    SPARING_SEARCHES = 2,
    /* A write must leave this many bytes free, or a sixteenth of the limit if that is less. The margin
     * absorbs small steps in the growth of tables, which are not counted in advance, even if several threads
     * take them at once. */
    MARGIN_BYTES = 4096,
    /* The tables of a shard keep about this much when all of its keys have been evicted. */
    EMPTY_SHARD_BYTES = 3072,
    /* A write that evicts frees an extra 1/SPARE_SHARE of the limit, since the shard is locked and cached. */
    SPARE_SHARE = 512,
    /* A write that holds locks cannot compress values, so it may exceed the limit by 1/OVERSHOOT_SHARE and
     * compress afterwards. */
    OVERSHOOT_SHARE = 64,
    /* A write that needs this many bytes evicts whole runs (memory/arena.h); see defer_victim(). */
    RUN_DEMAND_MIN = 2 * BZD_SPAN_SIZE,
    /* If the debt of defer_victim() reaches this, the runs have too few evictable entries, and victims are
     * evicted one by one again. */
    DEBT_MAX = 2 * BZD_SPAN_SIZE,
    /* At least one in this many entries that the CLOCK hand passes is examined; see extrapolate_debt(). */
    SAMPLE_SHARE = 24,
    /* The CLOCK hand passes at most 1/ROUND_SHARE of a shard's keys at once. More lowers the hit rate. */
    ROUND_SHARE = 5,
    SAMPLE_VICTIMS = 8, /* A search that serves as a sample looks for this many victims. */
};

/** The state of the eviction that one write performs. */
struct hunt {
    struct bzd_core *core;
    uint64_t wanted_bytes;
    uint64_t freed_bytes;
    size_t evicted;
    blitzdb_status status; /**< the result of the last eviction */
    int64_t debt_bytes;    /**< the bytes of deferred victims, less the bytes evicted from runs */
    bool is_sampling;      /**< The debt has been extrapolated from a search. */
    bool has_deferred;
    uint64_t sampled_entries; /**< the entries that the hand has passed in searches */
    uint64_t deferred_bytes;  /**< the bytes of the deferred victims, except the first */
    struct bzd_victims search;
};

/** What one write's eviction finds in a shard while it holds the shard's lock. */
struct visit {
    bool has_found;
    uint64_t enough_bytes;   /**< The visit ends when the hunt has freed more than this. */
    uint64_t passed_entries; /**< the entries that the hand has searched or skipped */
    bzd_ref deferred;        /**< the last deferred victim, whose run will be evicted, or 0 */
};

static uint64_t smaller(uint64_t left, uint64_t right) {
    return left < right ? left : right;
}

static uint64_t minus(uint64_t left, uint64_t right) {
    return left > right ? left - right : 0;
}

static uint64_t margin_of(uint64_t limit) {
    return smaller(limit / 16, MARGIN_BYTES);
}

/** Returns the memory to reserve for a write of `growth` bytes: its block and a margin for the tables. */
static uint64_t demand_of(uint64_t limit, size_t growth) {
    if (growth == 0)
        return 0;
    return bzd_arena_block_size(growth + BZD_ENTRY_HEADER_MAX) + margin_of(limit);
}

/** Returns the bytes that count against the memory limit. */
static uint64_t counted_bytes(const struct bzd_core *core) {
    return bzd_store_claimed_bytes(&core->store) +
           atomic_load_explicit(&core->reclaim.overhead_bytes, memory_order_relaxed);
}

static bool fits(const struct bzd_core *core, uint64_t limit, uint64_t demand) {
    return counted_bytes(core) + demand <= limit;
}

bool bzd_evict_has_room(const struct bzd_core *core, size_t growth) {
    uint64_t limit = atomic_load_explicit(&core->memory_limit, memory_order_relaxed);
    return limit == 0 || fits(core, limit, demand_of(limit, growth));
}

uint64_t bzd_evict_ceiling(const struct bzd_core *core) {
    const uint64_t limit = core->memory_limit, overhead = core->reclaim.overhead_bytes;
    return limit == 0 ? UINT64_MAX : minus(limit, overhead);
}

/**
 * Returns true if the policy evicts, and `demand` would fit once all keys were evicted. Empty tables keep
 * some memory. Without that allowance, a write of nearly the whole limit would evict every key in vain.
 */
static bool can_make_room(const struct bzd_core *core, uint32_t eviction, uint64_t limit, uint64_t demand) {
    const uint64_t remains =
        smaller(core->store.table_claim, (uint64_t)core->store.shard_count * EMPTY_SHARD_BYTES);
    return eviction != BLITZDB_EVICTION_NONE && demand <= limit - smaller(remains, limit / 2);
}

bool bzd_evict_can_make_room(const struct bzd_core *core, size_t growth) {
    uint64_t limit = atomic_load_explicit(&core->memory_limit, memory_order_relaxed);
    const uint64_t demand = demand_of(limit, growth);
    return limit == 0 || can_make_room(core, atomic_load(&core->eviction), limit, demand) ||
           (core->store.dictionaries.current != 0 && fits(core, limit + limit / OVERSHOOT_SHARE, demand));
}

/** Logs and removes one entry. The shard is locked for writing. */
static blitzdb_status evict_entry(struct bzd_core *core, struct bzd_shard *shard, bzd_ref ref) {
    struct bzd_entry entry;
    bzd_entry_decode(bzd_arena_at(shard->arena, ref), &entry);
    blitzdb_status status = bzd_txn_log_append_removal(core, &entry);
    if (status != BLITZDB_OK)
        return status;
    uint64_t hash = bzd_store_hash(&core->store, entry.keyspace, entry.key);
    if (bzd_key_events_wanted(shard))
        bzd_key_events_tell(&core->store, shard, entry.keyspace, entry.key, BLITZDB_KEY_EVICTED);
    bzd_shard_remove(shard, hash, ref);
    bzd_shard_count_evicted(shard);
    bzd_shard_maintain(shard, entry.keyspace);
    return BLITZDB_OK;
}

/** Evicts one entry of `size` bytes and counts it. Returns false if the log has refused the removal. */
static bool evict_counted(struct hunt *hunt, struct bzd_shard *shard, bzd_ref ref, uint64_t size) {
    hunt->status = evict_entry(hunt->core, shard, ref);
    if (hunt->status != BLITZDB_OK)
        return false;
    hunt->freed_bytes += size;
    hunt->evicted++;
    return true;
}

/**
 * Postpones the eviction of a small string, adds its size to the *debt* (bytes that must still be evicted),
 * and returns true. Returns false if the victim must be evicted now. Small victims are scattered over all
 * runs, so a large value could use their memory only after most other entries had been moved. Instead,
 * whenever the debt reaches the size of a run, the eligible entries of one victim's run are evicted. Small
 * strings thus lose as many bytes as the search asks for, and keys of other sizes and types keep their share.
 */
static bool defer_victim(struct hunt *hunt, const struct bzd_shard *shard, struct visit *visit, bzd_ref ref,
                         uint64_t size) {
    if (hunt->debt_bytes >= DEBT_MAX || bzd_entry_has_anchor(bzd_arena_at(shard->arena, ref)))
        return false;
    hunt->debt_bytes += (int64_t)size;
    /* A search ends right after a victim, so counting every victim would overestimate their density. */
    hunt->deferred_bytes += hunt->has_deferred ? size : 0;
    hunt->has_deferred = true;
    visit->deferred = ref;
    return true;
}

/**
 * Evicts an entry of the run that was chosen to reduce the debt, if the policy allows that. Returns false
 * when no more bytes are wanted, or if the eviction fails.
 */
static bool pay_debt(void *user, const struct bzd_run_entry *entry) {
    struct hunt *hunt = user;
    const uint8_t *block = bzd_arena_at(entry->spot.shard->arena, entry->ref);
    if (bzd_entry_has_anchor(block) || !bzd_victim_is_eligible(block, entry->marks, hunt->search.eviction))
        return true;
    const uint64_t size = bzd_arena_block_size(bzd_entry_block_size(block));
    hunt->debt_bytes -= (int64_t)size;
    hunt->wanted_bytes -= size < hunt->wanted_bytes ? size : hunt->wanted_bytes;
    return evict_counted(hunt, entry->spot.shard, entry->ref, size) && hunt->wanted_bytes > 0;
}

/** Searches a locked shard once, and evicts or defers the victims. */
static void search_and_evict(struct hunt *hunt, struct bzd_shard *shard, struct visit *visit) {
    hunt->search.wanted = bzd_victim_count_for(shard, hunt->wanted_bytes);
    if (hunt->is_sampling && hunt->debt_bytes < BZD_SPAN_SIZE)
        hunt->search.wanted = (size_t)smaller(hunt->search.wanted, SAMPLE_VICTIMS);
    bzd_victim_search(&hunt->search, shard);
    visit->has_found |= hunt->search.count > 0;
    visit->passed_entries += hunt->search.entries_passed;
    hunt->sampled_entries += hunt->search.entries_passed;
    /*
     * The number of victims was estimated from the sizes of entries, which leave out the pages of
     * collections.
     */
    if (hunt->search.has_collections && visit->enough_bytes == UINT64_MAX)
        visit->enough_bytes = hunt->freed_bytes + hunt->wanted_bytes;
    for (size_t i = 0; i < hunt->search.count && hunt->freed_bytes <= visit->enough_bytes; i++) {
        bzd_ref ref = hunt->search.refs[i];
        uint64_t size = bzd_shard_memory_of(shard, ref);
        if (!defer_victim(hunt, shard, visit, ref, size) && !evict_counted(hunt, shard, ref, size))
            break;
    }
}

static bool wants_more(const struct hunt *hunt, const struct visit *visit) {
    return hunt->status == BLITZDB_OK && hunt->freed_bytes <= visit->enough_bytes;
}

/**
 * Moves the CLOCK hand further in a shard whose small victims were deferred. Finding each small victim only
 * to add its size to the debt would cost as much as evicting it. So the hand skips the buckets that hold only
 * small strings, and the debt grows as it did for the entries that were searched. All other buckets are
 * searched, so collections and large strings keep their share of the evictions.
 */
static void extrapolate_debt(struct hunt *hunt, struct bzd_shard *shard, struct visit *visit) {
    const uint64_t end =
        smaller(visit->passed_entries * SAMPLE_SHARE, bzd_shard_total(shard, BZD_TOTAL_KEYS) / ROUND_SHARE);
    while (hunt->search.skippable != NULL && hunt->debt_bytes < BZD_SPAN_SIZE && wants_more(hunt, visit) &&
           visit->passed_entries < end) {
        const uint64_t missing_bytes = (uint64_t)(BZD_SPAN_SIZE - hunt->debt_bytes);
        const uint64_t wanted = smaller(missing_bytes * hunt->sampled_entries / hunt->deferred_bytes + 1,
                                        end - visit->passed_entries);
        const uint64_t count = bzd_victim_skip(&hunt->search, (size_t)wanted);
        hunt->debt_bytes += (int64_t)(count * hunt->deferred_bytes / hunt->sampled_entries);
        hunt->is_sampling = true;
        visit->passed_entries += count;
        if (count >= wanted)
            break;
        search_and_evict(hunt, shard, visit);
    }
}

/** Evicts or defers the victims of one shard. Returns false if it has found none. */
static bool evict_from(struct hunt *hunt, struct bzd_shard *shard) {
    struct visit visit = {.enough_bytes = UINT64_MAX};
    bzd_rwlock_write_acquire(&shard->lock);
    search_and_evict(hunt, shard, &visit);
    if (visit.deferred != 0 && hunt->deferred_bytes > 0)
        extrapolate_debt(hunt, shard, &visit);
    bzd_rwlock_write_release(&shard->lock);
    if (visit.deferred != 0 && hunt->debt_bytes >= BZD_SPAN_SIZE && wants_more(hunt, &visit))
        bzd_run_entries_visit(&hunt->core->store, shard->arena, visit.deferred, pay_debt, hunt);
    return visit.has_found;
}

/**
 * Returns the shard whose sampled key expires first. The shard at `index` has too few keys for a sample, so
 * the following shards are sampled too.
 */
static struct bzd_shard *shard_of_earliest(struct hunt *hunt, uint32_t index) {
    const struct bzd_store *store = &hunt->core->store;
    struct bzd_shard *best = &store->shards[index % store->shard_count];
    int64_t best_ms = BZD_NEVER;
    hunt->search.wanted = 1;
    for (uint64_t i = 0, sampled = 0; i < store->shard_count && sampled < BZD_TTL_SAMPLE; i++) {
        struct bzd_shard *shard = &store->shards[(index + i) % store->shard_count];
        const uint64_t count = bzd_victim_count_candidates(shard, hunt->search.eviction);
        if (count == 0)
            continue;
        sampled += count;
        bzd_rwlock_write_acquire(&shard->lock);
        bzd_victim_search(&hunt->search, shard);
        const int64_t due_ms = hunt->search.count > 0
                                   ? bzd_entry_expire_at(bzd_arena_at(shard->arena, hunt->search.refs[0]))
                                   : BZD_NEVER;
        bzd_rwlock_write_release(&shard->lock);
        if (due_ms < best_ms) {
            best = shard;
            best_ms = due_ms;
        }
    }
    return best;
}

/**
 * Searches the shards in turn until a key has been evicted. Returns MEMORY_LIMIT if no shard has a key that
 * the policy may evict. A search that finds nothing corrects the index of deadlines, so the loop ends.
 */
static blitzdb_status evict_some(struct hunt *hunt) {
    struct bzd_core *core = hunt->core;
    /*
     * Use a local copy of the index. With the shared one, other threads could advance it past the only shard
     * that has evictable keys.
     */
    uint32_t index = atomic_fetch_add(&core->evict_shard, 1);
    for (uint32_t skipped = 0, searches = 0; skipped < core->store.shard_count; index++) {
        struct bzd_shard *shard = &core->store.shards[index % core->store.shard_count];
        const uint64_t count = bzd_victim_count_candidates(shard, hunt->search.eviction);
        if (count == 0) {
            skipped++;
            continue;
        }
        if (skipped > 0)
            atomic_store_explicit(&core->evict_shard, index + 1, memory_order_relaxed);
        skipped = 0;
        hunt->search.spares_used = searches++ < SPARING_SEARCHES && core->store.shard_count > 1;
        if (count < BZD_TTL_SAMPLE_MIN && bzd_eviction_is_ordered(hunt->search.eviction))
            shard = shard_of_earliest(hunt, index);
        if (evict_from(hunt, shard))
            return hunt->status;
    }
    return BLITZDB_MEMORY_LIMIT;
}

/**
 * Frees the remains of flushed keys and of deleted large collections. Returns true if the write fits now, or
 * if more than `owed` bytes have been freed.
 */
static bool collect_dropped(struct bzd_core *core, uint64_t limit, uint64_t demand, uint64_t owed) {
    for (uint64_t freed = 0; freed <= owed && !fits(core, limit, demand);) {
        uint64_t bytes = bzd_flush_await_step(&core->store);
        if (bytes == 0)
            bytes = bzd_heap_collect(&core->store.heap);
        if (bytes == 0) /* Another thread may have freed the last piece meanwhile. */
            return fits(core, limit, demand);
        freed += bytes;
    }
    return true;
}

/**
 * Compresses values, and returns true if the write fits now, or if compression has freed `owed` bytes. The
 * part of `owed` that is only the margin (MARGIN_BYTES) need not be freed, which could take long when only
 * recompression is left.
 */
static bool compress_for(struct bzd_core *core, uint64_t limit, uint64_t demand, uint64_t owed,
                         bool may_evict) {
    struct bzd_store *store = &core->store;
    /* A cache that is already evicting does not wait for the training of a dictionary. */
    if (may_evict && core->evict_shard != 0 && store->dictionaries.current == 0)
        return false;
    for (uint64_t freed = 0; freed <= minus(owed, margin_of(limit)) && !fits(core, limit, demand);) {
        const uint64_t before = bzd_store_claimed_bytes(store);
        if (!bzd_compression_step(store, may_evict))
            return false;
        freed += minus(before, bzd_store_claimed_bytes(store));
    }
    return true;
}

/**
 * Returns the bytes above the limit that were added since the last eviction by writes that do not declare
 * their growth in advance, such as sections. The result leaves out an older excess, as after lowering the
 * limit, and the memory of a new compression dictionary. Those are evicted only step by step.
 */
static uint64_t unannounced_growth(struct bzd_core *core, uint64_t claimed) {
    if (bzd_compression_is_active(&core->store))
        claimed = minus(claimed, atomic_exchange(&core->store.dictionaries.adopted_bytes, 0));
    return smaller(minus(claimed, core->expected_claim), minus(claimed, bzd_evict_ceiling(core)));
}

/**
 * Evicts until `demand` fits, or until at least `owed` bytes have been freed.
 *
 * A write is admitted if its demand fits, or if it has freed at least as much as it adds. So a write that
 * finds no room does not raise the total. The limit can be exceeded only by concurrent writes that all saw
 * the same free room, each by what it adds. Tables are counted before they grow. `owed` also covers growth
 * that no write has announced.
 */
static blitzdb_status evict_for(struct bzd_core *core, uint64_t limit, uint64_t demand, uint64_t owed) {
    uint32_t eviction = atomic_load(&core->eviction); /* Read it once, because it may change. */
    if (collect_dropped(core, limit, demand, owed) ||
        (bzd_compression_is_active(&core->store) &&
         compress_for(core, limit, demand, owed, eviction != BLITZDB_EVICTION_NONE)) ||
        core->is_replica)
        return BLITZDB_OK;
    if (!can_make_room(core, eviction, limit, demand)) {
        core->store.dictionaries.needs_room = true;
        return BLITZDB_MEMORY_LIMIT;
    }
    struct hunt hunt = {.core = core};
    hunt.search.eviction = eviction;
    hunt.search.dice = bzd_random(core);
    /* The debt begins at a random amount. On average that offsets the debt that remains at the end. */
    const bool evicts_runs = owed >= RUN_DEMAND_MIN && !bzd_eviction_is_ordered(eviction);
    hunt.debt_bytes = evicts_runs ? (int64_t)(hunt.search.dice % BZD_SPAN_SIZE) : DEBT_MAX;
    while (hunt.evicted < EVICTIONS_MAX || hunt.freed_bytes < owed) {
        hunt.wanted_bytes = minus(counted_bytes(core) + demand, limit) + limit / SPARE_SHARE;
        blitzdb_status status = evict_some(&hunt);
        /*
         * Another thread may have made room meanwhile. After a flush, for example, there is no victim to
         * find.
         */
        if (collect_dropped(core, limit, demand, owed))
            return BLITZDB_OK;
        if (status != BLITZDB_OK)
            return status;
    }
    return BLITZDB_OK;
}

blitzdb_status bzd_evict_make_room(struct bzd_core *core, size_t growth) {
    uint64_t limit = atomic_load_explicit(&core->memory_limit, memory_order_relaxed);
    if (limit == 0)
        return BLITZDB_OK;
    uint64_t demand = demand_of(limit, growth);
    blitzdb_status status = BLITZDB_OK;
    if (!fits(core, limit, demand)) {
        bzd_reclaim_review_overhead(core, limit);
        const uint64_t claimed = bzd_store_claimed_bytes(&core->store);
        const uint64_t grown = unannounced_growth(core, claimed);
        status = evict_for(core, limit, demand, demand + grown);
        /* Whatever other threads have added meanwhile remains unannounced growth. */
        core->expected_claim = smaller(claimed - grown, bzd_store_claimed_bytes(&core->store)) + demand;
        if (status == BLITZDB_OK)
            bzd_reclaim_note_growth(core, grown);
    } else if (atomic_load_explicit(&core->expected_claim, memory_order_relaxed) > limit) {
        core->expected_claim = bzd_evict_ceiling(core); /* The data fits, so any later excess is new. */
    }
    if (status == BLITZDB_OK && bzd_reclaim_is_due(core, demand))
        bzd_reclaim_for_write(core, demand, growth);
    return status;
}

bool bzd_evict_round(struct bzd_core *core) {
    const uint64_t limit = core->memory_limit;
    /* With compression, only writes evict, because compression may yet make the data fit. */
    if (core->eviction == BLITZDB_EVICTION_NONE || core->is_replica ||
        bzd_compression_is_active(&core->store))
        return false;
    return smaller(core->expected_claim, bzd_store_claimed_bytes(&core->store)) > limit &&
           bzd_evict_make_room(core, 0) == BLITZDB_OK && !bzd_evict_has_room(core, 0);
}

void bzd_evict_fit_after_load(struct bzd_core *core) {
    /* Leave room for a new dictionary. Maintenance will probably train one, because the current one was
     * trained on only the first part of the data. */
    enum { ROOM_SHARE = 64, RENEWAL_BYTES = 2 << 20 };
    const size_t room = core->memory_limit / ROOM_SHARE + RENEWAL_BYTES;
    if (core->memory_limit == 0 || !bzd_compression_is_active(&core->store))
        return;
    while ((!bzd_evict_has_room(core, room) && bzd_compression_step(&core->store, false)) ||
           bzd_reclaim_round(core))
        continue;
}

void bzd_evict_set_limit(struct bzd_core *core, uint64_t limit_bytes, uint32_t eviction) {
    bzd_heap_limit_spares(&core->store.heap, limit_bytes, limit_bytes > BZD_RECLAIM_LIMIT_MIN);
    bzd_store_limit_idle_pages(&core->store, limit_bytes);
    core->expected_claim = UINT64_MAX;
    core->store.dictionaries.limit_bytes = limit_bytes;
    core->store.dictionaries.has_allkeys_policy =
        eviction != BLITZDB_EVICTION_NONE && !bzd_eviction_is_volatile(eviction);
    bzd_log_follow_memory_limit(&core->log, limit_bytes);
    atomic_store(&core->eviction, eviction);
    atomic_store(&core->tracks_use, limit_bytes > 0 && bzd_eviction_tracks_use(eviction));
    if (atomic_exchange(&core->memory_limit, limit_bytes) != limit_bytes) {
        bzd_heap_free_spares(&core->store.heap, false);
        bzd_store_allow_reuse(&core->store, false);
        bzd_store_return_kept_pages(&core->store);
        bzd_reclaim_reset(&core->reclaim);
    }
    for (unsigned i = 0; i < BZD_FAST_PATHS; i++) {
        atomic_store(&core->fast_paths->of[i].tracks_use, core->tracks_use);
        do { /* The loop repeats if another thread has set the limit meanwhile. */
            limit_bytes = core->memory_limit;
            bzd_fast_path_set_slow_reason(&core->fast_paths->of[i], BZD_SLOW_PATH_LIMIT, limit_bytes > 0);
        } while (limit_bytes != core->memory_limit);
    }
}
