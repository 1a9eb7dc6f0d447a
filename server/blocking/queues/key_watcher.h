/**
 * @file
 * @brief Detects writes of the host program to keys on which clients are blocked. The host writes through the
 *        library, so no command wakes these clients.
 *
 * Each key has a watch of the library. The first write puts the key into a list and calls `notify`. Later
 * writes cost nothing until the watch is renewed. A caller that renews the watch first and then reads the key
 * misses no write.
 *
 * Threads: only one thread at a time may call these functions, and not inside a section. Any thread may call
 * `notify`, while it holds the lock of a shard.
 */
#ifndef BLITZDB_SERVER_KEY_WATCHER_H
#define BLITZDB_SERVER_KEY_WATCHER_H

#include <pthread.h>

#include <blitzdb/section.h>

#include "base/link.h"

/** The state that all watched keys share. */
struct bzs_key_watcher {
    blitzdb *db; /**< The host program's database, or NULL if there is no host. Nothing is watched then. */
    void (*notify)(void *user);
    void *user;
    pthread_mutex_t mutex;   /**< No other lock is taken under it. */
    struct bzs_link written; /**< The keys that have been written, guarded by the mutex. */
};

/** One watched key. */
struct bzs_watched_key {
    struct bzs_link link;
    struct bzs_key_watcher *watcher;
    blitzdb_watch *watch;
    blitzdb_key key; /**< Its bytes are borrowed. */
};

void bzs_key_watcher_init(struct bzs_key_watcher *watcher, blitzdb *db, void (*notify)(void *user),
                          void *user);
void bzs_key_watcher_deinit(struct bzs_key_watcher *watcher);

/** Starts watching a key. If memory runs out, the key counts as written, but `notify` is not called. */
void bzs_key_watcher_add(struct bzs_key_watcher *watcher, struct bzs_watched_key *watched, blitzdb_key key);
void bzs_key_watcher_remove(struct bzs_watched_key *watched);

/** Renews the watches of the keys that were written, and calls `on_written` for each key. */
void bzs_key_watcher_renew(struct bzs_key_watcher *watcher,
                           void (*on_written)(struct bzs_watched_key *watched));

#endif
