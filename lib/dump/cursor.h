/**
 * @file
 * @brief Reads the numbers, lengths and strings of RDB from untrusted bytes.
 *
 * The cursor keeps its first failure. After that it does not advance, and returns zeros and empty strings, so
 * a caller can continue reading and check the status once at the end. It allocates memory only to decompress
 * LZF, and never more than the remaining input could expand to.
 */
#ifndef BZD_RDB_CURSOR_H
#define BZD_RDB_CURSOR_H

#include "base/alloc.h"
#include "base/number.h"
#include "dump/format.h"

struct bzd_rdb_cursor {
    const char *at, *end;
    blitzdb_status status;  /**< the first failure; blitzdb_rdb_decode() lists the statuses */
    const blitzdb_env *env; /**< needed only by bzd_rdb_take_string() */
};

/**
 * Holds a string that had to be decoded, until the next string replaces it. Initialize the structure with
 * zeros.
 */
struct bzd_rdb_scratch {
    char digits[BZD_INTEGER_TEXT_MAX];
    char *unpacked; /**< to be released through the cursor's `env` */
};

static inline struct bzd_rdb_cursor bzd_rdb_cursor_of(struct bzd_slice bytes) {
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

/** Fails the cursor with CORRUPT unless `holds` is true. Returns true if the cursor has not failed. */
static inline bool bzd_rdb_require(struct bzd_rdb_cursor *cursor, bool holds) {
    if (!holds)
        bzd_rdb_fail(cursor, BLITZDB_CORRUPT);
    return holds && bzd_rdb_is_good(cursor);
}

static inline struct bzd_slice bzd_rdb_take_bytes(struct bzd_rdb_cursor *cursor, uint64_t size) {
    if (size > (uint64_t)(cursor->end - cursor->at))
        bzd_rdb_fail(cursor, BLITZDB_BUFFER_TOO_SMALL);
    if (!bzd_rdb_is_good(cursor))
        return (struct bzd_slice){"", 0};
    cursor->at += size;
    return (struct bzd_slice){cursor->at - size, (size_t)size};
}

static inline uint8_t bzd_rdb_take_byte(struct bzd_rdb_cursor *cursor) {
    if (cursor->at == cursor->end)
        bzd_rdb_fail(cursor, BLITZDB_BUFFER_TOO_SMALL);
    return bzd_rdb_is_good(cursor) ? (uint8_t)*cursor->at++ : 0;
}

/** These functions read little-endian numbers of 1 to 8 bytes. */
uint64_t bzd_rdb_take_number(struct bzd_rdb_cursor *cursor, unsigned size);
int64_t bzd_rdb_take_signed(struct bzd_rdb_cursor *cursor, unsigned size);

/** Takes and returns the next byte if it is from `least` to `most`. Otherwise it returns -1. */
static inline int bzd_rdb_take_if(struct bzd_rdb_cursor *cursor, uint8_t least, uint8_t most) {
    bool is_there = bzd_rdb_is_good(cursor) && cursor->at < cursor->end;
    if (!is_there || (uint8_t)*cursor->at < least || (uint8_t)*cursor->at > most)
        return -1;
    return (uint8_t)*cursor->at++;
}

uint64_t bzd_rdb_take_length(struct bzd_rdb_cursor *cursor);

/** Reads a string. The result points into the input or into `scratch`. */
struct bzd_slice bzd_rdb_take_string(struct bzd_rdb_cursor *cursor, struct bzd_rdb_scratch *scratch);

/** Formats an integer as a string in `scratch`. */
struct bzd_slice bzd_rdb_digits(int64_t number, struct bzd_rdb_scratch *scratch);

#endif
