/**
 * @file
 * @brief The messages between the leader of a shard and the other shards: gossip, failure detection, CLUSTER
 * MEET and the requests of a migration.
 *
 * Every message carries the slot map of its sender. Gossip goes to all members of all shards, after each
 * change of the map and once per election timeout. Only leaders act on it.
 */
#ifndef BLITZDB_SERVER_GOSSIP_H
#define BLITZDB_SERVER_GOSSIP_H

#include "sharding/leader.h"

/** The cluster thread runs at least this many times per election timeout. */
enum { BZS_GOSSIP_TICKS = 5 };

/**
 * These values stand in for the index of a shard whose map was not merged. A *deferred* shard has joined the
 * cluster, but this group accepts it only once database 0 is the only one with keys.
 */
enum { BZS_SHARD_IGNORED = -1, BZS_SHARD_DEFERRED = -2 };

/**
 * Sends this member's announcement (directory.h) to all other members of all shards, once per election
 * timeout and whenever there may be new members. Followers do this too.
 */
void bzs_gossip_announce(struct bzs_cluster *cluster);

/** Handles the received messages, detects failed shards, and sends gossip if it is due. */
void bzs_gossip_tick(struct bzs_leader *leader);

/**
 * Sends the next request of the attempt `leader->request.attempt`, and repeats it until a response arrives or
 * the wait times out. Other messages are handled meanwhile. `address` is read again for each send. If it
 * points into the slot map, the request therefore reaches a new leader of the other shard.
 */
bool bzs_gossip_request(struct bzs_leader *leader, const char *address, enum bzs_cluster_message_kind kind,
                        struct bzs_slice body);

/**
 * Sends a STORE request like bzs_gossip_request(), but waits only until the window has room for another
 * request. It takes ownership of the batch. A failure may be reported by a later call.
 */
bool bzs_gossip_send_batch(struct bzs_leader *leader, const char *address, struct bzs_rdb_payload batch);

/** Waits for the responses to all requests. */
bool bzs_gossip_await_responses(struct bzs_leader *leader, const char *address);

/** Discards the requests that await responses, and ignores those responses from now on. */
void bzs_gossip_cancel_requests(struct bzs_leader *leader);

/** On a member that is not the leader, forwards MEET requests to the leader and drops all other messages. */
void bzs_gossip_forward_to_leader(struct bzs_cluster *cluster);

#endif
