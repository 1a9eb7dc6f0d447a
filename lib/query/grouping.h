/**
 * @file
 * @brief Puts keys into groups and adds them up, a column of a bunch at a time.
 */
#ifndef BZD_GROUPING_H
#define BZD_GROUPING_H

#include "query/column.h"
#include "query/lookup_table.h"

/** What a group knows of a column. */
struct bzd_accumulator {
    uint64_t count; /**< of the keys that have the field */
    uint64_t code;  /**< of the group's value, the least or the greatest; the low half of a sum of integers */
    union {
        int64_t high;
        double sum;
        struct bzd_slice bytes;
    };
};

struct bzd_row_group {
    struct bzd_row_group *next;
    const uint8_t *entry;                  /**< of one of its keys */
    struct bzd_accumulator accumulators[]; /**< by column */
};

struct bzd_grouping {
    struct bzd_execution *execution;
    const struct bzd_columns *columns;
    struct bzd_group_key *group_keys; /**< one for each column GROUP */
    size_t group_key_count;
    struct bzd_row_group *groups;
    struct bzd_row_group *of_keys[BZD_KEY_BATCH_MAX]; /**< of the bunch at hand */
    uint64_t secret;
    struct bzd_lookup_table table; /**< counts the groups */
};

/** NULL: the query has failed. */
struct bzd_grouping *bzd_grouping_create(struct bzd_execution *execution, const struct bzd_columns *columns);

/** The field whose codes would save the most, or NULL. */
const struct bzd_field *bzd_grouping_field(const struct bzd_grouping *grouping);
/** Whether the codes of that field are unlikely to tell all. */
bool bzd_grouping_reads_entries(const struct bzd_grouping *grouping, const struct bzd_field *field);

/** A ::bzd_key_batch_fn. */
bool bzd_grouping_take(void *user, struct bzd_key_batch *batch, uint64_t keys);
/** Takes the number of all keys in their place, if no column has a field. */
void bzd_grouping_take_count(struct bzd_grouping *grouping, uint64_t count);

void bzd_grouping_read(const struct bzd_grouping *grouping, const struct bzd_row_group *group, size_t index,
                       blitzdb_datum *datum_out);

#endif
