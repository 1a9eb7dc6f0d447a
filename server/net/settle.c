#include "net/settle.h"

#include "dispatch/modes.h"
#include "engine/shared.h"

enum { GATHER_TURNS = 8 }; /* turns without a pause in which writes are gathered for one sync */

/** True if nobody here waits for the syncer, in whichever way. */
static bool awaits_nothing(const struct bzs_loop *loop) {
    return bzs_link_is_alone(&loop->held) && bzs_link_is_alone(&loop->worker.waiting);
}

/** Before somebody begins to: older failures concern nobody here. */
static void begin_to_await(struct bzs_loop *loop) {
    if (awaits_nothing(loop))
        loop->failures_seen = atomic_load(&loop->worker.server->syncer.failures);
}

void bzs_settle_note_writes(struct bzs_loop *loop, struct bzs_connection *connection, uint64_t log_begin) {
    struct bzs_session *session = &connection->session;
    struct bzs_server *server = session->worker->server;
    uint64_t log_end = session->wrote && server->logs_writes ? blitzdb_log_position(server->db) : log_begin;
    session->wrote = log_end != log_begin;
    session->must_hold &= session->wrote && log_end > loop->durable_seen; /* an errand wrote earlier */
    if (session->wrote)
        session->wrote_up_to = log_end;
    if (session->must_hold) {
        begin_to_await(loop);
        bzs_connection_hold(connection, log_end);
        bzs_link_append(&loop->held, &connection->held);
        loop->must_sync = true;
    }
    loop->must_write_out |= session->wrote && !session->must_hold;
}

void bzs_settle_note_wait(struct bzs_loop *loop, struct bzs_session *session) {
    struct bzs_worker *worker = &loop->worker;
    if (!bzs_session_is_waiting(session) || !bzs_link_is_alone(&session->waiting))
        return;
    begin_to_await(loop);
    bzs_session_begin_wait(session);
    if (session->wait.until_ms < worker->wait_until_ms)
        worker->wait_until_ms = session->wait.until_ms;
    loop->must_sync |= session->wait.needs_log;
}

void bzs_settle_write_out(struct bzs_loop *loop) {
    struct bzs_server *server = loop->worker.server;
    blitzdb_status status = loop->must_write_out ? blitzdb_write_out(server->db) : BLITZDB_OK;
    loop->must_write_out = false;
    if (status == BLITZDB_OK)
        return;
    bzs_say(server->messages, BZS_WARNING, "the log could not be written: %s", blitzdb_status_text(status));
    for (struct bzs_link *link = loop->turn.next; link != &loop->turn; link = link->next) {
        struct bzs_connection *connection = BZS_LINK_OWNER(link, struct bzs_connection, turn);
        if (connection->session.wrote)
            bzs_connection_take_back(connection);
    }
}

/** Lets go the replies that are durable, and takes back those whose sync failed. */
static void release_held(struct bzs_loop *loop, uint64_t durable, bool failed) {
    struct bzs_link *next;
    for (struct bzs_link *link = loop->held.next; link != &loop->held; link = next) {
        next = link->next;
        struct bzs_connection *connection = BZS_LINK_OWNER(link, struct bzs_connection, held);
        bool released = bzs_connection_release(connection, durable);
        if (!released && failed)
            bzs_connection_take_back(connection);
        if (released || failed)
            bzs_link_remove(&connection->held);
        bzs_link_append(&loop->turn, &connection->turn);
    }
}

/** Answers the sessions whose wait is over, and finds out when to look again. */
static void end_waits(struct bzs_loop *loop, uint64_t durable, bool failed) {
    struct bzs_worker *worker = &loop->worker;
    struct bzs_wait_state state = {.has_log = worker->server->logs_writes,
                                   .durable = durable,
                                   .failed = failed,
                                   .stopping = loop->stop_by_ms != 0,
                                   .tick_ms = worker->tick_ms};
    struct bzs_link *next;
    worker->wait_until_ms = INT64_MAX;
    for (struct bzs_link *link = worker->waiting.next; link != &worker->waiting; link = next) {
        next = link->next;
        struct bzs_session *session = BZS_LINK_OWNER(link, struct bzs_session, waiting);
        if (bzs_wait_is_over(&session->wait, &state) || bzs_modes_is_unblocked(session)) {
            bool is_answered = bzs_modes_end_wait(session, &state);
            bzs_link_append(is_answered ? &loop->turn : &loop->leftovers, &bzs_connection_of(session)->turn);
        } else if (session->wait.until_ms < worker->wait_until_ms) {
            worker->wait_until_ms = session->wait.until_ms;
        }
    }
}

/** Asks for a sync once all that has arrived was run: clients that were answered together ask together again,
 * and every sync has its price. */
static void ask_or_gather(struct bzs_loop *loop, bool is_drained) {
    if (!is_drained && loop->gather_turns > 0) {
        loop->gather_turns--;
        return;
    }
    bzs_syncer_request(&loop->worker.server->syncer);
    loop->must_sync = false;
    loop->gather_turns = GATHER_TURNS;
}

/**
 * The order counts: the flag is raised before the syncer is asked, or is seen to be busy, and lowered after
 * its sync, so every held reply leads to a turn that sees the new position.
 */
void bzs_settle(struct bzs_loop *loop, bool is_drained) {
    struct bzs_worker *worker = &loop->worker;
    struct bzs_syncer *syncer = &worker->server->syncer;
    if (awaits_nothing(loop)) {
        loop->must_sync = false; /* who was held, or waited, is gone */
        worker->wait_until_ms = INT64_MAX;
        return;
    }
    atomic_store(&worker->awaits_sync, true);
    uint64_t failures = atomic_load(&syncer->failures);
    uint64_t durable = blitzdb_durable_position(worker->server->db);
    bool failed = failures != loop->failures_seen;
    bool is_news = failed || durable != loop->durable_seen;
    if (is_news)
        release_held(loop, durable, failed);
    if (is_news || worker->tick_ms >= worker->wait_until_ms || loop->stop_by_ms != 0)
        end_waits(loop, durable, failed);
    loop->durable_seen = durable;
    loop->failures_seen = failures;
    if (loop->must_sync && !atomic_load(&syncer->busy))
        ask_or_gather(loop, is_drained);
}
