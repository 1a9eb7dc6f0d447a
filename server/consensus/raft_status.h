/**
 * @file
 * @brief What a member may answer, and what it knows of its group. For any thread.
 *
 * A leader changes its data before the others have agreed, so what it reads may never become true. A *reign*
 * is a time in which the data have one history and the member one right to them. A command on data:
 *
 * 1. takes the reign, then runs if the duty allows it, on a follower only if bzs_raft_status_is_fresh() now;
 * 2. takes blitzdb_log_position(), then a new reading of the clock, and asks bzs_raft_status_is_fresh();
 * 3. on a leader is answered when bzs_raft_status_progress() has reached that position.
 *
 * If 2 fails, or the reign ends before 3, the outcome is unknown: the connection ends without an answer.
 */
#ifndef BLITZDB_SERVER_RAFT_STATUS_H
#define BLITZDB_SERVER_RAFT_STATUS_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#include <blitzdb/changes.h>

/** The clock of leases. Unlike CLOCK_MONOTONIC, it counts the time for which the machine was suspended. */
#define BZS_LEASE_CLOCK CLOCK_BOOTTIME

/** An address is "host:port@port": for clients, then for members. */
enum { BZS_MEMBERS_MAX = 9, BZS_MEMBER_ADDRESS_SIZE = 272 };

/** What a member does with commands on data. */
enum bzs_role {
    BZS_ROLE_NONE,     /**< its data mean nothing */
    BZS_ROLE_FOLLOWER, /**< they are agreed on, and may be read by who accepts a lag */
    BZS_ROLE_LEADER,
    BZS_ROLE_TRANSFERRING, /**< it leads, and is about to hand over: commands wait */
};

/** A member as the leader sees it; followers are told now and then. */
struct bzs_raft_peer {
    uint64_t id;
    uint64_t position;  /**< of the database, up to which it has the changes on disk */
    uint32_t silent_ms; /**< since it was last heard */
    bool votes;         /**< false while it catches up for the first time */
    char address[BZS_MEMBER_ADDRESS_SIZE];
};

/** The group as one member sees it. */
struct bzs_group_view {
    uint64_t id, group_id; /**< the latter is 0 until it belongs to one */
    uint64_t leader_id;    /**< 0: none that was heard of lately, or it is this one and not ready */
    uint64_t term;
    uint64_t applied; /**< position of the last agreed change in the data */
    uint64_t log_bytes, snapshot_bytes;
    uint64_t snapshots, reloads; /**< since the start */
    uint64_t snapshot_writes;    /**< the write count of the database when the last Raft snapshot began */
    int64_t snapshot_unix_ms;    /**< when the last one was written since the start; 0: none */
    int64_t current_ms;          /**< a follower has all that the leader had acknowledged by then */
    bool is_loading, is_saving, has_failed_to_save, lacks_space;
    unsigned count;
    struct bzs_raft_peer peers[BZS_MEMBERS_MAX];
};

/** Written by the member's thread. Times are milliseconds of the environment's monotonic clock, which in a
 * server is ::BZS_LEASE_CLOCK. */
struct bzs_raft_status {
    _Atomic uint64_t role_epoch;
    _Atomic int role;                 /**< ::bzs_role */
    _Atomic int64_t fresh_until_ms;   /**< end of a leader's lease, or of the lag that a follower may have */
    _Atomic(blitzdb *) filled;        /**< the database of a follower, once it has had changes */
    pthread_mutex_t mutex;            /**< a leaf; guards the rest */
    uint64_t leader_epoch, committed; /**< the last reign as leader, and how far it came */
    bool counts_replicas;             /**< somebody was told of too few, and the host hears of the next */
    bool save_is_requested;           /**< a client wants a Raft snapshot, and the member does not know yet */
    struct bzs_group_view view;
};

/** How far the changes of a reign are agreed on. */
struct bzs_commit_progress {
    uint64_t committed;
    unsigned replicas; /**< other members that have the position that was asked about on disk */
    bool is_over;      /**< nothing more will be known */
};

/** Whether what was read in a reign before a moment is fresh enough. */
static inline bool bzs_raft_status_is_fresh(const struct bzs_raft_status *raft_status, uint64_t role_epoch,
                                            int64_t now_ms) {
    blitzdb *filled =
        raft_status->filled; /* one that is refused memory empties itself before the reign ends */
    return (filled == NULL || blitzdb_changes_position(filled) != 0) &&
           now_ms < raft_status->fresh_until_ms && role_epoch == raft_status->role_epoch;
}

/** Begins without a duty. */
void bzs_raft_status_init(struct bzs_raft_status *raft_status);
/** Ends it. */
void bzs_raft_status_deinit(struct bzs_raft_status *raft_status);
/** Tells how far a reign has come. Who does not wait for copies asks about position 0. */
struct bzs_commit_progress bzs_raft_status_progress(struct bzs_raft_status *raft_status, uint64_t role_epoch,
                                                    uint64_t position);
/** Shows a Raft snapshot as in progress until the member takes over. Returns false if one already is. */
bool bzs_raft_status_request_save(struct bzs_raft_status *raft_status);
/** Called by the member when it has received that request. */
void bzs_raft_status_accept_save(struct bzs_raft_status *raft_status);
/** Copies the view. */
void bzs_raft_status_view(struct bzs_raft_status *raft_status, struct bzs_group_view *view_out);

#endif
