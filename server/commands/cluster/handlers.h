/**
 * @file
 * @brief The handlers of the CLUSTER subcommands that are declared in subcommands.c.
 */
#ifndef BLITZDB_SERVER_CLUSTER_HANDLERS_H
#define BLITZDB_SERVER_CLUSTER_HANDLERS_H

#include "commands/command.h"
#include "session/shared/shared.h"
#include "sharding/cluster.h"

/** Returns true on a member of a Raft group. Otherwise it writes the error reply. */
static inline bool bzs_call_has_cluster(struct bzs_call *call) {
    return call->server->cluster != NULL ||
           bzs_refuse(call, "ERR This instance has cluster support disabled");
}

/* These subcommands report the topology (topology.c). */
void bzs_run_cluster_addresses(struct bzs_call *call);
void bzs_run_cluster_info(struct bzs_call *call);
void bzs_run_cluster_myid(struct bzs_call *call);
void bzs_run_cluster_myshardid(struct bzs_call *call);
void bzs_run_cluster_nodes(struct bzs_call *call);
void bzs_run_cluster_replicas(struct bzs_call *call);
void bzs_run_cluster_shards(struct bzs_call *call);
void bzs_run_cluster_slots(struct bzs_call *call);

/**
 * Reads an argument that is an address or a node id. On failure it writes the error reply and returns false.
 */
bool bzs_arg_member(struct bzs_call *call, size_t index, char address_out[BZS_MEMBER_ADDRESS_SIZE]);

/* These subcommands change the cluster (admin.c). */
void bzs_run_cluster_forget(struct bzs_call *call);
void bzs_run_cluster_handover(struct bzs_call *call);
void bzs_run_cluster_meet(struct bzs_call *call);
void bzs_run_cluster_member(struct bzs_call *call);
void bzs_run_cluster_move(struct bzs_call *call);

#endif
