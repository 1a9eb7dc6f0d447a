/**
 * @file
 * @brief The functions of db_write.c to which the fast path of a SET (db_string.c) falls back.
 */
#ifndef BZD_DB_WRITE_H
#define BZD_DB_WRITE_H

#include "write/spot.h"

/** The general path of blitzdb_set(). */
blitzdb_status bzd_set_any(blitzdb *db, const void *key, size_t key_size, const void *value,
                           size_t value_size);

/** Finishes blitzdb_set() after the shard was locked, and unlocks it. The caller has checked that the handle
 * is not a section's, that the log accepts records and that there is no memory limit. It has not checked the
 * size of the value. */
blitzdb_status bzd_set_locked(blitzdb *db, const struct bzd_spot *spot, struct bzd_slice key,
                              struct bzd_slice value);

#endif
