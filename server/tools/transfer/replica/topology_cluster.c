#include <stdlib.h>

#include "replica/topology_internal.h"

static struct bzx_cluster_nodes *ask_nodes(const struct bzx_topology *topology, struct bzt_client *client,
                                           struct bzt_error *error) {
    struct bzt_reply *reply = bzx_servers_ask(client, "CLUSTER", "NODES", NULL, BZT_BULK, error);
    if (reply == NULL)
        return NULL;
    struct bzx_cluster_nodes *nodes =
        bzx_cluster_nodes_parse((struct bzs_slice){reply->text, reply->size}, topology->login.tls.is_on);
    bzt_reply_destroy(reply);
    if (nodes == NULL)
        (void)bzt_error_set(error, "%s: unexpected reply to CLUSTER NODES", bzt_client_name(client));
    return nodes;
}

/* Makes a shard of every node that has slots. */
static bool assign_slots(struct bzx_topology *topology, const struct bzx_cluster_nodes *nodes,
                         const char *asked, struct bzx_failure *failure) {
    topology->shards = calloc(nodes->servers.count, sizeof *topology->shards);
    if (topology->shards == NULL)
        return bzx_fail_memory(failure);
    for (unsigned slot = 0; slot < BZX_SLOT_COUNT; slot++) {
        uint16_t owner = nodes->owners[slot];
        if (owner == BZX_NO_NODE)
            return bzx_fail(
                failure, BZX_EXIT_FAILED,
                "%.200s knows no master for slot %u, so keys could be missing; repair the cluster "
                "with redis-cli --cluster fix",
                asked, slot);
        size_t shard = 0;
        while (shard < topology->count && nodes->owners[topology->shards[shard].first_slot] != owner)
            shard++;
        if (shard == topology->count) {
            topology->shards[shard].first_slot = slot;
            atomic_init(&topology->shards[shard].preferred_server, owner);
            topology->count++;
        }
        topology->shard_of_slot[slot] = (uint16_t)shard;
    }
    return true;
}

bool bzx_cluster_discover(struct bzx_topology *topology, struct bzt_client *client,
                          struct bzx_failure *failure) {
    struct bzt_error error = {""};
    struct bzx_cluster_nodes *nodes = ask_nodes(topology, client, &error);
    if (nodes == NULL)
        return bzx_fail_request(failure, error.text);
    bool is_covered = assign_slots(topology, nodes, bzt_client_name(client), failure);
    topology->servers = nodes->servers;
    nodes->servers.addresses = NULL;
    bzx_cluster_nodes_destroy(nodes);
    return is_covered;
}

/*
 * Returns true if a master still has exactly the slots of its shard, and migrates none. `nodes` must be that
 * master's own view, because other nodes do not report its migrations and may be out of date.
 */
static bool has_same_slots(const struct bzx_topology *topology, size_t shard,
                           const struct bzx_cluster_nodes *nodes) {
    for (unsigned slot = 0; slot < BZX_SLOT_COUNT; slot++)
        if ((nodes->owners[slot] == nodes->myself) != (topology->shard_of_slot[slot] == shard))
            return false;
    return !nodes->is_migrating;
}

struct bzt_client *bzx_cluster_connect(const struct bzx_topology *topology, size_t shard,
                                       const struct bzx_address *node, int interrupt_fd, bool *is_changed_out,
                                       struct bzt_error *error) {
    enum { VISITS_MAX = 2 }; /* the node, and the master that it names */
    const unsigned slot = topology->shards[shard].first_slot;
    struct bzx_address address = *node;
    uint16_t owner = 0;
    for (int visits = 0; visits < VISITS_MAX && owner != BZX_NO_NODE; visits++) {
        struct bzt_client *client = bzx_address_connect(&address, &topology->login, interrupt_fd, error);
        struct bzx_cluster_nodes *nodes = client != NULL ? ask_nodes(topology, client, error) : NULL;
        if (nodes == NULL) {
            bzt_client_close(client);
            return NULL;
        }
        owner = nodes->owners[slot];
        bool is_master = owner == nodes->myself;
        *is_changed_out = is_master && !has_same_slots(topology, shard, nodes);
        if (owner != BZX_NO_NODE)
            address = nodes->servers.addresses[owner];
        bzx_cluster_nodes_destroy(nodes);
        if (is_master && !*is_changed_out)
            return client;
        (void)bzt_error_set(error,
                            is_master ? "slots of %s are migrating or have moved"
                                      : "%s knows no master for some slots",
                            bzt_client_name(client));
        bzt_client_close(client);
        if (is_master)
            break;
    }
    return NULL;
}
