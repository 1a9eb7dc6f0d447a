/**
 * @file
 * @brief The internal state of a member, and the helpers that all of its parts use for time, the log,
 * messages and failure.
 *
 *     snapshot.metadata.index <= fsm.applied <= commit_index <= last index of the log
 *
 * Only the member's thread uses this state, except for the inputs and results of *work*, which is a task that
 * the host runs on another thread (::bzs_work). These belong to the thread that does the work from
 * bzs_member_begin_work() until bzs_member_collect_work(), so no lock is needed. Work may also read `setup`,
 * and `snapshot`, which is replaced only while no such work runs.
 */
#ifndef BLITZDB_SERVER_MEMBER_STATE_H
#define BLITZDB_SERVER_MEMBER_STATE_H

#include "base/flow_window.h"
#include "raft/consensus/host.h"
#include "raft/consensus/libraft_fields.h"
#include "raft/consensus/raft_message.h"
#include "raft/storage/raft_log_range.h"
#include "raft/storage/raft_snapshot.h"

/** Whether a follower's version can apply format 7 of the database log; see upgrade.h. */
enum bzs_peer_version { BZS_PEER_UNKNOWN, BZS_PEER_OLD, BZS_PEER_UPGRADED };

/** What this member has heard from one peer in the current term. */
struct bzs_peer_state {
    uint64_t id;
    int64_t heard_ms;
    uint64_t timestamp_ms; /**< The timestamp in the peer's latest message. */
    int64_t matched_ms;    /**< When the peer's match index last advanced. */
    int64_t promised_ms;   /**< The peer will not vote for another candidate before this time. */
    /** When the peer last acknowledged new entries, requested a snapshot chunk, or had the whole log. */
    int64_t progress_ms;
    /** On the leader: the shortest recent round-trip time to the peer, and when it was measured. */
    int64_t round_trip_ms, measured_ms;
    /**
     * On the leader: `unsent` is the next entry to send to the peer. Until the leader knows where their logs
     * match, it sends only the entries before `probe_end`.
     */
    uint64_t unsent, probe_end;
    int64_t resent_ms; /**< On the leader: when entries were last sent again after a rejection. */
    /**
     * On the leader: the peer has requested the bytes from `fetched_offset` to `fetched_end` of the snapshot
     * with the index `fetched_index`. That index is 0 if there is no request.
     */
    uint64_t fetched_index, fetched_offset, fetched_end;
    /**
     * `announced` is the last committed position that the leader has announced to the follower. `applied` is
     * the last position that the follower has reported as applied. See applied.h.
     */
    uint64_t announced, applied;
    enum bzs_peer_version version;
    bool is_ready;
    bool is_syncing; /**< On the leader: the peer's latest result had ::BZS_RAFT_SYNCING. */
    /**
     * This peer is the leader and has removed this member from the group. The member now hears from the
     * leader only in reply to RequestVote or a probe.
     */
    bool has_removed;
};

/** How far the log has been applied to the database, which is the replicated state machine. */
struct bzs_fsm {
    bool is_loading; /**< The data has to be cleared, or the snapshot has to be loaded. */
    bool needs_clear;
    bool has_proposal;    /**< ::BZS_FSM_PROPOSE has copied a chunk that is not in the log yet. */
    bool awaits_snapshot; /**< The next entry cannot be applied while a snapshot is being written. */
    /** Applying a few small entries is delayed until this time, so that they are batched. */
    int64_t next_apply_ms;
    /** The database may have kept the buffers of large frames. It frees them at this time, unless that is 0.
     */
    int64_t trim_ms;
    uint64_t loaded; /**< The bytes of the snapshot that have been loaded. */
    uint64_t applied;
    /**
     * This member wrote the entries up to `own_last` as the leader of `own_term`. They were in its data
     * before they were committed, and are not applied again.
     */
    uint64_t own_last, own_term;
    uint64_t proposed;       /**< The database position after entry `own_last`. */
    int64_t current_ms;      /**< See ::bzs_group_view. */
    int64_t next_current_ms; /**< Becomes `current_ms` when `next_commit_index` has been applied. */
    uint64_t next_commit_index;
};

/** The tasks of ::BZS_WORK_DATA. */
enum bzs_fsm_task {
    BZS_FSM_APPLY,
    BZS_FSM_LOAD,
    BZS_FSM_CLEAR,
    BZS_FSM_LEAD,
    BZS_FSM_FOLLOW,
    BZS_FSM_ALLOW_PARTIAL_WRITES,
    BZS_FSM_FORBID_PARTIAL_WRITES,
    BZS_FSM_PROPOSE, /**< Copies the next chunk of a large frame. Without changes, it frees the buffers. */
    BZS_FSM_TRIM,    /**< Frees the buffer in which a follower collects large frames. */
};

/** The inputs and results of ::BZS_WORK_DATA. */
struct bzs_fsm_work {
    enum bzs_fsm_task task;
    struct bzs_raft_log_range entries;
    uint64_t applied_count;
    struct bzs_fifo
        chunk; /**< The bytes at `offset` of the snapshot, or a proposal that ends at `position`. */
    uint64_t offset, position;
    int error;
    blitzdb_status status;
};

/** The inputs and results of ::BZS_WORK_READ. */
struct bzs_read_work {
    struct bzs_raft_log_range entries;
    uint64_t term;     /**< The term in which the entries were read. */
    uint64_t chunk_to; /**< The follower that wants the chunk at `offset`, or 0 if entries are read. */
    uint64_t offset;
    struct bzs_fifo chunk;
    int error;
};

/** The stages of a pending snapshot. Each one names what ::BZS_WORK_SNAPSHOT does in it. */
enum bzs_pending_snapshot_stage {
    BZS_PENDING_NONE,
    /** The last snapshot is still current, so only the database's write count is read. */
    BZS_PENDING_COUNTING,
    BZS_PENDING_WRITING,    /**< The database is written to the file. */
    BZS_PENDING_COMPLETING, /**< The changes that were made during the writing are appended. */
    BZS_PENDING_FETCHING,   /**< The chunks of the leader's snapshot are appended. */
    BZS_PENDING_PUBLISHING, /**< The file is sealed and replaces the snapshot on disk. */
    BZS_PENDING_DISCARDING, /**< The file is removed and closed. */
    BZS_PENDING_CLOSING,    /**< The replaced snapshot is closed. */
};

/** The snapshot that is being written or fetched. */
struct bzs_pending_snapshot {
    /* These fields are the inputs and results of the work. */
    enum bzs_pending_snapshot_stage stage;
    struct bzs_raft_snapshot snapshot;
    struct bzs_raft_log_range entries;
    struct bzs_fifo chunk;
    int error;
    /** The error concerns the log or the published snapshot, so the member must fail. */
    bool is_error_fatal;
    uint64_t begin, end; /**< The database positions at which the writing began and ended. */
    uint64_t writes;     /**< The database's write count when the snapshot began. */
    int64_t begin_ms;    /**< When the member began to write or fetch the snapshot. */

    _Atomic bool is_canceled;
    bool is_fetched; /**< The snapshot comes from the leader. */
    uint64_t index;  /**< The index of the last entry that the file contains. */
    /** The InstallSnapshot message. Its address and body are no longer valid. */
    struct bzs_raft_message install;
    char sender_address[BZS_MEMBER_ADDRESS_SIZE];
    /** No local snapshot starts before this time, because the leader is sending its snapshot. */
    int64_t install_until_ms;
    int64_t progress_ms;      /**< When a chunk was last requested, received or stored. */
    struct bzs_fifo received; /**< The chunks that wait to be stored. */
    uint64_t received_end;    /**< The offset of the next chunk. */
    uint64_t requested_end;   /**< The offset of the first chunk that has not been requested. */
};

/** The timing of the flushes, compared with that of the commits; see slow_disk.h. */
struct bzs_disk_timing {
    int64_t began_ms;                    /**< When the latest flush began. */
    int64_t commit_sum_ms, commit_count; /**< The total duration and the number of the commits since then. */
    uint64_t timed_index;                /**< The entry whose commit is being timed, or 0. */
    int64_t appended_ms;                 /**< When that entry was appended. */
    int64_t late_ms;                     /**< The total duration of the consecutive late flushes. */
    int64_t next_transfer_ms;
};

/** A vote or a request for one, which waits until the hard state is synced. */
struct bzs_held_vote {
    struct bzs_raft_message message;
    char address[BZS_MEMBER_ADDRESS_SIZE];
};

/** The states of one kind of work. */
enum bzs_work_state { BZS_WORK_IDLE, BZS_WORK_RUNNING, BZS_WORK_DONE };

/** The admin request in progress. */
struct bzs_admin_request {
    enum bzs_admin_op op;
    char address[BZS_MEMBER_ADDRESS_SIZE];
    int64_t since_ms;  /**< When the current stage began. */
    int64_t paused_ms; /**< When commands were paused for a leadership transfer. */
    bool has_started;  /**< The change has been started, and only its result is awaited. */
    bool is_own;       /**< The member has made the request itself, so the host is not told the result. */
};

/** A member of a Raft group. */
struct bzs_member {
    struct bzs_member_setup setup;
    struct bzs_raft_log *log;
    struct bzs_raft_snapshot snapshot;
    struct raft raft;
    bool has_raft, has_failed;
    uint64_t commit_index; /**< The commit index. It never decreases, whereas libraft's own can. */
    struct bzs_fsm fsm;
    struct bzs_pending_snapshot pending;
    struct bzs_admin_request request;
    /** The host's request. It waits here until the current request is complete. */
    struct bzs_admin_request next_request;
    _Atomic int work_states[BZS_WORK_KINDS]; /**< Each is a ::bzs_work_state. */
    struct bzs_fsm_work fsm_work;
    struct bzs_read_work read_work;
    struct bzs_disk_timing disk;
    struct bzs_held_vote held_votes[BZS_MEMBERS_MAX];
    unsigned held_vote_count;
    int64_t hard_state_sync_ms; /**< How long the last sync of a new term or vote took. */
    struct bzs_peer_state peers[BZS_MEMBERS_MAX];
    struct bzs_group_view view; /**< The next status update publishes this view. */

    int64_t now_ms, opened_ms, next_heartbeat_ms, next_warning_ms, next_snapshot_ms;
    /** Until this time a leader's lease may depend on a promise that this member gave before it restarted. */
    int64_t old_promise_end_ms;
    uint64_t origin_ms; /**< A random offset for timestamps, because the clock may restart after a reboot. */
    unsigned heartbeats;
    bool wants_snapshot;
    /** The database accepts writes. This stays true after a step-down until ::BZS_FSM_FOLLOW has ended. */
    bool is_db_leader;
    bool has_stepped_down; /**< The member has stepped down since the latest ::BZS_WORK_DATA began. */
    /**
     * `wants_partial_writes` says that the database should be allowed to log format 7 (upgrade.h).
     * `allows_partial_writes` says that the database currently may do so.
     */
    bool wants_partial_writes, allows_partial_writes;
    /** Format 7 stays forbidden until this time, so that a 0.1.1 member can join. */
    int64_t old_format_until_ms;

    /* These fields are used while the member is empty, which means that it has not joined a group yet. */
    uint64_t empty_ids[BZS_MEMBERS_MAX]; /**< The ids of the contacts. */
    /** One bit for each contact that was still empty when it addressed this member by its current id. */
    unsigned empty_contacts;
    unsigned missing_founders; /**< One bit for each contact that has yet to join after a conversion. */
    int64_t
        empty_ms[BZS_MEMBERS_MAX]; /**< When each contact last told a converting member that it is empty. */
    struct bzs_conversion
        *conversion; /**< See conversion.h. It is NULL unless a conversion is in progress. */
    char inviter[BZS_MEMBER_ADDRESS_SIZE];
    uint64_t inviter_timestamp_ms;

    /* These fields are used while the member is a follower. */
    struct bzs_peer_state leader;
    char leader_address[BZS_MEMBER_ADDRESS_SIZE];
    uint64_t leaders_commit_index; /**< Unlike `commit_index`, it can be beyond the end of this log. */

    /* These fields are used while the member is the elected leader. */
    /** The index of the no-op entry that begins the leader's term, or 0 before there is one. */
    uint64_t barrier;
    int64_t transfer_ms; /**< The time at which the member started a leadership transfer, or 0. */
    /** The index of the last configuration that the leader has appended in this term, or 0. */
    uint64_t own_configuration_index;
    /**
     * A learner has caught up if it has the entry at this index. The leader sets the index to its commit
     * index once per election timeout.
     */
    uint64_t catch_up_index;
    int64_t pipeline_ms;   /**< The time between pipelined proposals, or 0 if they are not pipelined. */
    int64_t round_trip_ms; /**< The round-trip time to a quorum if proposals are pipelined, or else 0. */
    struct bzs_flow_window window; /**< The limit for the uncommitted bytes of large changes. */
    int64_t proposed_ms;           /**< When the member last proposed an entry. */
    /** The index in the configuration of the follower that ::BZS_WORK_READ served last. */
    unsigned read_turn;
    char proposal[]; /**< Room for a proposal of ::BZS_ENTRY_SIZE_MAX bytes. */
};

/** Returns the id of this member. */
static inline uint64_t bzs_member_id(const struct bzs_member *member) {
    return bzs_raft_log_hard_state(member->log).id;
}

/** Returns the latest configuration, which may be uncommitted. */
static inline const struct raft_configuration *bzs_member_configuration(const struct bzs_member *member) {
    return bzs_libraft_configuration(&member->raft);
}

/** Returns the heartbeat interval, which is a tenth of the election timeout. */
static inline int64_t bzs_member_heartbeat_ms(const struct bzs_member *member) {
    return (member->setup.election_ms + 9) / 10;
}

/** Returns true if `then_ms` is less than the given number of heartbeat intervals ago. */
static inline bool bzs_member_is_within(const struct bzs_member *member, int64_t then_ms, int heartbeats) {
    return member->now_ms - then_ms < heartbeats * bzs_member_heartbeat_ms(member);
}

/** The number of heartbeat intervals in an election timeout. */
enum { BZS_ELECTION_HEARTBEATS = 10 };

/** Returns true if this member has won the election of the current term. */
static inline bool bzs_member_is_elected(struct bzs_member *member) {
    return raft_state(&member->raft) == RAFT_LEADER;
}

/** Returns true if this member is the leader and its database accepts writes. */
static inline bool bzs_member_leads(const struct bzs_member *member) {
    return member->setup.raft_status->role >= BZS_ROLE_LEADER;
}

/**
 * Returns true if the member has not failed and its disk is not full. A member that cannot write its log
 * sends nothing, as if it were paused.
 */
static inline bool bzs_member_is_healthy(const struct bzs_member *member) {
    return !member->has_failed && !member->view.lacks_space;
}

/** Returns true if work of this kind has begun and its result has not been collected yet. */
static inline bool bzs_member_is_working(const struct bzs_member *member, enum bzs_work kind) {
    return member->work_states[kind] != BZS_WORK_IDLE;
}

/**
 * Returns true while a fetched snapshot is about to replace the log. The member then accepts no entries and
 * starts no election.
 */
static inline bool bzs_member_is_installing(const struct bzs_member *member) {
    return member->pending.is_fetched && member->pending.stage == BZS_PENDING_PUBLISHING;
}

/** Hands work to the host. Its inputs must be filled in. */
void bzs_member_begin_work(struct bzs_member *member, enum bzs_work kind);
/**
 * Returns true if work of this kind has ended, but only on the first call after that. The work's inputs and
 * results then belong to the caller again.
 */
bool bzs_member_collect_work(struct bzs_member *member, enum bzs_work kind);
/** Gives a buffer a size of `size` bytes, or of one chunk if that is less. Returns false if the member has
 * failed. */
bool bzs_member_size_chunk(struct bzs_member *member, struct bzs_fifo *chunk, uint64_t size);

/** Reads the clock into `now_ms`. */
void bzs_member_read_clock(struct bzs_member *member);
/** Returns a random number other than 0. The member fails if the environment cannot supply one. */
uint64_t bzs_member_random(struct bzs_member *member);

/** Writes a line to the server's log. */
__attribute__((format(printf, 3, 4))) void bzs_member_say(struct bzs_member *member, bool is_warning,
                                                          const char *format, ...);
/** Limits the rate of recurring warnings. Returns true if one may be logged now. */
bool bzs_member_may_warn(struct bzs_member *member);
/** Marks the member as permanently failed and logs the reason. Always returns false. */
bool bzs_member_fail(struct bzs_member *member, const char *doing, const char *why);
/** Returns true if `error` is 0. Otherwise `error` is an errno, and the member fails. */
bool bzs_member_check(struct bzs_member *member, const char *doing, int error);

/**
 * Returns the description of a log entry, or of the snapshot's last entry. The result is zeroed for any other
 * index.
 */
struct bzs_raft_entry bzs_member_entry(const struct bzs_member *member, uint64_t index);
/** Returns true if the entries up to `index` end in the middle of a frame (batch of changes). */
bool bzs_member_is_inside_frame(const struct bzs_member *member, uint64_t index);
/** Returns approximately how many bytes the entries after `first` up to `last` take in the log. */
uint64_t bzs_member_bytes_between(const struct bzs_member *member, uint64_t first, uint64_t last);

/** Returns the member with this id in a configuration, or NULL. */
const struct raft_server *bzs_configuration_find(const struct raft_configuration *members, uint64_t id);
/** Returns the number of voters in a configuration. */
unsigned bzs_configuration_voters(const struct raft_configuration *members);
/** Returns the state of a peer, and creates it on first use. The peer must be in the configuration. */
struct bzs_peer_state *bzs_member_peer(struct bzs_member *member, uint64_t id);
/** Returns the match index of a member: the last entry that the leader knows it to have on disk. */
uint64_t bzs_member_match_index(const struct bzs_member *member, uint64_t id);
/** Returns a number that describes a follower, for bzs_member_quorum_value(). */
typedef int64_t bzs_peer_value_fn(const struct bzs_member *member, const struct bzs_peer_state *follower);
/**
 * Returns the largest number N such that a quorum (a majority of the voters) has a value of at least N. The
 * leader's own value is INT64_MAX.
 */
int64_t bzs_member_quorum_value(struct bzs_member *member, bzs_peer_value_fn *value_of);

/**
 * Converts the timestamp that a message echoes back to the local time at which this member sent it. Returns 0
 * if the message echoes nothing, or a timestamp from before this member started.
 */
int64_t bzs_member_echoed_ms(const struct bzs_member *member, const struct bzs_raft_message *message);
/** Fills in the sender's fields and sends a message. */
void bzs_member_send(struct bzs_member *member, const char *address, struct bzs_raft_message message);
/** Sends a message unchanged. An unhealthy member sends nothing. */
void bzs_member_forward(struct bzs_member *member, const char *address,
                        const struct bzs_raft_message *message);

#endif
