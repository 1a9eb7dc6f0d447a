#include "consensus/member.h"

#include <errno.h>
#include <stdlib.h>

#include <blitzdb/agreed.h>

#include "consensus/draft.h"
#include "consensus/orders.h"
#include "consensus/outbox.h"
#include "consensus/replica.h"
#include "consensus/roster.h"
#include "consensus/showing.h"
#include "consensus/start.h"
#include "consensus/steps.h"
#include "consensus/upgrade.h"

enum { SEGMENTS = 16, SEGMENT_BYTES_MIN = 1024, SEGMENT_BYTES_MAX = 16 << 20, PIECES_UNDER_WAY = 4 };

/* ---- Opening ---- */

/** A crash may have come between a fetched image and the end of the journal before it. */
static bool fit_journal_to_image(struct bzs_member *member) {
    const struct bzs_image_label *label = &member->image.label;
    if (bzs_journal_first(member->journal) > label->index + 1 ||
        label->term > bzs_journal_ballot(member->journal).term)
        return bzs_state_check(member, "image and journal do not belong together", EBADMSG);
    if (bzs_journal_last(member->journal) < label->index ||
        bzs_state_entry(member, label->index).term != label->term)
        bzs_journal_restart(member->journal, label->index + 1);
    member->replica = (struct bzs_replica){.is_loading = member->image.size > 0, .applied = label->index};
    return true;
}

/** One without entries has promised nothing, and is empty again. */
static bool name_if_empty(struct bzs_member *member) {
    uint64_t id = bzs_journal_ballot(member->journal).id;
    if (bzs_journal_last(member->journal) > 0)
        return true;
    if (member->setup.recovers)
        return bzs_state_fail(member, "recovering",
                              "this member is empty; blitzdb-check DIR shows which has most");
    bzs_journal_set_ballot(member->journal, (struct bzs_ballot){.id = id != 0 ? id : bzs_state_draw(member)});
    return !member->has_failed;
}

static bool has_its_address(struct bzs_member *member) {
    const struct raft_server *listed = bzs_state_find(&member->raft.configuration, member->raft.id);
    return listed == NULL || strcmp(listed->address, member->setup.address) == 0 ||
           bzs_state_fail(member,
                          "the files are those of another group-address; correct 'dir', or start it as",
                          listed->address);
}

/**
 * A follower promises its leader not to vote for one election timeout, and the leader's lease rests on that
 * (Ongaro's thesis, sections 4.2.3 and 6.4.1). The timeout may have been longer before the restart, so its
 * length is kept on disk. A longer timeout is recorded here, before the first promise that uses it. A shorter
 * one is recorded by beat() after the old promise has ended, because the member may restart again before.
 */
static void resume_promise(struct bzs_member *member) {
    uint32_t promise_ms = bzs_journal_promise_ms(member->journal);
    member->old_promise_end_ms = member->now_ms + promise_ms;
    if (member->setup.election_ms > promise_ms)
        bzs_journal_set_promise_ms(member->journal, member->setup.election_ms);
}

static bool start(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    bzs_state_read_clock(member);
    member->opened_ms = member->now_ms;
    member->origin_ms = bzs_state_draw(member);
    member->leader.heard_ms = member->now_ms;
    if (!bzs_state_check(member, "opening the image",
                         bzs_image_open(&member->image, setup->env, setup->dir)) ||
        !fit_journal_to_image(member) || !name_if_empty(member))
        return false;
    resume_promise(member);
    (void)bzs_state_flush(member);
    return setup->recovers ? bzs_start_alone(member)
                           : bzs_start_from_files(member) && has_its_address(member);
}

static void refuse(blitzdb_error *error, blitzdb_status status, const char *dir) {
    if (error == NULL)
        return;
    error->status = status;
    snprintf(error->text, sizeof(error->text), "the member in %s cannot start", dir);
}

struct bzs_member *bzs_member_open(const struct bzs_member_setup *setup, blitzdb_error *error) {
    const blitzdb_env *env = setup->env;
    uint64_t segment_bytes = SEGMENT_BYTES_MIN + setup->journal_bytes / SEGMENTS;
    struct bzs_member *member =
        env->alloc(env->user, sizeof(*member) + BZS_LETTER_HEAD_MAX + BZS_ENTRY_SIZE_MAX);
    if (member == NULL) {
        refuse(error, BLITZDB_NO_MEMORY, setup->dir);
        return NULL;
    }
    *member = (struct bzs_member){.setup = *setup, .body = member->room + BZS_LETTER_HEAD_MAX};
    if (setup->piece_bytes == 0)
        member->setup.piece_bytes = BZS_ENTRY_SIZE_MAX;
    member->journal = bzs_journal_open(
        env, setup->dir, segment_bytes < SEGMENT_BYTES_MAX ? segment_bytes : SEGMENT_BYTES_MAX, error);
    if (member->journal != NULL && start(member)) {
        bzs_showing_update(member);
        return member;
    }
    if (member->journal != NULL)
        refuse(error, BLITZDB_IO, setup->dir);
    bzs_member_close(member);
    return NULL;
}

void bzs_member_close(struct bzs_member *member) {
    if (member == NULL)
        return;
    if (member->has_raft)
        raft_close(&member->raft, NULL);
    bzs_image_close(&member->draft.image);
    bzs_image_close(&member->image);
    bzs_journal_close(member->journal);
    member->setup.env->free(member->setup.env->user, member);
}

/* ---- A turn ---- */

static void time_out(struct bzs_member *member) {
    (void)bzs_steps_take(member, &(struct raft_event){.type = RAFT_TIMEOUT}, NULL);
}

/** To all at once: libraft stops sending ahead to whoever has not answered between two of these. */
static void send_heartbeats(struct bzs_member *member) {
    raft_set_heartbeat_timeout(&member->raft, 0);
    time_out(member);
    raft_set_heartbeat_timeout(&member->raft, (unsigned)bzs_state_beat_ms(member));
    if (bzs_state_is_elected(member) && ++member->beats % BZS_TIMEOUT_BEATS == 1)
        bzs_outbox_send_news(member);
}

static void beat(struct bzs_member *member) {
    bzs_journal_trim(member->journal, member->raft.trail.offset + 1);
    if (member->now_ms >= member->old_promise_end_ms)
        bzs_journal_set_promise_ms(member->journal, member->setup.election_ms);
    if (bzs_journal_ballot(member->journal).group_id == 0)
        bzs_roster_greet(member);
    else if (member->handed_ms != 0 && !bzs_state_is_within(member, member->handed_ms, BZS_TIMEOUT_BEATS))
        bzs_steps_enter_term(member, raft_current_term(&member->raft) + 1);
    else if (bzs_state_is_elected(member))
        send_heartbeats(member);
}

/** When it asks for votes. One that is loading leaves that to the others. */
static int64_t election_due_ms(struct bzs_member *member) {
    bool stands = bzs_state_is_well(member) && !bzs_state_is_elected(member) && !member->replica.is_loading;
    int64_t due_ms = stands ? (int64_t)raft_timeout(&member->raft) : INT64_MAX;
    /* A candidate votes for itself, which an old promise forbids too. */
    return due_ms > member->old_promise_end_ms ? due_ms : member->old_promise_end_ms;
}

/** One frame is under way at a time: what is written meanwhile shares the next syncs. */
bool bzs_member_may_propose(const struct bzs_member *member) {
    uint64_t last = bzs_journal_last(member->journal);
    bool is_amid_frame = bzs_state_entry(member, last).kind == BZS_ENTRY_PART;
    return bzs_state_is_well(member) && bzs_state_reigns(member) &&
           last - member->commit < (is_amid_frame ? PIECES_UNDER_WAY : 1);
}

static void propose(struct bzs_member *member) {
    while (bzs_member_may_propose(member)) {
        size_t size = 0;
        uint64_t position = 0;
        blitzdb_status status = blitzdb_agreed_propose(member->setup.db, member->body,
                                                       member->setup.piece_bytes, &size, &position);
        if (status != BLITZDB_OK && status != BLITZDB_NO_MEMORY)
            (void)bzs_state_fail(member, "proposing changes", blitzdb_status_text(status));
        if (size == 0)
            return;
        bzs_upgrade_note_writes(member);
        bzs_steps_submit(member,
                         (struct bzs_entry){0, position, (uint32_t)size,
                                            position != 0 ? BZS_ENTRY_CHANGES : BZS_ENTRY_PART},
                         member->body);
        member->replica.own_last = bzs_journal_last(member->journal);
        member->replica.proposed = bzs_state_entry(member, member->replica.own_last).position;
    }
}

static bool lingers(const struct bzs_member *member) {
    const struct bzs_member_host *host = member->setup.host;
    return host->lingers != NULL && bzs_member_may_propose(member) && host->lingers(member->setup.user);
}

/** A reign begins behind a barrier: when that is applied, so is all that anybody has acknowledged. */
static void lead(struct bzs_member *member) {
    uint64_t last = bzs_journal_last(member->journal);
    bzs_upgrade_choose_format(member);
    if (member->barrier == 0) {
        member->barrier = last + 1;
        bzs_steps_submit(member, (struct bzs_entry){.kind = BZS_ENTRY_BARRIER}, "");
    } else if (!bzs_state_reigns(member) && !member->replica.is_loading && member->replica.applied == last &&
               bzs_roster_is_founded(member)) {
        bzs_replica_reign(member);
        member->beats = 0;
        member->next_beat_ms = member->now_ms + 1;
    }
    bool is_early = lingers(member);
    bzs_showing_update(member); /* replies leave while the disk is waited for */
    bzs_roster_promote(member);
    if (!is_early)
        propose(member);
    bzs_steps_persist(member);
}

/** True if more is to be done at once. */
static bool work_off(struct bzs_member *member, bool is_beat) {
    if (is_beat)
        beat(member);
    if (member->now_ms >= election_due_ms(member))
        time_out(member);
    bool has_more = bzs_state_is_well(member) && bzs_replica_advance(member);
    uint64_t commit = member->commit;
    if (bzs_state_is_well(member) && bzs_state_is_elected(member) && member->handed_ms == 0)
        lead(member);
    return (bzs_state_is_well(member) && bzs_draft_advance(member)) || has_more || member->commit != commit;
}

int bzs_member_turn(struct bzs_member *member) {
    bzs_state_read_clock(member);
    bool is_beat = member->now_ms >= member->next_beat_ms;
    if (is_beat)
        member->next_beat_ms = member->now_ms + bzs_state_beat_ms(member);
    if (is_beat || bzs_state_is_well(member))
        bzs_steps_persist(member);
    bool has_more = bzs_state_is_well(member) && work_off(member, is_beat);
    if (!bzs_state_is_well(member))
        bzs_replica_resign(member);
    bzs_showing_update(member);
    bzs_orders_advance(member, is_beat);
    if (member->has_failed)
        return -1;
    int64_t due_ms =
        election_due_ms(member) < member->next_beat_ms ? election_due_ms(member) : member->next_beat_ms;
    if (has_more || due_ms <= member->now_ms)
        return 0;
    return member->setup.standing->duty == BZS_DUTY_YIELDS ? 1 : (int)(due_ms - member->now_ms);
}

void bzs_member_save(struct bzs_member *member) {
    member->wants_image = true;
    bzs_standing_accept_save(member->setup.standing);
}

void bzs_member_order(struct bzs_member *member, enum bzs_order order, const char *address) {
    bzs_state_read_clock(member);
    member->task = (struct bzs_task){.order = order, .since_ms = member->now_ms};
    snprintf(member->task.address, sizeof(member->task.address), "%s", address);
}

void bzs_member_work(struct bzs_member *member) {
    bzs_draft_work(member);
}
