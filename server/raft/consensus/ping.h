/**
 * @file
 * @brief Pings, with which a leader keeps its lease and its followers while the network is saturated.
 *
 * A heartbeat is an AppendEntries message, so it cannot overtake the entries that were sent before it. On a
 * slow network a heartbeat can therefore arrive after the election timeout. A ping says nothing about the
 * log, so it uses a connection of its own. The follower treats it as a heartbeat for the index 0, which
 * always matches.
 *
 * A leader whose pings arrive but whose entries do not must still be replaced. So a follower gets no pings
 * after it has made no progress for ten election timeouts.
 */
#ifndef BLITZDB_SERVER_PING_H
#define BLITZDB_SERVER_PING_H

#include "raft/consensus/member_state.h"

/**
 * Pings the followers that lack entries or have missed a heartbeat. The leader calls this at every heartbeat.
 * With `to_all` it also pings the others, which keeps their connections open.
 */
void bzs_ping_followers(struct bzs_member *member, bool to_all);

#endif
