/**
 * @file
 * @brief A cursor that reads the varints (LEB128) of a dump from bytes that may be damaged.
 */
#ifndef BLITZDB_TRANSFER_VARINT_H
#define BLITZDB_TRANSFER_VARINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/varint.h"

/** The cursor. A read past the end sets `failed`, and all later reads return 0 or NULL. */
struct bzx_cursor {
    const uint8_t *at;
    size_t left;
    bool failed;
};

/** Skips `size` bytes and returns their address. */
static inline const uint8_t *bzx_cursor_bytes(struct bzx_cursor *cursor, uint64_t size) {
    const uint8_t *bytes = cursor->at;
    cursor->failed |= size > cursor->left;
    if (cursor->failed)
        return NULL;
    cursor->at += size;
    cursor->left -= (size_t)size;
    return bytes;
}

/** Reads a varint. A number of more than 64 bits sets `failed`. */
static inline uint64_t bzx_cursor_varint(struct bzx_cursor *cursor) {
    uint64_t number = 0;
    for (unsigned shift = 0;; shift += 7) {
        const uint8_t *byte = bzx_cursor_bytes(cursor, 1);
        cursor->failed |= byte != NULL && shift == 63 && *byte > 1;
        if (byte == NULL || cursor->failed)
            return 0;
        number |= (uint64_t)(*byte & 0x7F) << shift;
        if (*byte < 0x80)
            return number;
    }
}

#endif
