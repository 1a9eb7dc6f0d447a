/**
 * @file
 * @brief The declarations that topology.c shares with topology_sentinel.c and topology_cluster.c.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_TOPOLOGY_INTERNAL_H
#define BLITZDB_TRANSFER_REPLICA_TOPOLOGY_INTERNAL_H

#include <stdatomic.h>

#include "replica/cluster_nodes.h"
#include "replica/topology.h"

struct bzx_shard {
    char name[BZT_ENDPOINT_NAME_SIZE];
    unsigned first_slot;
    atomic_size_t
        preferred_server;    /**< the server that last named the master, and is therefore asked first */
    atomic_bool has_changed; /**< The slots of the shard have been seen migrating or moved. */
};

struct bzx_topology {
    enum bzx_topology_kind kind;
    bool is_blitzdb;
    unsigned timeout_ms;
    struct bzt_endpoint login, sentinel_login; /**< both borrow their strings */
    struct bzx_servers servers;                /**< the Sentinels, or the nodes of the cluster */
    char *master_name;                         /**< the master's name at the Sentinels */
    struct bzx_shard *shards;
    size_t count;
    uint16_t shard_of_slot[BZX_SLOT_COUNT];
};

/** Learns the master's name and the other Sentinels from a Sentinel. */
bool bzx_sentinel_discover(struct bzx_topology *topology, struct bzt_client *client, const char *master_name,
                           struct bzx_failure *failure);

/** Connects to the master that the Sentinel at an address names. Returns NULL with an error. */
struct bzt_client *bzx_sentinel_connect(const struct bzx_topology *topology,
                                        const struct bzx_address *sentinel, int interrupt_fd,
                                        struct bzt_error *error);

/** Learns the nodes and the shards from a node. */
bool bzx_cluster_discover(struct bzx_topology *topology, struct bzt_client *client,
                          struct bzx_failure *failure);

/**
 * Connects to the master of a shard that the node at an address names. Returns NULL with an error, and sets
 * `*is_changed_out` if the reason is that this master's slots are no longer those of the shard.
 */
struct bzt_client *bzx_cluster_connect(const struct bzx_topology *topology, size_t shard,
                                       const struct bzx_address *node, int interrupt_fd, bool *is_changed_out,
                                       struct bzt_error *error);

#endif
