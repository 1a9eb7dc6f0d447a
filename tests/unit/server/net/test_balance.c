/* Tests when the loops gather their connections. The clock and the counters are simulated. */
#include <criterion/criterion.h>

#include "net/acceptor.h"
#include "net/balance.h"
#include "session/shared/shared.h"

enum { WINDOW_MS = 100 };

static struct bzs_server server;
static struct bzs_loop loops[2];
static struct bzs_acceptor acceptor = {.loops = loops, .loop_count = 2, .balances = true};

/** The load in percent of one thread, and the commands of one window. */
struct workload {
    unsigned load, commands;
};

static void set_up(void) {
    for (unsigned i = 0; i < 2; i++) {
        loops[i].acceptor = &acceptor;
        loops[i].worker.server = &server;
    }
    bzs_balance_begin_iteration(loops);
}

TestSuite(balance, .init = set_up);

/** Serves several clients for some windows, and returns in how many of them the connections were gathered. */
static unsigned serve(unsigned windows, struct workload gathered, struct workload spread) {
    unsigned gathered_windows = 0;
    while (windows-- > 0) {
        const struct workload workload = loops->balance.gathers ? gathered : spread;
        struct bzs_counters *counters = &loops[!loops->balance.gathers].worker.counters;
        gathered_windows += loops->balance.gathers;
        bzs_counter_add(&counters->iteration_ns, (uint64_t)workload.load * WINDOW_MS * 10000);
        bzs_counter_add(&counters->commands, workload.commands);
        loops->balance.switches = 2;
        loops->iteration_ms += WINDOW_MS;
        bzs_balance_begin_iteration(loops);
    }
    return gathered_windows;
}

static const struct workload saturated = {100, 1000}, contended = {200, 600}, parallel = {200, 1800};

Test(balance, stays_spread_if_that_is_faster) {
    cr_assert_eq(serve(200, saturated, parallel), 1);
}

Test(balance, stays_spread_if_the_demand_limits_the_throughput) {
    cr_assert_eq(serve(200, (struct workload){75, 750}, (struct workload){100, 750}), 1);
}

Test(balance, stays_spread_if_the_commands_become_heavier_later) {
    cr_assert_eq(serve(20, saturated, parallel), 1);
    cr_assert_eq(serve(200, (struct workload){100, 10}, (struct workload){200, 18}), 0);
}

Test(balance, gathers_if_threads_wait_for_each_other_and_tries_again) {
    cr_assert_geq(serve(200, saturated, contended), 180);
    (void)serve(60, saturated, parallel);
    cr_assert_eq(serve(200, saturated, parallel), 0);
}

Test(balance, spreads_again_soon_if_the_commands_became_heavier_during_the_trial) {
    (void)serve(1, saturated, parallel);
    cr_assert_leq(serve(200, (struct workload){100, 10}, (struct workload){200, 18}), 3);
}

/** Serves one window in which scripts on these keys take 10 ms each, and returns true if it ends gathered. */
static bool stays_gathered_with_scripts(unsigned load, const char *keys) {
    for (; *keys != '\0'; keys++)
        bzs_hot_key_add(&loops->worker.hot_key, 0, (struct bzs_slice){keys, 1}, 10000000);
    (void)serve(1, (struct workload){load, 1000}, parallel);
    return loops->balance.gathers;
}

Test(balance, stays_gathered_only_while_scripts_on_one_key_are_most_of_the_load) {
    cr_assert(stays_gathered_with_scripts(100, "aaaaaaa"));
    cr_assert(stays_gathered_with_scripts(85, "abbbbbb"));
    cr_assert_not(stays_gathered_with_scripts(85, ""));
}

Test(balance, spreads_scripts_on_several_keys) {
    cr_assert_not(stays_gathered_with_scripts(85, "aaabbbcc"));
}

Test(balance, spreads_a_saturated_thread_that_has_much_work_besides_one_key) {
    cr_assert_not(stays_gathered_with_scripts(100, "aaaaa"));
}

static void stall(void) {
    loops->iteration_ms += 60;
    bzs_balance_end_iteration(loops, loops->iteration_ms);
    bzs_balance_begin_iteration(loops);
}

Test(balance, spreads_for_ten_seconds_after_a_stall_despite_contention) {
    (void)serve(10, saturated, contended);
    cr_assert(loops->balance.gathers);

    stall();

    cr_assert_eq(serve(100, saturated, contended), 0);
    cr_assert_geq(serve(100, saturated, contended), 85);
}

Test(balance, does_not_compare_the_load_after_a_stall_with_an_older_workload) {
    cr_assert_eq(serve(10, (struct workload){10, 100}, parallel), 10);
    stall();
    cr_assert_eq(serve(200, saturated, contended), 0);
}

Test(balance, does_not_repeat_a_finished_trial_after_a_stall) {
    cr_assert_eq(serve(20, saturated, parallel), 1);
    stall();
    cr_assert_eq(serve(200, saturated, contended), 0);
}
