/**
 * @file
 * @brief Dynamic arrays. A full array doubles its capacity, so appending takes amortized constant time.
 */
#ifndef BLITZDB_SERVER_GROW_H
#define BLITZDB_SERVER_GROW_H

#include <stddef.h>
#include <stdlib.h>

/**
 * Makes room for one more item after the first `count`. Returns the array, which may have moved. If memory
 * ran out, it returns NULL and leaves the old array unchanged.
 */
static inline void *bzs_grow(void *items, size_t count, size_t *capacity, size_t item_size) {
    enum { FIRST_CAPACITY = 8 };
    if (count < *capacity)
        return items;
    size_t larger = *capacity > 0 ? 2 * *capacity : FIRST_CAPACITY;
    void *moved = realloc(items, larger * item_size);
    if (moved != NULL)
        *capacity = larger;
    return moved;
}

#endif
