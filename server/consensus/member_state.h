/**
 * @file
 * @brief What a member consists of, and what all its parts need: time, journal, letters, failure.
 *
 *     image.label.index <= replica.applied <= commit <= last entry of the journal
 *
 * Only for the member's thread, but for the draft while it is at work.
 */
#ifndef BLITZDB_SERVER_MEMBER_STATE_H
#define BLITZDB_SERVER_MEMBER_STATE_H

#include <raft.h>

#include "consensus/host.h"
#include "consensus/raft_message.h"
#include "journal/raft_log.h"
#include "journal/raft_snapshot.h"

/** Whether a follower can apply format 7; see upgrade.h. */
enum bzs_peer_version { BZS_PEER_UNKNOWN, BZS_PEER_OLD, BZS_PEER_UPGRADED };

/** What was heard from another member in this term. */
struct bzs_peer_state {
    uint64_t id;
    int64_t heard_ms;
    uint64_t timestamp_ms; /**< of the letter that came last */
    int64_t matched_ms;    /**< when it last told of more entries */
    int64_t promised_ms;   /**< it votes for nobody else before */
    uint64_t position;     /**< as the leader has told */
    uint32_t silent_ms;    /**< the same */
    enum bzs_peer_version version;
    bool is_ready;
    bool has_removed; /**< this member, which hears of it only when it asks for votes */
};

/** How the database stands to the journal. */
struct bzs_fsm {
    bool is_loading;
    uint64_t loaded; /**< bytes of the image */
    uint64_t applied;
    uint64_t own_last, own_term; /**< entries up to here were in the data before they were agreed on */
    uint64_t proposed;           /**< position behind them */
    int64_t current_ms;          /**< see ::bzs_group_view */
    int64_t next_current_ms;     /**< takes its place when `next_commit` is applied */
    uint64_t next_commit_index;
};

/** What the draft is used for. */
enum bzs_pending_snapshot_stage {
    BZS_PENDING_NONE,
    BZS_PENDING_WRITING,    /**< at work: gets a snapshot */
    BZS_PENDING_COMPLETING, /**< gets the changes that were made meanwhile */
    BZS_PENDING_FETCHING,   /**< gets the leader's image */
    BZS_PENDING_CLOSING,    /**< at work: is a file without a name */
};

/** The next image. */
struct bzs_pending_snapshot {
    enum bzs_pending_snapshot_stage stage;
    _Atomic bool is_working, is_canceled;
    struct bzs_raft_snapshot snapshot;
    int error;
    uint64_t begin, end;             /**< positions of the snapshot */
    uint64_t index;                  /**< of the last entry that it has */
    uint64_t writes;                 /**< the write count of the database when it began */
    struct bzs_raft_message install; /**< without what it borrows */
    int64_t install_until_ms;        /**< none is written from the own data before */
    int64_t requested_ms;            /**< for the next piece */
};

/** The order that is being carried out. */
struct bzs_admin_request {
    enum bzs_admin_op op;
    char address[BZS_MEMBER_ADDRESS_SIZE];
    int64_t since_ms;  /**< of its present stage */
    int64_t paused_ms; /**< since when commands wait for a hand-over */
    bool has_acted;    /**< only the result is waited for */
};

/** A member. */
struct bzs_member {
    struct bzs_member_setup setup;
    struct bzs_raft_log *log;
    struct bzs_raft_snapshot snapshot;
    struct raft raft;
    bool has_raft, has_failed;
    uint64_t commit_index; /**< libraft's own can go back */
    struct bzs_fsm fsm;
    struct bzs_pending_snapshot pending;
    struct bzs_admin_request request;
    struct bzs_peer_state peers[BZS_MEMBERS_MAX];
    struct bzs_group_view view; /**< as it will be shown */

    int64_t now_ms, opened_ms, next_heartbeat_ms, next_warning_ms, next_snapshot_ms;
    /** Until then a leader's lease may rest on a promise that this member gave before its restart. */
    int64_t old_promise_end_ms;
    uint64_t origin_ms; /**< of its stamps: a clock may begin anew with the machine */
    unsigned heartbeats;
    bool wants_snapshot;
    bool allows_partial_writes; /**< the format limit of its database; see upgrade.h */

    /* While it is empty */
    uint64_t empty_ids[BZS_MEMBERS_MAX]; /**< of its contacts */
    unsigned empty_contacts;             /**< a bit for each that was empty when it knew of this one */
    char inviter[BZS_MEMBER_ADDRESS_SIZE];
    uint64_t inviter_timestamp_ms;

    /* While it follows */
    struct bzs_peer_state leader;
    char leader_address[BZS_MEMBER_ADDRESS_SIZE];

    /* While it is elected */
    uint64_t barrier;    /**< the entry with which its reign is to begin; 0: none yet */
    int64_t transfer_ms; /**< when it asked another to take over; 0: it has not */

    char *body; /**< ::BZS_ENTRY_SIZE_MAX bytes in `room`, behind the place for the head of a letter */
    char room[];
};

/** Time between two heartbeats. */
static inline int64_t bzs_member_heartbeat_ms(const struct bzs_member *member) {
    return (member->setup.election_ms + 9) / 10;
}

/** Whether a moment is less than so many heartbeats ago. */
static inline bool bzs_member_is_within(const struct bzs_member *member, int64_t then_ms, int heartbeats) {
    return member->now_ms - then_ms < heartbeats * bzs_member_heartbeat_ms(member);
}

/** Heartbeats in an election timeout. */
enum { BZS_ELECTION_HEARTBEATS = 10 };

/** Whether it has won the election of its term. */
static inline bool bzs_member_is_elected(struct bzs_member *member) {
    return raft_state(&member->raft) == RAFT_LEADER;
}

/** Whether its database takes writes. */
static inline bool bzs_member_leads(const struct bzs_member *member) {
    return member->setup.raft_status->role >= BZS_ROLE_LEADER;
}

/** Whether it may act. One that cannot write its journal is mute, as if it were paused. */
static inline bool bzs_member_is_healthy(const struct bzs_member *member) {
    return !member->has_failed && !member->view.lacks_space;
}

/** Reads the clock into `now_ms`. */
void bzs_member_read_clock(struct bzs_member *member);
/** A number that is not 0; the member fails if there is none. */
uint64_t bzs_member_random(struct bzs_member *member);

/** Tells the operator. */
__attribute__((format(printf, 3, 4))) void bzs_member_say(struct bzs_member *member, bool is_warning,
                                                          const char *format, ...);
/** Whether a warning that comes again and again is due. */
bool bzs_member_may_warn(struct bzs_member *member);
/** Ends the member for good; always false. */
bool bzs_member_fail(struct bzs_member *member, const char *doing, const char *why);
/** True for 0; for an errno the member fails. */
bool bzs_member_check(struct bzs_member *member, const char *doing, int error);

/** An entry of the journal, or the last one of the image; zeroed if it is neither. */
struct bzs_raft_entry bzs_member_entry(const struct bzs_member *member, uint64_t index);
/** Reads the bytes of an entry. */
bool bzs_member_read_entry(struct bzs_member *member, uint64_t index, void *bytes_out);
/** Makes the journal durable; false if the member is not well then. */
bool bzs_member_flush(struct bzs_member *member);

/** The member with an id in a list, or NULL. */
struct raft_server *bzs_configuration_find(const struct raft_configuration *members, uint64_t id);
/** How many of a list vote. */
unsigned bzs_configuration_voters(const struct raft_configuration *members);
/** What the leader has heard of a member that is listed. */
struct bzs_peer_state *bzs_member_peer(struct bzs_member *member, uint64_t id);
/** The last entry that it knows a member to have on disk. */
uint64_t bzs_member_match_index(const struct bzs_member *member, uint64_t id);

/** When this member sent the stamp that comes back; 0: not since its start. */
int64_t bzs_member_echoed_ms(const struct bzs_member *member, const struct bzs_raft_message *message);
/** Signs and sends a letter, whose body is in the member's. */
void bzs_member_send(struct bzs_member *member, const char *address, struct bzs_raft_message message);
/** Sends one as it is. */
void bzs_member_forward(struct bzs_member *member, const char *address,
                        const struct bzs_raft_message *message);

#endif
