/**
 * @file
 * @brief What the server gives its cluster: a place to work in, and orders.
 */
#ifndef BLITZDB_SERVER_CLUSTER_HOST_H
#define BLITZDB_SERVER_CLUSTER_HOST_H

#include "raft/group/group.h"
#include "sharding/slot_map.h"

/** What a cluster works with; borrowed. */
struct bzs_cluster_host {
    struct bzs_config *config;
    struct bzs_messages *messages;
    struct bzs_raft_status *raft_status;
    blitzdb *db;
    /** Has commands that were put off, and blocked ones, routed again. If slots were lost, what clients have
     * cached is void. */
    void (*on_routing_changed)(void *user, bool has_lost_slots);
    /** With `begins`, calls all workers. Tells whether each has been between two commands since then. */
    bool (*worker_barrier)(void *user, bool begins);
    /** The attachment with the libraries of functions was replaced. */
    void (*on_functions_changed)(void *user);
    void *user;
};

enum { BZS_CLUSTER_ERROR_SIZE = 160 };

/** What an operator asks of a leader. */
struct bzs_cluster_request {
    enum { BZS_CLUSTER_MEET, BZS_CLUSTER_MOVE, BZS_CLUSTER_FORGET } kind;
    char address[BZS_MEMBER_ADDRESS_SIZE]; /**< of any member of the other group, in full */
    struct bzs_slot_range slots;
    bool is_over;
    char error[BZS_CLUSTER_ERROR_SIZE];
};

#endif
