/**
 * @file
 * @brief Estimates how long a worker has run writes to one key, and scripts with that first key.
 *
 * Such commands cannot run in parallel. Examples are the updates of one leaderboard and the scripts of one
 * job queue. The estimate is a weighted form of the Boyer-Moore majority vote, and is never more than the
 * time that the busiest key has taken.
 */
#ifndef BLITZDB_SERVER_HOT_KEY_H
#define BLITZDB_SERVER_HOT_KEY_H

#include <stdint.h>

#include <blitzdb/checksum.h>

#include "base/slice.h"

/** A zeroed structure has seen no command. */
struct bzs_hot_key {
    uint32_t hash;    /**< the CRC-32C of the leading key, seeded with its keyspace */
    uint64_t lead_ns; /**< the time of that key that the times of other keys have not canceled out */
};

static inline void bzs_hot_key_add(struct bzs_hot_key *hot_key, unsigned keyspace, struct bzs_slice key,
                                   uint64_t run_ns) {
    const uint32_t hash = blitzdb_crc32c(keyspace, key.data, key.size);
    if (hash == hot_key->hash)
        hot_key->lead_ns += run_ns;
    else if (run_ns <= hot_key->lead_ns)
        hot_key->lead_ns -= run_ns;
    else
        *hot_key = (struct bzs_hot_key){hash, run_ns - hot_key->lead_ns};
}

#endif
