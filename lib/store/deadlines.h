/**
 * @file
 * @brief An index of expiry deadlines, which finds the buckets of a table in which something is due.
 *
 * The keys of a table are divided into *ranges* by the low bits of their hashes, so a range is one or two
 * buckets. The index stores one time for each range: no deadline in the range is earlier. These times are the
 * leaves of a tournament tree, in which each inner node has the minimum of its two children.
 *
 *     node:   1            2     3        4  5  6  7      the leaves are nodes range_count and up
 *     time:   20           35    20       35 -  20 90     "-" is BZD_NEVER
 *
 * A write only ever lowers a time, which usually takes one comparison. Deleting a key or postponing its
 * deadline costs nothing: the time of its range stays too early, and is corrected when the range is visited.
 * The index has no reference to any entry, so entries can move and buckets can split without updating it.
 *
 * The index is also correct with a single range, which needs no memory. So no function here can fail: without
 * memory the ranges are only larger than they should be. The shard's write lock guards everything.
 */
#ifndef BZD_DEADLINES_H
#define BZD_DEADLINES_H

#include <blitzdb/env.h>

#include "base/prefetch.h"
#include "pages/layout.h"

struct bzd_deadlines {
    int64_t *nodes;       /**< 2 * `range_count` times, of which the first is unused */
    int64_t single[2];    /**< the nodes while there is one range */
    uint32_t range_count; /**< a power of two, and at most the number of buckets unless it is 1 */
    uint32_t unchecked;   /**< This many ranges at the end got their times from a resize, not a visit. */
    uint32_t additions;   /**< the deadlines added since `nodes` was allocated, at most `range_count` */
};

/** Makes an empty index, which holds no memory. It must not be copied afterwards. */
void bzd_deadlines_init(struct bzd_deadlines *index);
/** Frees the memory and leaves the index empty. */
void bzd_deadlines_deinit(struct bzd_deadlines *index, const blitzdb_env *env);

/** Moves an index to uninitialized memory, and leaves the old one empty. */
void bzd_deadlines_move(struct bzd_deadlines *to, struct bzd_deadlines *from);

/** Returns a time before which nothing is due, or ::BZD_NEVER. */
static inline int64_t bzd_deadlines_earliest(const struct bzd_deadlines *index) {
    return index->nodes[1];
}

/** Returns the range of a hash, or of the index of a bucket. */
static inline uint32_t bzd_deadlines_range_of(const struct bzd_deadlines *index, uint64_t hash) {
    return (uint32_t)hash & (index->range_count - 1);
}

/** Prefetches the memory that bzd_deadlines_add() reads for this hash. */
static inline void bzd_deadlines_prefetch(const struct bzd_deadlines *index, uint64_t hash) {
    bzd_prefetch(&index->nodes[(size_t)index->range_count + bzd_deadlines_range_of(index, hash)]);
}

/** Returns true if the index has nodes or deadlines, and so must be resized together with its table. */
static inline bool bzd_deadlines_is_in_use(const struct bzd_deadlines *index) {
    return index->range_count > 1 || index->single[1] != BZD_NEVER;
}

/** Adds the deadline of a key in a table of `bucket_count` buckets. */
void bzd_deadlines_add(struct bzd_deadlines *index, const blitzdb_env *env, uint32_t bucket_count,
                       uint64_t hash, int64_t deadline_ms);
/** Replaces the time of a range, after the caller has looked at all its entries. */
void bzd_deadlines_set(struct bzd_deadlines *index, uint32_t range, int64_t earliest_ms);

/**
 * Returns the first range at or after `from` whose time is at most `until_ms`, or `range_count` if there is
 * none.
 */
uint32_t bzd_deadlines_find(const struct bzd_deadlines *index, uint32_t from, int64_t until_ms);
/** Returns the range with the earliest time. */
uint32_t bzd_deadlines_find_earliest(const struct bzd_deadlines *index);
/**
 * Takes the next range whose time was inherited when the index grew, and returns false if there is none. The
 * caller should visit it soon. Otherwise many ranges would share one early time, and all of them would have
 * to be read when that time is due.
 */
bool bzd_deadlines_take_unchecked(struct bzd_deadlines *index, uint32_t *range_out);

/**
 * Resizes the index for a table that has grown or shrunk, and frees the nodes of an empty index when that is
 * worthwhile.
 */
void bzd_deadlines_fit(struct bzd_deadlines *index, const blitzdb_env *env, uint32_t bucket_count);

/** Returns the memory that the index holds. */
uint64_t bzd_deadlines_bytes(const struct bzd_deadlines *index);
/**
 * Returns the memory to count against the limit, which is at least bzd_deadlines_bytes(). The result grows
 * with each bucket, whereas the real memory doubles at once.
 */
uint64_t bzd_deadlines_bytes_claimed(const struct bzd_deadlines *index, uint32_t bucket_count);

#endif
