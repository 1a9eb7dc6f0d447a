/**
 * @file
 * @brief The end of a mailbox: a loop hands the envelopes to its clients, and does what others asked of it.
 *
 * Envelopes are delivered between commands, so they stand between replies and never inside one; behind held
 * replies they are held, too, because they stand behind them. A client that leaves more unread than
 * `client-output-buffer-limit` allows is closed.
 *
 * Only for the loop's own thread.
 */
#ifndef BLITZDB_SERVER_DELIVERY_H
#define BLITZDB_SERVER_DELIVERY_H

#include "net/loop.h"

/**
 * Handles the worker's pending events: delivers mail, marks killed clients for closing and rechecks waiting
 * sessions. The loop calls this before the first command of an iteration, and again at its end.
 */
void bzs_delivery_answer_calls(struct bzs_loop *loop);

/** Delivers the mail at once. Between two replies of the client that is running. */
void bzs_delivery_take_mail(struct bzs_loop *loop);

/** Adds the clients that got mail to the active connections of this iteration. */
void bzs_delivery_finish_too(struct bzs_loop *loop);

/** Looks for clients that were above their soft limit for too long. */
void bzs_delivery_sweep(struct bzs_loop *loop);

/** Closes a client that has too much unread. */
void bzs_delivery_drop_if_over(struct bzs_connection *connection);

#endif
