/**
 * @file
 * @brief An event for which one thread waits with a timeout, and which any thread or signal handler sets.
 *
 * A condition variable cannot be signalled from a signal handler, and musl has no semaphore that waits on the
 * monotonic clock. So the event is a futex. A zeroed structure is a valid event that is not set.
 */
#ifndef BZD_EVENT_H
#define BZD_EVENT_H

#include <stdatomic.h>
#include <stdint.h>

struct bzd_event {
    _Atomic uint32_t state;
};

/** Why bzd_event_wait() returned. */
enum bzd_event_result {
    BZD_EVENT_SET,
    BZD_EVENT_TIMED_OUT,
    BZD_EVENT_INTERRUPTED, /**< a signal handler ran in this thread */
    BZD_EVENT_SPURIOUS,
};

/**
 * Sets the event and wakes the waiting thread, which may free the event at once. This function is
 * async-signal-safe.
 */
void bzd_event_set(struct bzd_event *event);

/** Waits until the event is set, and clears it. This is not a cancellation point. */
enum bzd_event_result bzd_event_wait(struct bzd_event *event, uint64_t timeout_ns);

#endif
