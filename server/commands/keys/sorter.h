/**
 * @file
 * @brief The work of SORT: weighs the elements of a value, orders them, and shows what the patterns name.
 */
#ifndef BLITZDB_SERVER_SORTER_H
#define BLITZDB_SERVER_SORTER_H

#include "commands/data.h"

/** What SORT asks for. */
struct bzs_sort {
    struct bzs_call *call;  /**< the keys that patterns name are read through its handle */
    struct bzs_slice by;    /**< data NULL: the elements are their own weights */
    struct bzs_slice *gets; /**< what is shown for each element; at least one */
    size_t get_count;
    uint64_t offset, limit;
    size_t target; /**< the argument of STORE; 0: none */
    bool is_descending, is_alpha, keeps_order;
    bool reads_keys; /**< a pattern has a star */
};

/**
 * Shows the result for the handle of a value, with NULL for what a pattern does not find; `count_out` is
 * written before. ::BLITZDB_NOT_A_NUMBER: a weight is none. A status that `see` returns is the answer.
 */
blitzdb_status bzs_sorter_run(const struct bzs_sort *sort, blitzdb *source, blitzdb_element_fn see,
                              void *user, uint64_t *count_out);

#endif
