/**
 * @file
 * @brief Reads a collection, either under the read lock of its key or, for long work, from a read view.
 */
#ifndef BZD_READING_H
#define BZD_READING_H

#include "collections/scope.h"

struct bzd_reading {
    struct bzd_value value;  /**< Its type is NULL if the key is absent. */
    int64_t now_ms;          /**< 0 if no element has an expiry */
    struct bzd_rwlock *lock; /**< the lock that is held for this reading, or NULL */
    bool has_read_view;
};

/**
 * Checks the arguments, locks the key and looks up its value, which may have any type. If it returns OK,
 * bzd_reading_end() must follow. If `is_use` is set, the read counts as an access for the eviction policy.
 */
blitzdb_status bzd_reading_begin_any(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                     bool is_use);
/** Begins to read a collection of a ::blitzdb_type, or of any type for NONE. */
blitzdb_status bzd_reading_begin_collection(struct bzd_reading *reading, const blitzdb *db,
                                            struct bzd_slice key, unsigned type);
/**
 * Works like bzd_reading_begin_collection(), but refuses a type that hides its elements, such as a stream.
 */
blitzdb_status bzd_reading_begin(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                 unsigned type);
/**
 * Declares that the caller will read `count` elements. Unless they are few and small, this takes a read view
 * of the collection and unlocks the key.
 */
void bzd_reading_expect(struct bzd_reading *reading, uint64_t count);
void bzd_reading_end(struct bzd_reading *reading);

/**
 * Begins to read a hash, set or sorted set, and looks up one field or member. The caller calls
 * bzd_reading_end() only if the result is OK.
 */
blitzdb_status bzd_reading_find(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                unsigned type, struct bzd_slice name, struct bzd_found *found_out);

/**
 * Stores a read view of a key's current collection in the empty `value`. For a string it sets only the type.
 */
blitzdb_status bzd_reading_freeze(struct blitzdb_value *value, const blitzdb *db, struct bzd_slice key);

#endif
