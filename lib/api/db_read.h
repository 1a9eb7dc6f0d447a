/**
 * @file
 * @brief Helpers for the calls that read one key (db_read.c, db_pin.c) or many keys (db_read_many.c).
 */
#ifndef BZD_DB_READ_H
#define BZD_DB_READ_H

#include "api/scoped.h"
#include "types/plain.h"
#include "write/spot.h"

/** Passes an entry of a locked shard to a view callback. It may return NO_MEMORY. */
static inline blitzdb_status bzd_show_block(struct bzd_shard *shard, size_t index, const uint8_t *block,
                                            blitzdb_view_fn view, void *user) {
    struct bzd_entry entry;
    bzd_entry_decode(block, &entry);
    return bzd_show_entry(shard, index, &entry, view, user);
}

/** Copies the string of an entry as bzd_copy_value() does, or returns WRONG_TYPE. Its shard is locked. */
static inline blitzdb_status bzd_copy_string(struct bzd_shard *shard, const uint8_t *block, void *buffer,
                                             size_t buffer_size, size_t *value_size_out) {
    struct bzd_entry entry;
    if (bzd_entry_is_plain_string(block))
        return bzd_copy_value(bzd_entry_value(block), buffer, buffer_size, value_size_out);
    bzd_entry_decode_general(block, &entry);
    return bzd_copy_entry(shard, &entry, buffer, buffer_size, value_size_out);
}

/** A key being read: its shard is locked for reading. */
struct bzd_key_read {
    const blitzdb *db;
    struct bzd_shard *shard;
    const uint8_t *block; /**< the entry */
    bzd_ref ref;          /**< its name */
};

/** A key being read through any handle, for the calls that need no fast path. */
struct bzd_found_key {
    struct bzd_key_read reading; /**< `db` is NULL in a transaction, which holds the lock itself */
    struct bzd_entry entry;
    struct bzd_plain plain;
};

/** Finds a key that must hold a string. After BLITZDB_OK, the caller must call bzd_found_key_end(). */
blitzdb_status bzd_find_string(blitzdb *db, const void *key, size_t key_size, struct bzd_found_key *found);
void bzd_found_key_end(struct bzd_found_key *found);

/** The general path of blitzdb_get(). The fast path is in db_string.c. */
blitzdb_status bzd_get_any(blitzdb *db, const void *key, size_t key_size, void *buffer, size_t buffer_size,
                           size_t *value_size_out);

/** Implements blitzdb_view() for a single key, which needs no array of hashes and no set of shards. */
blitzdb_status bzd_view_one(blitzdb *db, const void *key, size_t key_size, blitzdb_view_fn view, void *user);

/** Checks a key and locks its shard; on failure nothing is locked. */
static inline __attribute__((always_inline)) blitzdb_status
bzd_read_lock(const blitzdb *db, struct bzd_slice key, struct bzd_spot *spot_out) {
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(key.data, key.size);
    return status == BLITZDB_OK
               ? bzd_spot_lock(db, key, bzd_rwlock_read_acquire, bzd_rwlock_read_release, spot_out)
               : status;
}

#endif
