/**
 * @file
 * @brief The thread of a replication link. It talks to the master and writes what arrives into a spool.
 *
 * The records of the spool follow this grammar. The stream of a resumed link needs no full sync before it.
 *
 *     FULL_SYNC  RDB*  ( RDB_CUT | RDB_END ( STREAM | NEW_ID )* )   and so on
 */
#ifndef BLITZDB_TRANSFER_REPLICA_RECEIVER_H
#define BLITZDB_TRANSFER_REPLICA_RECEIVER_H

#include "replica/link.h"
#include "replica/spool.h"

enum bzx_record_kind {
    BZX_RECORD_FULL_SYNC, /**< holds the bzx_link_position at which the stream will start */
    BZX_RECORD_RDB,
    BZX_RECORD_RDB_END,
    BZX_RECORD_RDB_CUT, /**< the connection broke before the end of the RDB */
    BZX_RECORD_STREAM,
    BZX_RECORD_NEW_ID, /**< holds a bzx_link_position with the id of a new master that continues the stream */
};

struct bzx_receiver;

/**
 * Connects and starts the thread. On an error, sets `failure` and returns NULL. The spool must outlive the
 * receiver.
 */
struct bzx_receiver *bzx_receiver_start(const struct bzx_topology *topology, size_t shard,
                                        const struct bzx_link_position *resume, struct bzx_spool *spool,
                                        struct bzx_failure *failure);

/** Ends the thread and frees the receiver. NULL is allowed. */
void bzx_receiver_stop(struct bzx_receiver *receiver);

/**
 * Sets the offset that is acknowledged to the master. It is ignored if it belongs to an earlier stream.
 * @param full_syncs the number of full syncs that the consumer has seen, which identifies its stream
 * @param is_urgent the master has asked for the offset, so the ACK is sent at once
 */
void bzx_receiver_acknowledge(struct bzx_receiver *receiver, uint64_t full_syncs, uint64_t offset,
                              bool is_urgent);

/**
 * Returns true if the receiver reads the stream with the replication id that the current master has reported.
 * If it still reads from a former master, it reconnects.
 * @param before the status before the master was asked; a later sync makes the master's reply obsolete
 */
bool bzx_receiver_confirm_id(struct bzx_receiver *receiver, const struct bzx_link_status *before,
                             const char *id);

/** Returns the status, without the spooled bytes. */
struct bzx_link_status bzx_receiver_status(struct bzx_receiver *receiver);

#endif
