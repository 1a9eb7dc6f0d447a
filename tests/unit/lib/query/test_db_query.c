/**
 * @file
 * @brief Tests the results of blitzdb_query_execute(), how few keys it examines, and how it fails.
 */
#include <inttypes.h>
#include <math.h>

#include <blitzdb/filters.h>

#include "db_fixture.h"

#define LENGTH(array) (sizeof(array) / sizeof *(array))
#define LIST(type, ...) (const type[]){__VA_ARGS__}, LENGTH(((const type[]){__VA_ARGS__}))
#define OF(test, ...) blitzdb_filter_of(BLITZDB_TEST_##test, LIST(blitzdb_filter, __VA_ARGS__))
#define COLUMNS(...) set_columns(LIST(blitzdb_column, __VA_ARGS__))
#define COLUMN(kind, field, order) ((blitzdb_column){field, BLITZDB_COLUMN_##kind, order})

enum { ITEMS = 1000 };

struct item {
    int64_t id;
    uint64_t tenth;
    double half;
    char name[16];
};

static blitzdb_query query;
static blitzdb_error error;
static uint64_t total;
static char rows[32 * 1024];
static size_t rows_size;
static const blitzdb_filter all = {.test = BLITZDB_TEST_AND};

static void print_datum(const char *before, blitzdb_datum datum) {
    char *to = rows + rows_size;
    const size_t room = sizeof rows - rows_size;
    if (datum.kind == BLITZDB_DATUM_BYTES)
        (void)snprintf(to, room, "%s%.*s", before, (int)datum.bytes.size,
                       datum.bytes.size > 0 ? (const char *)datum.bytes.data : "");
    else if (datum.kind == BLITZDB_DATUM_INTEGER)
        (void)snprintf(to, room, "%s%" PRId64, before, datum.integer);
    else if (datum.kind == BLITZDB_DATUM_UNSIGNED)
        (void)snprintf(to, room, "%s%" PRIu64, before, (uint64_t)datum.integer);
    else if (datum.kind == BLITZDB_DATUM_REAL)
        (void)snprintf(to, room, "%s%g", before, datum.real);
    else
        (void)snprintf(to, room, "%s-", before);
    rows_size += strlen(to);
}

static int print_row(void *total_out, const blitzdb_row *row) {
    if (rows_size == 0)
        *(uint64_t *)total_out = total;
    print_datum(rows_size > 0 ? " " : "", blitzdb_datum_bytes(row->key.data, row->key.size));
    for (size_t i = 0; i < row->column_count; i++)
        print_datum(":", row->columns[i]);
    return 0;
}

/** Executes the query, and returns the rows as text, or the name of the status. */
static const char *ask(blitzdb_filter filter) {
    uint64_t early_total = 0;
    blitzdb_query asked = query;
    asked.filter = &filter;
    total = UINT64_MAX;
    rows[rows_size = 0] = '\0';
    blitzdb_status status = blitzdb_query_execute(db, &asked, print_row, &early_total);
    cr_assert(rows_size == 0 || (status != BLITZDB_TOO_LARGE && early_total == total));
    cr_assert_eq(error.status, status);
    return status == BLITZDB_OK ? rows : blitzdb_status_name(status);
}

static void expect(blitzdb_filter filter, const char *expected) {
    const char *answer = ask(filter);
    cr_expect_str_eq(answer, expected, "'%s', not '%s'", answer, expected);
}

static void expect_hint(blitzdb_filter filter, const char *hint) {
    expect(filter, "INVALID");
    cr_expect_not_null(strstr(error.text, hint), "%s", error.text);
}

static void set_columns(const blitzdb_column *columns, size_t count) {
    static blitzdb_column kept[8];
    query.columns = memcpy(kept, columns, count * sizeof *columns);
    query.column_count = count;
}

static blitzdb_filter between(const char *field, int64_t low, int64_t high) {
    return blitzdb_filter_range(field, blitzdb_datum_integer(low), blitzdb_datum_integer(high));
}

static blitzdb_filter inside(const char *field, blitzdb_datum low, blitzdb_datum high) {
    return (blitzdb_filter){
        BLITZDB_TEST_RANGE, BLITZDB_FILTER_ABOVE | BLITZDB_FILTER_BELOW, field, low, high, NULL, 0};
}

static blitzdb_filter is(const char *field, const char *word) {
    return blitzdb_filter_equal(field, blitzdb_datum_text(word));
}

static blitzdb_filter begins(const char *field, const char *word) {
    return (blitzdb_filter){.test = BLITZDB_TEST_PREFIX, .field = field, .value = blitzdb_datum_text(word)};
}

static blitzdb_filter has(const char *field) {
    return (blitzdb_filter){.test = BLITZDB_TEST_PRESENT, .field = field};
}

static blitzdb_filter within(const char *field, const void *from, size_t size, double radius) {
    return (blitzdb_filter){BLITZDB_TEST_WITHIN,        0,    field, blitzdb_datum_bytes(from, size),
                            blitzdb_datum_real(radius), NULL, 0};
}

static void declare(uint32_t type, const blitzdb_field *fields, size_t count) {
    const blitzdb_index index = {sizeof index, "index", type, .fields = fields, .field_count = count};
    cr_assert_eq(blitzdb_index_create(db, &index, &error), BLITZDB_OK, "%s", error.text);
    query = (blitzdb_query){sizeof query, "index", .error = &error};
}

static void put(const char *key, struct item item) {
    if (blitzdb_set(db, key, strlen(key), &item, sizeof item) != BLITZDB_OK)
        cr_assert_fail("%s", key);
}

static const blitzdb_field item_fields[] = {
    {"id", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_SIGNED, 0, .size = 8},
    {"tenth", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_UNSIGNED, 8, .size = 8},
    {"half", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_FLOATING, 16, 8, .flags = BLITZDB_FIELD_UNSORTED},
    {"name", BLITZDB_FIELD_WORD, 0, 24, .size = 16},
};

/** Opens a database with the keys "000" to "999", which are written out of order. */
static void open_items(void) {
    static const char names[][16] = {"ann", "bartholomew", "barton", "bartholomea"};
    fixture_open();
    for (unsigned i = 0; i < ITEMS; i++) {
        const unsigned id = i * 337 % ITEMS;
        struct item item = {id, id / 10, id / 2.0, ""};
        char key[8];
        memcpy(item.name, names[id % 4], sizeof item.name);
        (void)snprintf(key, sizeof key, "%03u", id);
        put(key, item);
    }
    declare(BLITZDB_TYPE_STRING, item_fields, LENGTH(item_fields));
}

TestSuite(structs, .init = open_items, .fini = fixture_close);

/* The `effort` limit shows how many keys a plan examines. */
Test(structs, an_and_goes_by_its_cheapest_part) {
    query.effort = 10;
    expect(OF(AND, is("name", "ann"), between("half", 0, 13), between("id", 20, 29)), "020 024");
    expect(OF(AND, between("id", 500, 999), is("name", "barton"), between("id", 0, 509)), "502 506");
    expect(OF(AND, between("id", 0, 400), between("id", 500, 999)), "");
    expect(OF(AND, is("name", "bartholomew"), OF(OR, between("id", 0, 3), between("id", 8, 9))), "001 009");
    expect(between("id", 0, 10), "TOO_LARGE");
    expect(between("half", 1, 1), "TOO_LARGE");
}

Test(structs, only_the_listed_keys_are_examined) {
    static blitzdb_bytes keys[1000] = {{"904", 3}, {"none", 4}, {"008", 3}, {"904", 3}, {"005", 3}, {"h", 1}};
    cr_assert_eq(blitzdb_hash_set(db, "h", 1, "f", 1, "v", 1), BLITZDB_OK);
    query.keys = keys;
    query.total_out = &total;
    query.effort = 4;
    expect(all, "");
    query.key_count = LENGTH(keys);
    expect(is("name", "ann"), "904 008");
    cr_assert_eq(total, 2);
    COLUMNS(COLUMN(FIELD, "id", 1));
    expect(all, "005:5 008:8 904:904");
    COLUMNS(COLUMN(COUNT, NULL, 0));
    expect(all, ":3");
    mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ALLOC, .nth = 1});
    expect(all, "NO_MEMORY");
    query.index = "other";
    expect(all, "NOT_FOUND");
    keys[9].size = 1;
    expect_hint(all, "one of the keys is NULL");
}

static void ask_before_and_after_replacing(void *user, const blitzdb_index_info *info) {
    blitzdb_index replacement = *info->index;
    replacement.flags = BLITZDB_INDEX_REPLACE;
    query.declaration = info->index;
    cr_expect_eq(blitzdb_query_execute(db, &query, NULL, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_index_create(db, &replacement, NULL), BLITZDB_OK);
    expect(all, "CONDITION_FAILED");
    cr_expect_eq(blitzdb_query_del(user, &query, NULL, NULL, NULL), BLITZDB_CONDITION_FAILED);
}

Test(structs, a_query_runs_only_on_the_index_with_its_declaration) {
    cr_assert_eq(blitzdb_index_describe(db, query.index, ask_before_and_after_replacing, db), BLITZDB_OK);
}

Test(structs, an_or_has_each_key_once) {
    expect(OF(OR, between("id", 1, 2), between("id", 2, 3)), "001 002 003");
    expect(blitzdb_filter_of(BLITZDB_TEST_OR, NULL, 0), "");
    COLUMNS(COLUMN(COUNT, NULL, 0));
    expect(OF(OR, between("id", 0, 399), is("name", "ann")), ":550");
    expect(OF(OR, between("half", 0, 1), is("name", "ann")), ":252");
    expect(OF(NOT, between("id", 0, 399), is("name", "ann")), ":450");
}

Test(structs, ranks_count_without_a_look) {
    query.effort = query.limit = 1;
    query.total_out = &total;
    expect(between("id", 100, 5000), "100");
    cr_expect_eq(total, 900);
    COLUMNS(COLUMN(COUNT, NULL, 0));
    expect(all, ":1000");
    expect(begins("name", "bar"), ":750");
    expect(OF(NOT, is("name", "ann"), is("name", "barton")), ":500");
}

Test(structs, numbers_of_all_kinds_compare_exactly) {
    const blitzdb_datum open = blitzdb_datum_none();
    put("max", (struct item){INT64_MAX, UINT64_MAX, 0x1p53, ""});
    put("min", (struct item){INT64_MIN, 0, -INFINITY, ""});
    expect(inside("id", blitzdb_datum_real(-0.5), blitzdb_datum_real(2)), "000 001");
    expect(blitzdb_filter_equal("id", blitzdb_datum_real(1.5)), "");
    expect(blitzdb_filter_equal("id", blitzdb_datum_real(0x1p63)), "");
    expect(blitzdb_filter_equal("id", blitzdb_datum_real(-0x1p63)), "min");
    expect(inside("id", blitzdb_datum_integer(INT64_MAX - 1), blitzdb_datum_unsigned(UINT64_MAX)), "max");
    expect(inside("id", blitzdb_datum_integer(INT64_MAX), open), "");
    expect(inside("id", open, blitzdb_datum_integer(INT64_MIN)), "");
    expect(inside("tenth", blitzdb_datum_unsigned(UINT64_MAX - 1), blitzdb_datum_real(0x1p64)), "max");
    expect(between("tenth", -5, -1), "");
    expect(between("half", (INT64_C(1) << 53) + 1, INT64_MAX), "");
    expect(inside("half", open, blitzdb_datum_real(-0.0)), "min");
}

Test(structs, an_order_by_a_tree_ends_early) {
    query.effort = 16;
    query.limit = 3;
    COLUMNS(COLUMN(FIELD, "tenth", -1));
    expect(all, "990:99 991:99 992:99");
    expect(is("name", "barton"), "990:99 994:99 998:99");
    COLUMNS(COLUMN(FIELD, "half", -2), COLUMN(FIELD, "tenth", 1));
    expect(between("tenth", 50, 90), "509:254.5:50 508:254:50 507:253.5:50");
}

/* Totals, efforts and limits change the plan, but never the order. */
Test(structs, pages_fit_together) {
    static char whole[sizeof rows];
    const blitzdb_filter most = OF(NOT, between("half", 3, 300));
    cr_assert_eq(set_text(db, "short", "x"), BLITZDB_OK);
    for (size_t i = 0; i < 2 * LENGTH(item_fields); i++) {
        COLUMNS(COLUMN(FIELD, item_fields[i / 2].name, i % 2 == 0 ? 1 : -1));
        query.offset = query.limit = 0;
        (void)snprintf(whole, sizeof whole, "%s", ask(most));
        cr_assert_str_eq(strrchr(whole, ' '), " short:-");
        size_t at = 0;
        for (query.limit = 67; ask(most)[0] != '\0'; query.offset += 67, at += rows_size + 1) {
            cr_assert_eq(strncmp(whole + at, rows, rows_size), 0);
            query.total_out = query.offset % 3 == 0 ? &total : NULL;
            query.effort = query.offset % 2 * 3 * ITEMS;
        }
        cr_assert_eq(at, strlen(whole) + 1);
    }
}

Test(structs, groups_and_their_aggregates) {
    COLUMNS(COLUMN(GROUP, "name", 0), COLUMN(SUM, "id", 0), COLUMN(AVG, "half", 0));
    expect(all, ":ann:124500:249 :bartholomea:125250:250.5 :bartholomew:124750:249.5 :barton:125000:250");
    expect(is("name", "nobody"), "");
    COLUMNS(COLUMN(SUM, "id", 0), COLUMN(MIN, "half", 0), COLUMN(MAX, "id", 0), COLUMN(MAX, "name", 0));
    expect(between("id", 3, 5), ":12:1.5:5:bartholomew");
    expect(is("name", "nobody"), ":0:-:-:-");
    query.limit = 3;
    query.total_out = &total;
    COLUMNS(COLUMN(GROUP, "tenth", 0), COLUMN(GROUP, "name", 0), COLUMN(COUNT, NULL, -1));
    expect(all, ":0:ann:3 :0:bartholomew:3 :1:bartholomea:3");
    cr_expect_eq(total, 400);
}

/** Lists the tags of all keys. Unlike ask(), it passes no filter. */
static const char *all_tags(void) {
    uint64_t unused;
    rows[rows_size = 0] = '\0';
    blitzdb_status status = blitzdb_query_execute(db, &query, print_row, &unused);
    return status == BLITZDB_OK ? rows : blitzdb_status_name(status);
}

Test(structs, tags_cost_one_key_each) {
    COLUMNS(COLUMN(TAG, "name", 0));
    expect(between("id", 0, 1), ":ann :bartholomew");
    query.effort = 4;
    cr_expect_str_eq(all_tags(), ":ann :bartholomea :bartholomew :barton");
    query.effort = 3;
    cr_expect_str_eq(all_tags(), "TOO_LARGE");
    COLUMNS(COLUMN(TAG, "id", 0));
    expect_hint(all, "must be a WORD field");
    COLUMNS(COLUMN(TAG, "name", 0), COLUMN(COUNT, NULL, 0));
    expect_hint(all, "the only column");
}

static int change_the_next_key(void *user, const blitzdb_row *row) {
    (void)user;
    cr_assert_eq(blitzdb_exists(db, row->key.data, row->key.size), BLITZDB_NOT_FOUND);
    if (row->columns->integer == 0)
        cr_assert(blitzdb_del(db, "001", 3) == BLITZDB_OK &&
                  blitzdb_set_add(db, "001", 3, "m", 1) == BLITZDB_OK);
    return 0;
}

static int always(void *user) {
    return user == NULL;
}

Test(structs, a_deletion_spares_keys_of_another_type) {
    const blitzdb_filter first = between("id", 0, 9);
    uint64_t count;
    query.filter = &first;
    COLUMNS(COLUMN(GROUP, "name", 0));
    cr_assert_eq(blitzdb_query_del(db, &query, NULL, NULL, NULL), BLITZDB_INVALID);
    COLUMNS(COLUMN(FIELD, "id", 1));
    query.cancel = always;
    cr_assert(blitzdb_query_del(db, &query, NULL, NULL, &count) == BLITZDB_CANCELED && count == 0);
    query.cancel = NULL;

    cr_assert(blitzdb_query_del(db, &query, change_the_next_key, NULL, &count) == BLITZDB_OK && count == 9);
    query.filter = NULL;
    cr_assert(blitzdb_query_del(db, &query, NULL, NULL, &count) == BLITZDB_OK && count == ITEMS - 10);
    cr_assert_eq(count_keys(db), 1);
}

Test(structs, a_deletion_stops_at_a_failure) {
    blitzdb_section *section;
    blitzdb *reader;
    const blitzdb_section_options options = {sizeof options, .whole = 1, .kind = BLITZDB_SECTION_READS};
    cr_assert_eq(blitzdb_section_begin(db, &options, &section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &reader), BLITZDB_OK);

    cr_assert_eq(blitzdb_query_del(reader, &query, NULL, NULL, NULL), BLITZDB_INVALID);

    cr_assert_eq(blitzdb_section_end(section, 0), BLITZDB_OK);
    cr_assert_eq(count_keys(db), ITEMS);
}

Test(structs, sums_are_exact_while_they_fit) {
    put("a", (struct item){INT64_MAX, UINT64_MAX, INFINITY, "up"});
    put("b", (struct item){INT64_MAX, 1, 0, "up"});
    put("c", (struct item){INT64_MIN, 0, -INFINITY, "under"});
    put("d", (struct item){INT64_MIN, 0, NAN, "under"});
    COLUMNS(COLUMN(SUM, "id", 0), COLUMN(SUM, "tenth", 0), COLUMN(SUM, "half", 0), COLUMN(COUNT, "half", 0));
    expect(is("name", "up"), ":18446744073709551614:1.84467e+19:inf:2");
    expect(is("name", "under"), ":-1.84467e+19:0:-inf:1");
    expect(begins("name", "u"), ":-2:1.84467e+19:-:3");
}

static int spoil_the_next(void *sum, const blitzdb_row *row) {
    struct item item;
    char key[24];
    memcpy(&item, row->columns->bytes.data, sizeof item);
    (void)snprintf(key, sizeof key, "%03" PRId64, item.id + 1);
    put(key, (struct item){0});
    *(int64_t *)sum += item.id;
    return item.id == 100;
}

Test(structs, the_callback_may_write_and_stop) {
    int64_t sum = 0;
    COLUMNS(COLUMN(VALUE, NULL, 0), COLUMN(FIELD, "id", 1));
    cr_assert_eq(blitzdb_query_execute(db, &query, spoil_the_next, &sum), BLITZDB_OK);
    cr_expect_eq(sum, 5050);
}

static uint64_t clock_ns, tick_ns;

static uint64_t ticking(void *user) {
    (void)user;
    return clock_ns += tick_ns;
}

/** Executes a query that needs time and memory in every stage. */
static const char *ask_much(bool is_grouped) {
    if (is_grouped)
        COLUMNS(COLUMN(GROUP, "half", 0), COLUMN(GROUP, "name", 1), COLUMN(SUM, "id", 0));
    else
        COLUMNS(COLUMN(FIELD, "half", -1), COLUMN(FIELD, "name", 2));
    return ask(OF(OR, between("id", 0, 700), is("name", "ann")));
}

/* Each reading of the clock advances it by a millisecond. */
Test(structs, time_runs_out_at_any_stage) {
    static blitzdb_env env;
    static char whole[sizeof rows];
    blitzdb_options options = fixture_options();
    env = *options.env;
    env.monotonic_ns = ticking;
    options.env = &env;
    fixture_reopen(&options);
    tick_ns = 1000000;
    for (int is_grouped = 0; is_grouped < 2; is_grouped++) {
        query.timeout_ms = 0;
        (void)snprintf(whole, sizeof whole, "%s", ask_much(is_grouped));
        for (query.timeout_ms = 1; strcmp(ask_much(is_grouped), "CANCELED") == 0; query.timeout_ms += 2)
            cr_assert_eq(strncmp(whole, rows, rows_size), 0);
        cr_expect_gt(query.timeout_ms, 20);
        cr_expect_str_eq(rows, whole);
    }
}

static int count_down(void *calls_left) {
    return --*(int *)calls_left == 0;
}

Test(structs, a_callback_cancels) {
    static int calls_left;
    query.cancel = count_down;
    query.cancel_user = &calls_left;
    for (int is_grouped = 0; is_grouped < 2; is_grouped++) {
        calls_left = 5;
        cr_expect_str_eq(ask_much(is_grouped), "CANCELED");
        cr_expect_eq(calls_left, 0);
        cr_expect_eq(ask_much(is_grouped), rows);
    }
}

Test(structs, memory_has_a_budget) {
    for (query.max_memory_bytes = 1; ask_much(true) != rows; query.max_memory_bytes *= 4) {
        cr_assert_eq(error.status, BLITZDB_TOO_LARGE);
        cr_assert_not_null(strstr(error.text, "max_memory_bytes"));
    }
    cr_expect(query.max_memory_bytes > 1 << 16 && query.max_memory_bytes <= 1 << 20);
}

Test(structs, memory_is_refused_at_any_stage) {
    for (int is_grouped = 0; is_grouped < 2; is_grouped++) {
        struct mem_env_fault fault = {.call = MEM_CALL_ALLOC};
        do {
            fault.nth++;
            mem_env_fail(disk, &fault);
        } while (strcmp(ask_much(is_grouped), "NO_MEMORY") == 0);
        mem_env_disarm(disk);
        cr_expect_eq(error.status, BLITZDB_OK);
        cr_expect_gt(fault.nth, 2);
    }
}

Test(structs, simple_queries_allocate_nothing) {
    const uint64_t before = mem_env_calls(disk, MEM_CALL_ALLOC);
    COLUMNS(COLUMN(FIELD, "id", -1), COLUMN(FIELD, "name", 0));
    cr_expect_eq(ask(all), rows);
    query.limit = 10;
    COLUMNS(COLUMN(FIELD, "half", -1));
    cr_expect_eq(ask(OF(AND, is("name", "ann"), between("id", 5, 900))), rows);
    COLUMNS(COLUMN(SUM, "id", 0));
    expect(all, ":499500");
    cr_expect_eq(mem_env_calls(disk, MEM_CALL_ALLOC), before);
}

Test(structs, wrong_filters_are_explained) {
    blitzdb_filter circle = {.test = BLITZDB_TEST_NOT, .parts = &circle, .part_count = 1};
    expect_hint(circle, "64 levels");
    expect_hint((blitzdb_filter){0}, "known test");
    expect_hint(has(NULL), "its field");
    expect_hint(blitzdb_filter_of(BLITZDB_TEST_OR, NULL, 1), "its parts");
    expect_hint(has("age"), "'age' is not a field");
    expect_hint(is("id", "7"), "'id' is a number");
    expect_hint(blitzdb_filter_equal("id", blitzdb_datum_real(NAN)), "'id' is a number");
    expect_hint(inside("id", (blitzdb_datum){.integer = 5}, blitzdb_datum_none()), "kind");
    expect_hint(between("name", 1, 2), "BYTES");
    expect_hint(within("id", "", 0, 1), "no distances");
}

Test(structs, wrong_queries_are_explained) {
    COLUMNS(COLUMN(FIELD, "age", 0));
    expect_hint(all, "'age' is not a field");
    COLUMNS(COLUMN(SUM, "name", 0));
    expect_hint(all, "as a number");
    COLUMNS(COLUMN(FIELD, "name", 0), COLUMN(COUNT, NULL, 0));
    expect_hint(all, "mixed");
    query.column_count = 0;
    query.nearest = 1;
    expect_hint(all, "near_field");
    query.flags = BLITZDB_QUERY_WHOLE_HASH;
    expect_hint(all, "not for structs");
    query.index = "other";
    expect(all, "NOT_FOUND");
    query.index = NULL;
    expect_hint(all, "needs an index");
    query.struct_size = 0;
    expect(all, "INVALID");
    cr_expect_eq(blitzdb_query_execute(db, NULL, NULL, NULL), BLITZDB_INVALID);
}

static void open_hashes(void) {
    static const blitzdb_field fields[] = {
        {"age", .kind = BLITZDB_FIELD_NUMBER},
        {"tags", BLITZDB_FIELD_WORD, .flags = BLITZDB_FIELD_IGNORE_CASE, .separator = ','},
        {"text", .kind = BLITZDB_FIELD_TEXT},
        {"home", .kind = BLITZDB_FIELD_POINT},
        {"taste", BLITZDB_FIELD_VECTOR, BLITZDB_METRIC_L2, .size = 4},
    };
    static const char *const names[] = {"age", "tags", "text", "home", "extra"};
    static const char *const values[][5] = {
        {"30", "red, Rose", "The quick brown fox", "13.4,52.5", "9"},
        {"20", "RED", "brown, quick: quicksilver", "13.5,52.5", "10"},
        {"old", "red", "", "nowhere", "x"},
    };
    fixture_open();
    declare(BLITZDB_TYPE_HASH, fields, LENGTH(fields));
    for (size_t i = 0; i < LENGTH(values); i++) {
        const float taste = (float)i;
        for (size_t j = 0; j < LENGTH(names); j++)
            cr_assert_eq(blitzdb_hash_set(db, &"abc"[i], 1, names[j], strlen(names[j]), values[i][j],
                                          strlen(values[i][j])),
                         BLITZDB_OK);
        cr_assert_eq(blitzdb_hash_set(db, &"abc"[i], 1, "taste", 5, &taste, sizeof taste), BLITZDB_OK);
    }
    cr_assert_eq(blitzdb_hash_set(db, "d", 1, "age", 3, "5", 1), BLITZDB_OK);
}

TestSuite(hashes, .init = open_hashes, .fini = fixture_close);

Test(hashes, words_and_phrases) {
    expect(is("text", "QUICK brown"), "a");
    expect(is("text", "fox the"), "");
    expect(is("text", "..."), "");
    expect(begins("text", "Quicks"), "b");
    expect(inside("tags", blitzdb_datum_text("red"), blitzdb_datum_text("S")), "a");
    expect(OF(NOT, has("text")), "d");
    COLUMNS(COLUMN(COUNT, NULL, 0));
    expect(begins("tags", "r"), ":3");
    expect(begins("text", "quick"), ":2");
    COLUMNS(COLUMN(GROUP, "tags", 0));
    expect(all, ":RED :red :red, Rose :-");
}

Test(hashes, fields_that_the_index_has_not) {
    COLUMNS(COLUMN(FIELD, "extra", 1));
    expect(all, "b:10 a:9 c:x d:-");
    COLUMNS(COLUMN(MAX, "extra", 0), COLUMN(COUNT, "extra", 0), COLUMN(COUNT, "home", 0));
    expect(all, ":10:3:2");
    COLUMNS(COLUMN(VALUE, NULL, 0));
    expect_hint(all, "WHOLE_HASH");
    query.flags = BLITZDB_QUERY_WHOLE_HASH;
    COLUMNS(COLUMN(FIELD, "text", 0));
    expect(between("age", 0, 9), "d:-:age:5");
}

Test(hashes, distances_and_the_nearest) {
    const double home[] = {13.49, 52.5};
    const float taste = 1.75f;
    expect(within("home", home, sizeof home, 1000), "b");
    expect(within("taste", &taste, sizeof taste, 0.1), "c");
    expect_hint(within("home", home, 8, 1), "two doubles");
    expect_hint(within("taste", home, 8, 1), "size");
    expect_hint(is("home", "x"), "WITHIN");
    query.near = (blitzdb_bytes){&taste, sizeof taste};
    query.near_field = "taste";
    query.nearest = 2;
    expect(all, "c b");
    expect(has("age"), "b a");
    COLUMNS(COLUMN(DISTANCE, "taste", 0), COLUMN(FIELD, "age", 1));
    expect(all, "b:0.5625:20 c:0.0625:-");
    COLUMNS(COLUMN(SUM, "age", 0));
    expect(all, ":20");
}

/* The trees still have the pairs of expired fields. */
Test(hashes, expired_fields_are_absent) {
    const blitzdb_element age = {.data = "age", .size = 3};
    int32_t result;
    for (size_t i = 0; i < 2; i++)
        cr_assert_eq(
            blitzdb_hash_expire_at(db, &"bd"[i], 1, 1, &age, mem_env_now_ms(disk) + 1, 0, &result, NULL),
            BLITZDB_OK);
    mem_env_advance_ms(disk, 1);
    expect(has("age"), "a");
    COLUMNS(COLUMN(FIELD, "age", 1));
    expect(all, "a:30 b:- c:-");
    COLUMNS(COLUMN(COUNT, NULL, 0));
    expect(all, ":3");
}

Test(tags, are_split_and_folded_by_the_tree_and_by_a_scan, .init = fixture_open, .fini = fixture_close) {
    const blitzdb_field fields[] = {
        {"t", BLITZDB_FIELD_WORD, .flags = BLITZDB_FIELD_IGNORE_CASE, .separator = ','},
        {"u", BLITZDB_FIELD_WORD, .flags = BLITZDB_FIELD_UNSORTED, .separator = ',', .source = "t"}};
    const char *const lists[] = {"b, \303\204 ,,New York", "B,\303\244,new york", "gone"};
    declare(BLITZDB_TYPE_HASH, fields, LENGTH(fields));
    for (size_t i = 0; i < LENGTH(lists); i++)
        cr_assert_eq(blitzdb_hash_set(db, &"abc"[i], 1, "t", 1, lists[i], strlen(lists[i])), BLITZDB_OK);
    cr_assert_eq(blitzdb_expire(db, "c", 1, 10), BLITZDB_OK);

    COLUMNS(COLUMN(TAG, "t", 0));
    cr_expect_str_eq(all_tags(), ":b :gone :new york :\303\244");
    mem_env_advance_ms(disk, 20);
    cr_expect_str_eq(all_tags(), ":b :new york :\303\244");
    COLUMNS(COLUMN(TAG, "u", -1));
    query.offset = 2;
    query.limit = 3;
    cr_expect_str_eq(all_tags(), ":new york :b :New York");
}
