/**
 * @file
 * @brief A hash table in a query's memory, with linear probing: for groups, and keys that were seen.
 */
#ifndef BZD_LOOKUP_TABLE_H
#define BZD_LOOKUP_TABLE_H

#include "query/key_batch.h"

struct bzd_lookup_slot {
    uint64_t hash; /**< never 0 in one that is used */
    void *item;
};

/** Zeroed at first. */
struct bzd_lookup_table {
    struct bzd_lookup_slot *slots;
    size_t size;  /**< a power of two */
    size_t count; /**< whoever fills a slot counts it */
};

/** Spreads the bits of a number; no two give the same, and only 0 gives 0. */
static inline uint64_t bzd_lookup_table_mix(uint64_t number) {
    const uint64_t odd = 0x9E3779B97F4A7C15u;
    number *= odd;
    number = (number ^ number >> 32) * odd;
    return number ^ number >> 32;
}

/** The next slot from `*at` on, which is the hash at first, that has this hash or is free. */
static inline struct bzd_lookup_slot *bzd_lookup_table_next(const struct bzd_lookup_table *table,
                                                            uint64_t hash, uint64_t *at) {
    for (;;) {
        struct bzd_lookup_slot *slot = &table->slots[(*at)++ & (table->size - 1)];
        if (slot->hash == hash || slot->hash == 0)
            return slot;
    }
}

/** Makes room for as many more as there are keys in a set; false: the query has failed. */
bool bzd_lookup_table_reserve(struct bzd_lookup_table *table, struct bzd_execution *execution, uint64_t keys);

/** Adds some keys, and returns those that are new. */
uint64_t bzd_lookup_table_add_keys(struct bzd_lookup_table *table, const struct bzd_key_batch *batch,
                                   uint64_t keys);

#endif
