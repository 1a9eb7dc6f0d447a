/**
 * @file
 * @brief Decides which commands a client of `sentinel-port` may run.
 *
 * The port serves only commands with the trait ::BZS_ON_SENTINEL_PORT, none of which reaches data. Its
 * subscribers are in separate tables (pubsub/hub.h), so PUBLISH does not reach them. Every user may therefore
 * read its replies regardless of ACL rules, and with `sentinel-auth no` no login is needed. An administrative
 * command always needs a login and the permission.
 */
#ifndef BLITZDB_SERVER_SENTINEL_PORT_H
#define BLITZDB_SERVER_SENTINEL_PORT_H

#include "session/call.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

/** Returns true if the session is on the Sentinel port and may use it without a login. */
static inline bool bzs_sentinel_port_is_open(const struct bzs_session *session) {
    return session->is_sentinel && !session->worker->server->config->sentinel.needs_login;
}

/** Returns true if a session of the Sentinel port may run the command. Otherwise it writes the error reply.
 */
bool bzs_sentinel_port_admit(struct bzs_call *call);

#endif
