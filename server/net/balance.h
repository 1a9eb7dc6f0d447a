/**
 * @file
 * @brief Keeps all connections on the first loop while the load is light, and spreads them when it grows.
 *
 * One thread serves a light load with less CPU time than several. It is woken less often, finds the data in
 * its own cache, and never waits for a lock. A connection moves at the end of an iteration in which it was
 * active, so idle connections cost nothing. A loop that is stalled by a slow command gets no connections.
 * A high load returns to one thread if several threads turn out to be slower (spread_trial.h).
 *
 * Connections are always spread, and never move, if the setting `threads` names a number. In a Raft group,
 * only the leader *gathers* connections, which means moving them to the first loop. New connections of a
 * member go to the least busy loop, because a connection cannot move once it has a tunnel.
 */
#ifndef BLITZDB_SERVER_BALANCE_H
#define BLITZDB_SERVER_BALANCE_H

#include "net/loop.h"

/** Gives a new stream to a suitable loop, as bzs_loop_add() does. Any thread may call this. */
bool bzs_balance_add(const struct bzs_acceptor *acceptor, struct bzs_stream stream, int address_fd);

/** Measures the load, and decides whether this iteration gathers or spreads connections. */
void bzs_balance_begin_iteration(struct bzs_loop *loop);

/** Notes that the loop is about to wait for events. */
void bzs_balance_end_iteration(struct bzs_loop *loop, int64_t now_ms);

/**
 * Moves a gathered connection to another loop before its input is read, if the loop has stopped gathering. On
 * a former leader, that input could open a tunnel, after which the connection cannot move. Returns true if
 * another loop now owns the connection, and will get its events.
 */
bool bzs_balance_before_serving(struct bzs_loop *loop, struct bzs_connection *connection);

/**
 * Notes that the loop has finished with a connection for this iteration, and moves the connection if it
 * should and can move. Another thread may own the connection when this returns.
 */
void bzs_balance_after_serving(struct bzs_loop *loop, struct bzs_connection *connection);

#endif
