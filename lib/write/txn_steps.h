/**
 * @file
 * @brief The steps of bzd_txn_begin() and bzd_txn_commit(), for set_all.c, which locks the keys itself.
 */
#ifndef BZD_TXN_STEPS_H
#define BZD_TXN_STEPS_H

#include "write/txn.h"

/** Admits the write and initializes the transaction, which holds nothing yet. */
blitzdb_status bzd_txn_init(struct bzd_txn *txn, const blitzdb *db, struct bzd_txn_key *txn_keys,
                            size_t count, size_t growth);
/** Does the rest of bzd_txn_begin(). */
blitzdb_status bzd_txn_lock_and_read(struct bzd_txn *txn);
/** Finds `old_ref` and `old_block` of all keys, several at a time so that their cache misses overlap. */
void bzd_txn_look_up_all(const struct bzd_txn *txn);
/** Fills in the state of all keys from the entries that were found. The shards are locked for writing. */
void bzd_txn_read_all(struct bzd_txn *txn);
/** Appends all changes to the log as one batch, and sets `position_out` to the position after it. */
blitzdb_status bzd_txn_append_records(struct bzd_txn *txn, uint64_t *position_out);
/** Waits, without locks, for what the durability of a commit or else of the handle asks. */
blitzdb_status bzd_txn_settle(const struct bzd_txn *txn, uint64_t position, unsigned durability);

/** Finds the hash and the shard of a key under the current keyspace map, and returns the shard's index. */
uint32_t bzd_txn_place(struct bzd_store *store, struct bzd_txn_key *txn_key);

#endif
