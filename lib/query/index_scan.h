/**
 * @file
 * @brief Goes through the trees, and hands on each key that passes a filter once.
 */
#ifndef BZD_INDEX_SCAN_H
#define BZD_INDEX_SCAN_H

#include "query/lookup_table.h"
#include "query/planner.h"

/** Zeroed but for the first four. */
struct bzd_index_scan {
    struct bzd_execution *execution;
    const struct bzd_plan *root;
    bzd_key_batch_fn take;
    void *user;
    uint64_t examined;
    const struct bzd_field *order;
    struct bzd_lookup_table *seen;
    bool is_descending;
    bool is_short;     /**< it will probably end after a few keys */
    bool is_at_absent; /**< the keys that have the field of the order are through */
};

/** In the cheapest way. If that is through all keys, then with the codes of `useful`, which may be NULL. */
void bzd_index_scan(struct bzd_index_scan *scan, const struct bzd_field *useful);

/** Whether bzd_index_scan_in_order() can go by a field, and will probably have so many keys sooner. */
bool bzd_index_scan_has_order(const struct bzd_index_scan *scan, const struct bzd_field *field,
                              uint64_t wanted);
/** By the codes of a field, and then the keys without it. */
void bzd_index_scan_in_order(struct bzd_index_scan *scan, const struct bzd_field *field, bool is_descending);

#endif
