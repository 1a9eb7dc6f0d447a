/*
 * Any query, in either dialect, is refused with a reason, or becomes a filter that the library executes. Each
 * key then passes either that filter or its negation.
 */
#include <stdlib.h>

#include <blitzdb/blitzdb.h>

#ifdef HAS_EXPLAIN
#include "commands/search/explain.h"
#endif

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
    {.name = "k", .kind = BLITZDB_FIELD_WORD, AT(tags), .separator = ',', .flags = BLITZDB_FIELD_INDEX_EMPTY},
    {.name = "t", .kind = BLITZDB_FIELD_TEXT, AT(text), .flags = BLITZDB_FIELD_INDEX_EMPTY},
    {.name = "u", .kind = BLITZDB_FIELD_TEXT, AT(tags)},
    {.name = "n", .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_SIGNED, AT(number)},
    {.name = "g", .kind = BLITZDB_FIELD_POINT, AT(point)},
    {.name = "v", .kind = BLITZDB_FIELD_VECTOR, .format = BLITZDB_METRIC_L2, AT(vector)},
};
static const char note[sizeof(blitzdb_search_note)] = BLITZDB_SEARCH_NOTE_MAGIC;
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

static blitzdb *database(void) {
    static blitzdb *db;
    if (db == NULL) {
        blitzdb_options options = BLITZDB_OPTIONS_INIT;
        require(blitzdb_open(NULL, &options, &db) == BLITZDB_OK);
        require(blitzdb_index_create(db, &declared, NULL) == BLITZDB_OK);
        for (size_t i = 0; i < 2; i++)
            require(blitzdb_set(db, &i, sizeof(i), &items[i], sizeof(items[i])) == BLITZDB_OK);
    }
    return db;
}

static uint64_t count(const blitzdb_filter *filter) {
    uint64_t total = 0;
    const blitzdb_query query = {
        .struct_size = sizeof(query), .index = "i", .filter = filter, .total_out = &total};
    require(blitzdb_query_execute(database(), &query, NULL, NULL) == BLITZDB_OK);
    return total;
}

static void check(const blitzdb_search *search) {
    const blitzdb_filter negation = {.test = BLITZDB_TEST_NOT, .parts = search->filter, .part_count = 1};
#ifdef HAS_EXPLAIN
    struct bzs_reply text = {0};
    bzs_explain_query(search, &declared, &text);
    bzs_reply_deinit(&text);
#endif
    require(search->filter == NULL || count(search->filter) + count(&negation) == 2);
    require(search->near_field == NULL || search->near.size == sizeof(items->vector));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const blitzdb_search_parameter parameters[] = {
        {{"v", 1}, {"AAAAAAAA", 8}}, {{"n", 1}, {"2", 1}}, {{"e", 1}, {NULL, 0}}};
    size_t offset;
    blitzdb_search_options options = {sizeof(options), parameters, 3, .error_offset_out = &offset};
    for (options.dialect = 1; options.dialect <= 2; options.dialect++) {
        blitzdb_search *search = NULL;
        blitzdb_error error;
        blitzdb_status status =
            blitzdb_search_parse(database(), "i", (const char *)data, size, &options, &search, &error);
        require((status == BLITZDB_OK) == (error.text[0] == '\0') && offset <= size);
        if (status == BLITZDB_OK)
            check(search);
        blitzdb_search_destroy(search);
    }
    return 0;
}
