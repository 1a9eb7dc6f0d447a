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

/** Does 1,000 steps of 1 ms of work, and returns the number of pauses. Each pause takes `paused_ms`. */
static unsigned pauses_for_a_second_of_work(unsigned share_percent, int64_t paused_ms) {
    struct bzs_cpu_budget budget = {.share_percent = share_percent};
    unsigned pauses = 0;
    for (unsigned step = 0; step < 1000; step++)
        for (bzs_cpu_budget_count_work(&budget, MS); bzs_cpu_budget_needs_pause(&budget); pauses++)
            bzs_cpu_budget_count_pause(&budget, paused_ms * MS);
    return pauses;
}

Test(cpu_budget, pauses_keep_the_share) {
    cr_assert_eq(pauses_for_a_second_of_work(100, BZS_PAUSE_MS), 0);
    cr_assert_eq(pauses_for_a_second_of_work(50, BZS_PAUSE_MS) * BZS_PAUSE_MS, 1000);
    cr_assert_eq(pauses_for_a_second_of_work(20, BZS_PAUSE_MS) * BZS_PAUSE_MS, 4000);
}

Test(cpu_budget, a_pause_counts_for_no_more_than_was_asked_for) {
    const unsigned usual = pauses_for_a_second_of_work(20, BZS_PAUSE_MS);
    cr_assert_eq(pauses_for_a_second_of_work(20, 1000), usual);
    cr_assert_gt(pauses_for_a_second_of_work(20, BZS_PAUSE_MS / 2), usual * 19 / 10);
}

Test(cpu_budget, work_on_a_quiet_server_is_not_made_up_for) {
    struct bzs_cpu_budget budget = {.share_percent = 100, .excess_ns = INT64_C(500) * MS};
    bzs_cpu_budget_count_work(&budget, INT64_C(500) * MS);
    bzs_cpu_budget_approach(&budget, 6);
    cr_assert_not(bzs_cpu_budget_needs_pause(&budget));
}

Test(cpu_budget, the_share_falls_at_once_and_rises_slowly) {
    struct bzs_cpu_budget budget = {.share_percent = 100};
    unsigned samples = 0;
    bzs_cpu_budget_approach(&budget, 3);
    cr_assert_eq(budget.share_percent, 3);
    for (; budget.share_percent < 100 && samples < 100; samples++)
        bzs_cpu_budget_approach(&budget, 100);
    cr_assert(samples >= 10 && samples <= 20, "%u samples", samples);
    cr_assert_eq(budget.share_percent, 100);
}
