/**
 * @file
 * @brief Refuses writes that would not be saved: while snapshots fail (stop-writes-on-bgsave-error), and to a
 *        directory that may not be changed. And what the host of a guest does not allow.
 *
 * Who has snapshots and no log would otherwise learn from the next restart that hours of writes are gone.
 */
#ifndef BLITZDB_SERVER_WRITE_STOP_H
#define BLITZDB_SERVER_WRITE_STOP_H

#include "session/call.h"
#include "session/session.h"
#include "session/shared/shared.h"

/** Whether writes are refused because snapshots fail and nothing else would keep them. */
bool bzs_write_stop_is_on(const struct bzs_server *server);

/** For a command that only ::BZS_ADMINISTERS with some arguments. True: it has been answered. */
bool bzs_write_stop_refuses_change(struct bzs_call *call);

/** The part of bzs_write_stop_refuses() that has to look closer. */
bool bzs_write_stop_refuses_now(struct bzs_call *call);

/** True if the command would write what cannot be saved; it has been answered then. One branch if all is
 * well. */
static inline bool bzs_write_stop_refuses(struct bzs_call *call) {
    bool may_refuse = atomic_load_explicit(&call->server->keeper.has_failed, memory_order_relaxed) ||
                      call->server->is_read_only || call->server->is_guest;
    return __builtin_expect(may_refuse, 0) && bzs_write_stop_refuses_now(call);
}

#endif
