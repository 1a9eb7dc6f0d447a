/**
 * @file
 * @brief Begins a transaction that only sets strings, so that threads can run such transactions in parallel.
 *
 * Two batches of 16 keys nearly always have a shard in common. So the transaction first locks only the
 * *stripes* of its keys (rwlock.h), of which each shard has 32, and looks the keys up. If every new value can
 * overwrite an old one of the same size, nothing changes that the keys of a shard share, and the transaction
 * commits under the stripes. Otherwise it upgrades to the write locks, with the cache misses already behind
 * it. Stripes are taken in the ascending order of their shards, all stripes of a shard at once, and an
 * upgrade never waits, so there is no deadlock.
 */
#ifndef BZD_SET_ALL_H
#define BZD_SET_ALL_H

#include "write/distinct.h"

/**
 * Works like bzd_txn_begin() for a transaction that sets every key, without a condition or an expiry, to the
 * value that the caller has put into the key's `now.value`. If it returns OK and `txn->published` is false,
 * the caller must stage the values and end the transaction. Otherwise the transaction has ended.
 */
blitzdb_status bzd_set_all_begin(struct bzd_txn *txn, const blitzdb *db, const struct bzd_distinct *keys,
                                 size_t growth, unsigned durability);

/** Returns true if a SET with these options has neither a condition nor an expiry. */
static inline bool bzd_set_all_applies(const blitzdb_set_options *options) {
    return options->condition == BLITZDB_IF_ANY && options->ttl_ms == 0 && options->expire_at_ms == 0 &&
           options->keep_ttl == 0;
}

#endif
