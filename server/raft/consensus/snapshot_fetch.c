#include "raft/consensus/snapshot_fetch.h"

#include <assert.h>
#include <errno.h>

#include "raft/consensus/fsm.h"
#include "raft/consensus/pending_snapshot.h"
#include "raft/consensus/raft_step.h"

enum {
    WINDOW_CHUNKS = 8, /* At most this many chunks are in flight or wait for the disk. */
    /*
     * A fetch is abandoned after this time without progress. The time is long, because a new fetch starts
     * from the beginning.
     */
    ABANDON_HEARTBEATS = 60 * BZS_ELECTION_HEARTBEATS,
};

static bool is_fetching_from(const struct bzs_pending_snapshot *pending,
                             const struct bzs_raft_message *message) {
    return pending->stage == BZS_PENDING_FETCHING && pending->install.from == message->from &&
           pending->install.index == message->index;
}

/** Returns true if the snapshot has entries that the log lacks. */
static bool is_needed(const struct bzs_member *member, const struct bzs_raft_message *install) {
    return install->index > member->commit_index &&
           bzs_member_entry(member, install->index).term != install->index_term;
}

/**
 * Requests chunks until the window is full. The last requests are for offsets beyond the end of the snapshot.
 * They show the leader that the fetch still makes progress, so that the leader keeps its snapshot and
 * continues its pings.
 */
static void request_chunks(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    const uint64_t chunk_bytes = member->setup.chunk_bytes;
    /* A 0.1.1 leader sends no pings, and a full window of chunks would delay its heartbeats. */
    const unsigned chunks = (pending->install.flags & BZS_RAFT_UPGRADED) != 0 ? WINDOW_CHUNKS : 1;
    const uint64_t window_end = pending->received_end - pending->received.size + chunks * chunk_bytes;
    for (; pending->requested_end < window_end; pending->requested_end += chunk_bytes) {
        pending->progress_ms = member->now_ms;
        bzs_member_send(member, pending->sender_address,
                        (struct bzs_raft_message){.kind = BZS_RAFT_FETCH_CHUNK,
                                                  .to = pending->install.from,
                                                  .index = pending->install.index,
                                                  .offset = pending->requested_end});
    }
}

static void begin_fetch(struct bzs_member *member, const struct bzs_raft_message *install) {
    struct bzs_pending_snapshot *pending = &member->pending;
    bzs_member_say(member, false, "fetching a Raft snapshot of %.1f MiB from %s",
                   (double)install->size / (1 << 20), install->address);
    pending->is_fetched = true;
    pending->begin_ms = member->now_ms;
    pending->is_canceled = false;
    pending->install = *install;
    pending->requested_end = pending->received_end = pending->received.size = 0;
    snprintf(pending->sender_address, sizeof(pending->sender_address), "%s", install->address);
    pending->snapshot.metadata = (struct bzs_raft_snapshot_metadata){install->index,
                                                                     install->index_term,
                                                                     install->position,
                                                                     install->configuration_index,
                                                                     (uint32_t)install->body.size,
                                                                     {0}};
    memcpy(pending->snapshot.metadata.members, install->body.data, install->body.size);
    bzs_pending_snapshot_begin_work(member, BZS_PENDING_FETCHING);
}

void bzs_snapshot_fetch_receive_install(struct bzs_member *member, const struct bzs_raft_message *install) {
    struct bzs_pending_snapshot *pending = &member->pending;
    pending->install_until_ms = member->now_ms + member->setup.election_ms;
    if (is_fetching_from(pending, install)) {
        /* InstallSnapshot cannot overtake the chunks. If they are overdue, they must be requested again. */
        if (!bzs_member_is_within(member, pending->progress_ms, BZS_ELECTION_HEARTBEATS))
            pending->requested_end = pending->received_end;
    } else if (pending->stage != BZS_PENDING_NONE) {
        bzs_fsm_cancel_snapshot(member);
    } else if (member->now_ms >= member->next_snapshot_ms && is_needed(member, install)) {
        begin_fetch(member, install);
    }
}

void bzs_snapshot_fetch_receive_chunk(struct bzs_member *member, const struct bzs_raft_message *chunk) {
    struct bzs_pending_snapshot *pending = &member->pending;
    if (!is_fetching_from(pending, chunk))
        return;
    pending->progress_ms = member->now_ms;
    /* If memory runs out, the chunk counts as lost, and is requested again. */
    if (chunk->offset == pending->received_end && chunk->offset < pending->requested_end &&
        chunk->body.size > 0 &&
        bzs_fifo_push(member->setup.env, &pending->received, chunk->body.data, chunk->body.size) == 0)
        pending->received_end += chunk->body.size;
}

/** Returns 0 if the fetch should go on, or the errno with which it ends. */
static int check_fetch(struct bzs_member *member) {
    const struct bzs_pending_snapshot *pending = &member->pending;
    const int error = bzs_pending_snapshot_error(member);
    if (error != 0)
        return error;
    if (!is_needed(member, &pending->install) || bzs_member_is_elected(member) ||
        !bzs_member_is_within(member, pending->progress_ms, ABANDON_HEARTBEATS))
        return ECANCELED;
    const bool is_complete = pending->snapshot.size >= pending->install.size;
    return !is_complete || pending->snapshot.checksum == pending->install.checksum ? 0 : EBADMSG;
}

static void store_received(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    assert(pending->chunk.memory == NULL);
    pending->chunk = pending->received;
    pending->received = (struct bzs_fifo){0};
    bzs_pending_snapshot_begin_work(member, BZS_PENDING_FETCHING);
}

static void continue_fetch(struct bzs_member *member, bool has_stored) {
    struct bzs_pending_snapshot *pending = &member->pending;
    if (has_stored)
        pending->progress_ms = member->now_ms;
    if (!bzs_pending_snapshot_check(member, check_fetch(member))) {
        member->setup.env->free(member->setup.env->user, pending->received.memory);
        pending->received = (struct bzs_fifo){0};
        return;
    }
    const bool is_complete = pending->snapshot.size >= pending->install.size;
    if (!is_complete && pending->received.size > 0)
        store_received(member);
    request_chunks(member);
    /*
     * Only a follower publishes the snapshot, because a candidate could be elected before its log is
     * replaced. The hard state must be synced too, so that the snapshot's term is on disk first.
     */
    if (is_complete && raft_state(&member->raft) == RAFT_FOLLOWER &&
        bzs_raft_log_is_hard_state_synced(member->log))
        bzs_pending_snapshot_begin_work(member, BZS_PENDING_PUBLISHING);
}

/**
 * Installs the published snapshot: discards the log, reloads the data, and only then passes InstallSnapshot
 * to libraft. The snapshot is committed, so it is valid even if the term has changed meanwhile.
 */
static void install_snapshot(struct bzs_member *member) {
    const struct bzs_raft_snapshot_metadata *metadata = &member->snapshot.metadata;
    if (bzs_member_is_working(member, BZS_WORK_LOG) || !bzs_pending_snapshot_adopt(member))
        return;
    struct raft_message rpc = {.type = RAFT_INSTALL_SNAPSHOT,
                               .server_id = member->pending.install.from,
                               .server_address = member->pending.sender_address,
                               .install_snapshot = {.term = raft_current_term(&member->raft),
                                                    .last_index = metadata->index,
                                                    .last_term = metadata->term}};
    struct raft_event done = {.type = RAFT_PERSISTED_SNAPSHOT, .persisted_snapshot.last = true};
    bzs_raft_log_reset(member->log, metadata->index + 1);
    bzs_fsm_reload(member);
    if (bzs_raft_step(member, &(struct raft_event){.type = RAFT_RECEIVE, .receive = {&rpc}}, NULL) &&
        bzs_raft_describe_snapshot(member, &done.persisted_snapshot.metadata))
        (void)bzs_raft_step(member, &done, NULL);
}

bool bzs_snapshot_fetch_advance(struct bzs_member *member) {
    if (member->pending.stage != BZS_PENDING_FETCHING && !bzs_member_is_installing(member))
        return false;
    bool has_stored = bzs_member_collect_work(member, BZS_WORK_SNAPSHOT);
    if (bzs_member_is_working(member, BZS_WORK_SNAPSHOT))
        return true;
    if (member->pending.stage == BZS_PENDING_FETCHING)
        continue_fetch(member, has_stored);
    else
        install_snapshot(member);
    return true;
}
