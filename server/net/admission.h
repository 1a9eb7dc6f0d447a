/**
 * @file
 * @brief Accepts connections, and either refuses them or gives them to the loop that has the fewest.
 *
 * Every loop listens on all sockets. A loop that runs out of file descriptors stops listening for a short
 * time, because retrying at once would spin. Unless noted otherwise, only the loop's own thread calls these
 * functions.
 */
#ifndef BLITZDB_SERVER_ADMISSION_H
#define BLITZDB_SERVER_ADMISSION_H

#include "net/loop.h"
#include "transport/listener.h"

/** The listening sockets, and the loops that can take their connections. */
struct bzs_acceptor {
    /* Constant while the threads run */
    struct bzs_listener listener;
    struct bzs_loop *loops; /**< loop_count of them */
    unsigned loop_count;
    /** Whether `last_fd` is used. It is false if a client closes the database itself (embedded.h). */
    bool keeps_last;
    /* Atomic */
    _Atomic int last_fd; /**< The socket on which SHUTDOWN arrived, or -1. It is closed after the database. */
};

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
