/**
 * @file
 * @brief Keeps the memory that a database holds close to its limit, by giving unused memory back.
 *
 * Eviction limits the *claimed* bytes: blocks in use and tables. The *footprint* adds the *slack*: free
 * blocks, idle pages and the log's buffers. Evicting small values for large ones leaves free blocks that no
 * large value can use, and evicting more would only leave more of them. So a footprint above the limit is
 * reduced in other ways:
 *
 * 1. Idle pages and the heap's spare blocks are given back to the system.
 * 2. When there are none, some runs are evacuated: a pass (compact.h) moves their blocks into the free
 *    blocks of other runs, which leaves idle pages again.
 * 3. Slack that no move can remove is the *overhead*. Eviction counts it against the limit.
 *
 * Maintenance does this work. A write helps when it finds the footprint above a threshold. Each step of a
 * pass raises that threshold a little, so the work of a write is proportional to the memory that it adds, and
 * the pass ends before the footprint has grown by another percent.
 *
 * Compression moves values into other size classes, and leaves much slack. When compression has finished,
 * maintenance therefore makes a pass even if the footprint is below the limit, or if there is no limit.
 */
#ifndef BZD_RECLAIM_H
#define BZD_RECLAIM_H

#include "write/core.h"

/**
 * A limit of this size or less is not applied to the footprint, because a few partly filled pages would be a
 * large share of it.
 */
enum { BZD_RECLAIM_LIMIT_MIN = 4 * 1024 * 1024 };

/** Resets the threshold and the overhead, which were measured under the previous memory limit. */
void bzd_reclaim_reset(struct bzd_reclaim *reclaim);

/** Returns true if a write that allocates `demand` bytes must call bzd_reclaim_for_write(). It takes no lock.
 */
bool bzd_reclaim_is_due(const struct bzd_core *core, uint64_t demand);
/**
 * Reclaims memory on behalf of a write that allocates `demand` bytes, of which `growth` are its key and
 * value. The caller holds no lock.
 */
void bzd_reclaim_for_write(struct bzd_core *core, uint64_t demand, size_t growth);
/**
 * Reports that eviction has freed `bytes` for earlier writes that did not declare their growth. If that is a
 * large amount, compaction is planned again, because the current pass and threshold date from before the
 * eviction.
 */
void bzd_reclaim_note_growth(struct bzd_core *core, uint64_t bytes);
/**
 * Does one step of reclaiming memory for maintenance, and returns true if work remains. The caller holds no
 * lock.
 */
bool bzd_reclaim_round(struct bzd_core *core);
/**
 * Lowers the estimate of the memory that compaction cannot free, if the unused memory has shrunk since it was
 * measured. This function takes no lock.
 */
void bzd_reclaim_review_overhead(struct bzd_core *core, uint64_t limit);

#endif
