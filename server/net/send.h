/**
 * @file
 * @brief Sends the replies at the end of an event loop iteration, and closes the connections that are done.
 *
 * The replies of an iteration are sent together. If they were sent one by one, each would wake a client
 * thread that has gone back to sleep, which costs 5 % of the time at a pipeline depth of 16.
 *
 * Only the loop's own thread calls this function.
 */
#ifndef BLITZDB_SERVER_SEND_H
#define BLITZDB_SERVER_SEND_H

#include "net/loop.h"

/**
 * Sends the output of the connections in `loop->active`. Each is then closed or set up for its next epoll
 * events.
 */
void bzs_send_replies(struct bzs_loop *loop);

#endif
