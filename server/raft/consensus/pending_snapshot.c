#include "raft/consensus/pending_snapshot.h"

#include <assert.h>
#include <errno.h>

#include <blitzdb/consensus.h>
#include <blitzdb/stats.h>

#include "raft/consensus/fsm.h"
#include "raft/consensus/raft_step.h"

enum {
    ENTRY_BYTES = 64, /* The approximate overhead of one entry in the log. */
    RETRY_HEARTBEATS = 10 * BZS_ELECTION_HEARTBEATS,
    /* How long to wait for a member that fetches a snapshot or catches up. */
    CATCH_UP_HEARTBEATS = 4 * BZS_ELECTION_HEARTBEATS,
    RESEND_HEARTBEATS = 3,
};

/* ---- On the second thread ---- */

static int append_snapshot_bytes(void *user, const void *bytes, size_t size) {
    struct bzs_pending_snapshot *pending = user;
    pending->error =
        pending->is_canceled ? ECANCELED : bzs_raft_snapshot_append(&pending->snapshot, bytes, size);
    return pending->error;
}

static void write_snapshot(struct bzs_pending_snapshot *pending, const struct bzs_member_setup *setup) {
    pending->error = bzs_raft_snapshot_begin(&pending->snapshot, setup->env, setup->dir);
    if (pending->error != 0)
        return;
    blitzdb_status status =
        blitzdb_consensus_snapshot(setup->db, append_snapshot_bytes, pending, &pending->begin, &pending->end);
    if (status != BLITZDB_OK && pending->error == 0)
        pending->error = status == BLITZDB_NO_MEMORY ? ENOMEM : ECANCELED;
}

void bzs_pending_snapshot_work(struct bzs_member *member) {
    assert(member->pending.is_working);
    if (member->pending.stage == BZS_PENDING_WRITING)
        write_snapshot(&member->pending, &member->setup);
    else
        bzs_raft_snapshot_close(&member->pending.snapshot);
    member->pending.is_working = false;
}

static void begin_work(struct bzs_member *member, enum bzs_pending_snapshot_stage stage) {
    assert(!member->pending.is_working);
    assert(stage == BZS_PENDING_WRITING || stage == BZS_PENDING_CLOSING);
    member->pending.stage = stage;
    member->pending.is_working = true;
    member->setup.host->begin_work(member->setup.user);
}

/* ---- Publishing or discarding the pending snapshot ---- */

static void postpone(struct bzs_member *member, int heartbeats) {
    member->next_snapshot_ms = member->now_ms + heartbeats * bzs_member_heartbeat_ms(member);
}

/** Returns true if `error` is 0. Otherwise it discards the pending snapshot and postpones the next one. */
static bool check_or_discard(struct bzs_member *member, int error) {
    if (error == 0)
        return true;
    if (error != ECANCELED) {
        bzs_member_say(member, true, "cannot write a Raft snapshot in %s: %s", member->setup.dir,
                       strerror(error));
        member->view.has_failed_to_save = true;
        member->wants_snapshot = false;
    }
    postpone(member, error == ECANCELED ? 1 : RETRY_HEARTBEATS);
    if (member->pending.snapshot.file != NULL)
        bzs_raft_snapshot_discard(&member->pending.snapshot);
    begin_work(member, BZS_PENDING_CLOSING);
    return false;
}

static void note_saved(struct bzs_member *member) {
    const blitzdb_env *env = member->setup.env;
    member->wants_snapshot = false;
    member->view.has_failed_to_save = false;
    member->view.snapshots++;
    member->view.snapshot_writes = member->pending.writes;
    member->view.snapshot_unix_ms = env->now_ms(env->user);
}

static bool publish(struct bzs_member *member) {
    struct bzs_raft_snapshot old = member->snapshot, *pending = &member->pending.snapshot;
    if (!check_or_discard(member, bzs_raft_snapshot_seal(pending)) ||
        !bzs_member_check(member, "replacing the Raft snapshot", bzs_raft_snapshot_publish(pending)))
        return false;
    member->snapshot = *pending;
    *pending = old;
    note_saved(member);
    begin_work(member, BZS_PENDING_CLOSING);
    return true;
}

/* ---- Writing a snapshot of the member's own data ---- */

static uint64_t bytes_between(const struct bzs_member *member, uint64_t first, uint64_t last) {
    return bzs_member_entry(member, last).position - bzs_member_entry(member, first).position +
           (last - first) * ENTRY_BYTES;
}

/**
 * Returns how many entries up to `index` stay in the log after the snapshot. With these entries, a member
 * that is briefly away or is catching up needs no InstallSnapshot.
 */
static unsigned trailing(struct bzs_member *member, uint64_t index) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    uint64_t oldest = member->snapshot.metadata.index, first = index;
    while (first > oldest && bytes_between(member, first, index) < member->setup.log_bytes / 4)
        first--;
    for (unsigned i = 0; i < members->n && bzs_member_is_elected(member); i++) {
        uint64_t id = members->servers[i].id, match = bzs_member_match_index(member, id);
        if (match >= oldest && match < first &&
            bzs_member_is_within(member, bzs_member_peer(member, id)->heard_ms, CATCH_UP_HEARTBEATS))
            first = match;
    }
    return (unsigned)(index - first + 1);
}

/** Fills in the index and term of the last included entry, and the latest configuration up to that entry. */
static bool fill_metadata(struct bzs_member *member, uint64_t index) {
    struct bzs_raft_snapshot_metadata *metadata = &member->pending.snapshot.metadata;
    *metadata = member->snapshot.metadata;
    metadata->index = index;
    metadata->term = bzs_member_entry(member, index).term;
    metadata->position = bzs_member_entry(member, index).position;
    while (index > member->snapshot.metadata.index &&
           bzs_member_entry(member, index).kind != BZS_ENTRY_CONFIGURATION)
        index--;
    if (index == member->snapshot.metadata.index)
        return true;
    metadata->configuration_index = index;
    metadata->configuration_size = bzs_member_entry(member, index).size;
    return bzs_member_read_entry(member, index, metadata->members);
}

static void finish(struct bzs_member *member) {
    assert(member->pending.index <= member->fsm.applied);
    uint64_t index = member->pending.index;
    struct raft_event event = {.type = RAFT_SNAPSHOT, .snapshot.trailing = trailing(member, index)};
    if (fill_metadata(member, index) && publish(member) &&
        bzs_raft_describe_snapshot(member, &event.snapshot.metadata))
        (void)bzs_raft_step(member, &event, NULL);
}

/** Returns the last index up to `index` whose entry is not a configuration change. */
static uint64_t skip_configurations(const struct bzs_member *member, uint64_t index) {
    while (index > member->snapshot.metadata.index &&
           bzs_member_entry(member, index).kind == BZS_ENTRY_CONFIGURATION)
        index--;
    return index;
}

static bool is_inside_frame(const struct bzs_member *member, uint64_t index) {
    return bzs_member_entry(member, skip_configurations(member, index)).kind == BZS_ENTRY_PART;
}

static bool add_entry(struct bzs_member *member, uint64_t index) {
    struct bzs_raft_entry entry = bzs_member_entry(member, index);
    if (entry.kind == BZS_ENTRY_CONFIGURATION ||
        bzs_member_entry(member, index - 1).position < member->pending.begin)
        return true;
    if (entry.kind == BZS_ENTRY_BARRIER)
        return check_or_discard(member, is_inside_frame(member, index - 1) ? ECANCELED : 0);
    return bzs_member_read_entry(member, index, member->body) &&
           check_or_discard(member,
                            bzs_raft_snapshot_append(&member->pending.snapshot, member->body, entry.size));
}

/**
 * Appends the entries that were made while the snapshot was written. Writers are not stopped for a snapshot,
 * and there is no copy-on-write as in the thesis (section 5.1.1). A leader's snapshot may also contain
 * uncommitted changes, so it is published only when those changes are committed. Returns true if work
 * remains.
 */
static bool complete(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    for (uint64_t first = pending->index; bzs_member_entry(member, pending->index).position < pending->end;) {
        if (bytes_between(member, first, pending->index) >= member->setup.chunk_bytes)
            return true;
        if (pending->index == member->fsm.applied || !add_entry(member, ++pending->index))
            return false;
    }
    if (member->now_ms >= member->next_snapshot_ms)
        finish(member);
    return false;
}

/**
 * Starts a snapshot on request, or when the log has outgrown its limit and the last snapshot (thesis, section
 * 5.1.2).
 */
static void begin_if_due(struct bzs_member *member) {
    uint64_t index = member->fsm.applied, bytes = member->view.log_bytes;
    bool is_due =
        member->wants_snapshot || (bytes >= member->setup.log_bytes && bytes >= member->snapshot.size);
    if (!is_due || member->now_ms < member->pending.install_until_ms ||
        member->now_ms < member->next_snapshot_ms || member->setup.raft_status->role == BZS_ROLE_NONE)
        return;
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    if (blitzdb_stats(member->setup.db, &stats) == BLITZDB_OK)
        member->pending.writes = stats.writes;
    while (is_inside_frame(member, index))
        index--;
    if (bzs_member_entry(member, index).position > member->snapshot.metadata.position) {
        member->pending.index = index;
        member->pending.is_canceled = false;
        begin_work(member, BZS_PENDING_WRITING);
    } else if (member->wants_snapshot) {
        note_saved(member);
    }
}

bool bzs_pending_snapshot_advance(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    member->view.log_bytes = bytes_between(member, member->snapshot.metadata.index, member->commit_index);
    if (pending->is_working)
        return false;
    if (pending->stage == BZS_PENDING_NONE || pending->stage == BZS_PENDING_CLOSING) {
        pending->stage = BZS_PENDING_NONE;
        begin_if_due(member);
        return false;
    }
    if (pending->stage == BZS_PENDING_FETCHING) {
        (void)check_or_discard(
            member, bzs_member_is_within(member, pending->requested_ms, CATCH_UP_HEARTBEATS) ? 0 : ECANCELED);
        return false;
    }
    pending->stage = BZS_PENDING_COMPLETING;
    return check_or_discard(member, pending->is_canceled ? ECANCELED : pending->error) && complete(member);
}

/* ---- InstallSnapshot: fetching the leader's snapshot ---- */

static void request_chunk(struct bzs_member *member, const struct bzs_raft_message *leader) {
    member->pending.requested_ms = member->now_ms;
    bzs_member_send(member, leader->address,
                    (struct bzs_raft_message){.kind = BZS_RAFT_FETCH_CHUNK,
                                              .to = leader->from,
                                              .index = leader->index,
                                              .offset = member->pending.snapshot.size});
}

static bool is_fetching_from(const struct bzs_pending_snapshot *pending,
                             const struct bzs_raft_message *message) {
    return pending->stage == BZS_PENDING_FETCHING && pending->install.from == message->from &&
           pending->install.index == message->index;
}

static void begin_fetch(struct bzs_member *member, const struct bzs_raft_message *install) {
    struct bzs_pending_snapshot *pending = &member->pending;
    if (!check_or_discard(member,
                          bzs_raft_snapshot_begin(&pending->snapshot, member->setup.env, member->setup.dir)))
        return;
    bzs_member_say(member, false, "fetching a Raft snapshot of %.1f MiB from %s",
                   (double)install->size / (1 << 20), install->address);
    pending->stage = BZS_PENDING_FETCHING;
    pending->install = *install;
    pending->snapshot.metadata = (struct bzs_raft_snapshot_metadata){install->index,
                                                                     install->index_term,
                                                                     install->position,
                                                                     install->configuration_index,
                                                                     (uint32_t)install->body.size,
                                                                     {0}};
    memcpy(pending->snapshot.metadata.members, install->body.data, install->body.size);
    request_chunk(member, install);
}

void bzs_pending_snapshot_receive_install(struct bzs_member *member, const struct bzs_raft_message *install) {
    struct bzs_pending_snapshot *pending = &member->pending;
    pending->install_until_ms = member->now_ms + member->setup.election_ms;
    if (is_fetching_from(pending, install)) {
        if (!bzs_member_is_within(member, pending->requested_ms, RESEND_HEARTBEATS))
            request_chunk(member, install);
    } else if (pending->stage == BZS_PENDING_FETCHING) {
        (void)check_or_discard(member, ECANCELED);
    } else if (pending->stage != BZS_PENDING_NONE) {
        bzs_fsm_cancel_snapshot(member);
    } else if (member->now_ms >= member->next_snapshot_ms) {
        begin_fetch(member, install);
    }
}

/**
 * Installs the fetched snapshot: discards the log, reloads the data, and only then passes InstallSnapshot to
 * libraft.
 */
static void install_snapshot(struct bzs_member *member, const struct bzs_raft_message *leader) {
    const struct bzs_raft_snapshot_metadata *metadata = &member->snapshot.metadata;
    struct raft_message rpc = {.type = RAFT_INSTALL_SNAPSHOT,
                               .server_id = leader->from,
                               .server_address = leader->address,
                               .install_snapshot = {.term = leader->term,
                                                    .last_index = metadata->index,
                                                    .last_term = metadata->term}};
    struct raft_event done = {.type = RAFT_PERSISTED_SNAPSHOT, .persisted_snapshot.last = true};
    bzs_raft_log_reset(member->log, metadata->index + 1);
    bzs_fsm_reload(member);
    if (bzs_raft_step(member, &(struct raft_event){.type = RAFT_RECEIVE, .receive = {&rpc}}, NULL) &&
        bzs_raft_describe_snapshot(member, &done.persisted_snapshot.metadata))
        (void)bzs_raft_step(member, &done, NULL);
}

void bzs_pending_snapshot_receive_chunk(struct bzs_member *member, const struct bzs_raft_message *chunk) {
    struct bzs_pending_snapshot *pending = &member->pending;
    if (!is_fetching_from(pending, chunk) || chunk->offset != pending->snapshot.size)
        return;
    bool is_needed = chunk->index > member->commit_index &&
                     bzs_member_entry(member, chunk->index).term != pending->install.index_term;
    if (!check_or_discard(member, is_needed ? bzs_raft_snapshot_append(&pending->snapshot, chunk->body.data,
                                                                       chunk->body.size)
                                            : ECANCELED))
        return;
    if (pending->snapshot.size < pending->install.size)
        request_chunk(member, chunk);
    else if (check_or_discard(member,
                              pending->snapshot.checksum == pending->install.checksum ? 0 : EBADMSG) &&
             publish(member))
        install_snapshot(member, chunk);
}

void bzs_pending_snapshot_send_chunk(struct bzs_member *member, const struct bzs_raft_message *fetch) {
    if (fetch->index != member->snapshot.metadata.index || fetch->offset >= member->snapshot.size)
        return;
    uint64_t left = member->snapshot.size - fetch->offset;
    struct bzs_raft_message chunk = {.kind = BZS_RAFT_SNAPSHOT_CHUNK,
                                     .to = fetch->from,
                                     .index = fetch->index,
                                     .offset = fetch->offset,
                                     .body.size =
                                         left < member->setup.chunk_bytes ? left : member->setup.chunk_bytes};
    postpone(member, CATCH_UP_HEARTBEATS); /* A new snapshot would force the follower to start again. */
    if (bzs_member_check(
            member, "reading the Raft snapshot",
            bzs_raft_snapshot_read(&member->snapshot, chunk.offset, member->body, chunk.body.size)))
        bzs_member_send(member, fetch->address, chunk);
}
