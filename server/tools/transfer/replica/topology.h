/**
 * @file
 * @brief Finds the masters of a source, given the address of a single server, a Sentinel or a node of a Redis
 * Cluster.
 *
 * A shard is a master with its replicas. Only a cluster has more than one. A shard keeps its index when
 * another server becomes its master. After the discovery only atomic fields of a topology change, so any
 * number of threads may use it.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_TOPOLOGY_H
#define BLITZDB_TRANSFER_REPLICA_TOPOLOGY_H

#include <stdint.h>

#include "bzt_client.h"
#include "failure.h"

enum bzx_topology_kind { BZX_TOPOLOGY_SINGLE, BZX_TOPOLOGY_SENTINEL, BZX_TOPOLOGY_CLUSTER };

struct bzx_topology;

/** Returns the kind of a server from its reply to INFO. BlitzDB always counts as a single server. */
enum bzx_topology_kind bzx_topology_kind_of(const char *info);
/** Returns true if a reply to INFO is that of a Redis replica which has no link to its master. */
bool bzx_topology_is_cut_off(const char *info);

/**
 * Discovers the topology, starting from the server at the endpoint. Returns NULL with a failure, also for a
 * cluster that has uncovered slots or is migrating one. A Sentinel gets the login of the endpoint, unless the
 * variables BLITZDBCLI_FROM_SENTINEL_AUTH and BLITZDBCLI_FROM_SENTINEL_USER name another one.
 * @param endpoint is prepared here (bzt_endpoint_prepare()), and must outlive the topology
 * @param master_name selects one of the masters that a Sentinel monitors; may be NULL if there is only one
 */
struct bzx_topology *bzx_topology_discover(struct bzt_endpoint *endpoint, const char *master_name,
                                           struct bzx_failure *failure);

void bzx_topology_destroy(struct bzx_topology *topology);
/**
 * Destroys the topology before another discovery. If the server at its endpoint has died, it points the
 * endpoint at another node or Sentinel.
 */
void bzx_topology_leave(struct bzx_topology *topology, struct bzt_endpoint *endpoint);

/** Returns true if the master is BlitzDB. */
bool bzx_topology_is_blitzdb(const struct bzx_topology *topology);

enum bzx_topology_kind bzx_topology_kind(const struct bzx_topology *topology);

/** Returns the number of shards. They are ordered by their lowest slot. */
size_t bzx_topology_count(const struct bzx_topology *topology);

/** Returns the address that the master of a shard had at the discovery. */
const char *bzx_topology_name(const struct bzx_topology *topology, size_t shard);

/** Returns the shard that a key belongs to. */
size_t bzx_topology_shard_of(const struct bzx_topology *topology, const void *key, size_t size);

/** Returns a hash of the assignment of slots to shards. A saved position is valid only with the same hash. */
uint64_t bzx_topology_hash(const struct bzx_topology *topology);

/**
 * Connects to the server that is the master of a shard now, with RESP2. Returns NULL with an error.
 * @param interrupt_fd ends every wait of the client once it is readable; may be -1
 */
struct bzt_client *bzx_topology_connect(const struct bzx_topology *topology, size_t shard, int interrupt_fd,
                                        struct bzt_error *error);

/** Returns how long a master may be silent: the read timeout of the endpoint, or else one minute. */
unsigned bzx_topology_timeout_ms(const struct bzx_topology *topology);

/** Sets `failure` and returns false if the source is known not to serve PSYNC. */
bool bzx_topology_can_be_followed(const struct bzx_topology *topology, struct bzx_failure *failure);

/** Sets `failure` to say that slots of a master have moved. Always returns false. */
bool bzx_topology_fail_changed(const char *master, struct bzx_failure *failure);

enum bzx_topology_state {
    BZX_TOPOLOGY_SAME,
    BZX_TOPOLOGY_CHANGED, /**< slots have moved or are moving, so the copy may lack keys */
    BZX_TOPOLOGY_UNKNOWN, /**< a master cannot be reached at present */
};

/**
 * Asks every master of a cluster whether it still has the same slots. A failover is not a change. Call it
 * every few seconds during a long run, and always before reporting success. The failure is filled unless the
 * result is ::BZX_TOPOLOGY_SAME. SIGINT does not interrupt it.
 */
enum bzx_topology_state bzx_topology_check(const struct bzx_topology *topology, struct bzx_failure *failure);

/** Returns true if any check or attempt to connect has found migrating or moved slots. It asks no server. */
bool bzx_topology_has_changed(const struct bzx_topology *topology);

#endif
