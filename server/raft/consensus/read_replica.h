/**
 * @file
 * @brief Read replicas: members that receive the log but never vote or lead (non-voting members, thesis,
 * section 4.2.1).
 *
 * To libraft a read replica is a learner, so it counts for no quorum and no lease. The leader never promotes
 * it, because the bit ::BZS_ID_MAY_VOTE is clear in its id. Version 0.1.1 chooses only ids with that bit. So
 * the role is part of every configuration, and 0.1.1 members store and pass it on unchanged.
 *
 * A 0.1.1 leader does not know the bit. It promotes only a member that reports ::BZS_RAFT_READY, and a read
 * replica never does.
 */
#ifndef BLITZDB_SERVER_READ_REPLICA_H
#define BLITZDB_SERVER_READ_REPLICA_H

#include "raft/consensus/member_state.h"

/** Returns true if a member of a configuration is a read replica. */
static inline bool bzs_is_read_replica(const struct raft_server *server) {
    return server->role != RAFT_VOTER && (server->id & BZS_ID_MAY_VOTE) == 0;
}

/** Returns the id for an empty member: `old_id` if that is not 0 and fits the setup's role, or else a new
 * one. */
uint64_t bzs_read_replica_choose_id(struct bzs_member *member, uint64_t old_id);
/**
 * Returns true if the setting `group-replica` matches the role with which the member joined. Otherwise the
 * member fails.
 */
bool bzs_read_replica_check_setting(struct bzs_member *member);
/**
 * On a read replica that has no leader, asks the voters once per election timeout whether this member has
 * been removed. A voter needs no such probe, because the replies to its pre-votes tell it. Call this function
 * once per heartbeat interval.
 */
void bzs_read_replica_probe(struct bzs_member *member);

#endif
