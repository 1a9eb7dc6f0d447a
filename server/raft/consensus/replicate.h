/**
 * @file
 * @brief Sends entries and snapshot chunks from the leader to its followers.
 *
 * libraft finds the index at which a follower's log matches the leader's. From then on this file pipelines
 * the entries (thesis, section 10.2.2), and repeats them only after a rejection. libraft itself would repeat
 * all unacknowledged entries whenever a reply is one heartbeat late, which floods a network that is already
 * slow.
 *
 * An entry waits while ::BZS_WORK_READ reads it from its file, while its index is above
 * bzs_replicate_last_sendable(), and while the follower has not acknowledged several chunks of earlier
 * entries.
 */
#ifndef BLITZDB_SERVER_REPLICATE_H
#define BLITZDB_SERVER_REPLICATE_H

#include "raft/consensus/member_state.h"

/** Sends the next entries, or a heartbeat, when libraft asks for AppendEntries (thesis, section 3.5). */
void bzs_replicate_append_entries(struct bzs_member *member, const struct raft_message *rpc);
/**
 * Schedules the unacknowledged entries again, because the follower has rejected a message that was sent at
 * `sent_ms`. After one lost message the follower rejects all later ones, but only the first rejection causes
 * a resend.
 */
void bzs_replicate_resend(struct bzs_member *member, struct bzs_peer_state *follower, int64_t sent_ms);
/** Records a follower's request for a snapshot chunk. Returns false if it is for another snapshot. */
bool bzs_replicate_request_chunk(struct bzs_member *member, const struct bzs_raft_message *fetch);
/** Handles the end of ::BZS_WORK_READ, and sends the snapshot chunk if one was read. */
void bzs_replicate_collect(struct bzs_member *member);
/** Sends the entries that have become ready, and begins the next read. Returns true if more may be ready. */
bool bzs_replicate_advance(struct bzs_member *member);
/** Reads entries or a snapshot chunk from disk for a follower. It runs as ::BZS_WORK_READ. */
void bzs_replicate_work(struct bzs_member *member);

/**
 * Returns the last index that the leader may send. It usually sends entries before it has synced them
 * (thesis, section 10.2.1). But a lone voter elects itself again in the same term after a restart, so it must
 * not lose an entry that it has sent. A lone voter therefore sends only synced entries. So does a leader
 * whose latest configuration is not synced yet, because the configuration on disk may have a lone voter.
 */
uint64_t bzs_replicate_last_sendable(const struct bzs_member *member);

/** Returns true if the other voters that reply and have synced the entry at `index` form a quorum. */
bool bzs_replicate_have_followers_quorum(struct bzs_member *member, uint64_t index);

#endif
