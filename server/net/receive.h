/**
 * @file
 * @brief Receives the input of the connections that are ready, and runs their commands.
 *
 * Many clients send one short command and wait for its reply. The short inputs of several connections are
 * therefore received as a batch, in one system call. The memory for their keys is prefetched before the first
 * command runs.
 *
 * Only the loop's own thread calls these functions.
 */
#ifndef BLITZDB_SERVER_RECEIVE_H
#define BLITZDB_SERVER_RECEIVE_H

#include "net/loop.h"

/**
 * Handles the epoll events of a connection. Its commands run at the latest in bzs_receive_flush(). A
 * connection that has already run in this iteration is not read.
 */
void bzs_receive_event(struct bzs_loop *loop, struct bzs_connection *connection, uint32_t events);

/** Receives and runs the input of a connection for the last time, when the loop stops. */
void bzs_receive_last(struct bzs_loop *loop, struct bzs_connection *connection);

/** Receives the input of the connections in the loop's batch, and runs their commands. */
void bzs_receive_flush(struct bzs_loop *loop);

/** Runs the commands that a connection has buffered in an earlier iteration. */
void bzs_receive_run_buffered(struct bzs_loop *loop, struct bzs_connection *connection);

#endif
