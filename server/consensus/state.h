/**
 * @file
 * @brief What a member consists of, and what all its parts need: time, journal, letters, failure.
 *
 *     image.label.index <= replica.applied <= commit <= last entry of the journal
 *
 * Only for the member's thread, but for the draft while it is at work.
 */
#ifndef BLITZDB_SERVER_STATE_H
#define BLITZDB_SERVER_STATE_H

#include <raft.h>

#include "consensus/host.h"
#include "consensus/letter.h"
#include "journal/image.h"
#include "journal/journal.h"

/** Whether a follower can apply format 7; see upgrade.h. */
enum bzs_peer_version { BZS_PEER_UNKNOWN, BZS_PEER_OLD, BZS_PEER_UPGRADED };

/** What was heard from another member in this term. */
struct bzs_contact {
    uint64_t id;
    int64_t heard_ms;
    uint64_t stamp_ms;   /**< of the letter that came last */
    int64_t matched_ms;  /**< when it last told of more entries */
    int64_t promised_ms; /**< it votes for nobody else before */
    uint64_t position;   /**< as the leader has told */
    uint32_t silent_ms;  /**< the same */
    enum bzs_peer_version version;
    bool is_ready;
    bool has_removed; /**< this member, which hears of it only when it asks for votes */
};

/** How the database stands to the journal. */
struct bzs_replica {
    bool is_loading;
    uint64_t loaded; /**< bytes of the image */
    uint64_t applied;
    uint64_t own_last, own_term; /**< entries up to here were in the data before they were agreed on */
    uint64_t proposed;           /**< position behind them */
    int64_t current_ms;          /**< see ::bzs_group_view */
    int64_t next_current_ms;     /**< takes its place when `next_commit` is applied */
    uint64_t next_commit;
};

/** What the draft is used for. */
enum bzs_draft_stage {
    BZS_DRAFT_NONE,
    BZS_DRAFT_WRITING,    /**< at work: gets a snapshot */
    BZS_DRAFT_COMPLETING, /**< gets the changes that were made meanwhile */
    BZS_DRAFT_FETCHING,   /**< gets the leader's image */
    BZS_DRAFT_CLOSING,    /**< at work: is a file without a name */
};

/** The next image. */
struct bzs_draft {
    enum bzs_draft_stage stage;
    _Atomic bool is_at_work, is_abandoned;
    struct bzs_image image;
    int error;
    uint64_t begin, end;      /**< positions of the snapshot */
    uint64_t index;           /**< of the last entry that it has */
    uint64_t writes;          /**< the write count of the database when it began */
    struct bzs_letter offer;  /**< without what it borrows */
    int64_t offered_until_ms; /**< none is written from the own data before */
    int64_t asked_ms;         /**< for the next piece */
};

/** The order that is being carried out. */
struct bzs_task {
    enum bzs_order order;
    char address[BZS_MEMBER_ADDRESS_SIZE];
    int64_t since_ms;  /**< of its present stage */
    int64_t yields_ms; /**< since when commands wait for a hand-over */
    bool has_acted;    /**< only the result is waited for */
};

/** A member. */
struct bzs_member {
    struct bzs_member_setup setup;
    struct bzs_journal *journal;
    struct bzs_image image;
    struct raft raft;
    bool has_raft, has_failed;
    uint64_t commit; /**< libraft's own can go back */
    struct bzs_replica replica;
    struct bzs_draft draft;
    struct bzs_task task;
    struct bzs_contact followers[BZS_MEMBERS_MAX];
    struct bzs_group_view view; /**< as it will be shown */

    int64_t now_ms, opened_ms, next_beat_ms, next_warning_ms, next_image_ms;
    /** Until then a leader's lease may rest on a promise that this member gave before its restart. */
    int64_t old_promise_end_ms;
    uint64_t origin_ms; /**< of its stamps: a clock may begin anew with the machine */
    unsigned beats;
    bool wants_image;
    bool allows_partial_writes; /**< the format limit of its database; see upgrade.h */

    /* While it is empty */
    uint64_t empty_ids[BZS_MEMBERS_MAX]; /**< of its contacts */
    unsigned empty_contacts;             /**< a bit for each that was empty when it knew of this one */
    char inviter[BZS_MEMBER_ADDRESS_SIZE];
    uint64_t inviter_stamp_ms;

    /* While it follows */
    struct bzs_contact leader;
    char leader_address[BZS_MEMBER_ADDRESS_SIZE];

    /* While it is elected */
    uint64_t barrier;  /**< the entry with which its reign is to begin; 0: none yet */
    int64_t handed_ms; /**< when it asked another to take over; 0: it has not */

    char *body; /**< ::BZS_ENTRY_SIZE_MAX bytes in `room`, behind the place for the head of a letter */
    char room[];
};

/** Time between two heartbeats. */
static inline int64_t bzs_state_beat_ms(const struct bzs_member *member) {
    return (member->setup.election_ms + 9) / 10;
}

/** Whether a moment is less than so many heartbeats ago. */
static inline bool bzs_state_is_within(const struct bzs_member *member, int64_t then_ms, int beats) {
    return member->now_ms - then_ms < beats * bzs_state_beat_ms(member);
}

/** Heartbeats in an election timeout. */
enum { BZS_TIMEOUT_BEATS = 10 };

/** Whether it has won the election of its term. */
static inline bool bzs_state_is_elected(struct bzs_member *member) {
    return raft_state(&member->raft) == RAFT_LEADER;
}

/** Whether its database takes writes. */
static inline bool bzs_state_reigns(const struct bzs_member *member) {
    return member->setup.standing->duty >= BZS_DUTY_LEADS;
}

/** Whether it may act. One that cannot write its journal is mute, as if it were paused. */
static inline bool bzs_state_is_well(const struct bzs_member *member) {
    return !member->has_failed && !member->view.lacks_space;
}

/** Reads the clock into `now_ms`. */
void bzs_state_read_clock(struct bzs_member *member);
/** A number that is not 0; the member fails if there is none. */
uint64_t bzs_state_draw(struct bzs_member *member);

/** Tells the operator. */
__attribute__((format(printf, 3, 4))) void bzs_state_say(struct bzs_member *member, bool is_warning,
                                                         const char *format, ...);
/** Whether a warning that comes again and again is due. */
bool bzs_state_may_nag(struct bzs_member *member);
/** Ends the member for good; always false. */
bool bzs_state_fail(struct bzs_member *member, const char *doing, const char *why);
/** True for 0; for an errno the member fails. */
bool bzs_state_check(struct bzs_member *member, const char *doing, int error);

/** An entry of the journal, or the last one of the image; zeroed if it is neither. */
struct bzs_entry bzs_state_entry(const struct bzs_member *member, uint64_t index);
/** Reads the bytes of an entry. */
bool bzs_state_read(struct bzs_member *member, uint64_t index, void *bytes_out);
/** Makes the journal durable; false if the member is not well then. */
bool bzs_state_flush(struct bzs_member *member);

/** The member with an id in a list, or NULL. */
struct raft_server *bzs_state_find(const struct raft_configuration *members, uint64_t id);
/** How many of a list vote. */
unsigned bzs_state_voters(const struct raft_configuration *members);
/** What the leader has heard of a member that is listed. */
struct bzs_contact *bzs_state_follower(struct bzs_member *member, uint64_t id);
/** The last entry that it knows a member to have on disk. */
uint64_t bzs_state_match(const struct bzs_member *member, uint64_t id);

/** When this member sent the stamp that comes back; 0: not since its start. */
int64_t bzs_state_echoed_ms(const struct bzs_member *member, const struct bzs_letter *letter);
/** Signs and sends a letter, whose body is in the member's. */
void bzs_state_send(struct bzs_member *member, const char *address, struct bzs_letter letter);
/** Sends one as it is. */
void bzs_state_pass_on(struct bzs_member *member, const char *address, const struct bzs_letter *letter);

#endif
