/**
 * @file
 * @brief The wire format of the messages between shard leaders. A shard stores its slot map in this format
 * too.
 *
 * Numbers use the length encoding of RDB, and a byte string is preceded by its size. The fields are, in
 * order:
 *
 *     header    format (1), serial, kind, attempt, step
 *     slot map  cluster id, loss count, has orphans, number of shards
 *               each shard: name, id, members version, is forgotten, is failed, number of members
 *                   each member: id, health, address
 *               the migration: stage, peer, first slot, last slot, attempt
 *               ranges that cover all slots, starting at 0: last slot, owner, version
 *     body      the remaining bytes
 */
#ifndef BLITZDB_SERVER_CLUSTER_MESSAGE_H
#define BLITZDB_SERVER_CLUSTER_MESSAGE_H

#include "protocol/rdb/payload.h"
#include "sharding/slot_map.h"

enum bzs_cluster_message_kind {
    BZS_MESSAGE_GOSSIP,
    /* Requests, which may arrive more than once. migration.h explains their order. */
    BZS_REQUEST_MEET,
    BZS_REQUEST_BEGIN, /**< The body has the function libraries. */
    BZS_REQUEST_STORE, /**< The body is a sequence of ::bzs_migrated_key. */
    BZS_REQUEST_PREPARE,
    BZS_REQUEST_FINISH,
    /* Responses, which repeat the attempt and step of their request. */
    BZS_RESPONSE_OK,   /**< The body is a byte of ::bzs_import_capabilities. Version 0.1.1 leaves it empty. */
    BZS_RESPONSE_BUSY, /**< The sender must repeat all requests that have not been acknowledged. */
    BZS_RESPONSE_RESTART, /**< This attempt has failed, and the body says why. */
    BZS_RESPONSE_REFUSED, /**< This attempt has failed, and another one would fail too. */
};

/** Flags for what the target of a migration accepts: keys in pieces (blitzdb/piece.h), and pipelining. */
enum bzs_import_capabilities {
    BZS_IMPORTS_COLLECTION_PIECES = 1,
    BZS_IMPORTS_STRING_PIECES = 2,
    BZS_IMPORTS_PIPELINED = 4,
};

/** A cluster message without its sender's slot map. */
struct bzs_cluster_message {
    enum bzs_cluster_message_kind kind;
    uint64_t attempt, step;
    struct bzs_slice body;
};

/** Returns an empty buffer for payload.h. The caller frees its `data`, which is NULL if memory ran out. */
struct bzs_rdb_payload bzs_cluster_message_buffer(void);

struct bzs_rdb_payload bzs_cluster_message_encode(const struct bzs_cluster_message *message,
                                                  const struct bzs_slot_map *map);
/**
 * Returns false if the message is malformed; the outputs are then undefined. The body points into `bytes`.
 */
bool bzs_cluster_message_decode(struct bzs_slice bytes, struct bzs_cluster_message *message_out,
                                struct bzs_slot_map *map_out);
/** These two functions read only the header, and validate nothing. */
uint64_t bzs_cluster_message_peek_kind(struct bzs_slice bytes);
uint64_t bzs_cluster_message_peek_serial(struct bzs_slice bytes);

/** One key in a STORE request. */
struct bzs_migrated_key {
    struct bzs_slice key;
    int64_t expire_at_ms;
    /**
     * The value in the format of DUMP, or a piece of it (blitzdb/piece.h), or empty if the key was deleted. A
     * payload that is only the byte ::BLITZDB_PIECE_MARK sets the expiry of a key that was sent in pieces.
     */
    struct bzs_slice payload;
};

void bzs_cluster_message_put_key(struct bzs_rdb_payload *body, const struct bzs_migrated_key *record);
bool bzs_cluster_message_take_key(struct bzs_rdb_cursor *body, struct bzs_migrated_key *record_out);

#endif
