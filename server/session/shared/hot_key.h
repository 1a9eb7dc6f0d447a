/**
 * @file
 * @brief Estimates how long a worker has run scripts that all declare the same first key.
 *
 * A script locks its keys for its whole run, so such scripts cannot run in parallel. The scripts of one job
 * queue are an example. The estimate is a weighted form of the Boyer-Moore majority vote, and is never more
 * than the time that the busiest key has taken.
 */
#ifndef BLITZDB_SERVER_HOT_KEY_H
#define BLITZDB_SERVER_HOT_KEY_H

#include <stdint.h>

#include "base/slice.h"

/** A zeroed structure has seen no script. */
struct bzs_hot_key {
    uint64_t hash;    /**< the FNV-1a hash of the leading key */
    uint64_t lead_ns; /**< the time of that key that the times of other keys have not canceled out */
};

static inline void bzs_hot_key_add(struct bzs_hot_key *hot_key, struct bzs_slice key, uint64_t run_ns) {
    uint64_t hash = 0xcbf29ce484222325;
    for (size_t i = 0; i < key.size; i++)
        hash = (hash ^ (uint8_t)key.data[i]) * 0x100000001b3;
    if (hash == hot_key->hash)
        hot_key->lead_ns += run_ns;
    else if (run_ns <= hot_key->lead_ns)
        hot_key->lead_ns -= run_ns;
    else
        *hot_key = (struct bzs_hot_key){hash, run_ns - hot_key->lead_ns};
}

#endif
