/**
 * @file
 * @brief The state that all servers of one database share. A host program may start several servers on it.
 */
#ifndef BLITZDB_SERVER_SERVED_DB_H
#define BLITZDB_SERVER_SERVED_DB_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/blitzdb.h>

#include "base/link.h"

struct bzs_served_db {
    blitzdb *host_db; /**< the default handle of a host program's database, or NULL in a standalone server */
    struct bzs_link link;      /**< protected by the mutex of the registry */
    unsigned references;       /**< protected by the mutex of the registry */
    _Atomic bool has_callback; /**< A server has set the large-change callback. */
    pthread_mutex_t callback_mutex;
    unsigned callback_users; /**< the servers that need the callback; protected by `callback_mutex` */

    /* scripting/function_store.h describes these fields. */
    _Atomic uint64_t functions_version, functions_counted, functions_position;
};

/**
 * Finds or creates the state of a database. `host_db` is any handle of keyspace 0. If it is NULL, the state
 * is not shared. Returns NULL on failure.
 */
struct bzs_served_db *bzs_served_db_acquire(blitzdb *host_db);

/** Releases a reference, and frees the state after the last one. `served` may be NULL. */
void bzs_served_db_release(struct bzs_served_db *served);

/** Sets the large-change callback of the database. It stays set until the last reference is released. */
blitzdb_status bzs_served_db_watch_large_changes(struct bzs_served_db *served, blitzdb *db,
                                                 blitzdb_large_change_fn callback);

#endif
