/**
 * @file
 * @brief The steps between a command and its handler that only some sessions need: subscribers, monitors,
 *        pauses, muted replies, tracked reads, and every session in a Raft group (session/routing.h).
 *
 * Other sessions pass with one branch. bzs_modes_matter() checks the session's modes and what the server
 * watches, and nothing else in this module runs unless it returns true.
 */
#ifndef BLITZDB_SERVER_MODES_H
#define BLITZDB_SERVER_MODES_H

#include "session/call.h"
#include "session/session.h"
#include "session/shared/shared.h"

/** Returns true if a function of this module may have something to do. */
static inline bool bzs_modes_matter(const struct bzs_call *call) {
    unsigned watching = atomic_load_explicit(&call->server->hub.watching, memory_order_relaxed);
    unsigned modes = atomic_load_explicit(&call->session->modes, memory_order_relaxed);
    return __builtin_expect((watching | modes) != 0, 0);
}

/**
 * Runs the checks that follow the password check. Returns false if the command must not run now. The command
 * has then been answered or, if the server is paused, postponed: the client waits and runs it later.
 */
bool bzs_modes_admit(struct bzs_call *call);

/** Postpones the command of a client with a tunnel if CLIENT PAUSE applies to it, and returns true then. */
bool bzs_modes_pause_forwarded(struct bzs_call *call);

/**
 * Records the keys that a tracking client reads. It is called before the command and again after it, because
 * a write in between makes the server forget them.
 */
void bzs_modes_track(const struct bzs_call *call);

/**
 * Records the keys once more when the running script commits, because the deferred invalidations of its
 * earlier writes make the server forget them.
 */
void bzs_modes_track_at_commit(const struct bzs_call *call);

/** Runs a handler, shows the command to monitors, and records the keys that a tracking client reads. */
void bzs_modes_handle(struct bzs_call *call, bzs_handler handler);

/**
 * Applies CLIENT CACHING and CLIENT REPLY after a client's command, even a refused one. It is not called for
 * the commands inside EXEC. If the reply is muted, the output from `output_begin` on is removed.
 */
void bzs_modes_conclude(struct bzs_call *call, uint64_t output_begin);

#endif
