/**
 * @file
 * @brief Connects the server to its Raft group: starts and stops the group's thread, and passes its
 * notifications to the workers.
 *
 * session/routing.h decides which commands a member may run, and net/durability.h decides when their
 * replies are sent.
 */
#ifndef BLITZDB_SERVER_REPLICATION_H
#define BLITZDB_SERVER_REPLICATION_H

#include "session/shared/shared.h"

/**
 * Waits for the database to open and starts the group, before any worker runs. On failure it logs the reason
 * and returns false.
 */
bool bzs_replication_start(struct bzs_server *server);

/** Drains the member's consumers (session/drain.h), transfers leadership if it leads, and waits for both. */
void bzs_replication_prepare_stop(struct bzs_server *server);

/** Stops the group's threads, if there are any. The workers must have stopped. */
void bzs_replication_stop(struct bzs_server *server);

/** Makes every worker check the Raft status and retry its postponed commands. Any thread may call it. */
void bzs_replication_wake_workers(struct bzs_server *server);

/**
 * Gets a view of the group that omits this member and the members that have been silent for an election
 * timeout. The view is empty on a standalone server.
 */
void bzs_replication_view_others(const struct bzs_server *server, struct bzs_group_view *view_out);

/** Returns true if the server is a member that its group has removed. */
bool bzs_replication_is_removed(const struct bzs_server *server);

/** Gets the leader's member address. Returns false if there is no leader. */
bool bzs_replication_leader(const struct bzs_group_view *view, char address_out[BZS_MEMBER_ADDRESS_SIZE]);

/** The state of a follower's link to the leader, as ROLE and INFO report it. */
enum bzs_leader_link { BZS_LEADER_LINK_DOWN, BZS_LEADER_LINK_SYNCING, BZS_LEADER_LINK_UP };

/** Returns the state of the link for a view from bzs_replication_view_others() and a ::bzs_role. */
enum bzs_leader_link bzs_replication_leader_link(const struct bzs_group_view *view, int role);

/** Works like bzs_keeper_status(), but on a member it reports the Raft snapshots and the Raft log. */
blitzdb_status bzs_replication_stats(struct bzs_server *server, blitzdb *db,
                                     struct bzs_save_status *status_out);

#endif
