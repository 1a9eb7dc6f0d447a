/**
 * @file
 * @brief A server that runs: what sessions share, the network and the port for who watches it, from start to
 *        end in their right order.
 */
#ifndef BLITZDB_SERVER_INSTANCE_H
#define BLITZDB_SERVER_INSTANCE_H

#include "net/network.h"
#include "session/shared/server.h"

struct bzs_admin_http;

/** One instance. */
struct bzs_instance {
    struct bzs_server *server;
    struct bzs_network network;
    struct bzs_admin_http *http; /**< NULL: no HTTP port */
};

/** How the creation ended. */
enum bzs_instance_result {
    BZS_INSTANCE_OK = 0,
    BZS_INSTANCE_FAILED,      /**< memory, threads or descriptors ran out */
    BZS_INSTANCE_BIND_FAILED, /**< an address could not be bound */
};

/** Binds the addresses of the configuration and prepares the threads; says in the log why it failed. */
enum bzs_instance_result bzs_instance_open(struct bzs_instance *instance, struct bzs_config *config,
                                           struct bzs_messages *messages);

/**
 * Starts to load the database and to accept connections; false if the system refused a thread (those that run
 * are stopped again). Once `loader.done_fd` of the server is readable, bzs_server_attach() has to be called;
 * a database that is there at once is taken over before the first command.
 */
bool bzs_instance_start(struct bzs_instance *instance);

/** As bzs_server_attach(), and waits until every worker has the database. */
blitzdb_status bzs_instance_attach(struct bzs_instance *instance);

/**
 * Waits until a stopped server has ended its loops. What clients changed after bzs_server_prepare_stop()
 * saved is saved then; false if that failed.
 */
bool bzs_instance_wait(struct bzs_instance *instance);

/** Stops the server if needed, closes the database and releases everything; what the close answered. */
blitzdb_status bzs_instance_close(struct bzs_instance *instance);

#endif
