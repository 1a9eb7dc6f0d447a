/** Tests which pipelines count as work on a hot key. test_balance.c tests how that time is used. */
#include "session_fixture.h"

enum { SECOND_NS = 1000000000 };

/**
 * Runs a pipeline of commands with two arguments as if it had taken one second more. Returns true if that
 * second was added to a hot key.
 */
static bool counts_as_hot(const char *const commands[][3], size_t count, int64_t iteration_begin_ns) {
    struct bzs_slice argv[3][3];
    struct talk talk;
    cr_assert_leq(count, 3);
    open_worker();
    begin_talk(&talk);
    worker.iteration_begin_ns = iteration_begin_ns;
    bzs_account_begin(&talk.session);
    worker.account->batch.begin_ns -= SECOND_NS;

    for (size_t i = 0; i < count; i++) {
        for (size_t at = 0; at < 3; at++)
            argv[i][at] = bzs_slice_of(commands[i][at]);
        bzs_session_run(&talk.session, argv[i], 3);
    }
    bzs_account_close(&talk.session);

    cr_assert_eq(talk.reply.errors, 0);
    const bool is_hot = worker.hot_key.lead_ns >= SECOND_NS;
    end_talk(&talk);
    close_worker();
    return is_hot;
}

Test(accounting, adds_the_time_of_writes_to_their_common_key) {
    const char *const commands[][3] = {{"LPUSH", "jobs", "a"}, {"RPUSH", "jobs", "b"}, {"LPOP", "jobs", "1"}};
    cr_assert(counts_as_hot(commands, 3, INT64_MIN));
}

Test(accounting, finds_no_hot_key_in_a_pipeline_that_also_writes_another_key) {
    const char *const commands[][3] = {{"SADD", "a", "1"}, {"SADD", "b", "2"}, {"SADD", "a", "3"}};
    cr_assert_not(counts_as_hot(commands, 3, INT64_MIN));
}

Test(accounting, finds_no_hot_key_in_reads_because_they_run_in_parallel) {
    const char *const commands[][3] = {{"HGET", "a", "1"}, {"HGET", "a", "2"}};
    cr_assert_not(counts_as_hot(commands, 2, INT64_MIN));
}

Test(accounting, finds_no_hot_key_in_a_pipeline_that_mixes_reads_and_writes) {
    const char *const commands[][3] = {{"SADD", "a", "1"}, {"SISMEMBER", "a", "1"}, {"SADD", "a", "2"}};
    cr_assert_not(counts_as_hot(commands, 2, INT64_MIN));
    cr_assert_not(counts_as_hot(commands + 1, 2, INT64_MIN));
}

Test(accounting, finds_no_hot_key_in_a_write_that_uses_several_keys) {
    const char *const commands[][3] = {{"SUNIONSTORE", "a", "b"}};
    cr_assert_not(counts_as_hot(commands, 1, INT64_MIN));
}

Test(accounting, finds_no_hot_key_in_a_write_that_ran_in_the_background) {
    const char *const commands[][3] = {{"SADD", "a", "1"}};
    cr_assert_not(counts_as_hot(commands, 1, INT64_MAX));
}

Test(accounting, distinguishes_keys_with_the_same_name_in_different_keyspaces) {
    struct talk talk;
    open_worker();
    begin_talk(&talk);
    worker.iteration_begin_ns = INT64_MIN;
    bzs_account_begin(&talk.session);
    worker.account->batch.begin_ns -= SECOND_NS;
    ask(&talk, "SADD a 1");
    const uint32_t first_hash = worker.hot_key.hash;

    cr_assert_str_eq(ask(&talk, "SELECT 1"), "+OK\r\n");
    worker.hot_key.lead_ns = 0;
    worker.account->batch.begin_ns -= SECOND_NS;
    ask(&talk, "SADD a 1");

    cr_assert_neq(worker.hot_key.hash, first_hash);
    end_talk(&talk);
    close_worker();
}
