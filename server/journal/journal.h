/**
 * @file
 * @brief The journal of a member: its entries and its ballot, in files.
 *
 * Changes are seen at once, and reach the disk with bzs_journal_flush(): ballot, restart and trims first and
 * as one, then the entries in their order. A crash leaves all that was flushed and a beginning of the rest.
 * One thread at a time. Calls answer 0 or an errno, EBADMSG for damage.
 */
#ifndef BLITZDB_SERVER_JOURNAL_H
#define BLITZDB_SERVER_JOURNAL_H

#include <stdbool.h>

#include <blitzdb/blitzdb.h>

#include "journal/ballot.h"
#include "journal/journal_entry.h"

struct bzs_journal;

/** Makes and locks the directory, cuts a torn tail, and makes durable what it finds. NULL: see `error`. */
struct bzs_journal *bzs_journal_open(const blitzdb_env *env, const char *dir, uint64_t segment_bytes,
                                     blitzdb_error *error);
/** Opens a journal that exists, only to be read; changes nothing. */
struct bzs_journal *bzs_journal_inspect(const blitzdb_env *env, const char *dir, blitzdb_error *error);
/** Writes nothing. */
void bzs_journal_close(struct bzs_journal *journal);

/** The ballot as last set. */
struct bzs_ballot bzs_journal_ballot(const struct bzs_journal *journal);
/** Replaces it. */
void bzs_journal_set_ballot(struct bzs_journal *journal, struct bzs_ballot ballot);

/** Returns for how long after a restart the member may still owe a leader not to vote, in milliseconds. It is
 * 0 if nothing was recorded, as in a directory of version 0.1.1. */
uint32_t bzs_journal_promise_ms(const struct bzs_journal *journal);
/** Replaces that time with one above 0. It becomes durable together with the ballot. */
void bzs_journal_set_promise_ms(struct bzs_journal *journal, uint32_t promise_ms);

/** Returns true if the member may hold changes in format 7. Version 0.1.1 refuses such a directory. */
bool bzs_journal_is_raised(const struct bzs_journal *journal);
/** Makes that true for good. It becomes durable together with the ballot. */
void bzs_journal_raise(struct bzs_journal *journal);

/** Index of the first entry; 1 in a new directory. */
uint64_t bzs_journal_first(const struct bzs_journal *journal);
/** Index of the last one; one less than the first if there is none. */
uint64_t bzs_journal_last(const struct bzs_journal *journal);
/** One between these two. */
struct bzs_entry bzs_journal_entry(const struct bzs_journal *journal, uint64_t index);
/** Copies its bytes; recent ones come from memory. */
int bzs_journal_read(struct bzs_journal *journal, uint64_t index, void *bytes_out);

/** Makes an entry the last one, in place of all from its index on, which leaves no gap (EINVAL). ENOMEM. */
int bzs_journal_put(struct bzs_journal *journal, uint64_t index, struct bzs_entry entry, const void *bytes);
/** Forgets all entries; the next one has this index. */
void bzs_journal_restart(struct bzs_journal *journal, uint64_t index);
/** Lets the next flush remove the oldest file, if all its entries stand before an index, and it is not the
 * last. */
void bzs_journal_trim(struct bzs_journal *journal, uint64_t index);

/** Writes and syncs, if anything has changed. After ENOSPC, which no failed sync answers, it may be called
 * again, also behind further changes; after any other failure only close. */
int bzs_journal_flush(struct bzs_journal *journal);

#endif
