/**
 * @file
 * @brief Stores a collection that differs little from the collection of some key, and logs only the
 * difference.
 *
 * The log receives a COPY record, unless that key is the target itself, and then an EDIT record.
 */
#ifndef BZD_DELTA_H
#define BZD_DELTA_H

#include "collections/call.h"

/** Describes a collection as the current collection of the key `base`, with `edits` applied. */
struct bzd_delta {
    const blitzdb_key *base;
    struct bzd_buffer edits; /**< If this is empty, the delta describes nothing. */
};

/** Returns true if it is better to log the delta, which may be NULL, than the whole collection. */
bool bzd_delta_is_worth_logging(const struct bzd_delta *delta, const struct bzd_core *core);

/**
 * Stores `value`, which the delta describes, under `target` without an expiry. `inside` is the handle of a
 * section or transaction that has locked both keys. Returns CONDITION_FAILED, and changes nothing, if a COPY
 * record cannot be logged now.
 */
blitzdb_status bzd_delta_store(const struct bzd_delta *delta, const struct bzd_value *value, blitzdb *inside,
                               const blitzdb_key *target);

#endif
