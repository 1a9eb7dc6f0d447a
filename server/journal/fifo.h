/**
 * @file
 * @brief Bytes in one piece of memory that come at the end and go at the front.
 */
#ifndef BLITZDB_SERVER_FIFO_H
#define BLITZDB_SERVER_FIFO_H

#include <blitzdb/env.h>

/** Zeroed: empty. Its owner frees `memory`, and may change `size` within what is reserved. */
struct bzs_fifo {
    uint8_t *memory;
    size_t skipped, size, capacity;
};

/** The address of a byte, until the next call below. */
static inline void *bzs_fifo_at(const struct bzs_fifo *fifo, uint64_t offset) {
    return fifo->memory + fifo->skipped + offset;
}

/** Makes room for more bytes; ENOMEM. */
int bzs_fifo_reserve(const blitzdb_env *env, struct bzs_fifo *fifo, size_t more);
/** Adds to the end; ENOMEM. */
int bzs_fifo_push(const blitzdb_env *env, struct bzs_fifo *fifo, const void *item, size_t size);
/** Takes from the front, and gives back what memory a burst has left over. */
void bzs_fifo_drop(const blitzdb_env *env, struct bzs_fifo *fifo, size_t size);

#endif
