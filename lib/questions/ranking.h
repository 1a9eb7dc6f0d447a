/**
 * @file
 * @brief Keeps the first n of the rows that it is offered, in memory for 2 n.
 *
 * Whenever that is full it is sorted and cut to n, and from then on most rows fall at one comparison with the
 * last of these. That takes as few comparisons as a heap, and merging is kinder to the caches where n is all.
 */
#ifndef BZD_RANKING_H
#define BZD_RANKING_H

#include "questions/column.h"

struct bzd_ranked {
    const void *subject;  /**< an entry, whose key decides ties, or a group */
    blitzdb_datum data[]; /**< by criterion */
};

/** Zeroed but for the first four. Without criteria, rows stay in the order in which they come. */
struct bzd_ranking {
    struct bzd_asking *asking;
    const struct bzd_criterion *criteria;
    size_t criterion_count;
    uint64_t wanted;          /**< n; not 0 */
    struct bzd_ranked **rows; /**< behind `count` are spare ones, behind `capacity` is room for merging */
    size_t count;
    size_t capacity;
    const struct bzd_ranked *last; /**< of the first n, when they were last cut */
};

/** The row to be offered next, for its data to be filled in; NULL: the question has failed. */
struct bzd_ranked *bzd_ranking_prepare(struct bzd_ranking *ranking, const void *subject);
void bzd_ranking_offer(struct bzd_ranking *ranking);

/** Sorts `rows` and returns their number, 0 if the question has failed. The next offer begins anew. */
size_t bzd_ranking_finish(struct bzd_ranking *ranking);

#endif
