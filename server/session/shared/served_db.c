#include "session/shared/served_db.h"

#include <stdlib.h>

static pthread_mutex_t registry_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct bzs_link registry = {&registry, &registry};

static struct bzs_served_db *find_or_create(blitzdb *host_db) {
    for (struct bzs_link *link = registry.next; host_db != NULL && link != &registry; link = link->next) {
        struct bzs_served_db *served = BZS_LINK_OWNER(link, struct bzs_served_db, link);
        if (served->host_db == host_db)
            return served;
    }
    struct bzs_served_db *served = calloc(1, sizeof(*served));
    if (served == NULL)
        return NULL;
    served->host_db = host_db;
    pthread_mutex_init(&served->callback_mutex, NULL);
    bzs_link_init(&served->link);
    bzs_link_append(&registry, &served->link);
    return served;
}

static void retain_callback(struct bzs_served_db *served) {
    pthread_mutex_lock(&served->callback_mutex);
    served->callback_users++;
    pthread_mutex_unlock(&served->callback_mutex);
}

/**
 * Removes the large-change callback when the last server stops, because the host may then unload its code.
 * The removal waits for every shard, so the caller must not hold the mutex of the registry.
 */
static blitzdb_status release_callback(struct bzs_served_db *served) {
    blitzdb_status status = BLITZDB_OK;
    pthread_mutex_lock(&served->callback_mutex);
    if (--served->callback_users == 0 && served->host_db != NULL && served->has_callback)
        status = blitzdb_watch_large_changes(served->host_db, NULL, NULL);
    pthread_mutex_unlock(&served->callback_mutex);
    return status;
}

blitzdb_status bzs_served_db_watch_large_changes(struct bzs_served_db *served, blitzdb *db,
                                                 blitzdb_large_change_fn callback) {
    served->has_callback = true;
    return blitzdb_watch_large_changes(db, callback, NULL);
}

struct bzs_served_db *bzs_served_db_acquire(blitzdb *host_db) {
    /* A database has one handle for each durability, so the default handle identifies the database. */
    if (host_db != NULL &&
        blitzdb_with_durability(host_db, BLITZDB_DURABILITY_DEFAULT, &host_db) != BLITZDB_OK)
        return NULL;
    pthread_mutex_lock(&registry_mutex);
    struct bzs_served_db *served = find_or_create(host_db);
    if (served != NULL)
        served->references++;
    pthread_mutex_unlock(&registry_mutex);
    if (served != NULL)
        retain_callback(served);
    return served;
}

void bzs_served_db_release(struct bzs_served_db *served) {
    if (served == NULL)
        return;
    (void)release_callback(served); /* This fails only in a forked child, which cannot use the database. */
    pthread_mutex_lock(&registry_mutex);
    if (--served->references == 0) {
        bzs_link_remove(&served->link);
        pthread_mutex_destroy(&served->callback_mutex);
        free(served);
    }
    pthread_mutex_unlock(&registry_mutex);
}
