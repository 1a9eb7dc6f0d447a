/**
 * @file
 * @brief A hash table in a question's memory, with linear probing: for groups, and keys that were seen.
 */
#ifndef BZD_SLOTS_H
#define BZD_SLOTS_H

#include "questions/bunch.h"

struct bzd_slot {
    uint64_t hash; /**< never 0 in one that is used */
    void *item;
};

/** Zeroed at first. */
struct bzd_slots {
    struct bzd_slot *slots;
    size_t size;  /**< a power of two */
    size_t count; /**< whoever fills a slot counts it */
};

/** Spreads the bits of a number; no two give the same, and only 0 gives 0. */
static inline uint64_t bzd_slots_mix(uint64_t number) {
    const uint64_t odd = 0x9E3779B97F4A7C15u;
    number *= odd;
    number = (number ^ number >> 32) * odd;
    return number ^ number >> 32;
}

/** The next slot from `*at` on, which is the hash at first, that has this hash or is free. */
static inline struct bzd_slot *bzd_slots_next(const struct bzd_slots *table, uint64_t hash, uint64_t *at) {
    for (;;) {
        struct bzd_slot *slot = &table->slots[(*at)++ & (table->size - 1)];
        if (slot->hash == hash || slot->hash == 0)
            return slot;
    }
}

/** Makes room for as many more as there are keys in a set; false: the question has failed. */
bool bzd_slots_reserve(struct bzd_slots *table, struct bzd_asking *asking, uint64_t keys);

/** Adds some keys, and returns those that are new. */
uint64_t bzd_slots_add_keys(struct bzd_slots *table, const struct bzd_bunch *bunch, uint64_t keys);

#endif
