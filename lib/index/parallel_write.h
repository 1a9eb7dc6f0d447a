/**
 * @file
 * @brief Updates the indexes for one key while other threads update them for other keys.
 *
 * Most writes only add pairs to leaves that have room, and remove pairs from leaves that stay full enough.
 * Such a write shares the index lock, which keeps the shape of all trees fixed, and latches only its leaves.
 * This is the optimistic descent of Bayer and Schkolnick ("Concurrency of operations on B-trees", 1977).
 *
 * A write that adds a long word reads the entry of another key. That entry cannot be freed while its pair is
 * in a latched leaf. The writer of that key may still overwrite the entry without changing the pair, so both
 * threads take an *entry latch*.
 *
 * A thread waits only briefly for a latch, so there is no deadlock. If a latch stays busy or the parallel
 * update is not possible for another reason, the write changes nothing, and takes the index lock exclusively
 * instead.
 */
#ifndef BZD_PARALLEL_WRITE_H
#define BZD_PARALLEL_WRITE_H

#include "index/index.h"

struct bzd_parallel_write {
    struct bzd_indexes *all;
    unsigned latch_count;
    _Atomic bool *latches[2 * BZD_PAIR_CHANGES_MAX + 1];
    struct bzd_pair_changes changes; /**< the plan; see bzd_index_plan_update() */
};

/**
 * Makes all planned changes, or returns false and makes none. After a success the caller may change the entry
 * `overwritten`, which may be NULL, and must call bzd_parallel_write_end(). The shard is locked for writing.
 */
bool bzd_parallel_write_begin(struct bzd_parallel_write *write, const struct bzd_shard *shard,
                              const uint8_t *overwritten);
/** Releases the latches and the index lock. */
void bzd_parallel_write_end(struct bzd_parallel_write *write);

#endif
