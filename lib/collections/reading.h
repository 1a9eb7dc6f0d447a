/**
 * @file
 * @brief Reads a collection, either under the read lock of its key or, for long work, from a read view.
 */
#ifndef BZD_READING_H
#define BZD_READING_H

#include "collections/scope.h"

struct bzd_reading {
    struct bzd_value value;  /**< It has no type if the key is absent. */
    int64_t now_ms;          /**< 0 if no element has an expiry */
    struct bzd_rwlock *lock; /**< the lock that is held for this reading, or NULL */
    bool has_read_view;
};

/**
 * Checks the arguments, locks the key and looks up its value of any type. If it returns OK, bzd_reading_end()
 * must follow. `is_use` counts the read as a use for eviction.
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
 * Announces that this many elements will be read. For more than a few, it takes a read view and releases the
 * lock.
 */
void bzd_reading_expect(struct bzd_reading *reading, uint64_t count);
void bzd_reading_end(struct bzd_reading *reading);

/**
 * Begins a reading, and searches for a name in a type that has names. After NOT_FOUND the reading has ended.
 */
blitzdb_status bzd_reading_find(struct bzd_reading *reading, const blitzdb *db, struct bzd_slice key,
                                unsigned type, struct bzd_slice name, struct bzd_found *found_out);

/** Gives an empty value a read view of what a key holds now. For a string it sets only the type. */
blitzdb_status bzd_reading_freeze(struct blitzdb_value *value, const blitzdb *db, struct bzd_slice key);

#endif
