/**
 * @file
 * @brief Reads the numbers, lengths and strings of RDB out of foreign bytes.
 *
 * The first failure stays in the cursor; from then on it stands still and gives zeros and empty strings. So a
 * caller reads on and asks once. Nothing is allocated but for what LZF can make of the bytes that are there.
 */
#ifndef BZD_RDB_CURSOR_H
#define BZD_RDB_CURSOR_H

#include "base/alloc.h"
#include "base/number.h"
#include "dump/format.h"

struct bzd_rdb_cursor {
    const char *at, *end;
    blitzdb_status status;  /**< of the first failure, as blitzdb_rdb_decode() lists them */
    const blitzdb_env *env; /**< needed only by bzd_rdb_take_string() */
};

/** Holds a string that does not stand in the bytes as it is, until the next one. Zeroed is empty. */
struct bzd_rdb_room {
    char digits[BZD_INTEGER_TEXT_MAX];
    char *unpacked; /**< to be released through the cursor's `env` */
};

static inline struct bzd_rdb_cursor bzd_rdb_over(struct bzd_slice bytes) {
    return (struct bzd_rdb_cursor){bytes.data, (const char *)bytes.data + bytes.size, BLITZDB_OK, NULL};
}

static inline bool bzd_rdb_is_good(const struct bzd_rdb_cursor *cursor) {
    return cursor->status == BLITZDB_OK;
}

/** Records a status, unless the cursor has failed before. */
static inline void bzd_rdb_fail(struct bzd_rdb_cursor *cursor, blitzdb_status status) {
    if (bzd_rdb_is_good(cursor))
        cursor->status = status;
}

/** The data is bad unless this holds; answers whether all is good so far. */
static inline bool bzd_rdb_require(struct bzd_rdb_cursor *cursor, bool holds) {
    if (!holds)
        bzd_rdb_fail(cursor, BLITZDB_CORRUPT);
    return holds && bzd_rdb_is_good(cursor);
}

struct bzd_slice bzd_rdb_take_bytes(struct bzd_rdb_cursor *cursor, uint64_t size);

/** Numbers of 1 to 8 bytes, the lowest first. */
uint64_t bzd_rdb_take_number(struct bzd_rdb_cursor *cursor, unsigned size);
int64_t bzd_rdb_take_signed(struct bzd_rdb_cursor *cursor, unsigned size);

/** Takes the next byte if it is one of those from `least` to `most`; else answers -1. */
int bzd_rdb_take_if(struct bzd_rdb_cursor *cursor, uint8_t least, uint8_t most);

uint64_t bzd_rdb_take_length(struct bzd_rdb_cursor *cursor);

/** The string lies in the bytes or in the room. */
struct bzd_slice bzd_rdb_take_string(struct bzd_rdb_cursor *cursor, struct bzd_rdb_room *room);

/** The string that an integer stands for. */
struct bzd_slice bzd_rdb_digits(int64_t number, struct bzd_rdb_room *room);

#endif
