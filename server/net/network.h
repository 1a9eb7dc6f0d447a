/**
 * @file
 * @brief What connects a server with its clients: the listening sockets and the loops.
 *
 *     listener --> loop 0 .. loop N-1     each: a thread, an epoll set, its connections, a worker
 */
#ifndef BLITZDB_SERVER_NETWORK_H
#define BLITZDB_SERVER_NETWORK_H

#include "net/admission.h"

/** The network of one server; constant while its threads run. */
struct bzs_network {
    struct bzs_server *server;
    struct bzs_acceptor acceptor;
};

/** How an attempt to open it ended. */
enum bzs_network_result {
    BZS_NETWORK_OK = 0,
    BZS_NETWORK_FAILED,      /**< memory or descriptors ran out, or the settings for TLS cannot be used */
    BZS_NETWORK_BIND_FAILED, /**< an address could not be bound */
};

/** Binds the addresses of the configuration and prepares the loops; says in the log why it failed. Then, too,
 * it has to be closed. */
enum bzs_network_result bzs_network_open(struct bzs_network *network, struct bzs_server *server);

/** Starts the threads; false if the system refused one. */
bool bzs_network_start(struct bzs_network *network);

/** Waits for the end of the threads, once the server was stopped. */
void bzs_network_join(struct bzs_network *network);

/** Closes the connections and sockets and releases everything. The one socket that is left is the caller's to
 * close, behind the database; -1: there is none. */
int bzs_network_close(struct bzs_network *network);

#endif
