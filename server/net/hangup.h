/**
 * @file
 * @brief Finds out whether a client has closed its connection, before its loop has read the end of the input.
 *
 * An element that is popped for such a client would be lost. In general, the check takes a system call. It
 * needs none if the calling thread serves the client, and epoll has just reported that no client has hung up.
 */
#ifndef BLITZDB_SERVER_HANGUP_H
#define BLITZDB_SERVER_HANGUP_H

#include <sys/epoll.h>

#include "net/loop.h"

enum {
    /**
     * Epoll's report is trusted for this long after the loop has read its clock. A client that hangs up in
     * that time can lose an element, as it can while the reply is on its way.
     */
    BZS_HANGUP_REPORT_NS = 100000,
};

/** Records all `count` events that the loop's own thread has just received from bzs_wait_for_events(). */
void bzs_hangup_note_events(struct bzs_loop *loop, const struct epoll_event *events, int count);

/** Returns true if the client of a session has closed its connection. Any thread may call this. */
bool bzs_hangup_is_detected(const struct bzs_session *session);

#endif
