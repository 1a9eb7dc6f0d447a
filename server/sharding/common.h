/**
 * @file
 * @brief What the thread of a cluster shares with all others: above all the atlas that is agreed on.
 *
 * The atlas is an attachment of the database, so it is replicated in one order with the keys. A follower's
 * data are agreed on, and so are a leader's when its reign begins; after that, the thread shows what it has
 * written once that is agreed on.
 */
#ifndef BLITZDB_SERVER_CLUSTER_COMMON_H
#define BLITZDB_SERVER_CLUSTER_COMMON_H

#include "base/link.h"
#include "sharding/key_set.h"
#include "sharding/note.h"
#include "sharding/place.h"

#define BZS_ATLAS_ATTACHMENT "blitzdb.slots"
#define BZS_CLUSTER_BUSY "a move or another order is under way"

/** What the atlas says of a slot. */
enum bzs_tenure {
    BZS_SLOT_OWN,
    BZS_SLOT_FOREIGN,
    BZS_SLOT_AWAITED,  /**< its keys have arrived, and its owner decides */
    BZS_SLOT_IN_DOUBT, /**< and has fallen silent */
};

/** What the gate does for a move; each includes those before it. */
enum bzs_guard {
    BZS_GUARD_NONE,
    BZS_GUARD_NOTES,  /**< keys of the guarded slots are noted before they are written */
    BZS_GUARD_SEALS,  /**< writes without keys wait */
    BZS_GUARD_HOLDS,  /**< commands on these slots wait, and scripts, which may use any key */
    BZS_GUARD_CLOSES, /**< no blocked command on them is served */
};

/** A note that has come. */
struct bzs_received {
    struct bzs_link link;
    size_t size;
    char bytes[];
};

struct bzs_cluster {
    /* Constant while the thread runs */
    struct bzs_cluster_place place;
    struct bzs_group_thread *group;
    struct bzs_hash_key secret;
    int64_t election_ms;
    pthread_t thread;
    bool has_thread;

    /* Atomic: of the atlas, and written with it */
    _Atomic uint64_t role_epoch; /**< in which it was read; 0: that failed */
    _Atomic uint64_t serial, losses;
    _Atomic bool is_split;
    _Atomic int arrived; /**< the tenure of slots that have arrived; without any, ::BZS_SLOT_OWN */
    _Atomic uint8_t tenures[BZS_SLOTS];

    /* Atomic */
    _Atomic int guard, guarded_first, guarded_last;
    _Atomic bool is_disturbed; /**< a write without keys was admitted */
    _Atomic bool is_crowded;   /**< a key that had arrived was evicted */
    _Atomic bool awaits_agreement, is_stopping;
    _Atomic uint64_t moved_keys;

    /* Guarded by the mutex, a leaf, which is also taken under locks of the library */
    pthread_mutex_t mutex;
    pthread_cond_t called, answered;
    bool is_called;
    struct bzs_atlas *atlas;
    struct bzs_key_set noted;
    uint64_t ticket;                 /**< that is given out now */
    size_t new_tickets, old_tickets; /**< of that number and of earlier ones, not yet returned */
    struct bzs_link inbox;
    _Atomic size_t inbox_bytes;
    struct bzs_cluster_order *order; /**< that the thread has not taken yet */
    char move_error[BZS_CLUSTER_ERROR_SIZE];
};

/** Shows the atlas in these bytes, or with none that of a group alone. False: it could not be read. */
bool bzs_cluster_show(struct bzs_cluster *cluster, uint64_t role_epoch, struct bzs_slice stored);

/** Shows the atlas that the data have, if it is known to be agreed on. In no section. */
void bzs_cluster_refresh(struct bzs_cluster *cluster);

/** Wakes the thread. */
void bzs_cluster_call(struct bzs_cluster *cluster);

/* The rest is for the thread. */

/** Sleeps until it is called, or at most so long. */
void bzs_cluster_rest(struct bzs_cluster *cluster, int64_t time_ms);

/** The next note, to be freed; or NULL. */
struct bzs_received *bzs_cluster_next_note(struct bzs_cluster *cluster);

/** The order that waits, or NULL. */
struct bzs_cluster_order *bzs_cluster_next_order(struct bzs_cluster *cluster);
/** Ends an order, unless that is NULL; an empty error is none. */
void bzs_cluster_answer(struct bzs_cluster *cluster, struct bzs_cluster_order *order, const char *error);

/** Says why the last move was given up. */
void bzs_cluster_set_move_error(struct bzs_cluster *cluster, const char *error);

/** Takes the keys that were noted so far. */
struct bzs_key_set bzs_cluster_take_noted(struct bzs_cluster *cluster);

#endif
