/**
 * @file
 * @brief Group membership: bootstrapping a group, and adding and removing one member at a time (thesis,
 * section 4.1).
 *
 * A new member is added as a non-voter (a learner), and is promoted when it has caught up (section 4.2.1). A
 * member that has lost its directory has forgotten its votes, so it returns in the same way under a new id.
 *
 * The *founders* are the initial members of a group: those whose own address is among their `contacts`.
 * The first founder bootstraps a group of one, and the other founders also join in this way (section 4.4).
 */
#ifndef BLITZDB_SERVER_MEMBERSHIP_H
#define BLITZDB_SERVER_MEMBERSHIP_H

#include "raft/consensus/member_state.h"

/** Called on an empty member at every heartbeat. Sends join requests, or bootstraps the group. */
void bzs_membership_join_or_bootstrap(struct bzs_member *member);
/** Handles a message on an empty member. Returns true if the member has now joined the sender's group. */
bool bzs_membership_receive_as_empty(struct bzs_member *member, const struct bzs_raft_message *message);
/**
 * Handles a join request. The leader adds the sender, and a follower forwards the request to the leader. A
 * sender with data of its own (::BZS_RAFT_CONVERTING) is only told that the group exists.
 */
void bzs_membership_receive_join(struct bzs_member *member, const struct bzs_raft_message *join);
/** On the leader: promotes a learner that has caught up. A read replica is never promoted. */
void bzs_membership_promote(struct bzs_member *member);
/**
 * Returns true once all founders have become voters. The leader accepts no writes before that, because they
 * would be stored on too few disks.
 */
bool bzs_membership_is_bootstrapped(struct bzs_member *member);

/**
 * Restores `missing_founders` after a restart, if this member has brought data into a group that has never
 * had another voter. Otherwise the group would look complete while its data is on one disk.
 */
void bzs_membership_await_founders(struct bzs_member *member);

/** Returns the member that has this client address, or NULL. */
const struct raft_server *bzs_membership_find(const struct bzs_member *member, const char *address);
/** Returns true if this member is the leader and may start a configuration change now. */
bool bzs_membership_may_change(struct bzs_member *member);
/** Starts removing another member. Returns false if the remaining voters would have no responsive quorum. */
bool bzs_membership_remove(struct bzs_member *member, uint64_t id);

#endif
