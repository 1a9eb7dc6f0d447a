/**
 * @file
 * @brief Slows a backup down while clients keep the server busy.
 *
 * The backup then uses a small share of one processor on average. It never pauses while its read view holds
 * much memory, because that memory shrinks only when the scan goes on.
 */
#ifndef BLITZDB_SERVER_PACE_H
#define BLITZDB_SERVER_PACE_H

#include <blitzdb/read_view.h>

#include "session/shared/shared.h"

/** The pace of the thread that has called bzs_pace_init(). */
struct bzs_pace {
    struct bzs_server *server;
    int64_t cpu_ns;     /**< The thread's processor time at the last step. */
    int64_t owed_ns;    /**< The pause that its work so far calls for. */
    int64_t sampled_ms; /**< When `commands` was read. */
    uint64_t commands;
    int64_t busy_until_ms;
    uint64_t urgent_bytes; /**< There is no pause while the view holds more than this. */
};

void bzs_pace_init(struct bzs_pace *pace, struct bzs_server *server);

/** Accounts for the work since the last step, and pauses for a few milliseconds if that is due. */
void bzs_pace_step(struct bzs_pace *pace, blitzdb_read_view *view);

#endif
