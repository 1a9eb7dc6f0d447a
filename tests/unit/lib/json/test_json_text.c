/* Tests the parser and the printer: round trips, numbers, errors and events. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "rng.h"
#include "json/number_text.h"
#include "json/text.h"

TestSuite(json_text, .timeout = 300);

/** Returns the text that a text becomes when it is packed and printed; valid until the next call. */
static const char *printed(const char *text, const struct bzd_json_style *style) {
    static char result[1 << 17];
    struct bzd_buffer packed = {.env = blitzdb_env_default()}, out = packed;
    struct bzd_json_node node;
    cr_assert_eq(bzd_json_pack(bzd_slice_of(text, strlen(text)), &packed, NULL, NULL), BLITZDB_OK, "%s",
                 text);
    bzd_json_of_packed(bzd_slice_of(packed.data, packed.size), &node);
    cr_assert_eq(bzd_json_print(&node, style, 0, &out), BLITZDB_OK);
    (void)snprintf(result, sizeof result, "%.*s", (int)out.size, out.data);
    bzd_buffer_deinit(&packed);
    bzd_buffer_deinit(&out);
    return result;
}

Test(json_text, compact_texts_come_back_unchanged) {
    const char *texts[] = {
        "null",
        "[true,false]",
        "\"\"",
        "{\"\":{},\"z\":[],\"a\":[[1],{\"b\":null}]}",
        "[0,31,32,-1,32767,32768,-32768,-32769,2147483647,2147483648,-2147483648,-2147483649]",
        "[9223372036854775807,-9223372036854775808,9223372036854775808,18446744073709551615]",
        "[1,1.0,0.0,-0.0,0.1,0.5,1e16,1000000000000000.0,0.00001,1.5e-6]",
        "[5e-324,1.7976931348623157e308]",
        "\"\\\"\\\\\\b\\f\\n\\r\\t\\u0000\\u001f/\x7f \xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80 end\""};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        cr_assert_str_eq(printed(texts[i], NULL), texts[i]);
}

Test(json_text, other_texts_are_normalized) {
    cr_assert_str_eq(printed(" {\r\n\t\"a\" : [ 1 , 2 ] , \"b\" : { } } ", NULL), "{\"a\":[1,2],\"b\":{}}");
    cr_assert_str_eq(printed("[1E2,1.50,-0,1e-999,18446744073709551616,-9223372036854775809]", NULL),
                     "[100.0,1.5,-0.0,0.0,1.8446744073709552e19,-9.223372036854776e18]");
    cr_assert_str_eq(printed("\"\\/\\u0041\\u00E9\\u20ac\\ud83d\\ude00\"", NULL),
                     "\"/A\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\"");
}

Test(json_text, strings_and_containers_of_every_size_class_come_back) {
    static char text[70000];
    const int sizes[] = {15, 16, 29, 30, 31, 32, 33, 127, 128, 65531, 65532, 65533, 65535, 65536};
    for (size_t i = 0; i < 2 * sizeof sizes / sizeof *sizes; i++) {
        (void)snprintf(text, sizeof text, "[\"%0*d%s\"]", sizes[i / 2], 7, i % 2 == 0 ? "" : "\\n");
        cr_assert_str_eq(printed(text, NULL), text);
    }
}

Test(json_text, a_repeated_name_keeps_its_first_position_and_its_last_value) {
    static char text[8000], expected[8000];
    cr_assert_str_eq(printed("{\"a\":1,\"b\":{\"a\":2},\"\\u0061\":[3],\"c\":4,\"a\":5,\"b\":6}", NULL),
                     "{\"a\":5,\"b\":6,\"c\":4}");

    int size = 0, expected_size = 0;
    for (int i = 0; i < 400; i++) {
        size += sprintf(text + size, "%c\"%d\":%d", i == 0 ? '{' : ',', i % 200, i);
        if (i < 200)
            expected_size += sprintf(expected + expected_size, "%c\"%d\":%d", i == 0 ? '{' : ',', i, i + 200);
    }
    text[size] = expected[expected_size] = '}';
    cr_assert_str_eq(printed(text, NULL), expected);
}

/* Members with a short name and a simple value take a fast path if enough text follows them. */
Test(json_text, simple_members_are_parsed_like_all_others) {
    const char *members[] = {"\"a\":\"1\",", "\"a\": \"1\", ", "\"a\" :\"1\" ,\n", "\"a\":\"0\",\"a\":\"1\",",
                             "\"\\u0061\":\"\\u0031\","};
    const char *wrong[] = {"\"a\":\"1\",,", "\"a\",\"1\",",    "\"a\":\"1\"",  "a\":\"1\",",
                           "\"a\":1\",",    "\"a\":\"\xff\",", "\"\t\":\"1\","};
    char text[400], expected[400];
    for (int size = 1; size < 140; size++) {
        (void)sprintf(expected, "{\"a\":\"1\",\"b\":\"%0*d\",\"%0*d\":\"\"}", size, 0, 141 - size, 0);
        for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
            (void)sprintf(text, "{%s%s", members[i], expected + 9);
            cr_assert_str_eq(printed(text, NULL), expected);
        }
    }
    struct bzd_buffer packed = {.env = blitzdb_env_default()};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        const size_t size = (size_t)sprintf(text, "{%s%s", wrong[i], expected + 9);
        cr_assert_eq(bzd_json_pack(bzd_slice_of(text, size), &packed, NULL, NULL), BLITZDB_INVALID, "%s",
                     wrong[i]);
    }
    bzd_buffer_deinit(&packed);
}

/** Packs a copy that ends with its block, and returns the status. */
static blitzdb_status pack_exactly(const char *text, size_t size, struct bzd_buffer *packed,
                                   blitzdb_json_error *error_out) {
    char *copy = memcpy(malloc(size), text, size);
    const blitzdb_status status = bzd_json_pack(bzd_slice_of(copy, size), packed, NULL, error_out);
    free(copy);
    return status;
}

Test(json_text, the_fast_path_agrees_with_the_general_code_at_every_distance_from_the_end) {
    const char *values[] = {"0",
                            "31",
                            "32",
                            "32767",
                            "32768",
                            "2147483647",
                            "2147483648",
                            "999999999999999999",
                            "9999999999999999999",
                            "-5",
                            "12.5",
                            "12e1",
                            "12E1",
                            "012",
                            "12x",
                            "12 ",
                            "",
                            "\"\"",
                            "\"a\\n\"",
                            "\"a\"b",
                            "\"\x01\"",
                            "[1]",
                            "\"%0127d\"",
                            "\"%0128d\""};
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        char value[200], text[500];
        if (strchr(values[i], '%') != NULL)
            (void)sprintf(value, "\"%0*d\"", atoi(values[i] + 2), 1);
        else
            (void)sprintf(value, "%s", values[i]);
        for (int blanks = 0; blanks < 80; blanks++) {
            const size_t size = (size_t)sprintf(text, "{\"a\":%s,\n \"b\": %s}%*s", value, value, blanks, "");
            struct bzd_buffer packed = {.env = blitzdb_env_default()}, alone = packed;
            blitzdb_json_error error = {0}, expected = {0};
            struct bzd_json_node object, member;
            const blitzdb_status status = pack_exactly(text, size, &packed, &error);
            cr_assert_eq(status, blitzdb_json_parse(text, size, NULL, NULL, NULL, &expected), "%s", text);
            cr_assert(error.problem == expected.problem && error.offset == expected.offset, "%s", text);
            for (const char *name = "ab"; status == BLITZDB_OK && *name != '\0'; name++) {
                alone.size = 0;
                cr_assert_eq(pack_exactly(value, strlen(value), &alone, NULL), BLITZDB_OK);
                bzd_json_of_packed(bzd_slice_of(packed.data, packed.size), &object);
                cr_assert(bzd_json_member(&object, bzd_slice_of(name, 1), &member));
                cr_assert(bzd_slice_equal(bzd_json_bytes(&member), bzd_slice_of(alone.data, alone.size)),
                          "%s", text);
            }
            bzd_buffer_deinit(&packed);
            bzd_buffer_deinit(&alone);
        }
    }
}

Test(json_text, a_style_lays_out_containers_that_have_children) {
    const struct bzd_json_style style = {{"~", 1}, {"\n", 1}, {" ", 1}};
    cr_assert_str_eq(printed("{\"a\":[1,[]],\"b\":{}}", &style),
                     "{\n~\"a\": [\n~~1,\n~~[]\n~],\n~\"b\": {}\n}");
}

/** Returns the digits of a text of a number, without the zeros at both ends. */
static const char *digits_of(const char *text, char digits[40]) {
    size_t count = 0;
    for (; *text != '\0' && *text != 'e'; text++)
        if ((*text > '0' && *text <= '9') || (*text == '0' && count > 0))
            digits[count++] = *text;
    while (count > 0 && digits[count - 1] == '0')
        count--;
    digits[count] = '\0';
    return digits;
}

Test(json_text, doubles_are_read_as_the_c_library_reads_them_and_printed_shortest) {
    struct rng rng = {5};
    const char *count = getenv("JSON_DOUBLES");
    for (long i = count != NULL ? atol(count) : 20000; i > 0; i--) {
        char text[64], digits[40], shortest[40];
        const uint64_t exponent = i % 8 == 0 ? rng_below(&rng, 2046) : 980 + rng_below(&rng, 110);
        const double drawn =
            bzd_double_of_bits(exponent << 52 | rng_next(&rng) >> 12 >> i % 3 * 20 << i % 3 * 20);
        const size_t size = (size_t)sprintf(text, "%.*e", (int)rng_below(&rng, 21), drawn);
        const double number = strtod(text, NULL);
        struct bzd_json_node node;
        cr_assert(bzd_json_number_text_decode(bzd_slice_of(text, size), false, &node) == size &&
                      node.real == number,
                  "%s", text);

        text[bzd_json_number_text_encode(&node, text)] = '\0';
        const int precision = (int)strlen(digits_of(text, digits)) - 1;
        cr_assert(strtod(text, NULL) == number, "%s", text);
        (void)sprintf(text, "%.*e", precision, number);
        cr_assert(strtod(text, NULL) != number || strcmp(digits_of(text, shortest), digits) == 0, "%s", text);
        (void)sprintf(text, "%.*e", precision - 1, number);
        cr_assert(precision < 1 || strtod(text, NULL) != number, "%s", text);
    }
}

Test(json_text, every_error_has_its_problem_and_its_offset) {
    const struct {
        const char *text;
        unsigned problem;
        size_t offset;
    } cases[] = {{"", BLITZDB_JSON_EXPECTED_VALUE, 0},
                 {"[1,]", BLITZDB_JSON_EXPECTED_VALUE, 3},
                 {" tru", BLITZDB_JSON_EXPECTED_VALUE, 1},
                 {"+1", BLITZDB_JSON_EXPECTED_VALUE, 0},
                 {"nan", BLITZDB_JSON_EXPECTED_VALUE, 0},
                 {"{\"a\":1,}", BLITZDB_JSON_EXPECTED_NAME, 7},
                 {"{\"a\" 1}", BLITZDB_JSON_EXPECTED_COLON, 5},
                 {"[1 2]", BLITZDB_JSON_EXPECTED_ARRAY_END, 3},
                 {"{\"a\":1]", BLITZDB_JSON_EXPECTED_OBJECT_END, 6},
                 {"1 1", BLITZDB_JSON_EXPECTED_END, 2},
                 {"[01]", BLITZDB_JSON_BAD_NUMBER, 1},
                 {"-", BLITZDB_JSON_BAD_NUMBER, 0},
                 {"1.", BLITZDB_JSON_BAD_NUMBER, 0},
                 {"1e+", BLITZDB_JSON_BAD_NUMBER, 0},
                 {"1e999", BLITZDB_JSON_BAD_NUMBER, 0},
                 {"[\"ab", BLITZDB_JSON_OPEN_STRING, 4},
                 {"\"a\\x\"", BLITZDB_JSON_BAD_ESCAPE, 2},
                 {"\"\\", BLITZDB_JSON_BAD_ESCAPE, 1},
                 {"\"\\u12g4\"", BLITZDB_JSON_BAD_UNICODE, 1},
                 {"\"\\ud800x\"", BLITZDB_JSON_BAD_UNICODE, 1},
                 {"\"\\udc00\\udc00\"", BLITZDB_JSON_BAD_UNICODE, 1},
                 {"\"a\tb\"", BLITZDB_JSON_BAD_CHARACTER, 2},
                 {"\"\xc0\x80\"", BLITZDB_JSON_BAD_UTF8, 1},
                 {"\"\xed\xa0\x80\"", BLITZDB_JSON_BAD_UTF8, 1},
                 {"\"\xf4\x90\x80\x80\"", BLITZDB_JSON_BAD_UTF8, 1},
                 {"\"a\xe2\x82\"", BLITZDB_JSON_BAD_UTF8, 2}};
    struct bzd_buffer packed = {.env = blitzdb_env_default()};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct bzd_slice text = bzd_slice_of(cases[i].text, strlen(cases[i].text));
        blitzdb_json_error errors[2];
        cr_assert_eq(bzd_json_pack(text, &packed, NULL, &errors[0]), BLITZDB_INVALID, "%s", cases[i].text);
        cr_assert_eq(blitzdb_json_parse(text.data, text.size, NULL, NULL, NULL, &errors[1]), BLITZDB_INVALID);
        for (size_t k = 0; k < 2; k++)
            cr_assert(errors[k].problem == cases[i].problem && errors[k].offset == cases[i].offset, "%s",
                      cases[i].text);
        cr_assert_eq(packed.size, 0);
    }
    bzd_buffer_deinit(&packed);
}

Test(json_text, an_error_has_its_line_its_column_and_a_message) {
    blitzdb_json_error error;
    cr_assert_eq(blitzdb_json_parse("[1,\n2,\n  x]", 11, NULL, NULL, NULL, &error), BLITZDB_INVALID);
    cr_assert(error.offset == 9 && error.line == 3 && error.column == 3);
    cr_assert_str_eq(error.message, "expected value");
}

Test(json_text, nesting_is_limited) {
    char text[258];
    blitzdb_json_parser options = BLITZDB_JSON_PARSER_INIT;
    blitzdb_json_error error;
    memset(text, '[', 129);
    memset(text + 129, ']', 129);
    cr_assert_eq(blitzdb_json_parse(text + 1, 256, NULL, NULL, NULL, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_json_parse(text, 258, NULL, NULL, NULL, &error), BLITZDB_INVALID);
    cr_assert(error.problem == BLITZDB_JSON_TOO_DEEP && error.offset == 128);
    options.depth_max = 129;
    cr_assert_eq(blitzdb_json_parse(text, 258, &options, NULL, NULL, NULL), BLITZDB_OK);
}

static int note_event(void *user, const blitzdb_json_value *value) {
    char *end = (char *)user + strlen(user);
    (void)sprintf(end, "%u@%u:%.*s=%g ", value->kind, value->depth, (int)value->size, value->data,
                  value->number);
    return value->kind == BLITZDB_JSON_NULL;
}

Test(json_text, the_callback_sees_every_token_and_can_stop_the_parser) {
    char text[] = "{\"a\\tb\":[true,-2,0.5,\"x\"]}", events[200] = "";
    blitzdb_json_parser options = BLITZDB_JSON_PARSER_INIT;
    cr_assert_eq(blitzdb_json_parse(text, sizeof text - 1, &options, note_event, events, NULL),
                 BLITZDB_INVALID);

    options.scratch = text;
    cr_assert_eq(blitzdb_json_parse(text, sizeof text - 1, &options, note_event, events, NULL), BLITZDB_OK);
    cr_assert_str_eq(events,
                     "7@0:{=0 8@1:a\tb=0 6@1:[=0 1@2:true=1 2@2:-2=-2 4@2:0.5=0.5 5@2:x=0 9@1:]=0 9@0:}=0 ");
    cr_assert_eq(blitzdb_json_parse("[null,x", 7, NULL, note_event, events, NULL), BLITZDB_CANCELED);
}

Test(json_text, a_lenient_parser_takes_any_bytes_and_the_numbers_of_strtod) {
    const char text[] = "[+1,010,0x1F,-inf,1e999,\"\xff\t\"]";
    char events[200] = "";
    blitzdb_json_parser options = BLITZDB_JSON_PARSER_INIT;
    options.flags = BLITZDB_JSON_ANY_BYTES | BLITZDB_JSON_ANY_NUMBERS;
    cr_assert_eq(blitzdb_json_parse(text, sizeof text - 1, &options, note_event, events, NULL), BLITZDB_OK);
    cr_assert_str_eq(
        events, "6@0:[=0 4@1:+1=1 4@1:010=10 4@1:0x1F=31 4@1:-inf=-inf 4@1:1e999=inf 5@1:\xff\t=0 9@0:]=0 ");
}
