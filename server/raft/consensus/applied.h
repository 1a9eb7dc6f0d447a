/**
 * @file
 * @brief Tells the leader how far each follower has applied the log, so that WAIT counts only members that
 * would return the write.
 *
 * Every AppendEntries result carries the follower's applied position, which is enough after two heartbeats.
 * While a client waits, the leader also announces each commit at once (::BZS_RAFT_COMMITTED), and the
 * follower replies as soon as it has applied it (::BZS_RAFT_APPLIED). That takes one round trip and no sync.
 * A lost message is not repeated, because the heartbeats make up for it.
 */
#ifndef BLITZDB_SERVER_APPLIED_H
#define BLITZDB_SERVER_APPLIED_H

#include "raft/consensus/member_state.h"

/** On a follower: returns the position that every later read will see, or 0 while it serves no reads. */
uint64_t bzs_applied_position(const struct bzs_member *member);
/** On a follower: handles ::BZS_RAFT_COMMITTED. */
void bzs_applied_receive_commit(struct bzs_member *member, const struct bzs_raft_message *message);
/** On the leader: notes the position in ::BZS_RAFT_APPLIED or in an AppendEntries result. */
void bzs_applied_hear_follower(struct bzs_member *member, const struct bzs_raft_message *message);
/**
 * On the leader: returns the position up to which WAIT may count a follower. That is its position on disk if
 * it runs 0.1.1, which does not report what it has applied.
 */
uint64_t bzs_applied_counted_position(const struct bzs_peer_state *follower, uint64_t position_on_disk);
/** Sends the announcements or the reply that are due. Call it after the status update of a tick. */
void bzs_applied_advance(struct bzs_member *member);

#endif
