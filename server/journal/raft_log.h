/**
 * @file
 * @brief The journal of a member: its entries and its ballot, in files.
 *
 * Changes are seen at once, and reach the disk with bzs_raft_log_flush(): ballot, restart and trims first and
 * as one, then the entries in their order. A crash leaves all that was flushed and a beginning of the rest.
 * One thread at a time. Calls answer 0 or an errno, EBADMSG for damage.
 */
#ifndef BLITZDB_SERVER_RAFT_LOG_H
#define BLITZDB_SERVER_RAFT_LOG_H

#include <stdbool.h>

#include <blitzdb/blitzdb.h>

#include "journal/hard_state.h"
#include "journal/raft_entry.h"

struct bzs_raft_log;

/** Makes and locks the directory, cuts a torn tail, and makes durable what it finds. NULL: see `error`. */
struct bzs_raft_log *bzs_raft_log_open(const blitzdb_env *env, const char *dir, uint64_t segment_bytes,
                                       blitzdb_error *error);
/** Opens a journal that exists, only to be read; changes nothing. */
struct bzs_raft_log *bzs_raft_log_inspect(const blitzdb_env *env, const char *dir, blitzdb_error *error);
/** Writes nothing. */
void bzs_raft_log_close(struct bzs_raft_log *log);

/** The ballot as last set. */
struct bzs_hard_state bzs_raft_log_hard_state(const struct bzs_raft_log *log);
/** Replaces it. */
void bzs_raft_log_set_hard_state(struct bzs_raft_log *log, struct bzs_hard_state hard_state);

/** Returns for how long after a restart the member may still owe a leader not to vote, in milliseconds. It is
 * 0 if nothing was recorded, as in a directory of version 0.1.1. */
uint32_t bzs_raft_log_promise_ms(const struct bzs_raft_log *log);
/** Replaces that time with one above 0. It becomes durable together with the ballot. */
void bzs_raft_log_set_promise_ms(struct bzs_raft_log *log, uint32_t promise_ms);

/** Returns true if the member may hold changes in format 7. Version 0.1.1 refuses such a directory. */
bool bzs_raft_log_is_raised(const struct bzs_raft_log *log);
/** Makes that true for good. It becomes durable together with the ballot. */
void bzs_raft_log_raise(struct bzs_raft_log *log);

/** Index of the first entry; 1 in a new directory. */
uint64_t bzs_raft_log_first_index(const struct bzs_raft_log *log);
/** Index of the last one; one less than the first if there is none. */
uint64_t bzs_raft_log_last_index(const struct bzs_raft_log *log);
/** One between these two. */
struct bzs_raft_entry bzs_raft_log_entry(const struct bzs_raft_log *log, uint64_t index);
/** Copies its bytes; recent ones come from memory. */
int bzs_raft_log_read(struct bzs_raft_log *log, uint64_t index, void *bytes_out);

/** Makes an entry the last one, in place of all from its index on, which leaves no gap (EINVAL). ENOMEM. */
int bzs_raft_log_append(struct bzs_raft_log *log, uint64_t index, struct bzs_raft_entry entry,
                        const void *bytes);
/** Forgets all entries; the next one has this index. */
void bzs_raft_log_reset(struct bzs_raft_log *log, uint64_t index);
/** Lets the next flush remove the oldest file, if all its entries stand before an index, and it is not the
 * last. */
void bzs_raft_log_compact(struct bzs_raft_log *log, uint64_t index);

/** Writes and syncs, if anything has changed. After ENOSPC, which no failed sync answers, it may be called
 * again, also behind further changes; after any other failure only close. */
int bzs_raft_log_flush(struct bzs_raft_log *log);

#endif
