#include "raft/consensus/snapshot_work.h"

#include <errno.h>

#include <blitzdb/consensus.h>
#include <blitzdb/stats.h>

#include "raft/storage/raft_history.h"

static void count_writes(struct bzs_pending_snapshot *pending, blitzdb *db) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    if (blitzdb_stats(db, &stats) == BLITZDB_OK)
        pending->writes = stats.writes;
}

/**
 * Appends to the pending snapshot. On a full disk it removes old files of point-in-time recovery to make
 * room.
 */
static int append(struct bzs_member *member, const void *bytes, size_t size) {
    int error;
    do
        error = bzs_raft_snapshot_append(&member->pending.snapshot, bytes, size);
    while (error == ENOSPC && bzs_raft_history_make_room(member->setup.history));
    return error;
}

static int append_snapshot_bytes(void *user, const void *bytes, size_t size) {
    struct bzs_member *member = user;
    struct bzs_pending_snapshot *pending = &member->pending;
    pending->error = pending->is_canceled ? ECANCELED : append(member, bytes, size);
    return pending->error;
}

static void write_data(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    const struct bzs_member_setup *setup = &member->setup;
    count_writes(pending, setup->db);
    pending->error = bzs_raft_snapshot_begin(&pending->snapshot, setup->env, setup->dir);
    if (pending->error != 0)
        return;
    blitzdb_status status =
        blitzdb_consensus_snapshot(setup->db, append_snapshot_bytes, member, &pending->begin, &pending->end);
    if (status != BLITZDB_OK && pending->error == 0)
        pending->error = status == BLITZDB_NO_MEMORY ? ENOMEM : ECANCELED;
}

static void append_entries(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    size_t offset = 0;
    pending->error = bzs_raft_log_range_load(&pending->entries, member->log);
    pending->is_error_fatal = pending->error != 0;
    for (uint64_t i = 0; i < pending->entries.count && pending->error == 0; i++) {
        struct bzs_raft_entry entry;
        const void *bytes = bzs_raft_log_range_next(&pending->entries, &offset, &entry);
        if (entry.kind != BZS_ENTRY_CONFIGURATION && entry.kind != BZS_ENTRY_BARRIER)
            pending->error = append(member, bytes, entry.size);
    }
}

/** Creates the file of a fetched snapshot, or appends chunks to it and frees them. */
static void store_chunk(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    const struct bzs_member_setup *setup = &member->setup;
    if (pending->snapshot.file != NULL) {
        pending->error = append(member, pending->chunk.memory, pending->chunk.size);
        setup->env->free(setup->env->user, pending->chunk.memory);
        pending->chunk = (struct bzs_fifo){0};
        return;
    }
    struct bzs_raft_snapshot_metadata metadata = pending->snapshot.metadata;
    pending->error = bzs_raft_snapshot_begin(&pending->snapshot, setup->env, setup->dir);
    pending->snapshot.metadata = metadata;
}

static void publish(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    pending->error = bzs_raft_snapshot_seal(&pending->snapshot);
    if (pending->error != 0)
        return;
    bzs_raft_history_keep_snapshot(member->setup.history, member->snapshot.metadata.index);
    pending->error = bzs_raft_snapshot_publish(&pending->snapshot);
    pending->is_error_fatal = pending->error != 0;
}

void bzs_snapshot_work(struct bzs_member *member) {
    struct bzs_pending_snapshot *pending = &member->pending;
    switch (pending->stage) {
    case BZS_PENDING_COUNTING:
        count_writes(pending, member->setup.db);
        break;
    case BZS_PENDING_WRITING:
        write_data(member);
        break;
    case BZS_PENDING_COMPLETING:
        append_entries(member);
        break;
    case BZS_PENDING_FETCHING:
        store_chunk(member);
        break;
    case BZS_PENDING_PUBLISHING:
        publish(member);
        break;
    default:
        if (pending->stage == BZS_PENDING_DISCARDING && pending->snapshot.file != NULL)
            bzs_raft_snapshot_discard(&pending->snapshot);
        bzs_raft_snapshot_close(&pending->snapshot);
    }
}
