/**
 * @file
 * @brief The callbacks through which the store notifies its observers (observer.h).
 *
 * Unless a callback says otherwise, the shard is locked for writing. During a flush all shards are.
 */
#ifndef BZD_HOOKS_H
#define BZD_HOOKS_H

#include <blitzdb/types.h>

#include "base/bytes.h"
#include "memory/arena.h"

struct bzd_patch;
struct bzd_shard;
struct bzd_txn;

/** In a flush, this value means every stored keyspace (see store/keyspaces.h). */
enum { BZD_ALL_KEYSPACES = BLITZDB_KEYSPACES_MAX };

/** Tables that a flush has detached (flush.h). The list is empty if `first` is NULL. */
struct bzd_detached_list {
    struct bzd_detached *first, *last;
};

/**
 * An observer of keys. It is not notified when a value changes in place, because the key and its expiry stay
 * the same.
 */
struct bzd_observer {
    /**
     * Reports that the entry `before` (NULL for a new key) is replaced by the entry `after` (0 for a removed
     * key).
     */
    void (*change)(struct bzd_observer *observer, struct bzd_shard *shard, const uint8_t *before,
                   bzd_ref after);
    /**
     * Reports that a stored keyspace, or all of them, is about to be emptied. Its keys may still be reported
     * as removed.
     */
    void (*flush)(struct bzd_observer *observer, unsigned keyspace);
    /**
     * For each stored keyspace, true if the observer has found that nothing there can expire. A shard clears
     * all these flags when it first gets an element with an expiry.
     */
    _Atomic bool has_no_deadlines[BLITZDB_KEYSPACES_MAX];
};

/** What the store must do with an entry that is being replaced or removed. */
enum bzd_disposal {
    BZD_DISPOSAL_FREE,
    BZD_DISPOSAL_RETIRE, /**< A query may be reading the old entry, so pass it to the guard's `retire`. */
    /** The old entry stays in the table, and has exchanged its bytes with the new entry. */
    BZD_DISPOSAL_EXCHANGED,
};

/**
 * The guard is the observer of values, and is implemented by the secondary indexes. It reads values without
 * their shard's lock, so a value that it covers may be changed in place only by the guard itself.
 */
struct bzd_guard {
    /**
     * Returns true if the guard covers a value of this ::blitzdb_type under the key. With type 0, it returns
     * true if an index with a unique field might cover the key, whatever its type.
     */
    bool (*covers)(const struct bzd_guard *guard, unsigned keyspace, struct bzd_slice key, unsigned type);
    /**
     * Reports that one entry replaces another, and returns what to do with the old entry. `old_ref` is 0 for
     * a new key, and `new_ref` is 0 for a removed key. BZD_DISPOSAL_EXCHANGED is returned only if
     * `may_exchange`.
     */
    enum bzd_disposal (*change)(struct bzd_guard *guard, struct bzd_shard *shard, bzd_ref old_ref,
                                bzd_ref new_ref, bool may_exchange);
    /**
     * Calls bzd_string_blob_rewrite() for the private blob of a covered entry. Unless `must` is true, it
     * returns false and does nothing if a query may be reading the entry, or if a unique field would change.
     */
    bool (*rewrite)(struct bzd_guard *guard, struct bzd_shard *shard, const uint8_t *entry,
                    const struct bzd_patch *patch, size_t size, bool must);
    /** Takes over an entry that has left its table, and frees it when no query reads it any more. */
    void (*retire)(struct bzd_guard *guard, struct bzd_shard *shard, bzd_ref ref, bzd_ref new_ref);
    /** Works like the `flush` of an observer of keys. */
    void (*flush)(struct bzd_guard *guard, unsigned keyspace);
    /**
     * Takes ownership of the detached tables in a list if a query may still be reading their entries.
     * `entry_bytes` is the total size of those entries.
     */
    void (*retire_tables)(struct bzd_guard *guard, struct bzd_detached_list *tables, uint64_t entry_bytes);
    /**
     * Checks that a transaction violates no unique index, before its changes become visible. If this takes
     * the guard's mutex, it sets the `held_guard` of the transaction or its section.
     */
    blitzdb_status (*admit)(struct bzd_guard *guard, struct bzd_txn *txn);
    /**
     * Unlocks the mutex that `admit` took when it set a `held_guard`, so that waiting writers can proceed. No
     * shard is locked.
     */
    void (*release)(struct bzd_guard *guard);
    /** Does a round of maintenance, and returns true if there is more to do. No shard is locked. */
    bool (*work)(struct bzd_guard *guard);
    /** The pages of covered values may move while this lock is held for writing and `readers` is 0. */
    struct bzd_rwlock *lock;
    uint32_t readers;
};

/** The observers of a store, each of which may be NULL. They change under the write locks of all shards. */
struct bzd_observers {
    struct bzd_observer *order;
    struct bzd_guard *guard;
    /* For each stored keyspace, these flags say whether `order` and `guard` observe it. */
    /** A flag in this array may be set without the shard locks, before the shards are scanned. */
    _Atomic bool is_ordered[BLITZDB_KEYSPACES_MAX];
    bool is_guarded[BLITZDB_KEYSPACES_MAX];
};

#endif
