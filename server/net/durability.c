#include "net/durability.h"

#include "net/role_epoch.h"
#include "net/suspended.h"
#include "raft/group/group.h"
#include "session/read_position.h"
#include "session/routing.h"
#include "session/shared/deferred.h"
#include "session/shared/shared.h"
#include "sharding/router.h"

enum { BATCH_ITERATIONS_MAX = 8 }; /* The most iterations in which writes are collected for one sync. */

/** Returns true if the loop has no held replies, and no sessions that may wait for the WAL. */
static bool awaits_nothing(const struct bzs_loop *loop) {
    return bzs_link_is_alone(&loop->held) && !bzs_suspended_has_polled(loop);
}

/**
 * Notes the number of sync failures so far, so that they do not affect a new wait. It must be called before a
 * reply is held or a session waits.
 */
static void begin_waiting(struct bzs_loop *loop) {
    if (awaits_nothing(loop))
        loop->failures_seen = atomic_load(&loop->worker.server->syncer.failures);
}

static void hold(struct bzs_loop *loop, struct bzs_connection *connection, uint64_t log_position) {
    begin_waiting(loop);
    bzs_connection_hold(connection, log_position);
    bzs_link_append(&loop->held, &connection->held);
    loop->newly_held++;
    loop->must_sync = true;
}

static bool has_lease(const struct bzs_worker *worker) {
    return bzs_raft_status_is_fresh(worker->server->raft_status, worker->role_epoch.number,
                                    bzs_clock_ms(BZS_LEASE_CLOCK));
}

/**
 * Checks the lease after a command has used data, and on a leader holds the reply until that data is
 * committed. If a leader's lease has expired, its replies are held and the check is repeated when the lease
 * is renewed. See raft/consensus/raft_status.h.
 */
static void note_data_access(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_server *server = loop->worker.server;
    struct bzs_role_epoch *role_epoch = &loop->worker.role_epoch;
    role_epoch->saw_data = false;
    bzs_deferred_assign_position(server);
    uint64_t log_end = blitzdb_log_position(server->db);
    uint64_t position = bzs_read_position_take(&loop->worker, log_end);
    if (connection->session.wrote)
        connection->session.wrote_up_to = position = log_end;
    bool has_slots = role_epoch->leads || bzs_router_loss_count(server->cluster) == role_epoch->losses;
    if (has_slots && has_lease(&loop->worker)) {
        if (role_epoch->leads && position > role_epoch->committed)
            hold(loop, connection, position);
    } else if (!role_epoch->leads) {
        bzs_connection_discard_replies(connection);
    } else if (role_epoch->number != server->raft_status->role_epoch) {
        hold(loop, connection, UINT64_MAX);
    } else {
        role_epoch->in_doubt = true;
        hold(loop, connection, position);
    }
}

void bzs_durability_note_writes(struct bzs_loop *loop, struct bzs_connection *connection,
                                uint64_t log_begin) {
    struct bzs_session *session = &connection->session;
    struct bzs_server *server = session->worker->server;
    if (loop->worker.role_epoch.saw_data) {
        note_data_access(loop, connection);
        return;
    }
    uint64_t log_end = session->wrote && server->logs_writes ? blitzdb_log_position(server->db) : log_begin;
    session->wrote = log_end != log_begin;
    /* The write of a background command may be durable already. */
    session->must_hold &= session->wrote && log_end > loop->durable_seen;
    if (session->wrote)
        session->wrote_up_to = log_end;
    if (session->must_hold)
        hold(loop, connection, log_end);
    loop->must_write_out |= session->wrote && !session->must_hold;
}

void bzs_durability_note_wait(struct bzs_loop *loop, struct bzs_session *session) {
    struct bzs_suspension *suspension = &session->suspension;
    if (!suspension->is_waiting || !bzs_link_is_alone(&suspension->link))
        return;
    begin_waiting(loop);
    bzs_suspended_add(loop, session);
    loop->must_sync |= suspension->needs_sync;
}

void bzs_durability_write_log(struct bzs_loop *loop) {
    struct bzs_server *server = loop->worker.server;
    blitzdb_status status = loop->must_write_out ? blitzdb_write_out(server->db) : BLITZDB_OK;
    loop->must_write_out = false;
    if (status == BLITZDB_OK)
        return;
    bzs_say(server->messages, BZS_WARNING, "the log could not be written: %s", blitzdb_status_text(status));
    for (struct bzs_link *link = loop->active.next; link != &loop->active; link = link->next) {
        struct bzs_connection *connection = BZS_LINK_OWNER(link, struct bzs_connection, active);
        if (connection->session.wrote)
            bzs_connection_discard_replies(connection);
    }
}

/** Releases the held replies whose log position is `durable` or lower. */
static void release_held(struct bzs_loop *loop, uint64_t durable) {
    struct bzs_link *next;
    for (struct bzs_link *link = loop->held.next; link != &loop->held; link = next) {
        next = link->next;
        struct bzs_connection *connection = BZS_LINK_OWNER(link, struct bzs_connection, held);
        if (bzs_connection_release(connection, durable))
            bzs_link_remove(&connection->held);
        bzs_link_append(&loop->active, &connection->active);
    }
}

/**
 * Requests a sync or a Raft proposal once no more input is ready, or after BATCH_ITERATIONS_MAX iterations.
 * Clients that got their replies together send their next commands together, so they can share one sync.
 */
static void request_sync(struct bzs_loop *loop, bool is_drained) {
    if (!is_drained && loop->batch_iterations > 0) {
        loop->batch_iterations--;
        return;
    }
    if (loop->worker.server->group != NULL)
        bzs_group_propose(loop->worker.server->group, loop->newly_held);
    else
        bzs_syncer_request(&loop->worker.server->syncer);
    loop->must_sync = false;
    loop->newly_held = 0;
    loop->batch_iterations = BATCH_ITERATIONS_MAX;
}

static void discard_held(struct bzs_loop *loop) {
    while (!bzs_link_is_alone(&loop->held)) {
        struct bzs_connection *connection = BZS_LINK_OWNER(loop->held.next, struct bzs_connection, held);
        bzs_connection_discard_replies(connection);
        bzs_link_remove(&connection->held);
        bzs_link_append(&loop->active, &connection->active);
    }
}

/**
 * Releases the held replies whose log position is committed, and handles the end of a role epoch and the loss
 * of slots.
 */
static void follow_raft(struct bzs_loop *loop) {
    struct bzs_worker *worker = &loop->worker;
    struct bzs_role_epoch *role_epoch = &worker->role_epoch;
    loop->advances_seen = worker->server->raft_notifications;
    role_epoch->status_changes_seen = worker->server->raft_status_changes;
    struct bzs_commit_progress progress =
        bzs_raft_status_progress(worker->server->raft_status, role_epoch->number, 0);
    role_epoch->committed = progress.committed;
    role_epoch->in_doubt = role_epoch->in_doubt && !has_lease(worker);
    if (!role_epoch->in_doubt)
        release_held(loop, progress.committed);
    if (progress.is_over) {
        discard_held(loop);
        bzs_suspended_poll(loop, progress.committed, false);
        bzs_role_epoch_renew(loop);
    }
    bzs_role_epoch_follow_slots(loop);
    bzs_role_epoch_follow_removal(loop);
    if (worker->server->raft_status->is_draining)
        bzs_suspended_drain_all(loop);
    if (role_epoch->down_since_ms != 0 && bzs_routing_has_leader(worker))
        role_epoch->down_since_ms = 0;
}

static void update_member(struct bzs_loop *loop, bool is_drained) {
    struct bzs_worker *worker = &loop->worker;
    struct bzs_server *server = worker->server;
    bzs_deferred_assign_position(server);
    if (!awaits_nothing(loop) || server->commit_queue.size_bytes > 0)
        atomic_store(&worker->awaits_sync, true);
    bool has_advanced = server->raft_notifications != loop->advances_seen ||
                        server->raft_status_changes != worker->role_epoch.status_changes_seen;
    if (has_advanced)
        follow_raft(loop);
    bzs_deferred_release_committed(server);
    if (has_advanced || worker->tick_ms >= worker->wait_until_ms || loop->stop_by_ms != 0)
        bzs_suspended_poll(loop, worker->role_epoch.committed, false);
    if (loop->must_sync)
        request_sync(loop, is_drained);
}

/**
 * No wake-up is lost, because the loop sets `awaits_sync` before it requests a sync or finds the syncer busy,
 * and the flag is cleared only after that sync. So for every held reply, a later iteration sees the new
 * durable position.
 */
void bzs_durability_update(struct bzs_loop *loop, bool is_drained) {
    struct bzs_worker *worker = &loop->worker;
    struct bzs_syncer *syncer = &worker->server->syncer;
    bzs_suspended_poll_blocked(loop, loop->stop_by_ms != 0 ? INT64_MAX : worker->tick_ms);
    if (worker->server->raft_status != NULL) {
        update_member(loop, is_drained);
        return;
    }
    if (awaits_nothing(loop)) {
        loop->must_sync = false; /* The clients that needed the sync have disconnected. */
        worker->wait_until_ms = INT64_MAX;
        return;
    }
    atomic_store(&worker->awaits_sync, true);
    uint64_t failures = atomic_load(&syncer->failures);
    uint64_t durable = blitzdb_durable_position(worker->server->db);
    bool failed = failures != loop->failures_seen;
    bool has_advanced = failed || durable != loop->durable_seen;
    if (has_advanced)
        release_held(loop, durable);
    if (failed)
        discard_held(loop);
    if (has_advanced || worker->tick_ms >= worker->wait_until_ms || loop->stop_by_ms != 0)
        bzs_suspended_poll(loop, durable, failed);
    loop->durable_seen = durable;
    loop->failures_seen = failures;
    if (loop->must_sync && !bzs_syncer_is_busy(syncer))
        request_sync(loop, is_drained);
}
