/**
 * @file
 * @brief Refuses writes that would not be saved, because snapshots are failing (stop-writes-on-bgsave-error)
 *        or the directory is read-only. It also refuses what a host program does not allow its embedded
 *        server.
 *
 * Without it, a user with snapshots and no WAL would find out only at the next restart that hours of writes
 * are lost.
 */
#ifndef BLITZDB_SERVER_WRITE_STOP_H
#define BLITZDB_SERVER_WRITE_STOP_H

#include "session/call.h"
#include "session/session.h"
#include "session/shared/shared.h"

/** Whether writes are refused because snapshots fail and nothing else would keep them. */
bool bzs_write_stop_is_on(const struct bzs_server *server);

/** Checks a command that changes the server only with some arguments. Returns true after an error reply. */
bool bzs_write_stop_refuses_change(struct bzs_call *call);

/** The part of bzs_write_stop_refuses() that has to look closer. */
bool bzs_write_stop_refuses_now(struct bzs_call *call);

/** True if the command would write what cannot be saved; it has been answered then. One branch if all is
 * well. */
static inline bool bzs_write_stop_refuses(struct bzs_call *call) {
    bool may_refuse = atomic_load_explicit(&call->server->keeper.has_failed, memory_order_relaxed) ||
                      call->server->is_read_only || call->server->is_embedded;
    return __builtin_expect(may_refuse, 0) && bzs_write_stop_refuses_now(call);
}

#endif
