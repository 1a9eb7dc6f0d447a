#include "base/bytes.h"

#include "base/alloc.h"

static bool halves_equal(const uint8_t *a, const uint8_t *b) {
    uint32_t left, right;
    memcpy(&left, a, sizeof left);
    memcpy(&right, b, sizeof right);
    return left == right;
}

/*
 * For up to 32 bytes, a few overlapping loads are faster than the masked vector loads of memcmp(). The sizes
 * from 8 to 16 need no case here, because bzd_slice_equal() compares them inline.
 */
bool bzd_bytes_equal(const uint8_t *a, const uint8_t *b, size_t size) {
    if (size > 16 && size <= 32)
        return bzd_words_equal(a, b, 16) && bzd_words_equal(a + size - 16, b + size - 16, 16);
    if (size >= 8)
        return memcmp(a, b, size) == 0;
    if (size >= 4)
        return halves_equal(a, b) && halves_equal(a + size - 4, b + size - 4);
    return size == 0 || (a[0] == b[0] && a[size / 2] == b[size / 2] && a[size - 1] == b[size - 1]);
}

enum { COPY_PIECE = 2048 };

static __attribute__((noinline)) void copy_in_pieces(uint8_t *to, const uint8_t *from, size_t size) {
    for (size_t at = 0; at < size; at += COPY_PIECE)
        memmove(to + at, from + at, size - at < COPY_PIECE ? size - at : COPY_PIECE);
}

/*
 * glibc 2.36 copies more than 2 KiB with `rep movsb`. Some AMD processors run that instruction 20 times
 * slower if the target's offset in its page of memory is 1 to 31 bytes above the source's. That happens
 * often, because large blocks have the same alignment, and differ only in the header before the bytes.
 *
 * The code calls memmove(), because the compiler could replace memcpy() with the same instruction.
 */
void bzd_copy_long(void *to, const void *from, size_t size) {
    if (size > COPY_PIECE && ((uintptr_t)to - (uintptr_t)from - 1) % 4096 < 31)
        copy_in_pieces(to, from, size);
    else if (size > 0)
        memmove(to, from, size);
}

void bzd_buffer_init(struct bzd_buffer *buffer, const blitzdb_env *env) {
    *buffer = (struct bzd_buffer){.env = env};
}

void bzd_buffer_deinit(struct bzd_buffer *buffer) {
    if (buffer->data != NULL)
        bzd_free(buffer->env, buffer->data);
    bzd_buffer_init(buffer, buffer->env);
}

/** The next capacity that holds `needed`: at least double, unless doubling would overflow. */
static size_t grown_capacity(size_t capacity, size_t needed) {
    size_t doubled = capacity <= SIZE_MAX / 2 ? capacity * 2 : needed;
    if (doubled < 64)
        doubled = 64;
    return doubled > needed ? doubled : needed;
}

blitzdb_status bzd_buffer_reserve(struct bzd_buffer *buffer, size_t extra) {
    if (extra <= buffer->capacity - buffer->size)
        return BLITZDB_OK;
    if (extra > SIZE_MAX - buffer->size)
        return BLITZDB_NO_MEMORY;

    size_t capacity = grown_capacity(buffer->capacity, buffer->size + extra);
    uint8_t *data = bzd_realloc(buffer->env, buffer->data, capacity);
    if (data == NULL)
        return BLITZDB_NO_MEMORY;
    buffer->data = data;
    buffer->capacity = capacity;
    return BLITZDB_OK;
}

blitzdb_status bzd_buffer_reserve_beyond(struct bzd_buffer *buffer, uint8_t *room, size_t extra) {
    if (extra <= buffer->capacity - buffer->size)
        return BLITZDB_OK;
    if (room == NULL || buffer->data != room)
        return bzd_buffer_reserve(buffer, extra);
    buffer->data = NULL;
    const blitzdb_status status = bzd_buffer_reserve(buffer, extra);
    buffer->data = status == BLITZDB_OK ? memcpy(buffer->data, room, buffer->size) : room;
    return status;
}

blitzdb_status bzd_buffer_append(struct bzd_buffer *buffer, const void *data, size_t size) {
    if (size == 0)
        return BLITZDB_OK;
    blitzdb_status status = bzd_buffer_reserve(buffer, size);
    if (status != BLITZDB_OK)
        return status;
    memcpy(buffer->data + buffer->size, data, size);
    buffer->size += size;
    return BLITZDB_OK;
}

void bzd_buffer_clear(struct bzd_buffer *buffer, size_t keep) {
    buffer->size = 0;
    if (buffer->capacity > keep)
        bzd_buffer_deinit(buffer);
}

void bzd_swap_bytes(uint8_t *first, uint8_t *second, size_t size) {
    size_t done = 0;
    for (uint64_t word; done + sizeof word <= size; done += sizeof word) {
        memcpy(&word, first + done, sizeof word);
        memcpy(first + done, second + done, sizeof word);
        memcpy(second + done, &word, sizeof word);
    }
    for (; done < size; done++) {
        const uint8_t byte = first[done];
        first[done] = second[done];
        second[done] = byte;
    }
}
