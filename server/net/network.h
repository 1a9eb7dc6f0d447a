/**
 * @file
 * @brief The listening sockets and the event loops of a server.
 *
 *     listener --> loop 0 .. loop N-1     (each has a thread, an epoll set, connections and a worker)
 */
#ifndef BLITZDB_SERVER_NETWORK_H
#define BLITZDB_SERVER_NETWORK_H

#include "net/admission.h"

/** The network of a server. It is constant while its threads run. */
struct bzs_network {
    struct bzs_server *server;
    struct bzs_acceptor acceptor;
};

/** The result of bzs_network_open(). */
enum bzs_network_result {
    BZS_NETWORK_OK = 0,
    BZS_NETWORK_FAILED,      /**< Memory or descriptors ran out, or the TLS settings are invalid. */
    BZS_NETWORK_BIND_FAILED, /**< An address could not be bound. */
};

/**
 * Binds the configured addresses and initializes the loops. A failure is logged. The caller must close the
 * network after a failure too.
 */
enum bzs_network_result bzs_network_open(struct bzs_network *network, struct bzs_server *server);

/** Starts the threads of the loops. Returns false if a thread could not be created. */
bool bzs_network_start(struct bzs_network *network);

/** Waits for the threads to exit after the server has been stopped. */
void bzs_network_join(struct bzs_network *network);

/** Closes all connections and listeners, and frees the loops. Their threads must have ended. */
void bzs_network_close(struct bzs_network *network);

#endif
