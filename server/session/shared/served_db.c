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
    bzs_link_init(&served->link);
    bzs_link_append(&registry, &served->link);
    return served;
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
    return served;
}

void bzs_served_db_release(struct bzs_served_db *served) {
    pthread_mutex_lock(&registry_mutex);
    if (served != NULL && --served->references == 0) {
        bzs_link_remove(&served->link);
        free(served);
    }
    pthread_mutex_unlock(&registry_mutex);
}
