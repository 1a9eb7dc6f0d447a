/**
 * @file
 * @brief Counts and reports the side effects of a commit. A commit may create keys, and may remove expired
 *     keys and fields that maintenance has not reached yet.
 */
#ifndef BZD_TXN_EVENTS_H
#define BZD_TXN_EVENTS_H

#include "store/key_events.h"
#include "write/txn_key.h"

/** Returns true if a key may have events for bzd_txn_events_report(). Most keys have none. */
static inline bool bzd_txn_events_are_possible(const struct bzd_txn_key *txn_key) {
    return txn_key->had_expired || txn_key->expired_fields > 0 || bzd_key_events_wanted(txn_key->shard);
}

/**
 * Reports the events of a changed key, just before it is published. `now_ms` is the time of the transaction,
 * which is known if the key's `had_expired` is true.
 */
void bzd_txn_events_report(const blitzdb *db, const struct bzd_txn_key *txn_key, int64_t now_ms);

#endif
