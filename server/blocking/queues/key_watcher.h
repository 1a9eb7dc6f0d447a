/**
 * @file
 * @brief Finds out which keys a host has written: it runs no command that would serve those who wait.
 *
 * Each such key has a post, with a watch of the library. The first write puts the post into a list and rings;
 * further ones cost nothing until it is renewed. Who renews first and looks at the key then misses none.
 *
 * Threads: one at a time calls these functions, outside of sections. Any may ring, with a shard locked.
 */
#ifndef BLITZDB_SERVER_KEY_WATCHER_H
#define BLITZDB_SERVER_KEY_WATCHER_H

#include <pthread.h>

#include <blitzdb/section.h>

#include "base/link.h"

/** What all posts share. */
struct bzs_key_watcher {
    blitzdb *db; /**< NULL: there is no host, and posts do nothing */
    void (*notify)(void *user);
    void *user;
    pthread_mutex_t mutex;   /**< a leaf */
    struct bzs_link written; /**< guarded by mutex: posts */
};

/** The post of one key. */
struct bzs_watched_key {
    struct bzs_link link;
    struct bzs_key_watcher *watcher;
    blitzdb_watch *watch;
    blitzdb_key key; /**< its bytes are borrowed */
};

void bzs_key_watcher_init(struct bzs_key_watcher *watcher, blitzdb *db, void (*notify)(void *user),
                          void *user);
void bzs_key_watcher_deinit(struct bzs_key_watcher *watcher);

/** Begins to watch a key. Without memory for that it counts as written, but nothing rings. */
void bzs_key_watcher_add(struct bzs_key_watcher *watcher, struct bzs_watched_key *watched, blitzdb_key key);
void bzs_key_watcher_remove(struct bzs_watched_key *watched);

/** Renews the posts whose keys were written, and tells of each. */
void bzs_key_watcher_renew(struct bzs_key_watcher *watcher,
                           void (*on_written)(struct bzs_watched_key *watched));

#endif
