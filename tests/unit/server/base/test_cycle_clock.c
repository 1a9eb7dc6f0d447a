/* Tests the cycle clock with a simulated system clock and a counter that runs at 2 GHz. */
#include <criterion/criterion.h>
#include <time.h>

#include "base/cycle_clock.h"

enum { START_NS = 500000000, CYCLES_PER_NS = 2 };

static _Thread_local int64_t system_ns;

int __real_clock_gettime(clockid_t id, struct timespec *time_out);
int __wrap_clock_gettime(clockid_t id, struct timespec *time_out);
int __wrap_clock_gettime(clockid_t id, struct timespec *time_out) {
    if (system_ns == 0)
        return __real_clock_gettime(id, time_out);
    *time_out = (struct timespec){system_ns / 1000000000, system_ns % 1000000000};
    return 0;
}

/** Returns a clock that has seen the counter advance by `cycles` during its calibration. */
static struct bzs_cycle_clock calibrated_clock(uint64_t cycles) {
    struct bzs_cycle_clock clock = {0};
    (void)bzs_cycle_clock_synchronize(&clock, START_NS - BZS_CYCLE_CLOCK_CALIBRATION_NS, 12345);
    (void)bzs_cycle_clock_synchronize(&clock, START_NS, 12345 + cycles);
    system_ns = START_NS + 7; /* No estimate in these tests has this value. */
    return clock;
}

static struct bzs_cycle_clock steady_clock(void) {
    return calibrated_clock((uint64_t)BZS_CYCLE_CLOCK_CALIBRATION_NS * CYCLES_PER_NS);
}

Test(cycle_clock, estimates_short_times_from_the_counter) {
    struct bzs_cycle_clock clock = steady_clock();

    cr_assert_eq(bzs_cycle_clock_read_at(&clock, clock.exact_cycles + 200), START_NS + 100);
    cr_assert_eq(bzs_cycle_clock_read_at(&clock, clock.exact_cycles + 40000), START_NS + 20000);
    cr_assert_eq(clock.exact_ns, START_NS);
}

Test(cycle_clock, is_exact_until_it_knows_the_rate) {
    struct bzs_cycle_clock clock = {0};
    system_ns = START_NS + 7;
    (void)bzs_cycle_clock_synchronize(&clock, START_NS, (uint64_t)START_NS * CYCLES_PER_NS);

    cr_assert_eq(bzs_cycle_clock_read_at(&clock, clock.exact_cycles + 200), system_ns);
}

Test(cycle_clock, is_exact_after_a_long_time_or_a_jump_back) {
    struct bzs_cycle_clock late = steady_clock(), reset = steady_clock();

    cr_assert_eq(bzs_cycle_clock_read_at(&late, late.exact_cycles + BZS_CYCLE_CLOCK_ESTIMATE_MAX_CYCLES + 1),
                 system_ns);
    cr_assert_eq(bzs_cycle_clock_read_at(&reset, reset.exact_cycles - 1), system_ns);
}

/* A counter that stops while the processor sleeps seems to be far too slow. */
Test(cycle_clock, is_exact_if_the_counter_has_stopped) {
    struct bzs_cycle_clock slow = calibrated_clock(1000), stopped = calibrated_clock(0);

    cr_assert_eq(bzs_cycle_clock_read_at(&slow, slow.exact_cycles + 200), system_ns);
    cr_assert_eq(bzs_cycle_clock_read_at(&stopped, stopped.exact_cycles + 200), system_ns);
}

Test(cycle_clock, never_goes_back_after_an_estimate_that_was_ahead) {
    struct bzs_cycle_clock clock = steady_clock();
    const int64_t ahead_ns = bzs_cycle_clock_read_at(&clock, clock.exact_cycles + 2000);

    cr_assert_eq(bzs_cycle_clock_read_exactly(&clock), ahead_ns);
    cr_assert_eq(clock.exact_ns, system_ns);
    cr_assert_eq(bzs_cycle_clock_read_at(&clock, clock.exact_cycles + 200), ahead_ns);
}
