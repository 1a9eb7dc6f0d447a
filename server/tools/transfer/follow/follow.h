/**
 * @file
 * @brief `import --follow`, which connects to Redis or Valkey as a replica, copies its keys, and applies its
 * writes until the user stops the import.
 *
 *     each master --> replica/link.h --> full_sync.h, stream_command.h --> batch_writer.h --> each group
 *
 * If slots move in the source, or the target loses acknowledged batches, the import deletes its keys and
 * starts again.
 */
#ifndef BLITZDB_TRANSFER_FOLLOW_FOLLOW_H
#define BLITZDB_TRANSFER_FOLLOW_FOLLOW_H

#include "transfer_work.h"

/** Runs the import, closes the work and returns the exit status. */
int bzx_follow(struct bzx_work *work);

#endif
