/**
 * @file
 * @brief A partition: the keys that one keyspace has in one shard.
 *
 *                 shard 0      shard 1      ...
 *     keyspace 0  partition    partition         These are part of their shards.
 *     keyspace 1  -            partition         These are created with their first key.
 *
 * Each partition has its own table, so a scan or a flush reads only the keys of its own keyspace. A partition
 * lives until the database is closed, which lets any thread read its counters without a lock. Outside
 * keyspace 0, its table is freed with its last key. The lock of its shard guards everything else.
 */
#ifndef BZD_PARTITION_H
#define BZD_PARTITION_H

#include <stdatomic.h>

#include "store/candidates.h"
#include "store/deadlines.h"
#include "table/table.h"

/** The deadlines of keys and of elements have separate indexes, because eviction needs only those of keys. */
enum bzd_deadline_kind { BZD_KEY_DEADLINES, BZD_ELEMENT_DEADLINES, BZD_DEADLINE_KINDS };

/** The sizes that determine a partition's memory, as they were when its memory counters were last updated. */
struct bzd_noted_table {
    uint64_t bytes;
    uint32_t bucket_count;
    uint32_t overflow_count;
    uint32_t overflow_free_count;
    uint64_t index_bytes, index_claim; /**< the memory of the indexes of deadlines and of candidates */
};

/**
 * Entries with an anchor (collections and large strings) are counted separately for this many ranges of
 * hashes. The low bits of a hash select its range.
 */
enum { BZD_ANCHOR_RANGES = 64 };

/** The counters that are also added up for each shard, so that statistics need not visit every partition. */
enum bzd_total {
    BZD_TOTAL_KEYS,
    BZD_TOTAL_EXPIRING,
    BZD_TOTAL_ENTRY_BYTES,
    BZD_TOTAL_TABLE_BYTES,
    BZD_TOTALS
};

/**
 * A shard also adds up the keys, and the expiring keys, of each group of this many keyspaces. Eviction uses
 * the sums to choose a random keyspace without visiting all of them. Keyspace 0 is left out of its group.
 */
enum { BZD_GROUP_KEYSPACES = 16, BZD_GROUP_TOTALS = BZD_TOTAL_EXPIRING + 1 };

struct bzd_partition {
    /** This comes first, so that the table of keyspace 0 begins a cache line of its shard. */
    struct bzd_table table;
    /* These fields are written under the lock, and read without it. */
    _Atomic uint64_t totals[BZD_TOTALS];
    _Atomic uint64_t expiry_sum;     /**< see bzd_shard_ttl_sum_ms() */
    _Atomic uint64_t with_deadlines; /**< collections that have expiring elements */
    _Atomic bool is_used;            /**< The partition has been written since its last flush. */
    /** the shard's next partition; the order of this list never changes */
    struct bzd_partition *_Atomic next;
    /* These fields are constant. */
    /** The sums over all partitions of the shard but the first; NULL in the first. */
    _Atomic uint64_t *shard_totals;
    /** The shard's sums for this partition's group of keyspaces, guarded by the lock. NULL for keyspace 0. */
    uint32_t *group_totals;
    unsigned keyspace;             /**< the stored keyspace number (see store/keyspaces.h) */
    _Atomic uint32_t *slot_counts; /**< the counts of the whole keyspace, or NULL if slots are not counted */
    _Atomic uint64_t *table_claim; /**< the store's counter; see bzd_store_claimed_bytes() */
    /* These fields are guarded by the lock. */
    bool table_rests;       /**< The last call of bzd_table_maintain() left nothing to do. */
    uint64_t collections;   /**< entries with an anchor: collections and large strings */
    uint64_t claimed_bytes; /**< this partition's part of `*table_claim` */
    struct bzd_noted_table noted;
    struct bzd_candidates *candidates; /**< for compression; if it is NULL, every key is a candidate */
    struct bzd_deadlines deadlines[BZD_DEADLINE_KINDS];
    /**
     * The entries with an anchor in each range. A count that reaches UINT8_MAX stays there until the
     * partition has no such entry left.
     */
    uint8_t anchors[BZD_ANCHOR_RANGES];
};

/** Makes an empty partition, which holds no memory. It must not be copied afterwards. */
void bzd_partition_init(struct bzd_partition *partition, struct bzd_arena *arena,
                        const struct bzd_hash_key *hash_key, _Atomic uint64_t *table_claim);
/** Frees the table and the indexes of deadlines, but no entry, and sets all counters to zero. */
void bzd_partition_clear(struct bzd_partition *partition);

/** Replaces the compression candidates, frees the old ones, and updates the memory counters. */
void bzd_partition_set_candidates(struct bzd_partition *partition, struct bzd_candidates *candidates);

/** Returns the next partition of the same shard, or NULL. It needs no lock. */
static inline __attribute__((always_inline)) struct bzd_partition *
bzd_partition_next(const struct bzd_partition *partition) {
    return atomic_load_explicit(&partition->next, memory_order_acquire);
}

/** Reads a counter of a partition or of a shard. It needs no lock. */
static inline __attribute__((always_inline)) uint64_t bzd_counter_get(const _Atomic uint64_t *counter) {
    return atomic_load_explicit(counter, memory_order_relaxed);
}

/** Adds to a counter that only the holder of the write lock changes. */
static inline void bzd_counter_add(_Atomic uint64_t *counter, uint64_t difference) {
    atomic_store_explicit(counter, bzd_counter_get(counter) + difference, memory_order_relaxed);
}

static inline uint64_t bzd_partition_total(const struct bzd_partition *partition, enum bzd_total total) {
    return bzd_counter_get(&partition->totals[total]);
}

static inline void bzd_partition_add(struct bzd_partition *partition, enum bzd_total total,
                                     uint64_t difference) {
    bzd_counter_add(&partition->totals[total], difference);
    if (partition->shard_totals == NULL)
        return;
    bzd_counter_add(&partition->shard_totals[total], difference);
    if ((unsigned)total < BZD_GROUP_TOTALS)
        partition->group_totals[total] += (uint32_t)difference;
}

/**
 * Adds a key to the count of its hash slot (`sign` 1) or subtracts it (`sign` UINT32_MAX). The update is
 * atomic, because writers in other shards share the counter.
 */
void bzd_partition_count_in_slot(struct bzd_partition *partition, const uint8_t *block, uint32_t sign);

/**
 * Adds an entry with an anchor to the counts (`sign` 1) or subtracts it (`sign` -1, in unsigned arithmetic).
 */
void bzd_partition_count_anchor(struct bzd_partition *partition, uint64_t hash, uint64_t sign);

/** Returns false if a bucket certainly has no entry with an anchor. It reads no entry. */
static inline bool bzd_partition_may_have_anchor(const struct bzd_partition *partition, uint32_t bucket) {
    if (partition->table.bucket_count < BZD_ANCHOR_RANGES)
        return partition->collections > 0;
    return partition->anchors[bucket % BZD_ANCHOR_RANGES] > 0;
}

/**
 * Returns the time at which maintenance has to visit the partition. That is its earliest deadline, or at once
 * if an index of deadlines has unchecked ranges, or ::BZD_NEVER if nothing expires.
 */
int64_t bzd_partition_due_ms(const struct bzd_partition *partition);

/** Resizes the indexes of deadlines to match the table, and updates the memory counters. */
void bzd_partition_fit_deadlines(struct bzd_partition *partition);

/** Returns true if bzd_partition_maintain() has nothing to do. That is the case after most writes. */
bool bzd_partition_rests(const struct bzd_partition *partition);
/**
 * Does one step of resizing the table, and updates the memory counters. Returns true if more steps remain.
 */
bool bzd_partition_maintain(struct bzd_partition *partition);

#endif
