/**
 * @file
 * @brief Finds out whether spreading the connections (balance.h) has made the server slower.
 *
 * That happens if most commands need the same key, as the scripts of one job queue do. The threads then wait
 * for each other's locks, and together they finish fewer commands than one thread would. A trial measures up
 * to one second after spreading. It compares that with the time just before, which probably had the same
 * workload.
 *
 * Connections are *gathered* while one thread serves them all. A *stall* is a very slow iteration of a loop.
 */
#ifndef BLITZDB_SERVER_SPREAD_TRIAL_H
#define BLITZDB_SERVER_SPREAD_TRIAL_H

#include <stdbool.h>
#include <stdint.h>

/** What all loops together have done in a period. */
struct bzs_activity {
    uint64_t elapsed_ns;
    uint64_t busy_ns;
    uint64_t commands;
};

/** Returns the load in percent of one thread. The period is not empty. */
static inline uint64_t bzs_activity_load(struct bzs_activity activity) {
    return activity.busy_ns / (activity.elapsed_ns / 100);
}

/** Where the connections are, and why. */
enum bzs_placement {
    BZS_GATHERED_FOR_LIGHT_LOAD,
    BZS_GATHERED_FOR_CONTENTION,
    BZS_SPREAD,
    BZS_SPREAD_AFTER_STALL
};

/** The measurements. A zeroed structure has none. */
struct bzs_spread_trial {
    double gathered_throughput; /**< the commands per second of one thread, or 0 if they are unknown */
    struct bzs_activity spread; /**< the sum of the windows of the last trial */
    /** How the connections were distributed over the threads in the last measurement window. */
    enum bzs_placement placement;
};

enum bzs_spread_verdict { BZS_SPREAD_UNDECIDED, BZS_SPREAD_IS_SLOWER, BZS_SPREAD_IS_FASTER };

/** Adds the activity of the next window, and compares the throughput of several threads with that of one. */
enum bzs_spread_verdict bzs_spread_trial_add(struct bzs_spread_trial *trial, struct bzs_activity window,
                                             enum bzs_placement placement);

#endif
