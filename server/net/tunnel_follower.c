#include "net/tunnel_follower.h"

#include <assert.h>

#include "net/suspended.h"
#include "net/tunnel_state.h"
#include "session/shared/shared.h"
#include "session/suspend.h"

enum {
    /* The modes that the follower needs for its own replies and for CLIENT LIST. */
    LEADERS_MODES = BZS_MODE_SUBSCRIBED | BZS_MODE_REPLY_OFF | BZS_MODE_REPLY_SKIP |
                    BZS_MODE_REPLY_SKIP_NEXT | BZS_MODE_NO_EVICT | BZS_MODE_NO_TOUCH | BZS_MODE_CACHING,
    /* A client is redirected if a known leader cannot be reached for this many election timeouts. */
    ATTEMPT_TIMEOUTS = 3,
    ATTEMPTS_MIN_MS = 3000,
    /* After this time without a failed attempt, the time limit for the attempts restarts. */
    FAILURE_MEMORY_MS = 1000,
};

static const struct bzs_slice no_payload = {"", 0};

static struct bzs_loop *loop_of(const struct bzs_tunnel *tunnel) {
    return bzs_loop_of(tunnel->connection->session.worker);
}

static void queue_command(struct bzs_tunnel *tunnel, const struct bzs_slice *argv, size_t argc) {
    bzs_reply_borrow(&tunnel->commands, &loop_of(tunnel)->buffers);
    bzs_reply_array(&tunnel->commands, argc);
    for (size_t i = 0; i < argc; i++)
        bzs_reply_bulk(&tunnel->commands, argv[i].data, argv[i].size);
    tunnel->connection->session.close_now |= tunnel->commands.failed;
}

/* ---- Records from the leader ---- */

/** Makes the session dispatch its command again after a short time. The leader has not run that command. */
static void retry_later(struct bzs_tunnel *tunnel) {
    struct bzs_session *session = &tunnel->connection->session;
    struct bzs_worker *worker = session->worker;
    tunnel->phase = BZS_TUNNEL_IS_NEW;
    tunnel->failed_ms = worker->tick_ms;
    tunnel->must_ask_for_pause = false;
    bzs_reply_deinit(&tunnel->commands);
    bzs_reply_init(&tunnel->commands);
    session->suspension.until_ms = worker->tick_ms + (tunnel->is_denied ? 0 : BZS_FORWARDING_RETRY_MS);
    if (session->suspension.until_ms < worker->wait_until_ms)
        worker->wait_until_ms = session->suspension.until_ms;
}

void bzs_tunnel_follower_lose(struct bzs_tunnel *tunnel) {
    struct bzs_connection *connection = tunnel->connection;
    bzs_tunnel_detach(tunnel);
    if (!connection->session.has_tunnel) {
        retry_later(tunnel);
        return;
    }
    if (tunnel->phase == BZS_TUNNEL_IS_PAUSING)
        bzs_session_cancel_suspension(&connection->session);
    tunnel->phase = BZS_TUNNEL_IS_CLOSED;
    bzs_link_append(&loop_of(tunnel)->active, &connection->active);
}

static bool receive_close(struct bzs_tunnel *tunnel, struct bzs_slice payload) {
    struct bzs_connection *connection = tunnel->connection;
    if (payload.size != 1)
        return false;
    tunnel->is_denied = payload.data[0] == BZS_TUNNEL_DENIED;
    bzs_tunnel_follower_lose(tunnel);
    if (payload.data[0] == BZS_TUNNEL_FULL && !connection->session.has_tunnel) {
        connection->session.worker->server->forwarding.failures++;
        bzs_session_cancel_suspension(&connection->session);
        bzs_reply_error(&connection->reply, "ERR max number of clients reached");
        connection->session.close_when_sent = true;
        bzs_link_append(&loop_of(tunnel)->active, &connection->active);
    }
    return true;
}

static bool receive_state(struct bzs_tunnel *tunnel, struct bzs_slice payload) {
    struct bzs_session *session = &tunnel->connection->session;
    struct bzs_tunnel_state state;
    if (!bzs_tunnel_state_decode(payload, &state))
        return false;
    tunnel->is_in_multi = (state.flags & BZS_TUNNEL_IN_MULTI) != 0;
    if (session->has_tunnel && !bzs_tunnel_state_apply(&state, LEADERS_MODES, session))
        session->close_when_sent = true;
    return true;
}

static bool receive_paused(struct bzs_tunnel *tunnel, struct bzs_slice payload) {
    struct bzs_session *session = &tunnel->connection->session;
    bool is_awaited = tunnel->phase == BZS_TUNNEL_IS_OPENING || tunnel->phase == BZS_TUNNEL_IS_PAUSING;
    if (!is_awaited || tunnel->must_ask_for_pause || !receive_state(tunnel, payload))
        return false;
    if (!session->has_tunnel) {
        session->has_tunnel = true;
        session->wrote_as_leader = false;
        session->worker->server->forwarding.clients_out++;
        bzs_multi_destroy(session->multi);
        session->multi = NULL;
    }
    tunnel->phase = BZS_TUNNEL_IS_PAUSED;
    if (tunnel->last_error != NULL)
        bzs_reply_error(session->reply, "ERR %s", tunnel->last_error);
    session->close_when_sent |= tunnel->closes_at_pause;
    if (bzs_session_is_waiting(session))
        bzs_suspended_wake(loop_of(tunnel), session);
    return true;
}

static bool receive_replies(struct bzs_tunnel *tunnel, struct bzs_slice data) {
    struct bzs_connection *connection = tunnel->connection;
    if (tunnel->phase != BZS_TUNNEL_IS_FLOWING && tunnel->phase != BZS_TUNNEL_IS_PAUSING)
        return false;
    bzs_reply_borrow(&connection->reply, &loop_of(tunnel)->buffers);
    bool is_valid = bzs_tunnel_receive(tunnel, data, &connection->reply);
    connection->session.close_now |= connection->reply.failed;
    return is_valid;
}

static bool receive(struct bzs_tunnel_link *link, const struct bzs_tunnel_record *record) {
    struct bzs_tunnel *tunnel = bzs_tunnel_find(link, record->id);
    if (tunnel == NULL || tunnel->phase == BZS_TUNNEL_IS_NEW)
        return true;
    /* Replies must reach the client even while the link is congested. */
    bzs_link_append(&loop_of(tunnel)->active, &tunnel->connection->active);
    switch (record->type) {
    case BZS_TUNNEL_DATA:
        return receive_replies(tunnel, record->payload);
    case BZS_TUNNEL_CREDIT:
        return bzs_tunnel_receive_credit(tunnel, record->payload);
    case BZS_TUNNEL_PAUSED:
        return receive_paused(tunnel, record->payload);
    case BZS_TUNNEL_STATE:
        return tunnel->phase != BZS_TUNNEL_IS_PAUSED && receive_state(tunnel, record->payload);
    case BZS_TUNNEL_CLOSE:
        return receive_close(tunnel, record->payload);
    default:
        return false;
    }
}

/* ---- Opening ---- */

/** Returns the loop's link to the leader, which is created if necessary, or NULL if there is none now. */
static struct bzs_tunnel_link *link_to(struct bzs_loop *loop, const char *leader) {
    struct bzs_forwarding_state *forwarding = &loop->forwarding;
    for (struct bzs_link *place = forwarding->links.next; place != &forwarding->links; place = place->next) {
        struct bzs_tunnel_link *link = BZS_LINK_OWNER(place, struct bzs_tunnel_link, all);
        if (link->is_outgoing && strcmp(link->connection.address, leader) == 0)
            return link;
    }
    struct bzs_tunnel_link *link = loop->worker.tick_ms >= forwarding->next_connect_ms
                                       ? bzs_tunnel_link_create(&loop->worker, loop->epoll_fd, receive)
                                       : NULL;
    if (link != NULL) {
        bzs_link_append(&forwarding->links, &link->all);
        bzs_tunnel_link_connect(link, leader);
    }
    return link;
}

/** Returns true if the attempts to reach the leader of this term have failed for too long. */
static bool has_tried_enough(struct bzs_tunnel *tunnel, uint64_t term) {
    const struct bzs_worker *worker = tunnel->connection->session.worker;
    int64_t limit_ms = ATTEMPT_TIMEOUTS * worker->server->config->group.election_ms;
    if (tunnel->term != term || worker->tick_ms - tunnel->failed_ms > FAILURE_MEMORY_MS) {
        tunnel->term = term;
        tunnel->began_ms = worker->tick_ms;
    }
    return worker->tick_ms - tunnel->began_ms > (limit_ms > ATTEMPTS_MIN_MS ? limit_ms : ATTEMPTS_MIN_MS);
}

enum bzs_forwarding_start bzs_tunnel_follower_open(struct bzs_session *session, const char *leader,
                                                   uint64_t term) {
    struct bzs_connection *connection = bzs_connection_of(session);
    struct bzs_loop *loop = bzs_loop_of(session->worker);
    if (connection->tunnel == NULL)
        connection->tunnel = bzs_tunnel_create(connection, session->id);
    struct bzs_tunnel *tunnel = connection->tunnel;
    if (tunnel == NULL) {
        session->close_now = true;
        return BZS_FORWARDING_LATER;
    }
    assert(tunnel->phase == BZS_TUNNEL_IS_NEW);
    if (tunnel->is_denied || loop->forwarding.old_leaders_term == term || has_tried_enough(tunnel, term)) {
        tunnel->is_denied = false;
        session->worker->server->forwarding.failures++;
        return BZS_FORWARDING_REFUSED;
    }
    struct bzs_tunnel_link *link = link_to(loop, leader);
    if (link != NULL && bzs_tunnel_attach(tunnel, link))
        return BZS_FORWARDING_OPENING;
    tunnel->failed_ms = session->worker->tick_ms;
    return BZS_FORWARDING_LATER;
}

/**
 * Opens the tunnel. The queued commands of an open MULTI are sent to the leader with replies turned off,
 * because the client already has their replies. Resuming the tunnel restores the client's reply mode.
 */
static void send_open(struct bzs_tunnel *tunnel) {
    struct bzs_session *session = &tunnel->connection->session;
    struct bzs_group_view view;
    char room[BZS_TUNNEL_STATE_MAX];
    bzs_raft_status_view(session->worker->server->raft_status, &view);
    struct bzs_tunnel_opening opening = {view.group_id, bzs_slice_of(session->address),
                                         bzs_slice_of(bzs_session_local_address(session)),
                                         bzs_tunnel_state_of(session)};
    opening.state.modes = BZS_MODE_REPLY_OFF;
    bzs_tunnel_put(tunnel, BZS_TUNNEL_OPEN, bzs_tunnel_state_encode_opening(&opening, room));
    for (size_t i = 0; bzs_multi_is_open(session->multi) && i < session->multi->command_count; i++)
        queue_command(tunnel, session->multi->commands[i]->argv, session->multi->commands[i]->argc);
    tunnel->phase = BZS_TUNNEL_IS_OPENING;
    tunnel->must_ask_for_pause = true;
}

/* ---- Open tunnels ---- */

static void resume(struct bzs_tunnel *tunnel) {
    char room[BZS_TUNNEL_STATE_MAX];
    const struct bzs_tunnel_state state = bzs_tunnel_state_of(&tunnel->connection->session);
    bzs_tunnel_put(tunnel, BZS_TUNNEL_RESUME, bzs_tunnel_state_encode(&state, room));
    tunnel->phase = BZS_TUNNEL_IS_FLOWING;
}

void bzs_tunnel_follower_send(const struct bzs_call *call) {
    struct bzs_tunnel *tunnel = bzs_connection_of(call->session)->tunnel;
    if (tunnel->phase == BZS_TUNNEL_IS_CLOSED) {
        call->session->close_when_sent = true;
        return;
    }
    if (tunnel->phase == BZS_TUNNEL_IS_PAUSED)
        resume(tunnel);
    assert(tunnel->phase == BZS_TUNNEL_IS_FLOWING);
    queue_command(tunnel, call->argv, call->argc);
    tunnel->link->commands++;
}

enum bzs_forwarding_turn bzs_tunnel_follower_pause(struct bzs_session *session) {
    struct bzs_tunnel *tunnel = bzs_connection_of(session)->tunnel;
    if (tunnel->phase != BZS_TUNNEL_IS_FLOWING)
        return tunnel->phase == BZS_TUNNEL_IS_PAUSED && !tunnel->is_in_multi ? BZS_FORWARDING_RUN_HERE
                                                                             : BZS_FORWARDING_SEND;
    tunnel->phase = BZS_TUNNEL_IS_PAUSING;
    tunnel->must_ask_for_pause = true;
    return BZS_FORWARDING_WAIT;
}

void bzs_tunnel_follower_end(struct bzs_tunnel *tunnel, const char *error) {
    struct bzs_session *session = &tunnel->connection->session;
    if (tunnel->phase == BZS_TUNNEL_IS_PAUSED && error != NULL)
        bzs_reply_error(session->reply, "ERR %s", error);
    if (tunnel->phase != BZS_TUNNEL_IS_FLOWING) {
        session->close_when_sent = true;
        return;
    }
    tunnel->closes_at_pause = true;
    /* If memory runs out, the error is left out. */
    tunnel->last_error = error != NULL ? strdup(error) : NULL;
    (void)bzs_tunnel_follower_pause(session);
}

static void send_commands(struct bzs_tunnel *tunnel) {
    struct bzs_reply *commands = &tunnel->commands;
    if (bzs_reply_pending(commands) > 0) {
        const struct bzs_slice unsent = {commands->data + commands->sent, bzs_reply_pending(commands)};
        bzs_reply_consume(commands, bzs_tunnel_send(tunnel, unsent));
        bzs_reply_give_back(commands, &loop_of(tunnel)->buffers);
    }
    if (bzs_reply_pending(commands) > 0 && tunnel->credit > 0)
        bzs_tunnel_schedule(tunnel);
    if (bzs_reply_pending(commands) == 0 && tunnel->must_ask_for_pause) {
        bzs_tunnel_put(tunnel, BZS_TUNNEL_PAUSE, no_payload);
        tunnel->must_ask_for_pause = false;
    }
}

/** Handles the end of the client's input. The client still gets the replies to its commands. As on a single
 * server, a command that waits for other clients is dropped with all that follow it. */
static void hang_up(struct bzs_tunnel *tunnel) {
    struct bzs_connection *connection = tunnel->connection;
    if (!tunnel->has_hung_up)
        bzs_tunnel_put(tunnel, BZS_TUNNEL_HANGUP, no_payload);
    tunnel->has_hung_up = true;
    if (bzs_session_wait_is_open_ended(&connection->session)) {
        bzs_session_cancel_suspension(&connection->session);
        connection->commands_left = false;
    }
    if (!connection->commands_left && connection->session.suspension.reason == NULL &&
        !tunnel->closes_at_pause)
        bzs_tunnel_follower_end(tunnel, NULL);
}

void bzs_tunnel_follower_finish(struct bzs_tunnel *tunnel) {
    struct bzs_connection *connection = tunnel->connection;
    struct bzs_session *session = &connection->session;
    bool is_idle = session->suspension.reason == NULL;
    /*
     * A command that runs on this member, such as a leadership transfer, gets its reply even if the tunnel
     * closes meanwhile.
     */
    session->close_when_sent |= tunnel->phase == BZS_TUNNEL_IS_CLOSED && is_idle;
    if (tunnel->link == NULL || tunnel->link->stage != BZS_TUNNEL_LINK_OPEN)
        return;
    if (tunnel->phase == BZS_TUNNEL_IS_NEW)
        send_open(tunnel);
    if (session->worker->server->raft_status->prepares_stop)
        bzs_tunnel_put(tunnel, BZS_TUNNEL_DRAIN, no_payload);
    if (session->has_tunnel && connection->stream.has_ended)
        hang_up(tunnel);
    if (tunnel->phase == BZS_TUNNEL_IS_PAUSED && is_idle && !session->close_when_sent)
        resume(tunnel);
    if (!tunnel->commands.failed)
        send_commands(tunnel);
    if (!session->close_when_sent)
        bzs_tunnel_give_credit(tunnel, bzs_reply_pending(&connection->reply));
}
