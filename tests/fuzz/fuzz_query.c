/*
 * Any query, in either dialect, is refused with a reason, or becomes a filter that the library answers. Each
 * key then passes either that filter or its negation.
 */
#include <stdlib.h>

#include <blitzdb/blitzdb.h>

#include "search/explain.h"
#include "query_text/query_parser.h"
#include "search/schema.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct item {
    char tags[8], text[16];
    int64_t number;
    double point[2];
    float vector[2];
};

#define AT(member) .offset = offsetof(struct item, member), .size = sizeof(items->member)

static const struct item items[] = {{"a,b", "red fox", 1, {1, 2}, {0, 1}},
                                    {"b", "the fox 3.5", -5, {0, 0}, {2, 2}}};
static const blitzdb_field fields[] = {
    {.name = "k", .kind = BLITZDB_FIELD_WORD, AT(tags), .separator = ','},
    {.name = "t", .kind = BLITZDB_FIELD_TEXT, AT(text)},
    {.name = "u", .kind = BLITZDB_FIELD_TEXT, AT(tags)},
    {.name = "n", .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_SIGNED, AT(number)},
    {.name = "g", .kind = BLITZDB_FIELD_POINT, AT(point)},
    {.name = "v", .kind = BLITZDB_FIELD_VECTOR, .format = BLITZDB_METRIC_L2, AT(vector)},
};
static const char note[sizeof(struct bzs_schema_note)] = BZS_SCHEMA_MAGIC;
static const blitzdb_index declared = {.struct_size = sizeof(declared),
                                       .name = "i",
                                       .type = BLITZDB_TYPE_STRING,
                                       .fields = fields,
                                       .field_count = sizeof(fields) / sizeof(fields[0]),
                                       .note = {note, sizeof(note)}};

static void require(int holds) {
    if (!holds)
        abort();
}

static uint64_t count(const blitzdb_filter *filter) {
    static blitzdb *db;
    if (db == NULL) {
        blitzdb_options options = BLITZDB_OPTIONS_INIT;
        require(blitzdb_open(NULL, &options, &db) == BLITZDB_OK);
        require(blitzdb_index_create(db, &declared, NULL) == BLITZDB_OK);
        for (size_t i = 0; i < 2; i++)
            require(blitzdb_set(db, &i, sizeof(i), &items[i], sizeof(items[i])) == BLITZDB_OK);
    }
    uint64_t total = 0;
    const blitzdb_question question = {
        .struct_size = sizeof(question), .index = "i", .filter = filter, .total_out = &total};
    require(blitzdb_ask(db, &question, NULL, NULL) == BLITZDB_OK);
    return total;
}

static void check(const struct bzs_query *query) {
    const blitzdb_filter negation = {.test = BLITZDB_TEST_NOT, .parts = query->filter, .part_count = 1};
    struct bzs_reply text = {0};
    bzs_explain_query(query, &declared, &text);
    bzs_reply_deinit(&text);
    require(query->filter == NULL || count(query->filter) + count(&negation) == 2);
    require(query->near_field == NULL || query->near.size == sizeof(items->vector));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const struct bzs_slice params[] = {{"v", 1}, {"AAAAAAAA", 8}, {"n", 1},
                                              {"2", 1}, {"e", 1},        {"", 0}};
    struct bzs_query_source source = {.text = bzs_slice_of_bytes((blitzdb_bytes){data, size}),
                                      .index = &declared,
                                      .params = params,
                                      .param_count = 6};
    for (source.dialect = 1; source.dialect <= 2; source.dialect++) {
        struct bzs_pile pile = {0};
        struct bzs_query query;
        bool is_fine = bzs_parse_query(&source, &pile, &query);
        require(is_fine == (query.error[0] == '\0'));
        if (is_fine)
            check(&query);
        bzs_pile_deinit(&pile);
    }
    return 0;
}
