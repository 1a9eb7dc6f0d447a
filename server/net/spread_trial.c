#include "net/spread_trial.h"

enum {
    TRIAL_NS_MIN = 250 * 1000 * 1000,
    TRIAL_NS_MAX = 1000 * 1000 * 1000,
    /* Below this load, in percent of one thread, a low throughput may only mean a low demand. */
    CONTENDED_LOAD = 120,
};
static constexpr int WINDOWS_AVERAGED = 4;

static double per_second(uint64_t commands, uint64_t ns) {
    return (double)commands * 1e9 / (double)(ns + 1);
}

static double throughput(struct bzs_activity activity) {
    return per_second(activity.commands, activity.elapsed_ns);
}

static enum bzs_spread_verdict add_contended(struct bzs_spread_trial *trial, struct bzs_activity window) {
    /* One slow window may be noise, but a much slower one shows that the workload has changed. */
    if (trial->gathered_throughput > 2 * throughput(window))
        trial->gathered_throughput = 2 * throughput(window);
    trial->gathered_throughput += (throughput(window) - trial->gathered_throughput) / WINDOWS_AVERAGED;
    return trial->gathered_throughput < throughput(trial->spread) ? BZS_SPREAD_IS_FASTER
                                                                  : BZS_SPREAD_UNDECIDED;
}

static enum bzs_spread_verdict add_spread(struct bzs_spread_trial *trial, struct bzs_activity window) {
    struct bzs_activity *sum = &trial->spread;
    if (sum->elapsed_ns > TRIAL_NS_MAX) {
        trial->gathered_throughput = 0;
        return BZS_SPREAD_UNDECIDED;
    }
    sum->elapsed_ns += window.elapsed_ns;
    sum->busy_ns += window.busy_ns;
    sum->commands += window.commands;
    return sum->elapsed_ns >= TRIAL_NS_MIN && bzs_activity_load(*sum) >= CONTENDED_LOAD &&
                   throughput(*sum) < trial->gathered_throughput
               ? BZS_SPREAD_IS_SLOWER
               : BZS_SPREAD_UNDECIDED;
}

enum bzs_spread_verdict bzs_spread_trial_add(struct bzs_spread_trial *trial, struct bzs_activity window,
                                             enum bzs_placement placement) {
    const enum bzs_placement before = trial->placement;
    trial->placement = placement;
    if (placement == BZS_GATHERED_FOR_LIGHT_LOAD) {
        /* A high load may have begun within this window, so only the busy time counts. */
        trial->gathered_throughput = per_second(window.commands, window.busy_ns);
    } else if (placement == BZS_SPREAD_AFTER_STALL) {
        /*
         * A stall spreads the connections whatever the load is. If the load was light before, there is no
         * throughput to compare with, so no trial follows.
         */
        if (before == BZS_GATHERED_FOR_LIGHT_LOAD)
            trial->gathered_throughput = 0;
    } else if (placement == before) { /* A window in which the placement changed is not measured. */
        return placement == BZS_SPREAD ? add_spread(trial, window) : add_contended(trial, window);
    } else if (placement == BZS_SPREAD) {
        trial->spread = (struct bzs_activity){0};
    }
    return BZS_SPREAD_UNDECIDED;
}
