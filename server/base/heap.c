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
