/**
 * @file
 * @brief Stages a write to a part of a string, and a copy of a string, at a cost that does not depend on its
 * size.
 *
 * A large string is patched in place, which no reader can see because the transaction holds the write lock.
 * The transaction keeps the overwritten bytes in an undo log for its abort, and so does an optimistic
 * transaction for its rollback. A string that is small, shared, pinned, read by a query or out of room is
 * copied first.
 */
#ifndef BZD_PATCH_H
#define BZD_PATCH_H

#include "write/txn.h"

/**
 * Stages a patch, which must not be empty. An absent key counts as an empty string. If this returns
 * WRONG_TYPE, TOO_LARGE, MEMORY_LIMIT or NO_MEMORY, nothing was staged.
 */
blitzdb_status bzd_patch_stage(struct bzd_txn *txn, struct bzd_txn_key *txn_key, struct bzd_patch patch);

/** Returns true if the memory limit allows a write that allocates `taken` bytes and frees `freed` bytes. */
bool bzd_patch_has_room(const struct bzd_txn *txn, size_t taken, size_t freed);

/** Stages the string and the expiry of `from` under another key. */
blitzdb_status bzd_patch_stage_copy(struct bzd_txn *txn, const struct bzd_txn_key *from,
                                    struct bzd_txn_key *to);

#endif
