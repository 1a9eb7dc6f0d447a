/**
 * @file
 * @brief A shard: a reader-writer lock, the partitions that it guards (partition.h), and its counters.
 *
 * Shards have nothing in common, except that several use one arena. The functions here change the table, the
 * counters and the memory in one step that cannot fail. Their caller has reserved room, and holds the write
 * lock, or the table lock in a striped transaction (write/striped.h).
 */
#ifndef BZD_SHARD_H
#define BZD_SHARD_H

#include <stdatomic.h>
#include <stdint.h>

#include <blitzdb/blitzdb.h>

#include "memory/arena.h"
#include "os/rwlock.h"
#include "store/hooks.h"
#include "store/keyspaces.h"
#include "store/read_view.h"
#include "store/watch.h"
#include "types/value.h"

/**
 * A shard remembers up to this many expired keys that reads have found, so that maintenance removes them
 * first.
 */
enum { BZD_REPORTED_MAX = 4 };

/* Expiry times are added up in this unit, so that the sum does not overflow. They are relative to the
 * creation of the shard. That keeps the error small when a reader without a lock sees a key in the count of
 * expiring keys but not yet in the sum. */
static constexpr int BZD_EXPIRY_UNIT_MS = 256;

/** The pass of one stage of compression.h over the candidates of a shard. */
struct bzd_shard_compression {
    struct bzd_partition *partition; /**< where the pass is, or NULL between two passes */
    uint32_t cell;
    /* changed under the lock, and read without it */
    _Atomic bool is_passing;
    _Atomic bool has_candidates; /**< A key has become a candidate since the last pass began. */
};

/** A shard should take an odd number of cache lines, so that the shard locks spread over all cache sets. */
struct bzd_shard {
    /*
     * The lock and the count of writes have a cache line of their own, which moves between the processors. A
     * lookup needs only the next line to request its bucket, so the two cache misses overlap.
     */
    _Alignas(64) struct bzd_rwlock lock;
    _Atomic uint64_t writes; /**< Counts changes by callers, but not expiry, eviction or recovery. It is read
                                without the lock. */
    /* guarded by `lock` */
    /** The partition of keyspace 0, which is also the head of the list of partitions. */
    _Alignas(64) struct bzd_partition first;
    struct bzd_arena *arena;
    struct bzd_keyspaces *keyspaces; /**< the keyspaces of the store */
    uint32_t index;                  /**< its index in the store */
    /**
     * A filter with bit (hash mod 64) set for each key in `watchers` or `bulk_watches`. It is cleared when
     * both are empty.
     */
    uint64_t watched;
    /** The read views of the store, or NULL if its only view is a one-pass view that has passed this shard.
     */
    struct bzd_read_view *views;
    struct bzd_watchers *watchers;         /**< the watches on its keys, or NULL if there are none */
    const struct bzd_observers *observers; /**< the observers of the store, or NULL if there are none */
    struct bzd_home home;                  /**< where writes to its collections allocate pages */
    bool marks_candidates;                 /**< Written keys become candidates for compression. */
    struct bzd_partition *sweep_partition; /**< the position of write/sweep.c, or NULL between passes */
    uint32_t sweep_bucket;                 /**< the sweep's pass has yet to see the buckets below this one */
    uint32_t sweep_seen;                   /**< the entries that the pass has seen */
    uint32_t sweep_changed;                /**< how many of these entries it has moved */
    uint32_t sweep_drain; /**< the arena's drain number when the pass began, or 0 if it had no drain */
    bool sweep_repeats;   /**< This pass began at once, because the previous one moved many entries. */
    bool is_muted;        /**< Changes may still be rolled back, so no watch is told. */
    /** Tells which partitions are due. It is an index of deadlines in which keyspaces take the place of
     * buckets. */
    struct bzd_deadlines schedule;
    uint32_t schedule_size;            /**< Every keyspace in the schedule is below this. */
    blitzdb_key_fn key_fn;             /**< the callback of key_events.h, or NULL */
    void *key_user;                    /**< the first argument of `key_fn` */
    struct bzd_rwlock_waiters waiters; /**< the threads that wait for `lock` */
    /** The time at which the shard was created, in the unit of `expiry_sum`. It never changes. */
    uint64_t expiry_epoch;
    /* written under `lock`, read without */
    _Atomic uint64_t other_totals[BZD_TOTALS]; /**< the sums over all partitions but the first */
    _Atomic int64_t due_ms;                    /**< the earliest time in `schedule` */
    _Atomic uint64_t expired;
    _Atomic uint64_t evicted;
    _Atomic uint64_t expired_elements;
    _Atomic uint64_t watched_keys; /**< distinct keys with a watch of blitzdb_watch_create() */
    _Atomic uint32_t drain_done;   /**< the last arena drain for which the sweep saw every entry */
    _Atomic bool has_deadlines;    /**< Some elements of its collections may expire. */
    _Atomic bool sweep_is_busy;    /**< The sweep should continue in this shard without a pause. */
    /* Readers write these fields too, while they hold `lock`. */
    _Atomic bool has_reports;
    _Atomic uint64_t reported[BZD_REPORTED_MAX]; /**< see bzd_shard_report_expired(); 0 in a free slot */
    struct bzd_shard_compression compression[BZD_COMPRESSION_STAGES];
    /* guarded by `lock`, and used only outside keyspace 0 */
    uint32_t group_totals[BLITZDB_KEYSPACES_MAX / BZD_GROUP_KEYSPACES][BZD_GROUP_TOTALS];
    /** Guards the tables and counters among the threads that hold stripes of `lock`; see write/striped.h. */
    _Alignas(64) struct bzd_rwlock table_lock;
    struct bzd_rwlock_waiters table_waiters;
    /* guarded by `lock` */
    struct bzd_bulk_watch *bulk_watches; /**< of paused transactions; see read_set.h */
};

/** Initializes a shard whose `arena`, `keyspaces` and `index` are set and whose other fields are zero. */
blitzdb_status bzd_shard_init(struct bzd_shard *shard, const struct bzd_hash_key *hash_key,
                              _Atomic uint64_t *table_claim);
void bzd_shard_deinit(struct bzd_shard *shard);

/** Returns the partition of a stored keyspace. If there is none, it returns an empty one that must not be
 * changed. It needs no lock. */
static inline struct bzd_partition *bzd_shard_partition(const struct bzd_shard *shard, unsigned keyspace) {
    if (__builtin_expect(keyspace == 0, 1))
        return (struct bzd_partition *)(uintptr_t)&shard->first;
    struct bzd_partition *partition =
        bzd_keyspace_partition(bzd_keyspaces_find(shard->keyspaces, keyspace), shard->index);
    return partition != NULL ? partition : &shard->keyspaces->none;
}

/** Returns the table of the partition that bzd_shard_partition() returns. */
static inline struct bzd_table *bzd_shard_table(const struct bzd_shard *shard, unsigned keyspace) {
    return &bzd_shard_partition(shard, keyspace)->table;
}

/** Returns the sum of a counter over all partitions. It needs no lock. */
static inline uint64_t bzd_shard_total(const struct bzd_shard *shard, enum bzd_total total) {
    return bzd_partition_total(&shard->first, total) + bzd_counter_get(&shard->other_totals[total]);
}

/** Makes sure that the next `count` inserts into a keyspace cannot fail, until bzd_shard_maintain() is called
 * for it. */
blitzdb_status bzd_shard_reserve(struct bzd_shard *shard, unsigned keyspace, size_t count);
/** Reserves room for one more insert, and adds it to the `promised_inserts` of the table. */
blitzdb_status bzd_shard_promise_insert(struct bzd_shard *shard, unsigned keyspace);
/**
 * Resets the `promised_inserts` of a table, under the write lock. The room that was reserved for them stays
 * until bzd_shard_maintain().
 */
void bzd_shard_end_promises(struct bzd_shard *shard, unsigned keyspace);

/**
 * Allocates and fills the block of an entry that is not in the table yet. The entry takes a reference to its
 * collection or blob. A large string without a blob is copied into a new blob. A compressed value is
 * decompressed if the guard covers its key, or while an index is being created.
 */
blitzdb_status bzd_shard_make_entry(struct bzd_shard *shard, const struct bzd_entry *entry, bzd_ref *ref_out);
/** Frees a block that is not in the table. 0 is allowed. */
void bzd_shard_drop_entry(struct bzd_shard *shard, bzd_ref ref);

/** Fills `value_out` with the collection of an entry, without taking a reference to it. */
void bzd_shard_value(const struct bzd_shard *shard, bzd_ref ref, struct bzd_value *value_out);
/**
 * Writes the changed roots and version of a borrowed collection back into its entry. Watchers are not told.
 */
void bzd_shard_anchor(struct bzd_shard *shard, bzd_ref ref, const struct bzd_value *value);
/**
 * Updates `with_deadlines` and the index of deadlines after the collection of an entry has changed. The entry
 * must already be included in the shard's counters.
 */
void bzd_shard_recount(struct bzd_shard *shard, bzd_ref ref, const struct bzd_value *value);
/** Returns the memory of an entry and of all blocks that it refers to. `ref` may be 0. */
uint64_t bzd_shard_memory_of(const struct bzd_shard *shard, bzd_ref ref);
/** Works like bzd_shard_memory_of() for an entry that may lie outside the arenas. */
uint64_t bzd_shard_memory_of_entry(const struct bzd_shard *shard, const uint8_t *block);

/** Returns the sum of the times to live in a stored keyspace. It needs no lock. */
double bzd_shard_ttl_sum_ms(const struct bzd_shard *shard, unsigned keyspace, int64_t now_ms);

/**
 * For BZD_KEY_DEADLINES, returns the expiry time of an entry's key. For BZD_ELEMENT_DEADLINES, returns a time
 * before which none of its elements expires. Returns ::BZD_NEVER if there is no such deadline.
 */
int64_t bzd_shard_deadline_of(const struct bzd_shard *shard, bzd_ref ref, enum bzd_deadline_kind kind);
/** Adds the deadlines of an entry to the indexes again; see bzd_shard_take_due(). */
void bzd_shard_add_deadlines(struct bzd_shard *shard, bzd_ref ref);

/** Returns true if the entry has an expiry, or is a collection whose elements may have one. */
static inline bool bzd_shard_may_expire(const struct bzd_shard *shard, const uint8_t *block) {
    return (block[0] & BZD_ENTRY_HAS_EXPIRY) != 0 ||
           (!bzd_entry_is_string(block) && atomic_load_explicit(&shard->has_deadlines, memory_order_relaxed));
}

/** Returns true if the entry has expired, or is a small collection whose elements have all expired. */
bool bzd_shard_has_expired(const struct bzd_shard *shard, const uint8_t *block, int64_t now_ms);

/** Adds a watch to the shard. Returns OK, or NO_MEMORY without adding it. */
blitzdb_status bzd_shard_watch(struct bzd_shard *shard, const blitzdb_env *env, struct bzd_watch *watch);
void bzd_shard_unwatch(struct bzd_shard *shard, const blitzdb_env *env, struct bzd_watch *watch);

/**
 * Returns false if the key is certainly not watched. While few keys are watched that is the usual result, so
 * the processor predicts the branch.
 */
static inline bool bzd_shard_may_be_watched(const struct bzd_shard *shard, uint64_t hash) {
    return (shard->watched >> hash % 64 & 1) != 0;
}

static inline void bzd_shard_mark_watched(struct bzd_shard *shard, uint64_t hash) {
    shard->watched |= UINT64_C(1) << hash % 64;
}

static inline void bzd_shard_clear_watched_if_unused(struct bzd_shard *shard) {
    if (shard->watchers == NULL && shard->bulk_watches == NULL)
        shard->watched = 0;
}

/** Reports a change to the watches of a shard, even if the shard is muted. */
void bzd_shard_notify(const struct bzd_shard *shard, uint64_t hash, enum bzd_watched_change change);

/** Tells the watchers of a key that it was written. */
static inline void bzd_shard_note_put(struct bzd_shard *shard, uint64_t hash) {
    if (bzd_shard_may_be_watched(shard, hash) && !shard->is_muted)
        bzd_shard_notify(shard, hash, BZD_WATCHED_PUT);
}

static inline bool bzd_shard_has_views(const struct bzd_shard *shard) {
    return __builtin_expect(shard->views != NULL, 0);
}

static inline struct bzd_view_site bzd_shard_view_site(const struct bzd_shard *shard, uint64_t hash) {
    return (struct bzd_view_site){shard->arena, shard->index, hash};
}

/**
 * Saves an entry for the open read views. Every writer must call this before it changes an entry, its
 * collection or its large string in place, and before it checks whether the collection or string is shared.
 * `ref` may be 0.
 */
static inline void bzd_shard_before_edit(struct bzd_shard *shard, uint64_t hash, bzd_ref ref) {
    if (bzd_shard_has_views(shard) && ref != 0)
        bzd_read_views_before_edit(shard->views, bzd_shard_view_site(shard, hash), ref);
}

/** Returns the store's guard (the secondary indexes; see hooks.h), or NULL if there is none. */
static inline struct bzd_guard *bzd_shard_guard(const struct bzd_shard *shard) {
    return __builtin_expect(shard->observers != NULL, 0) ? shard->observers->guard : NULL;
}

/** Returns true if a secondary index covers a value of this type under a key. */
static inline bool bzd_shard_guards_key(const struct bzd_shard *shard, unsigned keyspace,
                                        struct bzd_slice key, unsigned type) {
    const struct bzd_guard *guard = bzd_shard_guard(shard);
    return guard != NULL && shard->observers->is_guarded[keyspace] &&
           guard->covers(guard, keyspace, key, type);
}

/** Returns true if a secondary index covers an entry. */
bool bzd_shard_guards(const struct bzd_shard *shard, bzd_ref ref);
/**
 * Returns an entry whose collection may be edited in place: `ref` itself, or a duplicate if the guard covers
 * it. Returns 0 if there is no memory.
 */
bzd_ref bzd_shard_begin_edit(struct bzd_shard *shard, bzd_ref ref);
/**
 * Writes the edited value into the entry that bzd_shard_begin_edit() returned for `ref`. Returns the entry
 * that is in the table afterwards.
 */
bzd_ref bzd_shard_end_edit(struct bzd_shard *shard, bzd_ref ref, bzd_ref edited,
                           const struct bzd_value *value);

/**
 * Publishes an entry in place of `old_ref`, which is 0 if the key is new and room is reserved. It frees the
 * old block, or the new one if the guard has exchanged their bytes.
 */
void bzd_shard_put(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref);
/** Puts an entry with the same key and content in the place of another, which the guard does not cover. */
void bzd_shard_substitute(struct bzd_shard *shard, uint64_t hash, bzd_ref old_ref, bzd_ref new_ref);
/** Makes a written entry a candidate for compression. Replacing a compressed entry counts as a use of it. */
__attribute__((cold)) void bzd_shard_mark_candidate(struct bzd_shard *shard, bzd_ref old_ref, bzd_ref ref);

/** Makes an entry a candidate when its value is overwritten, because the new value may shrink. */
static inline void bzd_shard_mark_overwritten(struct bzd_shard *shard, bzd_ref ref) {
    if (shard->marks_candidates)
        bzd_shard_mark_candidate(shard, 0, ref);
}

/** Counts a use of a compressed entry; see candidates.h. A read lock is enough. */
void bzd_shard_vote(struct bzd_shard *shard, const struct bzd_entry *entry);
/** Overwrites the value of an entry in place with a value of the same size. */
void bzd_shard_overwrite(struct bzd_shard *shard, uint64_t hash, bzd_ref ref, struct bzd_slice value);
/** Overwrites the expiry of an entry that has one. `entry` is the decoded entry. Watchers are not told. */
void bzd_shard_change_expiry(struct bzd_shard *shard, uint64_t hash, bzd_ref ref,
                             const struct bzd_entry *entry, int64_t expire_at_ms);
/** Removes an entry and frees its block. */
void bzd_shard_remove(struct bzd_shard *shard, uint64_t hash, bzd_ref ref);
/** Adds one to the shard's count of writes. */
static inline void bzd_shard_count_write(struct bzd_shard *shard) {
    bzd_counter_add(&shard->writes, 1);
}
/** Counts an expired or an evicted entry. */
void bzd_shard_count_expired(struct bzd_shard *shard);
void bzd_shard_count_evicted(struct bzd_shard *shard);
/**
 * Moves an entry to a new block, for compaction. Returns false if the entry could not be moved, for example
 * for lack of memory, which is harmless.
 */
bool bzd_shard_defrag(struct bzd_shard *shard, uint64_t hash, bzd_ref ref);
/** Does one step of resizing the table of a keyspace. Returns true if more steps remain. */
bool bzd_shard_maintain(struct bzd_shard *shard, unsigned keyspace);
/** Enters a partition into the schedule with the time that bzd_partition_due_ms() returns. */
void bzd_shard_schedule(struct bzd_shard *shard, const struct bzd_partition *partition);

#endif
