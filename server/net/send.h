/**
 * @file
 * @brief One connection in a turn of its loop: what epoll tells of it, and at the end of the turn send or
 * close.
 *
 * Only for the loop's own thread.
 */
#ifndef BLITZDB_SERVER_SEND_H
#define BLITZDB_SERVER_SEND_H

#include "net/loop.h"

/** Ends the turn of all its connections: sends what may leave and decides what each waits for next. */
void bzs_send_replies(struct bzs_loop *loop);

#endif
