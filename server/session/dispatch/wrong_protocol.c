#include "session/dispatch/wrong_protocol.h"

#include "session/session.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

enum { SAID_MS = 10000 }; /* The least time between two log messages. */

void bzs_wrong_protocol_refuse(struct bzs_session *session, const char *protocol) {
    struct bzs_server *server = session->worker->server;
    int64_t now = session->worker->tick_ms;
    int64_t said = server->wrong_protocol_logged_ms;
    session->close_when_sent = true; /* The earlier replies are still sent. */
    bool is_time = said == 0 || now - said >= SAID_MS;
    if (is_time && atomic_compare_exchange_strong(&server->wrong_protocol_logged_ms, &said, now))
        bzs_say(server->messages, BZS_WARNING, "%s spoke %s on the command port and was disconnected",
                session->address, protocol);
}
