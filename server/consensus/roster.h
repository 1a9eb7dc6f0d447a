/**
 * @file
 * @brief Who is in the group: founding it, and how members come and go, one change at a time.
 *
 * A member that has lost its directory has forgotten its promises, so it comes back under another id: it is
 * listed without a vote, and gets one when it has caught up. All founders but the first come the same way.
 */
#ifndef BLITZDB_SERVER_ROSTER_H
#define BLITZDB_SERVER_ROSTER_H

#include "consensus/state.h"

/** What an empty member does with a heartbeat: greets the others, or founds the group. */
void bzs_roster_greet(struct bzs_member *member);
/** What it does with a letter; true if it belongs to the sender's group from now on. */
bool bzs_roster_take_as_empty(struct bzs_member *member, const struct bzs_letter *letter);
/** What others do with its greeting. */
void bzs_roster_take_hello(struct bzs_member *member, const struct bzs_letter *hello);
/** Gives a vote to a member that has caught up. */
void bzs_roster_promote(struct bzs_member *member);
/** False while founders lack their votes: what was acknowledged then would be on too few disks. */
bool bzs_roster_is_founded(struct bzs_member *member);

/** The member with this address for clients, or NULL. */
const struct raft_server *bzs_roster_find(const struct bzs_member *member, const char *address);
/** Whether this member may change the list now. */
bool bzs_roster_may_change(struct bzs_member *member);
/** Takes another off the list; false: the rest would have no majority that answers. */
bool bzs_roster_remove(struct bzs_member *member, uint64_t id);

#endif
