/**
 * @file
 * @brief The internal state of a member, and the helpers that all of its parts use for time, the log,
 * messages and failure.
 *
 *     snapshot.metadata.index <= fsm.applied <= commit_index <= last index of the log
 *
 * Only the member's thread uses this state. The exception is the pending snapshot, which belongs to the
 * second thread while `is_working` is set.
 */
#ifndef BLITZDB_SERVER_MEMBER_STATE_H
#define BLITZDB_SERVER_MEMBER_STATE_H

#include "raft/consensus/host.h"
#include "raft/consensus/libraft_fields.h"
#include "raft/consensus/raft_message.h"
#include "raft/storage/raft_log.h"
#include "raft/storage/raft_snapshot.h"

/** Whether a follower can apply format 7; see upgrade.h. */
enum bzs_peer_version { BZS_PEER_UNKNOWN, BZS_PEER_OLD, BZS_PEER_UPGRADED };

/** What this member has heard from one peer in the current term. */
struct bzs_peer_state {
    uint64_t id;
    int64_t heard_ms;
    uint64_t timestamp_ms; /**< The timestamp in the peer's latest message. */
    int64_t matched_ms;    /**< When the peer's match index last advanced. */
    int64_t promised_ms;   /**< The peer will not vote for another candidate before this time. */
    uint64_t position;     /**< On a follower: the peer's position, as reported by the leader. */
    uint32_t silent_ms;    /**< On a follower: the time since the leader last heard from the peer. */
    enum bzs_peer_version version;
    bool is_ready;
    /**
     * This peer is the leader and has removed this member from the group. The member now hears from the
     * leader only in reply to RequestVote.
     */
    bool has_removed;
};

/** How far the log has been applied to the database, which is the replicated state machine. */
struct bzs_fsm {
    bool is_loading;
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

/** The stages of a pending snapshot. */
enum bzs_pending_snapshot_stage {
    BZS_PENDING_NONE,
    BZS_PENDING_WRITING,    /**< The second thread writes the database to the file. */
    BZS_PENDING_COMPLETING, /**< The changes that were made during the writing are appended. */
    BZS_PENDING_FETCHING,   /**< The leader's snapshot is received in chunks. */
    BZS_PENDING_CLOSING,    /**< The second thread closes a replaced or discarded file. */
};

/** The snapshot that is being written or fetched. */
struct bzs_pending_snapshot {
    enum bzs_pending_snapshot_stage stage;
    _Atomic bool is_working, is_canceled;
    struct bzs_raft_snapshot snapshot;
    int error;
    uint64_t begin, end; /**< The database positions at which the writing began and ended. */
    uint64_t index;      /**< The index of the last entry that the file contains. */
    uint64_t writes;     /**< The database's write count when the snapshot began. */
    /** The InstallSnapshot message. Its address and body are no longer valid. */
    struct bzs_raft_message install;
    /** No local snapshot starts before this time, as the leader is sending one. */
    int64_t install_until_ms;
    int64_t requested_ms; /**< When the next chunk was requested. */
};

/** The admin request in progress. */
struct bzs_admin_request {
    enum bzs_admin_op op;
    char address[BZS_MEMBER_ADDRESS_SIZE];
    int64_t since_ms;  /**< When the current stage began. */
    int64_t paused_ms; /**< When commands were paused for a leadership transfer. */
    bool has_acted;    /**< The change has been started, and only its result is awaited. */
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
    struct bzs_peer_state peers[BZS_MEMBERS_MAX];
    struct bzs_group_view view; /**< The next status update publishes this view. */

    int64_t now_ms, opened_ms, next_heartbeat_ms, next_warning_ms, next_snapshot_ms;
    /** Until this time a leader's lease may depend on a promise that this member gave before it restarted. */
    int64_t old_promise_end_ms;
    uint64_t origin_ms; /**< A random offset for timestamps, because the clock may restart after a reboot. */
    unsigned heartbeats;
    bool wants_snapshot;
    bool allows_partial_writes; /**< The database may log format 7; see upgrade.h. */

    /* These fields are used while the member is empty, which means that it has not joined a group yet. */
    uint64_t empty_ids[BZS_MEMBERS_MAX]; /**< The ids of the contacts. */
    /** One bit for each contact that was still empty when it addressed this member by its current id. */
    unsigned empty_contacts;
    char inviter[BZS_MEMBER_ADDRESS_SIZE];
    uint64_t inviter_timestamp_ms;

    /* These fields are used while the member is a follower. */
    struct bzs_peer_state leader;
    char leader_address[BZS_MEMBER_ADDRESS_SIZE];

    /* These fields are used while the member is the elected leader. */
    uint64_t barrier;    /**< The index of the no-op entry that begins its term, or 0 before there is one. */
    int64_t transfer_ms; /**< The time at which the member started a leadership transfer, or 0. */

    char *body; /**< Points to ::BZS_ENTRY_SIZE_MAX bytes in `room`, after the space for a message header. */
    char room[];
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
/** Reads the payload of an entry. Returns false if the member has failed. */
bool bzs_member_read_entry(struct bzs_member *member, uint64_t index, void *bytes_out);
/** Makes the log and the hard state durable. Returns false if the member has failed or its disk is full. */
bool bzs_member_flush(struct bzs_member *member);

/** Returns the member with this id in a configuration, or NULL. */
const struct raft_server *bzs_configuration_find(const struct raft_configuration *members, uint64_t id);
/** Returns the number of voters in a configuration. */
unsigned bzs_configuration_voters(const struct raft_configuration *members);
/** Returns the state of a peer, and creates it on first use. The peer must be in the configuration. */
struct bzs_peer_state *bzs_member_peer(struct bzs_member *member, uint64_t id);
/** Returns the match index of a member: the last entry that the leader knows it to have on disk. */
uint64_t bzs_member_match_index(const struct bzs_member *member, uint64_t id);

/**
 * Returns the local time at which this member sent the timestamp that a message echoes. Returns 0 if the
 * member has not sent that timestamp since it started.
 */
int64_t bzs_member_echoed_ms(const struct bzs_member *member, const struct bzs_raft_message *message);
/** Fills in the sender's fields and sends a message. Its body must be in `member->body`. */
void bzs_member_send(struct bzs_member *member, const char *address, struct bzs_raft_message message);
/** Sends a message unchanged. An unhealthy member sends nothing. */
void bzs_member_forward(struct bzs_member *member, const char *address,
                        const struct bzs_raft_message *message);

#endif
