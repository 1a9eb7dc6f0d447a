/**
 * @file
 * @brief The index scan. It walks the trees of the index according to the query plan, and passes each
 * matching key to a callback exactly once.
 */
#ifndef BZD_INDEX_SCAN_H
#define BZD_INDEX_SCAN_H

#include "query/lookup_table.h"
#include "query/planner.h"

/** The state of a scan. The caller sets the first four members and zeroes the others. */
struct bzd_index_scan {
    struct bzd_execution *execution;
    const struct bzd_plan *root;
    bzd_key_batch_fn take;
    void *user;
    uint64_t examined;
    /**
     * If this is not 0, only this many keys with the best scores are needed, so a text search may skip keys
     * that cannot be among them.
     */
    uint64_t best_count;
    uint64_t skipped; /**< the number of matches that were skipped for that reason */
    const struct bzd_field *order;
    uint64_t examined_max; /**< If this is not 0, the scan gives up once it has examined more keys. */
    bool has_given_up;
    struct bzd_lookup_table *seen;
    bool is_descending;
    bool is_short;     /**< the scan will probably end after a few keys */
    bool is_at_absent; /**< an ordered scan has reached the keys that lack its field */
};

/** Returns the size of the next batch, or 0 if the query's `effort` is used up. */
unsigned bzd_index_scan_next_count(const struct bzd_index_scan *scan, uint64_t left);

/**
 * Returns the number of matches if it can be computed from the plan's count and a check of the expired keys.
 * Otherwise it returns ::BZD_UNKNOWN.
 */
uint64_t bzd_index_scan_count(const struct bzd_index_scan *scan);

/** Scans in the cheapest order. If that means a full scan, it prefers the tree of `useful`, which may be
 * NULL. */
void bzd_index_scan(struct bzd_index_scan *scan, const struct bzd_field *useful);

/** Returns true if bzd_index_scan_in_order() can use the field, and will probably find the first `wanted`
 * keys faster than a scan followed by a sort. */
bool bzd_index_scan_has_order(const struct bzd_index_scan *scan, const struct bzd_field *field,
                              uint64_t wanted);
/**
 * Scans in the order of a field's sort codes, and then scans the keys that lack the field. Returns false if
 * it has given up, because it has examined more keys than bzd_index_scan() would.
 */
bool bzd_index_scan_in_order(struct bzd_index_scan *scan, const struct bzd_field *field, bool is_descending);

#endif
