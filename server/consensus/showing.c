#include "consensus/showing.h"

enum { MISSED_BEATS = 4 }; /* after which no client is sent to the leader any more */

static int64_t promise_of(struct bzs_member *member, const struct raft_server *server) {
    if (server->role != RAFT_VOTER)
        return 0;
    return server->id == member->raft.id ? INT64_MAX : bzs_state_follower(member, server->id)->promised_ms;
}

/** The latest moment until which a majority has promised to elect nobody else. */
static int64_t lease_end_ms(struct bzs_member *member) {
    const struct raft_configuration *members = &member->raft.configuration;
    int64_t promises[BZS_MEMBERS_MAX] = {0}; /* the latest first */
    for (unsigned i = 0; i < members->n; i++) {
        int64_t promise = promise_of(member, &members->servers[i]);
        unsigned at = i;
        for (; at > 0 && promises[at - 1] < promise; at--)
            promises[at] = promises[at - 1];
        promises[at] = promise;
    }
    return promises[bzs_state_voters(members) / 2];
}

static int64_t fresh_until_ms(struct bzs_member *member) {
    if (bzs_state_reigns(member))
        return member->setup.trusts_itself ? INT64_MAX : lease_end_ms(member);
    return member->setup.standing->duty == BZS_DUTY_FOLLOWS
               ? member->replica.current_ms + member->setup.lag_max_ms
               : 0;
}

static void describe_progress(struct bzs_member *member, struct bzs_fellow *fellow) {
    const struct bzs_contact *contact = bzs_state_follower(member, fellow->id);
    int64_t silent_ms = contact->silent_ms;
    fellow->position = contact->position;
    if (fellow->id == member->raft.id) {
        fellow->position = bzs_state_entry(member, member->raft.last_stored).position;
        silent_ms = 0;
    } else if (bzs_state_is_elected(member)) {
        fellow->position = bzs_state_entry(member, bzs_state_match(member, fellow->id)).position;
        silent_ms = member->now_ms - contact->heard_ms;
    } else if (fellow->id == member->leader.id || member->view.leader_id == 0) {
        silent_ms = member->now_ms - member->leader.heard_ms;
    }
    fellow->silent_ms = silent_ms < UINT32_MAX ? (uint32_t)silent_ms : UINT32_MAX;
}

/** What has changed. */
enum { PROGRESS = 1, MORE = 2 };

static unsigned describe_fellows(struct bzs_member *member) {
    const struct raft_configuration *members = &member->raft.configuration;
    unsigned changes = member->view.count != members->n ? MORE : 0;
    member->view.count = members->n;
    for (unsigned i = 0; i < members->n; i++) {
        const struct raft_server *server = &members->servers[i];
        struct bzs_fellow *fellow = &member->view.fellows[i];
        if (fellow->id != server->id || fellow->votes != (server->role == RAFT_VOTER)) {
            *fellow = (struct bzs_fellow){.id = server->id, .votes = server->role == RAFT_VOTER};
            snprintf(fellow->address, sizeof(fellow->address), "%s", server->address);
            changes |= MORE;
        }
        uint64_t before = fellow->position;
        describe_progress(member, fellow);
        if (fellow->position != before && fellow->id != member->raft.id &&
            member->setup.standing->counts_copies)
            changes |= PROGRESS;
    }
    return changes;
}

static uint64_t leader_of(const struct bzs_member *member) {
    if (bzs_state_reigns(member))
        return member->raft.id;
    bool is_listed = bzs_state_find(&member->raft.configuration, member->leader.id) != NULL;
    int beats = member->leader.has_removed ? 3 * BZS_TIMEOUT_BEATS : MISSED_BEATS;
    return is_listed && bzs_state_is_within(member, member->leader.heard_ms, beats) ? member->leader.id : 0;
}

static unsigned describe(struct bzs_member *member) {
    struct bzs_group_view *view = &member->view;
    struct bzs_ballot ballot = bzs_journal_ballot(member->journal);
    enum bzs_draft_stage stage = member->draft.stage;
    uint64_t leader_before = view->leader_id;
    view->id = ballot.id;
    view->group_id = ballot.group_id;
    view->term = ballot.term;
    view->leader_id = leader_of(member);
    view->applied = bzs_state_entry(member, member->replica.applied).position;
    view->image_bytes = member->image.size;
    view->current_ms = member->replica.current_ms;
    view->is_loading = member->replica.is_loading || stage == BZS_DRAFT_FETCHING;
    view->is_saving = member->wants_image || stage == BZS_DRAFT_WRITING || stage == BZS_DRAFT_COMPLETING;
    return describe_fellows(member) | (view->leader_id != leader_before ? MORE : 0);
}

void bzs_showing_update(struct bzs_member *member) {
    struct bzs_standing *standing = member->setup.standing;
    const struct bzs_group_view *view = &member->view;
    int64_t until_ms = fresh_until_ms(member), before_ms = standing->fresh_until_ms;
    pthread_mutex_lock(&standing->mutex);
    unsigned changes = describe(member);
    if (until_ms > before_ms && before_ms < member->now_ms + member->setup.election_ms / 2)
        changes |= MORE;
    if (bzs_state_reigns(member) && standing->agreed != view->applied) {
        standing->agreed = view->applied;
        changes |= PROGRESS;
    }
    memcpy(&standing->view, view,
           offsetof(struct bzs_group_view, fellows) + view->count * sizeof(view->fellows[0]));
    standing->filled = standing->duty == BZS_DUTY_FOLLOWS && view->applied != 0 ? member->setup.db : NULL;
    standing->fresh_until_ms = until_ms;
    standing->counts_copies &= changes == 0;
    pthread_mutex_unlock(&standing->mutex);
    if (changes != 0)
        member->setup.host->tell(member->setup.user, changes == PROGRESS);
}
