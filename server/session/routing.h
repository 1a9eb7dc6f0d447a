/**
 * @file
 * @brief Decides whether a member of a Raft group runs a command. This is the first step that
 *        raft/consensus/raft_status.h describes.
 *
 * A command that does not touch data runs on any member. Any other command runs here, is redirected or
 * forwarded to the leader, or is postponed. It is postponed for up to three election timeouts while no leader
 * has a lease, and for as long as too many writes are uncommitted.
 */
#ifndef BLITZDB_SERVER_ROUTING_H
#define BLITZDB_SERVER_ROUTING_H

#include "session/call.h"

struct bzs_multi;

/** Returns false if the command must not run now. It has then been answered or postponed. */
bool bzs_routing_admit(struct bzs_call *call);

/** Postpones a denied command if a follower's users may be outdated, and returns true then. */
bool bzs_routing_awaits_rights(const struct bzs_call *call);

/**
 * Handles a command of a client that has a tunnel to the leader (forwarding.h), before the command has been
 * looked up. Returns false if it must run on this member.
 */
bool bzs_routing_forward(struct bzs_call *call);

/** Checks the slot of a script's call, or of a woken blocked command. Returns false after an error reply. */
bool bzs_routing_admit_nested(struct bzs_call *call, bool is_of_script);

/**
 * Replies to a script that has tried to write on a follower and was rolled back. `queue` is the transaction
 * if the call is EXEC, and otherwise NULL. It may run on any thread, so it does not wait for an election.
 */
void bzs_routing_redirect_script(const struct bzs_call *call, const struct bzs_multi *queue);

/** Returns true if this member is the leader and has a lease, or knows which other member leads. */
bool bzs_routing_has_leader(const struct bzs_worker *worker);

#endif
