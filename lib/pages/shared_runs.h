/**
 * @file
 * @brief Finds the pages that two versions of a tree share, without reading them.
 */
#ifndef BZD_SHARED_RUNS_H
#define BZD_SHARED_RUNS_H

#include "pages/place.h"

/** Consecutive items that are stored in blocks that both trees share. */
struct bzd_shared_run {
    uint32_t old_rank, new_rank, count;
    bzd_ref block; /**< the page or node that holds them */
};

/**
 * Replaces the contents of `runs` with an array of ::bzd_shared_run, whose ranks ascend in both trees. The
 * time and the memory are proportional to the number of blocks that are not shared. It may return NO_MEMORY.
 */
blitzdb_status bzd_shared_runs_find(const struct bzd_tree *old_tree, const struct bzd_tree *new_tree,
                                    struct bzd_buffer *runs);

#endif
