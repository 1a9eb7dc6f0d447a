/**
 * @file
 * @brief The servers that hold the keys of a Redis, Valkey or BlitzDB deployment, found from one address.
 *
 * They are the masters of a Redis Cluster, the master that a Sentinel names, the leaders of a BlitzDB
 * deployment, or a single server.
 */
#ifndef BLITZDB_TRANSFER_MASTERS_H
#define BLITZDB_TRANSFER_MASTERS_H

#include "replica/topology.h"
#include "target/deployment.h"

/** The masters of a deployment. After opening, exactly one of the two fields is set. */
struct bzx_masters {
    struct bzx_topology *topology;
    struct bzx_deployment *deployment;
};

/**
 * Finds the masters. The endpoint must be prepared, and must outlive them. See bzx_topology_discover() for
 * `master_name`.
 */
bool bzx_masters_open(struct bzx_masters *masters, struct bzt_endpoint *endpoint, const char *master_name,
                      struct bzx_failure *failure);
void bzx_masters_close(struct bzx_masters *masters);

size_t bzx_masters_count(const struct bzx_masters *masters);

/** Returns the number of the master that holds a key. */
size_t bzx_masters_find(const struct bzx_masters *masters, const void *key, size_t key_size);

/** Returns true if another server can take over from a master. */
bool bzx_masters_can_fail_over(const struct bzx_masters *masters);

/** Opens a new connection to a master. On an error, sets `failure` and returns NULL. */
struct bzt_client *bzx_masters_connect(struct bzx_masters *masters, size_t number,
                                       struct bzx_failure *failure);

#endif
