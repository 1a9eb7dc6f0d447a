/* The payload of DUMP and RESTORE. */
#include <blitzdb/rdb.h>

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"

enum { ROOM = 512, BAD_CHECKSUM = 1 };

/** Puts a good footer behind a body; the buffer has room for it. */
static struct bzd_slice finish(char *body, size_t size) {
    body[size] = BLITZDB_RDB_REDIS_7_4;
    body[size + 1] = 0;
    uint64_t crc = blitzdb_rdb_crc(0, body, size + 2);
    for (size_t i = 0; i < 8; i++)
        body[size + 2 + i] = (char)(crc >> 8 * i);
    return (struct bzd_slice){body, size + BLITZDB_RDB_FOOTER_SIZE};
}

struct listing {
    uint32_t type;
    char *end;
    const char *comma;
};

static int list_element(void *user, const blitzdb_element *item) {
    struct listing *to = user;
    to->end += sprintf(to->end, "%s%.*s", to->comma, (int)item->size, (const char *)item->data);
    if (to->type == BLITZDB_TYPE_HASH)
        to->end += sprintf(to->end, "=%.*s@%d", (int)item->value_size, (const char *)item->value,
                           (int)item->expire_at_ms);
    if (to->type == BLITZDB_TYPE_SORTED_SET)
        to->end += sprintf(to->end, ":%g", item->score);
    to->comma = ",";
    return 0;
}

/** Writes the elements as `a,b`, `field=value@expiry` or `member:score`. Returns a status or BAD_CHECKSUM. */
static int decode(struct bzd_slice bytes, char text_out[ROOM]) {
    blitzdb_rdb_value value;
    size_t size;
    *text_out = '\0';
    if (blitzdb_rdb_verify(bytes.data, bytes.size, &value) != BLITZDB_OK)
        return BAD_CHECKSUM;
    struct listing listing = {blitzdb_rdb_type(value.encoding, value.version), text_out, ""};
    blitzdb_status status = blitzdb_rdb_decode(NULL, &value, list_element, &listing, &size);
    cr_assert(status == BLITZDB_OK ? size == value.size : size <= value.size);
    return status;
}

static int decode_body(const char *body, size_t size, char text_out[ROOM]) {
    char buffer[ROOM];
    memcpy(buffer, body, size);
    return decode(finish(buffer, size), text_out);
}

static void refuse_body(const char *body, size_t size) {
    char found[ROOM];
    int result = decode_body(body, size, found);
    cr_assert(result == BLITZDB_CORRUPT || result == BLITZDB_BUFFER_TOO_SMALL || result == BLITZDB_VERSION,
              "encoding %d, %zu bytes", body[0], size);
}

/** Checks the elements of a body, and that no prefix of it is accepted as a complete value. */
static void expect_body(const char *body, size_t size, const char *text) {
    char found[ROOM];
    cr_assert_eq(decode_body(body, size, found), BLITZDB_OK, "%s", text);
    cr_assert_str_eq(found, text);
    while (size-- > 0)
        refuse_body(body, size);
}

static void expect_encoded(const char *text, const char *bytes, size_t size) {
    const blitzdb_element string = {.data = text, .size = strlen(text)};
    void *payload;
    size_t payload_size;
    char found[ROOM];
    cr_assert_eq(blitzdb_rdb_encode(NULL, BLITZDB_TYPE_STRING, 1, &string, 0, &payload, &payload_size),
                 BLITZDB_OK);
    cr_assert_eq(payload_size, size + 8);
    cr_assert_arr_eq(payload, bytes, size);
    cr_assert_eq(decode((struct bzd_slice){payload, payload_size}, found), BLITZDB_OK);
    free(payload);
}

#define BYTES(text) text, sizeof(text) - 1

/* Strings and integers are encoded, followed by the version. */
Test(rdb, encode) {
    expect_encoded("foobar", BYTES("\0\6foobar\x09\0"));
    expect_encoded("10", BYTES("\0\xc0\x0a\x09\0"));
    expect_encoded("-129", BYTES("\0\xc1\x7f\xff\x09\0"));
    expect_encoded("32768", BYTES("\0\xc2\0\x80\0\0\x09\0"));
}

/* The check value of the checksum. */
Test(rdb, crc) {
    cr_assert_eq(blitzdb_rdb_crc(0, "123456789", 9), UINT64_C(0xe9c6d914c4b8d9ca));
    cr_assert_eq(blitzdb_rdb_crc(blitzdb_rdb_crc(0, "1234", 4), "56789", 5), UINT64_C(0xe9c6d914c4b8d9ca));
}

/* Every entry of the tables gives what the polynomial gives bit by bit. */
Test(rdb, crc_tables) {
    for (unsigned i = 0; i < 8 * 256; i++) {
        uint8_t bytes[8] = {0};
        bytes[i / 256] = (uint8_t)i;
        uint64_t crc = (uint64_t)(i % 256) << 8 * (i / 256);
        for (unsigned bit = 0; bit < 64; bit++)
            crc = crc >> 1 ^ ((crc & 1) != 0 ? UINT64_C(0x95ac9329ac4bc9b5) : 0);
        cr_assert_eq(blitzdb_rdb_crc(0, bytes, 8), crc);
    }
}

/* Longer inputs, which the processor may fold, give the same CRC as their bytes one by one. */
Test(rdb, crc_of_every_size) {
    uint8_t bytes[1600];
    uint64_t crc = 7;
    for (size_t size = 1; size <= sizeof bytes; size++) {
        bytes[size - 1] = (uint8_t)(crc >> 20);
        crc = blitzdb_rdb_crc(crc, bytes + size - 1, 1);
        cr_assert_eq(blitzdb_rdb_crc(7, bytes, size), crc);
    }
}

static int stop(void *user, const blitzdb_element *element) {
    return user != element;
}

/* In a file, other records follow a value. */
Test(rdb, reports_the_size_of_a_value) {
    const blitzdb_rdb_value list = {BYTES("\2\1x\1y and more"), 1, BLITZDB_RDB_REDIS_5};
    size_t size;
    cr_assert_eq(blitzdb_rdb_decode(NULL, &list, NULL, NULL, &size), BLITZDB_OK);
    cr_assert_eq(size, 5);
    cr_assert_eq(blitzdb_rdb_decode(NULL, &list, stop, NULL, &size), BLITZDB_CANCELED);
    cr_assert_eq(size, 3);
}

/* Every kind of length and string. */
Test(rdb, decode) {
    expect_body(BYTES("\0\3abc"), "abc");
    expect_body(BYTES("\0\x40\3abc"), "abc");
    expect_body(BYTES("\0\x80\0\0\0\3abc"), "abc");
    expect_body(BYTES("\0\x81\0\0\0\0\0\0\0\3abc"), "abc");
    expect_body(BYTES("\0\0"), "");
    expect_body(BYTES("\0\xc0\xff"), "-1");
    expect_body(BYTES("\0\xc1\x00\x80"), "-32768");
    expect_body(BYTES("\0\xc2\xff\xff\xff\x7f"), "2147483647");
    expect_body(BYTES("\0\xc3\5\x0a\0a\xe0\0\0"), "aaaaaaaaaa"); /* a run that reaches into itself */
}

/*
 * These encodings are not written by current servers. The others are in the samples of integration/transfer.
 */
Test(rdb, old_encodings) {
    expect_body(BYTES("\3\3\1x\0031.5\1y\xfe\1z\xff"), "x:1.5,y:inf,z:-inf");
    expect_body(BYTES("\x09\x11\2\1x\1\2v..\xfe\1\0\0\0y\0\0\xff"), "x=v@0,y=@0");
    expect_body(BYTES("\x0e\2\x0b\x0b\0\0\0\x0a\0\0\0\0\0\xff\x0d\x0d\0\0\0\x0a\0\0\0\xff\xff\0\xf2\xff"),
                "1"); /* an empty node, and one that does not state its count */
}

/** Checks that incrementing any byte makes the body invalid, except the bytes of the elements' letters. */
static void expect_tight(const char *body, size_t size, const char *text) {
    expect_body(body, size, text);
    for (size_t i = 1; i < size; i++) {
        char changed[ROOM];
        memcpy(changed, body, size);
        changed[i]++;
        if (body[i] < 'x' || body[i] > 'z')
            refuse_body(changed, size);
    }
}

/* Every size, offset, count and mark of a packed form is checked. */
Test(rdb, lying_sizes) {
    expect_tight(BYTES("\x0a\x11\x11\0\0\0\x0d\0\0\0\2\0\0\1x\3\1y\xff"), "x,y");
    expect_tight(BYTES("\x10\x0d\x0d\0\0\0\2\0\x81x\2\x81y\2\xff"), "x=y@0");
    expect_tight(BYTES("\x12\2\1\1x\2\x0a\x0a\0\0\0\1\0\x81y\2\xff"), "x,y");
    expect_tight(BYTES("\x0b\x0c\2\0\0\0\2\0\0\0xxyy"), "30840,31097");
    expect_tight(BYTES("\x09\7\1\1x\1\0y\xff"), "x=y@0");
}

/* These bodies are well-formed, but are not valid values. */
Test(rdb, bad_elements) {
    refuse_body(BYTES("\x0b\x0c\2\0\0\0\2\0\0\0xxxx"));                   /* an intset that does not ascend */
    refuse_body(BYTES("\x10\x0a\x0a\0\0\0\1\0\x81x\2\xff"));              /* a field without a value */
    refuse_body(BYTES("\x11\x0d\x0d\0\0\0\2\0\x81x\2\x81y\2\xff"));       /* a score that is not a number */
    refuse_body(BYTES("\5\1\1x\0\0\0\0\0\0\xf8\x7f"));                    /* NaN */
    refuse_body(BYTES("\x18\xff\xff\xff\xff\xff\xff\xff\x7f\1\2\1x\1y")); /* a time that overflows */
    refuse_body(BYTES("\x16\1\1x\1y\1\0\0\0\0\0\0\0")); /* an encoding of Valkey with a version of Redis */
    refuse_body(BYTES("\1\x81\xff\xff\xff\xff\xff\xff\xff\xff\1x"));
}

/* Unknown encodings and malformed strings are refused, even with a valid footer. */
Test(rdb, bad_data) {
    refuse_body(BYTES("\x08\3abc"));
    refuse_body(BYTES("\0"));
    refuse_body(BYTES(""));
    refuse_body(BYTES("\0\4abc"));
    refuse_body(BYTES("\0\xc4\1"));
    refuse_body(BYTES("\0\x82\0\0\0\3abc"));
    refuse_body(BYTES("\0\xc2\1\2"));
    refuse_body(BYTES("\0\x81\xff\xff\xff\xff\xff\xff\xff\xff"));
    refuse_body(BYTES("\0\xc3\x81\xff\xff\xff\xff\xff\xff\xff\xff\1a"));   /* packed: too long */
    refuse_body(BYTES("\0\xc3\2\x81\xff\xff\xff\xff\xff\xff\xff\xff\0a")); /* unpacked: too long */
    refuse_body(BYTES("\0\xc3\2\x80\0\x0f\0\0\0a"));                       /* less than announced */
    refuse_body(BYTES("\0\xc3\2\1\1ab"));                                  /* more than announced */
    refuse_body(BYTES("\0\xc3\2\3\x20\0")); /* a run from before the beginning */
    refuse_body(BYTES("\0\xc3\1\5\x20"));   /* half a run */
    refuse_body(BYTES("\0\xc3\1\5\3"));     /* no bytes */
    refuse_body(BYTES("\0\xc3\0\0"));
    refuse_body(BYTES("\0\xc3\xc0\1\1"));
}

/* Every payload that is cut or has a flipped bit is found out. */
Test(rdb, bad_footer) {
    char payload[64] = "\0\x14"
                       "twenty bytes of text";
    char found[ROOM];
    struct bzd_slice whole = finish(payload, 22);
    for (size_t size = 0; size < whole.size; size++)
        cr_assert_eq(decode((struct bzd_slice){payload, size}, found), BAD_CHECKSUM);
    for (size_t bit = 0; bit < 8 * whole.size; bit++) {
        payload[bit / 8] = (char)(payload[bit / 8] ^ 1 << bit % 8);
        cr_assert_eq(decode(whole, found), BAD_CHECKSUM);
        payload[bit / 8] = (char)(payload[bit / 8] ^ 1 << bit % 8);
    }
    cr_assert_eq(decode(whole, found), BLITZDB_OK);
}

/* Newer servers dump the same strings with a later version in the footer. */
Test(rdb, later_versions) {
    static const struct {
        const char *payload;
        size_t size;
        const char *text;
    } dumps[] = {
        {BYTES("\0\5hello\x0e\0\x11)\x07\t6\x07"
               "4{"),
         "hello"}, /* Redis 8.8 */
        {BYTES("\0\5helloP\0\xacX\x16\xe7\xfb"
               "fG\xfe"),
         "hello"}, /* Valkey 9.1 */
        {BYTES("\0\xc2p\x11\1\0P\0\xce\x8e\xc1o\x0b"
               "b\xf2Q"),
         "70000"}, /* Valkey 9.1 */
        {BYTES("\0\xc3\t@F\1xx\xe0"
               "9\0\1xx\x0e\0C\x91\xc3\x92\xb3\xc0>\xfc"),
         "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}, /* Redis 8.8 */
    };
    for (size_t i = 0; i < sizeof dumps / sizeof dumps[0]; i++) {
        char found[ROOM];
        struct bzd_slice payload = {dumps[i].payload, dumps[i].size};
        cr_assert_eq(decode(payload, found), BLITZDB_OK, "%zu", i);
        cr_assert_str_eq(found, dumps[i].text);
    }
}
