#include "dump/cursor.h"

#include <string.h>

#include "base/codec.h"

enum {
    LZF_GAIN_MAX = 88,     /* Three bytes expand to at most 264. */
    UNPACKED_MAX = 1 << 30 /* enough for a packed string (packed.h) with the largest element */
};

static const struct bzd_slice nothing = {"", 0};

uint64_t bzd_rdb_take_number(struct bzd_rdb_cursor *cursor, unsigned size) {
    struct bzd_slice bytes = bzd_rdb_take_bytes(cursor, size);
    if (bytes.size == 8)
        return bzd_load_u64(bytes.data);
    uint64_t number = 0;
    for (size_t i = bytes.size; i-- > 0;)
        number = number << 8 | ((const uint8_t *)bytes.data)[i];
    return number;
}

int64_t bzd_rdb_take_signed(struct bzd_rdb_cursor *cursor, unsigned size) {
    uint64_t sign = UINT64_C(1) << (8 * size - 1);
    return (int64_t)((bzd_rdb_take_number(cursor, size) ^ sign) - sign);
}

uint64_t bzd_rdb_take_length(struct bzd_rdb_cursor *cursor) {
    uint64_t first = bzd_rdb_take_byte(cursor);
    if (first < BZD_RDB_LENGTH_14)
        return first;
    if (first < BZD_RDB_LENGTH_32)
        return (first & 0x3F) << 8 | bzd_rdb_take_byte(cursor);
    if (first == BZD_RDB_LENGTH_32)
        return __builtin_bswap32((uint32_t)bzd_rdb_take_number(cursor, 4));
    bzd_rdb_require(cursor, first == BZD_RDB_LENGTH_64);
    return __builtin_bswap64(bzd_rdb_take_number(cursor, 8));
}

/**
 * Decodes LZF, which is a series of literals and back references. Returns false unless the result has exactly
 * `size` bytes.
 */
static bool unpack_lzf(struct bzd_slice packed, char *to, size_t size) {
    const uint8_t *at = packed.data, *end = at + packed.size;
    size_t done = 0;
    for (size_t length; end - at >= 2; done += length) {
        const size_t control = *at++;
        if (control < 32) {
            length = control + 1;
            if (length > (size_t)(end - at) || length > size - done)
                return false;
            memcpy(to + done, at, length);
            at += length;
            continue;
        }
        length = 2 + (control >> 5) + (control >> 5 == 7 ? *at++ : 0U);
        if (at == end)
            return false;
        const size_t distance = ((control & 0x1F) << 8 | *at++) + 1;
        if (distance > done || length > size - done)
            return false;
        /* Whole words may be copied if they fit, and if no word overlaps its own source. */
        if (distance >= 8 && length + 8 <= size - done)
            for (size_t i = done; i < done + length; i += 8)
                memcpy(to + i, to + i - distance, 8);
        else
            for (size_t i = done; i < done + length; i++)
                to[i] = to[i - distance];
    }
    return at == end && done == size;
}

static struct bzd_slice take_lzf(struct bzd_rdb_cursor *cursor, struct bzd_rdb_scratch *scratch) {
    uint64_t packed_size = bzd_rdb_take_length(cursor);
    uint64_t size = bzd_rdb_take_length(cursor);
    struct bzd_slice packed = bzd_rdb_take_bytes(cursor, packed_size);
    if (!bzd_rdb_require(cursor, size > 0 && size <= UNPACKED_MAX && size / LZF_GAIN_MAX <= packed_size))
        return nothing;
    bzd_free(cursor->env, scratch->unpacked);
    scratch->unpacked = bzd_alloc(cursor->env, (size_t)size);
    if (scratch->unpacked == NULL) {
        bzd_rdb_fail(cursor, BLITZDB_NO_MEMORY);
        return nothing;
    }
    bool is_whole = bzd_rdb_require(cursor, unpack_lzf(packed, scratch->unpacked, (size_t)size));
    return is_whole ? (struct bzd_slice){scratch->unpacked, (size_t)size} : nothing;
}

struct bzd_slice bzd_rdb_digits(int64_t number, struct bzd_rdb_scratch *scratch) {
    return (struct bzd_slice){scratch->digits, bzd_format_integer(number, scratch->digits)};
}

struct bzd_slice bzd_rdb_take_string(struct bzd_rdb_cursor *cursor, struct bzd_rdb_scratch *scratch) {
    int kind = bzd_rdb_take_if(cursor, BZD_RDB_INT8, BZD_RDB_LZF);
    if (kind < 0)
        return bzd_rdb_take_bytes(cursor, bzd_rdb_take_length(cursor));
    if (kind == BZD_RDB_LZF)
        return take_lzf(cursor, scratch);
    return bzd_rdb_digits(bzd_rdb_take_signed(cursor, 1U << (kind - BZD_RDB_INT8)), scratch);
}
