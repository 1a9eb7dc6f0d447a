#include "base/cycle_clock.h"

#include <stdbool.h>

#include "base/clock.h"

/** Ends the measurement of the counter's rate at the last exact reading, and begins the next one. */
static void calibrate(struct bzs_cycle_clock *clock) {
    const uint64_t elapsed_ns = (uint64_t)(clock->exact_ns - clock->calibration_ns);
    const uint64_t elapsed_cycles = clock->exact_cycles - clock->calibration_cycles;
    const bool is_measured = clock->calibration_ns != 0 && elapsed_cycles > 0;
    clock->ns_per_cycle = is_measured ? (elapsed_ns << BZS_CYCLE_CLOCK_FRACTION_BITS) / elapsed_cycles : 0;
    clock->calibration_ns = clock->exact_ns;
    clock->calibration_cycles = clock->exact_cycles;
}

int64_t bzs_cycle_clock_synchronize(struct bzs_cycle_clock *clock, int64_t exact_ns, uint64_t cycles) {
    clock->exact_ns = exact_ns;
    clock->exact_cycles = cycles;
    if (exact_ns - clock->calibration_ns >= BZS_CYCLE_CLOCK_CALIBRATION_NS)
        calibrate(clock);
    if (exact_ns > clock->latest_ns)
        clock->latest_ns = exact_ns;
    return clock->latest_ns;
}

int64_t bzs_cycle_clock_read_exactly(struct bzs_cycle_clock *clock) {
    const int64_t exact_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    return bzs_cycle_clock_synchronize(clock, exact_ns, bzs_cycle_count());
}
