/**
 * @file
 * @brief What the leaders of groups tell each other, as bytes. A group stores its atlas as such a note, too.
 *
 * Numbers are lengths of RDB, and bytes stand behind their number. In this order:
 *
 *     head    format (1), serial, kind, attempt, step
 *     atlas   cluster id, losses, has strays, number of groups
 *             each group: name, id, edition, is forgotten, is silent, number of members
 *                 each member: id, health, address
 *             the move: stage, partner, first slot, last slot, attempt
 *             runs of slots, from 0 until all are told: last slot, owner, version
 *     body    the rest
 */
#ifndef BLITZDB_SERVER_CLUSTER_MESSAGE_H
#define BLITZDB_SERVER_CLUSTER_MESSAGE_H

#include "protocol/rdb/payload.h"
#include "sharding/slot_map.h"

enum bzs_cluster_message_kind {
    BZS_MESSAGE_GOSSIP,
    /* Requests. They may come twice. */
    BZS_REQUEST_MEET,
    BZS_REQUEST_BEGIN, /**< the body has the libraries of functions */
    BZS_REQUEST_STORE, /**< the body has parcels */
    BZS_REQUEST_PREPARE,
    BZS_REQUEST_FINISH,
    /* Answers, with attempt and step of their request */
    BZS_RESPONSE_OK,
    BZS_RESPONSE_BUSY,
    BZS_RESPONSE_RESTART, /**< this attempt has failed; the body says why */
    BZS_RESPONSE_REFUSED, /**< and so would another */
};

/** A note but for the atlas of its sender. */
struct bzs_cluster_message {
    enum bzs_cluster_message_kind kind;
    uint64_t attempt, step;
    struct bzs_slice body;
};

/** Bytes to append to, as payload.h does: their `data` is to be freed, and NULL if memory was refused. */
struct bzs_rdb_payload bzs_cluster_message_buffer(void);

struct bzs_rdb_payload bzs_cluster_message_encode(const struct bzs_cluster_message *message,
                                                  const struct bzs_slot_map *map);
/** False: it is none, and the outputs mean nothing. The body lies in the bytes. */
bool bzs_cluster_message_decode(struct bzs_slice bytes, struct bzs_cluster_message *message_out,
                                struct bzs_slot_map *map_out);
/** These look at the head alone, and check nothing. */
uint64_t bzs_cluster_message_peek_kind(struct bzs_slice bytes);
uint64_t bzs_cluster_message_peek_serial(struct bzs_slice bytes);

/** A key on its way. */
struct bzs_migrated_key {
    struct bzs_slice key;
    int64_t expire_at_ms;
    struct bzs_slice payload; /**< as of DUMP; empty: the key has gone */
};

void bzs_cluster_message_put_key(struct bzs_rdb_payload *body, const struct bzs_migrated_key *record);
bool bzs_cluster_message_take_key(struct bzs_rdb_cursor *body, struct bzs_migrated_key *record_out);

#endif
