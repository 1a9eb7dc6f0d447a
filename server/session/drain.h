/**
 * @file
 * @brief Stops handing out jobs shortly before a member of a Raft group closes its connections on purpose.
 *
 * A *consumer* takes jobs from a queue with a blocking write such as BRPOP. Celery records each job in a
 * second command, and loses the job if its connections close between the two. So a leadership transfer and a
 * shutdown begin with a *drain*: for bzs_drain_ms(), blocking writes are postponed, and all other commands
 * still run.
 *
 * - A leader drains all its clients before a transfer (raft/consensus/admin_request.c).
 * - A follower that shuts down has the leader drain the clients that it forwards (::BZS_TUNNEL_DRAIN).
 *
 * A consumer that is already blocked is dispatched again, so that routing.h postpones it too. A member that
 * has never seen a consumer skips the drain. If a transfer fails, the consumers block again for the rest of
 * their timeouts.
 */
#ifndef BLITZDB_SERVER_DRAIN_H
#define BLITZDB_SERVER_DRAIN_H

#include "session/call.h"
#include "session/shared/shared.h"

/** Returns true for a command with which a consumer takes a job. */
static inline bool bzs_command_consumes(const struct bzs_command *command) {
    return (command->flags & (BZS_BLOCKING | BZS_WRITE)) == (BZS_BLOCKING | BZS_WRITE);
}

/** Remembers that the member has consumers, if the call comes from one. */
static inline void bzs_drain_note_call(const struct bzs_call *call) {
    if (bzs_command_consumes(call->command) && !call->server->raft_status->has_consumers)
        call->server->raft_status->has_consumers = true;
}

/** Returns true if a drain keeps this command of the session from running. */
static inline bool bzs_drain_postpones(const struct bzs_session *session, const struct bzs_command *command) {
    const struct bzs_server *server = session->worker->server;
    return bzs_command_consumes(command) &&
           (session->is_draining || server->raft_status->is_draining || server->raft_status->prepares_stop);
}

#endif
