/* JSON paths: what they match, what is refused and where, and the limits of their work. */
#include <criterion/criterion.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>

#include "json/path_match.h"
#include "json/path_regex.h"
#include "json/text.h"

static const char store[] =
    "{\"name\":\"shop\",\"limit\":10,\"pattern\":\"^b\",\"tags\":[0,1,2,3,4,5],\"items\":["
    "{\"name\":\"ant\",\"price\":8.5,\"sale\":true,\"size\":[1,2]},"
    "{\"name\":\"bee\",\"price\":10,\"sale\":false,\"size\":[3]},"
    "{\"name\":\"Cow\",\"price\":25,\"note\":null,\"size\":[1,2]}]}";

/* The allocations of paths are counted, and fail after `allocations_left`. */
static int allocations_left = -1, blocks;

static void *counted_alloc(void *user, size_t size) {
    (void)user;
    if (allocations_left == 0)
        return NULL;
    allocations_left--;
    blocks++;
    return malloc(size);
}

static void counted_free(void *user, void *memory) {
    (void)user;
    blocks--;
    free(memory);
}

static const blitzdb_env counted = {.alloc = counted_alloc, .free = counted_free};

static struct bzd_slice slice(const char *text) {
    return bzd_slice_of(text, strlen(text));
}

static blitzdb_status print_match(void *text, const struct bzd_json_match *match) {
    cr_assert_eq(bzd_buffer_append(text, " ", 1), BLITZDB_OK);
    if (match->is_missing)
        return bzd_buffer_append(text, match->name.data, match->name.size);
    return bzd_json_print(&match->value, NULL, 0, text);
}

static blitzdb_status print_location(void *text, const struct bzd_json_match *match) {
    if (match->parent == NULL)
        return bzd_buffer_append(text, " $", 2);
    cr_assert_eq(print_location(text, match->parent), BLITZDB_OK);
    char step[32];
    int size = match->parent->value.kind == BLITZDB_JSON_ARRAY
                   ? sprintf(step, "[%zu]", match->index)
                   : sprintf(step, ".%.*s", (int)match->name.size, (const char *)match->name.data);
    return bzd_buffer_append(text, step, (size_t)size);
}

static blitzdb_status ignore(void *text, const struct bzd_json_match *match) {
    (void)text, (void)match;
    return BLITZDB_OK;
}

/** Returns what `visit` has printed, or the text of the status of a failure. */
static const char *evaluate(const char *json, const char *path_text, unsigned flags,
                            bzd_json_match_fn visit) {
    static char result[1024];
    struct bzd_buffer packed, text;
    struct bzd_json_node root;
    struct bzd_json_path path;
    unsigned depth;
    bzd_buffer_init(&packed, blitzdb_env_default());
    bzd_buffer_init(&text, blitzdb_env_default());
    cr_assert_eq(bzd_json_pack(slice(json), &packed, &depth, NULL), BLITZDB_OK);
    bzd_json_of_packed(bzd_slice_of(packed.data, packed.size), &root);
    cr_assert_eq(bzd_json_path_init(&path, &counted, slice(path_text), NULL), BLITZDB_OK, "%s", path_text);

    blitzdb_status status = bzd_json_path_evaluate(&path, &root, flags, visit, &text);
    snprintf(result, sizeof result, "%.*s", text.size > 0 ? (int)text.size - 1 : 0,
             text.size > 0 ? (char *)text.data + 1 : "");
    if (visit == print_match && flags == 0) {
        size_t size = text.size;
        cr_assert_eq(bzd_json_path_first(&path, &root, &root), size > 0 ? BLITZDB_OK : BLITZDB_NOT_FOUND);
        cr_assert(size == 0 || bzd_json_print(&root, NULL, 0, &text) == BLITZDB_OK);
        cr_assert(size == 0 || memcmp(text.data + 1, text.data + size, text.size - size) == 0, "%s",
                  path_text);
    }
    bzd_json_path_deinit(&path);
    bzd_buffer_deinit(&packed);
    bzd_buffer_deinit(&text);
    cr_assert_eq(blocks, 0);
    return status == BLITZDB_OK ? result : blitzdb_status_text(status);
}

/** Checks pairs of a path and its matches. The list ends with NULL. */
static void check(const char *json, const char *const pairs[]) {
    for (; *pairs != NULL; pairs += 2) {
        const char *found = evaluate(json, pairs[0], 0, print_match);
        cr_expect_str_eq(found, pairs[1], "%s matches <%s>, not <%s>", pairs[0], found, pairs[1]);
    }
}

#define CHECK(json, ...) check(json, (const char *const[]){__VA_ARGS__, NULL})

/** Returns `count` copies of `part` between two texts. */
static const char *repeated(const char *head, const char *part, int count, const char *tail) {
    static char texts[4][20000];
    static unsigned next;
    char *text = texts[next++ % 4], *end = stpcpy(text, head);
    while (count-- > 0)
        end = stpcpy(end, part);
    strcpy(end, tail);
    return text;
}

/* clang-format off */

/* Both syntaxes select members and elements, and a step that does not apply matches nothing. */
Test(json_path, names_and_indexes) {
    CHECK("7", "$", "7", ".", "7", "$.a", "", "$[0]", "", "$[-1]", "", "$.*", "", "$..*", "");
    CHECK(store, "$.limit", "10", ".limit", "10", "limit", "10", "['limit']", "10", "$.[\"limit\"]", "10",
          "items[1].size[0]", "3", "$[ 'tags' ][ -2 ]", "4", "$.tags[-6]", "0", "$.tags[-7]", "",
          "$.tags[6]", "", "$.tags[99999999999999999999]", "", "$.tags.0", "", "$[0]", "", "$.name[-1]", "");
}

/* Unusual names need no quotes unless they contain punctuation of the syntax. */
Test(json_path, unusual_names) {
    CHECK("{\"$a\":1,\"größe\":2,\"a-b:c@d\":3,\"a.b\":4,\"\\\\\":5,\"'\\\"\":6,\"\":7,\"0\":8,\"\\\\n\":9}",
          "$a", "1", "$.$a", "1", "$.größe", "2", "a-b:c@d", "3", "$['a.b']", "4", "$['\\\\']", "5",
          "$['\\'\"',\"'\\\"\"]", "6 6", "$['']", "7", "$.0", "8", "$['\\n']", "9");
}

/* Slices are cut to the array, and a union keeps its own order and its repeats. */
Test(json_path, slices_and_unions) {
    CHECK(store, "$.tags[*]", "0 1 2 3 4 5", "$.tags[:]", "0 1 2 3 4 5", "$.tags[1:3]", "1 2",
          "$.tags[-2:]", "4 5",
          "$.tags[:-4]", "0 1", "$.tags[::2]", "0 2 4", "$.tags[1:5:3]", "1 4", "$.tags[-99:99:5]", "0 5",
          "$.tags[:4:2]", "0 2", "$.tags[0:0]", "", "$.tags[-99:-98]", "",
          "$.tags[3:1]", "", "$.tags[9:]", "", "$[:]", "", "$.tags[5,0,0,9,-1]", "5 0 0 5",
          "$.tags[0,4:]", "0 4 5",
          "$['limit','none','name']", "10 \"shop\"", "$.items[0,2].size[1,0]", "2 1 2 1");
}

/* Recursive descent takes the children of a value before its deeper descendants. */
Test(json_path, descent) {
    CHECK("{\"x\":{\"a\":1,\"y\":[{\"a\":2}]},\"a\":{\"a\":3}}", "$..a", "{\"a\":3} 1 2 3", "..y[0].a", "2",
          "$..[0]", "{\"a\":2}", "$.x..*", "1 [{\"a\":2}] {\"a\":2} 2", "$..x..a", "1 2");
}

/* Filters compare values of the same kind, and all numbers with each other. */
Test(json_path, filters) {
    CHECK(store, "$.items[?(@.price<10)].price", "8.5", "$.items[?@.price <= 10.0].price", "8.5 10",
          "$.items[?(@.price>$.limit)].price", "25", "$.items[?(1e1>=@.price)].price", "8.5 10",
          "$.items[?(@.name=='bee')].price", "10", "$.items[?(@.name>\"b\")].price", "10",
          "$.items[?(@.price=='10')]", "", "$.items[?(@.sale==true)].price", "8.5",
          "$.items[?(@.sale!=true)].price", "10 25", "$.items[?(@.note==null)].price", "25",
          "$.items[?(@.sale)].price", "8.5 10", "$.items[?(!@.sale)].price", "25",
          "$.items[?(@.size==$.items[0].size)].price", "8.5 25", "$.items[?(@.size[*]>2)].price", "10",
          "$.items[?(@.size[?(@==3)])].price", "10", "$.tags[?(@>-1&&@<2)]", "0 1", "$.limit[?(@>1)]", "10",
          "$.tags[?(@==0||@>2&&@<4)]", "0 3", "$.tags[?((@==0||@>2)&&@!=4)]", "0 3 5", "$.tags[?!(@<5)]", "5",
          "$[?(@==10)]", "10", "$..[?(@==3)]", "3 3", "$.items[?(@.name=~'(?i)^c')].price", "25",
          "$.items[?(@.name=~$.pattern)].price", "10", "$.items[?(@.price=~'1')]", "");
    CHECK("[9007199254740993,9007199254740992,18446744073709551615,-1]",
          "$[?(@==9007199254740993)]", "9007199254740993",
          "$[?(@>9223372036854775807)]", "18446744073709551615", "$[?(@==-1)]", "-1",
          "$[?(@==18446744073709551614)]", "", "$[?(@>18446744073709551614)]", "18446744073709551615");
}

/* A malformed path is refused with the offset of its first wrong byte. */
Test(json_path, refusals) {
    const struct { const char *text; size_t offset; } cases[] = {
        {"", 0}, {"$.", 2}, {"$..", 3}, {"$...a", 3}, {"$.a b", 4}, {"$.a]", 3}, {"$[", 2}, {"$[]", 2},
        {"$[a]", 2},
        {"$[1", 3}, {"$[1,]", 4}, {"$['a]", 2}, {"$['a\\']", 2}, {"$[::0]", 5}, {"$[::-1]", 6}, {"$[?]", 3},
        {"$[?(@.a]", 7}, {"$[?(@.a=1)]", 7}, {"$[?(@.a==)]", 9}, {"$[?(@&&)]", 7}, {"$[?(1)]", 5},
        {"$[?(@<1e999)]", 6}, {"$[?(@=~'(')]", 7}, {"$[?(@=~'\\p{L}')]", 7},
        {repeated("$", ".a", 257, ""), 513}, {repeated("$.", "a", 16383, ""), 16384},
        {repeated("$[?", "(", 5000, ""), 19}, {repeated("$", "[?@", 5000, ""), 51}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bzd_json_path path;
        blitzdb_json_error error;
        cr_assert_eq(bzd_json_path_init(&path, &counted, slice(cases[i].text), &error), BLITZDB_INVALID,
                     "%zu", i);
        cr_expect_eq(error.offset, cases[i].offset, "case %zu: %s at %zu", i, error.message, error.offset);
        cr_assert_eq(blocks, 0);
    }
}

/* clang-format on */

/* A match knows its ancestors, and a definite path can report that only its last name is missing. */
Test(json_path, locations) {
    cr_assert_str_eq(evaluate(store, "$.items[-1,0]..[1]", 0, print_location),
                     "$.items[2].size[1] $.items[0].size[1]");
    cr_assert_str_eq(evaluate(store, "$.items[1].new", BZD_JSON_PATH_MISSING, print_location),
                     "$.items[1].new");
    const char *const others[] = {"$.new.new", "$.tags.new", "$.limit.new",
                                  "$.tags[6]", "$..new",     "$.items[*].new"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        cr_assert_str_eq(evaluate(store, others[i], BZD_JSON_PATH_MISSING, print_match), "");
}

/* A plain path needs no memory, and any other frees what it took when an allocation fails. */
Test(json_path, allocations) {
    allocations_left = 0;
    cr_assert_str_eq(evaluate(store, "$.items[1]['size'][0].a.b.c.d", 0, print_match), "");
    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (int allowed = 0; status != BLITZDB_OK; allowed++) {
        struct bzd_json_path path;
        allocations_left = allowed;
        status = bzd_json_path_init(&path, &counted, slice(repeated("$", "[?@['\\'',1]<2]", 20, "")), NULL);
        cr_assert(status == BLITZDB_NO_MEMORY || (status == BLITZDB_OK && allowed > 2));
        bzd_json_path_deinit(&path);
        cr_assert_eq(blocks, 0);
    }
}

/* Paths whose work is exponential are stopped, but the longest linear ones finish on the deepest document. */
Test(json_path, work_is_bounded) {
    char deep[300];
    strcpy(deep, repeated(repeated("", "[", 128, "1"), "]", 128, ""));
    const char *too_large = blitzdb_status_text(BLITZDB_TOO_LARGE);
    cr_assert_str_eq(evaluate(deep, repeated("$", "..*", 8, ""), 0, ignore), too_large);
    cr_assert_str_eq(evaluate(deep, repeated("$", "[0,0]", 100, ".a"), 0, ignore), too_large);
    cr_assert_str_eq(evaluate(deep, repeated(repeated("$", "..[?$", 16, ".a"), "]", 16, ""), 0, ignore),
                     too_large);
    cr_assert_str_eq(evaluate(deep, "$..*..*", 0, ignore), "");
    cr_assert_str_eq(evaluate(deep, repeated("$..[0]", "[?@==1]", 255, ""), 0, print_match), "1 1");
}

/* A comparison of two containers is charged for each pair of children. */
Test(json_path, comparisons_are_bounded) {
    cr_assert_str_eq(evaluate(repeated("[1", ",1", 1399, "]"), "$[?($==$)]", 0, ignore),
                     blitzdb_status_text(BLITZDB_TOO_LARGE));
}

/* Callers keep every match in memory, so a union cannot multiply the values of a document without limit. */
Test(json_path, matches_are_bounded) {
    const char *ones = repeated("[1", ",1", 8999, "]");
    cr_assert_str_eq(evaluate(ones, repeated("$[:", ",:", 7, "]"), 0, ignore), "");
    cr_assert_str_eq(evaluate(ones, repeated("$[:", ",:", 8, "]"), 0, ignore),
                     blitzdb_status_text(BLITZDB_TOO_LARGE));
}

static blitzdb_status search(const char *pattern, const char *text) {
    int64_t work = 1000000;
    blitzdb_status status = bzd_json_regex_search(slice(pattern), slice(text), &work);
    cr_assert_geq(work, 0);
    return status;
}

/* These constructs are not in POSIX. Each row has a pattern, a text with a match, and a text without one. */
Test(json_regex, extensions) {
    const char *const rows[][3] = {{"^\\d+\\s\\w\\W$", "12\t_-", "12 ab"},
                                   {"^[^\\d\\]-]\\D\\S$", "aaa", "]aa"},
                                   {"\\bab\\B", "-abc", "ab c"},
                                   {"(?i)^größE[а-я]$", "GRÖßeЖ", "grosse"},
                                   {"(?i:a)b", "Ab", "AB"},
                                   {"((?i)a)b(?:c)", "Abc", "ABc"},
                                   {"^.$", "€", "\n"},
                                   {"^a+?\\.\\n", "aa.\n", "aax\n"},
                                   {"(?i)[^a]", "b", "A"},
                                   {"^(|a)()*$", "", "b"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        cr_expect_eq(search(rows[i][0], rows[i][1]), BLITZDB_OK, "%s", rows[i][0]);
        cr_expect_eq(search(rows[i][0], rows[i][2]), BLITZDB_NOT_FOUND, "%s", rows[i][0]);
    }
    const char *const invalid[] = {
        "(",           ")",   "[",     "[]",          "[b-a]",          "[a-\\d]",
        "[[:alpha:]]", "*",   "a**",   "a{",          "a{,1}",          "a{2,1}",
        "\\",          "\\1", "(?=a)", "(a{99}){99}", "a{99999999999}", repeated("", "(", 999, "")};
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        cr_expect_eq(search(invalid[i], ""), BLITZDB_INVALID, "%s", invalid[i]);
}

/* A pattern that makes a backtracking matcher take exponential time stays within a linear budget. */
Test(json_regex, is_linear) {
    cr_assert_eq(search("^(a+)+(a|aa)*$", repeated("", "a", 10000, "b")), BLITZDB_NOT_FOUND);
}

static unsigned pick(unsigned count) {
    static uint32_t state = 1;
    state = state * 1103515245 + 12345;
    return (state >> 16) % count;
}

static char *random_pattern(char *at, int nesting) {
    static const char *const atoms[] = {"a", "b", "c", ".", "[ab]", "[^a]", "[b-c]"};
    static const char *const quantifiers[] = {"",    "",      "",      "*",    "+",  "?",
                                              "{2}", "{0,2}", "{1,3}", "{2,}", "{0}"};
    for (unsigned left = 1 + pick(3); left > 0; left--) {
        if (nesting > 0 && pick(3) == 0)
            at = stpcpy(random_pattern(stpcpy(at, "("), nesting - 1), ")");
        else
            at = stpcpy(at, atoms[pick(7)]);
        at = stpcpy(stpcpy(at, quantifiers[pick(11)]), left > 1 && pick(3) == 0 ? "|" : "");
    }
    return at;
}

/* Random patterns give the same answers as the C library's matcher. */
Test(json_regex, agrees_with_posix) {
    for (int round = 0; round < 1000; round++) {
        char pattern[1024];
        regex_t compiled;
        strcpy(random_pattern(stpcpy(pattern, pick(4) > 0 ? "^" : ""), 2), pick(4) > 0 ? "$" : "");
        cr_assert_eq(regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB), 0);
        for (int i = 0; i < 10; i++) {
            char text[8] = "";
            for (unsigned at = 0, size = pick(8); at < size; at++)
                text[at] = (char)('a' + pick(3));
            if (search(pattern, text) !=
                (regexec(&compiled, text, 0, NULL, 0) == 0 ? BLITZDB_OK : BLITZDB_NOT_FOUND))
                cr_assert_fail("%s on %s", pattern, text);
        }
        regfree(&compiled);
    }
}
