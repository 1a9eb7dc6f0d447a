#include "raft/consensus/fsm_work.h"

#include <blitzdb/consensus.h>
#include <blitzdb/format.h>

/** Applies bytes, and checks that the database is then at `position`, unless that is 0. */
static blitzdb_status apply(blitzdb *db, const void *bytes, size_t size, uint64_t position) {
    blitzdb_status status = blitzdb_changes_apply(db, bytes, size);
    return status == BLITZDB_OK && position != 0 && blitzdb_changes_position(db) != position ? BLITZDB_CORRUPT
                                                                                             : status;
}

/**
 * Applies the selected entries to the database. A barrier (a new leader's no-op entry) discards any frame
 * (batch of changes) that an earlier leader left unfinished.
 */
static void apply_entries(struct bzs_member *member, struct bzs_fsm_work *work) {
    size_t offset = 0;
    work->error = bzs_raft_log_range_load(&work->entries, member->log);
    while (work->error == 0 && work->status == BLITZDB_OK && work->applied_count < work->entries.count) {
        struct bzs_raft_entry entry;
        const void *bytes = bzs_raft_log_range_next(&work->entries, &offset, &entry);
        if (entry.kind == BZS_ENTRY_BARRIER)
            work->status = apply(member->setup.db, NULL, 0, entry.position);
        else if (entry.kind != BZS_ENTRY_CONFIGURATION)
            work->status = apply(member->setup.db, bytes, entry.size, entry.position);
        work->applied_count += work->status == BLITZDB_OK;
    }
}

static void load_chunk(struct bzs_member *member, struct bzs_fsm_work *work) {
    const struct bzs_raft_snapshot *snapshot = &member->snapshot;
    bool is_last = work->offset + work->chunk.size == snapshot->size;
    work->error = bzs_raft_snapshot_read(snapshot, work->offset, work->chunk.memory, work->chunk.size);
    if (work->error == 0)
        work->status = apply(member->setup.db, work->chunk.memory, work->chunk.size,
                             is_last ? snapshot->metadata.position : 0);
}

void bzs_fsm_work(struct bzs_member *member) {
    struct bzs_fsm_work *work = &member->fsm_work;
    blitzdb *db = member->setup.db;
    switch (work->task) {
    case BZS_FSM_APPLY:
        apply_entries(member, work);
        break;
    case BZS_FSM_LOAD:
        load_chunk(member, work);
        break;
    case BZS_FSM_TRIM:
        work->status = apply(db, NULL, 0, 0);
        break;
    case BZS_FSM_CLEAR:
        work->status = blitzdb_consensus_clear(db);
        break;
    case BZS_FSM_LEAD:
        work->status = blitzdb_consensus_lead(db);
        break;
    case BZS_FSM_FOLLOW:
        work->status = blitzdb_consensus_follow(db);
        break;
    case BZS_FSM_ALLOW_PARTIAL_WRITES:
        work->status = blitzdb_format_limit(db, BLITZDB_FORMAT_PARTIAL_WRITES);
        break;
    case BZS_FSM_FORBID_PARTIAL_WRITES:
        work->status = blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES);
        break;
    case BZS_FSM_PROPOSE:
        work->status = blitzdb_consensus_propose(db, work->chunk.memory, member->setup.chunk_bytes,
                                                 &work->chunk.size, &work->position);
        break;
    }
}
