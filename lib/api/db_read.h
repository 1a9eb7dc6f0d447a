/**
 * @file
 * @brief What the calls that read one key (db_read.c) and those that read many (db_read_many.c) share.
 */
#ifndef BZD_DB_READ_H
#define BZD_DB_READ_H

#include "api/scoped.h"
#include "write/spot.h"

/** Returns an entry in the form that a view callback receives. */
static inline blitzdb_view_entry bzd_shown_entry(size_t index, const uint8_t *block) {
    struct bzd_entry entry;
    bzd_entry_decode(block, &entry);
    return bzd_view_entry_of(index, &entry);
}

/** The general path of blitzdb_get(). The fast path is in db_string.c. */
blitzdb_status bzd_get_any(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                           size_t *value_size_out);

/** Shows one key: it needs neither hashes nor a set of shards. */
blitzdb_status bzd_view_one(blitzdb *db, const void *key, size_t key_size, blitzdb_view_fn view, void *user);

#endif
