/**
 * @file
 * @brief Tells the leader how far each follower has applied the log, so that WAIT counts only members on
 * which a read would see the write.
 *
 * Every AppendEntries result carries the follower's applied position, so the leader learns that position
 * within two heartbeats. To be faster while a client waits, the leader also announces each commit at once
 * (::BZS_RAFT_COMMITTED), and the follower replies as soon as it has applied it (::BZS_RAFT_APPLIED). That
 * takes one round trip and no sync. A lost message is not repeated, because the heartbeats carry the same
 * information.
 */
#ifndef BLITZDB_SERVER_APPLIED_H
#define BLITZDB_SERVER_APPLIED_H

#include "raft/consensus/member_state.h"

/** On a follower: returns the position that every later read will see, or 0 while it serves no reads. */
uint64_t bzs_applied_position(const struct bzs_member *member);
/** On a follower: handles ::BZS_RAFT_COMMITTED. */
void bzs_applied_receive_commit(struct bzs_member *member, const struct bzs_raft_message *message);
/** On the leader: notes the position in ::BZS_RAFT_APPLIED or in an AppendEntries result. */
void bzs_applied_receive_position(struct bzs_member *member, const struct bzs_raft_message *message);
/**
 * On the leader: returns the position up to which WAIT may count a follower. This is the position that the
 * follower has both synced and applied. Version 0.1.1 does not report what it has applied, so for such a
 * follower it is the synced position.
 */
uint64_t bzs_applied_counted_position(const struct bzs_peer_state *follower, uint64_t position_on_disk);
/**
 * Sends ::BZS_RAFT_COMMITTED on the leader, or ::BZS_RAFT_APPLIED on a follower, if one is due. Call it in
 * each tick, after bzs_status_update().
 */
void bzs_applied_advance(struct bzs_member *member);

#endif
