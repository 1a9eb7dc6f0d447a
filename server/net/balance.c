#include "net/balance.h"

#include <sys/epoll.h>

#include "base/clock.h"
#include "net/acceptor.h"
#include "pubsub/peer.h"
#include "session/shared/shared.h"

enum {
    WINDOW_MS = 100,
    /* The load is the time that all loops together have spent in iterations, in percent of the window. */
    SPREADING_LOAD = 70,
    LIGHT_LOAD = 35,
    GATHERING_DELAY_MS = 1000, /* The load must stay light for this long. */
    /*
     * An iteration that takes this long is a *stall*. The connections are then spread, so that another stall
     * does not delay all clients.
     */
    STALL_MS = 50,
    GATHERING_DELAY_AFTER_STALL_MS = 10000,
    TRIAL_INTERVAL_MS = 5000, /* If spreading was slower, it is tried again after this time. */
};

static bool has_stalled_recently(const struct bzs_acceptor *acceptor, int64_t tick_ms) {
    return tick_ms < atomic_load_explicit(&acceptor->stalled_until_ms, memory_order_relaxed);
}

static bool should_gather(const struct bzs_acceptor *acceptor, int64_t tick_ms) {
    return acceptor->balances && !has_stalled_recently(acceptor, tick_ms) &&
           (tick_ms >= atomic_load_explicit(&acceptor->spreads_until_ms, memory_order_relaxed) ||
            tick_ms < atomic_load_explicit(&acceptor->gathers_until_ms, memory_order_relaxed));
}

static void spread_until(struct bzs_acceptor *acceptor, int64_t end_ms) {
    if (end_ms > acceptor->spreads_until_ms)
        acceptor->spreads_until_ms = end_ms;
}

/** Returns true if the loop is stalled now, and then keeps the connections spread for a while. */
static bool detect_stall(const struct bzs_loop *loop, int64_t now_ms) {
    const int64_t since_ms = atomic_load_explicit(&loop->balance.busy_since_ms, memory_order_relaxed);
    const bool is_stalled = loop->acceptor->balances && since_ms != 0 && now_ms - since_ms >= STALL_MS;
    if (is_stalled)
        loop->acceptor->stalled_until_ms = now_ms + GATHERING_DELAY_AFTER_STALL_MS;
    return is_stalled;
}

static uint64_t occupancy(const struct bzs_loop *loop, int64_t now_ms) {
    return detect_stall(loop, now_ms) ? UINT64_MAX : atomic_load(&loop->worker.session_count);
}

bool bzs_balance_add(const struct bzs_acceptor *acceptor, struct bzs_stream stream, int address_fd) {
    const int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    struct bzs_loop *best = &acceptor->loops[0];
    const bool gathers = !detect_stall(best, now_ms) && should_gather(acceptor, now_ms) &&
                         best->worker.server->raft_status == NULL;
    for (unsigned i = 1; i < acceptor->loop_count && !gathers; i++)
        if (occupancy(&acceptor->loops[i], now_ms) < occupancy(best, now_ms))
            best = &acceptor->loops[i];
    return bzs_loop_add(best, stream, address_fd, gathers);
}

/** Returns the activity since the loop's window began, and begins the next window. */
static struct bzs_activity end_window(struct bzs_loop *loop) {
    struct bzs_balance *balance = &loop->balance;
    uint64_t busy_ns = 0, commands = 0;
    for (unsigned i = 0; i < loop->acceptor->loop_count; i++) {
        const struct bzs_counters *counters = &loop->acceptor->loops[i].worker.counters;
        busy_ns += atomic_load_explicit(&counters->iteration_ns, memory_order_relaxed);
        commands += atomic_load_explicit(&counters->commands, memory_order_relaxed);
    }
    const struct bzs_activity window = {(uint64_t)(loop->iteration_ms - balance->window_begin_ms) * 1000000,
                                        busy_ns - balance->busy_ns, commands - balance->commands};
    balance->busy_ns = busy_ns;
    balance->commands = commands;
    balance->switches = 0;
    loop->worker.hot_key.lead_ns = 0;
    balance->window_begin_ms = loop->iteration_ms;
    return window;
}

/** Keeps a high load on one thread for a while if that is faster. Only the first loop calls this. */
static void judge_spreading(struct bzs_loop *loop, struct bzs_activity window) {
    enum bzs_placement placement = BZS_SPREAD;
    if (has_stalled_recently(loop->acceptor, loop->iteration_ms))
        placement = BZS_SPREAD_AFTER_STALL;
    else if (loop->balance.gathers)
        placement = loop->iteration_ms < loop->acceptor->spreads_until_ms ? BZS_GATHERED_FOR_CONTENTION
                                                                          : BZS_GATHERED_FOR_LIGHT_LOAD;
    const enum bzs_spread_verdict verdict = bzs_spread_trial_add(&loop->balance.trial, window, placement);
    if (verdict != BZS_SPREAD_UNDECIDED)
        loop->acceptor->gathers_until_ms =
            verdict == BZS_SPREAD_IS_SLOWER ? loop->iteration_ms + TRIAL_INTERVAL_MS : 0;
}

/**
 * Returns true if the load of one thread calls for more threads. Writes and scripts on one key would only
 * wait for each other there, so half of their time is left out. A saturated thread with much other work still
 * qualifies.
 */
static bool needs_more_threads(struct bzs_activity window, uint64_t hot_key_ns) {
    window.busy_ns -= hot_key_ns / 2 < window.busy_ns ? hot_key_ns / 2 : window.busy_ns;
    return bzs_activity_load(window) >= SPREADING_LOAD;
}

void bzs_balance_begin_iteration(struct bzs_loop *loop) {
    struct bzs_acceptor *acceptor = loop->acceptor;
    const int64_t now_ms = loop->iteration_ms;
    if (acceptor->balances && now_ms - loop->balance.window_begin_ms >= WINDOW_MS) {
        const bool has_several_clients = loop->balance.switches > 1; /* One client cannot use two threads. */
        const uint64_t hot_key_ns = loop->worker.hot_key.lead_ns;
        const struct bzs_activity window = end_window(loop);
        if (loop == acceptor->loops)
            judge_spreading(loop, window);
        if (should_gather(acceptor, now_ms) ? has_several_clients && needs_more_threads(window, hot_key_ns)
                                            : bzs_activity_load(window) >= LIGHT_LOAD)
            spread_until(acceptor, now_ms + GATHERING_DELAY_MS);
    }
    loop->balance.gathers = should_gather(acceptor, now_ms) &&
                            (loop->worker.server->raft_status == NULL || loop->worker.role_epoch.leads);
    atomic_store_explicit(&loop->balance.busy_since_ms, now_ms, memory_order_relaxed);
}

void bzs_balance_end_iteration(struct bzs_loop *loop, int64_t now_ms) {
    (void)detect_stall(loop, now_ms);
    atomic_store_explicit(&loop->balance.busy_since_ms, 0, memory_order_relaxed);
}

/** Returns true if the connection is in none of the loop's queues, and has no time limit to watch. */
static bool can_move(const struct bzs_loop *loop, const struct bzs_connection *connection) {
    const struct bzs_session *session = &connection->session;
    const struct bzs_peer *peer = session->peer;
    return bzs_link_is_alone(&connection->active) && bzs_link_is_alone(&connection->held) &&
           (peer == NULL || bzs_link_is_alone(&peer->mailed)) && session->suspension.reason == NULL &&
           session->authenticated && connection->tunnel == NULL && !session->wrote_as_leader &&
           !connection->stream.is_handshaking && !loop->watches_soft_limits && !loop->worker.server->loading;
}

/** Moves the socket into the epoll set of the target, whose thread may use the connection at once. */
static bool move_socket(struct bzs_loop *loop, struct bzs_loop *target, struct bzs_connection *connection) {
    epoll_ctl(loop->epoll_fd, EPOLL_CTL_DEL, connection->stream.fd, NULL);
    connection->session.worker = &target->worker;
    connection->is_gathered = loop->balance.gathers;
    if (bzs_loop_watch(target, connection->stream.fd, connection->stream.interest, connection))
        return true;
    connection->session.worker = &loop->worker;
    if (!bzs_loop_watch(loop, connection->stream.fd, connection->stream.interest, connection))
        bzs_session_kill(&connection->session, NULL);
    return false;
}

/**
 * Moves the socket, and redirects the client's pushes to the target's mailbox. Pushes must keep their order,
 * so a client moves only while none is waiting in the old mailbox.
 */
static bool move_with_pushes(struct bzs_loop *loop, struct bzs_loop *target,
                             struct bzs_connection *connection) {
    struct bzs_peer *peer = connection->session.peer;
    if (peer == NULL)
        return move_socket(loop, target, connection);
    struct bzs_mailbox *box = &loop->worker.mailbox;
    bzs_peer_hold(peer); /* The target may close the client as soon as it has the socket. */
    pthread_mutex_lock(&box->mutex);
    const bool has_moved = peer->generation != box->generation && move_socket(loop, target, connection);
    if (has_moved) {
        peer->generation = 0;
        peer->box = &target->worker.mailbox;
    }
    pthread_mutex_unlock(&box->mutex);
    bzs_peer_release(peer);
    return has_moved;
}

/**
 * Returns true if both workers have updated their sessions for the current role epoch and for the same loss
 * of slots (role_epoch.h). Equal epochs are not enough, because a worker records a new epoch only after that
 * update.
 */
static bool are_in_step(const struct bzs_worker *from, const struct bzs_worker *to) {
    const struct bzs_raft_status *status = from->server->raft_status;
    return status == NULL || (from->role_epoch.number == to->role_epoch.number &&
                              from->role_epoch.number == status->role_epoch &&
                              from->role_epoch.losses == to->role_epoch.losses);
}

/**
 * Moves a session to the target loop, and returns true on success. The target cannot free the connection
 * while its `sessions_mutex` is held. A session that has missed a change of the settings does not move,
 * because the target may have applied that change to its sessions already.
 */
static bool move_session(struct bzs_loop *loop, struct bzs_loop *target, struct bzs_connection *connection) {
    struct bzs_worker *from = &loop->worker, *to = &target->worker;
    pthread_mutex_lock(&(loop < target ? from : to)->sessions_mutex);
    pthread_mutex_lock(&(loop < target ? to : from)->sessions_mutex);
    const bool has_moved = bzs_sessions_reserve(to) && !bzs_session_is_over(&connection->session) &&
                           from->server->settings_epoch == loop->settings_seen && are_in_step(from, to) &&
                           move_with_pushes(loop, target, connection);
    if (has_moved) {
        bzs_sessions_remove(from, &connection->session);
        bzs_sessions_add(to, &connection->session);
        to->session_count++;
        from->session_count--;
    }
    pthread_mutex_unlock(&to->sessions_mutex);
    pthread_mutex_unlock(&from->sessions_mutex);
    return has_moved;
}

/** Returns true if the connection has left this loop. */
static bool move_connection(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_server *server = loop->worker.server;
    struct bzs_balance *balance = &loop->balance;
    struct bzs_loop *target =
        &loop->acceptor->loops[balance->gathers ? 0 : balance->next_loop % loop->acceptor->loop_count];
    bool has_moved = false;
    if (target == loop) {
        connection->is_gathered = balance->gathers;
        balance->next_loop++;
    } else if (can_move(loop, connection) && !detect_stall(target, loop->iteration_ms) &&
               pthread_rwlock_trywrlock(&server->session_moves) == 0) {
        has_moved = move_session(loop, target, connection);
        balance->next_loop += has_moved;
        pthread_rwlock_unlock(&server->session_moves);
    }
    return has_moved;
}

bool bzs_balance_before_serving(struct bzs_loop *loop, struct bzs_connection *connection) {
    return connection->is_gathered && !loop->balance.gathers && move_connection(loop, connection);
}

void bzs_balance_after_serving(struct bzs_loop *loop, struct bzs_connection *connection) {
    loop->balance.switches += connection->session.id != loop->balance.last_client;
    loop->balance.last_client = connection->session.id;
    if (connection->is_gathered != loop->balance.gathers)
        (void)move_connection(loop, connection);
}
