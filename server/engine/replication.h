/**
 * @file
 * @brief The server as a member: it starts and ends its group's thread, and tells the workers what that says.
 *
 * What a member may answer is decided in dispatch/routing.h, and when in net/settle.h.
 */
#ifndef BLITZDB_SERVER_REPLICATION_H
#define BLITZDB_SERVER_REPLICATION_H

#include "engine/shared.h"

/** Waits for the database and starts the group, before any worker runs. False: it has said why not. */
bool bzs_replication_start(struct bzs_server *server);

/** Lets another member lead, if this one does, and waits for that. */
void bzs_replication_transfer_leadership(struct bzs_server *server);

/** Ends the group's threads, if there are any. The workers have ended. */
void bzs_replication_stop(struct bzs_server *server);

/** Makes every worker look at the standing, and try again what it has put off. From any thread. */
void bzs_replication_wake_workers(struct bzs_server *server);

/** The view without this member and those that have fallen silent; of a server alone an empty one. */
void bzs_replication_view_others(const struct bzs_server *server, struct bzs_group_view *view_out);

/** Where clients find the leader; false if there is none. */
bool bzs_replication_leader(const struct bzs_group_view *view, struct bzs_member_address *address_out);

/** bzs_keeper_status(), with a member's images as snapshots and its journal as the log. */
blitzdb_status bzs_replication_stats(struct bzs_server *server, blitzdb *db,
                                     struct bzs_save_status *status_out);

#endif
