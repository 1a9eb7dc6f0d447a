/**
 * @file
 * @brief Assigns a complete collection to a key, with records that are valid wherever a replay begins.
 *
 * The collection of another key is logged as a COPY record, which names that key. A running snapshot then
 * gets the current state of that key. A small collection is logged as a MAKE record with all its elements.
 * Any other collection is logged as PART records, if possible before any key is locked, followed by an ADOPT
 * record (parts_log.h).
 */
#ifndef BZD_ASSIGNMENT_H
#define BZD_ASSIGNMENT_H

#include "write/parts_log.h"
#include "write/txn.h"

/** A collection that is being assigned to a key. */
struct bzd_assignment {
    struct bzd_value value; /**< borrowed, and unchanged until the assignment ends */
    int64_t expire_at_ms;
    /** Use a MAKE record for any size, because an abort must leave no parts in the log. */
    bool is_one_record;
    /* bzd_assignment_store() sets the next two fields. */
    bool is_all;       /**< The assignment has a transaction of its own. */
    bool has_replaced; /**< The key existed. */
    /** The key of the same transaction that holds the collection, or NULL. */
    const struct bzd_txn_key *source;
    struct bzd_parts_log parts; /**< After bzd_assignment_prepare(), call bzd_parts_log_end() on this. */
};

/**
 * Returns false if the collection has made the database exceed its memory limit, and eviction would not help.
 */
bool bzd_assignment_can_fit(const struct bzd_assignment *assignment, const blitzdb *db);

/**
 * Logs the parts of a large collection while no key is locked. It does nothing in a section that is not
 * paused. A failure is ignored here, because bzd_assignment_stage() tries again.
 */
void bzd_assignment_prepare(struct bzd_assignment *assignment, const blitzdb *db);

/** Returns true if a record that is logged now may name `source`, a string or a collection, instead of
 * repeating its value. If a snapshot is being written, this saves the source's current state for it
 * (copy_sources.h). */
bool bzd_assignment_may_name_source(struct bzd_txn *txn, const struct bzd_txn_key *source);

/** Stages the collection, or a deletion if it is empty or its expiry is in the past. */
blitzdb_status bzd_assignment_stage(struct bzd_assignment *assignment, struct bzd_txn *txn,
                                    struct bzd_txn_key *txn_key);
/**
 * Assigns the collection in a transaction of its own. Returns CONDITION_FAILED if the key exists and
 * `replaces` is false.
 */
blitzdb_status bzd_assignment_store(struct bzd_assignment *assignment, const blitzdb *db,
                                    struct bzd_slice key, bool replaces);

#endif
