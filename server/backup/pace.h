/**
 * @file
 * @brief Slows a backup down according to how busy the clients keep the server.
 *
 * The backup gets a share of one processor, which shrinks as the busiest worker thread nears saturation. It
 * never pauses while its read view holds much memory, because that memory shrinks only when the scan goes on.
 * It makes up for those pauses later, so the share holds on average.
 */
#ifndef BLITZDB_SERVER_PACE_H
#define BLITZDB_SERVER_PACE_H

#include <blitzdb/read_view.h>

#include "session/shared/shared.h"

/** What the workers had done at one moment. */
struct bzs_load_sample {
    int64_t at_ms;
    uint64_t commands, writes;
    uint64_t busy_ns[BZS_THREADS_MAX]; /**< The time that each worker had spent on events. */
};

/** The pace of the thread that has called bzs_pace_init(). */
struct bzs_pace {
    struct bzs_server *server;
    int64_t cpu_ns;    /**< The thread's processor time at the last step. */
    int64_t excess_ns; /**< The processor time used that no pause has made up for yet. */
    struct bzs_load_sample sample;
    unsigned share_percent; /**< The part of one processor that the thread may use at present. */
    uint64_t urgent_bytes;  /**< There is no pause while the view holds more than this. */
};

/** Returns the percentage of one processor that a backup may use, given the load between two samples. */
unsigned bzs_pace_share_percent(const struct bzs_load_sample *before, const struct bzs_load_sample *after,
                                unsigned worker_count);

void bzs_pace_init(struct bzs_pace *pace, struct bzs_server *server);

/** Accounts for the work since the last step, and pauses for a few milliseconds if that is due. */
void bzs_pace_step(struct bzs_pace *pace, blitzdb_read_view *view);

#endif
