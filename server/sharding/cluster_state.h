/**
 * @file
 * @brief The state that the cluster thread shares with other threads, above all the committed slot map.
 *
 * The map is stored as an attachment of the database, so Raft replicates it in order with the keys. A
 * follower's data is always committed, and so is a leader's data at the start of its role epoch
 * (raft/consensus/raft_status.h). After that, the cluster thread installs each map that it has written as
 * soon as that map is committed.
 */
#ifndef BLITZDB_SERVER_CLUSTER_STATE_H
#define BLITZDB_SERVER_CLUSTER_STATE_H

#include "base/link.h"
#include "sharding/cluster_host.h"
#include "sharding/cluster_message.h"
#include "sharding/key_set.h"

#define BZS_SLOT_MAP_ATTACHMENT "blitzdb.slots"
#define BZS_CLUSTER_BUSY "a slot migration or another cluster change is in progress"

/** The state of a slot according to the slot map. */
enum bzs_slot_state {
    BZS_SLOT_OWN,
    BZS_SLOT_FOREIGN,
    BZS_SLOT_PREPARED, /**< All keys have been imported, and the source has yet to announce its decision. */
    BZS_SLOT_IN_DOUBT, /**< The slot is prepared, and the source has failed. */
};

/**
 * The *fence*: the restrictions that the router applies to the migrating (fenced) slots. Each level includes
 * those before it.
 */
enum bzs_fence {
    BZS_FENCE_NONE,
    BZS_FENCE_TRACK_WRITES,  /**< Keys in the fenced slots are recorded as dirty before they are written. */
    BZS_FENCE_PAUSE_KEYLESS, /**< Writes that name no keys, such as FLUSHALL, wait. */
    /** Commands on the fenced slots wait. So do all scripts, which may use any key. */
    BZS_FENCE_PAUSE_SLOTS,
    BZS_FENCE_PAUSE_BLOCKED, /**< Blocked commands on the fenced slots are not served either. */
};

/** A received cluster message. */
struct bzs_inbox_entry {
    struct bzs_link link;
    size_t size;
    char bytes[];
};

struct bzs_cluster {
    /* These fields are constant while the thread runs. */
    struct bzs_cluster_host host;
    struct bzs_group_thread *group;
    struct bzs_hash_key secret;
    int64_t election_ms;
    pthread_t thread;
    bool has_thread;

    /* Only the cluster thread uses these fields. They describe its last announcement. */
    int64_t announce_due_ms;
    uint64_t announced_serial;
    unsigned announced_count;

    /* These atomic fields are derived from the slot map, and are written together with it. */
    _Atomic uint64_t role_epoch; /**< The role epoch in which the map was read, or 0 if reading it failed. */
    _Atomic uint64_t serial, loss_count;
    _Atomic bool is_sharded;
    _Atomic bool has_read_map; /**< Until this is set, `map` is that of a Raft group in no cluster. */
    /** The ::bzs_slot_state of the prepared slots, or ::BZS_SLOT_OWN if there are none. */
    _Atomic int import_state;
    _Atomic uint8_t slot_states[BZS_SLOTS];

    /* The current ::bzs_fence, and the range of slots to which it applies. */
    _Atomic int fence, fenced_first, fenced_last;
    /**
     * Writes to these slots wait even before the other fenced slots are paused, because a large key in them
     * changes faster than its changes can be sent.
     */
    _Atomic bool is_slot_paused[BZS_SLOTS];
    _Atomic bool saw_keyless_write;    /**< Keys were flushed, or functions were stored. */
    _Atomic bool evicted_imported_key; /**< An imported key was evicted. */
    _Atomic bool awaits_commit, is_stopping;
    _Atomic uint64_t migrated_keys;
    _Atomic int64_t map_deadline_ms; /**< See bzs_cluster_map_deadline_ms(). It is 0 before the first call. */

    /* `mutex` guards these fields. It may be taken under library locks, and no lock is taken under it. */
    pthread_mutex_t mutex;
    pthread_cond_t wakeup, request_done;
    bool is_woken;
    struct bzs_slot_map *map;
    struct bzs_key_set dirty_keys;
    uint64_t ticket; /**< The number that new tickets get; see router.h. */
    /** The numbers of outstanding tickets that have the current number, and an earlier one. */
    size_t new_tickets, old_tickets;
    struct bzs_link inbox;
    _Atomic size_t inbox_bytes;
    struct bzs_cluster_request *request; /**< The request that the cluster thread has not taken yet. */
    char migration_error[BZS_CLUSTER_ERROR_SIZE];
};

/**
 * Decodes a committed slot map and makes it the current one. Empty bytes mean that this Raft group is in no
 * cluster. Returns false if the map could not be decoded.
 */
bool bzs_cluster_install_map(struct bzs_cluster *cluster, uint64_t role_epoch, struct bzs_slice stored);

/**
 * Installs the slot map that is stored in the database, if it is known to be committed. The caller must not
 * be in a section.
 */
void bzs_cluster_refresh(struct bzs_cluster *cluster);

/** Wakes the cluster thread. */
void bzs_cluster_wake(struct bzs_cluster *cluster);

/** Sends a message to all members of all other shards. */
void bzs_cluster_broadcast(struct bzs_cluster *cluster, enum bzs_bus_kind kind, struct bzs_slice message);

/* Only the cluster thread calls the remaining functions. */

/** Sleeps until bzs_cluster_wake() is called or the time has passed. */
void bzs_cluster_sleep(struct bzs_cluster *cluster, int64_t time_ms);

/** Returns the next received message, which the caller frees, or NULL. */
struct bzs_inbox_entry *bzs_cluster_next_message(struct bzs_cluster *cluster);

/** Takes the waiting operator request. Returns NULL if there is none. */
struct bzs_cluster_request *bzs_cluster_next_request(struct bzs_cluster *cluster);
/** Completes a request, which may be NULL. An empty `error` means success. */
void bzs_cluster_complete_request(struct bzs_cluster *cluster, struct bzs_cluster_request *request,
                                  const char *error);

/** Records why the last migration was abandoned, for CLUSTER INFO. */
void bzs_cluster_set_migration_error(struct bzs_cluster *cluster, const char *error);

/** Returns the dirty keys, which the caller then owns, and starts an empty set. */
struct bzs_key_set bzs_cluster_take_dirty_keys(struct bzs_cluster *cluster);

#endif
