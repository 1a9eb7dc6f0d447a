/**
 * @file
 * @brief Edits the collection of a key in place, so that an optimistic transaction can roll the edits back.
 */
#ifndef BZD_TXN_EDIT_H
#define BZD_TXN_EDIT_H

#include "write/optimistic.h"
#include "write/txn.h"

/** Returns true if edits of the key in place need reverse edits. `txn` is NULL for a value without a key. */
static inline bool bzd_txn_needs_reverse(const struct bzd_txn *txn, const struct bzd_txn_key *txn_key) {
    return txn != NULL && bzd_is_optimistic(txn->db) && txn_key->staged == 0;
}

/** Works like bzd_tracked_key_prefers_copy(), for a key that is about to get a reverse edit. */
bool bzd_txn_prefers_copy(const struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                          const struct bzd_value *value, size_t bytes_min);
/**
 * Records how to roll back an edit of a named element, if that is needed. The caller may then make the edit
 * in place. It may return NO_MEMORY.
 */
blitzdb_status bzd_txn_prepare_edit(struct bzd_txn *txn, const struct bzd_txn_key *txn_key,
                                    const struct bzd_value *value, const struct bzd_edit *edit,
                                    const struct bzd_found *found);
/** Makes an atomic edit, as the `apply` function of the collection's type does. */
blitzdb_status bzd_txn_edit(struct bzd_txn *txn, const struct bzd_txn_key *txn_key, struct bzd_value *value,
                            const struct bzd_edit *edit, struct bzd_found *found);
/** Works like bzd_value_load(). If bzd_txn_needs_reverse() is true, the collection must be a list. */
blitzdb_status bzd_txn_load(struct bzd_txn *txn, const struct bzd_txn_key *txn_key, struct bzd_value *value,
                            struct bzd_load *load);

/**
 * Works like bzd_txn_put(). `is_all` promises that this is the transaction's only change, and that it will
 * commit. The key then keeps its entry and only gets other trees, which is much cheaper. That is not possible
 * if its type or expiry changes, or if a rollback, a read view or an index needs the old entry.
 */
blitzdb_status bzd_txn_put_or_swap(struct bzd_txn *txn, struct bzd_txn_key *txn_key,
                                   const struct bzd_value *value, const struct bzd_record *record,
                                   bool is_all);

#endif
