/**
 * @file
 * @brief Connects the entries of a shard with the indexes of deadlines of its partitions (deadlines.h).
 *
 * The shard is locked for writing unless a function says otherwise.
 */
#ifndef BZD_SHARD_DEADLINES_H
#define BZD_SHARD_DEADLINES_H

#include "store/shard.h"

enum { BZD_DUE_MAX = 64 };

/** The entries of a range that are due. */
struct bzd_due_entries {
    size_t count;
    bzd_ref refs[BZD_DUE_MAX];
};

/** Returns a time before which nothing in the shard is due, or ::BZD_NEVER. It needs no lock. */
static inline int64_t bzd_shard_due_ms(const struct bzd_shard *shard) {
    return atomic_load_explicit(&shard->due_ms, memory_order_relaxed);
}

/**
 * Lists entries of a range whose deadline of the given kind has passed, and sets the time of the range to the
 * earliest deadline of the other entries. The caller must remove each listed entry, change its collection, or
 * add its deadlines again.
 */
void bzd_shard_take_due(struct bzd_shard *shard, struct bzd_partition *partition, enum bzd_deadline_kind kind,
                        uint32_t range, int64_t now_ms, struct bzd_due_entries *due_out);

/**
 * Returns the distance from a bucket to the next one that may hold a key with an expiry, wrapping around the
 * end of the table. The result is at least the number of buckets if there is no such key.
 */
uint32_t bzd_partition_distance_to_expiring(const struct bzd_partition *partition, uint32_t bucket);
/** Corrects the index of deadlines after a bucket was found to hold no key with an expiry. */
void bzd_shard_recheck_bucket(struct bzd_shard *shard, struct bzd_partition *partition, uint32_t bucket);

/**
 * Records an expired key that a read has found, so that maintenance removes it soon. Returns false if it was
 * already recorded. A read lock is enough.
 */
bool bzd_shard_report_expired(struct bzd_shard *shard, unsigned keyspace, uint64_t hash);
/**
 * Removes a key that bzd_shard_report_expired() has recorded in `shard->reported[place]`. Returns the key's
 * partition and sets `hash_out`, or returns NULL if that slot is empty.
 */
struct bzd_partition *bzd_shard_take_report(struct bzd_shard *shard, unsigned place, uint32_t *hash_out);

/** Returns the partition that is due first, or NULL if none is due. */
struct bzd_partition *bzd_shard_find_due(struct bzd_shard *shard, int64_t now_ms);
/** Updates the shard's schedule of expiry after the indexes of deadlines of a partition were visited. */
void bzd_shard_reschedule(struct bzd_shard *shard, unsigned keyspace);

#endif
