/**
 * @file
 * @brief Keeps the large input and output buffers that a thread has released, until it needs them again.
 *
 * The C library returns large blocks to the system. Without spares, every large command and reply would pay
 * for new pages, which costs more than copying its bytes.
 *
 * The functions act on the spares of the calling thread. A thread that has not called
 * bzs_spare_buffers_attach() keeps nothing. All buffers come from malloc(), so a buffer may also be passed to
 * realloc() or free(), by any thread.
 */
#ifndef BLITZDB_SERVER_SPARE_BUFFERS_H
#define BLITZDB_SERVER_SPARE_BUFFERS_H

#include <stdbool.h>
#include <stddef.h>

enum {
    BZS_SPARE_BUFFER_SIZE_MIN = 128 * 1024 + 1, /**< The C library reuses smaller blocks well enough. */
    BZS_SPARE_BUFFERS_MAX = 8,
    BZS_SPARE_BYTES_MAX = 32 * 1024 * 1024,
};

/** A block from malloc(), and its size. */
struct bzs_buffer {
    char *data;
    size_t capacity;
};

/** The spares of one thread. A zeroed structure is empty. */
struct bzs_spare_buffers {
    struct bzs_buffer buffers[BZS_SPARE_BUFFERS_MAX]; /**< the oldest first */
    unsigned count;
    /** The number of buffers that have been unused since the last call of bzs_spare_buffers_age(). */
    unsigned old_count;
    size_t bytes;
};

/**
 * Frees the calling thread's spare buffers, and makes the thread keep future ones in `spares`. If `spares` is
 * NULL, the thread keeps no spare buffers.
 */
void bzs_spare_buffers_attach(struct bzs_spare_buffers *spares);

/** Frees the spares that have not been used since the previous call. */
void bzs_spare_buffers_age(void);

/**
 * Returns a buffer that begins with the `size` bytes at `offset` in `old`, and releases `old`. The result has
 * `capacity` bytes, or up to `spare_max` bytes if a spare buffer is reused. If there is no memory, the
 * result's `data` is NULL and `old` is unchanged.
 */
struct bzs_buffer bzs_buffer_resize(struct bzs_buffer old, size_t offset, size_t size, size_t capacity,
                                    size_t spare_max);

/** Keeps a buffer as a spare, or frees it. */
void bzs_buffer_release(struct bzs_buffer buffer);

#endif
