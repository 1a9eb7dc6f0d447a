/**
 * @file
 * @brief A collection that is being read: under the read lock of its key or, for long work, frozen.
 */
#ifndef BZD_READING_H
#define BZD_READING_H

#include "collections/scope.h"

struct bzd_reading {
    struct bzd_value value;  /**< without a type if the key is absent */
    int64_t now_ms;          /**< 0: no element expires */
    struct bzd_rwlock *lock; /**< held for this; NULL: none is */
    bool has_read_view;
};

/** Checks, locks and looks up whatever a key holds; on OK bzd_reading_end() follows. `is_use`:
 * for eviction. */
blitzdb_status bzd_reading_begin_any(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                     bool is_use);
/** The same for a collection of a ::blitzdb_type, or of any. */
blitzdb_status bzd_reading_begin_collection(struct bzd_reading *reading, const blitzdb *db,
                                            struct bzd_slice key, unsigned type);
/** The same for one whose elements are to be shown. */
blitzdb_status bzd_reading_begin(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                 unsigned type);
/** Says that so many elements will be gone through: for more than a few, writers are let go on. */
void bzd_reading_expect(struct bzd_reading *reading, uint64_t count);
void bzd_reading_end(struct bzd_reading *reading);

/** Begins, and searches for a name in a type that has names. NOT_FOUND: the reading has ended. */
blitzdb_status bzd_reading_find(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                unsigned type, struct bzd_slice name, struct bzd_found *found_out);

/** Gives an empty value what a key holds now, a string as its type alone. */
blitzdb_status bzd_reading_freeze(struct blitzdb_value *value, const blitzdb *db, struct bzd_slice key);

#endif
