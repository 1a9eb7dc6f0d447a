/**
 * @file
 * @brief A source of the entries that result from an append-only log of Redis.
 *
 * The whole log is first replayed into a database in memory (process/replay.h), and then the entries of that
 * database are returned. A damaged log is therefore refused before the target is changed, the target gets
 * only final values, and repeating the import does no harm.
 */
#ifndef BLITZDB_TRANSFER_AOF_SOURCE_H
#define BLITZDB_TRANSFER_AOF_SOURCE_H

#include "entry_source.h"
#include "transfer_progress.h"

/** What replaying a log came to. */
struct bzx_aof_outcome {
    uint64_t commands;
    uint64_t truncated_bytes; /**< of an unfinished command or transaction at the end, left out */
};

/**
 * Replays the log that a path stands for (aof_files.h). Commands that the server does not have, such as those
 * of modules, and commands that it refuses are left out and counted. The chosen keys that depend on such a
 * command are left out too, and named on standard error (aof_damage.h).
 */
struct bzx_source *bzx_aof_source_open(const char *path, struct bzx_choice choice, struct bzx_tally *tally,
                                       struct bzx_progress *progress, struct bzx_aof_outcome *outcome_out,
                                       struct bzx_failure *failure);

#endif
