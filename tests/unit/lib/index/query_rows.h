/**
 * @file
 * @brief Runs queries on the index "i" and returns their rows as text, for the tests of indexes.
 */
#ifndef BLITZDB_TESTS_QUERY_ROWS_H
#define BLITZDB_TESTS_QUERY_ROWS_H

#include <stdlib.h>

#include <blitzdb/filters.h>

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define LENGTH(array) (sizeof(array) / sizeof *(array))

enum { ROWS_MAX = 64, ROW_SIZE = 256 };

struct rows {
    size_t count;
    char lines[ROWS_MAX][ROW_SIZE];
};

static inline int add_row(void *user, const blitzdb_row *row) {
    struct rows *rows = user;
    cr_assert_lt(rows->count, ROWS_MAX);
    char *line = rows->lines[rows->count++];
    (void)snprintf(line, ROW_SIZE, "%.*s", (int)row->key.size,
                   row->key.size > 0 ? (const char *)row->key.data : "");
    for (const blitzdb_datum *datum = row->columns; datum != NULL && datum < row->columns + row->column_count;
         datum++) {
        const size_t size = strlen(line);
        if (datum->kind == BLITZDB_DATUM_NONE)
            (void)snprintf(line + size, ROW_SIZE - size, ":-");
        else if (datum->bytes.data != NULL)
            (void)snprintf(line + size, ROW_SIZE - size, ":%.*s", (int)datum->bytes.size,
                           (const char *)datum->bytes.data);
        else
            (void)snprintf(line + size, ROW_SIZE - size, ":%g", datum->real);
    }
    return 0;
}

static inline int compare_lines(const void *a, const void *b) {
    return strcmp(a, b);
}

/** Returns the rows, separated by blanks, or the name of the status. They are sorted unless the first column
 * gives an order. The total is checked too. The text is valid until the next call. */
static inline const char *rows_of(blitzdb *handle, blitzdb_query query) {
    static struct rows rows;
    static char text[ROWS_MAX * ROW_SIZE];
    uint64_t total = 0;
    query.struct_size = sizeof query;
    query.index = "i";
    query.total_out = &total;
    rows.count = 0;
    const blitzdb_status status = blitzdb_query_execute(handle, &query, add_row, &rows);
    if (status != BLITZDB_OK)
        return blitzdb_status_name(status);
    cr_assert(query.limit != 0 || total == rows.count);
    if (query.column_count == 0 || query.columns->order == 0)
        qsort(rows.lines, rows.count, ROW_SIZE, compare_lines);
    text[0] = '\0';
    for (size_t i = 0, size = 0; i < rows.count; i++)
        size += (size_t)snprintf(text + size, sizeof text - size, i > 0 ? " %s" : "%s", rows.lines[i]);
    return text;
}

static inline const char *all_keys(blitzdb *handle) {
    return rows_of(handle, (blitzdb_query){0});
}

static inline const char *keys_where(blitzdb_filter filter) {
    return rows_of(db, (blitzdb_query){.filter = &filter});
}

static inline const char *keys_with(const char *field, const char *word) {
    return keys_where(blitzdb_filter_equal(field, blitzdb_datum_text(word)));
}

static inline blitzdb_filter between(const char *field, double low, double high) {
    return blitzdb_filter_range(field, blitzdb_datum_real(low), blitzdb_datum_real(high));
}

static inline const char *tags_of(const char *field) {
    const blitzdb_column column = {field, BLITZDB_COLUMN_TAG, 0};
    return rows_of(db, (blitzdb_query){.columns = &column, .column_count = 1});
}

static inline int deliver(void *replica, const void *bytes, size_t size) {
    return blitzdb_changes_apply(replica, bytes, size) != BLITZDB_OK;
}

static inline blitzdb *open_replica(uint64_t *position_out) {
    blitzdb_options options = fixture_options();
    blitzdb *replica;
    options.flags |= BLITZDB_OPEN_REPLICA;
    OK(blitzdb_open(NULL, &options, &replica));
    OK(blitzdb_changes_snapshot(db, deliver, replica, position_out));
    return replica;
}

#endif
