/* JSON documents in RDB, and their need for format 7. */
#include <blitzdb/json.h>

#include "../collections/collection_fixture.h"

#define TYPE "\x81\x45\xE2\x52\x38\xDF\x91\x2C"
#define BYTES(literal) (literal), sizeof(literal) - 1

enum { MODULE = 7 };

static char text[256];

TestSuite(rdb_json, .init = fixture_open, .fini = fixture_close);

static int keep_text(void *user, const blitzdb_element *element) {
    (void)user;
    (void)snprintf(text, sizeof text, "%.*s", (int)element->size, (const char *)element->data);
    return 0;
}

static blitzdb_status decode(const char *bytes, size_t size) {
    size_t taken = 0;
    blitzdb_status status =
        blitzdb_rdb_decode(NULL, &(blitzdb_rdb_value){bytes, size, MODULE, 14}, keep_text, NULL, &taken);
    cr_assert(status != BLITZDB_OK || taken == size);
    return status;
}

static blitzdb_status decode_cbor(const char *cbor, size_t size) {
    char bytes[256] = TYPE "\4\5\x40";
    bytes[11] = (char)size;
    memcpy(bytes + 12, cbor, size);
    return decode(bytes, 13 + size);
}

Test(rdb_json, dumps_version_3) {
    static const char wanted[] = "\7" TYPE "\3\5\7{\"a\":1}\0\x09\0";
    void *payload;
    size_t size;
    OK(blitzdb_json_set(db, T("k"), NULL, T("{ \"a\" : 1 }"), NULL));
    OK(blitzdb_dump(db, T("k"), NULL, &payload, &size, NULL));
    cr_assert(size == sizeof wanted - 1 + 8 && memcmp(payload, wanted, sizeof wanted - 1) == 0);
    OK(blitzdb_restore(db, T("copy"), payload, size, NULL, NULL));
    OK(blitzdb_json_get(db, T("copy"), NULL, text, sizeof text, NULL));
    cr_assert_str_eq(text, "{\"a\":1}");
    blitzdb_free(db, payload);
}

Test(rdb_json, reads_the_other_versions) {
    static const char with_index[] = TYPE "\2\5\3[2]\2\1\5\1i\5\1p\0";
    OK(decode(BYTES(TYPE "\2\5\3[1]\2\0\0")));
    cr_assert_str_eq(text, "[1]");
    OK(decode(BYTES(with_index)));
    cr_assert_str_eq(text, "[2]");
    OK(decode(BYTES(TYPE "\5\5\2\0\3\0")));
    cr_assert_str_eq(text, "3");
    for (size_t size = 0; size < sizeof with_index - 1; size++)
        cr_assert_eq(decode(with_index, size), BLITZDB_BUFFER_TOO_SMALL);
}

Test(rdb_json, tells_unknown_values_from_damaged_ones) {
    cr_assert_eq(decode(BYTES(TYPE "\0\2\1\0")), BLITZDB_VERSION);
    cr_assert_eq(decode(BYTES(TYPE "\6\5\0011\0")), BLITZDB_VERSION);
    cr_assert_eq(decode(BYTES(TYPE "\5\5\2\3\3\0")), BLITZDB_VERSION);
    cr_assert_eq(decode(BYTES("\1\5\0011\0")), BLITZDB_VERSION);
    cr_assert_eq(decode(BYTES(TYPE "\3\2\1\0")), BLITZDB_CORRUPT);
    cr_assert_eq(decode(BYTES(TYPE "\3\5\0011\5")), BLITZDB_CORRUPT);
}

Test(rdb_json, converts_cbor) {
    static const struct {
        const char *cbor;
        size_t size;
        const char *text;
    } cases[] = {
        {BYTES("\xA2\x62q\"\x83\xF4\xF5\xF6\x60\xA0"), "{\"q\\u0022\":[false,true,null],\"\":{}}"},
        {BYTES("\x83\x18\x64\x39\x03\xE7\x1B\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF"),
         "[100,-1000,18446744073709551615]"},
        {BYTES("\x84\xF9\x80\0\xF9\xC4\0\xFA\x47\xC3\x50\0\xFB\x3F\xF1\x99\x99\x99\x99\x99\x9A"),
         "[-0.0,-4.0,100000.0,1.1]"},
        {BYTES("\x83\xD8\x40\x42\1\xFF\xD8\x48\x41\xFF\xD8\x4D\x44\0\x80\1\0"), "[[1,255],[-1],[-32768,1]]"},
        {BYTES("\x83\xD8\x54\x42\0\x3E\xD8\x55\x44\0\0\x80\x3E\xDA\0\1\0\0\x42\0\xC0"),
         "[[1.5],[0.25],[-2.0]]"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        OK(decode_cbor(cases[i].cbor, cases[i].size));
        cr_assert_str_eq(text, cases[i].text);
        for (size_t size = 0; size < cases[i].size; size++)
            cr_assert_eq(decode_cbor(cases[i].cbor, size), BLITZDB_VERSION);
    }
}

/* These are infinity, a name that is a number, bytes, big-endian numbers, an open length, and too many
 * levels. */
Test(rdb_json, refuses_cbor_that_is_no_document) {
    char deep[130] = {0};
    cr_assert_eq(decode_cbor(BYTES("\xF9\x7C\0")), BLITZDB_VERSION);
    cr_assert_eq(decode_cbor(BYTES("\xA1\0\0")), BLITZDB_VERSION);
    cr_assert_eq(decode_cbor(BYTES("\x41\0")), BLITZDB_VERSION);
    cr_assert_eq(decode_cbor(BYTES("\xD8\x41\x42\0\1")), BLITZDB_VERSION);
    cr_assert_eq(decode_cbor(BYTES("\x9F\xFF")), BLITZDB_VERSION);
    cr_assert_eq(decode_cbor(memset(deep, 0x81, sizeof deep - 1), sizeof deep), BLITZDB_VERSION);
}

/* The large document would be logged in parts. */
Test(rdb_json, a_format_limit_refuses_every_write_of_a_document) {
    static char large[100000];
    memset(large, 'x', sizeof large);
    large[0] = large[sizeof large - 1] = '"';
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    cr_assert_eq(blitzdb_json_set(db, T("k"), NULL, T("[1]"), NULL), BLITZDB_FORMAT_LIMIT);
    cr_assert_eq(blitzdb_json_set(db, T("k"), NULL, large, sizeof large, NULL), BLITZDB_FORMAT_LIMIT);
    cr_assert(blitzdb_exists(db, T("k")) == BLITZDB_NOT_FOUND && blitzdb_format_used(db) < 7);

    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_PARTIAL_WRITES));
    OK(blitzdb_json_set(db, T("k"), NULL, T("[1]"), NULL));
    cr_assert_eq(blitzdb_format_used(db), 7);

    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    cr_assert_eq(blitzdb_json_set(db, T("k"), "$[0]", T("2"), NULL), BLITZDB_FORMAT_LIMIT);
    OK(blitzdb_json_get(db, T("k"), NULL, text, sizeof text, NULL));
    cr_assert_str_eq(text, "[1]");
}
