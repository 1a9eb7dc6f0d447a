/**
 * @file
 * @brief Whether a member runs a command: the first step of raft/consensus/raft_status.h.
 *
 * What is not on data runs anywhere. The rest runs here, is sent to the leader, or is put off: while there is
 * no leader with a lease, for three election timeouts; while too much is uncommitted, until that is over.
 */
#ifndef BLITZDB_SERVER_ROUTING_H
#define BLITZDB_SERVER_ROUTING_H

#include "session/call.h"

/** False if the command must not run now: it was answered, or put off. */
bool bzs_routing_admit(struct bzs_call *call);

/** For a call of a script, or a blocked command that is served; false: the error has been answered. */
bool bzs_routing_admit_nested(struct bzs_call *call, bool is_of_script);

/** True if the member leads with a lease, or knows who leads. */
bool bzs_routing_has_leader(const struct bzs_worker *worker);

#endif
