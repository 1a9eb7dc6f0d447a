/** The calls of consensus.h: the leader and follower roles, proposals and snapshots. */
#include "api/replica_apply.h"
#include "write/section.h"

static blitzdb_status enter_consensus(const blitzdb *db) {
    blitzdb_status status = bzd_enter_outside(db);
    return status == BLITZDB_OK && !db->core->uses_consensus ? BLITZDB_UNSUPPORTED : status;
}

/**
 * Begins an exclusive call. After BLITZDB_OK, no other thread can apply frames, propose or change the role
 * until the caller calls leave().
 */
static __attribute__((noinline)) blitzdb_status enter_alone(const blitzdb *db) {
    blitzdb_status status = enter_consensus(db);
    return status == BLITZDB_OK && atomic_exchange(&db->core->replica.is_busy, true) ? BLITZDB_BUSY : status;
}

static blitzdb_status leave(struct bzd_core *core, blitzdb_status status) {
    atomic_store_explicit(&core->replica.is_busy, false, memory_order_release);
    return status;
}

static void change_role(struct bzd_core *core, bool follows) {
    struct bzd_replica *replica = &core->replica;
    bzd_checkpoint_cancel(&core->checkpoint);
    bzd_store_write_acquire_all(&core->store);
    core->checkpoint.windows++; /* This invalidates the parts of large values logged so far. */
    core->is_replica = follows;
    replica->reach = replica->complete_to = replica->position = bzd_log_position(&core->log);
    bzd_store_drop_all_parts(&core->store);
    if (follows)
        bzd_consensus_log_step_down(&core->log);
    else
        bzd_consensus_log_lead(&core->log);
    bzd_store_write_release_all(&core->store);
    bzd_frame_buffer_trim(&core->log, &replica->arrived, 0);
    bzd_buffer_deinit(&core->proposal.wal_group);
}

static bool is_loading(const struct bzd_core *core) {
    return bzd_log_position(&core->log) < core->replica.complete_at;
}

static __attribute__((cold)) blitzdb_status take_role(const blitzdb *db, bool follows) {
    blitzdb_status status = enter_alone(db);
    if (status != BLITZDB_OK)
        return status;
    if (!follows && is_loading(db->core))
        status = BLITZDB_CONDITION_FAILED;
    else if (db->core->is_replica != follows)
        change_role(db->core, follows);
    return leave(db->core, status);
}

blitzdb_status blitzdb_consensus_lead(blitzdb *db) {
    return take_role(db, false);
}

blitzdb_status blitzdb_consensus_follow(blitzdb *db) {
    return take_role(db, true);
}

blitzdb_status blitzdb_consensus_clear(blitzdb *db) {
    blitzdb_status status = enter_alone(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    if (!core->is_replica)
        return leave(core, BLITZDB_CONDITION_FAILED);
    bzd_replica_clear(core);
    bzd_frame_buffer_trim(&core->log, &core->replica.arrived, 0);
    return leave(core, BLITZDB_OK);
}

blitzdb_status blitzdb_consensus_propose(blitzdb *db, void *buffer, size_t size, size_t *size_out,
                                         uint64_t *position_out) {
    bool is_valid = buffer != NULL && size > 0 && size_out != NULL && position_out != NULL;
    blitzdb_status status = is_valid ? enter_alone(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    struct bzd_proposal *proposal = &db->core->proposal;
    if (proposal->wal_group.size == 0)
        status = bzd_consensus_log_take(&db->core->log, proposal);
    *size_out = bzd_consensus_log_read(&db->core->log, proposal, buffer, size);
    *position_out = *size_out > 0 && proposal->wal_group.size == 0 ? proposal->end : 0;
    return leave(db->core, status);
}

blitzdb_status blitzdb_consensus_commit(blitzdb *db, uint64_t position) {
    blitzdb_status status = enter_consensus(db);
    return status == BLITZDB_OK ? bzd_consensus_log_commit(&db->core->log, position) : status;
}

uint64_t blitzdb_consensus_key_position(blitzdb *db, const void *key, size_t key_size) {
    if (bzd_enter(db) != BLITZDB_OK || !db->core->uses_consensus || db->core->is_replica ||
        bzd_check_bytes(key, key_size) != BLITZDB_OK)
        return blitzdb_log_position(db);
    return bzd_key_positions_get(db->core->log.key_positions, bzd_slice_of(key, key_size));
}

/* -- Snapshots. Their window opens and closes while every shard is locked. ------------------------------ */

struct window {
    struct bzd_core *core;
    uint64_t number;
    uint64_t begin;
};

/**
 * Opens the snapshot window, which is the part of the log that must be replayed on top of the snapshot. A
 * frame that is being applied right now will be replayed from its start. That is safe only if none of its
 * records depends on another key, so otherwise this returns BUSY.
 */
static blitzdb_status open_window(void *user, uint64_t *position_out) {
    struct window *window = user;
    struct bzd_core *core = window->core;
    if (core->replica.needs_other_keys || is_loading(core))
        return BLITZDB_BUSY;
    core->large_changes.has_delayed_snapshot = !core->is_replica && core->large_changes.delaying > 0;
    if (core->large_changes.has_delayed_snapshot)
        return BLITZDB_BUSY;
    window->number = core->checkpoint.windows + 1;
    *position_out = window->begin = bzd_log_position(&core->log);
    return bzd_consensus_log_refresh(&core->log);
}

static blitzdb_status close_window(void *user, uint64_t *position_out) {
    const struct window *window = user;
    const struct bzd_core *core = window->core;
    *position_out = core->is_replica ? core->replica.reach : bzd_log_position(&core->log);
    return core->checkpoint.windows == window->number ? BLITZDB_OK : BLITZDB_CANCELED;
}

blitzdb_status blitzdb_consensus_snapshot(blitzdb *db, blitzdb_changes_fn fn, void *user, uint64_t *begin_out,
                                          uint64_t *end_out) {
    blitzdb_status status =
        fn != NULL && begin_out != NULL && end_out != NULL ? enter_consensus(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    struct window window = {.core = core};
    struct bzd_feed feed = {
        .env = &core->env, .database_id = core->log.writer.database_id, .fn = fn, .user = user};
    const struct bzd_checkpoint_request request = {
        .user = &window, .feed = &feed, .open_window = open_window, .close_window = close_window};
    status = bzd_checkpoint_run(&core->checkpoint, &request, NULL);
    if (status == BLITZDB_OK) {
        bzd_log_need_format(&core->log, feed.format);
        *begin_out = window.begin;
        *end_out = feed.position;
    }
    return status;
}
