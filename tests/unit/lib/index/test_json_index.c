/** Indexes on JSON documents, and the columns of their queries. */
#include "index/index.h" /* before the fixture, whose `db` its parameters would shadow */

#include <blitzdb/json.h>

#include "query_rows.h"

#define COLUMN(kind, field, order) ((blitzdb_column){field, BLITZDB_COLUMN_##kind, order})
#define COLUMNS(...)                                                                                         \
    .columns = (const blitzdb_column[]){__VA_ARGS__},                                                        \
    .column_count = LENGTH(((const blitzdb_column[]){__VA_ARGS__}))
#define ROWS(...) rows_of(db, (blitzdb_query){__VA_ARGS__})

static blitzdb_field fields[] = {{"n", BLITZDB_FIELD_NUMBER, .source = "$.n"},
                                 {"t", BLITZDB_FIELD_WORD, .source = "$.t"},
                                 {"each", BLITZDB_FIELD_WORD, .source = "$.items[*].name", .separator = '|',
                                  .flags = BLITZDB_FIELD_IGNORE_CASE},
                                 {"text", BLITZDB_FIELD_TEXT, .source = "$[\"text\"]"},
                                 {"at", BLITZDB_FIELD_POINT, .source = NULL},
                                 {"v", BLITZDB_FIELD_VECTOR, BLITZDB_METRIC_L2, .size = 8, .source = "$.v"}};
static blitzdb_index declared = {sizeof declared,   "i",
                                 BLITZDB_TYPE_JSON, BLITZDB_INDEX_REPLACE,
                                 .fields = fields,  .field_count = LENGTH(fields)};

static void open_with_index(void) {
    fixture_open();
    OK(blitzdb_index_create(db, &declared, NULL));
}

TestSuite(json_index, .init = open_with_index, .fini = fixture_close);

/** Single quotes in `json` stand for double quotes. */
static blitzdb_status try_set(const char *key, const char *path, const char *json) {
    const size_t size = strlen(json);
    char *text = strdup(json);
    for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;)
        *quote = '"';
    const blitzdb_status status = blitzdb_json_set(db, key, strlen(key), path, text, size, NULL);
    free(text);
    return status;
}

static void put(const char *key, const char *json) {
    OK(try_set(key, NULL, json));
}

static void erase(const char *key, const char *path) {
    OK(blitzdb_json_del(db, key, strlen(key), path, NULL));
}

static void extend(const char *key, uint32_t operation, const char *path, const char *json) {
    const blitzdb_element value = {.data = json, .size = strlen(json)};
    const blitzdb_json_request request = {
        sizeof request, operation, .path = path, .path_size = strlen(path), .count = 1, .values = &value};
    OK(blitzdb_json_update(db, key, strlen(key), &request, NULL, NULL, NULL));
}

static const char *keys_having(const char *field) {
    return keys_where((blitzdb_filter){.test = BLITZDB_TEST_PRESENT, .field = field});
}

/** Runs a check with sorted fields, after a reopening, and with unsorted fields. */
static void check_in_every_way(void (*check)(void)) {
    const blitzdb_options options = fixture_options();
    check();
    fixture_reopen(&options);
    check();
    for (size_t i = 0; i < LENGTH(fields); i++)
        fields[i].flags |= BLITZDB_FIELD_UNSORTED;
    OK(blitzdb_index_create(db, &declared, NULL));
    check();
}

static void check_tags(void) {
    cr_assert_str_eq(keys_with("t", "x,y"), "a");
    cr_assert_str_eq(keys_with("t", "x"), "b");
    cr_assert_str_eq(keys_with("t", "true"), "b c");
    cr_assert_str_eq(keys_with("t", "a long tag"), "b");
    cr_assert_str_eq(keys_with("t", "5"), "");
    cr_assert_str_eq(keys_with("each", "q"), "a b");
    cr_assert_str_eq(keys_having("t"), "a b c");
    cr_assert_str_eq(tags_of("t"), ":a long tag :true :x :x,y");
    cr_assert_str_eq(tags_of("each"), ":p :q");
    cr_assert_str_eq(all_keys(db), "a b c d e f g");
}

/** Strings and booleans are tags, also in arrays and in several matches. Nothing else is. */
Test(json_index, finds_tags) {
    put("a", "{'t':'x,y','items':[{'name':'P | Q'}]}");
    put("b", "{'t':['x',null,true,5,'x','a long tag'],'items':[{},{'name':'p'},{'name':['q']}]}");
    put("c", "{'t':true}");
    put("d", "{'t':null}");
    put("e", "{'t':5}");
    put("f", "{'t':[]}");
    put("g", "7");
    OK(blitzdb_hash_set(db, "h", 1, "t", 1, "x", 1));
    check_in_every_way(check_tags);
}

static void check_numbers(void) {
    const blitzdb_filter both[] = {between("n", 0, 1), between("n", 9, 10)};
    cr_assert_str_eq(keys_where(between("n", 0, 100)), "a b c");
    cr_assert_str_eq(keys_where(between("n", 2, 3)), "a");
    cr_assert_str_eq(keys_where(blitzdb_filter_of(BLITZDB_TEST_AND, both, 2)), "b");
    cr_assert_str_eq(keys_where(blitzdb_filter_of(BLITZDB_TEST_OR, both, 2)), "b");
    cr_assert_str_eq(keys_where(blitzdb_filter_of(BLITZDB_TEST_NOT, both, 1)), "a c d");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "n", 1))), "a:2.5 c:7 b:[9,1] d:9");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "n", -1)), .limit = 2), "b:[9,1] c:7");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(SUM, "n", 0), COLUMN(MIN, "$.n", 0), COLUMN(COUNT, "n", 0))),
                     ":18.5:2.5:3");
}

/** Any number of an array can match, the key is returned once, and it is sorted by its first number. */
Test(json_index, finds_numbers) {
    put("a", "{'n':2.5}");
    put("c", "{'n':7}");
    put("d", "{'n':'9'}");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "n", -1)), .limit = 1), "c:7");
    put("b", "{'n':[9,1]}");
    check_in_every_way(check_numbers);
}

/** While no document has several values, a count needs only the tree. */
Test(json_index, counts_single_values_by_rank) {
    const blitzdb_filter some = between("n", 1, 3);
    uint64_t total;
    const blitzdb_query query = {sizeof query, "i", .filter = &some, .effort = 1, .total_out = &total};
    put("a", "{'n':1}");
    put("b", "{'n':[2]}");
    put("c", "{'n':3}");

    OK(blitzdb_query_execute(db, &query, NULL, NULL));

    cr_assert_eq(total, 3);
}

static void check_texts_and_points(void) {
    const double oslo[] = {10.75, 59.91};
    const blitzdb_filter near_oslo = {BLITZDB_TEST_WITHIN, .field = "at",
                                      .value = blitzdb_datum_bytes(oslo, sizeof oslo),
                                      .upper = blitzdb_datum_real(5000)};
    cr_assert_str_eq(keys_with("text", "sky"), "a b");
    cr_assert_str_eq(keys_with("text", "red sky"), "a");
    cr_assert_str_eq(keys_where(near_oslo), "a b");
    cr_assert_str_eq(keys_having("at"), "a b");
}

/** A phrase does not span two strings, and any point of an array can match. */
Test(json_index, finds_texts_and_points) {
    put("a", "{'text':'Red Sky','at':'10.76,59.91'}");
    put("b", "{'text':['red','sky'],'at':['nowhere','12.5,41.9','10.75,59.92','10.75,59.90']}");
    put("c", "{'text':true,'at':'nowhere'}");
    check_in_every_way(check_texts_and_points);
}

/** A vector is an array of exactly the declared number of numbers, in any component type. */
Test(json_index, finds_vectors) {
    const float singles[] = {1, 0};
    const double doubles[] = {1, 0};
    put("a", "{'v':[1,2]}");
    put("b", "{'v':[1.5,0]}");
    put("c", "{'v':[1]}");
    put("d", "{'v':[1,0,0]}");
    put("e", "{'v':[1,'0']}");
    blitzdb_query query = {COLUMNS(COLUMN(DISTANCE, "v", 1), COLUMN(FIELD, "v", 0)), .nearest = 5,
                           .near_field = "v", .near = {singles, sizeof singles}};

    cr_assert_str_eq(rows_of(db, query), "b:0.25:[1.5,0] a:4:[1,2]");
    cr_assert_str_eq(keys_having("v"), "a b");

    fields[5].flags = BLITZDB_FIELD_FLOAT64 | BLITZDB_FIELD_APPROXIMATE;
    fields[5].size = sizeof doubles;
    OK(blitzdb_index_create(db, &declared, NULL));
    query.near = (blitzdb_bytes){doubles, sizeof doubles};
    cr_assert_str_eq(rows_of(db, query), "b:0.25:[1.5,0] a:4:[1,2]");
    OK(try_set("a", "$.n", "1"));
    OK(try_set("b", "$.v[1]", "null"));
    OK(try_set("e", "$.v[1]", "1"));
    cr_assert_str_eq(rows_of(db, query), "e:1:[1,1] a:4:[1,2]");
}

/** The nearest of several vectors or points counts, and the matches may be the numbers of one vector. */
Test(json_index, measures_the_nearest_value) {
    const float origin[] = {0, 0};
    const double pole[] = {0, 90};
    fields[5].source = "$.v[*]";
    fields[5].flags = BLITZDB_FIELD_APPROXIMATE;
    OK(blitzdb_index_create(db, &declared, NULL));
    put("a", "{'v':[[5,0],[0],[0,1],[3,0]],'at':['0,0','0,90','0,1']}");
    put("b", "{'v':[0,2],'at':'0,89'}");
    put("c", "{'v':[0,0,0]}");
    put("d", "{'v':[0,[9],0]}");

    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(DISTANCE, "v", 1)), .nearest = 9, .near_field = "v",
                          .near = {origin, sizeof origin}),
                     "a:1 b:4");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(DISTANCE, "at", 1)), .nearest = 1, .near_field = "at",
                          .near = {pole, sizeof pole}),
                     "a:0");
    cr_assert_str_eq(keys_having("v"), "a b");
}

/** A column is the first match of its path, or all matches. */
Test(json_index, returns_columns) {
    put("a", "{'n':9007199254740993,'t':['x','y'],'o':{'b':false,'s':'q\\n'},'z':null}");
    put("b", "'bare'");

    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "n", 0), COLUMN(FIELD, "t", 0), COLUMN(FIELD, "$.t[*]", 0),
                                  COLUMN(FIELD, "$.o.b", 0), COLUMN(FIELD, "$..s", 0),
                                  COLUMN(FIELD, "$.z", 0), COLUMN(FIELD, "o", 0))),
                     "a:9007199254740993:[\"x\",\"y\"]:x:0:q\n:-:- b:-:-:-:-:-:-:-");
    erase("a", "$['n','o','z']");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(VALUE, NULL, 0), COLUMN(FIELD, "$", 0))),
                     "a:{\"t\":[\"x\",\"y\"]}:{\"t\":[\"x\",\"y\"]} b:\"bare\":bare");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "t", 0), COLUMN(FIELD, "$.t[*]", 0), COLUMN(VALUE, NULL, 0)),
                          .flags = BLITZDB_QUERY_ALL_MATCHES),
                     "a:[[\"x\",\"y\"]]:[\"x\",\"y\"]:[{\"t\":[\"x\",\"y\"]}] b:-:-:[\"bare\"]");
}

/** Declared fields and other paths sort and group. */
Test(json_index, sorts_and_groups) {
    put("a", "{'t':['y','a'],'x':10}");
    put("b", "{'t':'y','x':9}");
    put("c", "{'t':false,'x':10}");
    put("d", "{}");

    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "$.x", 1))), "b:9 a:10 c:10 d:-");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "t", 1))), "c:0 a:[\"y\",\"a\"] b:y d:-");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(GROUP, "t", 0), COLUMN(SUM, "$.x", 0))), ":-:0 :false:10 :y:19");
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(GROUP, "$.x", 0), COLUMN(COUNT, NULL, 0))), ":-:1 :10:2 :9:1");
}

static void put_long_texts(void) {
    static char json[10000];
    for (int i = 100; i < 400; i++) {
        char key[16];
        (void)sprintf(key, "%d", i);
        (void)sprintf(json, "{'x':%d,'text':'%d%*s'}", i, i, 9000, "end");
        put(key, json);
    }
}

/** A long string is stored in pieces. A query does not keep a copy of each one that it has looked at. */
Test(json_index, finds_missing_texts_in_little_memory) {
    const blitzdb_filter present = {.test = BLITZDB_TEST_PRESENT, .field = "text"};
    const blitzdb_filter missing = {.test = BLITZDB_TEST_NOT, .parts = &present, .part_count = 1};
    put_long_texts();
    put("none", "{'text':5}");

    cr_assert_str_eq(ROWS(.filter = &missing, .max_memory_bytes = 100000), "none");
    cr_assert_str_eq(
        ROWS(COLUMNS(COLUMN(COUNT, "text", 0), COLUMN(COUNT, "$.text", 0), COLUMN(COUNT, "$.x", 0)),
             .max_memory_bytes = 100000),
        ":300:301:300");
}

/** The memory of a sort follows its limit, and not the number of documents. */
Test(json_index, sorts_in_little_memory) {
    put_long_texts();

    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "$.x", -1)), .limit = 2, .max_memory_bytes = 10000),
                     "399:399 398:398");
    for (int order = -1; order <= 1; order += 2) {
        const char *rows =
            ROWS(COLUMNS(COLUMN(FIELD, "text", order)), .limit = 2, .max_memory_bytes = 200000);
        cr_assert_eq(strncmp(rows, order > 0 ? "100:100 " : "399:399 ", 8), 0, "%s", rows);
        cr_assert_not_null(strstr(rows, order > 0 ? " 101:101 " : " 398:398 "));
    }
}

/** A filter reads the first value of a declared field, or of any path. A lone boolean is a number. */
Test(json_index, follows_its_filter) {
    declared.filter = "(@t == 1 || @t == 'true') && @$.o.x > 9 && @$.o.s != 'no'";
    put("a", "{'t':true,'o':{'x':10,'s':''}}");
    put("b", "{'t':[true,false],'o':{'x':9,'s':'yes'},'n':1}");
    OK(blitzdb_index_create(db, &declared, NULL));
    cr_assert_str_eq(all_keys(db), "a");

    OK(try_set("a", "$.o.s", "'no'"));
    OK(try_set("b", "$.o.x", "9.5"));

    cr_assert_str_eq(keys_with("t", "true"), "b");
    cr_assert_str_eq(keys_where(between("n", 1, 1)), "b");
}

/** The error names what cannot be done, and the old index remains. */
Test(json_index, refuses_by_name) {
    blitzdb_error error;
    fields[0].source = "$.n[";
    cr_assert_eq(blitzdb_index_create(db, &declared, &error), BLITZDB_INVALID);
    cr_assert_not_null(strstr(error.text, "invalid JSON path '$.n['"));
    fields[0].source = "$.n";
    fields[0].flags = BLITZDB_FIELD_UNIQUE;
    cr_assert_eq(blitzdb_index_create(db, &declared, &error), BLITZDB_INVALID);
    cr_assert_not_null(strstr(error.text, "cannot be unique"));
    cr_assert_str_eq(ROWS(COLUMNS(COLUMN(FIELD, "$.[", 0)), .error = &error),
                     blitzdb_status_name(BLITZDB_INVALID));
    cr_assert_not_null(strstr(error.text, "offset"));
}

/** Leaves the text out of the index, because each write counts as a change of the inverted index. */
static void index_only_pairs(void) {
    fields[3].flags = BLITZDB_FIELD_UNSORTED;
    OK(blitzdb_index_create(db, &declared, NULL));
}

/** Only writes under the exclusive lock are counted, so this turns parallel writes off. */
static uint64_t changed_pairs(void) {
    static uint64_t before;
    bzd_indexes_of(db->core)->first->has_only_pairs = false;
    const uint64_t now = bzd_indexes_of(db->core)->first->changes, changed = now - before;
    before = now;
    return changed;
}

/** An edit changes only the pairs of what it has changed, and a repeated value survives one removal. */
Test(json_index, follows_edits) {
    index_only_pairs();
    put("a", "{'n':1,'t':['x','y','x'],'items':[{'name':'p'},{'name':'q'}],'other':0}");
    (void)changed_pairs();

    OK(try_set("a", "$.other", "1"));
    OK(try_set("a", "$.items[0].price", "1"));
    cr_assert_eq(changed_pairs(), 0);
    OK(try_set("a", "$.n", "2"));
    cr_assert_eq(changed_pairs(), 2);
    extend("a", BLITZDB_JSON_APPEND, "$.t", "\"z\"");
    cr_assert_eq(changed_pairs(), 1);
    erase("a", "$.t[2]");
    erase("a", "$.items[0]");

    cr_assert_str_eq(keys_where(between("n", 1, 1)), "");
    cr_assert_str_eq(keys_where(between("n", 2, 2)), "a");
    cr_assert_str_eq(keys_with("t", "x"), "a");
    cr_assert_str_eq(tags_of("t"), ":x :y :z");
    cr_assert_str_eq(tags_of("each"), ":q");
    cr_assert_str_eq(keys_with("each", "p"), "");
    OK(set_text(db, "a", "no longer a document"));
    cr_assert_str_eq(all_keys(db), "");
}

Test(json_index, follows_edits_under_the_shared_lock) {
    index_only_pairs();
    put("a", "{'n':1,'t':['x','y','x']}");
    put("b", "{'n':5,'t':['w']}");

    OK(try_set("a", "$.n", "2"));
    extend("a", BLITZDB_JSON_APPEND, "$.t", "\"z\"");
    erase("a", "$.t[2]");
    erase("a", "$.t[1]");

    cr_assert_str_eq(keys_where(between("n", 1, 1)), "");
    cr_assert_str_eq(keys_where(between("n", 2, 2)), "a");
    cr_assert_str_eq(tags_of("t"), ":w :x :z");
}

/** Changes anywhere in a large array or string are found, and changes beside them cost no pair. */
Test(json_index, follows_edits_of_large_values) {
    enum { COUNT = 3000 };
    static char json[20 * COUNT];
    int size = sprintf(json, "{'other':0,'items':[{'name':'%*s'}],'t':['%*s'],'n':[0", 2 * COUNT, "x",
                       2 * COUNT, "x");
    for (int i = 1; i < COUNT; i++)
        size += sprintf(json + size, ",%d", i);
    (void)sprintf(json + size, "]}");
    index_only_pairs();
    put("a", json);
    (void)changed_pairs();

    OK(try_set("a", "$.other", "1"));
    cr_assert_eq(changed_pairs(), 0);
    for (int i = 0; i < COUNT; i += COUNT / 7 + 1) {
        (void)sprintf(json, "$.n[%d]", i);
        OK(try_set("a", json, "-1"));
        cr_assert_str_eq(keys_where(between("n", i, i)), "");
        cr_assert_str_eq(keys_where(between("n", i + 1, i + 1)), "a");
    }
    extend("a", BLITZDB_JSON_CONCAT, "$.items[0].name", "\"|y\"");
    extend("a", BLITZDB_JSON_CONCAT, "$.t[0]", "\"y\"");

    cr_assert_str_eq(keys_with("each", "y"), "a");
    (void)sprintf(json, "%*sy", 2 * COUNT, "x");
    cr_assert_str_eq(keys_with("t", json), "a");
}

static int change_everything(void *rows, const blitzdb_row *row) {
    OK(try_set("a", "$.n", "7"));
    OK(try_set("b", "$.n", "7"));
    (void)del_text(db, "c");
    return add_row(rows, row);
}

/** A query sees the documents as they were when it began. */
Test(json_index, keeps_its_view) {
    static struct rows rows;
    const blitzdb_query query = {sizeof query, "i", COLUMNS(COLUMN(FIELD, "n", 1), COLUMN(VALUE, NULL, 0))};
    put("a", "{'n':1}");
    put("b", "{'n':2}");
    put("c", "{'n':3}");

    OK(blitzdb_query_execute(db, &query, change_everything, &rows));

    cr_assert_str_eq(rows.lines[1], "b:2:{\"n\":2}");
    cr_assert_str_eq(rows.lines[2], "c:3:{\"n\":3}");
    cr_assert_str_eq(keys_where(between("n", 0, 9)), "a b");
}

/** The index follows an edit that is rolled back, and leaves out a document that has expired. */
Test(json_index, follows_rollbacks_and_expiry) {
    const blitzdb_key key = {"a", 1, 0};
    const blitzdb_section_options options = {sizeof options, .keys = &key, .key_count = 1};
    blitzdb_section *section;
    blitzdb *inside;
    put("a", "{'t':['x','y'],'text':'old'}");
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    OK(blitzdb_json_set(inside, "a", 1, "$.t[0]", "true", 4, NULL));
    OK(blitzdb_json_del(inside, "a", 1, "$.text", NULL));

    OK(blitzdb_section_rollback(section));

    cr_assert_str_eq(tags_of("t"), ":x :y");
    cr_assert_str_eq(keys_with("text", "old"), "a");
    OK(blitzdb_expire(db, "a", 1, 10));
    cr_assert_str_eq(keys_with("t", "x"), "a");
    mem_env_advance_ms(disk, 10);
    cr_assert_str_eq(keys_with("t", "x"), "");
    cr_assert_str_eq(tags_of("t"), "");
}

/** A replica updates its index from the logged edits. */
Test(json_index, is_replicated) {
    const blitzdb_filter two = between("n", 2, 2);
    uint64_t position;
    put("a", "{'n':1}");
    put("b", "{'n':[2,3]}");
    blitzdb *replica = open_replica(&position);
    cr_assert_str_eq(rows_of(replica, (blitzdb_query){.filter = &two}), "b");
    OK(try_set("a", "$.n", "2"));
    erase("b", "$.n[0]");

    OK(blitzdb_sync(db));
    OK(blitzdb_changes_read(db, &position, 0, deliver, replica));

    cr_assert_str_eq(rows_of(replica, (blitzdb_query){.filter = &two}), "a");
    OK(blitzdb_close(replica));
}

enum { LONG_SIZE = 40000 };

/** Returns a document whose strings are stored in pieces. Each ends in the word. */
static const char *long_document(const char *word) {
    static char json[3 * LONG_SIZE];
    (void)snprintf(json, sizeof json, "{'n':[1,2],'items':[{'name':'%*s'}],'text':'%*s'}", LONG_SIZE, word,
                   LONG_SIZE, word);
    return json;
}

static int expect_long_text(void *word, const blitzdb_row *row) {
    cr_assert_eq(row->columns->bytes.size, LONG_SIZE);
    cr_assert_eq(
        memcmp((const char *)row->columns->bytes.data + LONG_SIZE - strlen(word), word, strlen(word)), 0);
    return 0;
}

/** Whichever allocation fails, a query either says so or agrees with the document. */
Test(json_index, survives_allocation_failures) {
    static char word[] = "afterwards";
    const blitzdb_filter filter = blitzdb_filter_equal("each", blitzdb_datum_text(word));
    const blitzdb_query query = {sizeof query, "i", .filter = &filter, COLUMNS(COLUMN(FIELD, "text", 1))};
    for (uint64_t nth = 1;; nth++) {
        put("a", long_document("beforehand"));
        cr_assert_str_eq(keys_with("each", "beforehand"), "a");
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        const bool is_changed = try_set("a", NULL, long_document(word)) == BLITZDB_OK;
        blitzdb_status status = blitzdb_query_execute(db, &query, expect_long_text, word);
        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
        blitzdb_index other = declared;
        other.name = "other";
        status = blitzdb_index_create(db, &other, NULL);
        cr_assert(status == BLITZDB_OK || status == BLITZDB_NO_MEMORY);
        const bool has_failed = mem_env_faults(disk) > 0;
        mem_env_disarm(disk);

        cr_assert_str_eq(keys_with("each", word), is_changed ? "a" : "");
        cr_assert_str_eq(keys_with("text", "beforehand"), is_changed ? "" : "a");
        if (!has_failed)
            break;
    }
}

static void check_large_integers(void) {
    const int64_t stored[] = {INT64_C(1700000000123456789), INT64_C(1700000000123456767)};
    for (size_t i = 0; i < LENGTH(stored); i++) {
        const blitzdb_datum own = blitzdb_datum_integer(stored[i]), open = blitzdb_datum_none();
        blitzdb_filter below = blitzdb_filter_range("n", open, own),
                       above = blitzdb_filter_range("n", own, open);
        cr_assert_str_eq(keys_where(blitzdb_filter_equal("n", own)), "a b");
        cr_assert_str_eq(keys_where(below), "a b");
        cr_assert_str_eq(keys_where(above), "a b");
        below.flags = BLITZDB_FILTER_BELOW;
        above.flags = BLITZDB_FILTER_ABOVE;
        cr_assert_str_eq(keys_where(below), "");
        cr_assert_str_eq(keys_where(above), "");
    }
}

/** Both integers round to the same double, one downwards and one upwards. */
Test(json_index, finds_a_large_integer_by_its_own_value) {
    put("a", "{'n':1700000000123456789}");
    put("b", "{'n':1700000000123456767}");
    check_in_every_way(check_large_integers);
}

Test(json_index, finds_a_large_integer_of_a_hash_in_the_same_way) {
    declared.type = BLITZDB_TYPE_HASH;
    declared.field_count = 1;
    fields[0].source = NULL;
    OK(blitzdb_index_create(db, &declared, NULL));
    OK(blitzdb_hash_set(db, "a", 1, "n", 1, "1700000000123456789", 19));
    OK(blitzdb_hash_set(db, "b", 1, "n", 1, "1700000000123456767", 19));
    check_in_every_way(check_large_integers);
}

static void note_failures(void *count_out, const blitzdb_index_info *info) {
    *(uint64_t *)count_out = info->failures[0];
}

Test(json_index, counts_a_path_that_reaches_its_work_limit_as_a_failure) {
    uint64_t failures;
    fields[0].source = "$..*..*..*..*..*..*..*..*[?(@==0)]";
    OK(blitzdb_index_create(db, &declared, NULL));
    put("shallow", "[[[1]]]");
    OK(blitzdb_index_describe(db, "i", note_failures, &failures));
    cr_assert_eq(failures, 0);

    char deep[200] = "";
    memset(deep, '[', 60);
    memset(deep + 60, ']', 60);
    put("deep", deep);
    OK(blitzdb_index_describe(db, "i", note_failures, &failures));
    cr_assert_eq(failures, 1);
}
