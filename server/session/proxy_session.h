/**
 * @file
 * @brief Runs a background command (session/background.h) in whichever thread: its handler sees a stand-in
 * for the session.
 *
 * The stand-in has the number, user, keyspace, durability and protocol of the session, and a worker with
 * nothing but a clock and counters: enough for commands about data.
 */
#ifndef BLITZDB_SERVER_PROXY_SESSION_H
#define BLITZDB_SERVER_PROXY_SESSION_H

#include "session/background.h"
#include "session/call.h"

/** Runs a handler for it. */
void bzs_proxy_session_run_with(struct bzs_background *background, bzs_handler handler);

/** Runs that of its command. */
static inline void bzs_proxy_session_run(struct bzs_background *background) {
    bzs_proxy_session_run_with(background, background->queued->command->handler);
}

#endif
