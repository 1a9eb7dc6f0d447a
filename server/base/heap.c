#include "base/heap.h"

#include <stdlib.h> /* defines the macros that identify the C library */

#ifdef __GLIBC__
#include <malloc.h>

void bzs_heap_keep_nothing_large(void) {
    enum { LARGE = 4 * 1024 * 1024 };
    mallopt(M_MMAP_THRESHOLD, LARGE);
    mallopt(M_TRIM_THRESHOLD, LARGE);
}

void bzs_heap_trim(void) {
    malloc_trim(0);
}

bool bzs_heap_sizes(size_t *used_out, size_t *taken_out) {
    struct mallinfo2 heap = mallinfo2();
    *used_out = heap.uordblks + heap.hblkhd;
    *taken_out = heap.arena + heap.hblkhd;
    return true;
}
#else
void bzs_heap_keep_nothing_large(void) {
}

void bzs_heap_trim(void) {
}

bool bzs_heap_sizes(size_t *used_out, size_t *taken_out) {
    (void)used_out;
    (void)taken_out;
    return false;
}
#endif

/**
 * Only a trim can tell whether the overhead is free memory, and a trim delays threads that allocate. So trims
 * happen only if the overhead is large, and the interval between them doubles until the overhead rises
 * sharply again.
 */
bool bzs_heap_trim_is_due(struct bzs_trim_schedule *schedule, uint64_t resident_bytes, uint64_t used_bytes) {
    enum { USUAL_OVERHEAD = 12 << 20, INTERVAL_MAX_S = 4096 };
    const uint64_t overhead_bytes = resident_bytes > used_bytes ? resident_bytes - used_bytes : 0;
    if (overhead_bytes > schedule->lowest_bytes + resident_bytes / 8) {
        *schedule = (struct bzs_trim_schedule){.lowest_bytes = overhead_bytes};
        return false;
    }
    if (overhead_bytes < schedule->lowest_bytes)
        schedule->lowest_bytes = overhead_bytes;
    const unsigned seconds = ++schedule->seconds;
    return overhead_bytes > USUAL_OVERHEAD + used_bytes / 4 &&
           ((seconds & (seconds - 1)) == 0 || seconds % INTERVAL_MAX_S == 0);
}
