#include "blocking/lookout.h"

#include <blitzdb/open.h>

void bzs_lookout_init(struct bzs_lookout *lookout, blitzdb *db, void (*ring)(void *user), void *user) {
    *lookout = (struct bzs_lookout){.db = db, .ring = ring, .user = user};
    pthread_mutex_init(&lookout->mutex, NULL);
    bzs_link_init(&lookout->written);
}

void bzs_lookout_deinit(struct bzs_lookout *lookout) {
    pthread_mutex_destroy(&lookout->mutex);
}

static void note_written(struct bzs_post *post) {
    pthread_mutex_lock(&post->lookout->mutex);
    bzs_link_append(&post->lookout->written, &post->link);
    pthread_mutex_unlock(&post->lookout->mutex);
}

static void note_and_ring(void *user) {
    struct bzs_post *post = user;
    note_written(post);
    post->lookout->ring(post->lookout->user);
}

void bzs_lookout_begin(struct bzs_lookout *lookout, struct bzs_post *post, blitzdb_key key) {
    blitzdb *db;
    *post = (struct bzs_post){.lookout = lookout, .key = key};
    bzs_link_init(&post->link);
    if (lookout->db == NULL)
        return;
    if (blitzdb_keyspace(lookout->db, key.keyspace, &db) != BLITZDB_OK ||
        blitzdb_watch_create(db, key.data, key.size, &post->watch) != BLITZDB_OK ||
        blitzdb_watch_notify(post->watch, note_and_ring, post) != BLITZDB_OK)
        note_written(post);
}

void bzs_lookout_end(struct bzs_post *post) {
    if (post->lookout->db == NULL)
        return;
    blitzdb_watch_destroy(post->watch);
    pthread_mutex_lock(&post->lookout->mutex);
    bzs_link_remove(&post->link);
    pthread_mutex_unlock(&post->lookout->mutex);
}

void bzs_lookout_renew(struct bzs_lookout *lookout, void (*tell)(struct bzs_post *post)) {
    struct bzs_link taken; /* a host that writes all the time would never let the list itself run empty */
    bzs_link_init(&taken);
    pthread_mutex_lock(&lookout->mutex);
    bzs_link_append(&lookout->written, &taken);
    bzs_link_remove(&lookout->written);
    pthread_mutex_unlock(&lookout->mutex);
    while (!bzs_link_is_alone(&taken)) {
        struct bzs_post *post = BZS_LINK_OWNER(taken.next, struct bzs_post, link);
        bzs_lookout_end(post);
        bzs_lookout_begin(lookout, post, post->key);
        tell(post);
    }
}
