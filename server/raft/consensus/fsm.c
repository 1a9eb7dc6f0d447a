#include "raft/consensus/fsm.h"

#include <assert.h>
#include <errno.h>

#include <blitzdb/consensus.h>

enum { CHUNKS_AT_ONCE = 8, ENTRY_COST_BYTES = 256 };

static bool check(struct bzs_member *member, const char *doing, blitzdb_status status) {
    if (status == BLITZDB_CORRUPT)
        return bzs_member_check(member, doing, EBADMSG);
    return status == BLITZDB_OK || bzs_member_fail(member, doing, blitzdb_status_text(status));
}

/**
 * Begins a role epoch. The order of the stores ensures that a thread which sees the new epoch sees neither
 * the role nor the lease of the old one.
 */
static void begin_role_epoch(struct bzs_member *member, enum bzs_role role) {
    struct bzs_raft_status *raft_status = member->setup.raft_status;
    assert(role != BZS_ROLE_TRANSFERRING);
    pthread_mutex_lock(&raft_status->mutex);
    raft_status->role = BZS_ROLE_NONE;
    raft_status->fresh_until_ms = 0;
    raft_status->filled = NULL;
    raft_status->role_epoch++;
    if (role == BZS_ROLE_LEADER) {
        raft_status->leader_epoch = raft_status->role_epoch;
        raft_status->committed = member->fsm.proposed;
    }
    raft_status->role = (int)role;
    pthread_mutex_unlock(&raft_status->mutex);
    member->setup.host->notify(member->setup.user, false);
}

void bzs_fsm_cancel_snapshot(struct bzs_member *member) {
    member->pending.is_canceled = true;
    (void)check(member, "canceling a Raft snapshot", blitzdb_snapshot_cancel(member->setup.db));
}

void bzs_fsm_reload(struct bzs_member *member) {
    begin_role_epoch(member, BZS_ROLE_NONE);
    bzs_fsm_cancel_snapshot(member);
    member->view.reloads++;
    member->fsm =
        (struct bzs_fsm){.is_loading = member->snapshot.size > 0, .applied = member->snapshot.metadata.index};
    (void)check(member, "clearing the database", blitzdb_consensus_clear(member->setup.db));
}

static void drop_own_changes(struct bzs_member *member) {
    bzs_member_say(member, false,
                   "reloading the data to discard uncommitted changes, which were never acknowledged");
    bzs_fsm_reload(member);
}

void bzs_fsm_step_down(struct bzs_member *member) {
    blitzdb *db = member->setup.db;
    member->barrier = 0;
    if (!bzs_member_leads(member))
        return;
    begin_role_epoch(member, BZS_ROLE_NONE);
    bzs_member_say(member, false, "this member is no longer the leader");
    if (check(member, "stepping down", blitzdb_consensus_follow(db)) &&
        blitzdb_log_position(db) != member->fsm.proposed)
        drop_own_changes(member);
}

void bzs_fsm_lead(struct bzs_member *member) {
    assert(bzs_member_is_elected(member));
    assert(!bzs_member_leads(member));
    assert(!member->fsm.is_loading);
    if (!check(member, "becoming the leader", blitzdb_consensus_lead(member->setup.db)))
        return;
    member->fsm.own_term = raft_current_term(&member->raft);
    member->fsm.proposed = bzs_member_entry(member, member->fsm.applied).position;
    begin_role_epoch(member, BZS_ROLE_LEADER);
    bzs_member_say(member, false, "this member is the leader in term %llu", raft_current_term(&member->raft));
}

/**
 * Checks that `status` is OK and that the database is at `position`, unless `position` is 0. After a failure
 * the role epoch ends, so that nobody reads the partly applied data.
 */
static bool check_data(struct bzs_member *member, const char *doing, blitzdb_status status,
                       uint64_t position) {
    if (status == BLITZDB_OK && position != 0 && blitzdb_changes_position(member->setup.db) != position)
        status = BLITZDB_CORRUPT;
    if (status != BLITZDB_OK)
        begin_role_epoch(member, BZS_ROLE_NONE);
    return check(member, doing, status);
}

static void load_chunk(struct bzs_member *member) {
    struct bzs_fsm *fsm = &member->fsm;
    assert(fsm->loaded < member->snapshot.size);
    uint64_t left = member->snapshot.size - fsm->loaded;
    size_t size = left < member->setup.chunk_bytes ? left : member->setup.chunk_bytes;
    if (!bzs_member_check(member, "reading the Raft snapshot",
                          bzs_raft_snapshot_read(&member->snapshot, fsm->loaded, member->body, size)))
        return;
    fsm->loaded += size;
    fsm->is_loading = size < left;
    (void)check_data(member, "loading the Raft snapshot",
                     blitzdb_changes_apply(member->setup.db, member->body, size),
                     fsm->is_loading ? 0 : member->snapshot.metadata.position);
}

/**
 * Applies one entry. Returns false if it has to be tried again later, or if the member has failed. A barrier
 * (a new leader's no-op entry) discards a frame of changes that an earlier leader left unfinished.
 */
static bool apply(struct bzs_member *member, uint64_t index, struct bzs_raft_entry entry) {
    if (entry.kind == BZS_ENTRY_CONFIGURATION)
        return true;
    bool has_bytes = entry.kind != BZS_ENTRY_BARRIER;
    if (has_bytes && !bzs_member_read_entry(member, index, member->body))
        return false;
    blitzdb_status status =
        blitzdb_changes_apply(member->setup.db, has_bytes ? member->body : NULL, has_bytes ? entry.size : 0);
    if (status == BLITZDB_BUSY && bzs_member_is_elected(member))
        bzs_fsm_cancel_snapshot(member);
    return status != BLITZDB_BUSY && check_data(member, "applying changes", status, entry.position);
}

/**
 * Applies entries up to the commit index (thesis, section 3.5). The member's own entries are already in the
 * data, unless another leader has replaced them. Returns true if work remains.
 */
static bool apply_committed(struct bzs_member *member) {
    struct bzs_fsm *fsm = &member->fsm;
    for (uint64_t spent = 0; fsm->applied < member->commit_index; fsm->applied++) {
        struct bzs_raft_entry entry = bzs_member_entry(member, fsm->applied + 1);
        bool is_own = fsm->applied < fsm->own_last;
        if (spent >= (uint64_t)CHUNKS_AT_ONCE * member->setup.chunk_bytes)
            return true;
        if (is_own && entry.term != fsm->own_term) {
            drop_own_changes(member);
            return true;
        }
        if (!is_own && !apply(member, fsm->applied + 1, entry))
            return false;
        spent += is_own ? 0 : ENTRY_COST_BYTES + entry.size;
    }
    return false;
}

bool bzs_fsm_advance(struct bzs_member *member) {
    struct bzs_fsm *fsm = &member->fsm;
    struct bzs_raft_status *raft_status = member->setup.raft_status;
    if (fsm->is_loading) {
        if (member->pending.stage == BZS_PENDING_WRITING)
            return false; /* The canceled snapshot has to end first. */
        load_chunk(member);
        return true;
    }
    uint64_t before = fsm->applied;
    bool has_more = apply_committed(member);
    if (fsm->applied >= fsm->next_commit_index)
        fsm->current_ms = fsm->next_current_ms;
    if (bzs_member_leads(member) && fsm->applied > before)
        (void)check(
            member, "committing changes",
            blitzdb_consensus_commit(member->setup.db, bzs_member_entry(member, fsm->applied).position));
    if (raft_status->role == BZS_ROLE_NONE && !member->has_failed && fsm->current_ms != 0 &&
        fsm->applied >= fsm->own_last)
        begin_role_epoch(member, BZS_ROLE_FOLLOWER);
    return has_more;
}

bool bzs_fsm_is_ready(const struct bzs_member *member) {
    return !member->fsm.is_loading && member->commit_index - member->fsm.applied <= 4 * CHUNKS_AT_ONCE;
}
