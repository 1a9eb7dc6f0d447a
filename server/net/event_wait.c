#include "net/event_wait.h"

#include <limits.h>
#include <sys/timerfd.h>

#include "base/clock.h"
#include "net/forwarding.h"
#include "net/sweep.h"
#include "pubsub/tracking.h"
#include "session/shared/server.h"

/* A shorter wait often lasts until its deadline, and setting the timer would add a system call to it. */
enum { TIMER_WAIT_MIN_MS = 10 };

/** Returns `wait_ms`, or the milliseconds until `until_ms` if that is sooner. */
static int64_t sooner(const struct bzs_loop *loop, int64_t wait_ms, int64_t until_ms) {
    int64_t left_ms = until_ms - loop->worker.tick_ms;
    return left_ms < wait_ms ? left_ms : wait_ms;
}

/** Returns the milliseconds until the loop has work without an event, or -1 if it has no deadline. */
static int wait_ms(const struct bzs_loop *loop) {
    const struct bzs_worker *worker = &loop->worker;
    int64_t wait = INT_MAX;
    bool gathers = loop->must_sync && !bzs_syncer_is_busy(&worker->server->syncer);
    bool is_called = atomic_load(&worker->events) != 0; /* A worker that notifies itself is not woken. */
    bool evicts = bzs_tracking_is_over_limit(&worker->server->hub);
    if (gathers || is_called || evicts || !bzs_link_is_alone(&loop->runnable))
        return 0;
    if (loop->listen_again_ms != 0)
        wait = sooner(loop, wait, loop->listen_again_ms);
    if (bzs_sweep_is_due(loop))
        wait = wait < BZS_SWEEP_MS ? wait : BZS_SWEEP_MS;
    if (worker->wait_until_ms != INT64_MAX)
        wait = sooner(loop, wait, worker->wait_until_ms);
    wait = sooner(loop, wait, loop->blocked.earliest_ms);
    if (loop->stop_by_ms != 0)
        wait = sooner(loop, wait, loop->stop_by_ms);
    if (loop->close_writers_ms != 0)
        wait = sooner(loop, wait, loop->close_writers_ms);
    wait = sooner(loop, wait, bzs_forwarding_due_ms(loop));
    return wait == INT_MAX ? -1 : wait > 0 ? (int)wait : 0;
}

/** Makes sure that the loop's timer expires within `wait` milliseconds. Returns false on failure. */
static bool set_timer(struct bzs_loop *loop, int wait) {
    const int64_t tick_ms = loop->worker.tick_ms;
    if (tick_ms < loop->timer_ms && loop->timer_ms <= tick_ms + wait)
        return true;
    const int64_t expiry_ms = bzs_clock_ms(CLOCK_MONOTONIC) + wait;
    const struct itimerspec delay = {.it_value = {wait / 1000, wait % 1000 * 1000000L}};
    if (timerfd_settime(loop->timer_fd, 0, &delay, NULL) != 0)
        return false;
    loop->timer_ms = expiry_ms;
    return true;
}

int bzs_wait_for_events(struct bzs_loop *loop, struct epoll_event events_out[BZS_EVENTS_MAX]) {
    const int wait = wait_ms(loop);
    const bool has_timer = wait >= TIMER_WAIT_MIN_MS && set_timer(loop, wait);
    return epoll_wait(loop->epoll_fd, events_out, BZS_EVENTS_MAX, has_timer ? -1 : wait);
}
