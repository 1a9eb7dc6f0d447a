/**
 * @file
 * @brief What the thread of a cluster shares with all others: above all the atlas that is agreed on.
 *
 * The atlas is an attachment of the database, so it is replicated in one order with the keys. A follower's
 * data are agreed on, and so are a leader's when its reign begins; after that, the thread shows what it has
 * written once that is agreed on.
 */
#ifndef BLITZDB_SERVER_CLUSTER_STATE_H
#define BLITZDB_SERVER_CLUSTER_STATE_H

#include "base/link.h"
#include "sharding/cluster_host.h"
#include "sharding/cluster_message.h"
#include "sharding/key_set.h"

#define BZS_SLOT_MAP_ATTACHMENT "blitzdb.slots"
#define BZS_CLUSTER_BUSY "a move or another order is under way"

/** What the atlas says of a slot. */
enum bzs_slot_state {
    BZS_SLOT_OWN,
    BZS_SLOT_FOREIGN,
    BZS_SLOT_PREPARED, /**< its keys have arrived, and its owner decides */
    BZS_SLOT_IN_DOUBT, /**< and has fallen silent */
};

/** What the gate does for a move; each includes those before it. */
enum bzs_fence {
    BZS_FENCE_NONE,
    BZS_FENCE_TRACK_WRITES,  /**< keys of the guarded slots are noted before they are written */
    BZS_FENCE_PAUSE_KEYLESS, /**< writes without keys wait */
    BZS_FENCE_PAUSE_SLOTS,   /**< commands on these slots wait, and scripts, which may use any key */
    BZS_FENCE_PAUSE_BLOCKED, /**< no blocked command on them is served */
};

/** A note that has come. */
struct bzs_inbox_entry {
    struct bzs_link link;
    size_t size;
    char bytes[];
};

struct bzs_cluster {
    /* Constant while the thread runs */
    struct bzs_cluster_host host;
    struct bzs_group_thread *group;
    struct bzs_hash_key secret;
    int64_t election_ms;
    pthread_t thread;
    bool has_thread;

    /* Atomic: of the atlas, and written with it */
    _Atomic uint64_t role_epoch; /**< in which it was read; 0: that failed */
    _Atomic uint64_t serial, loss_count;
    _Atomic bool is_sharded;
    _Atomic int import_state; /**< the tenure of slots that have arrived; without any, ::BZS_SLOT_OWN */
    _Atomic uint8_t slot_states[BZS_SLOTS];

    /* Atomic */
    _Atomic int fence, fenced_first, fenced_last;
    _Atomic bool saw_keyless_write;    /**< a write without keys was admitted */
    _Atomic bool evicted_imported_key; /**< a key that had arrived was evicted */
    _Atomic bool awaits_commit, is_stopping;
    _Atomic uint64_t migrated_keys;

    /* Guarded by the mutex, a leaf, which is also taken under locks of the library */
    pthread_mutex_t mutex;
    pthread_cond_t wakeup, request_done;
    bool is_woken;
    struct bzs_slot_map *map;
    struct bzs_key_set dirty_keys;
    uint64_t ticket;                 /**< that is given out now */
    size_t new_tickets, old_tickets; /**< of that number and of earlier ones, not yet returned */
    struct bzs_link inbox;
    _Atomic size_t inbox_bytes;
    struct bzs_cluster_request *request; /**< that the thread has not taken yet */
    char migration_error[BZS_CLUSTER_ERROR_SIZE];
};

/** Shows the atlas in these bytes, or with none that of a group alone. False: it could not be read. */
bool bzs_cluster_install_map(struct bzs_cluster *cluster, uint64_t role_epoch, struct bzs_slice stored);

/** Shows the atlas that the data have, if it is known to be agreed on. In no section. */
void bzs_cluster_refresh(struct bzs_cluster *cluster);

/** Wakes the thread. */
void bzs_cluster_wake(struct bzs_cluster *cluster);

/* The rest is for the thread. */

/** Sleeps until it is called, or at most so long. */
void bzs_cluster_sleep(struct bzs_cluster *cluster, int64_t time_ms);

/** The next note, to be freed; or NULL. */
struct bzs_inbox_entry *bzs_cluster_next_message(struct bzs_cluster *cluster);

/** The order that waits, or NULL. */
struct bzs_cluster_request *bzs_cluster_next_request(struct bzs_cluster *cluster);
/** Ends an order, unless that is NULL; an empty error is none. */
void bzs_cluster_complete_request(struct bzs_cluster *cluster, struct bzs_cluster_request *request,
                                  const char *error);

/** Says why the last move was given up. */
void bzs_cluster_set_migration_error(struct bzs_cluster *cluster, const char *error);

/** Takes the keys that were noted so far. */
struct bzs_key_set bzs_cluster_take_dirty_keys(struct bzs_cluster *cluster);

#endif
