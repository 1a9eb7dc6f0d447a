/**
 * @file
 * @brief Accepts connections and decides what becomes of them: refused, or given to the loop with the fewest.
 *
 * Every loop listens to all sockets. Where descriptors have run out it rests, because accepting again at once
 * would only spin. Only for the loop's own thread.
 */
#ifndef BLITZDB_SERVER_ADMISSION_H
#define BLITZDB_SERVER_ADMISSION_H

#include "net/loop.h"
#include "transport/listener.h"

/** Where connections come in, and which loops they may go to. */
struct bzs_acceptor {
    /* Constant while the threads run */
    struct bzs_listener listener;
    struct bzs_loop *loops; /**< loop_count of them */
    unsigned loop_count;
    bool
        keeps_last; /**< `last_fd` is kept; false where a client itself closes the database, see embedded.h */
    /* Atomic */
    _Atomic int last_fd; /**< the socket that SHUTDOWN came through, closed behind the database; -1: none */
};

/** Begins to listen, again after a rest; false if the system refused. */
bool bzs_admission_begin(struct bzs_loop *loop);

/** Listens no more. */
void bzs_admission_end(struct bzs_loop *loop);

/** Listens again if the rest is over. */
void bzs_admission_retry(struct bzs_loop *loop);

/** Takes those who wait at a socket that is listened to. */
void bzs_admission_accept(struct bzs_loop *loop, const struct bzs_socket *socket);

/** Lets a stream in, or refuses and closes it, as the peer of the socket `address_fd`. This one is for any
 * thread. */
void bzs_admission_admit(const struct bzs_loop *loop, struct bzs_stream *stream, int address_fd);

#endif
