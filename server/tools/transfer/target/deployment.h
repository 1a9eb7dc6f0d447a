/**
 * @file
 * @brief Finds the Raft groups of a BlitzDB deployment, their slots and their leaders, from any one member.
 *
 *     struct bzx_deployment *deployment = bzx_deployment_open(&endpoint, &failure);
 *     for (unsigned group = 0; group < bzx_deployment_count(deployment); group++)
 *         clients[group] = bzx_deployment_connect(deployment, group, &failure);
 *
 * A server that is in no Raft group, including Redis and Valkey, counts as one group that owns all slots.
 * After a lost connection or a reply for which bzx_deployment_should_retry() is true, close the connection,
 * and call bzx_deployment_refresh() and bzx_deployment_connect(). A group keeps its number until the
 * deployment is closed, and a group that joins later gets the next number. One thread at a time may use it.
 */
#ifndef BLITZDB_TRANSFER_DEPLOYMENT_H
#define BLITZDB_TRANSFER_DEPLOYMENT_H

#include "bzt_group.h"
#include "failure.h"

enum { BZX_GROUPS_MAX = 64 };

struct bzx_deployment;

/**
 * Connects to the endpoint and reads the slot map. On an error, sets `failure` and returns NULL. The caller
 * has called bzt_endpoint_prepare(). The endpoint must outlive the deployment and its connections, and is
 * pointed at each member that is contacted.
 */
struct bzx_deployment *bzx_deployment_open(struct bzt_endpoint *endpoint, struct bzx_failure *failure);
void bzx_deployment_close(struct bzx_deployment *deployment);

/** Returns the number of groups, including those without slots. Group 0 is that of the given endpoint. */
unsigned bzx_deployment_count(const struct bzx_deployment *deployment);

/** Returns true for Raft groups, which keep every acknowledged write when their leader changes. */
bool bzx_deployment_is_replicated(const struct bzx_deployment *deployment);

/** Returns true for a sharded cluster, which has only database 0 and refuses commands across slots. */
bool bzx_deployment_is_sharded(const struct bzx_deployment *deployment);

/** Returns the group that owned a slot when the slot map was last read. */
unsigned bzx_deployment_owner(const struct bzx_deployment *deployment, unsigned slot);

/** Returns the group that owns the slot of a key. */
unsigned bzx_deployment_group_of(const struct bzx_deployment *deployment, const void *key, size_t key_size);

/** Returns a text of fewer than 48 bytes that identifies a Raft group, or "" for a single server. */
const char *bzx_deployment_id(const struct bzx_deployment *deployment, unsigned group);

/**
 * Opens a new connection to the leader of a group, and waits up to the connect timeout for an election. On an
 * error, sets `failure` and returns NULL. The caller closes the connection.
 */
struct bzt_client *bzx_deployment_connect(struct bzx_deployment *deployment, unsigned group,
                                          struct bzx_failure *failure);

/**
 * Returns the reply to INFO of the member with this number, which is below ::BZT_MEMBERS_MAX. Returns NULL if
 * the group has no such member, if the member does not reply, or if it is the leader that was reached last.
 */
struct bzt_reply *bzx_deployment_follower_info(const struct bzx_deployment *deployment, unsigned group,
                                               unsigned member);

/** Reads the slot map again, and trusts a group's own list of its slots over what other groups say. */
bool bzx_deployment_refresh(struct bzx_deployment *deployment, struct bzx_failure *failure);

/** Returns true for an error reply that a change of leader or a slot migration causes, such as MOVED. */
bool bzx_deployment_should_retry(const struct bzt_reply *reply);

#endif
