/**
 * @file
 * @brief A copy of consecutive entries of the Raft log, which another thread can load and use.
 *
 * The thread that owns the log selects the entries, without a file call. Any thread then loads them. The log
 * must not be reset, or compacted beyond the first of them, until they are loaded.
 */
#ifndef BLITZDB_SERVER_RAFT_LOG_RANGE_H
#define BLITZDB_SERVER_RAFT_LOG_RANGE_H

#include "raft/storage/fifo.h"
#include "raft/storage/raft_log.h"

/** A zeroed range is empty. */
struct bzs_raft_log_range {
    uint64_t first, count; /**< The index of the first entry, and the number of entries. */
    struct bzs_fifo records;
    bool is_in_file; /**< The records have to be read from `segment`, in which they begin at `lsn`. */
    uint64_t segment, lsn;
};

/**
 * Selects the entry `first`, and as many entries up to `last` as are stored directly after it and fit into
 * `size_max` bytes. Returns 0 or ENOMEM.
 */
int bzs_raft_log_range_select(struct bzs_raft_log_range *range, const struct bzs_raft_log *log,
                              uint64_t first, uint64_t last, size_t size_max);
/** Reads and verifies the entries, unless they were in memory. Returns 0 or an errno. */
int bzs_raft_log_range_load(struct bzs_raft_log_range *range, const struct bzs_raft_log *log);
/**
 * Returns the payload of the loaded entry at `*offset`, which is 0 for the first one, and moves `*offset` to
 * the next entry.
 */
const void *bzs_raft_log_range_next(const struct bzs_raft_log_range *range, size_t *offset,
                                    struct bzs_raft_entry *entry_out);
/** Frees the memory of a range. */
void bzs_raft_log_range_deinit(struct bzs_raft_log_range *range, const blitzdb_env *env);

/** Copies the payload of one entry, and waits for the disk if necessary. Returns 0 or an errno. */
int bzs_raft_log_read(const struct bzs_raft_log *log, uint64_t index, void *bytes_out);

#endif
