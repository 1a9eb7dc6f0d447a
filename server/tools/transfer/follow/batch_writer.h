/**
 * @file
 * @brief Applies commands to the groups of a target exactly once, in pipelined batches.
 *
 * Each batch is one IMPORT APPLY with a sequence number (commands/server/import.c). A batch is kept until its
 * reply has arrived. After a lost connection or a change of leader the writer reconnects, for as long as that
 * takes, and sends the remaining batches again. The target skips those that it has applied.
 *
 * A function that returns false has filled the failure, unless bzx_writer_has_gap() is true.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_BATCH_WRITER_H
#define BLITZDB_TRANSFER_FOLLOW_BATCH_WRITER_H

#include "base/slice.h"
#include "progress_line.h"
#include "tally.h"
#include "target/deployment.h"

struct bzx_writer;

/** The group and the keyspace of the target in which a command runs. */
struct bzx_destination {
    unsigned group, keyspace;
};

/**
 * Creates a writer, which borrows all arguments. Returns NULL if memory ran out. The writer erases the
 * progress line `line` before it prints a message.
 */
struct bzx_writer *bzx_writer_create(struct bzx_deployment *deployment, struct bzx_tally *tally,
                                     struct progress_line *line, struct bzx_failure *failure);
void bzx_writer_destroy(struct bzx_writer *writer);

/** Marks every group as the target of an unfinished import. It discards the batches that are not applied yet.
 */
bool bzx_writer_begin(struct bzx_writer *writer);

/** Applies the remaining batches, makes them durable, and marks the import as finished. */
bool bzx_writer_end(struct bzx_writer *writer);

/**
 * Returns true if a group has lost batches that it had acknowledged. The writer is then unusable until
 * bzx_writer_begin() is called.
 */
bool bzx_writer_has_gap(const struct bzx_writer *writer);

/** Adds a command to the open batch of a group, and sends the batch if it is full. */
bool bzx_writer_add(struct bzx_writer *writer, struct bzx_destination to, const struct bzs_slice words[],
                    size_t count);

/** Works like bzx_writer_add(), for a command that is already encoded in RESP. */
bool bzx_writer_add_raw(struct bzx_writer *writer, struct bzx_destination to, struct bzs_slice command);

/** Sends the open batches. `ticket_out` receives a number that identifies all commands added so far. */
bool bzx_writer_send(struct bzx_writer *writer, uint64_t *ticket_out);

/** Returns true if the target has acknowledged the commands of a ticket. */
bool bzx_writer_has_applied(const struct bzx_writer *writer, uint64_t ticket);

/** Sends the open batches, and waits until all are applied. */
bool bzx_writer_drain(struct bzx_writer *writer);

/**
 * Runs a command outside the batches, after all of them. The command may run more than once. Returns its
 * reply, which may be an error, or NULL. If the keyspace does not exist, the reply is the error of SELECT.
 */
struct bzt_reply *bzx_writer_call(struct bzx_writer *writer, struct bzx_destination to,
                                  const struct bzs_slice words[], size_t count);
/**
 * Works like bzx_writer_call(), for a repeatable write that cannot be part of a batch. An empty batch follows
 * it on the same connection, so a target that loses the write in a crash has a gap in its sequence numbers.
 */
struct bzt_reply *bzx_writer_call_write(struct bzx_writer *writer, struct bzx_destination to,
                                        const struct bzs_slice words[], size_t count);

/** Returns the number of connections so far. A cursor of SCAN is valid only while the number stays the same.
 */
uint64_t bzx_writer_connections(const struct bzx_writer *writer);

#endif
