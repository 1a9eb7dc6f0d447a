/**
 * @file
 * @brief Who is in the group: founding it, and how members come and go, one change at a time.
 *
 * A member that has lost its directory has forgotten its promises, so it comes back under another id: it is
 * listed without a vote, and gets one when it has caught up. All founders but the first come the same way.
 */
#ifndef BLITZDB_SERVER_MEMBERSHIP_H
#define BLITZDB_SERVER_MEMBERSHIP_H

#include "consensus/member_state.h"

/** What an empty member does with a heartbeat: greets the others, or founds the group. */
void bzs_membership_join_or_bootstrap(struct bzs_member *member);
/** What it does with a letter; true if it belongs to the sender's group from now on. */
bool bzs_membership_receive_as_empty(struct bzs_member *member, const struct bzs_raft_message *message);
/** What others do with its greeting. */
void bzs_membership_receive_join(struct bzs_member *member, const struct bzs_raft_message *join);
/** Gives a vote to a member that has caught up. */
void bzs_membership_promote(struct bzs_member *member);
/** False while founders lack their votes: what was acknowledged then would be on too few disks. */
bool bzs_membership_is_bootstrapped(struct bzs_member *member);

/** The member with this address for clients, or NULL. */
const struct raft_server *bzs_membership_find(const struct bzs_member *member, const char *address);
/** Whether this member may change the list now. */
bool bzs_membership_may_change(struct bzs_member *member);
/** Takes another off the list; false: the rest would have no majority that answers. */
bool bzs_membership_remove(struct bzs_member *member, uint64_t id);

#endif
