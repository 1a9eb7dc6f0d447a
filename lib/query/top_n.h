/**
 * @file
 * @brief Keeps the first n of the rows that it is offered, in memory for 2 n.
 *
 * Whenever that is full it is sorted and cut to n, and from then on most rows fall at one comparison with the
 * last of these. That takes as few comparisons as a heap, and merging is kinder to the caches where n is all.
 */
#ifndef BZD_TOP_N_H
#define BZD_TOP_N_H

#include "query/column.h"

struct bzd_top_n_row {
    const void *subject;  /**< an entry, whose key decides ties, or a group */
    blitzdb_datum data[]; /**< by criterion */
};

/** Zeroed but for the first four. Without criteria, rows stay in the order in which they come. */
struct bzd_top_n {
    struct bzd_execution *execution;
    const struct bzd_sort_key *sort_keys;
    size_t sort_key_count;
    uint64_t wanted;             /**< n; not 0 */
    struct bzd_top_n_row **rows; /**< behind `count` are spare ones, behind `capacity` is room for merging */
    size_t count;
    size_t capacity;
    const struct bzd_top_n_row *last; /**< of the first n, when they were last cut */
};

/** The row to be offered next, for its data to be filled in; NULL: the query has failed. */
struct bzd_top_n_row *bzd_top_n_prepare(struct bzd_top_n *top, const void *subject);
void bzd_top_n_offer(struct bzd_top_n *top);

/** Sorts `rows` and returns their number, 0 if the query has failed. The next offer begins anew. */
size_t bzd_top_n_finish(struct bzd_top_n *top);

#endif
