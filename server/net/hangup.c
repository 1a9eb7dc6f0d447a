#include "net/hangup.h"

#include <poll.h>

#include "net/event_wait.h"
#include "net/tunnel.h"

void bzs_hangup_note_events(struct bzs_loop *loop, const struct epoll_event *events, int count) {
    uint32_t reported = 0;
    for (int i = 0; i < count; i++)
        reported |= events[i].events;
    const bool is_complete = count >= 0 && count < BZS_EVENTS_MAX;
    loop->knows_all_connected = is_complete && (reported & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) == 0;
}

/** Returns true if the last epoll_wait() of this thread is recent, and would have reported the hangup. */
static bool is_known_to_be_open(const struct bzs_connection *connection) {
    struct bzs_worker *worker = connection->session.worker;
    return bzs_worker_is_current(worker) && bzs_loop_of(worker)->knows_all_connected &&
           (connection->stream.interest & EPOLLRDHUP) != 0 &&
           bzs_cycle_clock_read(&worker->clock) - worker->iteration_begin_ns < BZS_HANGUP_REPORT_NS;
}

bool bzs_hangup_is_detected(const struct bzs_session *session) {
    const struct bzs_connection *connection = BZS_LINK_OWNER(session, const struct bzs_connection, session);
    if (session->fd < 0) /* A forwarded client has a tunnel instead of a socket. */
        return connection->tunnel != NULL && connection->tunnel->has_hung_up;
    if (is_known_to_be_open(connection))
        return false;
    struct pollfd end = {.fd = session->fd, .events = POLLRDHUP};
    return poll(&end, 1, 0) > 0;
}
