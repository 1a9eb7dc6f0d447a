#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "net/loop.h"
#include "session/background.h"
#include "session/dispatch/accounting.h"
#include "session/shared/shared.h"
#include "session/suspend.h"

bool bzs_loop_watch(const struct bzs_loop *loop, int fd, uint32_t events, void *owner) {
    struct epoll_event event = {.events = events, .data.ptr = owner};
    return epoll_ctl(loop->epoll_fd, EPOLL_CTL_ADD, fd, &event) == 0;
}

void bzs_loop_wake(struct bzs_worker *worker) {
    eventfd_write(bzs_loop_of(worker)->wake_fd, 1);
}

bool bzs_loop_init(struct bzs_loop *loop, struct bzs_server *server, struct bzs_acceptor *acceptor,
                   const struct bzs_worker_owner *owner) {
    struct bzs_account *account = bzs_account_create();
    *loop = (struct bzs_loop){.acceptor = acceptor};
    bzs_worker_init(&loop->worker, server, account, owner);
    bzs_link_init(&loop->active);
    bzs_link_init(&loop->runnable);
    bzs_link_init(&loop->held);
    bzs_link_init(&loop->mailed);
    bzs_deadlines_init(&loop->blocked);
    for (size_t i = 0; i < BZS_REPLICA_QUEUES; i++)
        bzs_link_init(&loop->replica_waits[i]);
    bzs_link_init(&loop->forwarding.links);
    loop->iteration_ms = loop->worker.tick_ms;
    loop->read_buffer = malloc(BZS_READ_SIZE + BZS_TRANSFERS_MAX * BZS_SHORT_READ_SIZE);
    loop->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    loop->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    loop->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    loop->ring = server->config->uses_uring ? bzs_ring_create() : NULL;
    return loop->read_buffer != NULL && account != NULL && loop->epoll_fd >= 0 && loop->wake_fd >= 0 &&
           loop->timer_fd >= 0 && bzs_loop_watch(loop, loop->wake_fd, EPOLLIN | EPOLLET, loop) &&
           bzs_loop_watch(loop, loop->timer_fd, EPOLLIN | EPOLLET, loop);
}

void bzs_loop_deinit(struct bzs_loop *loop) {
    struct bzs_link *sessions = &loop->worker.sessions;
    while (!bzs_link_is_alone(sessions)) {
        struct bzs_session *session = BZS_LINK_OWNER(sessions->next, struct bzs_session, all);
        bzs_sessions_remove(&loop->worker, session);
        bzs_connection_destroy(bzs_connection_of(session));
    }
    /* This frees the background commands, because their sessions are gone. */
    (void)bzs_session_collect_background(&loop->worker);
    if (loop->epoll_fd >= 0)
        close(loop->epoll_fd);
    if (loop->wake_fd >= 0)
        close(loop->wake_fd);
    if (loop->timer_fd >= 0)
        close(loop->timer_fd);
    bzs_ring_destroy(loop->ring);
    free(loop->read_buffer);
    bzs_reply_pool_deinit(&loop->buffers);
    bzs_mail_deinit(&loop->mail);
    bzs_worker_deinit(&loop->worker);
    bzs_account_destroy(loop->worker.account);
}

void bzs_loop_join(struct bzs_loop *loop) {
    if (loop->has_thread)
        pthread_join(loop->thread, NULL);
    loop->has_thread = false;
}

/** Adds a connection to a loop, unless the loop is stopping. From then on only that loop may use it. */
static bool join(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_worker *worker = &loop->worker;
    pthread_mutex_lock(&worker->sessions_mutex);
    bool joined = bzs_sessions_reserve(worker);
    if (joined) {
        bzs_sessions_add(worker, &connection->session);
        bzs_session_follow(&connection->session); /* The loop may have just updated its other sessions. */
        atomic_fetch_add(&worker->session_count, 1);
        joined = connection->session.is_forwarded ||
                 bzs_loop_watch(loop, connection->stream.fd, connection->stream.interest, connection);
        if (!joined) {
            bzs_sessions_remove(worker, &connection->session);
            atomic_fetch_sub(&worker->session_count, 1);
        }
    }
    pthread_mutex_unlock(&worker->sessions_mutex);
    return joined;
}

bool bzs_loop_add_connection(struct bzs_loop *loop, struct bzs_connection *connection) {
    struct bzs_session *session = &connection->session;
    session->created_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    session->last_ms = session->created_ms;
    session->unauthenticated_since_ms = session->created_ms;
    connection->stream.interest = BZS_INPUT_EVENTS;
    return join(loop, connection);
}

bool bzs_loop_add(struct bzs_loop *loop, struct bzs_stream stream, int address_fd, bool is_gathered) {
    struct bzs_connection *connection = bzs_connection_create_as(&loop->worker, stream, address_fd);
    if (connection == NULL) {
        stream.transport->close(&stream);
        return false;
    }
    connection->is_gathered = is_gathered;
    bool is_unauthenticated = !connection->session.authenticated || stream.is_handshaking;
    if (!bzs_loop_add_connection(loop, connection)) {
        bzs_connection_destroy(connection);
        return false;
    }
    /* The loop may be waiting without a timeout, and now has the deadline of a login to watch. */
    if (is_unauthenticated)
        bzs_loop_wake(&loop->worker);
    return true;
}
