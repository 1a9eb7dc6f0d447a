/**
 * @file
 * @brief When a leader with many clients proposes.
 *
 * Clients that were answered together ask again together. A leader that proposes right behind an agreement
 * keeps them in two halves for good: each waits for two rounds, and all members sync twice as often. So it
 * lingers until as many have come as it has just answered, for a millisecond at most.
 */
#ifndef BLITZDB_SERVER_BATCHING_H
#define BLITZDB_SERVER_BATCHING_H

#include <stdbool.h>
#include <stdint.h>

enum {
    BZS_BATCHING_MIN = 16,     /**< fewer clients, answered and waiting, are no crowd */
    BZS_BATCHING_LINGER_MS = 1 /**< after which it no longer waits */
};

/** Clients are counted each time that they begin to wait. Zeroed is initialized. */
struct bzs_batching {
    _Atomic uint64_t arrived;
    _Atomic uint64_t awaited; /**< what `arrived` is to reach */

    /* Of the member's thread */
    uint64_t proposed;  /**< `arrived` at the last proposal */
    uint64_t in_flight; /**< the clients in it */
    int64_t until_ns;   /**< 0: it does not linger */
};

/** From any thread: more clients wait. True if the member should look. */
bool bzs_batching_add(struct bzs_batching *batching, unsigned count);

/** Whenever the member could propose; it does if the answer is false. */
bool bzs_batching_lingers(struct bzs_batching *batching, int64_t now_ns);

#endif
