/**
 * @file
 * @brief The result columns of a query: their validation, their value for a key, and the sort order that they
 * define.
 */
#ifndef BZD_COLUMN_H
#define BZD_COLUMN_H

#include "query/highlight.h"

struct bzd_column {
    uint32_t kind;                 /**< ::blitzdb_column_kind */
    const struct bzd_field *field; /**< NULL for the VALUE of a struct, and for a COUNT of all keys */
    const struct bzd_field_distance *measure; /**< set only for a DISTANCE column */
    struct bzd_highlight highlight;
    struct bzd_buffer text; /**< the JSON text of the column in the current row */
};

/** One term of the sort order. */
struct bzd_sort_key {
    size_t column;
    int32_t order;
    /** The field whose rules apply to comparing strings. If it is NULL, strings are compared bytewise. */
    const blitzdb_field *words;
};

struct bzd_columns {
    struct bzd_column *all;
    size_t count;
    /** The most significant key comes first. The GROUP columns are appended, so that no two groups compare
     * equal. */
    struct bzd_sort_key *sort_keys;
    size_t sort_key_count;
    bool are_grouped;
};

/** Returns true if a ::blitzdb_column_kind makes its query an aggregate query. */
static inline bool bzd_column_is_grouped(uint32_t kind) {
    return kind >= BLITZDB_COLUMN_GROUP && kind <= BLITZDB_COLUMN_TAG;
}

/** Initializes zeroed `columns` from the query. Returns false if the query has failed. */
bool bzd_columns_init(struct bzd_columns *columns, struct bzd_execution *execution);
/** Initializes one zeroed column. Returns false if the query has failed. */
bool bzd_column_init(struct bzd_column *column, struct bzd_execution *execution, uint32_t kind,
                     const char *name);

/**
 * Returns the WITHIN filter whose distance has this name, or NULL. The query fails if the filter is nested
 * too deeply or the time limit is reached.
 */
const blitzdb_filter *bzd_column_find_distance(struct bzd_execution *execution, const char *name);

/**
 * Reads the value by which a key is sorted and grouped. A value from a JSON document may be stored in `text`,
 * as with bzd_json_column_value().
 */
void bzd_column_read(const struct bzd_column *column, struct bzd_execution *execution, const uint8_t *entry,
                     struct bzd_buffer *text, blitzdb_datum *datum_out);

#endif
