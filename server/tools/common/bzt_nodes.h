/**
 * @file
 * @brief Parses the replies to CLUSTER NODES and CLUSTER ADDRESSES, which list the nodes of a cluster.
 */
#ifndef BLITZDB_TOOLS_NODES_H
#define BLITZDB_TOOLS_NODES_H

#include "bzt_addresses.h"

/** The number of hash slots in a cluster. */
enum { BZT_SLOTS = 16384 };

/** One line of the reply. */
struct bzt_node {
    char id[48];
    char address[BZT_ENDPOINT_NAME_SIZE]; /**< the endpoint for clients */
    char leader_id[48];                   /**< the same for all members of a group */
    bool is_leader, is_myself, has_failed;
    const char *slots; /**< points into the reply, up to the end of the line; a blank precedes each range */
};

/** Returns true if two addresses are equal, ignoring case and brackets. */
bool bzt_address_is(const char *address, const char *other);

/** Parses the next line and advances `rest` past it. Returns false if there is none. */
bool bzt_nodes_next(const char **rest, struct bzt_node *node_out);
/** Parses the next range of a node's `slots` and advances `ranges` past it. Returns false if there is none.
 */
bool bzt_nodes_next_range(const char **ranges, uint64_t *first_out, uint64_t *last_out);
/** Finds a node by its id, or by its endpoint. */
bool bzt_nodes_find(const char *nodes, const char *name, struct bzt_node *node_out);
/** Finds the leader that owns a slot, and the last slot of the range that contains it. */
bool bzt_nodes_owner(const char *nodes, uint64_t slot, struct bzt_node *node_out, uint64_t *last_out);

/** A line of the reply to CLUSTER ADDRESSES. */
struct bzt_node_addresses {
    char id[48];
    struct bzt_addresses addresses;
};

/**
 * Finds a node in the reply that `source` has given to CLUSTER ADDRESSES. `name` is the node's id, its member
 * address, or an endpoint that no other node has.
 */
bool bzt_nodes_find_addresses(const char *reply, const struct bzt_endpoint *source, const char *name,
                              struct bzt_node_addresses *node_out);

#endif
