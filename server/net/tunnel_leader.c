#include "net/tunnel_leader.h"

#include <errno.h>
#include <stdio.h>

#include "net/suspended.h"
#include "net/tunnel_state.h"
#include "session/address.h"
#include "session/background.h"
#include "session/dispatch/transaction.h"
#include "session/shared/shared.h"

enum {
    /* The modes that the follower's commands can change. */
    FOLLOWERS_MODES = BZS_MODE_REPLY_OFF | BZS_MODE_REPLY_SKIP | BZS_MODE_REPLY_SKIP_NEXT |
                      BZS_MODE_NO_EVICT | BZS_MODE_NO_TOUCH | BZS_MODE_CACHING,
    DENIAL_LOG_INTERVAL_MS = 10000,
};

static const char state_differs[] =
    "its user or database differs here; give all members the same users and 'databases'";
static const char needs_secret[] = "clients must log in here, so set the same 'group-secret' on all members";

/* ---- The state ---- */

/** Returns a hash of the session state that CLIENT LIST shows, for detecting changes of that state. */
static uint64_t hash_state(const struct bzs_session *session) {
    const uint64_t parts[] = {session->user->id,
                              (uintptr_t)session->name,
                              (uintptr_t)session->library_name,
                              (uintptr_t)session->library_version,
                              session->keyspace,
                              session->protocol,
                              session->modes & BZS_MODE_SUBSCRIBED};
    uint64_t hash = 0;
    for (size_t i = 0; i < sizeof(parts) / sizeof(*parts); i++)
        hash = (hash + parts[i]) * 0x9E3779B97F4A7C15;
    return hash;
}

static void send_state(struct bzs_tunnel *tunnel, enum bzs_tunnel_record_type type) {
    char room[BZS_TUNNEL_STATE_MAX];
    const struct bzs_tunnel_state state = bzs_tunnel_state_of(&tunnel->connection->session);
    bzs_tunnel_put(tunnel, type, bzs_tunnel_state_encode(&state, room));
    tunnel->state_hash = hash_state(&tunnel->connection->session);
}

/* ---- The transport ---- */

static struct bzs_tunnel *tunnel_of(struct bzs_stream *stream) {
    return BZS_LINK_OWNER(stream, struct bzs_connection, stream)->tunnel;
}

static ssize_t size_or_wait(size_t size) {
    if (size == 0)
        errno = EAGAIN;
    return size > 0 ? (ssize_t)size : -1;
}

static ssize_t receive_commands(struct bzs_stream *stream, void *buffer, size_t size) {
    struct bzs_tunnel *tunnel = tunnel_of(stream);
    struct bzs_reply *commands = &tunnel->commands;
    size = size < bzs_reply_pending(commands) ? size : bzs_reply_pending(commands);
    if (size == 0 || tunnel->link == NULL)
        return size_or_wait(0);
    memcpy(buffer, commands->data + commands->sent, size);
    bzs_reply_consume(commands, size);
    bzs_reply_give_back(commands, &bzs_loop_of(tunnel->link->worker)->buffers);
    bzs_tunnel_give_credit(tunnel, bzs_reply_pending(commands));
    return (ssize_t)size;
}

static ssize_t send_replies(struct bzs_stream *stream, const struct iovec *parts, size_t count) {
    struct bzs_tunnel *tunnel = tunnel_of(stream);
    size_t total = 0;
    if (tunnel->link == NULL || tunnel->phase == BZS_TUNNEL_IS_PAUSED)
        return size_or_wait(0);
    if (hash_state(&tunnel->connection->session) != tunnel->state_hash)
        send_state(tunnel, BZS_TUNNEL_STATE);
    for (size_t i = 0; i < count; i++) {
        size_t size = bzs_tunnel_send(tunnel, (struct bzs_slice){parts[i].iov_base, parts[i].iov_len});
        total += size;
        if (size < parts[i].iov_len)
            break;
    }
    return size_or_wait(total);
}

/** Closing needs no work here, because bzs_tunnel_destroy() notifies the other end. */
static void do_nothing(struct bzs_stream *stream) {
    (void)stream;
}

static const struct bzs_transport transport = {
    .receive = receive_commands, .send = send_replies, .finish = do_nothing, .close = do_nothing};

/* ---- Opening ---- */

/**
 * Returns true if the leader may trust the user name that the follower has sent. Without `group-secret` or
 * `group-tls`, any local program can pose as a member. A tunnel then gets only what such a program could get
 * by connecting as a client.
 */
static bool is_trusted(struct bzs_server *server, const struct bzs_tunnel_state *state) {
    if (bzs_group_is_guarded(&server->config->group))
        return true;
    struct bzs_user *user = bzs_access_find(&server->access, BZS_DEFAULT_USER);
    bool is_default = state->user.size == user->name.size &&
                      memcmp(state->user.data, user->name.data, user->name.size) == 0;
    bool is_open = server->access.is_open && (is_default || user->is_unrestricted);
    bzs_user_release(user);
    return is_open;
}

static enum bzs_tunnel_close_reason deny(const struct bzs_tunnel_link *link, const char *why) {
    struct bzs_forwarding_state *forwarding = &bzs_loop_of(link->worker)->forwarding;
    bool is_due = link->worker->tick_ms >= forwarding->next_warning_ms;
    if (is_due)
        forwarding->next_warning_ms = link->worker->tick_ms + DENIAL_LOG_INTERVAL_MS;
    bzs_say(link->context.messages, is_due ? BZS_WARNING : BZS_VERBOSE,
            "group: refused a client that %s forwards: %s", link->connection.address, why);
    return BZS_TUNNEL_DENIED;
}

static bool begin_transaction(struct bzs_session *session, unsigned flags) {
    if ((flags & (BZS_TUNNEL_IN_MULTI | BZS_TUNNEL_LOST_WATCH)) == 0)
        return true;
    struct bzs_multi *multi = bzs_transaction_of(session);
    if (multi == NULL)
        return false;
    multi->open = (flags & BZS_TUNNEL_IN_MULTI) != 0;
    multi->spoiled = (flags & BZS_TUNNEL_SPOILED) != 0;
    multi->has_lost_watch = (flags & BZS_TUNNEL_LOST_WATCH) != 0;
    return true;
}

static struct bzs_connection *create_connection(struct bzs_worker *worker, uint64_t id,
                                                const struct bzs_tunnel_opening *opening) {
    char remote[BZS_ADDRESS_SIZE], local[BZS_ADDRESS_SIZE];
    snprintf(remote, sizeof(remote), "%.*s", (int)opening->remote.size, opening->remote.data);
    snprintf(local, sizeof(local), "%.*s", (int)opening->local.size, opening->local.data);
    struct bzs_connection *connection = bzs_connection_create_named(
        worker, (struct bzs_stream){.transport = &transport, .fd = -1}, remote, local);
    if (connection == NULL)
        return NULL;
    connection->session.id = id;
    connection->session.is_forwarded = true;
    connection->session.speaks_tls = (opening->state.flags & BZS_TUNNEL_SPEAKS_TLS) != 0;
    connection->tunnel = bzs_tunnel_create(connection, id);
    if (connection->tunnel != NULL && begin_transaction(&connection->session, opening->state.flags))
        return connection;
    bzs_connection_destroy(connection);
    return NULL;
}

/** Adds the client's connection to the loop. Returns ::BZS_TUNNEL_ENDED on success. */
static enum bzs_tunnel_close_reason add_client(struct bzs_tunnel_link *link, uint64_t id,
                                               const struct bzs_tunnel_opening *opening) {
    struct bzs_connection *connection = create_connection(link->worker, id, opening);
    if (connection == NULL)
        return BZS_TUNNEL_FULL;
    enum bzs_tunnel_close_reason refusal = BZS_TUNNEL_FULL;
    if (!bzs_tunnel_state_apply(&opening->state, FOLLOWERS_MODES, &connection->session)) {
        refusal = deny(link, state_differs);
    } else if (bzs_tunnel_attach(connection->tunnel, link) &&
               bzs_loop_add_connection(bzs_loop_of(link->worker), connection)) {
        connection->tunnel->phase = BZS_TUNNEL_IS_FLOWING;
        return BZS_TUNNEL_ENDED;
    }
    bzs_connection_destroy(connection);
    return refusal;
}

/** Returns ::BZS_TUNNEL_ENDED if the client is admitted, and otherwise the reason for its refusal. */
static enum bzs_tunnel_close_reason admit(struct bzs_tunnel_link *link, uint64_t id,
                                          const struct bzs_tunnel_opening *opening) {
    struct bzs_worker *worker = link->worker;
    struct bzs_server *server = worker->server;
    if (!worker->role_epoch.leads || server->raft_status->role != BZS_ROLE_LEADER || worker->loading ||
        server->stopping)
        return BZS_TUNNEL_NOT_LEADER;
    struct bzs_group_view view;
    bzs_raft_status_view(server->raft_status, &view);
    if (opening->group_id != view.group_id)
        return deny(link, "that server belongs to another group");
    if (!is_trusted(server, &opening->state))
        return deny(link, needs_secret);
    enum bzs_tunnel_close_reason refusal = atomic_fetch_add(&server->client_count, 1) >= server->clients_max
                                               ? BZS_TUNNEL_FULL
                                               : add_client(link, id, opening);
    if (refusal != BZS_TUNNEL_ENDED)
        atomic_fetch_sub(&server->client_count, 1);
    atomic_fetch_add(refusal == BZS_TUNNEL_ENDED ? &server->connections_total : &server->connections_rejected,
                     1);
    return refusal;
}

static bool receive_open(struct bzs_tunnel_link *link, const struct bzs_tunnel_record *record) {
    struct bzs_tunnel_opening opening;
    if (record->id == 0 || record->id > INT64_MAX ||
        !bzs_tunnel_state_decode_opening(record->payload, &opening))
        return false;
    const char refusal = (char)admit(link, record->id, &opening);
    if (refusal == BZS_TUNNEL_ENDED)
        link->worker->server->forwarding.clients_in++;
    else
        bzs_tunnel_link_put(link, BZS_TUNNEL_CLOSE, record->id, (struct bzs_slice){&refusal, 1});
    return true;
}

/* ---- Open tunnels ---- */

void bzs_tunnel_leader_lose(struct bzs_tunnel *tunnel) {
    struct bzs_connection *connection = tunnel->connection;
    bzs_tunnel_detach(tunnel);
    tunnel->has_hung_up = true;
    connection->session.close_now = true;
    bzs_link_append(&bzs_loop_of(connection->session.worker)->active, &connection->active);
}

static bool receive_resume(struct bzs_tunnel *tunnel, struct bzs_slice payload) {
    struct bzs_session *session = &tunnel->connection->session;
    struct bzs_tunnel_state state;
    if (tunnel->phase != BZS_TUNNEL_IS_PAUSED || !bzs_tunnel_state_decode(payload, &state))
        return false;
    tunnel->phase = BZS_TUNNEL_IS_FLOWING;
    session->last_ms = session->worker->tick_ms;
    const bool has_trust = is_trusted(session->worker->server, &state);
    if (!has_trust || !bzs_tunnel_state_apply(&state, FOLLOWERS_MODES, session)) {
        (void)deny(tunnel->link, has_trust ? state_differs : needs_secret);
        session->close_now = true;
    }
    tunnel->state_hash = hash_state(session);
    return true;
}

static bool receive_for(struct bzs_tunnel *tunnel, const struct bzs_tunnel_record *record) {
    bool flows = tunnel->phase == BZS_TUNNEL_IS_FLOWING;
    switch (record->type) {
    case BZS_TUNNEL_DATA:
        bzs_reply_borrow(&tunnel->commands, &bzs_loop_of(tunnel->link->worker)->buffers);
        if (!flows || !bzs_tunnel_receive(tunnel, record->payload, &tunnel->commands))
            return false;
        tunnel->connection->session.close_now |= tunnel->commands.failed;
        return true;
    case BZS_TUNNEL_CREDIT:
        return bzs_tunnel_receive_credit(tunnel, record->payload);
    case BZS_TUNNEL_PAUSE:
        tunnel->phase = BZS_TUNNEL_IS_PAUSING;
        return flows;
    case BZS_TUNNEL_RESUME:
        return receive_resume(tunnel, record->payload);
    case BZS_TUNNEL_DRAIN:
        tunnel->connection->session.is_draining = true;
        bzs_suspended_drain(bzs_loop_of(tunnel->link->worker), &tunnel->connection->session);
        return true;
    case BZS_TUNNEL_HANGUP:
        tunnel->has_hung_up = true;
        return true;
    case BZS_TUNNEL_CLOSE:
        bzs_tunnel_leader_lose(tunnel);
        return true;
    default:
        return false;
    }
}

bool bzs_tunnel_leader_receive(struct bzs_tunnel_link *link, const struct bzs_tunnel_record *record) {
    struct bzs_tunnel *tunnel = bzs_tunnel_find(link, record->id);
    if (tunnel == NULL)
        return record->type != BZS_TUNNEL_OPEN || receive_open(link, record);
    bzs_tunnel_schedule(tunnel);
    return receive_for(tunnel, record);
}

static bool has_answered_all(const struct bzs_tunnel *tunnel) {
    const struct bzs_connection *connection = tunnel->connection;
    return bzs_reply_pending(&tunnel->commands) == 0 && !connection->commands_left &&
           connection->session.suspension.reason == NULL && bzs_reply_pending(&connection->reply) == 0 &&
           !bzs_session_is_over(&connection->session);
}

bool bzs_tunnel_leader_has_input(const struct bzs_tunnel *tunnel) {
    return bzs_reply_pending(&tunnel->commands) > 0 && !bzs_connection_has_backlog(tunnel->connection);
}

void bzs_tunnel_leader_finish(struct bzs_tunnel *tunnel) {
    struct bzs_connection *connection = tunnel->connection;
    struct bzs_session *session = &connection->session;
    if (tunnel->has_hung_up && session->background != NULL)
        session->background->has_input_ended = true;
    session->close_when_sent |= tunnel->has_hung_up && bzs_session_wait_is_open_ended(session);
    if (tunnel->phase == BZS_TUNNEL_IS_PAUSING && has_answered_all(tunnel)) {
        send_state(tunnel, BZS_TUNNEL_PAUSED);
        tunnel->phase = BZS_TUNNEL_IS_PAUSED;
    }
    bool may_send = tunnel->credit > 0 && tunnel->phase != BZS_TUNNEL_IS_PAUSED;
    if ((bzs_tunnel_leader_has_input(tunnel) && bzs_connection_wants_input(connection)) ||
        (may_send && bzs_connection_sendable(connection) > 0))
        bzs_tunnel_schedule(tunnel);
}
