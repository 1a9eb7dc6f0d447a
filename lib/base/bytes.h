/**
 * @file
 * @brief Byte strings: a borrowed slice, and a buffer that owns what it holds and grows.
 *
 * A slice never outlives what it points into. A buffer belongs to one owner and one thread at a time; its
 * capacity doubles, so appending is amortised O(1) per byte.
 */
#ifndef BZD_BYTES_H
#define BZD_BYTES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <blitzdb/env.h>
#include <blitzdb/status.h>

/** Borrowed bytes; `data` may be NULL if `size` is 0. */
struct bzd_slice {
    const void *data;
    size_t size;
};

/** Owned bytes. */
struct bzd_buffer {
    const blitzdb_env *env;
    uint8_t *data;
    size_t size;
    size_t capacity;
};

/**
 * Copies bytes to a range that does not overlap them. The pointers may be NULL if `size` is 0. Use this
 * instead of memcpy() where a copy can have several kilobytes, because memcpy() is very slow for some
 * addresses.
 */
void bzd_copy_long(void *to, const void *from, size_t size);

/** Exchanges the contents of two ranges that do not overlap. */
void bzd_swap_bytes(uint8_t *first, uint8_t *second, size_t size);

static inline struct bzd_slice bzd_slice_of(const void *data, size_t size) {
    struct bzd_slice slice = {data, size};
    return slice;
}

/** Whether two runs of 8 to 16 bytes are the same: two overlapping words of each. */
static inline bool bzd_words_equal(const uint8_t *a, const uint8_t *b, size_t size) {
    uint64_t words[4];
    memcpy(&words[0], a, 8);
    memcpy(&words[1], b, 8);
    memcpy(&words[2], a + size - 8, 8);
    memcpy(&words[3], b + size - 8, 8);
    return ((words[0] ^ words[1]) | (words[2] ^ words[3])) == 0;
}

/** Returns true if two runs of bytes are the same. The pointers may be NULL if `size` is 0. */
bool bzd_bytes_equal(const uint8_t *a, const uint8_t *b, size_t size);

/** Keys are compared in every look-up; the usual short ones without a call. */
static inline bool bzd_slice_equal(struct bzd_slice a, struct bzd_slice b) {
    if (a.size != b.size)
        return false;
    if (a.size - 8 <= 8)
        return bzd_words_equal((const uint8_t *)a.data, (const uint8_t *)b.data, a.size);
    return bzd_bytes_equal((const uint8_t *)a.data, (const uint8_t *)b.data, a.size);
}

/** Compares two byte strings as memcmp() does. A prefix sorts before the longer string. */
static inline int bzd_slice_compare(struct bzd_slice a, struct bzd_slice b) {
    size_t size = a.size < b.size ? a.size : b.size;
    int order = size > 0 ? memcmp(a.data, b.data, size) : 0;
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

/**
 * Copies up to a few hundred bytes. The addresses depend on branches, which the processor predicts, and not
 * on the size, which may still be on its way from memory.
 */
static inline __attribute__((always_inline)) void bzd_copy_short(uint8_t *to, const uint8_t *from,
                                                                 size_t size) {
    for (; __builtin_expect(size >= 64, 1); to += 64, from += 64) {
        memcpy(to, from, 64);
        size -= 64;
        if (__builtin_expect(size == 0, 1))
            return;
    }
#pragma GCC unroll 6
    for (unsigned bit = 0; bit < 6; bit++) {
        const size_t part = 32u >> bit;
        if ((size & part) != 0) {
            memcpy(to, from, part);
            to += part;
            from += part;
            __asm__("" : "+r"(to), "+r"(from));
        }
    }
}

/**
 * Copies as much of a value as fits into the caller's buffer, and reports the full size if the caller wants
 * it.
 */
static inline blitzdb_status bzd_copy_value(struct bzd_slice value, void *buffer, size_t buffer_size,
                                            size_t *value_size_out) {
    size_t size = value.size < buffer_size ? value.size : buffer_size;
    if (size > 0)
        memcpy(buffer, value.data, size);
    if (value_size_out != NULL)
        *value_size_out = value.size;
    return size == value.size ? BLITZDB_OK : BLITZDB_BUFFER_TOO_SMALL;
}

void bzd_buffer_init(struct bzd_buffer *buffer, const blitzdb_env *env);
void bzd_buffer_deinit(struct bzd_buffer *buffer);

/** Makes room for `extra` more bytes. BLITZDB_NO_MEMORY leaves the buffer as it was. */
blitzdb_status bzd_buffer_reserve(struct bzd_buffer *buffer, size_t extra);

/**
 * Works like bzd_buffer_reserve() for a buffer whose `data` may be `room`, which is memory of the caller. If
 * the room is too small, the bytes move to an allocation.
 */
blitzdb_status bzd_buffer_reserve_beyond(struct bzd_buffer *buffer, uint8_t *room, size_t extra);

/** Frees the memory of a buffer, unless that is still `room`. The buffer must not be used afterwards. */
static inline void bzd_buffer_free_beyond(struct bzd_buffer *buffer, const uint8_t *room) {
    if (buffer->data != room)
        bzd_buffer_deinit(buffer);
}

/** Appends; BLITZDB_NO_MEMORY leaves the buffer as it was. */
blitzdb_status bzd_buffer_append(struct bzd_buffer *buffer, const void *data, size_t size);

/** Empties and, above `keep` bytes of capacity, gives the memory back. */
void bzd_buffer_clear(struct bzd_buffer *buffer, size_t keep);

#endif
