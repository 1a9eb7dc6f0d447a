/* Records: what goes in comes out, and whatever else comes in is either a valid record or refused. */
#include <criterion/criterion.h>

#include <stdlib.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "types/entry.h"
#include "types/record.h"

static const char binary[] = "k\0e\ny\xff";
static char long_value[300]; /* its size takes two bytes */

/** One of each type, with small and large numbers. */
static const struct bzd_record examples[] = {
    {.type = BZD_RECORD_SET, .keyspace = 0},
    {.type = BZD_RECORD_SET, .keyspace = 15, .key = {binary, 6}, .value = {long_value, sizeof long_value}},
    {.type = BZD_RECORD_SET_EXPIRING,
     .keyspace = 3,
     .key = {"key", 3},
     .value = {"value", 5},
     .expire_at_ms = 1},
    {.type = BZD_RECORD_SET_EXPIRING,
     .keyspace = 3,
     .key = {"key", 3},
     .expire_at_ms = BLITZDB_EXPIRE_MAX_MS},
    {.type = BZD_RECORD_DEL, .keyspace = 7, .key = {"key", 3}},
    {.type = BZD_RECORD_EXPIRE_AT, .keyspace = 1, .key = {"key", 3}, .expire_at_ms = INT64_C(1700000000000)},
    {.type = BZD_RECORD_EXPIRE_AT, .keyspace = 1, .key = {"key", 3}, .expire_at_ms = 0},
    {.type = BZD_RECORD_BATCH, .number = 0},
    {.type = BZD_RECORD_BATCH, .number = UINT64_MAX},
    {.type = BZD_RECORD_FLUSH, .number = 0xffff},
    {.type = BZD_RECORD_MAP, .number = UINT64_C(0xfedcba9876543210)},
    {BZD_RECORD_MAKE, 2, {"h", 1}, {"\x51\1f\1v\x7f", 6}, 9, .version = 300, .collection = BLITZDB_TYPE_HASH},
    {BZD_RECORD_EDIT,
     0,
     {"l", 1},
     {"\3\0\1a\4\1\0\5\2\3", 10},
     .version = (UINT64_C(1) << 48) - 1,
     .collection = BLITZDB_TYPE_LIST},
    {BZD_RECORD_PART, .value = {"\x21\1m\0\0\0\0\0\0\xf8\x3f", 11}, .number = UINT64_MAX, .count = 5,
     .collection = BLITZDB_TYPE_SORTED_SET},
    {BZD_RECORD_ADOPT, 1, {"z", 1}, .expire_at_ms = 9, .number = 7, .version = 3, .count = UINT32_MAX},
    {BZD_RECORD_COPY, 1, {"to", 2}, {"from", 4}, 9, .number = 15},
    {BZD_RECORD_FORGET, .number = 300},
    {BZD_RECORD_JOIN, .number = 300, .count = 7},
    {BZD_RECORD_ATTACH_TAIL, .key = {"name", 4}, .value = {"tail", 4}, .number = 300},
    {BZD_RECORD_COPY_ELEMENT, 1, {"to", 2}, {"from", 4}, .number = 1023, .version = 300, .count = UINT32_MAX},
};

enum { EXAMPLES = sizeof examples / sizeof examples[0], ROOM = 512 };

static size_t encode(const struct bzd_record *record, uint8_t bytes_out[ROOM]) {
    return (size_t)(bzd_record_encode(bytes_out, record) - bytes_out);
}

/** Decodes from a block of just that size, so that the sanitizer sees every byte read beyond it. */
static bool decode(const uint8_t *bytes, size_t size, struct bzd_record *record_out, size_t *used_out) {
    uint8_t *copy = malloc(size > 0 ? size : 1);
    cr_assert_not_null(copy);
    if (size > 0)
        memcpy(copy, bytes, size);
    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(copy, size));
    bool valid = bzd_record_decode(&cursor, record_out);
    *used_out = valid ? size - bzd_cursor_left(&cursor) : 0;
    if (valid) {
        /* The slices must lie in what was read: touch every byte. */
        uint8_t again[ROOM];
        cr_assert_leq(bzd_record_size(record_out), sizeof again);
        cr_assert_eq(encode(record_out, again), bzd_record_size(record_out));
    }
    free(copy);
    return valid;
}

/* Every record comes back as it was, and takes as many bytes as was said before. */
Test(record, round_trip) {
    for (size_t i = 0; i < EXAMPLES; i++) {
        const struct bzd_record *record = &examples[i];
        uint8_t bytes[ROOM];
        size_t size = encode(record, bytes);
        cr_assert_eq(size, bzd_record_size(record));

        struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(bytes, size));
        struct bzd_record read;
        cr_assert(bzd_record_decode(&cursor, &read), "example %zu", i);

        cr_assert_eq(bzd_cursor_left(&cursor), 0);
        cr_assert_eq(read.type, record->type);
        cr_assert_eq(read.keyspace, record->keyspace);
        cr_assert(bzd_slice_equal(read.key, record->key));
        cr_assert(bzd_slice_equal(read.value, record->value));
        cr_assert_eq(read.expire_at_ms, record->expire_at_ms);
        cr_assert_eq(read.number, record->number);
        cr_assert_eq(read.version, record->version);
        cr_assert_eq(read.count, record->count);
        cr_assert_eq(read.collection, record->collection);
    }
}

/* Records stand behind each other without anything between. */
Test(record, follow_each_other) {
    uint8_t bytes[EXAMPLES * ROOM];
    uint8_t *end = bytes;
    for (size_t i = 0; i < EXAMPLES; i++)
        end = bzd_record_encode(end, &examples[i]);

    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(bytes, (size_t)(end - bytes)));
    for (size_t i = 0; i < EXAMPLES; i++) {
        struct bzd_record read;
        cr_assert(bzd_record_decode(&cursor, &read));
        cr_assert_eq(read.type, examples[i].type);
    }
    cr_assert_eq(bzd_cursor_left(&cursor), 0);
}

/* No record is whole before its last byte. */
Test(record, every_truncation_is_refused) {
    for (size_t i = 0; i < EXAMPLES; i++) {
        uint8_t bytes[ROOM];
        size_t size = encode(&examples[i], bytes);
        for (size_t cut = 0; cut < size; cut++) {
            struct bzd_record read;
            size_t used;
            cr_assert_not(decode(bytes, cut, &read, &used), "example %zu cut to %zu", i, cut);
        }
    }
}

/* A flipped bit gives another valid record or none, and never a byte read beyond the end. */
Test(record, every_bit_flip_is_harmless) {
    for (size_t i = 0; i < EXAMPLES; i++) {
        uint8_t bytes[ROOM];
        size_t size = encode(&examples[i], bytes);
        for (size_t bit = 0; bit < size * 8; bit++) {
            bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
            struct bzd_record read;
            size_t used;
            if (decode(bytes, size, &read, &used)) {
                cr_assert_leq(used, size);
                cr_assert_lt(read.keyspace, BLITZDB_KEYSPACES_MAX);
                cr_assert_leq(read.expire_at_ms, BLITZDB_EXPIRE_MAX_MS);
                cr_assert_geq(read.expire_at_ms, 0);
            }
            bytes[bit / 8] ^= (uint8_t)(1u << bit % 8);
        }
    }
}

/** Tells whether these bytes are a record. */
static bool is_valid(const void *bytes, size_t size) {
    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(bytes, size));
    struct bzd_record read;
    return bzd_record_decode(&cursor, &read);
}

/* Types, keyspaces and bit sets that do not exist are refused. */
Test(record, refuses_what_does_not_exist) {
    cr_assert_not(is_valid("\x00\x00\x00", 3));
    cr_assert_not(is_valid("\x0e\x00\x00", 3));
    cr_assert(is_valid("\x03\x0f\x00", 3));
    cr_assert(is_valid("\x03\xff\x07\x00", 4));
    cr_assert_not(is_valid("\x03\x80\x08\x00", 4));
    cr_assert(is_valid("\x12\xff\x07", 3));
    cr_assert_not(is_valid("\x12\x80\x08", 3));
    cr_assert(is_valid("\x06\xff\xff\x03", 4));
    cr_assert_not(is_valid("\x06\x80\x80\x04", 4));
}

static bool takes(enum bzd_record_type kind, unsigned type, const char *edits, size_t size) {
    uint8_t bytes[ROOM];
    return is_valid(bytes,
                    encode(&(struct bzd_record){kind, .value = {edits, size}, .collection = type}, bytes));
}

/* Each type accepts only its own edits and parts of elements. A PART accepts only PUTs. */
Test(record, edits_fit_their_type) {
    static const struct {
        const char *bytes;
        size_t size;
        const char *types; /* the numbers of the types that accept it */
    } edits[] = {
        {"\1\1a", 3, "23457"},
        {"\2\1a", 3, "234"},
        {"\3\0\1a", 4, "57"},
        {"\4\0\1a", 4, "57"},
        {"\5\0\1", 3, "4567"},
        {"\1\0", 2, "23457"},
        {"\x11\7\xf0\0\0\0\0\1\5\1v", 11, "26"},
        {"\2\10\xf0\0\0\0\0\1\xc0\5", 10, "234"}, /* the same id, not in its shortest form */
        {"\x11\1a\1v", 5, "2"},
        {"\x41\1a\1", 4, "2"},
        {"\x21\0\0\0\0\0\0\0\xf0\x7f", 10, "4"},
        {"\x21\0\0\0\0\0\0\0\xf8\x7f", 10, ""},        /* NaN */
        {"\x41\0\x81\x80\x80\x80\x80\x80\x20", 9, ""}, /* 2^47 + 1 */
        {"", 0, ""},
        {"\0\1a", 3, ""},
        {"\6\0\1a", 4, ""},
        {"\x81\1a", 3, ""},
        {"\1\2a", 3, ""},
    };
    for (size_t i = 0; i < sizeof edits / sizeof edits[0]; i++)
        for (unsigned type = 0; type <= BLITZDB_TYPE_JSON + 1; type++) {
            bool fits = strchr(edits[i].types, '0' + (int)type) != NULL;
            bool is_put = (edits[i].bytes[0] & 0x0f) == 1;
            cr_assert(takes(BZD_RECORD_EDIT, type, edits[i].bytes, edits[i].size) == fits, "%zu, %u", i,
                      type);
            cr_assert(takes(BZD_RECORD_PART, type, edits[i].bytes, edits[i].size) == (fits && is_put));
        }
}

/* A version is below 2^48, a count below 2^32, and the source of a COPY is in a keyspace. */
Test(record, limits_the_numbers_of_collections) {
    uint8_t bytes[ROOM];
    cr_assert_not(
        is_valid(bytes, encode(&(struct bzd_record){BZD_RECORD_ADOPT, .version = UINT64_C(1) << 48}, bytes)));
    cr_assert_not(is_valid("\x0b\0\0\0\0\x80\x80\x80\x80\x10\0", 11));
    cr_assert_not(is_valid(bytes, encode(&(struct bzd_record){BZD_RECORD_COPY, .number = 1024}, bytes)));
    cr_assert_not(
        is_valid(bytes, encode(&(struct bzd_record){BZD_RECORD_COPY_ELEMENT, .number = 1024}, bytes)));
}

/* The latest expiry is 2^47; one more is refused, and so is what looks negative. */
Test(record, limits_the_expiry) {
    uint8_t bytes[32] = {BZD_RECORD_EXPIRE_AT, 0, 1, 'k'};
    uint8_t *end = bzd_put_varint(bytes + 4, (uint64_t)BLITZDB_EXPIRE_MAX_MS);
    cr_assert(is_valid(bytes, (size_t)(end - bytes)));
    end = bzd_put_varint(bytes + 4, (uint64_t)BLITZDB_EXPIRE_MAX_MS + 1);
    cr_assert_not(is_valid(bytes, (size_t)(end - bytes)));
    end = bzd_put_varint(bytes + 4, UINT64_MAX);
    cr_assert_not(is_valid(bytes, (size_t)(end - bytes)));
}

/* Keys and values have 512 MiB at most, even if there are bytes for more. */
Test(record, limits_keys_and_values) {
    size_t room = (size_t)BLITZDB_SIZE_MAX + 64;
    uint8_t *bytes = calloc(1, room);
    cr_assert_not_null(bytes);
    bytes[0] = BZD_RECORD_DEL;

    bzd_put_varint(bytes + 2, BLITZDB_SIZE_MAX);
    cr_assert(is_valid(bytes, room));
    bzd_put_varint(bytes + 2, BLITZDB_SIZE_MAX + 1);
    cr_assert_not(is_valid(bytes, room));

    bytes[0] = BZD_RECORD_SET;
    bytes[2] = 0;
    bzd_put_varint(bytes + 3, BLITZDB_SIZE_MAX);
    cr_assert(is_valid(bytes, room));
    bzd_put_varint(bytes + 3, BLITZDB_SIZE_MAX + 1);
    cr_assert_not(is_valid(bytes, room));
    bzd_put_varint(bytes + 3, UINT64_MAX);
    cr_assert_not(is_valid(bytes, room));
    free(bytes);
}
