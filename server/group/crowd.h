/**
 * @file
 * @brief When a leader with many clients proposes.
 *
 * Clients that were answered together ask again together. A leader that proposes right behind an agreement
 * keeps them in two halves for good: each waits for two rounds, and all members sync twice as often. So it
 * lingers until as many have come as it has just answered, for a millisecond at most.
 */
#ifndef BLITZDB_SERVER_CROWD_H
#define BLITZDB_SERVER_CROWD_H

#include <stdbool.h>
#include <stdint.h>

enum {
    BZS_CROWD_MIN = 16,     /**< fewer clients, answered and waiting, are no crowd */
    BZS_CROWD_LINGER_MS = 1 /**< after which it no longer waits */
};

/** Clients are counted each time that they begin to wait. Zeroed is initialized. */
struct bzs_crowd {
    _Atomic uint64_t arrived;
    _Atomic uint64_t awaited; /**< what `arrived` is to reach */

    /* Of the member's thread */
    uint64_t proposed;  /**< `arrived` at the last proposal */
    uint64_t under_way; /**< the clients in it */
    int64_t until_ns;   /**< 0: it does not linger */
};

/** From any thread: more clients wait. True if the member should look. */
bool bzs_crowd_join(struct bzs_crowd *crowd, unsigned count);

/** Whenever the member could propose; it does if the answer is false. */
bool bzs_crowd_lingers(struct bzs_crowd *crowd, int64_t now_ns);

#endif
