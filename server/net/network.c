#include "net/network.h"

#include <sodium.h>
#include <stdlib.h>

#include "jobs/processors.h"
#include "net/delivery.h"
#include "net/forwarding.h"
#include "net/hangup.h"
#include "session/shared/server.h"

static void take_mail(struct bzs_worker *worker) {
    bzs_delivery_take_mail(bzs_loop_of(worker));
}

static void measure(struct bzs_session *session) {
    bzs_connection_update_stats(bzs_connection_of(session));
}

/** The functions through which a worker uses its loop. */
static const struct bzs_worker_owner loop_owner = {.session_bytes = sizeof(struct bzs_connection),
                                                   .wake = bzs_loop_wake,
                                                   .take_mail = take_mail,
                                                   .measure = measure,
                                                   .has_gone = bzs_hangup_is_detected,
                                                   .forwarder = &bzs_loop_forwarder};

static bool create_loops(struct bzs_network *network, unsigned count) {
    network->acceptor.loops = aligned_alloc(_Alignof(struct bzs_loop), count * sizeof(struct bzs_loop));
    if (network->acceptor.loops == NULL)
        return false;
    for (unsigned i = 0; i < count; i++) {
        struct bzs_loop *loop = &network->acceptor.loops[i];
        bool ready = bzs_loop_init(loop, network->server, &network->acceptor, &loop_owner) &&
                     bzs_admission_begin(loop);
        network->acceptor.loop_count++; /* A loop that is only partly initialized must be released too. */
        if (!ready)
            return false;
    }
    return true;
}

/**
 * Sets up forwarding. A forwarded client keeps its id on the leader, so each member that forwards numbers its
 * clients from a random start. The start is low enough for clients that parse numbers as doubles.
 */
static void prepare_forwarding(struct bzs_server *server) {
    enum { STARTS = 1 << 20, START_SHIFT = 32 };
    server->forwarding.adopt_link = bzs_forwarding_adopt_link;
    if (server->raft_status == NULL || !server->config->group.forwards || sodium_init() < 0)
        return;
    server->forwarding.first_client_id = (uint64_t)(1 + randombytes_uniform(STARTS)) << START_SHIFT;
    server->next_client_id = server->forwarding.first_client_id;
}

enum bzs_network_result bzs_network_open(struct bzs_network *network, struct bzs_server *server) {
    unsigned loop_count = bzs_thread_count(server->config);
    *network = (struct bzs_network){.server = server};
    network->acceptor.balances = server->config->threads == 0;
    bzs_server_limit_clients(server, loop_count);
    prepare_forwarding(server);
    bool speaks_tls = server->config->tls.port != 0 || server->config->group.speaks_tls;
    if (speaks_tls && !bzs_tls_load(&server->tls, &server->config->tls))
        return BZS_NETWORK_FAILED;
    if (!bzs_listener_open(&network->acceptor.listener, server->config, server->messages))
        return BZS_NETWORK_BIND_FAILED;
    server->port = network->acceptor.listener.port;
    if (create_loops(network, loop_count))
        return BZS_NETWORK_OK;
    bzs_say(server->messages, BZS_WARNING,
            "cannot create the event loops: out of memory or file descriptors");
    return BZS_NETWORK_FAILED;
}

bool bzs_network_start(struct bzs_network *network) {
    bool started = true;
    atomic_store(&network->server->workers_running, network->acceptor.loop_count);
    atomic_store(&network->server->workers_loading, network->acceptor.loop_count);
    for (unsigned i = 0; started && i < network->acceptor.loop_count; i++)
        started = bzs_loop_start(&network->acceptor.loops[i]);
    return started;
}

void bzs_network_join(struct bzs_network *network) {
    for (unsigned i = 0; i < network->acceptor.loop_count; i++)
        bzs_loop_join(&network->acceptor.loops[i]);
}

void bzs_network_close(struct bzs_network *network) {
    for (unsigned i = 0; i < network->acceptor.loop_count; i++) {
        bzs_forwarding_close(&network->acceptor.loops[i]);
        bzs_loop_deinit(&network->acceptor.loops[i]);
    }
    free(network->acceptor.loops);
    network->server->worker_count = 0;
    bzs_listener_close(&network->acceptor.listener);
    *network = (struct bzs_network){0};
}
