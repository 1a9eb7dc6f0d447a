/**
 * @file
 * @brief Counts the keys that one group of the target evicts during a run.
 *
 * Each server counts only what it has evicted as a leader since it started. So all members are asked before
 * and after the run, and the count is incomplete if one of them has stopped in between.
 */
#ifndef BLITZDB_TRANSFER_EVICTIONS_H
#define BLITZDB_TRANSFER_EVICTIONS_H

#include "target/deployment.h"

/** The counters of a group at one time. */
struct bzx_evictions {
    bool is_possible; /**< The leader has or had a memory limit and an eviction policy. */
    bool is_likely;   /**< The leader also uses more than half of that limit. */
    unsigned count;
    struct {
        char run_id[48];
        uint64_t keys;
    } servers[1 + BZT_MEMBERS_MAX];
};

/** Reads the counters. `earlier` may be NULL. The followers are asked only if evictions are possible. */
void bzx_evictions_read(struct bzx_evictions *evictions_out, const struct bzx_deployment *deployment,
                        unsigned group, const char *leader_info, const struct bzx_evictions *earlier);

/** Returns how many keys were evicted between two readings. Sets `is_complete_out` if no counter was lost. */
uint64_t bzx_evictions_since(const struct bzx_evictions *earlier, const struct bzx_evictions *later,
                             bool *is_complete_out);

#endif
