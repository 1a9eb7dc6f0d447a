/**
 * @file
 * @brief Maintenance of the heap: frees dropped nodes, and compacts pages so that memory can return to the
 * system.
 *
 * When an arena of the heap holds much more memory than is used, a *pass* goes through all collections, and
 * moves a few pages each time it holds a shard's lock. Pages that it misses because the data changes
 * meanwhile are left for a later pass. The work under one acquisition of the lock is a *step*. Shared pages
 * are never moved. Under a memory limit, a pass may first move the entries out of the *runs* (groups of
 * equal-sized blocks) that an arena has marked for evacuation. It finds those entries in the runs themselves
 * (run_entries.h), so other keys cost nothing.
 */
#ifndef BZD_COMPACT_H
#define BZD_COMPACT_H

#include "store/store.h"

/** The state of compaction. It starts out zeroed. */
struct bzd_compaction {
    _Atomic bool is_taken; /**< Only the thread that sets this flag uses the other fields. */
    _Atomic bool has_more; /**< the last result of bzd_compact() */
    bool is_passing;
    bool moves_entries; /**< The pass also empties the runs that arenas have marked for evacuation. */
    bool skips_values;  /**< The pass leaves collections and large strings where they are. */
    unsigned arena;     /**< the arena of entries whose runs are being emptied */
    bzd_ref run;        /**< the run of that arena that was emptied last, or 0 */
    uint32_t shard;
    /** The current partition of that shard, or NULL if the pass has not begun there. */
    const struct bzd_partition *partition;
    uint32_t bucket;
    uint32_t entries_done; /**< the entries of that bucket that are finished */
    unsigned tree;         /**< the current tree of the next entry */
    uint64_t rank;         /**< the next rank in that tree */
    uint64_t slack_bytes;  /**< the minimum of held but unused memory since the last pass */
    /**
     * During a pass, this counts the steps done. Afterwards it counts down the delay before the next pass.
     */
    uint32_t steps;
    uint64_t writes; /**< the store's count of writes when it was last read */
};

/**
 * Works for about a quarter of a millisecond, and returns true if there is more to do. The caller holds no
 * lock. The caller sets `is_quiet` if no other data is about to be removed, and only then is memory returned
 * to the system. A new pass begins only if `may_begin` is also true.
 */
bool bzd_compact(struct bzd_compaction *compaction, struct bzd_store *store, bool is_quiet, bool may_begin);

/**
 * Does one step of a compaction pass that the caller has begun. Returns true if the pass is complete. The
 * caller holds no lock.
 */
bool bzd_compact_step(struct bzd_compaction *at, struct bzd_store *store);
/**
 * Estimates the number of steps, at least 1, of a pass that frees the given numbers of bytes in the arenas
 * of entries and in the heap.
 */
uint64_t bzd_compact_estimate_steps(const struct bzd_store *store, uint64_t entry_bytes,
                                    uint64_t value_bytes);

#endif
