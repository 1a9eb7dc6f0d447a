/**
 * @file
 * @brief Makes one question of the steps of FT.AGGREGATE.
 *
 * A question loads, groups, sorts and limits, once each and in this order. Steps that mean something else are
 * refused.
 */
#ifndef BLITZDB_SERVER_AGGREGATE_STEPS_H
#define BLITZDB_SERVER_AGGREGATE_STEPS_H

#include "commands/search/query_context.h"
#include "cursors/cursors.h"

enum { BZS_PROPERTIES_MAX = 128 };

/** What a row has under one name. */
struct bzs_property {
    struct bzs_slice name;
    struct bzs_slice source; /**< what the command makes it of, without `@` */
    blitzdb_column column;
    bool is_key; /**< then the question has no column for it */
};

/** Those of a row, in their order. */
struct bzs_properties {
    struct bzs_property all[BZS_PROPERTIES_MAX];
    size_t count;
};

/** One FT.AGGREGATE; all zeros at first, but for `asking`. */
struct bzs_steps {
    struct bzs_query_context *context;
    struct bzs_properties of_keys, of_groups;
    const struct bzs_slice *order; /**< the words of SORTBY */
    size_t order_count;
    uint64_t sorted_max;
    bool loads_all, groups, sorts, limits, limits_first, has_cursor;
    struct bzs_cursor rows;
};

/** Reads the arguments and fills in the question. Returns what its rows have; NULL: the error is answered. */
struct bzs_properties *bzs_steps_read(struct bzs_steps *steps);

/** NULL: none has this name. */
struct bzs_property *bzs_properties_find(struct bzs_properties *properties, struct bzs_slice name);

#endif
