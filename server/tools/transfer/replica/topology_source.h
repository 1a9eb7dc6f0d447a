/**
 * @file
 * @brief A source that scans all masters of a Redis Cluster one after the other, or the master of a Sentinel.
 *
 * It fails if slots move meanwhile, because a key could then escape the scan. A function library that several
 * masters have is returned once. The position is the shard and the position of its scan. A run that resumes
 * starts that shard over after a failover, and all shards after a resharding.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_TOPOLOGY_SOURCE_H
#define BLITZDB_TRANSFER_REPLICA_TOPOLOGY_SOURCE_H

#include "entry_source.h"
#include "replica/topology.h"

/**
 * Creates a source that reads all shards of a topology. On an error, sets `failure` and returns NULL. This
 * function takes ownership of the topology in either case.
 */
struct bzx_source *bzx_topology_source(struct bzx_topology *topology, struct bzx_choice choice,
                                       struct bzx_tally *tally, struct bzx_failure *failure);

#endif
