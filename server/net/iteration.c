/**
 * @file
 * @brief The thread of an event loop, and the steps of one iteration.
 */
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include "net/admission.h"
#include "net/balance.h"
#include "net/delivery.h"
#include "net/durability.h"
#include "net/event_wait.h"
#include "net/forwarding.h"
#include "net/hangup.h"
#include "net/loop.h"
#include "net/receive.h"
#include "net/role_epoch.h"
#include "net/send.h"
#include "net/sweep.h"
#include "pubsub/broadcast.h"
#include "pubsub/tracking.h"
#include "session/shared/server.h"

enum {
    STOP_MS = 5000,                /* How long a stopping loop waits for clients to read. */
    TRACKING_EVICTIONS_MAX = 1000, /* The most tracked keys evicted in one iteration. */
};

static struct bzs_connection *first_of(const struct bzs_link *list) {
    return BZS_LINK_OWNER(list->next, struct bzs_connection, active);
}

static void handle(struct bzs_loop *loop, const struct epoll_event *event) {
    if (event->data.ptr == loop)
        return; /* The wakeup and the timer only end the wait. */
    if (bzs_listener_has(&loop->acceptor->listener, event->data.ptr))
        bzs_admission_accept(loop, event->data.ptr);
    else if (!bzs_forwarding_note_events(loop, event->data.ptr, event->events) &&
             !bzs_balance_before_serving(loop, event->data.ptr))
        bzs_receive_event(loop, event->data.ptr, event->events);
}

/** Stops accepting, receives the last input, and has each client closed once it has its replies. */
static void begin_stop(struct bzs_loop *loop) {
    struct bzs_worker *worker = &loop->worker;
    loop->stop_by_ms = worker->tick_ms + STOP_MS;
    bzs_admission_end(loop);
    pthread_mutex_lock(&worker->sessions_mutex);
    worker->closed = true; /* No other thread adds a session from now on. */
    pthread_mutex_unlock(&worker->sessions_mutex);
    for (struct bzs_link *link = worker->sessions.next; link != &worker->sessions; link = link->next)
        bzs_receive_last(loop, bzs_connection_of(BZS_LINK_OWNER(link, struct bzs_session, all)));
}

static void follow(void *user, struct bzs_session *session) {
    (void)user;
    bzs_session_follow(session);
}

/** Applies the current settings to every session, and switches the sessions to the loaded database. */
static void follow_server(struct bzs_loop *loop) {
    struct bzs_server *server = loop->worker.server;
    loop->settings_seen = atomic_load(&server->settings_epoch);
    bool is_loaded = loop->worker.loading && atomic_load(&server->db) != atomic_load(&server->placeholder);
    bzs_sessions_of_worker(&loop->worker, follow, NULL);
    if (is_loaded) {
        loop->worker.loading = false;
        bzs_server_note_worker_attached(server);
    }
}

/** Answers the calls to this worker, and runs the connections that can continue without new input. */
static void run_runnable(struct bzs_loop *loop) {
    bzs_delivery_answer_calls(loop);
    while (!bzs_link_is_alone(&loop->runnable))
        /* This moves the connection to `active`. */
        bzs_receive_run_buffered(loop, first_of(&loop->runnable));
}

/**
 * Runs the commands that were left from the previous iteration, and then handles the new events. The blocked
 * clients that those commands have served get their replies in the same iteration.
 */
static void run_ready(struct bzs_loop *loop, const struct epoll_event *events, int count) {
    bzs_hangup_note_events(loop, events, count);
    run_runnable(loop);
    for (int i = 0; i < count; i++)
        handle(loop, &events[i]);
    bzs_receive_flush(loop);
    if ((atomic_load_explicit(&loop->worker.events, memory_order_relaxed) & BZS_WORKER_BACKGROUND) != 0)
        run_runnable(loop);
    bzs_forwarding_serve(loop);
    loop->knows_all_connected = false; /* The rest of the iteration may change what epoll watches. */
}

/** Writes the log, and then sends or holds the replies of the iteration. */
static void finish(struct bzs_loop *loop, bool is_drained) {
    bzs_durability_write_log(loop);
    bzs_worker_wake_others(&loop->worker);
    bzs_durability_update(loop, is_drained);
    bzs_broadcast_end(&loop->worker.server->hub);
    bzs_delivery_answer_calls(loop); /* This delivers the pushes of this iteration's commands. */
    bzs_delivery_finish_too(loop);
    bzs_send_replies(loop);
    bzs_forwarding_flush(loop);
}

static void iterate(struct bzs_loop *loop) {
    struct bzs_worker *worker = &loop->worker;
    struct bzs_server *server = worker->server;
    struct epoll_event events[BZS_EVENTS_MAX];
    bzs_worker_wake_others(worker); /* The end of the previous iteration may have notified other workers. */
    int count = bzs_wait_for_events(loop, events);
    bzs_counter_add(&worker->counters.iterations, 1);
    bzs_worker_read_clocks(worker);
    int64_t begin_ns = worker->iteration_begin_ns;
    loop->iteration_ms = worker->tick_ms;
    bzs_admission_retry(loop);
    bzs_balance_begin_iteration(loop);
    if (atomic_load_explicit(&server->settings_epoch, memory_order_relaxed) != loop->settings_seen)
        follow_server(loop);
    bzs_broadcast_begin(); /* finish() ends the batch before it sends the replies */
    run_ready(loop, events, count);
    bzs_tracking_evict(&server->hub, TRACKING_EVICTIONS_MAX);
    bzs_sweep(loop);
    bzs_role_epoch_close_writers(loop);
    if (loop->stop_by_ms == 0 && atomic_load(&server->stopping))
        begin_stop(loop);
    finish(loop, count == 0);
    const int64_t end_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    bzs_counter_add(&worker->counters.iteration_ns, (uint64_t)(end_ns - begin_ns));
    bzs_balance_end_iteration(loop, end_ns / 1000000);
}

static void *run(void *argument) {
    struct bzs_loop *loop = argument;
    struct bzs_worker *worker = &loop->worker;
    struct bzs_server *server = worker->server;
    bool stopped = false;
    bzs_worker_enter(worker);
    while (!stopped) {
        iterate(loop);
        stopped = loop->stop_by_ms != 0 &&
                  (worker->tick_ms >= loop->stop_by_ms || atomic_load(&worker->session_count) == 0);
    }
    if (atomic_fetch_sub(&server->workers_running, 1) == 1)
        eventfd_write(server->stopped_fd, 1);
    return NULL;
}

bool bzs_loop_start(struct bzs_loop *loop) {
    loop->has_thread = pthread_create(&loop->thread, NULL, run, loop) == 0;
    return loop->has_thread;
}
