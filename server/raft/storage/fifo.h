/**
 * @file
 * @brief A contiguous byte buffer that grows at the end and is consumed from the front.
 */
#ifndef BLITZDB_SERVER_FIFO_H
#define BLITZDB_SERVER_FIFO_H

#include <blitzdb/env.h>

/** A zeroed buffer is empty. The owner frees `memory`, and may change `size` within the reserved space. */
struct bzs_fifo {
    uint8_t *memory;
    size_t skipped, size, capacity;
};

/** Returns the address of a byte. The address is valid until the next reserve, push or drop. */
static inline void *bzs_fifo_at(const struct bzs_fifo *fifo, uint64_t offset) {
    return fifo->memory + fifo->skipped + offset;
}

/** Makes room for `more` bytes. Returns 0 or ENOMEM. */
int bzs_fifo_reserve(const blitzdb_env *env, struct bzs_fifo *fifo, size_t more);
/** Appends bytes. Returns 0 or ENOMEM. */
int bzs_fifo_push(const blitzdb_env *env, struct bzs_fifo *fifo, const void *item, size_t size);
/** Removes bytes from the front, and releases surplus memory that a burst has left. */
void bzs_fifo_drop(const blitzdb_env *env, struct bzs_fifo *fifo, size_t size);

#endif
