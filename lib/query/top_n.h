/**
 * @file
 * @brief A top-N sort (ORDER BY with LIMIT). It keeps the first n rows in a buffer for 2n.
 *
 * Whenever the buffer is full, it is sorted and cut to n rows. From then on, one comparison with the last of
 * these rejects most new rows. This needs as few comparisons as a heap, and a merge sort uses the caches
 * better when all rows are wanted.
 */
#ifndef BZD_TOP_N_H
#define BZD_TOP_N_H

#include "query/column.h"

struct bzd_top_n_row {
    const void *subject;  /**< a group, or an entry whose key breaks ties */
    blitzdb_datum data[]; /**< one value for each sort key */
};

/** The caller sets the first five members and zeroes the others. Without sort keys, rows keep the order in
 * which they arrive. */
struct bzd_top_n {
    struct bzd_execution *execution;
    const struct bzd_sort_key *sort_keys;
    size_t sort_key_count;
    uint64_t wanted; /**< n, which is not 0 */
    /**
     * The number of extra bytes after the `data` of each row, for the caller's use. They are initially zero,
     * and keep their contents when the row is reused.
     */
    size_t extra_size;
    /**
     * The slots from `count` on hold reusable rows. Those from `capacity` on are scratch space for the merge.
     */
    struct bzd_top_n_row **rows;
    size_t count;
    size_t capacity;
    const struct bzd_top_n_row *last; /**< the last of the first n rows, as of the latest cut */
};

/** Returns the row whose data the caller fills in before bzd_top_n_offer(), or NULL if the query has
 * failed. */
struct bzd_top_n_row *bzd_top_n_prepare(struct bzd_top_n *top, const void *subject);
void bzd_top_n_offer(struct bzd_top_n *top);

/** Sorts `rows`, and returns their number, or 0 if the query has failed. The next offer starts a new sort. */
size_t bzd_top_n_finish(struct bzd_top_n *top);

#endif
