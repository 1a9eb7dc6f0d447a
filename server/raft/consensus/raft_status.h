/**
 * @file
 * @brief The Raft status that a member shares with other threads: its role, lease, commit progress and peers.
 *
 * A leader changes its data before the change is committed, so a command may read something that is later
 * discarded. A *role epoch* is a period in which the member keeps its role and nothing is discarded from its
 * data. It is a local counter, not the Raft term. A command that uses data takes three steps:
 *
 * 1. It reads the role epoch, and runs if the role allows it. On a follower, bzs_raft_status_is_fresh() must
 *    also be true at that time.
 * 2. It reads blitzdb_log_position(), or blitzdb_consensus_key_position() if it has only read some keys. Then
 *    it reads the clock again, and calls bzs_raft_status_is_fresh().
 * 3. On a leader, its reply is held until bzs_raft_status_progress() shows that position as committed.
 *
 * If step 2 fails, or the role epoch ends before step 3, the outcome is unknown, and the connection is closed
 * without a reply. Step 2 is the lease check that makes a leader's reads linearizable (thesis, section
 * 6.4.1).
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

/** A member's address is "host:port@port". The first port is for clients, the second for members. */
enum { BZS_MEMBERS_MAX = 9, BZS_MEMBER_ADDRESS_SIZE = 272 };

/**
 * The role of a member, which decides whether commands may use its data. It can lag behind the Raft state: an
 * elected member has no role until it has applied its whole log.
 */
enum bzs_role {
    BZS_ROLE_NONE,     /**< The data must not be read. */
    BZS_ROLE_FOLLOWER, /**< The data is committed, and clients that accept a lag may read it. */
    BZS_ROLE_LEADER,
    BZS_ROLE_TRANSFERRING, /**< The leader is about to transfer leadership, so commands wait. */
};

/** This bit is set in the id of every member except a read replica; see read_replica.h. */
enum { BZS_ID_MAY_VOTE = 1 };

/** A member as the leader sees it. The leader periodically sends this to the followers. */
struct bzs_raft_peer {
    uint64_t id;
    uint64_t position;  /**< The member has all changes up to this database position on disk. */
    int64_t heard_ms;   /**< When the member was last heard, on the clock of the Raft thread. */
    uint32_t silent_ms; /**< The time since the member was last heard. */
    bool votes;         /**< False for a read replica, and while a new member catches up (a learner). */
    bool is_syncing;    /**< The member is still loading the data. Older versions do not report this. */
    char address[BZS_MEMBER_ADDRESS_SIZE];
    uint64_t applied; /**< On the leader: the member has these changes on disk, and its reads see them. */
};

/** Returns true if a member is a read replica, which never votes or leads. */
static inline bool bzs_raft_peer_is_replica(const struct bzs_raft_peer *peer) {
    return !peer->votes && (peer->id & BZS_ID_MAY_VOTE) == 0;
}

/** Returns true if a member has joined and has loaded the data, so that clients may be sent there to read. */
static inline bool bzs_raft_peer_has_data(const struct bzs_raft_peer *peer) {
    return (peer->votes || bzs_raft_peer_is_replica(peer)) && !peer->is_syncing;
}

/** The Raft group as one member sees it. */
struct bzs_group_view {
    uint64_t id, group_id; /**< `group_id` is 0 until the member belongs to a group. */
    /**
     * The id of the leader. It is 0 if no leader was heard recently, or if this member is elected but not
     * ready yet.
     */
    uint64_t leader_id;
    uint64_t term;
    uint64_t applied; /**< The database position of the last committed change that is in the data. */
    uint64_t log_bytes, snapshot_bytes;
    uint64_t snapshot_index; /**< The index of the last entry in the Raft snapshot. */
    /** The last entry that is committed and on this member's disk. Its term is 0 if there is none. */
    uint64_t stored_index, stored_term, stored_position;
    uint64_t snapshots, reloads; /**< Both are counted since the member started. */
    uint64_t snapshot_writes;    /**< The database's write count when the last snapshot began. */
    int64_t snapshot_unix_ms;    /**< When the last snapshot was written, or 0 if none was since the start. */
    int64_t snapshot_took_ms;    /**< How long the last snapshot took. */
    int64_t saving_ms;           /**< How long the snapshot in progress has taken so far. */
    /** A follower has every write that the leader had acknowledged by this time. */
    int64_t current_ms;
    /** The duration of the last sync of the Raft log, or of the running sync if that is longer. */
    int64_t sync_ms;
    /**
     * While this member was the leader, it found its disk much slower than its followers' disks, and the disk
     * is still slow.
     */
    bool is_disk_slow;
    /** The leader has removed this member, and `leader_id` serves only to redirect clients. */
    bool is_removed;
    /** The founding members that have not joined since this member converted a single server's database. */
    unsigned missing_founders;
    bool is_loading, is_saving, has_failed_to_save, lacks_space;
    unsigned count;
    struct bzs_raft_peer peers[BZS_MEMBERS_MAX];
};

/**
 * The shared status. The member's thread writes it, and any thread may read it. Times are milliseconds of the
 * environment's monotonic clock, which in a server is ::BZS_LEASE_CLOCK.
 */
struct bzs_raft_status {
    _Atomic uint64_t role_epoch;
    _Atomic int role; /**< A ::bzs_role. */
    /** When the leader's lease ends, or the follower's lag reaches its limit. */
    _Atomic int64_t fresh_until_ms;
    /** A follower's database once changes have been applied to it, or else NULL. */
    _Atomic(blitzdb *) follower_db;
    /** On the leader: the limit for uncommitted bytes of a large change or slot import; see propose.h. */
    _Atomic uint32_t window_bytes;
    /** The highest position that WAIT has waited for. It is changed only under the mutex. */
    _Atomic uint64_t awaited_position;
    /** The member has been elected, and the group accepts no writes until it has applied its whole log. */
    _Atomic bool is_taking_over;
    /**
     * A client has used this member as a job queue (session/drain.h). The host sets this, and it is never
     * cleared.
     */
    _Atomic bool has_consumers;
    /**
     * The leader postpones blocking pops, because it is about to transfer leadership; see session/drain.h.
     */
    _Atomic bool is_draining;
    /**
     * The server is about to stop, so this member postpones blocking pops, and leadership must not be
     * transferred to it.
     */
    _Atomic bool prepares_stop;
    /** Guards the fields below. No other lock is taken while it is held. */
    pthread_mutex_t mutex;
    uint64_t leader_epoch, committed; /**< The last role epoch as leader, and the position committed in it. */
    /** A client waits for more replicas, so the host is notified when a follower advances. */
    bool counts_replicas;
    /** A client has requested a snapshot, and the member's thread has not received the request yet. */
    bool save_is_requested;
    struct bzs_group_view view;
};

/** How far the changes of one role epoch are committed. */
struct bzs_commit_progress {
    uint64_t committed;
    unsigned replicas; /**< The number of other members that have the requested position on disk. */
    unsigned applied;  /**< The number of those members that have also applied that position. */
    bool is_over;      /**< The role epoch has ended, so these numbers will not grow. */
};

/**
 * Returns true if data that was read in `role_epoch` before `now_ms` may be sent to a client: the epoch still
 * lasts, and the leader's lease is valid or the follower's lag is within its limit.
 */
static inline bool bzs_raft_status_is_fresh(const struct bzs_raft_status *raft_status, uint64_t role_epoch,
                                            int64_t now_ms) {
    /*
     * A follower's database that runs out of memory empties itself before the role epoch ends. Its position
     * is then 0, so that is checked too.
     */
    blitzdb *follower_db = raft_status->follower_db;
    return (follower_db == NULL || blitzdb_changes_position(follower_db) != 0) &&
           now_ms < raft_status->fresh_until_ms && role_epoch == raft_status->role_epoch;
}

/**
 * Returns the duration of a drain: the time that the consumers of a job queue get to record their jobs before
 * a member closes their connections (session/drain.h).
 */
static inline int64_t bzs_drain_ms(int64_t election_ms) {
    return election_ms / 2;
}

/** Initializes the status with ::BZS_ROLE_NONE. */
void bzs_raft_status_init(struct bzs_raft_status *raft_status);
/** Releases the status. */
void bzs_raft_status_deinit(struct bzs_raft_status *raft_status);
/**
 * Returns the commit progress of a role epoch. A caller that does not wait for replicas passes position 0.
 */
struct bzs_commit_progress bzs_raft_status_progress(struct bzs_raft_status *raft_status, uint64_t role_epoch,
                                                    uint64_t position);
/**
 * Notes that a client waits until other members have applied a position (applied.h). Returns true if the
 * caller must wake the member's thread. That is not needed if the position is not committed yet, because the
 * commit wakes the thread.
 */
bool bzs_raft_status_await_applied(struct bzs_raft_status *raft_status, uint64_t position);
/**
 * Marks a Raft snapshot as in progress until the member receives the request. Returns false if a snapshot is
 * already in progress.
 */
bool bzs_raft_status_request_save(struct bzs_raft_status *raft_status);
/** The member calls this when it has received the request for a snapshot. */
void bzs_raft_status_accept_save(struct bzs_raft_status *raft_status);
/** Copies the member's view of its group. */
void bzs_raft_status_view(struct bzs_raft_status *raft_status, struct bzs_group_view *view_out);

#endif
