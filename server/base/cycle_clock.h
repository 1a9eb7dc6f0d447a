/**
 * @file
 * @brief A monotonic clock that is cheap enough to time every command of a script.
 *
 * clock_gettime() waits until all earlier instructions have finished. For up to 50 microseconds after each
 * *exact* reading, this clock therefore *estimates* the time from the processor's time stamp counter. It
 * measures the counter's rate between exact readings, so it needs no setup. A counter that jumps or changes
 * its rate can put an estimate off by at most ::BZS_CYCLE_CLOCK_ESTIMATE_MAX_NS, until the next exact
 * reading. Estimates are meant for durations. Expiry times and leases must use `exact_ns`.
 *
 * On processors other than x86-64, every reading is exact. One thread at a time may use a clock.
 */
#ifndef BLITZDB_SERVER_CYCLE_CLOCK_H
#define BLITZDB_SERVER_CYCLE_CLOCK_H

#include <stdint.h>

enum {
    /* An estimate ends at whichever limit comes first, so that a wrong rate cannot extend it. */
    BZS_CYCLE_CLOCK_ESTIMATE_MAX_NS = 50000,
    BZS_CYCLE_CLOCK_ESTIMATE_MAX_CYCLES = 50000,
    BZS_CYCLE_CLOCK_CALIBRATION_NS = 10000000, /**< The rate is measured over at least this time. */
    BZS_CYCLE_CLOCK_FRACTION_BITS = 16,
};

/** A clock that is filled with zeros is ready for use. */
struct bzs_cycle_clock {
    int64_t exact_ns;      /**< the last reading of CLOCK_MONOTONIC */
    uint64_t exact_cycles; /**< the counter at that reading */
    int64_t latest_ns;     /**< the last result, which no later result is below */
    uint64_t ns_per_cycle; /**< a fixed-point number, or 0 while the rate is unknown */
    /* The current measurement of the rate began with this exact reading. */
    int64_t calibration_ns;
    uint64_t calibration_cycles;
};

/** Returns the time stamp counter, or 0 if the processor has none. */
static inline uint64_t bzs_cycle_count(void) {
#if defined(__x86_64__)
    return __builtin_ia32_rdtsc();
#else
    return 0;
#endif
}

/** Records an exact reading and the counter's value at that moment, and returns the clock's time. */
int64_t bzs_cycle_clock_synchronize(struct bzs_cycle_clock *clock, int64_t exact_ns, uint64_t cycles);

/** Reads CLOCK_MONOTONIC, and returns the clock's time. */
int64_t bzs_cycle_clock_read_exactly(struct bzs_cycle_clock *clock);

/** Returns the time at which the counter has this value. It reads CLOCK_MONOTONIC if it has no estimate. */
static inline int64_t bzs_cycle_clock_read_at(struct bzs_cycle_clock *clock, uint64_t cycles) {
    const uint64_t elapsed_cycles = cycles - clock->exact_cycles;
    const uint64_t elapsed_ns = elapsed_cycles * clock->ns_per_cycle >> BZS_CYCLE_CLOCK_FRACTION_BITS;
    if (elapsed_cycles > BZS_CYCLE_CLOCK_ESTIMATE_MAX_CYCLES || elapsed_ns == 0 ||
        elapsed_ns > BZS_CYCLE_CLOCK_ESTIMATE_MAX_NS)
        return bzs_cycle_clock_read_exactly(clock);
    const int64_t estimate_ns = clock->exact_ns + (int64_t)elapsed_ns;
    if (estimate_ns > clock->latest_ns)
        clock->latest_ns = estimate_ns;
    return clock->latest_ns;
}

/** Returns the current time in nanoseconds, which may be an estimate. */
static inline int64_t bzs_cycle_clock_read(struct bzs_cycle_clock *clock) {
    return bzs_cycle_clock_read_at(clock, bzs_cycle_count());
}

#endif
