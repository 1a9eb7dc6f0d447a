#include "os/event.h"

#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { EVENT_IS_CLEAR, EVENT_IS_SET, EVENT_HAS_SLEEPER };

/* FUTEX_WAIT_PRIVATE and FUTEX_WAKE_PRIVATE of futex(2). They are defined here because musl does not include
 * the kernel's headers. */
enum { OPERATION_WAIT = 128, OPERATION_WAKE = 129 };

void bzd_event_set(struct bzd_event *event) {
    if (atomic_exchange(&event->state, EVENT_IS_SET) != EVENT_HAS_SLEEPER)
        return;
    int saved_errno = errno;
    (void)syscall(SYS_futex, &event->state, OPERATION_WAKE, 1, NULL, NULL, 0);
    errno = saved_errno;
}

enum bzd_event_result bzd_event_wait(struct bzd_event *event, uint64_t timeout_ns) {
    const struct timespec timeout = {(time_t)(timeout_ns / 1000000000), (long)(timeout_ns % 1000000000)};
    uint32_t expected = EVENT_IS_CLEAR;
    int error = 0;
    if (atomic_compare_exchange_strong(&event->state, &expected, EVENT_HAS_SLEEPER) &&
        syscall(SYS_futex, &event->state, OPERATION_WAIT, EVENT_HAS_SLEEPER, &timeout, NULL, 0) != 0)
        error = errno;
    if (error == EINTR) {
        /* An event that was set meanwhile stays set for the next wait. */
        expected = EVENT_HAS_SLEEPER;
        (void)atomic_compare_exchange_strong(&event->state, &expected, EVENT_IS_CLEAR);
        return BZD_EVENT_INTERRUPTED;
    }
    if (atomic_exchange(&event->state, EVENT_IS_CLEAR) == EVENT_IS_SET)
        return BZD_EVENT_SET;
    return error == ETIMEDOUT ? BZD_EVENT_TIMED_OUT : BZD_EVENT_SPURIOUS;
}
