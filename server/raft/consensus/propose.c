#include "raft/consensus/propose.h"

#include <blitzdb/consensus.h>

#include "raft/consensus/fsm.h"
#include "raft/consensus/raft_step.h"
#include "raft/consensus/upgrade.h"

enum {
    CHUNKS_IN_FLIGHT = 4,
    PROPOSALS_PER_ROUND_TRIP = 8,
    PIPELINED_ENTRIES_MAX = 2 * PROPOSALS_PER_ROUND_TRIP,
    /*
     * The followers can commit entries before the leader has synced them. This limits how many chunks of such
     * entries the leader keeps in memory.
     */
    UNSYNCED_CHUNKS_MAX = 64,
};

/** Returns the negated round-trip time, so that a nearer follower has a higher value. */
static int64_t nearness_of(const struct bzs_member *member, const struct bzs_peer_state *follower) {
    return follower->promised_ms > member->now_ms ? -follower->round_trip_ms
                                                  : -(int64_t)member->setup.election_ms;
}

void bzs_propose_choose_interval(struct bzs_member *member) {
    const int64_t round_trip_ms = -bzs_member_quorum_value(member, nearness_of);
    const int64_t share_ms = 1 + round_trip_ms / PROPOSALS_PER_ROUND_TRIP;
    const int64_t interval_ms = share_ms > member->view.sync_ms ? share_ms : member->view.sync_ms;
    member->pipeline_ms = interval_ms < round_trip_ms ? interval_ms : 0;
    member->round_trip_ms = interval_ms < round_trip_ms ? round_trip_ms : 0;
}

int64_t bzs_propose_due_ms(const struct bzs_member *member) {
    const int64_t due_ms = member->proposed_ms + member->pipeline_ms;
    return due_ms > member->now_ms ? due_ms : INT64_MAX;
}

/** Returns true if the uncommitted entries leave room for another one. */
static bool has_room(const struct bzs_member *member) {
    const uint64_t last = bzs_raft_log_last_index(member->log), uncommitted = last - member->commit_index;
    const bool is_inside_frame = bzs_member_entry(member, last).kind == BZS_ENTRY_PART;
    if (uncommitted == 0 || member->pipeline_ms == 0)
        return uncommitted < (is_inside_frame ? CHUNKS_IN_FLIGHT : 1);
    return uncommitted < PIPELINED_ENTRIES_MAX &&
           (is_inside_frame || member->now_ms >= member->proposed_ms + member->pipeline_ms);
}

bool bzs_propose_is_possible(const struct bzs_member *member) {
    return bzs_member_is_healthy(member) && bzs_member_leads(member) && has_room(member) &&
           !bzs_member_is_working(member, BZS_WORK_DATA) &&
           bzs_raft_log_unsynced_bytes(member->log) <
               (uint64_t)UNSYNCED_CHUNKS_MAX * member->setup.chunk_bytes;
}

/** Submits the result of blitzdb_consensus_propose(). Returns false if there was nothing to submit. */
static bool submit(struct bzs_member *member, blitzdb_status status, struct bzs_slice chunk,
                   uint64_t position) {
    if (status != BLITZDB_OK && status != BLITZDB_NO_MEMORY)
        return bzs_member_fail(member, "proposing changes", blitzdb_status_text(status));
    if (chunk.size == 0)
        return false;
    bzs_upgrade_note_writes(member);
    bzs_raft_submit(member,
                    (struct bzs_raft_entry){0, position, (uint32_t)chunk.size,
                                            position != 0 ? BZS_ENTRY_CHANGES : BZS_ENTRY_PART},
                    chunk.data);
    member->proposed_ms = member->now_ms;
    member->fsm.own_last = bzs_raft_log_last_index(member->log);
    member->fsm.proposed = bzs_member_entry(member, member->fsm.own_last).position;
    return true;
}

static bool submit_copied_chunk(struct bzs_member *member) {
    const struct bzs_fsm_work *work = &member->fsm_work;
    member->fsm.has_proposal = false;
    return submit(member, work->status,
                  (struct bzs_slice){(const char *)work->chunk.memory, work->chunk.size}, work->position);
}

static bool propose_chunk(struct bzs_member *member) {
    size_t size = 0;
    uint64_t position = 0, unproposed = blitzdb_log_position(member->setup.db) - member->fsm.proposed;
    if (unproposed > member->setup.chunk_bytes)
        bzs_fsm_copy_proposal(member);
    else if (unproposed == 0)
        bzs_fsm_trim_if_due(member);
    if (unproposed == 0 || unproposed > member->setup.chunk_bytes)
        return false;
    blitzdb_status status = blitzdb_consensus_propose(member->setup.db, member->proposal,
                                                      member->setup.chunk_bytes, &size, &position);
    return submit(member, status, (struct bzs_slice){member->proposal, size}, position);
}

void bzs_propose(struct bzs_member *member) {
    if (member->fsm.has_proposal && !submit_copied_chunk(member))
        return;
    while (bzs_propose_is_possible(member) && propose_chunk(member))
        continue;
}
