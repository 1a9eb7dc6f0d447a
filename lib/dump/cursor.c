#include "rdb/cursor.h"

#include <stdlib.h>
#include <string.h>

enum {
    LZF_GAIN_MAX = 88,     /* three bytes stand for a run of at most 264 */
    UNPACKED_MAX = 1 << 30 /* a packed form around the largest element fits */
};

static const struct bzs_slice nothing = {"", 0};

struct bzs_slice bzs_rdb_take_bytes(struct bzs_rdb_cursor *cursor, uint64_t size) {
    if (size > (uint64_t)(cursor->end - cursor->at))
        bzs_rdb_fail(cursor, BZS_RDB_CUT_OFF);
    if (!bzs_rdb_is_good(cursor))
        return nothing;
    cursor->at += size;
    return (struct bzs_slice){cursor->at - size, (size_t)size};
}

uint64_t bzs_rdb_take_number(struct bzs_rdb_cursor *cursor, unsigned size) {
    struct bzs_slice bytes = bzs_rdb_take_bytes(cursor, size);
    uint64_t number = 0;
    for (size_t i = bytes.size; i-- > 0;)
        number = number << 8 | (uint8_t)bytes.data[i];
    return number;
}

int64_t bzs_rdb_take_signed(struct bzs_rdb_cursor *cursor, unsigned size) {
    uint64_t sign = UINT64_C(1) << (8 * size - 1);
    return (int64_t)((bzs_rdb_take_number(cursor, size) ^ sign) - sign);
}

int bzs_rdb_take_if(struct bzs_rdb_cursor *cursor, uint8_t least, uint8_t most) {
    bool is_there = bzs_rdb_is_good(cursor) && cursor->at < cursor->end;
    if (!is_there || (uint8_t)*cursor->at < least || (uint8_t)*cursor->at > most)
        return -1;
    return (uint8_t)*cursor->at++;
}

uint64_t bzs_rdb_take_length(struct bzs_rdb_cursor *cursor) {
    uint64_t first = bzs_rdb_take_number(cursor, 1);
    if (first < BZS_RDB_LENGTH_14)
        return first;
    if (first < BZS_RDB_LENGTH_32)
        return (first & 0x3F) << 8 | bzs_rdb_take_number(cursor, 1);
    if (first == BZS_RDB_LENGTH_32)
        return __builtin_bswap32((uint32_t)bzs_rdb_take_number(cursor, 4));
    bzs_rdb_require(cursor, first == BZS_RDB_LENGTH_64);
    return __builtin_bswap64(bzs_rdb_take_number(cursor, 8));
}

/** Takes one piece of LZF, bytes as they are or a run that was there before; answers how many it made. */
static size_t unpack_piece(struct bzs_rdb_cursor *from, char *to, size_t done, size_t left) {
    size_t control = (size_t)bzs_rdb_take_number(from, 1);
    if (control < 32) {
        bzs_rdb_require(from, control < left);
        struct bzs_slice bytes = bzs_rdb_take_bytes(from, control + 1);
        memcpy(to + done, bytes.data, bytes.size);
        return bytes.size;
    }
    size_t size = 2 + (control >> 5) + (control >> 5 == 7 ? (size_t)bzs_rdb_take_number(from, 1) : 0);
    size_t distance = ((control & 0x1F) << 8 | (size_t)bzs_rdb_take_number(from, 1)) + 1;
    if (!bzs_rdb_require(from, distance <= done && size <= left))
        return 0;
    for (size_t i = done; i < done + size; i++)
        to[i] = to[i - distance]; /* the run may reach into itself */
    return size;
}

static struct bzs_slice take_lzf(struct bzs_rdb_cursor *cursor, struct bzs_rdb_room *room) {
    uint64_t packed_size = bzs_rdb_take_length(cursor);
    uint64_t size = bzs_rdb_take_length(cursor);
    struct bzs_rdb_cursor from = bzs_rdb_over(bzs_rdb_take_bytes(cursor, packed_size));
    if (!bzs_rdb_require(cursor, size > 0 && size <= UNPACKED_MAX && size / LZF_GAIN_MAX <= packed_size))
        return nothing;
    free(room->unpacked);
    room->unpacked = malloc((size_t)size);
    if (room->unpacked == NULL) {
        bzs_rdb_fail(cursor, BZS_RDB_NO_MEMORY);
        return nothing;
    }
    size_t done = 0;
    while (bzs_rdb_is_good(&from) && from.at < from.end)
        done += unpack_piece(&from, room->unpacked, done, (size_t)size - done);
    bool is_whole = bzs_rdb_require(cursor, bzs_rdb_is_good(&from) && done == size);
    return is_whole ? (struct bzs_slice){room->unpacked, done} : nothing;
}

struct bzs_slice bzs_rdb_digits(int64_t number, struct bzs_rdb_room *room) {
    return (struct bzs_slice){room->digits, bzs_format_integer(number, room->digits)};
}

struct bzs_slice bzs_rdb_take_string(struct bzs_rdb_cursor *cursor, struct bzs_rdb_room *room) {
    int kind = bzs_rdb_take_if(cursor, BZS_RDB_INT8, BZS_RDB_LZF);
    if (kind < 0)
        return bzs_rdb_take_bytes(cursor, bzs_rdb_take_length(cursor));
    if (kind == BZS_RDB_LZF)
        return take_lzf(cursor, room);
    return bzs_rdb_digits(bzs_rdb_take_signed(cursor, 1U << (kind - BZS_RDB_INT8)), room);
}
