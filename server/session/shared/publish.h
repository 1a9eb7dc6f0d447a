/**
 * @file
 * @brief Sends a pub/sub message to the local subscribers and to other servers, as a deferred action.
 */
#ifndef BLITZDB_SERVER_PUBLISH_H
#define BLITZDB_SERVER_PUBLISH_H

#include "base/slice.h"

struct bzs_server;

/** The audience of a message. The first two values are sent in bus messages. */
enum bzs_publish_kind {
    BZS_PUBLISH_GLOBAL = 0, /**< PUBLISH reaches every server. */
    BZS_PUBLISH_SHARD = 1,  /**< SPUBLISH reaches this Raft group. */
    BZS_PUBLISH_EVENT,      /**< A keyspace event reaches only the leader's own clients. */
};

/** Publishes a message. Returns the number of local subscribers, or 0 if memory ran out. */
size_t bzs_publish_post(struct bzs_server *server, enum bzs_publish_kind kind, struct bzs_slice channel,
                        struct bzs_slice payload);

/** Delivers a message from another server to the local subscribers. A malformed message is ignored. */
void bzs_publish_receive(struct bzs_server *server, struct bzs_slice encoded);

#endif
