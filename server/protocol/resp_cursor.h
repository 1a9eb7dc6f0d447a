/**
 * @file
 * @brief Reads the usual forms of RESP lengths and arguments quickly, for resp.c and resp_batch.c.
 *
 * Each function returns false if the input is incomplete, malformed or unusual. The cursor is then undefined,
 * and the caller leaves the input to the full parser in resp.c, which reports the errors.
 */
#ifndef BLITZDB_SERVER_RESP_CURSOR_H
#define BLITZDB_SERVER_RESP_CURSOR_H

#include <stdbool.h>
#include <stddef.h>

#include "base/slice.h"

/** The input that has not been read yet. */
struct bzs_resp_cursor {
    const char *at;
    const char *end;
};

/** Implements bzs_resp_read_length() for any number of digits. The input has at least five bytes. */
bool bzs_resp_read_long_length(struct bzs_resp_cursor *cursor, size_t *length_out);

/** Reads a type byte, a length and CR LF. Most lengths have one or two digits. */
static inline bool bzs_resp_read_length(struct bzs_resp_cursor *cursor, char type, size_t *length_out) {
    const char *at = cursor->at;
    if (cursor->end - at < 5 || at[0] != type)
        return false;
    unsigned first = (unsigned)(unsigned char)at[1] - '0';
    unsigned second = (unsigned)(unsigned char)at[2] - '0';
    if (first <= 9 && at[2] == '\r' && at[3] == '\n') {
        *length_out = first;
        cursor->at = at + 4;
        return true;
    }
    if (first - 1 <= 8 && second <= 9 && at[3] == '\r' && at[4] == '\n') {
        *length_out = first * 10 + second;
        cursor->at = at + 5;
        return true;
    }
    return bzs_resp_read_long_length(cursor, length_out);
}

/** Reads one argument. As in Redis, the two bytes after it are skipped without being checked. */
static inline bool bzs_resp_read_argument(struct bzs_resp_cursor *cursor, size_t bulk_size_max,
                                          struct bzs_slice *argument_out) {
    size_t size;
    if (!bzs_resp_read_length(cursor, '$', &size) || size > bulk_size_max ||
        (size_t)(cursor->end - cursor->at) < size + 2)
        return false;
    *argument_out = (struct bzs_slice){cursor->at, size};
    cursor->at += size + 2;
    return true;
}

#endif
