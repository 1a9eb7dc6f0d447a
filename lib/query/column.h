/**
 * @file
 * @brief The columns of an answer, checked; what they hold for a key; and the order that they give.
 */
#ifndef BZD_COLUMN_H
#define BZD_COLUMN_H

#include "query/field_distance.h"

struct bzd_column {
    uint32_t kind;                            /**< ::blitzdb_column_kind */
    const struct bzd_field *field;            /**< NULL for VALUE and a COUNT of keys */
    const struct bzd_field_distance *measure; /**< of a DISTANCE */
};

/** What rows are compared by. */
struct bzd_sort_key {
    size_t column;
    int32_t order;
    const blitzdb_field *words; /**< says how bytes compare; NULL: as they are */
};

struct bzd_columns {
    struct bzd_column *all;
    size_t count;
    struct bzd_sort_key *sort_keys; /**< the weightiest first; no two groups are equal in all */
    size_t sort_key_count;
    bool are_grouped;
};

/** Those of the query, into zeroed memory; false: it has failed. */
bool bzd_columns_init(struct bzd_columns *columns, struct bzd_execution *execution);
/** The same for one. */
bool bzd_column_init(struct bzd_column *column, struct bzd_execution *execution, uint32_t kind,
                     const char *name);

void bzd_column_read(const struct bzd_column *column, const uint8_t *entry, int64_t now_ms,
                     blitzdb_datum *datum_out);

#endif
