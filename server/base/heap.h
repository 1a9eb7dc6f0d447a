/**
 * @file
 * @brief Tunes and queries the C library's allocator, where that is possible. musl has no such calls.
 */
#ifndef BZS_HEAP_H
#define BZS_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/**
 * Makes the allocator return large blocks to the system when they are freed. By default, glibc raises its
 * mmap threshold after each such block and keeps later ones. The process would then never give back the
 * memory that one large command or an attack has used.
 */
void bzs_heap_keep_nothing_large(void);
/** Returns free memory to the system now. */
void bzs_heap_trim(void);
/**
 * Reports the bytes in use, and the bytes obtained from the system. Returns false if the allocator cannot
 * tell.
 */
bool bzs_heap_sizes(size_t *used_out, size_t *taken_out);

/**
 * Decides when to trim the heap. The allocator keeps small blocks that have been freed, such as those of a
 * large transaction. Such blocks show up as *overhead*, which is the resident memory that the database does
 * not account for. A zeroed schedule is valid.
 */
struct bzs_trim_schedule {
    uint64_t lowest_bytes; /**< The lowest overhead since the last large rise. */
    unsigned seconds;      /**< The time since that rise. */
};

/** Returns true if a trim is due. It is called once a second, and `used_bytes` is the database's memory. */
bool bzs_heap_trim_is_due(struct bzs_trim_schedule *schedule, uint64_t resident_bytes, uint64_t used_bytes);

#endif
