/*
 * Edits in a large array of an indexed JSON document: the index stays right, and an edit reads only the
 * elements that it changes. The linker redirects bzd_json_next() to this file, which counts the calls.
 */
#include "json/node.h" /* before the fixture, whose `db` its parameters would shadow */

#include "query_rows.h"

enum { COUNT = 2000, VALUES = 3000, FEW_READS = 100 };

static size_t read_count;

bool real_next(struct bzd_json_children *children, struct bzd_slice *name_out,
               struct bzd_json_node *out) __asm__("__real_bzd_json_next");
bool counting_next(struct bzd_json_children *children, struct bzd_slice *name_out,
                   struct bzd_json_node *out) __asm__("__wrap_bzd_json_next");

bool counting_next(struct bzd_json_children *children, struct bzd_slice *name_out,
                   struct bzd_json_node *out) {
    read_count++;
    return real_next(children, name_out, out);
}

static const blitzdb_field fields[] = {{"member", BLITZDB_FIELD_NUMBER, .source = "$.items[*].n"},
                                       {"element", BLITZDB_FIELD_NUMBER, .source = "$.numbers"},
                                       {"text", BLITZDB_FIELD_TEXT, .source = "$.items[*].text"},
                                       {"slice", BLITZDB_FIELD_NUMBER, .source = "$.items[-3:].n"}};

/** Both arrays of the document "a" have these numbers. */
static int model[2 * COUNT];
static int model_count;

static void declare(size_t field_count) {
    const blitzdb_index index = {sizeof index,      "i",
                                 BLITZDB_TYPE_JSON, BLITZDB_INDEX_REPLACE,
                                 .fields = fields,  .field_count = field_count};
    OK(blitzdb_index_create(db, &index, NULL));
}

static void update(uint32_t operation, const char *path, int start, const char *json) {
    const blitzdb_element value = {.data = json, .size = json != NULL ? strlen(json) : 0};
    const blitzdb_json_request request = {
        sizeof request,        operation,        .path = path,  .path_size = strlen(path),
        .count = json != NULL, .values = &value, .start = start};
    OK(blitzdb_json_update(db, "a", 1, &request, NULL, NULL, NULL));
}

/** Inserts a number into both arrays. A large element gets a run of its own (json/format.h). */
static void insert(int at, int number, bool is_large) {
    char json[4200];
    (void)sprintf(json, "{\"n\":%d,\"text\":\"w%d\",\"other\":\"%*s\"}", number, number, is_large ? 4000 : 0,
                  "");
    update(BLITZDB_JSON_INSERT, "$.items", at, json);
    (void)sprintf(json, "%d", number);
    update(BLITZDB_JSON_INSERT, "$.numbers", at, json);
    memmove(model + at + 1, model + at, (size_t)(model_count++ - at) * sizeof *model);
    model[at] = number;
}

static void erase(int at) {
    update(BLITZDB_JSON_POP, "$.items", at, NULL);
    update(BLITZDB_JSON_POP, "$.numbers", at, NULL);
    memmove(model + at, model + at + 1, (size_t)(--model_count - at) * sizeof *model);
}

/** `format` is a path with a place for the index `at`. */
static void set(const char *format, int at, const char *json) {
    char path[32];
    (void)sprintf(path, format, at);
    update(BLITZDB_JSON_SET, path, 0, json);
}

static void replace(int at, int number) {
    char json[16];
    (void)sprintf(json, "%d", number);
    set("$.items[%d].n", at, json);
    set("$.numbers[%d]", at, json);
    (void)sprintf(json, "\"w%d\"", number);
    set("$.items[%d].text", at, json);
    model[at] = number;
}

static void open_with_document(void) {
    fixture_open();
    update(BLITZDB_JSON_SET, "$", 0, "{\"items\":[],\"numbers\":[]}");
    while (model_count < COUNT)
        insert(model_count, model_count * 7 % (COUNT - 200), false);
}

TestSuite(json_arrays, .init = open_with_document, .fini = fixture_close, .timeout = 120);

static void check_number(int number) {
    char word[16];
    int last = model_count - 1;
    while (last >= 0 && model[last] != number)
        last--;
    const char *expected = last >= 0 ? "a" : "";
    (void)sprintf(word, "w%d", number);
    cr_assert_str_eq(keys_where(between("member", number, number)), expected, "%d", number);
    cr_assert_str_eq(keys_where(between("element", number, number)), expected, "%d", number);
    cr_assert_str_eq(keys_with("text", word), expected, "%d", number);
    cr_assert_str_eq(keys_where(between("slice", number, number)), last >= model_count - 3 ? "a" : "", "%d",
                     number);
}

/* Some numbers occur twice, so a removal must not always remove the number from the index. */
Test(json_arrays, the_index_follows_edits_anywhere) {
    declare(LENGTH(fields));
    for (int i = 0; i < 120; i++) {
        const int at = i % 5 == 0 ? model_count - 1 - i % 4 : i % 5 == 1 ? i % 2 : i * 617 % model_count;
        const int before = model[at], number = i * 37 % VALUES, third_last = model[model_count - 3];
        if (i % 3 == 0)
            insert(at + i % 2, number, i % 7 < 3);
        else if (i % 3 == 1)
            replace(at, number);
        else
            erase(at);
        check_number(before);
        check_number(number);
        check_number(third_last);
    }
    for (int number = 0; number < VALUES; number++)
        check_number(number);
}

Test(json_arrays, an_insertion_reads_only_the_new_element) {
    declare(3);
    read_count = 0;

    insert(COUNT, VALUES + 1, false);
    insert(COUNT / 2, VALUES + 2, false);
    insert(0, VALUES + 3, false);

    cr_assert_lt(read_count, FEW_READS);
    for (int number = VALUES + 1; number <= VALUES + 3; number++) {
        cr_assert_str_eq(keys_where(between("member", number, number)), "a");
        cr_assert_str_eq(keys_where(between("element", number, number)), "a");
    }
    cr_assert_str_eq(keys_with("text", "w3002"), "a");
}

Test(json_arrays, a_change_beside_the_indexed_members_reads_only_its_element) {
    declare(3);
    read_count = 0;

    set("$.items[%d].other", COUNT / 2, "true");

    cr_assert_lt(read_count, FEW_READS);
}

/* These words occur once, so the document's highest frequency stays 2. */
Test(json_arrays, a_removed_text_is_the_only_one_read) {
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_JSON, .fields = &fields[2],
                                 .field_count = 1};
    OK(blitzdb_index_create(db, &index, NULL));
    read_count = 0;

    replace(1000, VALUES);
    erase(1001);

    cr_assert_lt(read_count, FEW_READS);
    cr_assert_str_eq(keys_with("text", "w3000"), "a");
    cr_assert_str_eq(keys_with("text", "w1600"), "");
    cr_assert_str_eq(keys_with("text", "w1607"), "");
}

/* The last number also occurs among the first 200. */
Test(json_arrays, a_removal_reads_only_up_to_an_equal_value) {
    const int number = model[COUNT - 1];
    declare(2);
    read_count = 0;

    erase(COUNT - 1);

    cr_assert_lt(read_count, COUNT / 2);
    cr_assert_str_eq(keys_where(between("element", number, number)), "a");
}

/* The index lists up to 32 removed values. Some of the removed numbers also occur elsewhere. */
Test(json_arrays, the_index_follows_the_removal_of_many_elements) {
    declare(LENGTH(fields));
    for (int count = 31; count <= 37; count++) {
        char path[32];
        model_count -= count;
        (void)sprintf(path, "$.*[%d:]", model_count);
        update(BLITZDB_JSON_DELETE, path, 0, NULL);
        for (int i = 0; i < count; i++)
            check_number(model[model_count + i]);
    }
}

static void copy_info(void *user, const blitzdb_index_info *info) {
    *(blitzdb_index_info *)user = *info;
}

/** Describes the inverted index by the scores of some words and by its number of postings. */
static void describe_texts(char *text_out) {
    static const char *const words[] = {"often", "rare", "both", "w7"};
    const blitzdb_column score = {NULL, BLITZDB_COLUMN_SCORE, -1};
    blitzdb_index_info info;
    for (size_t i = 0; i < 2 * LENGTH(words); i++) {
        const blitzdb_filter filter =
            blitzdb_filter_equal(i < 6 ? "text" : "other", blitzdb_datum_text(words[i / 2]));
        text_out = stpcpy(
            text_out,
            rows_of(db, (blitzdb_query){.filter = &filter,
                                        .columns = &score,
                                        .column_count = 1,
                                        .scorer = i % 2 == 0 ? BLITZDB_SCORER_BM25 : BLITZDB_SCORER_TFIDF}));
    }
    OK(blitzdb_index_describe(db, "i", copy_info, &info));
    (void)sprintf(text_out, " %llu", (unsigned long long)info.entries);
}

/* The frequency of "often" passes its limit in both directions while that of "also" stays capped. The words
 * "both" and "w7" appear in a second field.
 */
Test(json_arrays, edited_texts_are_ranked_as_in_a_new_index) {
    const blitzdb_field texts[] = {fields[2], {"other", BLITZDB_FIELD_TEXT, .source = "$.items[*].other"}};
    const blitzdb_index index = {
        sizeof index, "i", BLITZDB_TYPE_JSON, BLITZDB_INDEX_REPLACE, .fields = texts, .field_count = 2};
    static const char small[] = "{\"items\":[{\"text\":\"often rare\"}]}";
    char updated[512], rebuilt[512];
    OK(blitzdb_json_set(db, "b", 1, NULL, small, sizeof small - 1, NULL));
    OK(blitzdb_index_create(db, &index, NULL));

    update(BLITZDB_JSON_APPEND, "$.items", 0, "{\"other\":\"both w7\"}");
    for (int round = 0; round < 4; round++) {
        for (int i = 0; i < 100; i++)
            if (round == 2)
                set("$.items[%d].text", i * 17, "\"also also\"");
            else if (round == 3)
                update(BLITZDB_JSON_POP, "$.items", (99 - i) * 17, NULL);
            else
                update(BLITZDB_JSON_INSERT, "$.items", i * 17,
                       i % 40 == 0 ? "{\"text\":\"rare both\",\"other\":\"w7\"}"
                                   : "{\"text\":\"often often also also\"}");
        describe_texts(updated);
        OK(blitzdb_index_create(db, &index, NULL));
        describe_texts(rebuilt);
        cr_assert_str_eq(updated, rebuilt);
        cr_assert_not_null(strstr(rebuilt, "a:"), "%s", rebuilt);
    }
}

/* The planner counts by rank as long as it believes that each document has one value. */
Test(json_arrays, a_second_value_far_from_the_first_counts_the_document_once) {
    update(BLITZDB_JSON_DELETE, "$.items[1:].n", 0, NULL);
    declare(1);

    set("$.items[%d].n", COUNT / 2, "5");

    cr_assert_str_eq(keys_where(between("member", 0, 10)), "a");
}

static void declare_one(blitzdb_field field) {
    const blitzdb_index index = {
        sizeof index, "i", BLITZDB_TYPE_JSON, BLITZDB_INDEX_REPLACE, .fields = &field, .field_count = 1};
    OK(blitzdb_index_create(db, &index, NULL));
    read_count = 0;
}

Test(json_arrays, a_change_of_the_expiry_reads_no_elements) {
    const blitzdb_field descent = {"member", BLITZDB_FIELD_NUMBER, .source = "$..n"};
    for (int i = 0; i < 2; i++) {
        declare_one(i == 0 ? fields[0] : descent);

        OK(blitzdb_expire(db, "a", 1, 1000000));
        OK(blitzdb_persist(db, "a", 1));

        cr_assert_lt(read_count, FEW_READS);
        cr_assert_str_eq(keys_where(between("member", 7, 7)), "a");
    }
}

Test(json_arrays, a_late_large_element_of_another_array_is_not_mistaken_for_the_indexed_one) {
    insert(100, 1, true);
    declare_one(fields[1]);

    set("$.items[%d].other", 100, "true");

    cr_assert_lt(read_count, COUNT);
}

static void set_word(int member, int word) {
    char json[16];
    (void)sprintf(json, "\"w%d\"", word);
    set("$.o.m%d", member, json);
}

Test(json_arrays, an_edit_of_a_large_object_reads_only_the_changed_member) {
    update(BLITZDB_JSON_SET, "$.o", 0, "{}");
    for (int i = 0; i < COUNT; i++)
        set_word(i, i);
    declare_one((blitzdb_field){"text", BLITZDB_FIELD_TEXT, .source = "$.o.*"});

    set_word(1000, 3000);
    set_word(COUNT, 3001);
    update(BLITZDB_JSON_DELETE, "$.o.m500", 0, NULL);

    cr_assert_lt(read_count, COUNT / 2);
    for (int i = 0; i < 3002; i++) {
        char word[16];
        (void)sprintf(word, "w%d", i);
        cr_assert_str_eq(keys_with("text", word),
                         i >= 3000 || (i < COUNT && i != 500 && i != 1000) ? "a" : "");
    }

    /* The members of an object are not values of a path that ends at the object. */
    declare_one((blitzdb_field){"text", BLITZDB_FIELD_TEXT, .source = "$.o"});
    set_word(1500, 3002);
    cr_assert_lt(read_count, FEW_READS);
    cr_assert_str_eq(keys_with("text", "w3002"), "");
}
