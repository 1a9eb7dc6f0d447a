/**
 * @file
 * @brief How the leader of a group talks to the other groups.
 *
 * Every note carries the atlas of its sender. News go to all members of all groups, after a change and once
 * in an election timeout; only leaders listen.
 */
#ifndef BLITZDB_SERVER_GOSSIP_H
#define BLITZDB_SERVER_GOSSIP_H

#include "sharding/leader.h"

/** Looks at the members so often in an election timeout. */
enum { BZS_GOSSIP_TICKS = 5 };

/** Takes the notes that have come, notices who is silent, and sends news if they are due. */
void bzs_gossip_tick(struct bzs_leader *leader);

/** Makes the next request of `request.attempt` until it is answered, and attends meanwhile. The address is
 * read again and again: in the atlas it follows the leader. */
bool bzs_gossip_request(struct bzs_leader *leader, const char *address, enum bzs_cluster_message_kind kind,
                        struct bzs_slice body);

/** For a member that does not lead: passes invitations on to its leader, and drops all else. */
void bzs_gossip_forward_to_leader(struct bzs_cluster *cluster);

#endif
