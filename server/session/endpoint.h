/**
 * @file
 * @brief The endpoint at which a session's client reaches a member of the Raft group or of the cluster.
 */
#ifndef BLITZDB_SERVER_SESSION_ENDPOINT_H
#define BLITZDB_SERVER_SESSION_ENDPOINT_H

#include "session/session.h"
#include "session/shared/replication.h"
#include "session/shared/worker.h"
#include "sharding/directory.h"

/**
 * Gets the endpoint of the member that has this complete address. A TLS client gets the TLS port, and any
 * other client the plain port, unless the member has only one of them.
 */
static inline void bzs_session_endpoint(const struct bzs_session *session, const char *member_address,
                                        struct bzs_endpoint *endpoint_out) {
    bzs_directory_endpoint(session->worker->server->directory, member_address, session->speaks_tls,
                           endpoint_out);
}

/** Gets the endpoint of a view's leader. Returns false, and writes nothing, if the view has no leader. */
static inline bool bzs_session_leader_endpoint(const struct bzs_session *session,
                                               const struct bzs_group_view *view,
                                               struct bzs_endpoint *endpoint_out) {
    char address[BZS_MEMBER_ADDRESS_SIZE];
    bool has_leader = bzs_replication_leader(view, address);
    if (has_leader)
        bzs_session_endpoint(session, address, endpoint_out);
    return has_leader;
}

#endif
