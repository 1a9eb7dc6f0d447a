/**
 * @file
 * @brief The queue of pub/sub messages that wait for a commit.
 *
 * A leader holds a published message until the changes before it are committed, and drops it if they never
 * are. A command publishes while it holds the locks of its keys, possibly before its record is in the log. So
 * the message is queued at once, and gets its log position after its thread has released those locks.
 */
#ifndef BLITZDB_SERVER_PUBLISH_QUEUE_H
#define BLITZDB_SERVER_PUBLISH_QUEUE_H

#include "base/slice.h"
#include "session/shared/shared.h"

/** The audience of a message. The first two values are sent in bus messages. */
enum bzs_publish_kind {
    BZS_PUBLISH_GLOBAL = 0, /**< PUBLISH reaches every server. */
    BZS_PUBLISH_SHARD = 1,  /**< SPUBLISH reaches this Raft group. */
    BZS_PUBLISH_EVENT,      /**< A keyspace event reaches only the leader's own clients. */
};

void bzs_publish_queue_init(struct bzs_publish_queue *publish_queue);
void bzs_publish_queue_deinit(struct bzs_publish_queue *publish_queue);

/**
 * Sets the leader's role epoch to which this thread's commands belong, or 0 for none. Returns the previous
 * value.
 */
uint64_t bzs_publish_queue_set_epoch(uint64_t role_epoch);

/** Publishes a message; a standalone server delivers it at once. Returns the number of local subscribers. */
size_t bzs_publish_queue_post(struct bzs_server *server, enum bzs_publish_kind kind, struct bzs_slice channel,
                              struct bzs_slice payload);

/**
 * Assigns the current log position to the messages that this thread has queued. The thread must hold no key
 * locks.
 */
void bzs_publish_queue_assign_position(struct bzs_server *server);

/** Delivers the queued messages whose position is committed, and drops those that never will be. */
void bzs_publish_queue_release(struct bzs_server *server);

/** Delivers an encoded message to the local subscribers. A malformed message is ignored. */
void bzs_publish_queue_receive(struct bzs_server *server, struct bzs_slice encoded);

#endif
