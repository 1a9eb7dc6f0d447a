/**
 * @file
 * @brief A secondary index over structs, and three queries: a sorted filter, sums by group, and a query text.
 */
#include <inttypes.h>

#include <blitzdb/filters.h>

#include "check.h"

//! [fields]
struct order {
    char region[8];
    int64_t day;
    int64_t cents;
};

static const blitzdb_field fields[] = {
    {BLITZDB_MEMBER(struct order, region), .kind = BLITZDB_FIELD_WORD},
    {BLITZDB_MEMBER(struct order, day), .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_SIGNED},
    {BLITZDB_MEMBER(struct order, cents), .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_SIGNED,
     .flags = BLITZDB_FIELD_UNSORTED},
};
//! [fields]

//! [show]
static int show(void *out, const blitzdb_row *row) {
    const blitzdb_bytes name = row->key.size > 0 ? row->key : row->columns[1].bytes;
    fprintf(out, "%.*s %" PRId64 "\n", (int)name.size, (const char *)name.data, row->columns[0].integer);
    return 0;
}
//! [show]

static void declare(blitzdb *db) {
    //! [declare]
    const blitzdb_bytes prefix = {"order:", 6};
    blitzdb_index index = BLITZDB_INDEX_INIT;
    index.name = "orders";
    index.type = BLITZDB_TYPE_STRING;
    index.prefixes = &prefix;
    index.prefix_count = 1;
    index.fields = fields;
    index.field_count = 3;
    check(blitzdb_index_create(db, &index, NULL), "declaring the index");
    //! [declare]
}

static void show_largest(blitzdb *db) {
    //! [keys]
    const blitzdb_filter parts[] = {
        blitzdb_filter_equal("region", blitzdb_datum_text("north")),
        blitzdb_filter_range("day", blitzdb_datum_integer(2), blitzdb_datum_none()),
    };
    const blitzdb_filter both = blitzdb_filter_of(BLITZDB_TEST_AND, parts, 2);
    const blitzdb_column falling = {"cents", BLITZDB_COLUMN_FIELD, -1};
    blitzdb_query query = BLITZDB_QUERY_INIT;
    query.index = "orders";
    query.filter = &both;
    query.columns = &falling;
    query.column_count = 1;
    query.limit = 10;
    check(blitzdb_query_execute(db, &query, show, stdout), "querying the largest orders");
    //! [keys]
}

static void show_regions(blitzdb *db) {
    //! [groups]
    const blitzdb_column columns[] = {{"cents", BLITZDB_COLUMN_SUM, -1}, {"region", BLITZDB_COLUMN_GROUP, 0}};
    blitzdb_query query = BLITZDB_QUERY_INIT;
    query.index = "orders";
    query.columns = columns;
    query.column_count = 2;
    check(blitzdb_query_execute(db, &query, show, stdout), "querying the sums");
    //! [groups]
}

static void show_by_text(blitzdb *db, const char *region) {
    //! [text]
    const char *text = "@region:{$region} @day:[2 +inf] @cents<500";
    const blitzdb_search_parameter parameter = {{"region", 6}, {region, strlen(region)}};
    blitzdb_search_options options = BLITZDB_SEARCH_OPTIONS_INIT;
    options.parameters = &parameter;
    options.parameter_count = 1;
    const blitzdb_column cents = {"cents", BLITZDB_COLUMN_FIELD, 0};
    blitzdb_query query = BLITZDB_QUERY_INIT;
    query.index = "orders";
    query.columns = &cents;
    query.column_count = 1;
    check(blitzdb_search_run(db, &query, text, strlen(text), &options, show, stdout), "running the query");
    //! [text]
}

int main(void) {
    const struct order orders[] = {
        {"north", 1, 900}, {"south", 2, 400}, {"north", 2, 150}, {"north", 3, 700}};
    blitzdb *db;
    check(blitzdb_open(NULL, NULL, &db), "opening");
    declare(db);
    for (unsigned i = 0; i < 4; i++) {
        char key[20];
        snprintf(key, sizeof key, "order:%u", i);
        check(blitzdb_set(db, key, strlen(key), &orders[i], sizeof orders[i]), "storing an order");
    }
    show_largest(db);
    show_regions(db);
    show_by_text(db, "north");
    check(blitzdb_close(db), "closing");
    return 0;
}
