/**
 * @file
 * @brief A queue of records from one thread to another, which never makes the writer wait for room.
 *
 * The oldest records are in a ring buffer of fixed size. What does not fit goes to a temporary file without a
 * name, in TMPDIR or /var/tmp, whose space is released as it is read.
 */
#ifndef BLITZDB_TRANSFER_REPLICA_SPOOL_H
#define BLITZDB_TRANSFER_REPLICA_SPOOL_H

#include "base/slice.h"
#include "byte_buffer.h"
#include "failure.h"

struct bzx_spool;

enum bzx_spool_step {
    BZX_SPOOL_RECORD,
    BZX_SPOOL_EMPTY,
    BZX_SPOOL_FAILED, /**< reading failed, or the writer has ended and all its records were taken */
};

/** Creates an empty spool. On an error, sets `failure` and returns NULL. */
struct bzx_spool *bzx_spool_create(size_t memory_bytes, struct bzx_failure *failure);
void bzx_spool_destroy(struct bzx_spool *spool);

/** Appends a record of less than 4 GiB. */
bool bzx_spool_put(struct bzx_spool *spool, unsigned kind, struct bzs_slice bytes,
                   struct bzx_failure *failure);

/** Ends the queue. The reader gets this failure after the last record. */
void bzx_spool_end(struct bzx_spool *spool, const struct bzx_failure *failure);

/** Removes the oldest record and appends its bytes to a buffer. It does not wait. */
enum bzx_spool_step bzx_spool_take(struct bzx_spool *spool, unsigned *kind_out,
                                   struct bzx_byte_buffer *buffer, struct bzx_failure *failure);

/** Returns a descriptor that is readable whenever bzx_spool_take() would not report an empty queue. */
int bzx_spool_fd(const struct bzx_spool *spool);

/** Returns the number of queued bytes. */
uint64_t bzx_spool_size(struct bzx_spool *spool);

#endif
