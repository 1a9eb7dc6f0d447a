/**
 * @file
 * @brief What the thread of a cluster has, and can do to its own group, during one reign as leader.
 *
 * Nothing is written outside that reign, and nothing is told to others before it is agreed on. Functions
 * that answer false have left the reason in `error`.
 */
#ifndef BLITZDB_SERVER_LEADER_H
#define BLITZDB_SERVER_LEADER_H

#include "sharding/cluster_state.h"

/** Election timeouts for which an answer or a long command is waited for: while clients wait, and else. */
enum { BZS_PAUSED_WAIT_TIMEOUTS = 2, BZS_NORMAL_WAIT_TIMEOUTS = 20 };

struct bzs_leader {
    struct bzs_cluster *cluster;
    uint64_t role_epoch;
    char error[BZS_CLUSTER_ERROR_SIZE];
    bool is_permanent; /**< another attempt would meet the same error */
    int64_t gossip_due_ms, warning_due_ms;
    int64_t last_contact_ms[BZS_SHARDS_MAX];
    struct bzs_cluster_message request;      /**< the last own one; its kind becomes that of the answer */
    unsigned respondent;                     /**< the group that has answered it */
    char peer_error[BZS_CLUSTER_ERROR_SIZE]; /**< and what that has said */
    uint64_t import_step;                    /**< of the move that arrives */
    uint64_t orphan_cursor;
    struct bzs_slot_map map;          /**< the agreed one, but between a change and bzs_leader_commit_map() */
    struct bzs_slot_map received_map; /**< of the note at hand */
};

/** NULL if the member does not lead, or there is no memory. To be freed. */
struct bzs_leader *bzs_leader_create(struct bzs_cluster *cluster);

/** Whether the reign goes on. */
bool bzs_leader_is_current(struct bzs_leader *leader);

/** These answer false; the second means that it is hopeless. */
bool bzs_leader_fail(struct bzs_leader *leader, const char *error);
bool bzs_leader_refuse(struct bzs_leader *leader, const char *error);
/** Refuses unless the status is good. */
bool bzs_leader_check(struct bzs_leader *leader, blitzdb_status status);

/** How long to wait for somebody. */
int64_t bzs_leader_timeout_ms(const struct bzs_leader *leader);

/** Makes a change, in a section over a key or, with NULL, over all. */
bool bzs_leader_write(struct bzs_leader *leader, const struct bzs_slice *key,
                      blitzdb_status (*change)(blitzdb *db, void *user), void *user);
/** Deletes a key, if it is there. */
bool bzs_leader_delete(struct bzs_leader *leader, struct bzs_slice key);
/** Waits until all that was written is agreed on. */
bool bzs_leader_await_commit(struct bzs_leader *leader);

/** Raises the serial and returns it. It follows the clock, so that a recovery does not bring one back. */
uint64_t bzs_leader_next_serial(struct bzs_leader *leader);
/** Brings the own members in the atlas up to date; true if that is a change. */
bool bzs_leader_update_members(struct bzs_leader *leader);
/** Makes a group alone the whole of a cluster, in an atlas that is not saved yet. */
void bzs_leader_bootstrap(struct bzs_leader *leader);
/** Takes back the changes of the atlas. */
void bzs_leader_revert_map(struct bzs_leader *leader);
/** Has them agreed on and shows them. False: they are taken back, or the reign is over. */
bool bzs_leader_commit_map(struct bzs_leader *leader);

/** Sets the guard of the gate, and waits until all has run that was admitted before. */
bool bzs_leader_set_fence(struct bzs_leader *leader, enum bzs_fence fence, struct bzs_slot_range slots);
/** Whether no write without keys was admitted since the attempt began. */
bool bzs_leader_check_keyless_writes(struct bzs_leader *leader);
/** Lifts the guard. */
void bzs_leader_clear_fence(struct bzs_leader *leader);

/** Whether no keyspace from this one on has a key. */
bool bzs_leader_is_empty(struct bzs_leader *leader, unsigned first_keyspace);

/** Deletes the next strays. */
bool bzs_leader_delete_orphans(struct bzs_leader *leader);

#endif
