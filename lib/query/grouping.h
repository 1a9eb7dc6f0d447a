/**
 * @file
 * @brief Hash aggregation (GROUP BY). It assigns keys to groups and updates the aggregates, one column of a
 * key batch at a time.
 */
#ifndef BZD_GROUPING_H
#define BZD_GROUPING_H

#include "query/column.h"
#include "query/lookup_table.h"

/** The state of one column in one group. */
struct bzd_accumulator {
    uint64_t count; /**< the number of keys that have the field */
    /**
     * The sort code (see datum.h) of the group's value, minimum or maximum. For a sum of integers, it holds
     * the low 64 bits of the sum.
     */
    uint64_t code;
    union {
        int64_t high;
        double sum;
        struct bzd_slice bytes;
    };
};

struct bzd_row_group {
    struct bzd_row_group *next;
    const uint8_t *entry;                  /**< the entry of one key of the group */
    struct bzd_accumulator accumulators[]; /**< one for each column */
};

struct bzd_grouping {
    struct bzd_execution *execution;
    const struct bzd_columns *columns;
    struct bzd_group_key *group_keys; /**< one for each GROUP column */
    size_t group_key_count;
    struct bzd_row_group *groups;
    struct bzd_row_group *of_keys[BZD_KEY_BATCH_MAX]; /**< the group of each key in the current batch */
    uint64_t secret;
    struct bzd_lookup_table table; /**< finds the groups, and counts them */
};

/** Creates the state of an aggregation. Returns NULL if the query has failed. */
struct bzd_grouping *bzd_grouping_create(struct bzd_execution *execution, const struct bzd_columns *columns);

/** Returns the field whose tree is the most useful to scan, or NULL if no column has a field. */
const struct bzd_field *bzd_grouping_field(const struct bzd_grouping *grouping);
/**
 * Returns true if the aggregation will probably have to read the entries even if the scan supplies the sort
 * codes of `field`.
 */
bool bzd_grouping_reads_entries(const struct bzd_grouping *grouping, const struct bzd_field *field);

/** Adds keys to their groups. It is a ::bzd_key_batch_fn. */
bool bzd_grouping_take(void *user, struct bzd_key_batch *batch, uint64_t keys);
/** Sets the count of every column of the single group. This replaces the scan if no column has a field. */
void bzd_grouping_take_count(struct bzd_grouping *grouping, uint64_t count);

void bzd_grouping_read(const struct bzd_grouping *grouping, const struct bzd_row_group *group, size_t index,
                       blitzdb_datum *datum_out);

#endif
