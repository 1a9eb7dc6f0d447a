/**
 * @file
 * @brief Applies one command of a master's replication stream to the target.
 *
 * Most commands are passed on unchanged. MULTI and EXEC are dropped, because nobody uses the target before
 * the import has ended, and the import ends only between transactions.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_STREAM_COMMAND_H
#define BLITZDB_TRANSFER_FOLLOW_STREAM_COMMAND_H

#include "follow/applier.h"
#include "replica/link.h"

/** The stream of one master. */
struct bzx_stream_state {
    size_t shard;
    bool in_transaction;
};

/** Applies a command. A failure is reported as described in batch_writer.h. */
bool bzx_stream_command_apply(struct bzx_applier *applier, struct bzx_stream_state *stream,
                              const struct bzx_link_command *command);

#endif
