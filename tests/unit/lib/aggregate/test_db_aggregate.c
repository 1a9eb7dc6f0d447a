/* Pipelines through the library. tests/integration/commands/aggregates.py compares them with a model. */
#include <errno.h>
#include <stdlib.h>

#include <blitzdb/aggregate.h>
#include <blitzdb/json.h>

#include "db_fixture.h"

#define TERMS(...)                                                                                           \
    .terms = (const blitzdb_step_term[]){__VA_ARGS__},                                                       \
    .term_count = sizeof((const blitzdb_step_term[]){__VA_ARGS__}) / sizeof(blitzdb_step_term)
#define LOAD(...)                                                                                            \
    { BLITZDB_STEP_LOAD, TERMS(__VA_ARGS__) }
#define GROUP(...)                                                                                           \
    { BLITZDB_STEP_GROUP, TERMS(__VA_ARGS__) }
#define SORT(...)                                                                                            \
    { BLITZDB_STEP_SORT, TERMS(__VA_ARGS__) }
#define APPLY(text, as)                                                                                      \
    { BLITZDB_STEP_APPLY, .expression = (text), .name = (as) }
#define FILTER(text)                                                                                         \
    { BLITZDB_STEP_FILTER, .expression = (text) }
#define LIMIT(skipped, kept)                                                                                 \
    { BLITZDB_STEP_LIMIT, .offset = (skipped), .limit = (kept) }
#define REDUCE(function, from, ...)                                                                          \
    { from, #function, .reducer = BLITZDB_REDUCE_##function, __VA_ARGS__ }
#define RUN(...)                                                                                             \
    run((const blitzdb_step[]){__VA_ARGS__},                                                                 \
        sizeof((const blitzdb_step[]){__VA_ARGS__}) / sizeof(blitzdb_step))

struct sale {
    char city[8], tags[8];
    int64_t n;
    double place[2];
};

static const blitzdb_field fields[] = {
    {BLITZDB_MEMBER(struct sale, city), .kind = BLITZDB_FIELD_WORD, .flags = BLITZDB_FIELD_IGNORE_CASE},
    {BLITZDB_MEMBER(struct sale, tags), .kind = BLITZDB_FIELD_WORD, .separator = ','},
    {BLITZDB_MEMBER(struct sale, n), .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_SIGNED},
    {BLITZDB_MEMBER(struct sale, place), .kind = BLITZDB_FIELD_POINT},
};

static blitzdb_query query;
static blitzdb_error error;
static blitzdb_status status;
static uint64_t total;
static char found[16384];

static void open_sales(void) {
    static const blitzdb_index index = {sizeof index, "sales", BLITZDB_TYPE_STRING, .fields = fields,
                                        .field_count = 4};
    static const struct sale all[] = {{"oslo", "x,y", 1, {0, 1.5}},
                                      {"Rome", "y", 2, {0, 0}},
                                      {"oslo", "", 4, {0, 0}},
                                      {"Rome", "z,y", 9, {0, 0}}};
    fixture_open();
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    for (size_t i = 0; i < 4; i++)
        cr_assert_eq(blitzdb_set(db, &"abcd"[i], 1, &all[i], sizeof all[i]), BLITZDB_OK);
    query = (blitzdb_query){sizeof query, "sales", .error = &error, .total_out = &total};
}

TestSuite(aggregate, .init = open_sales, .fini = fixture_close);

static void add_sales(int count) {
    for (int i = 10; i < 10 + count; i++) {
        struct sale sale = {.n = i};
        snprintf(sale.city, sizeof sale.city, "c%u", (unsigned)i % 100000);
        cr_assert_eq(blitzdb_set(db, sale.city, strlen(sale.city), &sale, sizeof sale), BLITZDB_OK);
    }
}

static void append(const blitzdb_datum *value, const char *after) {
    char *end = found + strlen(found);
    cr_assert_lt(strlen(found) + value->bytes.size, sizeof found - 64);
    if (value->kind == BLITZDB_DATUM_LIST)
        for (int64_t i = 0; i < value->integer; i++)
            append((const blitzdb_datum *)value->bytes.data + i, "|");
    else if (value->bytes.size > 0)
        sprintf(end, "%.*s", (int)value->bytes.size, (const char *)value->bytes.data);
    else if (value->kind != BLITZDB_DATUM_BYTES)
        sprintf(end, value->kind == BLITZDB_DATUM_NONE ? "null" : "%g", value->real);
    strcat(found, after);
}

static int append_row(void *user, const blitzdb_row *row) {
    (void)user;
    append(&(blitzdb_datum){BLITZDB_DATUM_BYTES, .bytes = row->key}, ":");
    for (size_t i = 0; i < row->column_count; i++)
        append(&row->columns[i], i % 2 == 0 ? "=" : " ");
    return 0;
}

/** Returns the rows as text, or the message of an error. */
static const char *run(const blitzdb_step *steps, size_t count) {
    const blitzdb_pipeline pipeline = {sizeof pipeline, steps, .step_count = count};
    found[0] = '\0';
    status = blitzdb_pipeline_execute(db, &query, &pipeline, append_row, NULL);
    return status == BLITZDB_OK ? found : error.text;
}

static void check(const char *got, const char *wanted) {
    cr_expect_str_eq(got, wanted, "'%s', not '%s'", got, wanted);
}

/* Steps work in any order. The total counts the rows before the last limits. */
Test(aggregate, steps) {
    check(RUN(APPLY("@n/3", "x"), FILTER("@x<2"), SORT({"x", .order = -1}), LIMIT(1, 5)),
          "b:n=2 x=0.666666666667 a:n=1 x=0.333333333333 ");
    cr_assert_eq(total, 3);
    check(RUN(SORT({.source = "n"}), LIMIT(0, 3), GROUP({.source = "city"}, REDUCE(SUM, "n", )), LIMIT(0, 1)),
          ":city=oslo SUM=5 ");
    cr_assert_eq(total, 2);
    check(RUN(FILTER("@n>1"), LIMIT(0, 0)), "");
    cr_assert_eq(total, 3);
    check(RUN(LIMIT(0, 0), GROUP(REDUCE(COUNT, NULL, ))), ":COUNT=0 ");
    check(RUN({.kind = BLITZDB_STEP_LOAD}, FILTER("geodistance(@place,0,0)>0")),
          "a:city=oslo tags=x,y n=1 place=0,1.5 ");
    check(RUN(LOAD({"__key", .name = "k"}), SORT({"k", .order = -1}), LIMIT(0, 1)), "d:k=d ");
}

/* A field keeps its order without case, the key breaks ties, and numbers precede strings and null. */
Test(aggregate, order) {
    check(RUN(FILTER("1"), SORT({"city", .order = -1})), "b:city=Rome d:city=Rome a:city=oslo c:city=oslo ");
    check(RUN(APPLY("case(@n==1,NULL,case(@n==2,'0',@n))", "n"), SORT({.source = "n"})),
          "c:n=4 d:n=9 b:n=0 a:n=null ");
    check(RUN(APPLY("split(@tags)", "tags"), SORT({"tags", .order = -1})),
          "d:tags=z|y| b:tags=y| a:tags=x|y| c:tags= ");
}

/* A row belongs to a group for each element of a list, and reducers take the elements one by one. */
Test(aggregate, lists) {
    check(RUN(APPLY("split(@tags)", "t"), GROUP({.source = "t"}, REDUCE(SUM, "n", )), SORT({.source = "t"})),
          ":t=x SUM=1 :t=y SUM=12 :t=z SUM=9 :t=null SUM=4 ");
    check(RUN(APPLY("split(@tags)", "t"), GROUP({.source = "t"}, {"t", .name = "u"}),
              GROUP(REDUCE(COUNT, NULL, ))),
          ":COUNT=8 ");
    check(RUN(SORT({.source = "n"}), APPLY("split(upper(@tags))", "t"),
              GROUP(REDUCE(TOLIST, "t", ), REDUCE(COUNT_DISTINCT, "t", ),
                    REDUCE(FIRST_VALUE, "t", .by = "n", .order = -1))),
          ":TOLIST=X|Y|Z| COUNT_DISTINCT=3 FIRST_VALUE=Z|Y| ");
}

/* The statistics are exact, and have a defined result without numbers. */
Test(aggregate, statistics) {
    check(RUN(GROUP(REDUCE(STDDEV, "n", ), REDUCE(QUANTILE, "n", .argument = 0.51), REDUCE(MIN, "n", ),
                    REDUCE(AVG, "n", ))),
          ":STDDEV=3.55902608401 QUANTILE=4 MIN=1 AVG=4 ");
    check(RUN(GROUP(REDUCE(STDDEV, "city", ), REDUCE(QUANTILE, "city", ), REDUCE(MAX, "city", ),
                    REDUCE(SUM, "city", ))),
          ":STDDEV=0 QUANTILE=null MAX=null SUM=0 ");
}

/* A sample has the wanted size, and over many runs every row occurs in it. */
Test(aggregate, sample) {
    char seen[10] = "";
    for (int i = 0; i < 200; i++) {
        mem_env_advance_ms(disk, 1);
        const char *row = RUN(GROUP(REDUCE(RANDOM_SAMPLE, "n", .argument = 2))) + strlen(":RANDOM_SAMPLE=");
        cr_assert(strlen(row) == 5 && row[0] != row[2], "%s", row);
        seen[row[0] - '0'] = seen[row[2] - '0'] = 1;
    }
    cr_assert(seen[1] && seen[2] && seen[4] && seen[9]);
}

/* Rows stream, and a sort keeps only the rows that its limit needs. What holds all rows meets the limit. */
Test(aggregate, memory) {
    add_sales(3000);
    query.max_memory_bytes = 70000;
    check(RUN(APPLY("format('%s-%s',upper(@city),@n)", "x"), SORT({"x", .order = -1}), APPLY("1", "n"),
              LIMIT(1, 2)),
          "b:city=Rome n=1 x=ROME-2 c:city=oslo n=1 x=OSLO-4 ");
    cr_assert_eq(total, 3004);
    RUN(APPLY("-@n", "x"), SORT({.source = "x"}));
    cr_assert_eq(status, BLITZDB_TOO_LARGE);
    RUN(GROUP(REDUCE(COUNT_DISTINCT, "n", )));
    cr_assert_eq(status, BLITZDB_TOO_LARGE);
    blitzdb_step doubling[40];
    for (size_t i = 0; i < 40; i++)
        doubling[i] = (blitzdb_step)APPLY("format('%s%s',@city,@city)", "city");
    run(doubling, 40);
    cr_assert_eq(status, BLITZDB_TOO_LARGE);
}

/* The query does a leading sort with a limit, and a count, without examining all keys. */
Test(aggregate, effort) {
    add_sales(3000);
    query.effort = 500;
    check(RUN(APPLY("@n*2", "x"), SORT({"n", .order = -1}), LIMIT(0, 1)), "c3009:n=3009 x=6018 ");
    check(RUN(GROUP(REDUCE(COUNT, NULL, )), FILTER("@COUNT>1")), ":COUNT=3004 ");
    RUN(FILTER("@n>1"));
    cr_assert(status == BLITZDB_TOO_LARGE && found[0] == '\0');
}

static int cancel_at_once(void *user) {
    (void)user;
    return 1;
}

/* One row that makes very many groups can be canceled too. */
Test(aggregate, cancellation) {
    query.cancel = cancel_at_once;
    query.max_memory_bytes = 1 << 20;
    RUN(APPLY("split('a,a,a,a,a,a,a,a,a,a')", "t"),
        GROUP({"t", .name = "1"}, {"t", .name = "2"}, {"t", .name = "3"}, {"t", .name = "4"},
              {"t", .name = "5"}));
    cr_assert_eq(status, BLITZDB_CANCELED);
}

/* A path can search a large document and find nothing, so the search itself has to count as work. */
Test(aggregate, a_search_through_documents_can_be_canceled) {
    static char text[100002];
    for (size_t i = 0; i < sizeof text - 2; i++)
        text[i] = i == 0 ? '[' : i % 2 != 0 ? '7' : ',';
    text[sizeof text - 2] = ']';
    const blitzdb_field field = {
        .name = "w", .source = "$..w", .kind = BLITZDB_FIELD_WORD, .flags = BLITZDB_FIELD_UNSORTED};
    const blitzdb_index index = {sizeof index, "docs", BLITZDB_TYPE_JSON, .fields = &field, .field_count = 1};
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_json_set(db, "x", 1, "$", text, strlen(text), NULL), BLITZDB_OK);
    query.index = "docs";
    RUN(GROUP({.source = "w"}));
    cr_assert_eq(status, BLITZDB_OK);
    query.cancel = cancel_at_once;
    RUN(GROUP({.source = "w"}));
    cr_assert_eq(status, BLITZDB_CANCELED);
    RUN(LOAD({.source = "$..x"}));
    cr_assert_eq(status, BLITZDB_CANCELED);
    query.filter = &(blitzdb_filter){.test = BLITZDB_TEST_PRESENT, .field = "w"};
    RUN(LOAD({.source = "__key"}));
    cr_assert_eq(status, BLITZDB_CANCELED);
}

/* A property may name a distance in the filter. The search for that name has the limits of the planner. */
Test(aggregate, large_filters) {
    static blitzdb_filter parts[1000];
    for (size_t i = 0; i < 1000; i++)
        parts[i].test = BLITZDB_TEST_AND;
    query.filter = &(blitzdb_filter){.test = BLITZDB_TEST_AND, .parts = parts, .part_count = 1000};
    query.cancel = cancel_at_once;
    RUN(LOAD({.source = "__key"}), FILTER("@typo"));
    cr_assert_eq(status, BLITZDB_CANCELED);

    parts[0] = parts[1] = (blitzdb_filter){.test = BLITZDB_TEST_AND, .parts = parts, .part_count = 2};
    query.cancel = NULL;
    cr_assert_not_null(strstr(RUN(LOAD({.source = "__key"})), "deeper than 64 levels"));
}

/* Every allocation may fail. The fixture checks that nothing leaks. */
Test(aggregate, allocation_failures) {
    add_sales(1500);
    uint64_t nth = 0;
    do {
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ALLOC, .nth = ++nth, .error = ENOMEM});
        RUN(APPLY("split(format('%s,%s',@city,@n%7))", "t"), SORT({.source = "t"}),
            GROUP({.source = "t"}, REDUCE(TOLIST, "t", ), REDUCE(QUANTILE, "n", ),
                  REDUCE(FIRST_VALUE, "t", .by = "n"), REDUCE(RANDOM_SAMPLE, "city", .argument = 9)),
            SORT({.source = "t"}), GROUP(REDUCE(COUNT_DISTINCT, "TOLIST", )));
        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
    } while (status != BLITZDB_OK);
    mem_env_disarm(disk);
    check(found, ":COUNT_DISTINCT=1509 ");
    cr_assert_gt(nth, 20);
}

/* A document belongs to a group for each element of an array, even if the query reads no column. */
Test(aggregate, documents) {
    static const blitzdb_field tag = {.name = "tag", .source = "$.tags[*]", .kind = BLITZDB_FIELD_WORD};
    const blitzdb_index index = {sizeof index, "docs", BLITZDB_TYPE_JSON, .fields = &tag, .field_count = 1};
    const char *const texts[] = {"{\"tags\":[\"a\",\"b\"],\"n\":[1,2,3,4,5]}",
                                 "{\"tags\":[\"b\",[0]],\"n\":0.5}"};
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    for (size_t i = 0; i < 2; i++)
        cr_assert_eq(blitzdb_json_set(db, &"xy"[i], 1, "$", texts[i], strlen(texts[i]), NULL), BLITZDB_OK);
    query.index = "docs";
    check(RUN(GROUP({.source = "tag"}, REDUCE(SUM, "$.n", )), SORT({.source = "tag"})),
          ":tag=0 SUM=0.5 :tag=a SUM=15 :tag=b SUM=15.5 ");
}

/* The steps of a pipeline see the same value of a declared number as a sort in the query does. */
Test(aggregate, a_number_field_of_a_document_has_only_numbers) {
    static const blitzdb_field field = {.name = "n", .source = "$.n", .kind = BLITZDB_FIELD_NUMBER};
    const blitzdb_index index = {sizeof index, "docs", BLITZDB_TYPE_JSON, .fields = &field, .field_count = 1};
    const char *const texts[] = {"{\"n\":5}", "{\"n\":50}", "{\"n\":\"n/a\"}", "{\"n\":[1]}"};
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    for (size_t i = 0; i < 4; i++)
        cr_assert_eq(blitzdb_json_set(db, &"wxyz"[i], 1, "$", texts[i], strlen(texts[i]), NULL), BLITZDB_OK);
    query.index = "docs";
    check(RUN(SORT({"n", .order = -1}), LIMIT(0, 1)), "x:n=50 ");
    check(RUN(FILTER("1"), SORT({"n", .order = -1}), LIMIT(0, 1)), "x:n=50 ");
    check(RUN(FILTER("@n > 10")), "x:n=50 ");
    check(RUN(FILTER("@n == 1")), "z:n=[1] ");
}

/* The filter of a declared path needs memory to compare a long string. Without it, the pipeline fails. */
Test(aggregate, allocation_failures_in_a_path) {
    static const blitzdb_field tag = {
        .name = "tag", .source = "$.a[?(@.s>'a')].t", .kind = BLITZDB_FIELD_WORD};
    const blitzdb_index index = {sizeof index, "docs", BLITZDB_TYPE_JSON, .fields = &tag, .field_count = 1};
    static char text[100100];
    const int size = snprintf(text, sizeof text, "{\"a\":[{\"t\":\"x\",\"s\":\"b%100000d\"}]}", 0);
    cr_assert_eq(blitzdb_index_create(db, &index, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_json_set(db, "x", 1, "$", text, (size_t)size, NULL), BLITZDB_OK);
    query.index = "docs";
    for (uint64_t nth = 1, faults = 1; faults > 0; nth++) {
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth, .error = ENOMEM});
        const char *rows = RUN(GROUP({.source = "tag"}));
        faults = mem_env_faults(disk);
        mem_env_disarm(disk);
        if (faults == 0 || status != BLITZDB_NO_MEMORY)
            check(rows, ":tag=x ");
    }
}

/* A mistake is refused with its reason before any row is returned. */
Test(aggregate, refusals) {
    check(RUN(GROUP({.source = "city"}), FILTER("@n")), "Property `n` not loaded nor in schema");
    check(RUN(LOAD({"n", .name = "x"}, {"city", .name = "x"})), "Property `x` specified more than once");
    check(RUN(SORT({.source = "x"}), LOAD({"n", .name = "x"})), "Property `x` not loaded nor in schema");
    check(RUN(GROUP(REDUCE(RANDOM_SAMPLE, "n", .argument = -1))),
          "Property `n` needs a RANDOM_SAMPLE size from 0 to 1000");
    const blitzdb_step invalid[] = {{0},
                                    {.kind = 7},
                                    APPLY("1", NULL),
                                    FILTER(NULL),
                                    FILTER("("),
                                    SORT({0}),
                                    LOAD({.source = "typo"}),
                                    GROUP({"n", .reducer = 12}),
                                    {BLITZDB_STEP_GROUP, .term_count = 1}};
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        cr_assert(run(&invalid[i], 1)[0] != '\0' && status == BLITZDB_INVALID && found[0] == '\0', "step %zu",
                  i);
    cr_assert_eq(blitzdb_pipeline_execute(db, &query, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_pipeline_execute(db, NULL, &(blitzdb_pipeline){0}, NULL, NULL), BLITZDB_INVALID);
    query.limit = 1;
    cr_assert(strstr(run(NULL, 0), "use steps") != NULL);
}
