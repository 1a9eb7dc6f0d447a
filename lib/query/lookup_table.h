/**
 * @file
 * @brief A hash table with linear probing in a query's arena. It finds groups, and removes duplicate keys.
 */
#ifndef BZD_LOOKUP_TABLE_H
#define BZD_LOOKUP_TABLE_H

#include "query/key_batch.h"

struct bzd_lookup_slot {
    uint64_t hash; /**< 0 only in a free slot */
    void *item;
};

/** A zeroed table is empty. */
struct bzd_lookup_table {
    struct bzd_lookup_slot *slots;
    size_t size;  /**< the number of slots, a power of two */
    size_t count; /**< the number of used slots; the code that fills a slot increments it */
};

/** Mixes the bits of a number. The function is a bijection, and only 0 maps to 0. */
static inline uint64_t bzd_lookup_table_mix(uint64_t number) {
    const uint64_t odd = 0x9E3779B97F4A7C15u;
    number *= odd;
    number = (number ^ number >> 32) * odd;
    return number ^ number >> 32;
}

/**
 * Probes from position `*at`, and returns the next slot that has this hash or is free. The caller sets `*at`
 * to the hash before the first call, and each call advances it.
 */
static inline struct bzd_lookup_slot *bzd_lookup_table_next(const struct bzd_lookup_table *table,
                                                            uint64_t hash, uint64_t *at) {
    for (;;) {
        struct bzd_lookup_slot *slot = &table->slots[(*at)++ & (table->size - 1)];
        if (slot->hash == hash || slot->hash == 0)
            return slot;
    }
}

/**
 * Makes room for one more item for each bit that is set in the mask `keys`. Returns false if the query has
 * failed.
 */
bool bzd_lookup_table_reserve(struct bzd_lookup_table *table, struct bzd_execution *execution, uint64_t keys);

/**
 * Adds keys of `batch` to the table. `keys` is a bit mask in which bit i selects key i of the batch. Returns
 * the mask of the selected keys that were not in the table before. If the table cannot grow, the query fails
 * and the result is 0.
 */
uint64_t bzd_lookup_table_add_keys(struct bzd_lookup_table *table, const struct bzd_key_batch *batch,
                                   uint64_t keys);

#endif
