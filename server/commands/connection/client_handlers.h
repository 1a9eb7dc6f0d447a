/**
 * @file
 * @brief The handlers of CLIENT. client.c has the table and the subcommands on the caller's connection,
 * client_others.c those on other connections, and tracking.c those for client-side caching.
 */
#ifndef BLITZDB_SERVER_CLIENT_HANDLERS_H
#define BLITZDB_SERVER_CLIENT_HANDLERS_H

#include "commands/command.h"

/* Handlers of subcommands. */
void bzs_run_client_info(struct bzs_call *call);
void bzs_run_client_kill(struct bzs_call *call);
void bzs_run_client_list(struct bzs_call *call);
void bzs_run_client_pause(struct bzs_call *call);
void bzs_run_client_unblock(struct bzs_call *call);
void bzs_run_client_unpause(struct bzs_call *call);
void bzs_run_client_caching(struct bzs_call *call);
void bzs_run_client_getredir(struct bzs_call *call);
void bzs_run_client_tracking(struct bzs_call *call);
void bzs_run_client_trackinginfo(struct bzs_call *call);

#endif
