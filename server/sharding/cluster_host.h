/**
 * @file
 * @brief The interface between the cluster thread and its server: resources, callbacks and operator requests.
 */
#ifndef BLITZDB_SERVER_CLUSTER_HOST_H
#define BLITZDB_SERVER_CLUSTER_HOST_H

#include "raft/group/group.h"
#include "sharding/slot_map.h"

struct bzs_directory;

/** The resources and callbacks that the server provides. All pointers are borrowed. */
struct bzs_cluster_host {
    struct bzs_config *config;
    struct bzs_messages *messages;
    struct bzs_raft_status *raft_status;
    blitzdb *db;
    /**
     * Makes the server route postponed and blocked commands again. If slots were lost, it also invalidates
     * the caches of clients.
     */
    void (*on_routing_changed)(void *user, bool has_lost_slots);
    /**
     * A barrier across the worker threads. A call with `begins` set starts the barrier. Returns true once
     * every worker has been between two commands since then.
     */
    bool (*worker_barrier)(void *user, bool begins);
    /** Reports that the stored function libraries were replaced. */
    void (*on_functions_changed)(void *user);
    void *user;
    struct bzs_directory *directory; /**< If this is NULL, the member sends no announcements (directory.h). */
};

enum { BZS_CLUSTER_ERROR_SIZE = 160 };

/** An operator's CLUSTER MEET, MOVE or FORGET, which the leader executes. */
struct bzs_cluster_request {
    enum { BZS_CLUSTER_MEET, BZS_CLUSTER_MOVE, BZS_CLUSTER_FORGET } kind;
    char address[BZS_MEMBER_ADDRESS_SIZE]; /**< The full address of any member of the other shard. */
    struct bzs_slot_range slots;
    bool is_over;
    char error[BZS_CLUSTER_ERROR_SIZE];
};

#endif
