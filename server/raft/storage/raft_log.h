/**
 * @file
 * @brief The Raft log of a member on disk, together with its hard state.
 *
 * Changes are visible at once, and become durable with bzs_raft_log_flush(). A flush first stores the hard
 * state, a reset and any compaction in one atomic step, and then the entries in order. A crash keeps
 * everything that was flushed and a prefix of the rest.
 *
 * One thread owns a log. That thread never touches a file if it leaves bzs_raft_log_write_flush() and the
 * loading of ranges (raft_log_range.h) to other threads. The functions return 0 or an errno, which is EBADMSG
 * for a damaged file.
 */
#ifndef BLITZDB_SERVER_RAFT_LOG_H
#define BLITZDB_SERVER_RAFT_LOG_H

#include <stdbool.h>

#include <blitzdb/blitzdb.h>

#include "raft/storage/hard_state.h"
#include "raft/storage/raft_entry.h"

struct bzs_raft_history;
struct bzs_raft_log;

/**
 * Creates and locks the directory, truncates a torn tail, and makes the remaining contents durable. Returns
 * NULL and fills `error` on failure.
 */
struct bzs_raft_log *bzs_raft_log_open(const blitzdb_env *env, const char *dir, uint64_t segment_bytes,
                                       blitzdb_error *error);
/** Works like bzs_raft_log_open(), but leaves old segments to a history (raft_history.h), which may be NULL.
 */
struct bzs_raft_log *bzs_raft_log_open_with_history(const blitzdb_env *env, const char *dir,
                                                    uint64_t segment_bytes, struct bzs_raft_history *history,
                                                    blitzdb_error *error);
/** Opens an existing log for reading, without changing it. */
struct bzs_raft_log *bzs_raft_log_inspect(const blitzdb_env *env, const char *dir, blitzdb_error *error);
/** Closes the log without flushing it. */
void bzs_raft_log_close(struct bzs_raft_log *log);

/** Returns the hard state as it was last set, which may not be durable yet. */
struct bzs_hard_state bzs_raft_log_hard_state(const struct bzs_raft_log *log);
/** Replaces the hard state. */
void bzs_raft_log_set_hard_state(struct bzs_raft_log *log, struct bzs_hard_state hard_state);

/**
 * Returns for how many milliseconds after a restart the member may still be bound by its promise not to vote.
 * It is 0 if nothing was recorded, as in a directory of version 0.1.1.
 */
uint32_t bzs_raft_log_promise_ms(const struct bzs_raft_log *log);
/**
 * Sets the value of bzs_raft_log_promise_ms(), which must be above 0. It becomes durable together with the
 * hard state.
 */
void bzs_raft_log_set_promise_ms(struct bzs_raft_log *log, uint32_t promise_ms);

/**
 * Returns true if the member may hold changes in format 7 (raft/consensus/upgrade.h). Version 0.1.1 refuses
 * such a directory.
 */
bool bzs_raft_log_is_format_upgraded(const struct bzs_raft_log *log);
/**
 * Makes bzs_raft_log_is_format_upgraded() true, permanently. The mark becomes durable together with the hard
 * state.
 */
void bzs_raft_log_upgrade_format(struct bzs_raft_log *log);

/** Returns the index of the first entry, which is 1 in a new directory. */
uint64_t bzs_raft_log_first_index(const struct bzs_raft_log *log);
/** Returns the index of the last entry. In an empty log this is the first index minus 1. */
uint64_t bzs_raft_log_last_index(const struct bzs_raft_log *log);
/** Returns the description of an entry. `index` must be between the first and the last index. */
struct bzs_raft_entry bzs_raft_log_entry(const struct bzs_raft_log *log, uint64_t index);
/**
 * Returns the payload of an entry if it is in memory, and otherwise NULL. Recent entries, unsynced entries
 * and configurations are in memory. The pointer is valid until the log is changed or a flush ends.
 */
const void *bzs_raft_log_peek(const struct bzs_raft_log *log, uint64_t index);
/**
 * Returns the size of the records from the entry `first` up to, but not including, the entry `end`. Both must
 * be in the log.
 */
uint64_t bzs_raft_log_distance(const struct bzs_raft_log *log, uint64_t first, uint64_t end);
/** Returns the index up to which the entries are durable. Replacing entries lowers it. */
uint64_t bzs_raft_log_synced_index(const struct bzs_raft_log *log);

/**
 * Appends an entry, after removing all entries from `index` on. Returns EINVAL if the index is below the
 * first or would leave a gap, or if the entry is too large. Returns ENOMEM if memory runs out.
 */
int bzs_raft_log_append(struct bzs_raft_log *log, uint64_t index, struct bzs_raft_entry entry,
                        const void *bytes);
/** Discards all entries. The next entry gets this index. No flush may be running. */
void bzs_raft_log_reset(struct bzs_raft_log *log, uint64_t index);
/**
 * Lets the next flush delete the oldest segment, if all its entries are before `index` and it is not the only
 * segment.
 */
void bzs_raft_log_compact(struct bzs_raft_log *log, uint64_t index);

/**
 * Writes and syncs whatever has changed. After ENOSPC, which never comes from a sync, the flush may be
 * retried, even after further changes. After any other failure the log may only be closed.
 */
int bzs_raft_log_flush(struct bzs_raft_log *log);

/** Begins a flush of the changes so far. A retry covers only the entries of the flush that has failed. */
void bzs_raft_log_begin_flush(struct bzs_raft_log *log);
/**
 * Writes and syncs the flush that has begun. Any thread may call this function while the thread that owns the
 * log keeps using the log.
 */
void bzs_raft_log_write_flush(struct bzs_raft_log *log);
/** Ends a flush that has been written, and returns its result like bzs_raft_log_flush(). */
int bzs_raft_log_end_flush(struct bzs_raft_log *log);

/** Returns true if the log needs a flush. No flush may be running. */
bool bzs_raft_log_is_dirty(const struct bzs_raft_log *log);
/** Returns the size of the records that are not durable yet. */
uint64_t bzs_raft_log_unsynced_bytes(const struct bzs_raft_log *log);
/** Returns true if the result of bzs_raft_log_hard_state() is durable. */
bool bzs_raft_log_is_hard_state_synced(const struct bzs_raft_log *log);

#endif
