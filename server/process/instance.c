#include "process/instance.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "admin/admin_http.h"
#include "commands/families.h"
#include "process/config_oddities.h"
#include "session/shared/replication.h"
#include "session/shared/sentinel.h"

/*
 * The first connections wait this long for the database, so that they see no -LOADING after a short load. The
 * database of a Raft member is always open before the first connection.
 */
enum { SHORT_LOADING_MS = 50 };

static enum bzs_instance_result open_parts(struct bzs_instance *instance) {
    enum bzs_network_result opened = bzs_network_open(&instance->network, instance->server);
    if (opened == BZS_NETWORK_FAILED)
        return BZS_INSTANCE_FAILED;
    bool bound = opened == BZS_NETWORK_OK && bzs_admin_http_start(&instance->network, &instance->http);
    return bound ? BZS_INSTANCE_OK : BZS_INSTANCE_BIND_FAILED;
}

enum bzs_instance_result bzs_instance_open(struct bzs_instance *instance, struct bzs_config *config,
                                           struct bzs_messages *messages) {
    *instance = (struct bzs_instance){0};
    bzs_families_declare();
    bzs_config_say_oddities(config, messages);
    bzs_config_fit_system(config, messages);
    if (config->dir == NULL && config->host_db == NULL)
        bzs_say(messages, BZS_NOTICE, "no 'dir': the data stays in memory and is gone when the server ends");
    instance->server = bzs_server_create(config, messages);
    if (instance->server == NULL)
        return BZS_INSTANCE_FAILED;
    enum bzs_instance_result result = open_parts(instance);
    if (result != BZS_INSTANCE_OK)
        (void)bzs_instance_close(instance);
    return result;
}

bool bzs_instance_start(struct bzs_instance *instance) {
    struct bzs_loader *loader = &instance->server->loader;
    bool started = bzs_loader_start(loader);
    if (started && instance->server->raft_status != NULL && !bzs_replication_start(instance->server))
        return false;
    if (started && bzs_loader_wait(loader, SHORT_LOADING_MS)) {
        bzs_loader_join(loader);
        if (loader->status == BLITZDB_OK && bzs_server_attach(instance->server) != BLITZDB_OK)
            return false;
    }
    if (instance->server->config->inherited_count > 0)
        bzs_sentinel_note_backlog(instance->server);
    return (started && bzs_network_start(&instance->network)) || bzs_server_fail_for_thread(instance->server);
}

blitzdb_status bzs_instance_attach(struct bzs_instance *instance) {
    blitzdb_status status = bzs_server_attach(instance->server);
    struct pollfd ready = {.fd = instance->server->ready_fd, .events = POLLIN};
    while (status == BLITZDB_OK && poll(&ready, 1, -1) < 0 && errno == EINTR)
        continue;
    return status;
}

bool bzs_instance_wait(struct bzs_instance *instance) {
    bzs_network_join(&instance->network);
    return bzs_server_save_remaining(instance->server);
}

/** The event loops end before the syncer, because they need it for their last replies. */
blitzdb_status bzs_instance_close(struct bzs_instance *instance) {
    if (instance->server == NULL)
        return BLITZDB_OK;
    /* The HTTP port stops first, because its handlers read all the other parts. */
    bzs_admin_http_stop(instance->http);
    bzs_server_stop(instance->server);
    bzs_network_join(&instance->network);
    bzs_server_end_threads(instance->server);
    bzs_network_close(&instance->network);
    const blitzdb_status group_status = instance->server->group_status;
    blitzdb_status status = bzs_server_destroy(instance->server);
    *instance = (struct bzs_instance){0};
    return status != BLITZDB_OK ? status : group_status;
}
