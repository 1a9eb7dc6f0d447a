/**
 * @file
 * @brief Makes a Raft group one shard of a cluster. The cluster thread gossips with the other shards
 * (gossip.h) and migrates slots (migration.h).
 *
 * Commands ask router.h whether their keys belong to this shard. Any thread may call these functions.
 */
#ifndef BLITZDB_SERVER_CLUSTER_H
#define BLITZDB_SERVER_CLUSTER_H

#include "sharding/cluster_host.h"

struct bzs_cluster;

/** Creates the cluster before the Raft group starts. Returns NULL if memory ran out. */
struct bzs_cluster *bzs_cluster_create(const struct bzs_cluster_host *host);
/** Destroys the cluster after the Raft group has stopped. It accepts NULL. */
void bzs_cluster_destroy(struct bzs_cluster *cluster);

/** Starts the cluster thread. The Raft group must be running. */
bool bzs_cluster_start(struct bzs_cluster *cluster, struct bzs_group_thread *group);
/** Stops the thread, while the Raft group and the workers still exist. It accepts NULL and repeated calls. */
void bzs_cluster_stop(struct bzs_cluster *cluster);

/** Reports that the Raft status has changed. See ::bzs_member_host for `is_progress_only`. */
void bzs_cluster_notify(struct bzs_cluster *cluster, bool is_progress_only);
/** Queues a received message of the kind ::BZS_BUS_SLOTS for the cluster thread. */
void bzs_cluster_receive(struct bzs_cluster *cluster, struct bzs_slice message);

/**
 * Passes an operator's request to the cluster thread, and waits until it is done or the migration has begun.
 * On failure it returns false and fills the request's `error`. A worker thread must not call it.
 */
bool bzs_cluster_submit(struct bzs_cluster *cluster, struct bzs_cluster_request *request);

/**
 * Returns true if the slot map has been read, so that the topology has the real owners of the slots. Until
 * then, the topology gives all slots to this shard. The function tries to read the map unless `is_in_section`
 * is true.
 */
bool bzs_cluster_knows_slots(struct bzs_cluster *cluster, bool is_in_section);
/**
 * Returns the time until which commands may wait for the slot map. The first call fixes that time, so a
 * member that is cut off from the others soon replies at once.
 */
int64_t bzs_cluster_map_deadline_ms(struct bzs_cluster *cluster, int64_t now_ms);

/** A copy of the state that the CLUSTER subcommands report. It is too large for the stack. */
struct bzs_topology {
    struct bzs_group_view view;
    const char *migration_state;
    uint64_t migrated_keys;
    char migration_error[BZS_CLUSTER_ERROR_SIZE];
    /** This shard's members are taken from `view`. If there is no leader, this member is first. */
    struct bzs_slot_map map;
};

void bzs_cluster_topology(struct bzs_cluster *cluster, struct bzs_topology *topology_out);

#endif
