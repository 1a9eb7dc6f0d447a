/**
 * @file
 * @brief How the leader of a group talks to the other groups.
 *
 * Every note carries the atlas of its sender. News go to all members of all groups, after a change and once
 * in an election timeout; only leaders listen.
 */
#ifndef BLITZDB_SERVER_ENVOY_H
#define BLITZDB_SERVER_ENVOY_H

#include "sharding/office.h"

/** Looks at the members so often in an election timeout. */
enum { BZS_ENVOY_LOOKS = 5 };

/** Takes the notes that have come, notices who is silent, and sends news if they are due. */
void bzs_envoy_attend(struct bzs_office *office);

/** Makes the next request of `request.attempt` until it is answered, and attends meanwhile. The address is
 * read again and again: in the atlas it follows the leader. */
bool bzs_envoy_ask(struct bzs_office *office, const char *address, enum bzs_purpose kind,
                   struct bzs_slice body);

/** Sends bytes to all members of the other groups. From any thread. */
void bzs_envoy_spread(struct bzs_cluster *cluster, enum bzs_bus_kind kind, struct bzs_slice bytes);

/** For a member that does not lead: passes invitations on to its leader, and drops all else. */
void bzs_envoy_pass_on(struct bzs_cluster *cluster);

#endif
