/* Tests which edits bzd_json_is_unchanged() sees through, and that it never overlooks a change. */
#include "collections/scope.h"
#include "json/unchanged.h"

#include "db_fixture.h"

#define OK(call) cr_assert_eq(call, BLITZDB_OK)

enum { COUNT = 4000, LONG_SIZE = 5000 };

/** The large members of the document. */
static const char *const names[] = {"array", "object", "string", "nested"};
static char text[1 << 18];
static struct bzd_json_common_ends ends[4]; /**< unchanged_after() sets these for each member. */

static void set(const char *path, const char *json) {
    OK(blitzdb_json_set(db, "doc", 3, path, json, strlen(json), NULL));
}

static const char *long_string(const char *end) {
    (void)sprintf(text, "\"%*s\"", LONG_SIZE, end);
    return text;
}

static void open_with_document(void) {
    fixture_open();
    set("$", "{\"counter\":0,\"nested\":{}}");
    for (int is_object = 0; is_object < 2; is_object++) {
        char *end = text;
        for (int i = 0; i < COUNT; i++)
            end += is_object ? sprintf(end, ",\"k%d\":1", i) : sprintf(end, ",%d", i);
        text[0] = is_object ? '{' : '[';
        (void)stpcpy(end, is_object ? "}" : "]");
        set(is_object ? "$.object" : "$.array", text);
        set(is_object ? "$.nested.object" : "$.nested.array", text);
    }
    set("$.array[3000]", text);
    set("$.string", long_string("a"));
}

TestSuite(json_unchanged, .init = open_with_document, .fini = fixture_close);

static blitzdb_value *freeze(struct bzd_json_node *root_out) {
    blitzdb_value *value;
    OK(blitzdb_value_freeze(db, "doc", 3, BLITZDB_TYPE_JSON, &value));
    bzd_json_root(blitzdb_value_handle(value)->scope->value->value.trees, root_out);
    return value;
}

/** Sets a path, or deletes it if `json` is NULL. Returns the initials of the members known to be unchanged.
 */
static const char *unchanged_after(const char *path, const char *json) {
    static char initials[5];
    char *end = initials;
    struct bzd_json_node roots[2], members[2];
    blitzdb_value *before = freeze(&roots[0]);
    if (json != NULL)
        set(path, json);
    else
        OK(blitzdb_json_del(db, "doc", 3, path, NULL));
    blitzdb_value *after = freeze(&roots[1]);
    for (size_t i = 0; i < 4; i++) {
        for (size_t version = 0; version < 2; version++)
            cr_assert(bzd_json_member(&roots[version], bzd_slice_of(names[i], strlen(names[i])),
                                      &members[version]));
        ends[i] = (struct bzd_json_common_ends){0, 0};
        if (bzd_json_is_unchanged(&roots[0], &members[0], &members[1], blitzdb_env_default(), &ends[i])) {
            cr_assert(bzd_json_equal(&members[0], &members[1]), "%s after an edit of %s", names[i], path);
            *end++ = names[i][0];
        }
    }
    *end = '\0';
    blitzdb_value_destroy(before);
    blitzdb_value_destroy(after);
    return initials;
}

Test(json_unchanged, recognizes_the_values_beside_an_edit) {
    cr_assert_str_eq(unchanged_after("$.counter", "1"), "aosn");
    cr_assert_str_eq(unchanged_after("$.added", long_string("b")), "aosn");
    cr_assert_str_eq(unchanged_after("$.array[2000]", "true"), "osn");
    cr_assert_str_eq(unchanged_after("$.array[-1]", NULL), "osn");
    cr_assert_str_eq(unchanged_after("$.object.added", "1"), "asn");
    cr_assert_str_eq(unchanged_after("$.nested.object.k7", NULL), "aos");
}

static void expect_ends(const char *path, const char *json, size_t head, size_t tail) {
    (void)unchanged_after(path, json);
    cr_assert(ends[0].head == head && ends[0].tail == tail, "%zu, %zu after %s", ends[0].head, ends[0].tail,
              path);
    for (size_t i = 1; i < 4; i++)
        cr_assert(ends[i].head == 0 && ends[i].tail == 0);
}

Test(json_unchanged, finds_the_common_ends_of_an_array) {
    expect_ends("$.array[2000]", "true", 2000, COUNT - 2001);
    expect_ends("$.array[5,3500]", "true", 5, COUNT - 3501);
    expect_ends("$.array[0]", NULL, 0, COUNT - 1);
    expect_ends("$.array[-1]", NULL, COUNT - 2, 0);
    expect_ends("$.array[2999].k9", "2", 0, 0); /* This element has a run of its own. */
    expect_ends("$.nested.array[7]", "2", 0, 0);
}

/* The rows of the name index change too, but they are not members. */
Test(json_unchanged, finds_the_common_ends_of_an_object) {
    (void)unchanged_after("$.object.k2000", NULL);
    cr_assert(ends[1].head == 2000 && ends[1].tail == COUNT - 2001);
    (void)unchanged_after("$.object.added", "1");
    cr_assert(ends[1].head == COUNT - 1 && ends[1].tail == 0);
}

Test(json_unchanged, notices_a_change_in_a_run_below_the_value) {
    cr_assert_null(strchr(unchanged_after("$.array[3000].k9", "2"), 'a'));
    cr_assert_null(strchr(unchanged_after("$.nested.array[0]", "2"), 'n'));
}

/* The string has the last run, whose number its replacement may get again. */
Test(json_unchanged, notices_a_replaced_run) {
    cr_assert_str_eq(unchanged_after("$.string", long_string("b")), "aon");
}

Test(json_unchanged, overlooks_no_change_at_any_position) {
    static const char *const parts[][2] = {
        {"array[", "]"}, {"object.k", ""}, {"nested.array[", "]"}, {"nested.*.k", ""}};
    for (int i = 0; i < 240; i++) {
        char path[64];
        (void)sprintf(path, "$.%s%d%s", parts[i % 4][0], i * 12, parts[i % 4][1]);
        const bool deletes = i % 3 == 0 || i % 4 == 3;
        cr_assert_not_null(strchr(unchanged_after(path, deletes      ? NULL
                                                        : i % 3 == 1 ? "null"
                                                                     : long_string("c")),
                                  's'),
                           "%s", path);
    }
}
