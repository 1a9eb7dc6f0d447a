/**
 * @file
 * @brief Gives a key a whole collection, with records that hold wherever a replay begins.
 *
 *     small                 MAKE, with all its elements
 *     that of another key   COPY, which names that key; a running snapshot is given that key as it is now
 *     any other             PARTs, if possible before any key is locked, then ADOPT
 *
 * Parts are of no use once a snapshot has begun behind the first of them: then they are logged again.
 */
#ifndef BZD_ASSIGNMENT_H
#define BZD_ASSIGNMENT_H

#include "write/txn.h"

/** A collection on its way to a key. */
struct bzd_assignment {
    struct bzd_value value; /**< borrowed; it does not change meanwhile */
    int64_t expire_at_ms;
    bool is_one_record;               /**< MAKE whatever its size: an abort must leave no parts in the log */
    const struct bzd_txn_key *source; /**< shows it in the same transaction; NULL: none does */
    uint64_t number;                  /**< of its parts in the log; 0: they are not there */
    uint64_t unused;                  /**< the number of parts that were prepared, and not staged; 0: none */
    uint64_t windows;                 /**< snapshots begun before the first of them */
};

/** False if it has taken the database past the memory limit, and no eviction would help. */
bool bzd_assignment_can_fit(const struct bzd_assignment *assignment, const struct bzd_core *core);

/** Logs the parts of a large one while no key is locked; in a section, nothing. A failure is met
 * again later. */
void bzd_assignment_prepare(struct bzd_assignment *assignment, const blitzdb *db);

/** Lets a replay forget the parts that were prepared in vain. No key is locked. */
void bzd_assignment_forget(const struct bzd_assignment *assignment, struct bzd_core *core);

/** Returns true if a record that is logged now may name `source`, a string or a collection, instead of
 * repeating its value. If a snapshot is being written, this freezes the source for it (copy_sources.h). */
bool bzd_assignment_may_name_source(struct bzd_txn *txn, const struct bzd_txn_key *source);

/** Stages it, or a deletion if it is empty or its expiry is past. */
blitzdb_status bzd_assignment_stage(struct bzd_assignment *assignment, struct bzd_txn *txn,
                                    struct bzd_txn_key *txn_key);
/** The same as a transaction of its own. CONDITION_FAILED: the key is there, and it does not replace. */
blitzdb_status bzd_assignment_store(struct bzd_assignment *assignment, const blitzdb *db,
                                    struct bzd_slice key, bool replaces);

#endif
