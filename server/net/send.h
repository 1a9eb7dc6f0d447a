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

/** Receives what epoll has told of, or nothing if the connection has had its turn. */
void bzs_receive_event(struct bzs_loop *loop, struct bzs_connection *connection, uint32_t events);

/** Receives once more what has arrived: the loop ends. */
void bzs_receive_last(struct bzs_loop *loop, struct bzs_connection *connection);

/** Ends the turn of all its connections: sends what may leave and decides what each waits for next. */
void bzs_send_replies(struct bzs_loop *loop);

#endif
