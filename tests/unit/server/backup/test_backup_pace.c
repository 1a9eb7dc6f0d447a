#include <criterion/criterion.h>

#include "backup/pace.h"

enum { MS = 1000000 };

static const struct bzs_load_sample start = {
    .at_ms = 1000, .commands = 500, .writes = 300, .busy_ns = {900000000, 5000000}};

/** Returns the share after 100 ms in which two workers were busy for these times. */
static unsigned share_of(uint64_t reads, uint64_t writes, uint64_t first_ms, uint64_t second_ms) {
    struct bzs_load_sample end = start;
    end.at_ms += 100;
    end.commands += reads + writes;
    end.writes += writes;
    end.busy_ns[0] += first_ms * MS;
    end.busy_ns[1] += second_ms * MS;
    return bzs_pace_share_percent(&start, &end, 2);
}

Test(backup_pace, the_busiest_worker_decides) {
    cr_assert_eq(share_of(5000, 0, 10, 50), share_of(5000, 0, 50, 0));
    cr_assert_lt(share_of(5000, 0, 10, 50), share_of(5000, 0, 40, 40));
}

Test(backup_pace, a_light_load_leaves_a_large_share) {
    cr_assert_geq(share_of(500, 0, 10, 0), 30);
    cr_assert_leq(share_of(500, 0, 0, 0), 50);
}

Test(backup_pace, sending_the_backup_is_no_load_by_itself) {
    cr_assert_eq(share_of(10, 0, 60, 0), 100);
    cr_assert_eq(share_of(0, 0, 100, 0), 100);
}

Test(backup_pace, a_few_slow_commands_are_a_load) {
    cr_assert_eq(share_of(10, 0, 95, 0), 6);
}

Test(backup_pace, a_saturated_worker_leaves_a_small_share) {
    cr_assert_eq(share_of(5000, 0, 100, 0), 6);
    cr_assert_eq(share_of(100000, 5000, 100, 0), 6);
    cr_assert_eq(share_of(0, 100000, 100, 0), 3);
}

Test(backup_pace, an_iteration_may_be_longer_than_the_interval) {
    cr_assert_eq(share_of(5000, 0, 0, 350), share_of(5000, 0, 0, 100));
}
