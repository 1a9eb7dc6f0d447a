/**
 * @file
 * @brief Publishing: a message for everybody who subscribes to a channel, or to a pattern that it matches.
 *
 * The messages of one thread reach each subscriber in the order in which they were published. Any thread,
 * also under the lock of a shard of the database.
 */
#ifndef BLITZDB_SERVER_PUBSUB_H
#define BLITZDB_SERVER_PUBSUB_H

#include "pubsub/hub.h"

/** Publishes; returns how many clients will receive it, one that is reached in several ways several times. */
size_t bzs_publish(struct bzs_hub *hub, struct bzs_slice channel, struct bzs_slice payload);

/** Publishes to a shard channel (SPUBLISH), for which there are no patterns. */
size_t bzs_publish_shard(struct bzs_hub *hub, struct bzs_slice channel, struct bzs_slice payload);

/**
 * Publishes a Sentinel event to the clients that use TLS, or to those that do not. Outside `sentinel-port` it
 * matches no pattern, because an application that subscribes to "*" expects only its own messages.
 */
void bzs_publish_sentinel_event(struct bzs_hub *hub, struct bzs_slice channel, struct bzs_slice payload,
                                bool speaks_tls);

/** Returns the number of clients that bzs_publish() or bzs_publish_shard() would reach now. */
size_t bzs_publish_count(struct bzs_hub *hub, struct bzs_slice channel, bool is_shard);

/** True if a channel matches a pattern; a pattern that would take too long does not. */
bool bzs_publish_matches(struct bzs_slice pattern, struct bzs_slice channel);

#endif
