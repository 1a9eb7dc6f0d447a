/**
 * @file
 * @brief What the store calls of its followers (observer.h). The shard is locked for writing; in a flush,
 * all.
 */
#ifndef BZD_HOOKS_H
#define BZD_HOOKS_H

#include <blitzdb/types.h>

#include "base/bytes.h"
#include "memory/arena.h"

struct bzd_patch;
struct bzd_shard;
struct bzd_txn;

/** Stands for every stored keyspace in a flush. */
enum { BZD_ALL_KEYSPACES = BLITZDB_KEYSPACES_MAX };

/** Tables that a flush has detached (flush.h). The list is empty if `first` is NULL. */
struct bzd_detached_list {
    struct bzd_detached *first, *last;
};

/** Follows keys. It is not told when a value changes in place, which leaves the key's expiry as it is. */
struct bzd_observer {
    /** A key had the bytes `before` (NULL: it is new), and has the entry `after` now (0: it is gone). */
    void (*change)(struct bzd_observer *observer, struct bzd_shard *shard, const uint8_t *before,
                   bzd_ref after);
    /** A stored keyspace, or all of them, is about to be emptied. Its keys may still be told as gone. */
    void (*flush)(struct bzd_observer *observer, unsigned keyspace);
    /** By stored keyspace: it has found that nothing there can expire. A deadline of an element clears it. */
    _Atomic bool has_no_deadlines[BLITZDB_KEYSPACES_MAX];
};

/** What has become of an entry that was to leave its table. */
enum bzd_disposal {
    BZD_DISPOSAL_FREE,
    BZD_DISPOSAL_RETIRE,    /**< somebody may read it: it is to be retired */
    BZD_DISPOSAL_EXCHANGED, /**< it stays, having exchanged its bytes with the one that was to come */
};

/** Follows values, and reads them without the lock of their shard: only the guard changes in place what it
 * covers. */
struct bzd_guard {
    /** Of a ::blitzdb_type; with 0, whether a value of any type might have a unique field. */
    bool (*covers)(const struct bzd_guard *guard, unsigned keyspace, struct bzd_slice key, unsigned type);
    /** One of the entries may be 0. */
    enum bzd_disposal (*change)(struct bzd_guard *guard, struct bzd_shard *shard, bzd_ref old_ref,
                                bzd_ref new_ref, bool may_exchange);
    /** Does bzd_string_blob_rewrite() on the private blob of a covered entry. Unless it `must`, it returns
     * false and does nothing if somebody may be reading the entry, or if a unique field would change. */
    bool (*rewrite)(struct bzd_guard *guard, struct bzd_shard *shard, const uint8_t *entry,
                    const struct bzd_patch *patch, size_t size, bool must);
    /** Takes over an entry that has left its table, and frees it when nobody reads it any more. */
    void (*retire)(struct bzd_guard *guard, struct bzd_shard *shard, bzd_ref ref, bzd_ref new_ref);
    /** As a follower's. */
    void (*flush)(struct bzd_guard *guard, unsigned keyspace);
    /** Takes over the tables of a list if their entries, which have so many bytes, are still being read. */
    void (*retire_tables)(struct bzd_guard *guard, struct bzd_detached_list *tables, uint64_t entry_bytes);
    /** Whether a transaction may be published. May set its `held_guard`, or that of its section. */
    blitzdb_status (*admit)(struct bzd_guard *guard, struct bzd_txn *txn);
    /** Lets other writers go on that a held guard has kept waiting. No shard is locked. */
    void (*release)(struct bzd_guard *guard);
    /** A round of upkeep; returns whether there is more to do. No shard is locked. */
    bool (*work)(struct bzd_guard *guard);
    /** While this is held for writing and there are no `readers`, the pages of covered values may move. */
    struct bzd_rwlock *lock;
    uint32_t readers;
};

/** Each may be NULL. Changes under the write locks of all shards. */
struct bzd_observers {
    struct bzd_observer *order;
    struct bzd_guard *guard;
    /* by stored keyspace: whether it concerns them */
    _Atomic bool
        is_ordered[BLITZDB_KEYSPACES_MAX]; /**< changes at any time, before the shards are gone through */
    bool is_guarded[BLITZDB_KEYSPACES_MAX];
};

#endif
