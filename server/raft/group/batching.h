/**
 * @file
 * @brief Proposal batching: decides when a leader with many clients proposes its next entry.
 *
 * Clients that get their replies together send their next commands together. A leader that proposes directly
 * after each commit splits them into two alternating halves. Each client then waits for two rounds, and all
 * members sync twice as often. So the leader delays the proposal until as many clients have arrived as it has
 * just replied to, for at most one millisecond. Ongaro's thesis discusses batching in section 10.2.2.
 */
#ifndef BLITZDB_SERVER_BATCHING_H
#define BLITZDB_SERVER_BATCHING_H

#include <stdbool.h>
#include <stdint.h>

enum {
    /**
     * The leader does not wait if the clients that it has just replied to and the waiting clients are fewer
     * than this in total.
     */
    BZS_BATCHING_MIN = 16,
    BZS_BATCHING_DELAY_MS = 1 /**< The leader delays a proposal for at most this long. */
};

/** The batching state. A client is counted each time it begins to wait. A zeroed struct is ready for use. */
struct bzs_batching {
    _Atomic uint64_t arrived;
    _Atomic uint64_t awaited; /**< The leader waits until `arrived` reaches this count. */

    /* Only the member's thread uses these fields. */
    uint64_t proposed;   /**< The value of `arrived` at the last proposal. */
    uint64_t in_flight;  /**< The number of clients in that proposal. */
    uint64_t batch_size; /**< The number of clients in the last proposal that had any. */
    int64_t until_ns;    /**< When the delay ends, or 0 if no proposal is being delayed. */
};

/** Counts more waiting clients, from any thread. Returns true if the member should be woken. */
bool bzs_batching_add(struct bzs_batching *batching, unsigned count);

/** Called whenever the member could propose. Returns true if it should wait, and false if it proposes now. */
bool bzs_batching_delays_proposal(struct bzs_batching *batching, int64_t now_ns);

#endif
