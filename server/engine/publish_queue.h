/**
 * @file
 * @brief What a member publishes. A leader keeps it back until the changes before it are agreed on, and drops
 *        it if they never are.
 *
 * A command publishes under the locks of its keys, perhaps before its record is in the log. So a bulletin
 * takes its place in the queue at once, and its position when its thread has left those locks.
 */
#ifndef BLITZDB_SERVER_PUBLISH_QUEUE_H
#define BLITZDB_SERVER_PUBLISH_QUEUE_H

#include "base/slice.h"
#include "engine/shared.h"

/** Whom it is for; the first two are part of notes. */
enum bzs_publish_kind {
    BZS_PUBLISH_GLOBAL = 0, /**< PUBLISH: every server */
    BZS_PUBLISH_SHARD = 1,  /**< SPUBLISH: the own group */
    BZS_PUBLISH_EVENT,      /**< a keyspace event: the leader's own clients */
};

void bzs_publish_queue_init(struct bzs_publish_queue *publish_queue);
void bzs_publish_queue_deinit(struct bzs_publish_queue *publish_queue);

/** The commands of this thread belong to this reign as leader; 0: to none. Returns the one before. */
uint64_t bzs_publish_queue_set_epoch(uint64_t role_epoch);

/** Publishes, on a server alone at once; returns how many of its own clients listen. */
size_t bzs_publish_queue_post(struct bzs_server *server, enum bzs_publish_kind kind, struct bzs_slice channel,
                              struct bzs_slice payload);

/** Gives their position to those of this thread, which holds no key. */
void bzs_publish_queue_assign_position(struct bzs_server *server);

/** Publishes those that are agreed on. */
void bzs_publish_queue_release(struct bzs_server *server);

/** Publishes what another member has sent. */
void bzs_publish_queue_receive(struct bzs_server *server, struct bzs_slice encoded);

#endif
