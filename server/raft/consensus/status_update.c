#include "raft/consensus/status_update.h"

#include <assert.h>
#include <string.h>

#include "raft/consensus/applied.h"
#include "raft/consensus/fsm.h"

/* After this many missed heartbeats, clients are no longer redirected to the leader. */
enum { MISSED_HEARTBEATS = 4 };

static int64_t promise_of(const struct bzs_member *member, const struct bzs_peer_state *follower) {
    (void)member;
    return follower->promised_ms;
}

/**
 * Returns the end of the leader's lease (thesis, section 6.4.1). This is the latest time until which a quorum
 * has promised not to elect another leader.
 */
static int64_t lease_end_ms(struct bzs_member *member) {
    return bzs_member_quorum_value(member, promise_of);
}

static int64_t fresh_until_ms(struct bzs_member *member) {
    if (bzs_member_leads(member))
        return member->setup.skips_lease ? INT64_MAX : lease_end_ms(member);
    return member->setup.raft_status->role == BZS_ROLE_FOLLOWER
               ? member->fsm.current_ms + member->setup.lag_max_ms
               : 0;
}

/**
 * On the leader: updates a follower's entry in the view. Until the follower replies in this term, its last
 * contact from before the election is kept.
 */
static void describe_follower(struct bzs_member *member, struct bzs_raft_peer *peer) {
    const struct bzs_peer_state *follower = bzs_member_peer(member, peer->id);
    peer->position = bzs_member_entry(member, bzs_member_match_index(member, peer->id)).position;
    peer->applied = bzs_applied_counted_position(follower, peer->position);
    if (follower->version == BZS_PEER_UNKNOWN)
        return;
    if (follower->heard_ms - peer->heard_ms >= member->setup.election_ms ||
        follower->is_syncing != peer->is_syncing)
        member->heartbeats = 0; /* The next heartbeat reports the change to the other members. */
    peer->heard_ms = follower->heard_ms;
    peer->is_syncing = follower->is_syncing;
}

/**
 * Updates a peer's position and the time since it was last heard. While there is no leader, the last known
 * position and contact are kept.
 */
static void describe_progress(struct bzs_member *member, struct bzs_raft_peer *peer) {
    if (peer->id == bzs_member_id(member)) {
        peer->position = bzs_member_entry(member, bzs_libraft_last_stored(&member->raft)).position;
        peer->heard_ms = member->now_ms;
        peer->is_syncing = !bzs_member_is_elected(member) && bzs_fsm_is_syncing(member);
    } else if (bzs_member_is_elected(member)) {
        describe_follower(member, peer);
    } else if (member->view.leader_id != 0) {
        /* Only the leader hears from the other followers, so its last reported `silent_ms` is kept. */
        bool is_reported = peer->id != member->leader.id;
        peer->heard_ms = is_reported ? member->now_ms - peer->silent_ms : member->leader.heard_ms;
    }
    int64_t silent_ms = member->now_ms - peer->heard_ms;
    peer->silent_ms = silent_ms < UINT32_MAX ? (uint32_t)silent_ms : UINT32_MAX;
}

/** These flags tell whether the commit progress or something else has changed. */
enum { PROGRESS = 1, OTHER = 2 };

/**
 * Returns what the view knows about a member whose place or role in the configuration has changed. A removal
 * moves the later members to lower indexes, so their old entries have not been overwritten yet.
 */
static struct bzs_raft_peer known_peer(struct bzs_member *member, uint64_t id) {
    for (unsigned i = 0; i < member->view.count; i++)
        if (member->view.peers[i].id == id)
            return member->view.peers[i];
    /* A new read replica has no data until it reports otherwise. */
    const bool is_syncing = bzs_member_is_elected(member) && (id & BZS_ID_MAY_VOTE) == 0;
    return (struct bzs_raft_peer){.id = id, .heard_ms = member->now_ms, .is_syncing = is_syncing};
}

static unsigned describe_peers(struct bzs_member *member) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    unsigned changes = member->view.count != members->n ? OTHER : 0;
    for (unsigned i = 0; i < members->n; i++) {
        const struct raft_server *server = &members->servers[i];
        struct bzs_raft_peer *peer = &member->view.peers[i];
        if (i >= member->view.count || peer->id != server->id ||
            peer->votes != (server->role == RAFT_VOTER)) {
            *peer = known_peer(member, server->id);
            peer->votes = server->role == RAFT_VOTER;
            snprintf(peer->address, sizeof(peer->address), "%s", server->address);
            changes |= OTHER;
        }
        uint64_t before = peer->position, applied_before = peer->applied;
        describe_progress(member, peer);
        if ((peer->position != before || peer->applied != applied_before) &&
            peer->id != bzs_member_id(member) && member->setup.raft_status->counts_replicas)
            changes |= PROGRESS;
    }
    member->view.count = members->n;
    return changes;
}

/**
 * Returns the id of the leader to which clients are redirected (thesis, section 6.2), or 0 if none is known.
 */
static uint64_t leader_of(const struct bzs_member *member) {
    if (bzs_member_leads(member))
        return bzs_member_id(member);
    bool is_listed = bzs_configuration_find(bzs_member_configuration(member), member->leader.id) != NULL;
    int heartbeats = member->leader.has_removed ? 3 * BZS_ELECTION_HEARTBEATS : MISSED_HEARTBEATS;
    return is_listed && bzs_member_is_within(member, member->leader.heard_ms, heartbeats) ? member->leader.id
                                                                                          : 0;
}

/**
 * Clears the bits of `missing_founders` for the founders that are now in the configuration, and returns how
 * many are still missing.
 */
static unsigned count_missing_founders(struct bzs_member *member) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    unsigned count = 0;
    for (unsigned i = 0; member->missing_founders >> i != 0; i++) {
        const char *founder = member->setup.contacts[i];
        size_t size = strcspn(founder, "@") + 1; /* The port for members is not compared. */
        for (unsigned j = 0; j < members->n; j++)
            if (strncmp(members->servers[j].address, founder, size) == 0)
                member->missing_founders &= ~(1U << i);
        count += member->missing_founders >> i & 1;
    }
    return count;
}

static void describe_stored(struct bzs_member *member) {
    struct bzs_group_view *view = &member->view;
    uint64_t synced = bzs_raft_log_synced_index(member->log);
    view->snapshot_index = member->snapshot.metadata.index;
    view->stored_index = synced < member->commit_index ? synced : member->commit_index;
    struct bzs_raft_entry stored = bzs_member_entry(member, view->stored_index);
    view->stored_term = stored.term;
    view->stored_position = stored.position;
}

static unsigned describe(struct bzs_member *member) {
    struct bzs_group_view *view = &member->view;
    struct bzs_hard_state hard_state = bzs_raft_log_hard_state(member->log);
    enum bzs_pending_snapshot_stage stage = member->pending.stage;
    const uint64_t leader_before = view->leader_id;
    const bool was_removed = view->is_removed;
    view->id = hard_state.id;
    view->group_id = hard_state.group_id;
    view->term = hard_state.term;
    view->leader_id = leader_of(member);
    view->is_removed = member->leader.has_removed && !bzs_member_is_elected(member);
    view->applied = bzs_member_entry(member, member->fsm.applied).position;
    view->log_bytes = bzs_member_bytes_between(member, member->snapshot.metadata.index, member->commit_index);
    view->snapshot_bytes = member->snapshot.size;
    describe_stored(member);
    view->current_ms = member->fsm.current_ms;
    view->missing_founders = count_missing_founders(member);
    bool is_pending = stage >= BZS_PENDING_COUNTING && stage <= BZS_PENDING_PUBLISHING;
    view->is_loading = member->fsm.is_loading || (is_pending && member->pending.is_fetched);
    view->is_saving = member->wants_snapshot || (is_pending && !member->pending.is_fetched);
    view->saving_ms = is_pending ? member->now_ms - member->pending.begin_ms : 0;
    return describe_peers(member) |
           (view->leader_id != leader_before || view->is_removed != was_removed ? OTHER : 0);
}

void bzs_status_update(struct bzs_member *member) {
    struct bzs_raft_status *raft_status = member->setup.raft_status;
    const struct bzs_group_view *view = &member->view;
    int64_t until_ms = fresh_until_ms(member), before_ms = raft_status->fresh_until_ms;
    pthread_mutex_lock(&raft_status->mutex);
    unsigned changes = describe(member);
    /*
     * The lease has been renewed. If it had expired or was about to, commands may be waiting, so the host is
     * notified.
     */
    if (until_ms > before_ms && before_ms < member->now_ms + member->setup.election_ms / 2)
        changes |= OTHER;
    if (bzs_member_leads(member) && raft_status->committed != view->applied) {
        bzs_flow_window_count(&member->window, view->applied - raft_status->committed, member->now_ms,
                              member->round_trip_ms);
        raft_status->committed = view->applied;
        changes |= PROGRESS;
    }
    memcpy(&raft_status->view, view,
           offsetof(struct bzs_group_view, peers) + view->count * sizeof(view->peers[0]));
    raft_status->follower_db =
        raft_status->role == BZS_ROLE_FOLLOWER && view->applied != 0 ? member->setup.db : NULL;
    raft_status->fresh_until_ms = until_ms;
    raft_status->window_bytes = member->window.size_bytes;
    raft_status->is_taking_over = bzs_member_is_elected(member) && !bzs_member_leads(member);
    raft_status->counts_replicas &= changes == 0;
    assert(!bzs_member_leads(member) || raft_status->leader_epoch == raft_status->role_epoch);
    pthread_mutex_unlock(&raft_status->mutex);
    if (changes != 0)
        member->setup.host->notify(member->setup.user, changes == PROGRESS);
}
