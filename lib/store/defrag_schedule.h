/**
 * @file
 * @brief Decides when maintenance begins to defragment memory.
 *
 * Defragmentation scans the keys, and writers soon reuse most of the memory that they have freed. So while
 * there are writes, a small amount of unused memory is left alone for about ten seconds. Once begun,
 * defragmentation continues as long as it makes progress. A memory limit does not depend on this schedule;
 * see reclaim.h.
 */
#ifndef BZD_DEFRAG_SCHEDULE_H
#define BZD_DEFRAG_SCHEDULE_H

#include "store/store.h"

enum bzd_defrag_effort {
    BZD_DEFRAG_POSTPONED, /**< Passes that have begun continue, but no new pass begins. */
    BZD_DEFRAG_LOW,       /**< The unused memory has not grown lately, so few shards are sampled. */
    BZD_DEFRAG_FULL,
};

/** The schedule starts out zeroed. A race between two threads that do maintenance only shifts a pass. */
struct bzd_defrag_schedule {
    _Atomic uint64_t writes;       /**< the store's count of writes when maintenance last paused */
    _Atomic uint64_t unused_bytes; /**< the minimum of the unused memory since the effort was last raised */
    _Atomic uint64_t pauses; /**< the pauses since the effort was last raised, except for postponements */
    _Atomic unsigned postponements; /**< the pauses since defragmentation last ran */
    _Atomic unsigned pauses_left;   /**< Defragmentation is not postponed for this many more pauses. */
    _Atomic uint64_t
        progress_bytes; /**< the unused memory when defragmentation began or last made progress */
};

/** Returns the effort for the next round of maintenance. */
enum bzd_defrag_effort bzd_defrag_schedule_effort(struct bzd_defrag_schedule *schedule,
                                                  const struct bzd_store *store);
/** Records that a round has left nothing to do, so that maintenance pauses for about 100 ms. */
void bzd_defrag_schedule_pause(struct bzd_defrag_schedule *schedule, const struct bzd_store *store);

#endif
