/**
 * @file
 * @brief Runs a function on the string of one key under its read lock, through any handle that can read.
 */
#ifndef BZD_DB_STRING_VIEW_H
#define BZD_DB_STRING_VIEW_H

#include <blitzdb/read.h>

#include "base/bytes.h"

typedef blitzdb_status (*bzd_string_view_fn)(void *user, struct bzd_slice string);

/** Returns OK for a string, and otherwise NOT_FOUND or WRONG_TYPE. */
static inline blitzdb_status bzd_string_view_status(const blitzdb_view_entry *entry) {
    if (entry->type == BLITZDB_TYPE_STRING)
        return BLITZDB_OK;
    return entry->type == BLITZDB_TYPE_NONE ? BLITZDB_NOT_FOUND : BLITZDB_WRONG_TYPE;
}

/**
 * Calls `see` with the key's string, and returns its status. If the key is absent, has another type or cannot
 * be read, it returns NOT_FOUND, WRONG_TYPE or the error without calling `see`.
 */
blitzdb_status bzd_string_view(blitzdb *db, const void *key, size_t key_size, bzd_string_view_fn see,
                               void *user);

#endif
