#include "blocking/queues/key_watcher.h"

#include <blitzdb/open.h>

void bzs_key_watcher_init(struct bzs_key_watcher *watcher, blitzdb *db, void (*notify)(void *user),
                          void *user) {
    *watcher = (struct bzs_key_watcher){.db = db, .notify = notify, .user = user};
    pthread_mutex_init(&watcher->mutex, NULL);
    bzs_link_init(&watcher->written);
}

void bzs_key_watcher_deinit(struct bzs_key_watcher *watcher) {
    pthread_mutex_destroy(&watcher->mutex);
}

static void note_written(struct bzs_watched_key *watched) {
    pthread_mutex_lock(&watched->watcher->mutex);
    bzs_link_append(&watched->watcher->written, &watched->link);
    pthread_mutex_unlock(&watched->watcher->mutex);
}

static void note_and_notify(void *user) {
    struct bzs_watched_key *watched = user;
    note_written(watched);
    watched->watcher->notify(watched->watcher->user);
}

void bzs_key_watcher_add(struct bzs_key_watcher *watcher, struct bzs_watched_key *watched, blitzdb_key key) {
    blitzdb *db;
    *watched = (struct bzs_watched_key){.watcher = watcher, .key = key};
    bzs_link_init(&watched->link);
    if (watcher->db == NULL)
        return;
    if (blitzdb_keyspace(watcher->db, key.keyspace, &db) != BLITZDB_OK ||
        blitzdb_watch_create(db, key.data, key.size, &watched->watch) != BLITZDB_OK ||
        blitzdb_watch_notify(watched->watch, note_and_notify, watched) != BLITZDB_OK)
        note_written(watched);
}

void bzs_key_watcher_remove(struct bzs_watched_key *watched) {
    if (watched->watcher->db == NULL)
        return;
    blitzdb_watch_destroy(watched->watch);
    pthread_mutex_lock(&watched->watcher->mutex);
    bzs_link_remove(&watched->link);
    pthread_mutex_unlock(&watched->watcher->mutex);
}

void bzs_key_watcher_renew(struct bzs_key_watcher *watcher,
                           void (*on_written)(struct bzs_watched_key *watched)) {
    /*
     * The list is taken as a whole, because a host that writes all the time would never let it become empty.
     */
    struct bzs_link taken;
    bzs_link_init(&taken);
    pthread_mutex_lock(&watcher->mutex);
    bzs_link_splice(&taken, &watcher->written);
    pthread_mutex_unlock(&watcher->mutex);
    while (!bzs_link_is_alone(&taken)) {
        struct bzs_watched_key *watched = BZS_LINK_OWNER(taken.next, struct bzs_watched_key, link);
        bzs_key_watcher_remove(watched);
        bzs_key_watcher_add(watcher, watched, watched->key);
        on_written(watched);
    }
}
