/**
 * @file
 * @brief The group as one of several that share the slots: a thread that talks to the others and moves keys.
 *
 * What commands have to ask stands in router.h. Any thread may call.
 */
#ifndef BLITZDB_SERVER_CLUSTER_H
#define BLITZDB_SERVER_CLUSTER_H

#include "sharding/cluster_host.h"

struct bzs_cluster;

/** Before the group starts. NULL: no memory. */
struct bzs_cluster *bzs_cluster_create(const struct bzs_cluster_host *host);
/** After the group has stopped; NULL does nothing. */
void bzs_cluster_destroy(struct bzs_cluster *cluster);

/** Starts the thread, once the group runs. */
bool bzs_cluster_start(struct bzs_cluster *cluster, struct bzs_group_thread *group);
/** Ends it, while group and workers still exist. It may be repeated; NULL does nothing. */
void bzs_cluster_stop(struct bzs_cluster *cluster);

/** The standing has changed, as ::bzs_member_host tells it. */
void bzs_cluster_notify(struct bzs_cluster *cluster, bool is_progress_only);
/** Takes a note of the kind ::BZS_BUS_SLOTS. */
void bzs_cluster_receive(struct bzs_cluster *cluster, struct bzs_slice message);

/** Sends a note to all members of the other groups. */
void bzs_cluster_broadcast(struct bzs_cluster *cluster, enum bzs_bus_kind kind, struct bzs_slice message);

/** Waits until it is carried out, or a move has begun. False: see its error. In no worker. */
bool bzs_cluster_submit(struct bzs_cluster *cluster, struct bzs_cluster_request *request);

/** All that clients are told. Too large for a stack. */
struct bzs_topology {
    struct bzs_group_view view;
    const char *migration_state;
    uint64_t migrated_keys;
    char migration_error[BZS_CLUSTER_ERROR_SIZE];
    struct bzs_slot_map map; /**< with the members of the view; without a leader this one stands first */
};

void bzs_cluster_topology(struct bzs_cluster *cluster, struct bzs_topology *topology_out);

#endif
