/**
 * @file
 * @brief Tunes and queries the C library's allocator, where that is possible. musl has no such calls.
 */
#ifndef BZS_HEAP_H
#define BZS_HEAP_H

#include <stdbool.h>
#include <stddef.h>

/**
 * Makes the allocator return large blocks to the system when they are freed. By default, glibc raises its
 * mmap threshold after each such block and keeps later ones. The memory of one large command, or of an
 * attack, would then stay with the process forever.
 */
void bzs_heap_keep_nothing_large(void);
/** Returns free memory to the system now. */
void bzs_heap_trim(void);
/**
 * Reports the bytes in use, and the bytes obtained from the system. Returns false if the allocator cannot
 * tell.
 */
bool bzs_heap_sizes(size_t *used_out, size_t *taken_out);

#endif
