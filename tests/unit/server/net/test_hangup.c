/* Tests that a hangup is detected, and when that needs no system call. */
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/event_wait.h"
#include "net/hangup.h"
#include "net/send.h"
#include "server_fixture.h"

static struct bzs_connection *client;
static int clients_end;
static unsigned polls;

typeof(poll) __real_poll, __wrap_poll;

int __wrap_poll(struct pollfd *fds, nfds_t count, int timeout) {
    polls++;
    return __real_poll(fds, count, timeout);
}

static void open_server(void) {
    char settings[] = "port 0\nthreads 1\nloglevel warning\n ";
    int ends[2];
    create_server_with(settings);
    bzs_worker_enter(&loop->worker);
    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    cr_assert(
        bzs_loop_add(loop, (struct bzs_stream){.transport = &bzs_transport_plain, .fd = ends[0]}, -1, true));
    client = bzs_connection_of(BZS_LINK_OWNER(loop->worker.sessions.previous, struct bzs_session, all));
    clients_end = ends[1];
    polls = 0;
}

static void close_server(void) {
    close(clients_end);
    bzs_worker_enter(NULL);
    destroy_server();
}

TestSuite(hangup, .init = open_server, .fini = close_server);

/** Begins an iteration. It begins in the future, so that a slow test cannot make epoll's report too old. */
static void begin_iteration(void) {
    struct epoll_event events[BZS_EVENTS_MAX];
    bzs_hangup_note_events(loop, events, epoll_wait(loop->epoll_fd, events, BZS_EVENTS_MAX, 0));
    loop->worker.iteration_begin_ns = INT64_MAX;
}

static void update_interest(void) {
    bzs_link_append(&loop->active, &client->active);
    bzs_send_replies(loop);
}

/* The client only stops sending, as a TCP client that closes does. Closing would also cause EPOLLHUP. */
static void hang_up(void) {
    cr_assert_eq(shutdown(clients_end, SHUT_WR), 0);
}

static bool is_detected(void) {
    return bzs_hangup_is_detected(&client->session);
}

Test(hangup, a_recent_report_saves_the_system_call) {
    cr_assert_eq(write(clients_end, "PING\r\n", 6), 6);
    begin_iteration();
    cr_assert_not(is_detected());
    update_interest();
    begin_iteration();
    cr_assert_not(is_detected());
    cr_assert_eq(polls, 0);
}

Test(hangup, a_reported_hangup_is_detected_before_the_input_is_read) {
    cr_assert_eq(write(clients_end, "PING\r\n", 6), 6);
    hang_up();
    begin_iteration();
    cr_assert(is_detected());
}

Test(hangup, another_clients_hangup_does_not_count) {
    begin_iteration();
    bzs_hangup_note_events(loop, &(struct epoll_event){.events = EPOLLIN | EPOLLRDHUP}, 1);
    cr_assert_not(is_detected());
}

Test(hangup, an_old_report_is_not_trusted) {
    begin_iteration();
    hang_up();
    loop->worker.iteration_begin_ns =
        bzs_cycle_clock_read_exactly(&loop->worker.clock) - BZS_HANGUP_REPORT_NS;
    cr_assert(is_detected());
}

Test(hangup, an_incomplete_report_is_not_trusted) {
    static const struct epoll_event others[BZS_EVENTS_MAX];
    begin_iteration();
    hang_up();
    bzs_hangup_note_events(loop, others, BZS_EVENTS_MAX);
    cr_assert(is_detected());
    bzs_hangup_note_events(loop, others, -1); /* A signal has interrupted the wait. */
    cr_assert(is_detected());
}

Test(hangup, another_thread_does_not_use_the_report) {
    begin_iteration();
    hang_up();
    bzs_worker_enter(NULL);
    cr_assert(is_detected());
}

Test(hangup, a_client_that_is_not_being_read_is_checked) {
    client->stream.has_ended = true;
    client->commands_left = true;
    update_interest();
    hang_up();
    begin_iteration();
    cr_assert(is_detected());
}
