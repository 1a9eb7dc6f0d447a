/**
 * @file
 * @brief Accepts connections, and either refuses them or gives them to a loop (balance.h).
 *
 * Every loop listens on all sockets. A loop that runs out of file descriptors stops listening for a short
 * time, because retrying at once would spin. Unless noted otherwise, only the loop's own thread calls these
 * functions.
 */
#ifndef BLITZDB_SERVER_ADMISSION_H
#define BLITZDB_SERVER_ADMISSION_H

#include "net/acceptor.h"

/** Adds the listening sockets to the loop's epoll set. Returns false on failure. */
bool bzs_admission_begin(struct bzs_loop *loop);

/** Removes the listening sockets from the loop's epoll set. */
void bzs_admission_end(struct bzs_loop *loop);

/** Listens again if the loop had run out of descriptors and its pause is over. */
void bzs_admission_retry(struct bzs_loop *loop);

/** Accepts the pending connections of a listening socket. */
void bzs_admission_accept(struct bzs_loop *loop, const struct bzs_socket *socket);

/**
 * Admits a stream, or refuses and closes it. The remote address of the socket `address_fd` counts as the
 * client's address. Any thread may call this function.
 */
void bzs_admission_admit(const struct bzs_loop *loop, struct bzs_stream *stream, int address_fd);

#endif
