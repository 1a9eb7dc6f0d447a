/**
 * @file
 * @brief Inline functions that hash a single key, lock its shard, and check that the key still belongs there.
 *
 * Gets and plain sets are the most frequent calls, so they take this short path, which needs no list of
 * transaction keys and no set of shards. Calls that do more use txn.h.
 */
#ifndef BZD_SPOT_H
#define BZD_SPOT_H

#include "table/table_lookup.h"
#include "write/section.h"

/** Locks the shard of a key; again if two keyspaces were exchanged in between. The handle is no section's. */
static inline __attribute__((always_inline)) void
bzd_spot_lock_outside(const blitzdb *db, struct bzd_slice key, void (*acquire)(struct bzd_rwlock *lock),
                      void (*release)(struct bzd_rwlock *lock), struct bzd_spot *spot_out) {
    struct bzd_store *store = &db->core->store;
    for (;;) {
        uint64_t version = bzd_store_map_version(store);
        bzd_store_find_spot(store, db->keyspace, key, spot_out);
        acquire(&spot_out->shard->lock);
        if (bzd_store_map_version(store) == version)
            return;
        release(&spot_out->shard->lock);
    }
}

/** The same for any handle. INVALID: the key is not one of the section's. */
static inline __attribute__((always_inline)) blitzdb_status
bzd_spot_lock(const blitzdb *db, struct bzd_slice key, void (*acquire)(struct bzd_rwlock *lock),
              void (*release)(struct bzd_rwlock *lock), struct bzd_spot *spot_out) {
    if (__builtin_expect(db->section != NULL, 0))
        return bzd_section_find_spot(db, key, spot_out);
    bzd_spot_lock_outside(db, key, acquire, release, spot_out);
    return BLITZDB_OK;
}

/** Looks a key up in its locked shard. Returns 0 if the key is absent or has expired. */
static inline bzd_ref bzd_spot_find(const blitzdb *db, const struct bzd_spot *spot, struct bzd_slice key,
                                    const uint8_t **block_out) {
    struct bzd_shard *shard = spot->shard;
    bzd_ref ref = bzd_table_find_entry(bzd_spot_table(spot), spot->hash, key, block_out);
    if (ref != 0 && bzd_shard_may_expire(shard, *block_out) &&
        bzd_shard_has_expired(shard, *block_out, bzd_clock_ms(db))) {
        bzd_core_report_expired(db->core, shard, spot->keyspace, spot->hash);
        return 0;
    }
    return ref;
}

/** Gives a shard back that bzd_spot_lock() has locked for this handle. */
static inline __attribute__((always_inline)) void bzd_spot_unlock(const blitzdb *db, struct bzd_shard *shard,
                                                                  void (*release)(struct bzd_rwlock *lock)) {
    if (__builtin_expect(db->section == NULL, 1))
        release(&shard->lock);
}

#endif
