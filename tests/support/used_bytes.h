/**
 * @file
 * @brief What the memory limit bounds, summed up in another way than the library does: blocks of entries and
 * tables, over all arenas and shards.
 */
#ifndef BLITZDB_TESTS_USED_BYTES_H
#define BLITZDB_TESTS_USED_BYTES_H

#include "store/store.h"

/** No lock; of one moment only if nobody writes. */
static inline uint64_t used_bytes_of(const struct bzd_store *store) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        bytes += atomic_load_explicit(&store->arenas[i].used_bytes, memory_order_relaxed);
    return bytes + bzd_store_table_bytes(store);
}

#endif
