/**
 * @file
 * @brief Waits for the events of a loop, until its earliest deadline at the latest.
 *
 * A timeout of epoll_wait(2) makes the kernel start and cancel a timer in each call, although the deadline
 * rarely changes between two calls. A loop therefore has its own timer for long waits, and sets it only if it
 * would expire too late. A timer that expires too early only causes an iteration without work.
 */
#ifndef BLITZDB_SERVER_EVENT_WAIT_H
#define BLITZDB_SERVER_EVENT_WAIT_H

#include <sys/epoll.h>

#include "net/loop.h"

/** The most ready descriptors that one iteration handles. */
enum { BZS_EVENTS_MAX = 256 };

/** Waits until the loop has work, and returns the number of events. Only the loop's own thread calls this. */
int bzs_wait_for_events(struct bzs_loop *loop, struct epoll_event events_out[BZS_EVENTS_MAX]);

#endif
