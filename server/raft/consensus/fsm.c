#include "raft/consensus/fsm.h"

#include <assert.h>
#include <errno.h>

#include <blitzdb/consensus.h>

enum {
    READY_ENTRIES = 32,
    /*
     * A follower applies entries in batches. It starts a batch at most once per APPLY_INTERVAL_MS, unless
     * APPLY_ENTRIES entries or a whole chunk of bytes are waiting.
     */
    APPLY_INTERVAL_MS = 4,
    APPLY_ENTRIES = READY_ENTRIES / 2,
    UNAPPLIED_CHUNKS_MAX = 256,
};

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
    raft_status->follower_db = NULL;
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
    assert(!bzs_member_is_working(member, BZS_WORK_DATA));
    begin_role_epoch(member, BZS_ROLE_NONE);
    bzs_fsm_cancel_snapshot(member);
    member->view.reloads++;
    member->fsm =
        (struct bzs_fsm){.is_loading = true, .needs_clear = true, .applied = member->snapshot.metadata.index};
}

static void drop_own_changes(struct bzs_member *member) {
    bzs_member_say(member, false,
                   "reloading the data to discard uncommitted changes, which were never acknowledged");
    bzs_fsm_reload(member);
}

void bzs_fsm_step_down(struct bzs_member *member) {
    member->barrier = 0;
    member->has_stepped_down = true;
    member->fsm.has_proposal = false;
    if (!bzs_member_leads(member))
        return;
    begin_role_epoch(member, BZS_ROLE_NONE);
    bzs_member_say(member, false, "this member is no longer the leader");
}

/* ---- Collecting finished work ---- */

/**
 * Checks the status of work on the data. A failure ends the role epoch, so that no client reads partly
 * applied data.
 */
static bool check_data(struct bzs_member *member, const char *doing, blitzdb_status status) {
    if (status != BLITZDB_OK)
        begin_role_epoch(member, BZS_ROLE_NONE);
    return check(member, doing, status);
}

static void postpone_trim(struct bzs_member *member) {
    member->fsm.trim_ms = member->now_ms + member->setup.election_ms;
}

static void end_apply(struct bzs_member *member, const struct bzs_fsm_work *work) {
    member->fsm.applied += work->applied_count;
    if (bzs_member_entry(member, member->fsm.applied).kind == BZS_ENTRY_PART)
        postpone_trim(member);
    member->fsm.awaits_snapshot = work->status == BLITZDB_BUSY;
    if (bzs_member_check(member, "reading the Raft log", work->error) && work->status != BLITZDB_BUSY)
        (void)check_data(member, "applying changes", work->status);
}

static void end_load(struct bzs_member *member, const struct bzs_fsm_work *work) {
    if (!bzs_member_check(member, "reading the Raft snapshot", work->error) ||
        !check_data(member, "loading the Raft snapshot", work->status))
        return;
    postpone_trim(member);
    member->fsm.loaded += work->chunk.size;
    member->fsm.is_loading = member->fsm.loaded < member->snapshot.size;
}

static void end_lead(struct bzs_member *member, blitzdb_status status) {
    if (!check(member, "becoming the leader", status))
        return;
    member->is_db_leader = true;
    member->fsm.proposed = bzs_member_entry(member, member->fsm.applied).position;
    if (member->has_stepped_down) {
        /* The data may have changed while it was writable, for example by an expiry. */
        begin_role_epoch(member, BZS_ROLE_NONE);
        return;
    }
    member->fsm.own_term = raft_current_term(&member->raft);
    member->heartbeats = 0;
    member->next_heartbeat_ms = member->now_ms + 1;
    begin_role_epoch(member, BZS_ROLE_LEADER);
    bzs_member_say(member, false, "this member is the leader in term %llu", raft_current_term(&member->raft));
}

static void end_follow(struct bzs_member *member, blitzdb_status status) {
    member->is_db_leader = false;
    if (check(member, "stepping down", status) && !member->fsm.needs_clear &&
        blitzdb_log_position(member->setup.db) != member->fsm.proposed)
        drop_own_changes(member);
}

void bzs_fsm_collect(struct bzs_member *member) {
    const struct bzs_fsm_work *work = &member->fsm_work;
    if (!bzs_member_collect_work(member, BZS_WORK_DATA))
        return;
    switch (work->task) {
    case BZS_FSM_APPLY:
        end_apply(member, work);
        break;
    case BZS_FSM_LOAD:
        end_load(member, work);
        break;
    case BZS_FSM_CLEAR:
        member->fsm.needs_clear = !check(member, "clearing the database", work->status);
        member->fsm.is_loading = member->snapshot.size > 0;
        break;
    case BZS_FSM_LEAD:
        end_lead(member, work->status);
        break;
    case BZS_FSM_FOLLOW:
        end_follow(member, work->status);
        break;
    case BZS_FSM_ALLOW_PARTIAL_WRITES:
    case BZS_FSM_FORBID_PARTIAL_WRITES:
        if (check(member, "choosing the format of the log", work->status))
            member->allows_partial_writes = work->task == BZS_FSM_ALLOW_PARTIAL_WRITES;
        break;
    case BZS_FSM_PROPOSE:
        member->fsm.has_proposal = !member->has_stepped_down;
        if (work->chunk.size > 0)
            postpone_trim(member);
        break;
    case BZS_FSM_TRIM:
        (void)check(member, "freeing a buffer", work->status);
        break;
    }
}

/* ---- Beginning work ---- */

static void begin_work(struct bzs_member *member, enum bzs_fsm_task task) {
    struct bzs_fsm_work *work = &member->fsm_work;
    work->task = task;
    work->applied_count = 0;
    work->error = 0;
    work->status = BLITZDB_OK;
    member->has_stepped_down = false;
    bzs_member_begin_work(member, BZS_WORK_DATA);
}

/**
 * Starts allowing or forbidding format 7 (upgrade.h) in the database, if the database does not have the
 * wanted setting. Returns true if it has started that work.
 */
static bool change_format(struct bzs_member *member) {
    if (member->allows_partial_writes == member->wants_partial_writes)
        return false;
    member->allows_partial_writes = true; /* The database may log either format until the work has ended. */
    begin_work(member,
               member->wants_partial_writes ? BZS_FSM_ALLOW_PARTIAL_WRITES : BZS_FSM_FORBID_PARTIAL_WRITES);
    return true;
}

void bzs_fsm_lead(struct bzs_member *member) {
    assert(bzs_member_is_elected(member));
    assert(!bzs_member_leads(member));
    assert(!member->fsm.is_loading);
    if (!bzs_member_is_working(member, BZS_WORK_DATA) && !member->is_db_leader && !change_format(member))
        begin_work(member, BZS_FSM_LEAD);
}

void bzs_fsm_copy_proposal(struct bzs_member *member) {
    if (bzs_member_size_chunk(member, &member->fsm_work.chunk, UINT64_MAX))
        begin_work(member, BZS_FSM_PROPOSE);
}

void bzs_fsm_trim_if_due(struct bzs_member *member) {
    struct bzs_fsm *fsm = &member->fsm;
    if (fsm->trim_ms == 0 || member->now_ms < fsm->trim_ms ||
        bzs_member_is_inside_frame(member, fsm->applied))
        return;
    fsm->trim_ms = 0;
    if (bzs_member_leads(member))
        bzs_fsm_copy_proposal(member);
    else
        begin_work(member, BZS_FSM_TRIM);
}

static bool is_writing_snapshot(const struct bzs_member *member) {
    return member->pending.stage == BZS_PENDING_WRITING;
}

static void begin_load(struct bzs_member *member) {
    struct bzs_fsm_work *work = &member->fsm_work;
    assert(member->fsm.loaded < member->snapshot.size);
    if (is_writing_snapshot(member))
        return; /* The canceled snapshot has to end first. */
    work->offset = member->fsm.loaded;
    if (bzs_member_size_chunk(member, &work->chunk, member->snapshot.size - work->offset))
        begin_work(member, BZS_FSM_LOAD);
}

/**
 * Marks committed entries as applied if they need no work: configurations, and the member's own entries,
 * which it wrote as the leader and which are already in its data. Returns false if another leader has
 * replaced one of the member's own entries.
 */
static bool pass_own_entries(struct bzs_member *member) {
    struct bzs_fsm *fsm = &member->fsm;
    for (; fsm->applied < member->commit_index; fsm->applied++) {
        struct bzs_raft_entry entry = bzs_member_entry(member, fsm->applied + 1);
        bool is_own = fsm->applied < fsm->own_last;
        if (is_own && entry.term != fsm->own_term)
            return false;
        if (!is_own && entry.kind != BZS_ENTRY_CONFIGURATION)
            break;
    }
    return true;
}

/** Begins to apply entries up to the commit index (thesis, section 3.5). Returns when to try again. */
static int64_t begin_apply(struct bzs_member *member) {
    struct bzs_fsm *fsm = &member->fsm;
    bool is_elected = bzs_member_is_elected(member);
    if (fsm->awaits_snapshot && is_writing_snapshot(member)) {
        if (is_elected)
            bzs_fsm_cancel_snapshot(member);
        return INT64_MAX;
    }
    if (member->now_ms < fsm->next_apply_ms && !is_elected &&
        member->commit_index - fsm->applied < APPLY_ENTRIES &&
        bzs_member_bytes_between(member, fsm->applied, member->commit_index) < member->setup.chunk_bytes)
        return fsm->next_apply_ms;
    fsm->next_apply_ms = member->now_ms + APPLY_INTERVAL_MS;
    if (bzs_member_check(member, "reading the Raft log",
                         bzs_raft_log_range_select(&member->fsm_work.entries, member->log, fsm->applied + 1,
                                                   member->commit_index, member->setup.chunk_bytes)))
        begin_work(member, BZS_FSM_APPLY);
    return INT64_MAX;
}

static void advance_as_leader(struct bzs_member *member) {
    uint64_t before = member->fsm.applied;
    (void)pass_own_entries(member);
    if (member->fsm.applied > before)
        (void)check(member, "committing changes",
                    blitzdb_consensus_commit(member->setup.db,
                                             bzs_member_entry(member, member->fsm.applied).position));
    if (!bzs_member_is_working(member, BZS_WORK_DATA) && !member->fsm.has_proposal)
        (void)change_format(member);
}

static int64_t advance_as_follower(struct bzs_member *member) {
    struct bzs_fsm *fsm = &member->fsm;
    if (fsm->applied >= fsm->next_commit_index)
        fsm->current_ms = fsm->next_current_ms;
    if (member->setup.raft_status->role == BZS_ROLE_NONE && fsm->current_ms != 0 &&
        fsm->applied >= fsm->own_last)
        begin_role_epoch(member, BZS_ROLE_FOLLOWER);
    if (fsm->applied < member->commit_index)
        return begin_apply(member);
    bzs_fsm_trim_if_due(member);
    return INT64_MAX;
}

int64_t bzs_fsm_advance(struct bzs_member *member) {
    const struct bzs_fsm *fsm = &member->fsm;
    if (bzs_member_leads(member)) {
        advance_as_leader(member);
        return INT64_MAX;
    }
    if (bzs_member_is_working(member, BZS_WORK_DATA))
        return INT64_MAX;
    if (!member->is_db_leader && !fsm->is_loading && !pass_own_entries(member))
        drop_own_changes(member);
    if (member->is_db_leader)
        begin_work(member, BZS_FSM_FOLLOW);
    else if (fsm->needs_clear)
        begin_work(member, BZS_FSM_CLEAR);
    else if (fsm->is_loading)
        begin_load(member);
    else if (!change_format(member))
        return advance_as_follower(member);
    return INT64_MAX;
}

bool bzs_fsm_is_ready(const struct bzs_member *member) {
    return !member->fsm.is_loading && member->commit_index - member->fsm.applied <= READY_ENTRIES;
}

bool bzs_fsm_is_syncing(const struct bzs_member *member) {
    const bool is_far_behind = member->leaders_commit_index > member->fsm.applied + READY_ENTRIES;
    return member->view.is_loading || (member->setup.raft_status->role == BZS_ROLE_NONE && is_far_behind);
}

bool bzs_fsm_is_overloaded(const struct bzs_member *member) {
    /* The entries that are being applied do not count, so that one huge change does not stop replication. */
    bool is_applying = bzs_member_is_working(member, BZS_WORK_DATA) && member->fsm_work.task == BZS_FSM_APPLY;
    uint64_t taken = member->fsm.applied + (is_applying ? member->fsm_work.entries.count : 0);
    return taken < member->commit_index && bzs_member_bytes_between(member, taken, member->commit_index) >
                                               (uint64_t)UNAPPLIED_CHUNKS_MAX * member->setup.chunk_bytes;
}
