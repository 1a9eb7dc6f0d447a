/**
 * @file
 * @brief Reads the framing around values: the records of an RDB file, and the messages of a cluster.
 *
 * The library decodes the values and strings themselves (blitzdb/rdb.h). The cursor keeps its first failure,
 * and from then on returns zeros and empty strings. A caller can therefore make several reads and check for a
 * failure once at the end.
 */
#ifndef BLITZDB_SERVER_RDB_CURSOR_H
#define BLITZDB_SERVER_RDB_CURSOR_H

#include <blitzdb/rdb.h>

#include "base/slice.h"

enum bzs_rdb_result {
    BZS_RDB_OK,
    BZS_RDB_BAD_CHECKSUM,
    BZS_RDB_BAD_DATA,
    BZS_RDB_TRUNCATED,
    BZS_RDB_UNKNOWN, /**< a version or an encoding that is not supported */
    BZS_RDB_NO_MEMORY,
};

/**
 * The first byte of an RDB length. A length below 64 is that byte itself. Otherwise the byte says whether the
 * length has 14, 32 or 64 bits, which are big endian.
 */
enum { BZS_RDB_LENGTH_14 = 0x40, BZS_RDB_LENGTH_32 = 0x80, BZS_RDB_LENGTH_64 = 0x81 };

struct bzs_rdb_cursor {
    const char *at, *end;
    enum bzs_rdb_result result;
};

/** Holds a string that had to be decoded, until the next one is read. It starts zeroed. */
struct bzs_rdb_scratch {
    char *unpacked; /**< to be released with free() */
    size_t size;
};

static inline struct bzs_rdb_cursor bzs_rdb_cursor_of(struct bzs_slice bytes) {
    return (struct bzs_rdb_cursor){bytes.data, bytes.data + bytes.size, BZS_RDB_OK};
}

static inline bool bzs_rdb_is_good(const struct bzs_rdb_cursor *cursor) {
    return cursor->result == BZS_RDB_OK;
}

/** Records a failure, if it is the first. */
static inline void bzs_rdb_fail(struct bzs_rdb_cursor *cursor, enum bzs_rdb_result result) {
    if (bzs_rdb_is_good(cursor))
        cursor->result = result;
}

/** Marks the data as bad unless the condition holds. Returns true if nothing has failed so far. */
static inline bool bzs_rdb_require(struct bzs_rdb_cursor *cursor, bool holds) {
    if (!holds)
        bzs_rdb_fail(cursor, BZS_RDB_BAD_DATA);
    return holds && bzs_rdb_is_good(cursor);
}

struct bzs_slice bzs_rdb_take_bytes(struct bzs_rdb_cursor *cursor, uint64_t size);
/** Reads a little-endian number of 1 to 8 bytes. */
uint64_t bzs_rdb_take_number(struct bzs_rdb_cursor *cursor, unsigned size);
uint64_t bzs_rdb_take_length(struct bzs_rdb_cursor *cursor);

/**
 * Passes the elements of a value to `visit`, which may be NULL. If `visit` stops early, that is recorded as a
 * lack of memory.
 */
void bzs_rdb_take_value(struct bzs_rdb_cursor *cursor, unsigned encoding, unsigned version,
                        blitzdb_element_fn visit, void *user);

/** Returns a string that points either into the cursor's bytes or into `scratch`. */
struct bzs_slice bzs_rdb_take_string(struct bzs_rdb_cursor *cursor, struct bzs_rdb_scratch *scratch);

#endif
