/**
 * @file
 * @brief Allocates the large buffers of commands and replies, and keeps their pages for the next ones.
 *
 * The C library returns a large block to the system when it is freed. Every large command and reply would
 * then pay for new pages, which costs more than copying its bytes. The *buffer heap* instead divides one
 * mapping among the buffers of all threads, so a buffer of any size reuses the pages of earlier ones, and can
 * often grow in place. Only pages that have served several buffers recently are kept, and they are returned
 * to the system once they have belonged to no buffer for a second or two. A buffer may therefore be resident
 * as a whole, even if little of it has been written.
 *
 * A buffer comes from malloc() if it is small or very large, or if the buffer heap is full or has not been
 * started. All functions are thread-safe.
 */
#ifndef BLITZDB_SERVER_BUFFER_HEAP_H
#define BLITZDB_SERVER_BUFFER_HEAP_H

#include <stddef.h>

#include <blitzdb/env.h>

enum {
    BZS_LARGE_BUFFER_MIN = 128 * 1024 + 1, /**< The C library reuses smaller blocks well enough. */
    BZS_LARGE_BUFFER_MAX = 32 * 1024 * 1024,
    BZS_BUFFER_HEAP_SIZE = 256 * 1024 * 1024,
};

/**
 * Reserves the address space of the process's buffer heap, unless that has been done. It reserves nothing if
 * the process has a limit on its address space or its data, because the database may need all of that. After
 * this call, bzs_buffer_heap_age() must be called once a second.
 */
void bzs_buffer_heap_start(void);

/** Returns to the system the pages that have been unused since the previous call. */
void bzs_buffer_heap_age(void);

/** Returns all unused pages to the system. */
void bzs_buffer_heap_trim(void);

/** The memory of the buffer heap. */
struct bzs_buffer_heap_sizes {
    size_t used_bytes;
    size_t kept_bytes; /**< The unused memory that has not been returned to the system yet. */
};

/** Returns the current sizes. */
struct bzs_buffer_heap_sizes bzs_buffer_heap_sizes(void);

/**
 * An environment that makes a database take its large blocks from the buffer heap. Some of them last as long
 * as an index does, so databases may use only the first half of it.
 */
extern const blitzdb_env bzs_buffer_heap_env;

/** Returns uninitialized memory that is aligned for any type, or NULL if memory runs out. */
[[nodiscard]] void *bzs_buffer_alloc(size_t size);

/**
 * Changes the size of a buffer, which may be NULL, and keeps its first `kept_size` bytes. The buffer may
 * move. If memory runs out, the result is NULL and the buffer is unchanged.
 */
[[nodiscard]] void *bzs_buffer_resize(void *buffer, size_t kept_size, size_t size);

/**
 * Tells the heap that only the first `size` bytes of a buffer are needed. `size` is not 0. The buffer does
 * not move, and other threads may read these bytes meanwhile. A buffer that came from malloc() keeps its
 * size.
 */
void bzs_buffer_truncate(void *buffer, size_t size);

/** Frees a buffer, which may be NULL. A buffer must never be passed to free() or realloc(). */
void bzs_buffer_free(void *buffer);

#endif
