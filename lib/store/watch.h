/**
 * @file
 * @brief Watches, which tell their owners whether a key has changed. Each shard has its own table of them.
 *
 * If no key of a shard is watched, its `watchers` is NULL. Otherwise it is a small chained hash table of
 * watches. A written key is looked up there if bzd_shard_may_be_watched() returns true. A watch holds only
 * the 64-bit hash of its key, which depends on the database's secret and on the keyspace. A collision can
 * therefore mark a watch needlessly, but no change is ever missed.
 *
 * A key counts as changed if an entry was put for it, or if the entry that was there is gone. Only a put
 * marks the watch. A removal is noticed when the owner checks the watch, and a key that has come back was
 * put. The watches of wait queues and transactions are also marked by a removal.
 *
 * A marked watch is *spent*, unless it belongs to a wait queue. It moves to the chain of `hash ^ 1`, so that
 * further writes to its key do not visit it.
 *
 * Watches are written under the shard's write lock. `changed` may be read without the lock.
 */
#ifndef BZD_WATCH_H
#define BZD_WATCH_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/env.h>
#include <blitzdb/status.h>

enum bzd_watch_owner : uint8_t {
    BZD_WATCH_OF_USER,       /**< see blitzdb_watch_create() */
    BZD_WATCH_OF_QUEUE,      /**< see waiting/wait_queue.h */
    BZD_WATCH_OF_TRANSACTION /**< see read_set.h */
};

/** One watched key; belongs to who watches. */
struct bzd_watch {
    struct bzd_watch *next;  /**< in its bucket */
    struct bzd_watch **link; /**< what points to it */
    uint64_t hash;
    unsigned selected;    /**< its keyspace, as selected */
    bool was_present;     /**< when the watch began */
    _Atomic bool changed; /**< for good */
    enum bzd_watch_owner owner;
    void (*notify)(void *user); /**< NULL, or a function that is called when `changed` is set */
    void *user;
};

/** The watches of one shard. */
struct bzd_watchers {
    uint32_t count;
    uint32_t bucket_count; /**< a power of two */
    uint64_t keyspaces; /**< Bit `selected % 64` is set for each watch, and may stay set after its removal. */
    struct bzd_watch *buckets[];
};

/** What has happened in a shard. */
enum bzd_watched_change { BZD_WATCHED_PUT, BZD_WATCHED_REMOVAL, BZD_WATCHED_FLUSH };

/** A watch on many keys of a shard. Its owner looks up each changed key itself (read_set.h). */
struct bzd_bulk_watch {
    struct bzd_bulk_watch *next; /**< the next bulk watch of the shard */
    /** This is called for each key that passes the shard's filter, and for a flush, which has no hash. */
    void (*note)(const struct bzd_bulk_watch *watch, uint64_t hash, enum bzd_watched_change change);
};

/** Returns the head of the chain that has all watches with this hash, except spent ones. `watchers` may be
 * NULL. */
static inline struct bzd_watch *bzd_watchers_chain(const struct bzd_watchers *watchers, uint64_t hash) {
    return watchers != NULL ? watchers->buckets[hash & (watchers->bucket_count - 1)] : NULL;
}

/** Adds a watch; `*watchers` may be NULL and may move. NO_MEMORY: it was not added. */
blitzdb_status bzd_watchers_add(struct bzd_watchers **watchers, const blitzdb_env *env,
                                struct bzd_watch *watch);
/** Takes a watch out; behind the last one `*watchers` is NULL. */
void bzd_watchers_remove(struct bzd_watchers **watchers, const blitzdb_env *env, struct bzd_watch *watch);
/** Marks the watches of a key to which an entry was put. */
void bzd_watchers_note_put(struct bzd_watchers *watchers, uint64_t hash);
/** Marks the watches of all wait queues, and those of transactions on keys that existed. */
void bzd_watchers_note_flush(struct bzd_watchers *watchers);
/** Marks all watches of keys in two keyspaces, whose contents are exchanged. */
void bzd_watchers_note_exchange(struct bzd_watchers *watchers, unsigned first, unsigned second);
/** Reports a change to both kinds of watches of a shard. Either pointer may be NULL. */
void bzd_watches_note(struct bzd_watchers *watchers, const struct bzd_bulk_watch *bulk_watches, uint64_t hash,
                      enum bzd_watched_change change);

#endif
