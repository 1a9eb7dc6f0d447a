/* Tests when a loop sets its timer, and that the timer and the wakeup end a wait each time. */
#include <errno.h>
#include <sys/timerfd.h>

#include "base/clock.h"
#include "net/event_wait.h"
#include "server_fixture.h"

enum { MINUTE_MS = 60000, SHORT_MS = 3, LONG_MS = 20 };

static unsigned timer_sets;
static bool timer_fails;
static int last_timeout;

typeof(timerfd_settime) __real_timerfd_settime, __wrap_timerfd_settime;
typeof(epoll_wait) __real_epoll_wait, __wrap_epoll_wait;

int __wrap_timerfd_settime(int fd, int flags, const struct itimerspec *value, struct itimerspec *old) {
    timer_sets++;
    if (!timer_fails)
        return __real_timerfd_settime(fd, flags, value, old);
    errno = EPERM;
    return -1;
}

int __wrap_epoll_wait(int fd, struct epoll_event *events, int count, int timeout) {
    last_timeout = timeout;
    return __real_epoll_wait(fd, events, count, timeout);
}

static void open_server(void) {
    char settings[] = "port 0\nthreads 1\nloglevel warning\n ";
    struct epoll_event events[BZS_EVENTS_MAX];
    create_server_with(settings);
    loop->worker.has_fixed_time = false;
    atomic_store(&loop->worker.events, 0);
    (void)epoll_wait(loop->epoll_fd, events, BZS_EVENTS_MAX, 0); /* This discards the wakeups of the start. */
}

TestSuite(event_wait, .init = open_server, .fini = destroy_server, .timeout = 30);

/** Waits with a deadline that is `delay_ms` away, and returns the number of events. */
static int wait_for(int64_t delay_ms) {
    struct epoll_event events[BZS_EVENTS_MAX];
    bzs_worker_read_clocks(&loop->worker);
    loop->worker.wait_until_ms = loop->worker.tick_ms + delay_ms;
    return bzs_wait_for_events(loop, events);
}

static void expect_wakeup_before(int64_t delay_ms) {
    bzs_loop_wake(&loop->worker);
    cr_assert_eq(wait_for(delay_ms), 1);
}

/** Expects that only the deadline ends a wait. */
static void expect_deadline_after(int64_t delay_ms, int event_count) {
    cr_assert_eq(wait_for(delay_ms), event_count);
    cr_assert_geq(bzs_clock_ms(CLOCK_MONOTONIC), loop->worker.wait_until_ms);
}

Test(event_wait, later_deadlines_keep_the_timer) {
    for (int64_t minutes = 1; minutes <= 5; minutes++) {
        expect_wakeup_before(minutes * MINUTE_MS);
        cr_assert_eq(last_timeout, -1);
    }
    cr_assert_eq(timer_sets, 1);
}

Test(event_wait, an_earlier_deadline_sets_the_timer_again) {
    expect_wakeup_before(MINUTE_MS);
    expect_deadline_after(LONG_MS, 1);
    cr_assert_eq(timer_sets, 2);
}

Test(event_wait, an_expired_timer_is_set_again) {
    for (unsigned round = 1; round <= 3; round++) {
        expect_deadline_after(LONG_MS, 1);
        cr_assert_eq(timer_sets, round);
    }
}

Test(event_wait, a_wakeup_and_an_expiry_are_reported_once) {
    expect_wakeup_before(MINUTE_MS);
    expect_deadline_after(LONG_MS, 1);
    expect_deadline_after(SHORT_MS, 0);
}

Test(event_wait, a_short_wait_needs_no_timer) {
    expect_deadline_after(SHORT_MS, 0);
    cr_assert_eq(last_timeout, SHORT_MS);
    cr_assert_eq(timer_sets, 0);
}

Test(event_wait, the_deadline_holds_if_the_timer_fails) {
    timer_fails = true;
    expect_deadline_after(LONG_MS, 0);
    timer_fails = false;
    expect_deadline_after(LONG_MS, 1);
}
