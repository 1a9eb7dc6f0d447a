/**
 * @file
 * @brief Slows a backup down according to how busy the clients keep the server.
 *
 * The backup gets a share of one processor, which shrinks as the busiest worker thread nears saturation. The
 * backup never pauses while its read view holds much memory, because that memory shrinks only as the scan
 * advances. It takes the skipped pauses later, so the share holds on average.
 */
#ifndef BLITZDB_SERVER_PACE_H
#define BLITZDB_SERVER_PACE_H

#include <blitzdb/read_view.h>

#include "session/shared/shared.h"

/** The length of one pause. The memory of the read view is checked between two pauses. */
enum { BZS_PAUSE_MS = 4 };

/** The workers' cumulative counters at one moment. */
struct bzs_load_sample {
    int64_t at_ms;
    uint64_t commands, writes;
    uint64_t busy_ns[BZS_THREADS_MAX]; /**< The time that each worker had spent on events. */
};

/** Decides when a thread has to pause, so that it keeps to a share of one processor. */
struct bzs_cpu_budget {
    unsigned share_percent;
    int64_t excess_ns; /**< The processor time that the thread has used and not yet made up for by pausing. */
};

/** The throttling state of the thread that has called bzs_pace_init(). */
struct bzs_pace {
    struct bzs_server *server;
    int64_t cpu_ns; /**< The thread's processor time at the last step. */
    struct bzs_load_sample sample;
    struct bzs_cpu_budget budget;
    uint64_t urgent_bytes; /**< There is no pause while the view holds more than this. */
};

/** Returns the percentage of one processor that a backup may use, given the load between two samples. */
unsigned bzs_pace_share_percent(const struct bzs_load_sample *before, const struct bzs_load_sample *after,
                                unsigned worker_count);

/**
 * Moves the budget's share towards `share_percent`. The share falls at once but rises slowly, because clients
 * may send their commands in bursts.
 */
void bzs_cpu_budget_approach(struct bzs_cpu_budget *budget, unsigned share_percent);
/** Counts processor time that the thread has used. */
void bzs_cpu_budget_count_work(struct bzs_cpu_budget *budget, int64_t cpu_ns);
/** Returns true if the thread should pause for ::BZS_PAUSE_MS. */
bool bzs_cpu_budget_needs_pause(const struct bzs_cpu_budget *budget);
/**
 * Counts a pause that bzs_cpu_budget_needs_pause() has asked for. At most ::BZS_PAUSE_MS count, so that a
 * late wake-up does not allow a burst of work.
 */
void bzs_cpu_budget_count_pause(struct bzs_cpu_budget *budget, int64_t paused_ns);

void bzs_pace_init(struct bzs_pace *pace, struct bzs_server *server);

/** Accounts for the work since the last step, and pauses for a few milliseconds if that is due. */
void bzs_pace_step(struct bzs_pace *pace, blitzdb_read_view *view);

#endif
