/**
 * @file
 * @brief The upkeep of the heap: frees what was dropped, and moves pages together so that memory can go back.
 *
 * When an arena of the heap holds much more than is used, a *pass* goes through all collections, some pages
 * under one hold of a shard's lock. What it misses because things move meanwhile is left for a later pass;
 * pages that are shared stay where they are. Under a memory limit, a pass may first empty the evacuated runs
 * of entries. It finds those entries in the runs themselves (run_entries.h), so other keys cost nothing.
 */
#ifndef BZD_COMPACT_H
#define BZD_COMPACT_H

#include "store/store.h"

/** Zeroed at first. */
struct bzd_compaction {
    _Atomic bool is_taken; /**< by a thread, which alone uses the rest */
    _Atomic bool has_more; /**< the last answer of bzd_compact() */
    bool is_passing;
    bool moves_entries; /**< The pass also moves entries out of evacuated runs. */
    bool skips_values;  /**< It leaves collections and large strings where they are. */
    unsigned arena;     /**< the arena of entries whose runs are being emptied */
    bzd_ref run;        /**< the run of that arena that was emptied last, or 0 */
    uint32_t shard;
    const struct bzd_partition *partition; /**< of that shard; NULL: the pass has not begun there */
    uint32_t bucket;
    uint32_t entries_done; /**< of that bucket */
    unsigned tree;         /**< of the next entry */
    uint64_t rank;         /**< in that tree */
    uint64_t slack_bytes;  /**< held and not used: the least since the last pass */
    uint32_t pieces;       /**< of the pass; behind it, those that have not been rested for */
    uint64_t writes;       /**< of the store, when they were last counted */
};

/** Works for a quarter of a millisecond or so; returns whether there is more to do. No lock is held. A pass
 * begins only if it `is_quiet`: nothing else is about to be removed. */
bool bzd_compact(struct bzd_compaction *compaction, struct bzd_store *store, bool is_quiet);

/** Does one piece of a pass that the caller has begun. Returns true if the pass is complete. No lock is held.
 */
bool bzd_compact_piece(struct bzd_compaction *at, struct bzd_store *store);
/** Estimates the number of pieces, at least 1, of a pass that frees so many bytes in the arenas of entries
 * and in the heap. */
uint64_t bzd_compact_pieces(const struct bzd_store *store, uint64_t entry_bytes, uint64_t value_bytes);

#endif
