/**
 * @file
 * @brief Makes the Raft log and the hard state durable (thesis, section 3.8), as ::BZS_WORK_LOG.
 *
 * One flush runs at a time, and covers everything that has changed before it began. The member keeps handling
 * messages meanwhile. Only these things wait for a flush:
 *
 * - libraft learns of entries when they are synced. Only then does a follower acknowledge them, or a leader
 *   count itself towards their quorum.
 * - A vote and a request for votes are sent when the hard state is synced (raft_send.c).
 * - A leader that could elect itself again in the same term sends only synced entries (replicate.h).
 *
 * A sync costs more processor time than anything else in a commit. So a leader with many writers syncs only
 * every few milliseconds, as long as its followers keep up and form a quorum without it.
 */
#ifndef BLITZDB_SERVER_PERSIST_H
#define BLITZDB_SERVER_PERSIST_H

#include "raft/consensus/member_state.h"

/** Flushes the log on the calling thread. This is for a member that is being opened or stopped. */
void bzs_persist_now(struct bzs_member *member);
/** Handles the end of a flush, and tells libraft which entries are synced. */
void bzs_persist_collect(struct bzs_member *member);
/**
 * Begins a flush if one is needed. A member whose disk is full tries only at a heartbeat. Returns the latest
 * time at which it must be called again.
 */
int64_t bzs_persist_begin(struct bzs_member *member, bool is_heartbeat);

#endif
