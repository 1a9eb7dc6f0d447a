/**
 * @file
 * @brief Stores the scripts of a Raft group in attachments of the database, so that EVALSHA works on every
 *        member.
 *
 * The store backs each member's script cache (scripting/script_cache.h). A member reads a script from the
 * store only when its cache lacks it, so a follower has nothing to do for a new script. A digest always
 * identifies the same text, so a cache may keep a script whose change was never committed.
 *
 * Loaded and evaluated scripts are in separate queues of limited size, which drop their oldest scripts. EVAL
 * must not wait for all locks of the database, so it only *offers* its script, and a job stores the offers in
 * batches. docs/file-formats.md has the format.
 *
 * Any thread may call these functions. A digest has 40 hexadecimal digits.
 */
#ifndef BLITZDB_SERVER_SCRIPT_STORE_H
#define BLITZDB_SERVER_SCRIPT_STORE_H

#include <pthread.h>
#include <stdatomic.h>

#include <blitzdb/blitzdb.h>

#include "base/link.h"
#include "base/slice.h"
#include "settings/config.h"

/** The state of the store on one member. */
struct bzs_script_store {
    blitzdb *db;
    const struct bzs_config *config;
    /** The number of times that another member has flushed the store. The cache is cleared each time. */
    _Atomic uint64_t clearings;
    /** Counts this member's periods as the leader. In each new one, the scripts in use are offered again. */
    _Atomic uint64_t leaderships;

    /** This mutex guards `flushes_seen`, and is taken before the library's locks. */
    pthread_mutex_t write_mutex;
    uint64_t flushes_seen; /**< UINT64_MAX until the store has been read. */

    /** This mutex guards the fields below. No other lock is taken while it is held. */
    pthread_mutex_t offers_mutex;
    struct bzs_link offers;
    size_t offer_bytes;
};

void bzs_script_store_init(struct bzs_script_store *store, blitzdb *db, const struct bzs_config *config);
void bzs_script_store_deinit(struct bzs_script_store *store);

/** A stored script. Release `bytes` with blitzdb_free(). */
struct bzs_stored_script {
    void *bytes;
    struct bzs_slice text;
    bool is_loaded;
};

/** Looks a script up through any handle of the database. The case of the digest does not matter. */
blitzdb_status bzs_script_store_get(blitzdb *db, struct bzs_slice digest,
                                    struct bzs_stored_script *script_out);

/**
 * Queues a script to be stored soon, without taking a lock of the database. The script is dropped if it is
 * too large, the queue is full or memory runs out.
 */
void bzs_script_store_offer(struct bzs_script_store *store, const char *digest, struct bzs_slice text,
                            bool is_loaded);

/* The caller of the following functions must hold no lock of the database. */

/** Stores the offers on a leader, or drops them on another member. Returns true if there were any. */
bool bzs_script_store_take_offers(struct bzs_script_store *store, bool leads);

/** Stores a script of SCRIPT LOAD on the leader. */
blitzdb_status bzs_script_store_load(struct bzs_script_store *store, const char *digest,
                                     struct bzs_slice text);

/** Removes all scripts on the leader. The caller clears its own cache afterwards. */
blitzdb_status bzs_script_store_flush(struct bzs_script_store *store);

/** Increments `clearings` if another member has flushed the store. Only a leader or follower may call it. */
blitzdb_status bzs_script_store_follow(struct bzs_script_store *store);

#endif
