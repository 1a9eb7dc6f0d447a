/* Query texts through the library. tests/integration/commands/search.py covers the language itself. */
#include <stdlib.h>

#include "db_fixture.h"

struct person {
    char city[8], motto[24];
    int64_t age;
    double place[2];
    float taste[2];
};

static const blitzdb_field fields[] = {
    {BLITZDB_MEMBER(struct person, city), .kind = BLITZDB_FIELD_WORD},
    {BLITZDB_MEMBER(struct person, motto), .kind = BLITZDB_FIELD_TEXT},
    {BLITZDB_MEMBER(struct person, age), .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_SIGNED},
    {BLITZDB_MEMBER(struct person, place), .kind = BLITZDB_FIELD_POINT},
    {BLITZDB_MEMBER(struct person, taste), .kind = BLITZDB_FIELD_VECTOR, .format = BLITZDB_METRIC_L2},
};
static const blitzdb_index people = {sizeof people, "people", BLITZDB_TYPE_STRING, .fields = fields,
                                     .field_count = 5};

static blitzdb_search_options options;
static blitzdb_query query;
static blitzdb_error error;
static char found[64];

static void open_people(void) {
    static const struct person all[] = {{"Paris", "hello world", 30, {2.35, 48.85}, {0, 0}},
                                        {"Paris", "the end", 45, {2.35, 48.85}, {3, 0}},
                                        {"Rome", "hello again", 50, {12.5, 41.9}, {5, 0}}};
    static const blitzdb_column by_age = {.field = "age", .order = 1};
    fixture_open();
    cr_assert_eq(blitzdb_index_create(db, &people, NULL), BLITZDB_OK);
    for (size_t i = 0; i < 3; i++)
        cr_assert_eq(blitzdb_set(db, &"abc"[i], 1, &all[i], sizeof all[i]), BLITZDB_OK);
    options = (blitzdb_search_options)BLITZDB_SEARCH_OPTIONS_INIT;
    query = (blitzdb_query){sizeof query, "people", .columns = &by_age, .column_count = 1, .error = &error};
}

TestSuite(search, .init = open_people, .fini = fixture_close);

static int note_key(void *user, const blitzdb_row *row) {
    (void)user;
    strncat(found, row->key.data, row->key.size);
    return 0;
}

static blitzdb_status run(const char *text) {
    found[0] = '\0';
    return blitzdb_search_run(db, &query, text, strlen(text), &options, note_key, NULL);
}

static const char *keys_of(const char *text) {
    cr_assert_eq(run(text), BLITZDB_OK, "%s: %s", text, error.text);
    return found;
}

/* An index that a program has declared takes every kind of condition. */
Test(search, finds_keys) {
    cr_assert_str_eq(keys_of("*"), "abc");
    cr_assert_str_eq(keys_of("@city:{Paris} @age:[30 40] hello"), "a");
    cr_assert_str_eq(keys_of("@age:[(30 +inf]"), "bc");
    cr_assert_str_eq(keys_of("@age<45.5"), "ab");
    cr_assert_str_eq(keys_of("@place:[12 42 100 KM] | wor*"), "ac");
    cr_assert_str_eq(keys_of("the"), "b");
    cr_assert_str_eq(keys_of(""), "");
}

/* The default dialect is 2, and the value of a parameter is not read as syntax. */
Test(search, takes_parameters_and_dialects) {
    const blitzdb_search_parameter parameters[] = {{{"c", 1}, {"Rome", 4}}, {{"trick", 5}, {"x|Paris", 7}}};
    options.parameters = parameters;
    options.parameter_count = 2;
    cr_assert_str_eq(keys_of("@city:{$c|$trick}"), "c");
    cr_assert_str_eq(keys_of("-world hello"), "c");
    options.dialect = 1;
    cr_assert_str_eq(keys_of("-world hello"), "bc");
    cr_assert_eq(run("@city:{$c}"), BLITZDB_INVALID);
}

/* The query's own filter and the conditions restrict the text. */
Test(search, adds_filters_and_conditions) {
    const blitzdb_search_condition young = {{"age", 3}, {{"-inf", 4}, {"(50", 3}}, 2};
    const blitzdb_filter in_rome = {BLITZDB_TEST_EQUAL, .field = "city",
                                    .value = {BLITZDB_DATUM_BYTES, .bytes = {"Rome", 4}}};
    query.filter = &in_rome;
    cr_assert_str_eq(keys_of("hello"), "c");
    cr_assert_str_eq(keys_of("*"), "c");
    query.filter = NULL;
    options.conditions = &young;
    options.condition_count = 1;
    cr_assert_str_eq(keys_of("hello"), "a");
    options.text_fields = (const char *const[]){"city"};
    options.text_field_count = 1;
    cr_assert_str_eq(keys_of("hello"), "");
}

/* A column may name the distance as the text does. */
Test(search, finds_the_nearest) {
    const float taste[] = {4.5F, 0};
    const blitzdb_search_parameter vector = {{"v", 1}, {taste, sizeof taste}};
    options.parameters = &vector;
    options.parameter_count = 1;
    query.columns = &(blitzdb_column){.field = "score", .order = 1};
    cr_assert_str_eq(keys_of("*=>[KNN 2 @taste $v AS score]"), "cb");
    query.columns = &(blitzdb_column){.field = "__taste_score", .order = -1};
    cr_assert_str_eq(keys_of("@city:{Paris}=>[KNN 2 @taste $v]"), "ab");
}

/* An index with the note of FT.CREATE has stop words. */
Test(search, leaves_out_stop_words) {
    char note[sizeof(blitzdb_search_note) + 8] = BLITZDB_SEARCH_NOTE_MAGIC;
    blitzdb_index index = people;
    index.flags = BLITZDB_INDEX_REPLACE;
    index.note = (blitzdb_bytes){note, sizeof(blitzdb_search_note)};
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    cr_assert_str_eq(keys_of("THE hello"), "ac");

    note[offsetof(blitzdb_search_note, has_stop_words)] = 1;
    index.note.size += (size_t)sprintf(note + sizeof(blitzdb_search_note), "hello ");
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    cr_assert_str_eq(keys_of("the hello"), "b");
    options.flags = BLITZDB_SEARCH_KEEP_STOP_WORDS;
    cr_assert_str_eq(keys_of("the hello"), "");
}

/* An error has a status, an offset and a message that says what was expected. */
Test(search, reports_errors) {
    static const struct {
        const char *text;
        blitzdb_status status;
        size_t offset;
        const char *message;
    } cases[] = {
        {"@city:{Paris", BLITZDB_INVALID, 12, "Syntax error at offset 12 near the end (expected })"},
        {"a ) b", BLITZDB_INVALID, 2, "Syntax error at offset 2 near ) b (expected the end of the query)"},
        {"@age:[1 nan]", BLITZDB_INVALID, 11, "Syntax error at offset 11 near nan (expected a number)"},
        {"@town:x", BLITZDB_INVALID, 5,
         "Unknown field at offset 5 near town (expected a field of the index)"},
        {"@age:{1}", BLITZDB_INVALID, 6, "Expected a TAG field, but `age` is NUMERIC (at offset 6)"},
        {"$x", BLITZDB_INVALID, 2, "No such parameter `x` (at offset 2)"},
        {"x=>{$slop:1}", BLITZDB_UNSUPPORTED, 11, "slop is not supported (at offset 11)"},
    };
    static size_t offset;
    options.error_offset_out = &offset;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        cr_assert_eq(run(cases[i].text), cases[i].status, "%s", cases[i].text);
        cr_assert_str_eq(error.text, cases[i].message);
        cr_assert_eq(offset, cases[i].offset);
    }
}

/* Texts beyond the limits, bad options and unknown indexes are refused. */
Test(search, refuses_bad_arguments) {
    enum { LONG = (1 << 20) + 1 };
    char *text = calloc(LONG + 1, 1);
    cr_assert_eq(run(memset(text, '(', 100)), BLITZDB_TOO_LARGE);
    cr_assert_eq(run(memset(text, 'x', LONG)), BLITZDB_TOO_LARGE);
    free(text);
    const blitzdb_search_options bad[] = {
        {0},
        {sizeof options, .dialect = 5},
        {sizeof options, .flags = 8},
        {sizeof options, .parameter_count = 1},
        {sizeof options, .text_fields = (const char *const[]){"town"}, .text_field_count = 1},
        {sizeof options, .conditions = &(blitzdb_search_condition){.word_count = 3}, .condition_count = 1},
        {sizeof options, .declaration = &(blitzdb_index)BLITZDB_INDEX_INIT}};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
        cr_assert_eq(blitzdb_search_run(db, &query, "*", 1, &bad[i], NULL, NULL), BLITZDB_INVALID, "%zu", i);
    cr_assert_eq(blitzdb_search_run(db, NULL, "*", 1, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_search_run(db, &query, NULL, 1, NULL, NULL, NULL), BLITZDB_INVALID);
    query.index = "nobody";
    cr_assert_eq(run("*"), BLITZDB_NOT_FOUND);
    cr_assert_not_null(strstr(error.text, "nobody"));
}

/* A parsed query needs neither its text, nor its parameters, nor the index or the open database. */
Test(search, owns_its_bytes) {
    char text[] = "@city:{Rome|$c}", city[] = "Paris";
    const blitzdb_search_parameter parameter = {{"c", 1}, {city, 5}};
    const blitzdb_options reopening = fixture_options();
    blitzdb_search *search;
    options.parameters = &parameter;
    options.parameter_count = 1;
    cr_assert_eq(blitzdb_search_parse(db, "people", text, strlen(text), &options, &search, NULL), BLITZDB_OK);
    memset(text, 'x', sizeof text);
    memset(city, 'x', sizeof city);
    fixture_reopen(&reopening);

    query.filter = search->filter;
    cr_assert_eq(blitzdb_query_execute(db, &query, note_key, NULL), BLITZDB_OK);

    cr_assert_str_eq(found, "abc");
    blitzdb_search_destroy(search);
}
