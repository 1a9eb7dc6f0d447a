/**
 * @file
 * @brief Finds out which keys a host has written: it runs no command that would serve those who wait.
 *
 * Each such key has a post, with a watch of the library. The first write puts the post into a list and rings;
 * further ones cost nothing until it is renewed. Who renews first and looks at the key then misses none.
 *
 * Threads: one at a time calls these functions, outside of sections. Any may ring, with a shard locked.
 */
#ifndef BLITZDB_SERVER_LOOKOUT_H
#define BLITZDB_SERVER_LOOKOUT_H

#include <pthread.h>

#include <blitzdb/section.h>

#include "base/link.h"

/** What all posts share. */
struct bzs_lookout {
    blitzdb *db; /**< NULL: there is no host, and posts do nothing */
    void (*ring)(void *user);
    void *user;
    pthread_mutex_t mutex;   /**< a leaf */
    struct bzs_link written; /**< guarded by mutex: posts */
};

/** The post of one key. */
struct bzs_post {
    struct bzs_link link;
    struct bzs_lookout *lookout;
    blitzdb_watch *watch;
    blitzdb_key key; /**< its bytes are borrowed */
};

void bzs_lookout_init(struct bzs_lookout *lookout, blitzdb *db, void (*ring)(void *user), void *user);
void bzs_lookout_deinit(struct bzs_lookout *lookout);

/** Begins to watch a key. Without memory for that it counts as written, but nothing rings. */
void bzs_lookout_begin(struct bzs_lookout *lookout, struct bzs_post *post, blitzdb_key key);
void bzs_lookout_end(struct bzs_post *post);

/** Renews the posts whose keys were written, and tells of each. */
void bzs_lookout_renew(struct bzs_lookout *lookout, void (*tell)(struct bzs_post *post));

#endif
