/**
 * @file
 * @brief Lets a member play the part of a Redis Sentinel: it remembers the leader, publishes
 * `+switch-master`, and passes a request for a failover to the leader.
 *
 * A Sentinel client sees the leader as the master, the followers as its replicas, and every member as a
 * Sentinel. The members never vote as Sentinels do, because Raft has already elected the leader. The replies
 * are in commands/sentinel/, and session/dispatch/sentinel_port.h guards `sentinel-port`.
 *
 * Any thread may call these functions.
 */
#ifndef BLITZDB_SERVER_SENTINEL_H
#define BLITZDB_SERVER_SENTINEL_H

#include "session/shared/shared.h"

/** Initializes the state with no known leader. */
void bzs_sentinel_init(struct bzs_sentinel *sentinel);
/** Releases the state. */
void bzs_sentinel_deinit(struct bzs_sentinel *sentinel);

/**
 * Handles a change of the Raft status, before the workers are woken. If another member has become the leader,
 * it publishes `+switch-master` to the subscribers of this server.
 */
void bzs_sentinel_follow_status(struct bzs_server *server);

/** Notes that the member with this address has closed a link, which is the first sign of a crash. */
void bzs_sentinel_note_lost_link(struct bzs_server *server, const char *address);

/**
 * Notes that the backlog of an inherited socket may hold clients that Sentinel sent here before the restart.
 * It must be called just before the first connection is accepted.
 */
void bzs_sentinel_note_backlog(struct bzs_server *server);

/** Copies what this member knows about the leader. */
void bzs_sentinel_master(struct bzs_server *server, struct bzs_sentinel_master *master_out);

/** Returns true if this member has known no leader for longer than an election normally takes. */
bool bzs_sentinel_is_leader_overdue(struct bzs_server *server);

/**
 * Returns true if a client that connected at this time, on the monotonic clock, may have been sent here by a
 * Sentinel reply that is now out of date. It is false without `sentinel-port`.
 */
bool bzs_sentinel_may_have_misled(struct bzs_server *server, int64_t connected_ms);

/** Returns how long a client waits for a failover. A leadership transfer gives up sooner. */
static inline int64_t bzs_sentinel_failover_timeout_ms(const struct bzs_server *server) {
    return 7 * server->config->group.election_ms;
}

/** Asks the leader to transfer leadership. The request may be lost, so the caller has to watch the result. */
void bzs_sentinel_request_failover(struct bzs_server *server, const struct bzs_group_view *view);

/** Handles the request of bzs_sentinel_request_failover(). A malformed or outdated request is ignored. */
void bzs_sentinel_receive_failover(struct bzs_server *server, struct bzs_slice message);

#endif
