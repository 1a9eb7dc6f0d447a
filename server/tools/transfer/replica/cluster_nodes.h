/**
 * @file
 * @brief Parses the reply to CLUSTER NODES, which has one line for each node:
 *
 *     id ip:port@bus[,hostname...] flags master ping pong epoch link-state slot first-last [slot->-id] ...
 */
#ifndef BLITZDB_TRANSFER_REPLICA_CLUSTER_NODES_H
#define BLITZDB_TRANSFER_REPLICA_CLUSTER_NODES_H

#include "replica/servers.h"

enum { BZX_SLOT_COUNT = 16384, BZX_NO_NODE = UINT16_MAX };

/** A cluster as one node sees it. Nodes are identified by their index in `servers`. */
struct bzx_cluster_nodes {
    struct bzx_servers servers;
    uint16_t owners[BZX_SLOT_COUNT]; /**< ::BZX_NO_NODE for a slot that is not covered */
    uint16_t myself;
    bool is_migrating; /**< the node `myself` is importing or exporting a slot */
};

/**
 * Parses the reply to CLUSTER NODES. Returns NULL if the text is malformed or memory ran out.
 * @param prefers_hostnames use the hostname of a node that announces one, because certificates are issued for
 * hostnames
 */
struct bzx_cluster_nodes *bzx_cluster_nodes_parse(struct bzs_slice text, bool prefers_hostnames);

void bzx_cluster_nodes_destroy(struct bzx_cluster_nodes *nodes);

#endif
