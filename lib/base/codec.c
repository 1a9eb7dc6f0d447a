#include "base/codec.h"

uint8_t *bzd_put_varint(uint8_t *to, uint64_t number) {
    while (number >= 0x80) {
        *to++ = (uint8_t)(number | 0x80);
        number >>= 7;
    }
    *to++ = (uint8_t)number;
    return to;
}

size_t bzd_varint_size(uint64_t number) {
    size_t size = 1;
    while (number >= 0x80) {
        number >>= 7;
        size++;
    }
    return size;
}

uint8_t *bzd_put_sized(uint8_t *to, struct bzd_slice bytes) {
    to = bzd_put_varint(to, bytes.size);
    bzd_copy_long(to, bytes.data, bytes.size);
    return to + bytes.size;
}

struct bzd_cursor bzd_cursor_over(struct bzd_slice bytes) {
    const uint8_t *begin = bytes.data;
    /* NULL + 0 is undefined in C, and an empty slice may be NULL. */
    struct bzd_cursor cursor = {begin, bytes.size > 0 ? begin + bytes.size : begin, false};
    return cursor;
}

size_t bzd_cursor_left(const struct bzd_cursor *cursor) {
    return cursor->failed ? 0 : (size_t)(cursor->end - cursor->at);
}

/** Steps over `size` bytes and returns where they begin, or NULL (the cursor has failed). */
static const uint8_t *take(struct bzd_cursor *cursor, uint64_t size) {
    if (size > bzd_cursor_left(cursor)) {
        cursor->failed = true;
        return NULL;
    }
    const uint8_t *at = cursor->at;
    if (size > 0)
        cursor->at += size;
    return at;
}

uint8_t bzd_cursor_u8(struct bzd_cursor *cursor) {
    const uint8_t *at = take(cursor, 1);
    return at != NULL ? *at : 0;
}

uint64_t bzd_cursor_varint(struct bzd_cursor *cursor) {
    if (bzd_cursor_left(cursor) > 0 && *cursor->at < 0x80) /* Most numbers have one byte. */
        return *cursor->at++;
    uint64_t number = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
        const uint8_t *at = take(cursor, 1);
        if (at == NULL)
            return 0;
        /* The tenth byte has room for one bit only, and none may follow it. */
        if (shift == 63 && *at > 1)
            break;
        number |= (uint64_t)(*at & 0x7f) << shift;
        if (*at < 0x80)
            return number;
    }
    cursor->failed = true;
    return 0;
}

struct bzd_slice bzd_cursor_bytes(struct bzd_cursor *cursor, uint64_t size) {
    const uint8_t *at = take(cursor, size);
    return bzd_slice_of(at, at != NULL ? (size_t)size : 0);
}

struct bzd_slice bzd_cursor_sized(struct bzd_cursor *cursor, uint64_t most) {
    const uint8_t *at = cursor->at;
    const size_t left = bzd_cursor_left(cursor);
    if (left > 0 && *at < 0x80 && *at < left && *at <= most) { /* Most sizes have one byte. */
        cursor->at += 1 + *at;
        return bzd_slice_of(at + 1, *at);
    }
    uint64_t size = bzd_cursor_varint(cursor);
    cursor->failed |= size > most;
    return bzd_cursor_bytes(cursor, size);
}
