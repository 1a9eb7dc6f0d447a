/**
 * @file
 * @brief The random choices of blitzdb-crashtest.
 */
#ifndef BLITZDB_CRASHTEST_RANDOM_H
#define BLITZDB_CRASHTEST_RANDOM_H

#include <stdbool.h>

#include "bzt_random.h"

static inline bool random_percent(uint64_t *random, unsigned percent) {
    return bzt_random_below(random, 100) < percent;
}

/** Between `low` and `high`, small numbers as likely as large ones by their order of magnitude. */
static inline uint64_t random_magnitude(uint64_t *random, uint64_t low, uint64_t high) {
    uint64_t top = low;
    while (top < high && random_percent(random, 80))
        top *= 2;
    return low + bzt_random_below(random, (top < high ? top : high) - low + 1);
}

#endif
