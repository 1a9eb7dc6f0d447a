#include "raft/consensus/pending_snapshot.h"

#include <assert.h>
#include <errno.h>

#include "raft/consensus/fsm.h"
#include "raft/consensus/raft_step.h"
#include "raft/consensus/replicate.h"

enum { RETRY_HEARTBEATS = 10 * BZS_ELECTION_HEARTBEATS };

/* ---- Publishing or discarding the pending snapshot ---- */

void bzs_pending_snapshot_begin_work(struct bzs_member *member, enum bzs_pending_snapshot_stage stage) {
    member->pending.stage = stage;
    member->pending.error = 0;
    member->pending.is_error_fatal = false;
    bzs_member_begin_work(member, BZS_WORK_SNAPSHOT);
}

static void postpone(struct bzs_member *member, int heartbeats) {
    member->next_snapshot_ms = member->now_ms + heartbeats * bzs_member_heartbeat_ms(member);
}

static void note_not_saved(struct bzs_member *member, int error) {
    bzs_member_say(member, true, "cannot write a Raft snapshot in %s: %s", member->setup.dir,
                   strerror(error));
    member->view.has_failed_to_save = true;
    member->wants_snapshot = false;
}

int bzs_pending_snapshot_error(const struct bzs_member *member) {
    const struct bzs_pending_snapshot *pending = &member->pending;
    if (pending->is_canceled)
        return ECANCELED;
    return pending->error == 0 && member->view.lacks_space ? ENOSPC : pending->error;
}

bool bzs_pending_snapshot_check(struct bzs_member *member, int error) {
    if (error == 0)
        return true;
    if (member->pending.is_error_fatal)
        return bzs_member_check(member,
                                member->pending.stage == BZS_PENDING_PUBLISHING
                                    ? "replacing the Raft snapshot"
                                    : "reading the Raft log",
                                member->pending.error);
    if (error != ECANCELED)
        note_not_saved(member, error);
    postpone(member, error == ECANCELED ? 1 : RETRY_HEARTBEATS);
    bzs_pending_snapshot_begin_work(member, BZS_PENDING_DISCARDING);
    return false;
}

static void note_saved(struct bzs_member *member) {
    const blitzdb_env *env = member->setup.env;
    member->wants_snapshot = false;
    member->view.has_failed_to_save = false;
    member->view.snapshots++;
    member->view.snapshot_writes = member->pending.writes;
    member->view.snapshot_unix_ms = env->now_ms(env->user);
    member->view.snapshot_took_ms = member->now_ms - member->pending.begin_ms;
}

bool bzs_pending_snapshot_adopt(struct bzs_member *member) {
    struct bzs_raft_snapshot old = member->snapshot, *pending = &member->pending.snapshot;
    /* ::BZS_WORK_DATA and ::BZS_WORK_READ may be reading the old snapshot file, so they must end first. */
    if (!bzs_pending_snapshot_check(member, member->pending.error) ||
        bzs_member_is_working(member, BZS_WORK_DATA) || bzs_member_is_working(member, BZS_WORK_READ))
        return false;
    member->snapshot = *pending;
    *pending = old;
    note_saved(member);
    bzs_pending_snapshot_begin_work(member, BZS_PENDING_CLOSING);
    return true;
}

/* ---- Writing a snapshot of the member's own data ---- */

/**
 * Returns how many entries up to `index` stay in the log after the snapshot. With these entries, a member
 * that is briefly away or is catching up needs no InstallSnapshot.
 */
static unsigned trailing(struct bzs_member *member, uint64_t index) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    uint64_t oldest = member->snapshot.metadata.index, first = index;
    while (first > oldest && bzs_member_bytes_between(member, first, index) < member->setup.log_bytes / 4)
        first--;
    for (unsigned i = 0; i < members->n && bzs_member_is_elected(member); i++) {
        uint64_t id = members->servers[i].id, match = bzs_member_match_index(member, id);
        if (match >= oldest && match < first &&
            bzs_member_is_within(member, bzs_member_peer(member, id)->heard_ms, BZS_CATCH_UP_HEARTBEATS))
            first = match;
    }
    return (unsigned)(index - first + 1);
}

/** Fills in the index and term of the last included entry, and the latest configuration up to that entry. */
static void fill_metadata(struct bzs_member *member, uint64_t index) {
    struct bzs_raft_snapshot_metadata *metadata = &member->pending.snapshot.metadata;
    *metadata = member->snapshot.metadata;
    metadata->index = index;
    metadata->term = bzs_member_entry(member, index).term;
    metadata->position = bzs_member_entry(member, index).position;
    while (index > member->snapshot.metadata.index &&
           bzs_member_entry(member, index).kind != BZS_ENTRY_CONFIGURATION)
        index--;
    if (index == member->snapshot.metadata.index)
        return;
    metadata->configuration_index = index;
    metadata->configuration_size = bzs_member_entry(member, index).size;
    assert(metadata->configuration_size <= sizeof(metadata->members));
    memcpy(metadata->members, bzs_raft_log_peek(member->log, index), metadata->configuration_size);
}

static void finish(struct bzs_member *member) {
    uint64_t index = member->pending.index;
    struct raft_event event = {.type = RAFT_SNAPSHOT, .snapshot.trailing = trailing(member, index)};
    if (!bzs_pending_snapshot_adopt(member))
        return;
    /* A reload from the old snapshot has begun meanwhile, and must restart from the new one. */
    if (member->fsm.applied < index)
        bzs_fsm_reload(member);
    if (bzs_raft_describe_snapshot(member, &event.snapshot.metadata))
        (void)bzs_raft_step(member, &event, NULL);
}

/**
 * Begins to append the next applied entries to the snapshot file, up to the position `pending->end` at which
 * the writing of the data ended.
 */
static void add_entries(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    uint64_t first = pending->index + 1, last = first;
    while (last < member->fsm.applied && bzs_member_entry(member, last).position < pending->end &&
           bzs_member_bytes_between(member, first, last) < member->setup.chunk_bytes)
        last++;
    if (!bzs_member_check(member, "reading the Raft log",
                          bzs_raft_log_range_select(&pending->entries, member->log, first, last,
                                                    member->setup.chunk_bytes)))
        return;
    pending->index += pending->entries.count;
    for (uint64_t index = first; index <= pending->index; index++)
        if (bzs_member_entry(member, index).kind == BZS_ENTRY_BARRIER &&
            bzs_member_is_inside_frame(member, index - 1) && !bzs_pending_snapshot_check(member, ECANCELED))
            return;
    bzs_pending_snapshot_begin_work(member, BZS_PENDING_COMPLETING);
}

/**
 * Appends the entries that were made while the snapshot was written. Writers are not stopped for a snapshot,
 * and there is no copy-on-write as in the thesis (section 5.1.1). A leader's snapshot may also contain
 * uncommitted changes, so it is published only when those changes are committed. The snapshot must not be
 * ahead of the synced log and hard state either.
 */
static void complete(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    while (pending->index < member->fsm.applied &&
           bzs_member_entry(member, pending->index).position < pending->begin)
        pending->index++;
    if (bzs_member_entry(member, pending->index).position < pending->end) {
        if (pending->index < member->fsm.applied)
            add_entries(member);
    } else if (member->now_ms >= member->next_snapshot_ms &&
               pending->index <= bzs_libraft_last_stored(&member->raft) &&
               bzs_raft_log_is_hard_state_synced(member->log) &&
               !bzs_member_is_working(member, BZS_WORK_DATA)) {
        /*
         * A database that fails to apply an entry empties itself, and the member learns that only when the
         * work ends. So the snapshot is not published while ::BZS_WORK_DATA runs, because it might have been
         * written from an emptied database.
         */
        fill_metadata(member, pending->index);
        bzs_pending_snapshot_begin_work(member, BZS_PENDING_PUBLISHING);
    }
}

/**
 * Starts a snapshot on request, or when the log has outgrown its limit and the last snapshot (thesis, section
 * 5.1.2).
 */
static void begin_if_due(struct bzs_member *member) {
    uint64_t index = member->fsm.applied;
    uint64_t bytes = bzs_member_bytes_between(member, member->snapshot.metadata.index, member->commit_index);
    bool is_due =
        member->wants_snapshot || (bytes >= member->setup.log_bytes && bytes >= member->snapshot.size);
    if (!is_due || member->now_ms < member->pending.install_until_ms ||
        member->now_ms < member->next_snapshot_ms || member->setup.raft_status->role == BZS_ROLE_NONE)
        return;
    while (bzs_member_is_inside_frame(member, index))
        index--;
    bool has_changed = bzs_member_entry(member, index).position > member->snapshot.metadata.position;
    if (!has_changed && !member->wants_snapshot)
        return;
    member->pending.index = index;
    member->pending.is_canceled = false;
    member->pending.is_fetched = false;
    member->pending.begin_ms = member->now_ms;
    bzs_pending_snapshot_begin_work(member, has_changed ? BZS_PENDING_WRITING : BZS_PENDING_COUNTING);
}

void bzs_pending_snapshot_advance(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    (void)bzs_member_collect_work(member, BZS_WORK_SNAPSHOT);
    if (bzs_member_is_working(member, BZS_WORK_SNAPSHOT))
        return;
    if (pending->stage == BZS_PENDING_PUBLISHING) {
        finish(member);
    } else if (pending->stage == BZS_PENDING_WRITING || pending->stage == BZS_PENDING_COMPLETING) {
        pending->stage = BZS_PENDING_COMPLETING;
        if (bzs_pending_snapshot_check(member, bzs_pending_snapshot_error(member)))
            complete(member);
    } else {
        if (pending->stage == BZS_PENDING_COUNTING)
            note_saved(member);
        pending->stage = BZS_PENDING_NONE;
        if (!member->view.lacks_space)
            begin_if_due(member);
        else if (member->wants_snapshot)
            note_not_saved(member, ENOSPC);
    }
}

void bzs_pending_snapshot_send_chunk(struct bzs_member *member, const struct bzs_raft_message *fetch) {
    if (bzs_replicate_request_chunk(member, fetch))
        postpone(member,
                 BZS_CATCH_UP_HEARTBEATS); /* A new snapshot would force the follower to start again. */
}
