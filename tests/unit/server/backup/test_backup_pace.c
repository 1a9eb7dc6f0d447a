#include <criterion/criterion.h>

#include "backup/pace.h"

enum { MS = 1000000 };

static const struct bzs_load_sample start = {.at_ms = 1000, .commands = 500, .busy_ns = {900 * MS, 5 * MS}};

/** Returns the load of 100 ms in which two workers were busy for these times. */
static unsigned load_of(uint64_t commands, uint64_t first_ms, uint64_t second_ms) {
    struct bzs_load_sample end = start;
    end.at_ms += 100;
    end.commands += commands;
    end.busy_ns[0] += first_ms * MS;
    end.busy_ns[1] += second_ms * MS;
    return bzs_pace_load_percent(&start, &end, 2);
}

Test(backup_pace, the_load_is_that_of_the_busiest_worker) {
    cr_assert_eq(load_of(5000, 10, 70), 70);
    cr_assert_eq(load_of(5000, 40, 30), 40);
}

Test(backup_pace, a_long_iteration_counts_as_full_load) {
    cr_assert_eq(load_of(5000, 0, 350), 100);
}

Test(backup_pace, sending_the_backup_is_no_load_by_itself) {
    cr_assert_eq(load_of(10, 60, 0), 0);
    cr_assert_eq(bzs_pace_share_percent(0), 100);
}

Test(backup_pace, the_share_shrinks_with_the_load_but_never_vanishes) {
    for (unsigned load = 1; load <= 100; load++) {
        cr_assert_leq(bzs_pace_share_percent(load), bzs_pace_share_percent(load - 1));
        cr_assert_gt(bzs_pace_share_percent(load), 0);
    }
    cr_assert_geq(bzs_pace_share_percent(10), 30);
    cr_assert_leq(bzs_pace_share_percent(80), 3);
}
