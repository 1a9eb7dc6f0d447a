/**
 * @file
 * @brief The single changes of which calls and batches consist. Each reads a transaction key and stages its
 * new state.
 *
 * These functions do not lock, log or publish; txn.h does that. Each returns the same statuses as the public
 * call of the same name, and stages nothing unless it returns OK.
 */
#ifndef BZD_CHANGE_H
#define BZD_CHANGE_H

#include "write/txn.h"

/** Checks set options on their own: INVALID or OUT_OF_RANGE. Completes missing fields with defaults. */
blitzdb_status bzd_set_options_read(const blitzdb_set_options *given, blitzdb_set_options *options_out);

/** Copies the value that a SET replaces, if the options ask for it. `old` is NULL for an absent key. */
blitzdb_status bzd_set_options_copy_old(const blitzdb_set_options *options, const blitzdb_env *env,
                                        const struct bzd_entry *old);
/** Frees that copy after a SET has failed for another reason than its condition. */
void bzd_set_options_free_old(const blitzdb_set_options *options, const blitzdb_env *env);

/** Tells whether flags of EXPIRE allow the change; without an expiry a key counts as living for ever. */
bool bzd_expiry_is_allowed(int64_t present_ms, int64_t wanted_ms, unsigned flags);

/** Checks the condition of a SET, and finds the expiry that the key gets. */
blitzdb_status bzd_change_check_set(struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                                    const blitzdb_set_options *options, int64_t *expire_at_ms_out);
/** Sets; the options were read. The old value is not handed out here. */
blitzdb_status bzd_change_set(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_slice value,
                              const blitzdb_set_options *options);
blitzdb_status bzd_change_del(struct bzd_txn_key *txn_key);
blitzdb_status bzd_change_increment(struct bzd_txn *txn, struct bzd_txn_key *txn_key, int64_t delta,
                                    int64_t *result_out);
blitzdb_status bzd_change_increment_double(struct bzd_txn *txn, struct bzd_txn_key *txn_key, double delta,
                                           double *result_out);
blitzdb_status bzd_change_append(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_slice data,
                                 size_t *value_size_out);
blitzdb_status bzd_change_set_range(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_patch patch);
blitzdb_status bzd_change_expire_at(struct bzd_txn *txn, struct bzd_txn_key *txn_key, int64_t expire_at_ms,
                                    unsigned flags);
blitzdb_status bzd_change_persist(struct bzd_txn *txn, struct bzd_txn_key *txn_key);

#endif
