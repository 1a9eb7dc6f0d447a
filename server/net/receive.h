/**
 * @file
 * @brief From the sockets to the commands: what is received in a turn of a loop, and run.
 *
 * Connections that send one command and wait for its answer come in crowds. So short input of several
 * connections is received in one system call, before any of it is run, and the memory that its keys need is
 * loaded meanwhile for all of them together.
 *
 * Only for the loop's own thread.
 */
#ifndef BLITZDB_SERVER_RECEIVE_H
#define BLITZDB_SERVER_RECEIVE_H

#include "net/loop.h"

/** Receives what epoll has told of, or nothing if the connection has had its turn. */
void bzs_receive_event(struct bzs_loop *loop, struct bzs_connection *connection, uint32_t events);

/** Receives once more what has arrived: the loop ends. */
void bzs_receive_last(struct bzs_loop *loop, struct bzs_connection *connection);

/** Receives and runs what waits for that. */
void bzs_receive_flush(struct bzs_loop *loop);

/** Goes on with commands that were left over. */
void bzs_receive_run_buffered(struct bzs_loop *loop, struct bzs_connection *connection);

#endif
