/**
 * @file
 * @brief The parts of the writing calls that several types of collection share.
 */
#ifndef BZD_DB_COLLECTION_WRITE_H
#define BZD_DB_COLLECTION_WRITE_H

#include "collections/put_in_place.h"
#include "collections/request.h"

/**
 * Writes an element at the position `found`, and counts it in the outcome. `old` and `found` are the results
 * of bzd_editing_find().
 */
blitzdb_status bzd_put_element(struct bzd_editing *editing, const blitzdb_element *element,
                               const blitzdb_element *old, struct bzd_found *found, bool is_last);

/** The `run` of blitzdb_collection_add(). */
blitzdb_status bzd_run_add(struct bzd_editing *editing, const struct bzd_request *request);

/**
 * Removes one name from a collection of a ::blitzdb_type. Returns NOT_FOUND if it is absent, except in a
 * batch.
 */
blitzdb_status bzd_remove_one(blitzdb *db, struct bzd_slice key, unsigned type, struct bzd_slice name);

/** Returns true if the calls of collection.h may not make this kind of edit. `type` may be NULL. */
static inline bool bzd_type_refuses(const struct bzd_type *type, enum bzd_edit_kind kind) {
    return type != NULL && (!bzd_type_takes(type, kind) || bzd_type_hides_elements(type));
}

#endif
