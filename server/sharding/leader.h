/**
 * @file
 * @brief The cluster thread's context during one role epoch (raft/consensus/raft_status.h) as leader, and its
 * operations on its own shard. Gossip and both sides of a migration use this context.
 *
 * Nothing is written after that role epoch has ended, and nothing is sent to another shard before it is
 * committed. A function that fails returns false and leaves the reason in `error`.
 */
#ifndef BLITZDB_SERVER_LEADER_H
#define BLITZDB_SERVER_LEADER_H

#include "sharding/cluster_state.h"
#include "sharding/request_window.h"

/**
 * How many election timeouts the leader waits for a response or a long command. The shorter limit applies
 * while clients are paused.
 */
enum { BZS_PAUSED_WAIT_TIMEOUTS = 2, BZS_NORMAL_WAIT_TIMEOUTS = 20 };

/** The error for a migration of JSON documents to a group that cannot store them. */
#define BZS_JSON_NEEDS_UPGRADE "JSON documents can move only to a group whose members all run 0.1.2 or later"

struct bzs_leader {
    struct bzs_cluster *cluster;
    uint64_t role_epoch;
    char error[BZS_CLUSTER_ERROR_SIZE];
    bool is_permanent; /**< Another attempt would fail with the same error. */
    int64_t gossip_due_ms, warning_due_ms;
    int64_t last_contact_ms[BZS_SHARDS_MAX];
    /**
     * The last request that was sent. Once all requests have succeeded or one has failed, `kind` is replaced
     * by the kind of the last response.
     */
    struct bzs_cluster_message request;
    struct bzs_request_window window;
    bool must_resend; /**< The response to the last request was BUSY. */
    /** The index of the shard that sent the response. It is negative if that shard's map was not merged. */
    int responder;
    char peer_error[BZS_CLUSTER_ERROR_SIZE]; /**< The error text of the response. */
    uint8_t peer_capabilities;               /**< The ::bzs_import_capabilities in the last OK response. */
    /** On the target: the group could not log a piece of a string, so the next attempt must send strings
     * whole. */
    bool needs_whole_strings;
    /** On the target: the step number of the last migration request that it has executed. */
    uint64_t import_step;
    uint64_t orphan_cursor;
    /** The committed map, except between a change and bzs_leader_commit_map(). */
    struct bzs_slot_map map;
    struct bzs_slot_map received_map; /**< The map in the message that is being handled. */
};

/**
 * Returns a context to be released with free(), or NULL if this member is not the leader or memory ran out.
 */
struct bzs_leader *bzs_leader_create(struct bzs_cluster *cluster);

/** Returns true if the role epoch is still the same and the server is not stopping. */
bool bzs_leader_is_current(struct bzs_leader *leader);

/** Both functions record an error and return false. The second marks the error as permanent. */
bool bzs_leader_fail(struct bzs_leader *leader, const char *error);
bool bzs_leader_refuse(struct bzs_leader *leader, const char *error);
/** Returns true for ::BLITZDB_OK, and otherwise records the status as a permanent error. */
bool bzs_leader_check(struct bzs_leader *leader, blitzdb_status status);

/** Returns how long to wait for another shard or for running commands. */
int64_t bzs_leader_timeout_ms(const struct bzs_leader *leader);

/** Calls `change` inside a section that locks one key for writing, or all keys if `key` is NULL. */
bool bzs_leader_write(struct bzs_leader *leader, const struct bzs_slice *key,
                      blitzdb_status (*change)(blitzdb *db, void *user), void *user);
/** Deletes a key if it exists. */
bool bzs_leader_delete(struct bzs_leader *leader, struct bzs_slice key);
/** Waits until everything written so far is committed, except for the last `slack_bytes` of the log. */
bool bzs_leader_await_commit(struct bzs_leader *leader, uint64_t slack_bytes);

/**
 * Raises the map's serial and returns it. Serials follow the wall clock, so that a shard that is recovered
 * from older data does not use a serial twice.
 */
uint64_t bzs_leader_next_serial(struct bzs_leader *leader);
/** Updates this shard's members in the map. Returns true if they have changed. */
bool bzs_leader_update_members(struct bzs_leader *leader);
/** Turns a Raft group that is in no cluster into a cluster of one shard. The map is not committed yet. */
void bzs_leader_bootstrap(struct bzs_leader *leader);
/** Discards the uncommitted changes of the map. */
void bzs_leader_revert_map(struct bzs_leader *leader);
/**
 * Commits the changed map through Raft and installs it for the router. If it returns false, the changes were
 * discarded or the role epoch has ended.
 */
bool bzs_leader_commit_map(struct bzs_leader *leader);

/**
 * Sets the router's fence (::bzs_fence), and waits until all commands that were admitted earlier have
 * finished.
 */
bool bzs_leader_set_fence(struct bzs_leader *leader, enum bzs_fence fence, struct bzs_slot_range slots);
/**
 * Returns true if no write that names no keys, such as FLUSHALL, has been admitted since the migration
 * attempt began.
 */
bool bzs_leader_check_keyless_writes(struct bzs_leader *leader);
/** Removes the fence and discards the dirty keys. */
void bzs_leader_clear_fence(struct bzs_leader *leader);

/** Returns true if all keyspaces from `first_keyspace` on are empty. */
bool bzs_leader_is_empty(struct bzs_leader *leader, unsigned first_keyspace);

/** Deletes the next batch of orphaned keys, which are keys in slots that another shard owns. */
bool bzs_leader_delete_orphans(struct bzs_leader *leader);

#endif
