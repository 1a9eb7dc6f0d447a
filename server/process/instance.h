/**
 * @file
 * @brief A running server: the shared state, the network and the HTTP port, started and stopped in the right
 * order.
 */
#ifndef BLITZDB_SERVER_INSTANCE_H
#define BLITZDB_SERVER_INSTANCE_H

#include "net/network.h"
#include "session/shared/server.h"

struct bzs_admin_http;

/** One running server. */
struct bzs_instance {
    struct bzs_server *server;
    struct bzs_network network;
    struct bzs_admin_http *http; /**< NULL if there is no HTTP port */
};

/** The result of bzs_instance_open(). */
enum bzs_instance_result {
    BZS_INSTANCE_OK = 0,
    BZS_INSTANCE_FAILED,      /**< memory, threads or descriptors ran out */
    BZS_INSTANCE_BIND_FAILED, /**< an address could not be bound */
};

/** Binds the configured addresses and prepares the workers. On failure it logs the reason. */
enum bzs_instance_result bzs_instance_open(struct bzs_instance *instance, struct bzs_config *config,
                                           struct bzs_messages *messages);

/**
 * Starts loading the database and accepting connections. On failure it stops the threads that have started
 * and returns false. The caller must call bzs_server_attach() once the server's `loader.done_fd` is readable.
 * A database that loads quickly is attached before the first command runs.
 */
bool bzs_instance_start(struct bzs_instance *instance);

/** Calls bzs_server_attach(), and waits until every worker has switched to the database. */
blitzdb_status bzs_instance_attach(struct bzs_instance *instance);

/**
 * Waits until the event loops of a stopped server have ended, and then saves the changes made since
 * bzs_server_prepare_stop(). Returns false if that snapshot failed.
 */
bool bzs_instance_wait(struct bzs_instance *instance);

/**
 * Stops the server if necessary, closes the database, frees everything and returns the status of the close.
 */
blitzdb_status bzs_instance_close(struct bzs_instance *instance);

#endif
