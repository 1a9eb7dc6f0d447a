/**
 * @file
 * @brief Translates the steps of FT.AGGREGATE into one query.
 *
 * A query loads, groups, sorts and limits, at most once each and in this order. Steps that cannot be
 * expressed in this way are refused.
 */
#ifndef BLITZDB_SERVER_AGGREGATE_STEPS_H
#define BLITZDB_SERVER_AGGREGATE_STEPS_H

#include "commands/search/query_context.h"
#include "cursors/cursors.h"

enum { BZS_PROPERTIES_MAX = 128 };

/** A named value in a row. */
struct bzs_property {
    struct bzs_slice name;
    struct bzs_slice source; /**< the field that it is computed from, without `@` */
    blitzdb_column column;
    bool is_key; /**< it is the key itself, so the query has no column for it */
};

/** The properties of a row, in order. */
struct bzs_properties {
    struct bzs_property all[BZS_PROPERTIES_MAX];
    size_t count;
};

/** The parsed steps of one FT.AGGREGATE. The caller sets `context` and zeroes the rest. */
struct bzs_steps {
    struct bzs_query_context *context;
    struct bzs_properties of_keys, of_groups;
    const struct bzs_slice *order; /**< the words of SORTBY */
    size_t order_count;
    uint64_t sorted_max;
    bool loads_all, groups, sorts, limits, limits_first, has_cursor;
    struct bzs_cursor rows;
};

/**
 * Parses the arguments and fills in the query. Returns the properties of its rows, or NULL after an error
 * reply.
 */
struct bzs_properties *bzs_steps_read(struct bzs_steps *steps);

/** Returns the property with this name, or NULL. */
struct bzs_property *bzs_properties_find(struct bzs_properties *properties, struct bzs_slice name);

#endif
