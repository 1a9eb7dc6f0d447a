/* Tests the results, the refusals and the costs of the calls of json.h. */
#include <blitzdb/json.h>

#include "collections/scope.h"
#include "db_fixture.h"

TestSuite(json_calls, .init = fixture_open, .fini = fixture_close, .timeout = 300);

#define OK(call) cr_assert_eq(call, BLITZDB_OK)
#define REQUEST(...) (&(blitzdb_json_request){.struct_size = sizeof(blitzdb_json_request), __VA_ARGS__})

static blitzdb_json_error error;
static char text[1 << 21];

static blitzdb_status set(const char *path, const char *json) {
    return blitzdb_json_set(db, "doc", 3, path, json, strlen(json), &error);
}

static const char *get(const char *path) {
    const blitzdb_status status = blitzdb_json_get(db, "doc", 3, path, text, sizeof text, NULL);
    return status == BLITZDB_OK ? text : blitzdb_status_name(status);
}

/** Notes "-" for a skipped match, or else its name and its text, its boolean or its result. */
static int note(void *user, const blitzdb_json_value *value) {
    char *end = (char *)user + strlen(user);
    end += sprintf(end, "%s%.*s", end == user ? "" : " ", (int)value->name_size,
                   value->name != NULL ? value->name : "");
    if (value->is_skipped)
        (void)sprintf(end, "-");
    else if (value->data != NULL)
        (void)sprintf(end, "%.*s", (int)value->size, value->data);
    else
        (void)sprintf(end, "%d", (int)(value->kind < BLITZDB_JSON_DOUBLE ? value->integer : value->result));
    return 0;
}

/** Makes a call whose values are separated by "|", and returns its results or the name of its status. */
static const char *call(blitzdb_json_request *request, const char *path, const char *values) {
    static char results[400];
    blitzdb_element elements[4];
    for (request->count = 0; values != NULL;
         values = strchr(values, '|') != NULL ? strchr(values, '|') + 1 : NULL)
        elements[request->count++] = (blitzdb_element){.data = values, .size = strcspn(values, "|")};
    request->values = elements;
    request->path = path;
    request->path_size = path != NULL ? strlen(path) : 0;
    results[0] = '\0';
    const blitzdb_status status = (request->operation < BLITZDB_JSON_SET
                                       ? blitzdb_json_read
                                       : blitzdb_json_update)(db, "doc", 3, request, note, results, &error);
    return status == BLITZDB_OK ? results : blitzdb_status_name(status);
}

static const char *apply(unsigned operation, const char *path, const char *values) {
    return call(REQUEST(.operation = operation), path, values);
}

Test(json_calls, a_nested_string_can_be_replaced_by_one_of_any_size) {
    const int sizes[] = {1, 18, 19, 20, 28, 29, 30, 127, 128, 300, 3050, 3060, 3072, 3073, 70000};
    enum { COUNT = sizeof sizes / sizeof *sizes };
    static char value[70010], expected[70100];
    OK(set("$", "{\"a\":[1,{\"s\":null},2],\"z\":3}"));
    for (size_t i = 0; i < 2 * COUNT * COUNT; i++) {
        (void)sprintf(value, "\"%0*d\"", sizes[i % 2 == 0 ? i / 2 / COUNT : i / 2 % COUNT], (int)(i % 2));
        (void)sprintf(expected, "{\"a\":[1,{\"s\":%s},2],\"z\":3}", value);
        OK(set("$.a[1].s", value));
        cr_assert_str_eq(get("$"), expected);
        if (i % 2 == 1) /* This moves the containers back into the first row. */
            OK(set("$", expected));
    }
}

Test(json_calls, the_everyday_reads_give_text_strings_and_numbers) {
    int64_t integer = 0;
    double number = 0;
    size_t size = 0;
    OK(set(NULL, "{\"s\":\"a\\nb\",\"i\":-7,\"r\":2.5,\"w\":3.0,\"t\":true,\"u\":9223372036854775808}"));

    cr_assert_str_eq(get("$.s"), "\"a\\nb\"");
    OK(blitzdb_json_get_string(db, "doc", 3, ".s", text, sizeof text, &size));
    cr_assert_str_eq(text, "a\nb");
    cr_assert_eq(blitzdb_json_get_string(db, "doc", 3, "s", text, 2, &size), BLITZDB_BUFFER_TOO_SMALL);
    cr_assert_eq(size, 3);
    cr_assert_eq(blitzdb_json_get_string(db, "doc", 3, "i", text, 2, NULL), BLITZDB_WRONG_TYPE);
    OK(blitzdb_json_get_number(db, "doc", 3, "$.i", &integer, &number));
    cr_assert(integer == -7 && number == -7);
    OK(blitzdb_json_get_number(db, "doc", 3, "$.w", &integer, NULL));
    OK(blitzdb_json_get_number(db, "doc", 3, "$.r", NULL, &number));
    cr_assert(integer == 3 && number == 2.5);
    for (const char *name = "r\0u\0s\0"; *name != '\0'; name += 2)
        cr_assert_eq(blitzdb_json_get_number(db, "doc", 3, name, &integer, NULL), BLITZDB_NOT_A_NUMBER);
    cr_assert_str_eq(get("$.x"), "NOT_FOUND");
    cr_assert_str_eq(get("$["), "INVALID");
}

Test(json_calls, a_refused_set_changes_nothing) {
    cr_assert_eq(set("$.a", "1"), BLITZDB_NOT_FOUND);
    cr_assert_str_eq(call(REQUEST(.operation = BLITZDB_JSON_SET, .flags = BLITZDB_ONLY_EXISTING), "$", "1"),
                     "CONDITION_FAILED");
    OK(set("$", "{\"a\":[1]}"));

    cr_assert_eq(set("$.a", "[1,"), BLITZDB_INVALID);
    cr_assert(error.problem == BLITZDB_JSON_EXPECTED_VALUE && error.offset == 3);
    cr_assert_eq(set("$.a[", "1"), BLITZDB_INVALID);
    cr_assert_eq(error.problem, BLITZDB_JSON_BAD_PATH);
    cr_assert_eq(set("$.b.c", "1"), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(set("$.a[1]", "1"), BLITZDB_CONDITION_FAILED);
    cr_assert_str_eq(call(REQUEST(.operation = BLITZDB_JSON_SET, .flags = BLITZDB_ONLY_NEW), "$.a", "1"),
                     "CONDITION_FAILED");
    cr_assert_str_eq(call(REQUEST(.operation = BLITZDB_JSON_SET, .flags = BLITZDB_ONLY_EXISTING), "$.b", "1"),
                     "CONDITION_FAILED");
    cr_assert_str_eq(apply(BLITZDB_JSON_APPEND, "$.a", "1|x"), "INVALID");
    cr_assert_eq(error.argument, 1);
    cr_assert_str_eq(apply(BLITZDB_JSON_INCREMENT, "$.a[0]", "\"1\""), "INVALID");
    cr_assert_eq(error.problem, BLITZDB_JSON_BAD_OPERAND);
    cr_assert_str_eq(apply(BLITZDB_JSON_SET, "$", NULL), "INVALID");
    cr_assert_str_eq(apply(99, "$", NULL), "INVALID");
    cr_assert_str_eq(get(NULL), "{\"a\":[1]}");
}

Test(json_calls, documents_and_other_types_refuse_each_others_calls) {
    OK(set_text(db, "doc", "{}"));
    cr_assert_eq(set("$", "1"), BLITZDB_WRONG_TYPE);
    cr_assert_str_eq(get("$"), "WRONG_TYPE");
    OK(del_text(db, "doc"));
    OK(set("$", "[]"));
    cr_assert_eq(blitzdb_list_push(db, "doc", 3, 0, "x", 1), BLITZDB_WRONG_TYPE);
    cr_assert_eq(blitzdb_collection_range(db, "doc", 3, BLITZDB_TYPE_NONE, NULL, NULL, NULL, NULL),
                 BLITZDB_WRONG_TYPE);
}

Test(json_calls, no_edit_makes_a_document_too_deep) {
    char deep[2 * 127 + 1] = "";
    memset(deep, '[', 127);
    memset(deep + 127, ']', 127);
    OK(set("$", "{\"a\":[],\"b\":{}}"));

    cr_assert_eq(set("$.b.c", deep), BLITZDB_INVALID);
    cr_assert_eq(error.problem, BLITZDB_JSON_TOO_DEEP);
    cr_assert_str_eq(apply(BLITZDB_JSON_APPEND, "$.a", deep), "INVALID");
    OK(set("$.c", deep));
    cr_assert_str_eq(get("$.c"), deep);
}

Test(json_calls, a_write_keeps_the_expiry_and_removing_the_root_removes_the_key) {
    int64_t before, after;
    size_t count;
    OK(set("$", "1"));
    OK(blitzdb_expire(db, "doc", 3, 50000));
    OK(blitzdb_expire_time(db, "doc", 3, &before));

    (void)sprintf(text, "{\"a\":{\"a\":1},\"b\":{\"a\":\"%09000d\"}}", 0);
    OK(set("$", text));
    OK(blitzdb_json_del(db, "doc", 3, "$..a", &count));
    cr_assert(count == 2 && strcmp(get("$"), "{\"b\":{}}") == 0);
    OK(blitzdb_expire_time(db, "doc", 3, &after));
    cr_assert_eq(before, after);
    OK(blitzdb_json_del(db, "doc", 3, NULL, &count));
    cr_assert(count == 1 && exists_text(db, "doc") == BLITZDB_NOT_FOUND);
}

Test(json_calls, updates_have_a_result_for_each_match) {
    OK(set("$", "[1,\"ab\",true,[5,6,7],0]"));

    cr_assert_str_eq(apply(BLITZDB_JSON_INCREMENT, "$[0,1,0]", "2"), "3 - 3");
    cr_assert_str_eq(apply(BLITZDB_JSON_CONCAT, "$[*]", "\"c\""), "- 3 - - -");
    cr_assert_str_eq(apply(BLITZDB_JSON_TOGGLE, "$[1:3]", NULL), "- 0");
    cr_assert_str_eq(call(REQUEST(.operation = BLITZDB_JSON_INSERT, .start = -1), "$[3]", "{}|null"), "5");
    cr_assert_str_eq(call(REQUEST(.operation = BLITZDB_JSON_INSERT, .start = 6), "$[3]", "1"),
                     "OUT_OF_RANGE");
    cr_assert_str_eq(call(REQUEST(.operation = BLITZDB_JSON_POP, .start = -3), "$[2,3]", NULL), "- {}");
    cr_assert_str_eq(call(REQUEST(.operation = BLITZDB_JSON_TRIM, .start = -3, .stop = -2), "$[3]", NULL),
                     "2");
    cr_assert_str_eq(get("$"), "[3,\"abc\",false,[6,null],0]");
    cr_assert_str_eq(apply(BLITZDB_JSON_CLEAR, "$[*]", NULL), "0 - - 0 -");
    cr_assert_str_eq(apply(BLITZDB_JSON_POP, "$[9]", NULL), "");
}

Test(json_calls, arithmetic_is_exact_while_64_bits_hold_the_result) {
    const struct {
        const char *value, *operand, *result;
        unsigned operation;
    } cases[] = {{"9223372036854775807", "1", "9223372036854775808", BLITZDB_JSON_INCREMENT},
                 {"18446744073709551615", "1", "1.8446744073709552e19", BLITZDB_JSON_INCREMENT},
                 {"1.5", "0.5", "2.0", BLITZDB_JSON_INCREMENT},
                 {"-4611686018427387904", "2", "-9223372036854775808", BLITZDB_JSON_MULTIPLY},
                 {"-3", "-4", "12", BLITZDB_JSON_MULTIPLY},
                 {"1e308", "10", "OUT_OF_RANGE", BLITZDB_JSON_MULTIPLY},
                 {"-3", "3", "-27", BLITZDB_JSON_POWER},
                 {"-1", "1001", "-1", BLITZDB_JSON_POWER},
                 {"2", "-1", "0.5", BLITZDB_JSON_POWER}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        OK(set("$", cases[i].value));
        cr_assert_str_eq(apply(cases[i].operation, "$", cases[i].operand), cases[i].result);
    }
}

Test(json_calls, reads_describe_each_match) {
    OK(set("$", "{\"a\":[1,1.0,{\"x\":1,\"y\":\"z\"}],\"b\":\"text\"}"));

    cr_assert_str_eq(apply(BLITZDB_JSON_VALUES, "$.*", NULL), "3 text");
    cr_assert_str_eq(apply(BLITZDB_JSON_LENGTHS, "$.*", NULL), "3 4");
    cr_assert_str_eq(apply(BLITZDB_JSON_CHILDREN, "$", NULL), "2 a3 b4");
    cr_assert_str_eq(apply(BLITZDB_JSON_WALK, "$.a[2]", NULL), "2 x1 yz");
    cr_assert_str_eq(apply(BLITZDB_JSON_TEXTS, "$.a[:2]", NULL), "1 1.0");
    cr_assert_str_eq(apply(BLITZDB_JSON_MEMORY, "$.b", NULL), "5");
    cr_assert_str_eq(apply(BLITZDB_JSON_FIND, "$.*", "1.0"), "1 -");
    cr_assert_str_eq(apply(BLITZDB_JSON_FIND, "$.a", "{\"y\":\"z\",\"x\":1}"), "2");
    cr_assert_str_eq(call(REQUEST(.operation = BLITZDB_JSON_FIND, .stop = -2), "$.a", "1.0"), "-1");
    cr_assert_str_eq(apply(BLITZDB_JSON_PRINT, NULL, ".b"), "\"text\"");
    cr_assert_str_eq(apply(BLITZDB_JSON_PRINT, NULL, ".b|$..x|.b"), "{\".b\":[\"text\"],\"$..x\":[1]}");
    cr_assert_str_eq(apply(BLITZDB_JSON_PRINT, NULL, ".b|.c"), "-");
    cr_assert_str_eq(
        call(REQUEST(.operation = BLITZDB_JSON_PRINT, .indent = "~", .newline = "/"), NULL, "$.b"),
        "[/~\"text\"/]");
}

/** Stores a document of 1 MB with a long array, a large object and a long string. */
static void set_large(void) {
    int size = sprintf(text, "{\"string\":\"%0300000d\",\"array\":[0", 0);
    for (int i = 1; i < 50000; i++)
        size += sprintf(text + size, ",%d", i);
    for (int i = 0; i < 20000; i++)
        size += sprintf(text + size, "%s\"n%d\":{\"v\":%d}", i == 0 ? "],\"object\":{" : ",", i, i);
    (void)sprintf(text + size, "}}");
    OK(set("$", text));
}

Test(json_calls, a_small_change_of_a_large_document_logs_little) {
    const blitzdb_options options = fixture_options();
    set_large();
    const uint64_t before = blitzdb_log_position(db);

    OK(set("$.object.n12345.v", "\"changed\""));
    OK(set("$.object.new", "true"));
    OK(blitzdb_json_del(db, "doc", 3, "$.array[10]", NULL));
    cr_assert_str_eq(apply(BLITZDB_JSON_APPEND, "$.array", "-1"), "50000");
    cr_assert_str_eq(apply(BLITZDB_JSON_CONCAT, "$.string", "\"end\""), "300003");
    cr_assert_lt(blitzdb_log_position(db) - before, 4096);

    OK(blitzdb_snapshot(db, NULL));
    fixture_reopen(&options);
    cr_assert_str_eq(get("$.object.n12345"), "{\"v\":\"changed\"}");
    cr_assert_str_eq(apply(BLITZDB_JSON_TEXTS, "$.array[10,-1]", NULL), "11 -1");
    OK(blitzdb_json_get_string(db, "doc", 3, "$.string", text, sizeof text, NULL));
    cr_assert_str_eq(text + 299999, "0end");
}

Test(json_calls, an_update_that_would_add_gigabytes_is_refused) {
    set_large();
    (void)sprintf(text, "\"%0100000d\"", 0);
    cr_assert_eq(set("$.array[*]", text), BLITZDB_TOO_LARGE);
    cr_assert_str_eq(get("$.array[1]"), "1");
}

Test(json_calls, every_copy_of_a_value_counts_towards_the_memory_limit) {
    set_large();
    OK(set_text(db, "other", "value"));
    (void)sprintf(text, "\"%01000d\"", 0);
    for (unsigned policy = BLITZDB_EVICTION_NONE; policy <= BLITZDB_EVICTION_ALLKEYS_LRU; policy++) {
        OK(blitzdb_set_memory_limit(db, 20 << 20, policy));
        cr_assert_eq(set("$.array[*]", text), BLITZDB_MEMORY_LIMIT);
        OK(set("$.array[0:10]", text));
    }
    OK(exists_text(db, "other"));
    cr_assert_str_eq(get("$.array[10]"), "10");
}

Test(json_calls, a_skipped_match_needs_no_room_for_the_value) {
    set_large();
    blitzdb_element value = {.data = text, .size = (size_t)sprintf(text, "\"%0100000d\"", 0)};
    OK(blitzdb_json_update(db, "doc", 3,
                           REQUEST(.operation = BLITZDB_JSON_APPEND, .path = "$..*", .path_size = 4,
                                   .count = 1, .values = &value),
                           NULL, NULL, NULL));
    cr_assert_str_eq(apply(BLITZDB_JSON_LENGTHS, "$.array", NULL), "50001");
}

Test(json_calls, the_name_of_a_new_member_must_be_utf8) {
    OK(set("$", "{}"));
    cr_assert_eq(set("$.a\xFF", "1"), BLITZDB_INVALID);
    cr_assert(error.problem == BLITZDB_JSON_BAD_PATH && error.offset == 3);
    cr_assert_str_eq(apply(BLITZDB_JSON_MERGE, "$['\xC3']", "1"), blitzdb_status_name(BLITZDB_INVALID));
    OK(set("$.\xC3\xA9", "1"));
    cr_assert_str_eq(get("$"), "{\"\xC3\xA9\":1}");
}

Test(json_calls, setting_the_same_value_is_a_write) {
    OK(set("$", "{\"a\":1}"));
    const uint64_t before = blitzdb_log_position(db);
    OK(set("$.a", "1"));
    cr_assert_gt(blitzdb_log_position(db), before);
}

/** Writes the members `first`, `first + step` and so on below `end`, each followed by a comma. */
static char *put_members(char *to, int first, int step, int end, const char *value) {
    for (int i = first; i < end; i += step)
        to += sprintf(to, "\"m%d\":%s,", i, value);
    return to;
}

/** Objects of this size are merged through sorted names, which need memory. */
Test(json_calls, merging_many_members_keeps_their_order_or_changes_nothing) {
    static char object[4000], patch[8000], merged[8000];
    put_members(stpcpy(object, "{"), 0, 1, 200, "1")[-1] = '}';
    put_members(put_members(stpcpy(patch, "{"), 101, 2, 400, "null"), 100, 2, 400, "2")[-1] = '}';
    put_members(put_members(stpcpy(merged, "{"), 0, 1, 100, "1"), 100, 2, 400, "2")[-1] = '}';
    for (uint64_t nth = 1, faults = 1; faults > 0; nth++) {
        OK(set("$", object));
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
        const bool has_failed =
            strcmp(apply(BLITZDB_JSON_MERGE, "$", patch), blitzdb_status_name(BLITZDB_NO_MEMORY)) == 0;
        faults = mem_env_faults(disk);
        mem_env_disarm(disk);
        cr_assert_str_eq(get("$"), has_failed ? object : merged);
    }
}

/** Writes an array of equal elements to `text`. */
static const char *array_of(const char *element, int count) {
    char *end = text;
    for (int i = 0; i < count; i++)
        end = stpcpy(stpcpy(end, i == 0 ? "[" : ","), element);
    (void)stpcpy(end, "]");
    return text;
}

/* If the wanted array were counted again for each element, this would exceed the timeout. */
Test(json_calls, searching_for_a_large_value_takes_linear_time) {
    OK(set("$", array_of("[]", 400000)));
    cr_assert_str_eq(apply(BLITZDB_JSON_FIND, "$", array_of("1", 1000000)), "-1");
}

/* Reading the long string for each element would exceed the work limit of the path. */
Test(json_calls, strings_of_different_lengths_differ_without_being_read) {
    OK(set("$", "{\"short\":[\"a\",\"ab\",\"b\"]}"));
    OK(set("$.many", array_of("\"a\"", 20000)));
    (void)sprintf(text, "\"%01000000d\"", 0);
    OK(set("$.long", text));

    cr_assert_str_eq(apply(BLITZDB_JSON_TEXTS, "$.many[?(@==$.long)]", NULL), "");
    cr_assert_str_eq(apply(BLITZDB_JSON_TEXTS, "$.many[?(!(@!=$.long))]", NULL), "");
    cr_assert_str_eq(apply(BLITZDB_JSON_TEXTS, "$.short[?(@!='a')]", NULL), "\"ab\" \"b\"");
}

Test(json_calls, comparing_a_damaged_array_that_contains_itself_ends) {
    /* The root refers to run 2, and so do both elements of that run. */
    static const uint8_t rows[][9] = {{0, 0, 0xF9, 2}, {2, 0}, {2, 1, 0xF9, 2}, {2, 1, 0xF9, 2}};
    blitzdb_value *document;
    OK(blitzdb_value_create(db, &document));
    bzd_value_init(&document->value, document->value.trees->home, &bzd_type_json);
    for (size_t i = 0; i < 4; i++) {
        const struct bzd_edit put = {.kind = BZD_EDIT_PUT, .element = {.data = rows[i], .size = 9}};
        OK(bzd_type_json.apply(document->value.trees, &put, NULL));
    }
    cr_assert_eq(blitzdb_json_get(blitzdb_value_handle(document), NULL, 0, "$[?(@==@)]", NULL, 0, NULL),
                 BLITZDB_NOT_FOUND);
    blitzdb_value_destroy(document);
}

Test(json_calls, a_frozen_value_keeps_its_document) {
    blitzdb_value *frozen;
    int64_t number;
    set_large();
    OK(blitzdb_value_freeze(db, "doc", 3, BLITZDB_TYPE_JSON, &frozen));

    OK(set("$.array[7]", "70"));
    OK(blitzdb_json_get_number(blitzdb_value_handle(frozen), NULL, 0, "$.array[7]", &number, NULL));
    cr_assert_eq(number, 7);
    OK(blitzdb_json_set(blitzdb_value_handle(frozen), NULL, 0, "$.array[8]", "80", 2, NULL));
    cr_assert_str_eq(apply(BLITZDB_JSON_TEXTS, "$.array[7,8]", NULL), "70 8");
    blitzdb_value_destroy(frozen);
}
