/**
 * @file
 * @brief Reads the numbers, lengths and strings of RDB out of foreign bytes.
 *
 * The first failure stays in the cursor; from then on it stands still and gives zeros and empty strings. So a
 * caller reads on and asks once. Nothing is allocated but for what LZF can make of the bytes that are there.
 */
#ifndef BLITZDB_SERVER_RDB_CURSOR_H
#define BLITZDB_SERVER_RDB_CURSOR_H

#include "base/decimal.h"
#include "rdb/format.h"

enum bzs_rdb_result {
    BZS_RDB_OK,
    BZS_RDB_BAD_CHECKSUM,
    BZS_RDB_BAD_DATA,
    BZS_RDB_CUT_OFF,
    BZS_RDB_UNKNOWN, /**< a version or an encoding that is not read here */
    BZS_RDB_NO_MEMORY,
};

struct bzs_rdb_cursor {
    const char *at, *end;
    enum bzs_rdb_result result;
};

/** Holds a string that does not stand in the bytes as it is, until the next one. Zeroed is empty. */
struct bzs_rdb_room {
    char digits[BZS_DECIMAL_SIZE];
    char *unpacked; /**< to be released with free() */
};

static inline struct bzs_rdb_cursor bzs_rdb_over(struct bzs_slice bytes) {
    return (struct bzs_rdb_cursor){bytes.data, bytes.data + bytes.size, BZS_RDB_OK};
}

static inline bool bzs_rdb_is_good(const struct bzs_rdb_cursor *cursor) {
    return cursor->result == BZS_RDB_OK;
}

/** Notes a failure, if it is the first. */
static inline void bzs_rdb_fail(struct bzs_rdb_cursor *cursor, enum bzs_rdb_result result) {
    if (bzs_rdb_is_good(cursor))
        cursor->result = result;
}

/** The data is bad unless this holds; answers whether all is good so far. */
static inline bool bzs_rdb_require(struct bzs_rdb_cursor *cursor, bool holds) {
    if (!holds)
        bzs_rdb_fail(cursor, BZS_RDB_BAD_DATA);
    return holds && bzs_rdb_is_good(cursor);
}

struct bzs_slice bzs_rdb_take_bytes(struct bzs_rdb_cursor *cursor, uint64_t size);

/** Numbers of 1 to 8 bytes, the lowest first. */
uint64_t bzs_rdb_take_number(struct bzs_rdb_cursor *cursor, unsigned size);
int64_t bzs_rdb_take_signed(struct bzs_rdb_cursor *cursor, unsigned size);

/** Takes the next byte if it is one of those from `least` to `most`; else answers -1. */
int bzs_rdb_take_if(struct bzs_rdb_cursor *cursor, uint8_t least, uint8_t most);

uint64_t bzs_rdb_take_length(struct bzs_rdb_cursor *cursor);

/** The string lies in the bytes or in the room. */
struct bzs_slice bzs_rdb_take_string(struct bzs_rdb_cursor *cursor, struct bzs_rdb_room *room);

/** The string that an integer stands for. */
struct bzs_slice bzs_rdb_digits(int64_t number, struct bzs_rdb_room *room);

#endif
