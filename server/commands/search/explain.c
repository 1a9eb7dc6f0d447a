#include "commands/search/explain.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/decimal.h"
#include "commands/search/schema.h"

struct bzs_slice bzs_explain_datum(const blitzdb_datum *datum, bool is_point,
                                   char buffer[BZS_EXPLAIN_DATUM_SIZE]) {
    double point[2];
    size_t size;
    if (is_point && datum->bytes.size == sizeof(point)) {
        memcpy(point, datum->bytes.data, sizeof(point));
        size = bzs_format_double(point[0], buffer);
        buffer[size++] = ',';
        size += bzs_format_double(point[1], buffer + size);
    } else if (datum->kind == BLITZDB_DATUM_BYTES || datum->bytes.size > 0) {
        return bzs_slice_of_bytes(datum->bytes);
    } else if (datum->kind == BLITZDB_DATUM_INTEGER) {
        size = bzs_format_integer(datum->integer, buffer);
    } else if (datum->kind == BLITZDB_DATUM_UNSIGNED) {
        size = (size_t)snprintf(buffer, BZS_EXPLAIN_DATUM_SIZE, "%" PRIu64, (uint64_t)datum->integer);
    } else {
        size = bzs_format_double(datum->real, buffer);
    }
    return (struct bzs_slice){buffer, size};
}

static void put(struct bzs_reply *text, const char *words) {
    bzs_reply_raw(text, words, strlen(words));
}

static void put_datum(struct bzs_reply *text, const char *before, const blitzdb_datum *datum, bool is_point) {
    char buffer[BZS_EXPLAIN_DATUM_SIZE];
    struct bzs_slice written = bzs_explain_datum(datum, is_point, buffer);
    put(text, before);
    bzs_reply_raw(text, written.data, written.size);
}

static void put_test(struct bzs_reply *text, const blitzdb_filter *filter, const blitzdb_field *field) {
    put(text, bzs_schema_kind_name(field->kind));
    put(text, " @");
    put(text, field->name);
    if (filter->test == BLITZDB_TEST_RANGE) {
        put_datum(text, (filter->flags & BLITZDB_FILTER_ABOVE) != 0 ? " > " : " >= ", &filter->value, false);
        put_datum(text, (filter->flags & BLITZDB_FILTER_BELOW) != 0 ? " < " : " <= ", &filter->upper, false);
    } else if (filter->test == BLITZDB_TEST_WITHIN) {
        put_datum(text, " within ", &(blitzdb_datum){BLITZDB_DATUM_REAL, .real = filter->upper.real}, false);
        if (field->kind == BLITZDB_FIELD_POINT)
            put_datum(text, " m of ", &filter->value, true);
    } else if (filter->test == BLITZDB_TEST_FUZZY) {
        put_datum(text, " within ", &filter->upper, false);
        put_datum(text, " of ", &filter->value, false);
    } else if (filter->test == BLITZDB_TEST_EQUAL && filter->value.bytes.size == 0) {
        put(text, " is empty");
    } else if (filter->test == BLITZDB_TEST_EQUAL) {
        put_datum(text, (filter->flags & BLITZDB_FILTER_VERBATIM) != 0 ? " has exactly " : " has ",
                  &filter->value, false);
    } else if (filter->test != BLITZDB_TEST_PRESENT) {
        put_datum(text, filter->test == BLITZDB_TEST_PREFIX ? " begins " : " matches ", &filter->value,
                  false);
    }
}

static void indent(struct bzs_reply *text, size_t depth) {
    for (size_t i = 0; i < depth; i++)
        put(text, "  ");
}

static void put_filter(struct bzs_reply *text, const blitzdb_filter *filter, const blitzdb_index *index,
                       size_t depth) {
    static const char *const joints[] = {[BLITZDB_TEST_AND] = "INTERSECT",
                                         [BLITZDB_TEST_OR] = "UNION",
                                         [BLITZDB_TEST_NOT] = "NOT",
                                         [BLITZDB_TEST_OPTIONAL] = "OPTIONAL",
                                         [BLITZDB_TEST_WEIGHT] = "WEIGHT"};
    indent(text, depth);
    if (filter != NULL && filter->field != NULL) {
        put_test(text, filter, bzs_schema_field(index, bzs_slice_of(filter->field)));
    } else if (filter == NULL || filter->part_count == 0) {
        put(text, filter == NULL || filter->test == BLITZDB_TEST_AND ? "<WILDCARD>" : "<empty>");
    } else {
        put(text, joints[filter->test]);
        if (filter->test == BLITZDB_TEST_WEIGHT)
            put_datum(text, " ", &filter->value, false);
        put(text, " {\n");
        for (size_t i = 0; i < filter->part_count; i++)
            put_filter(text, &filter->parts[i], index, depth + 1);
        indent(text, depth);
        put(text, "}");
    }
    put(text, "\n");
}

void bzs_explain_query(const blitzdb_search *query, const blitzdb_index *index, struct bzs_reply *text) {
    put_filter(text, query->filter, index, 0);
    if (query->nearest == 0)
        return;
    put_datum(text, "KNN ",
              &(blitzdb_datum){.kind = BLITZDB_DATUM_INTEGER, .integer = (int64_t)query->nearest}, false);
    put(text, " @");
    put(text, query->near_field);
    if (query->breadth > 0)
        put_datum(text, " EF_RUNTIME ",
                  &(blitzdb_datum){.kind = BLITZDB_DATUM_INTEGER, .integer = query->breadth}, false);
    put(text, " AS ");
    put(text, query->distance_name);
    put(text, "\n");
}
