/**
 * @file
 * @brief Runs a background command (session/background.h) in any thread. Its handler sees a proxy session
 *        instead of the real one.
 *
 * The proxy has the ID, user, keyspace, durability and protocol of the real session. Its worker has only a
 * clock and counters, which is enough for commands that work on data.
 */
#ifndef BLITZDB_SERVER_PROXY_SESSION_H
#define BLITZDB_SERVER_PROXY_SESSION_H

#include "session/background.h"
#include "session/call.h"

/** Runs a handler for the background command. */
void bzs_proxy_session_run(struct bzs_background *background, bzs_handler handler);

/**
 * Returns an error if a Raft leader admitted the proxy session's command and has stepped down since, and NULL
 * otherwise. Such a command must not write, even if the member leads again: its client has been disconnected,
 * and its messages and keyspace notifications would be dropped.
 */
const char *bzs_proxy_session_check_leadership(const struct bzs_session *session);

#endif
