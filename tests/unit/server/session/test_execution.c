/**
 * Tests script execution without memory and on an overloaded machine, with scripts written in C. The
 * integration tests cover the rest.
 */
#include <semaphore.h>

#include "catalog/lookup.h"
#include "refuse_allocations.h"
#include "session/background.h"
#include "session/dispatch/execution.h"
#include "session/suspend.h"
#include "session_fixture.h"

static sem_t is_back;

static void wake(struct bzs_worker *woken) {
    (void)woken;
    sem_post(&is_back);
}

static bool has_gone(const struct bzs_session *session) {
    (void)session;
    return false;
}

static const struct bzs_worker_owner owner = {.wake = wake, .has_gone = has_gone};

/** This script uses many keys, publishes a message, takes long, and returns the reply of its INCR. */
static void run_script(struct bzs_call *call) {
    static const struct bzs_slice publish[] = {{"publish", 7}, {"a", 1}, {"b", 1}};
    static const struct bzs_slice incr[] = {{"incr", 4}, {"n", 1}};
    struct bzs_slice exists[20], answer;
    for (size_t i = 0; i < 20; i++)
        exists[i] = (struct bzs_slice){"exists", 6};
    struct bzs_execution *execution = bzs_execution_begin(call, 0);
    if (execution != NULL && bzs_execution_call(execution, exists, 20, &answer) == BZS_SCRIPT_CONTINUE &&
        bzs_execution_call(execution, publish, 3, &answer) == BZS_SCRIPT_CONTINUE &&
        bzs_execution_call(execution, incr, 2, &answer) == BZS_SCRIPT_CONTINUE &&
        bzs_execution_yield(execution) == BZS_SCRIPT_CONTINUE)
        bzs_reply_raw(call->reply, answer.data, answer.size);
}

/** Runs a command to its end with a limited number of allocations. Returns true if some were left. */
static bool run_with(struct talk *talk, const char *name, int allocations) {
    struct bzs_slice argv = {name, strlen(name)};
    allocations_left = allocations;
    bzs_session_run(&talk->session, &argv, 1);
    if (talk->session.background != NULL) {
        sem_wait(&is_back);
        (void)bzs_session_collect_background(&worker);
        bzs_session_resume(&talk->session);
    }
    bool suffices = allocations_left > 0;
    allocations_left = -1;
    return suffices;
}

static bool check_with(int allocations, bool is_queued) {
    struct talk talk;
    open_worker();
    worker.owner = &owner;
    begin_talk(&talk);
    ask(&talk, "SET n 4");
    if (is_queued) {
        ask(&talk, "MULTI");
        ask(&talk, "SLOW");
    }

    bool suffices = run_with(&talk, is_queued ? "EXEC" : "SLOW", allocations);

    const char *answers = ask(&talk, "GET n");
    bool is_done = strstr(answers, ":5\r\n$1\r\n5") != NULL;
    bool is_refused = strstr(answers, "OOM") != NULL && strstr(answers, "$1\r\n4") != NULL;
    cr_assert(is_done || (!suffices && (is_refused || talk.reply.failed)), "%d: %s", allocations, answers);
    end_talk(&talk);
    close_worker();
    return suffices;
}

/* Whichever allocation fails, a script runs exactly once, or is refused, or its client is disconnected. */
Test(execution, happens_once_or_is_refused_without_memory) {
    static const struct bzs_command family[] = {
        {.name = "slow", .handler = run_script, .arity = 1, .traits = BZS_RUNS_SCRIPT}, {.name = NULL}};
    bzs_families_declare();
    cr_assert(bzs_command_add_table(family));
    sem_init(&is_back, 0, 0);
    for (int is_queued = 0; is_queued < 2; is_queued++)
        for (int allocations = 0; !check_with(allocations, is_queued); allocations++)
            continue;
}

/* ---- An overloaded machine, on which a command takes 0.1 ms of processor time and 1 s by the clock ---- */

enum { COMMANDS = 200, COMMAND_NS = 100000, PAUSE_NS = 1000000 };

static _Thread_local long cpu_ns, delay_s;
static _Atomic int64_t frozen_ns; /* If this is not 0, it is the time of the monotonic clock. */
static unsigned pauses;

int __real_clock_gettime(clockid_t clock, struct timespec *time_out);
int __wrap_clock_gettime(clockid_t clock, struct timespec *time_out);
blitzdb_status __real_blitzdb_section_pause(blitzdb_section *section);
blitzdb_status __wrap_blitzdb_section_pause(blitzdb_section *section);

int __wrap_clock_gettime(clockid_t clock, struct timespec *time_out) {
    int result = __real_clock_gettime(clock, time_out);
    if (clock == CLOCK_THREAD_CPUTIME_ID)
        *time_out = (struct timespec){cpu_ns / 1000000000, cpu_ns % 1000000000};
    else if (clock == CLOCK_MONOTONIC && frozen_ns != 0)
        *time_out = (struct timespec){frozen_ns / 1000000000, frozen_ns % 1000000000};
    else if (clock == CLOCK_MONOTONIC)
        time_out->tv_sec += delay_s;
    return result;
}

blitzdb_status __wrap_blitzdb_section_pause(blitzdb_section *section) {
    pauses++;
    cpu_ns += PAUSE_NS;
    return __real_blitzdb_section_pause(section);
}

static void run_starved_script(struct bzs_call *call) {
    static const struct bzs_slice incr[] = {{"incr", 4}, {"n", 1}};
    struct bzs_slice answer;
    struct bzs_execution *execution = bzs_execution_begin(call, 0);
    if (bzs_execution_yield(execution) != BZS_SCRIPT_CONTINUE)
        return;
    for (int i = 0; i < COMMANDS; i++) {
        (void)bzs_execution_call(execution, incr, 2, &answer);
        cpu_ns += COMMAND_NS;
        delay_s++;
        (void)bzs_execution_tick(execution);
    }
    delay_s = 0;
    bzs_reply_raw(call->reply, answer.data, answer.size);
}

/* A script still pauses, but works four times as long as an expensive pause takes before the next one. */
Test(execution, makes_progress_between_expensive_pauses) {
    static const struct bzs_command family[] = {
        {.name = "starved", .handler = run_starved_script, .arity = 1, .traits = BZS_RUNS_SCRIPT},
        {.name = NULL}};
    struct talk talk;
    bzs_families_declare();
    cr_assert(bzs_command_add_table(family));
    sem_init(&is_back, 0, 0);
    open_worker();
    worker.owner = &owner;
    begin_talk(&talk);

    (void)run_with(&talk, "STARVED", -1);

    cr_assert_not_null(strstr(ask(&talk, "GET n"), "$3\r\n200"));
    cr_assert(pauses >= 4 && pauses <= 8, "%u pauses", pauses);
    end_talk(&talk);
    close_worker();
}

/* ---- The first pause ---- */

/** A script with 100 commands, and the number of the command at which it must first pause. */
static const struct pause_case {
    int64_t command_ns;
    size_t key_size;
    int waiter_at, yield_at; /**< the command at which a thread waits, or at which the script asks to yield */
    int expected;
} * pause_case;

static int command_number, first_pause_at;

int fake_has_waiters(const blitzdb_section *section) __asm__("__wrap_blitzdb_section_has_waiters");

int fake_has_waiters(const blitzdb_section *section) {
    (void)section;
    return pause_case != NULL && command_number == pause_case->waiter_at;
}

static void run_reading_script(struct bzs_call *call) {
    static const char key[1 << 20];
    const struct bzs_slice exists[] = {{"exists", 6}, {key, pause_case->key_size}};
    struct bzs_slice answer;
    struct bzs_execution *execution = bzs_execution_begin(call, 0);
    if (bzs_execution_offload_at_once(execution, 0))
        return;
    execution->run.is_long = true;
    pauses = 0; /* The rollback on the worker may have counted as one. */
    for (command_number = 1; command_number <= 100; command_number++) {
        (void)bzs_execution_call(execution, exists, 2, &answer);
        frozen_ns += pause_case->command_ns;
        (void)(command_number == pause_case->yield_at ? bzs_execution_yield(execution)
                                                      : bzs_execution_tick(execution));
        cpu_ns += 5 * PAUSE_NS;
        first_pause_at = first_pause_at == 0 && pauses > 0 ? command_number : first_pause_at;
    }
    bzs_reply_null(call->reply);
}

/* After its first pause, a script pauses regularly even if no thread waits. */
Test(execution, first_pauses_for_a_waiter_or_at_a_limit) {
    static const struct bzs_command family[] = {
        {.name = "reading", .handler = run_reading_script, .arity = 1, .traits = BZS_RUNS_SCRIPT},
        {.name = NULL}};
    static const struct pause_case cases[] = {
        {.command_ns = 300000, .key_size = 1, .expected = 0},
        {.command_ns = 300000, .key_size = 1, .waiter_at = 7, .expected = 7},
        {.command_ns = 300000, .key_size = 1, .yield_at = 9, .expected = 9},
        {.command_ns = 700000, .key_size = 1, .expected = 46},
        {.command_ns = 300000, .key_size = (1 << 20) - 1, .expected = 16},
    };
    struct talk talk;
    bzs_families_declare();
    cr_assert(bzs_command_add_table(family));
    sem_init(&is_back, 0, 0);
    frozen_ns = bzs_clock_ns(CLOCK_MONOTONIC);
    open_worker();
    worker.owner = &owner;
    begin_talk(&talk);

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        pause_case = &cases[i];
        first_pause_at = 0;
        (void)run_with(&talk, "READING", -1);
        cr_assert_eq(first_pause_at, pause_case->expected, "case %zu: %d", i, first_pause_at);
        cr_assert(first_pause_at == 0 || pauses > 3, "case %zu: %u pauses", i, pauses);
    }

    frozen_ns = 0;
    end_talk(&talk);
    close_worker();
}

/* ---- Claims ---- */

Test(execution, a_claim_covers_the_keys_from_before_and_after_it) {
    const blitzdb_key keys[] = {{"a", 1, 0}, {"b", 1, 0}, {"c", 1, 0}, {"unused", 6, 0}};
    struct bzs_offloaded_script script = {0};
    open_worker();
    bzs_offloaded_scripts_add(server, &script);

    bzs_offloaded_scripts_note_keys(server, &script, keys, 2);
    bzs_offloaded_scripts_claim(server, &script, BZS_CLAIM_KEYS);
    bzs_offloaded_scripts_note_keys(server, &script, keys + 2, 1);

    for (size_t i = 0; i < 4; i++) {
        const struct bzs_intended_access write = {.writes = true, .keys = &keys[i], .count = 1};
        cr_assert_eq(bzs_offloaded_scripts_find_claim(server, &write).busy != NULL, i < 3, "key %zu", i);
    }
    bzs_offloaded_scripts_remove(server, &script);
    close_worker();
}

/* ---- The hot key ---- */

static void run_one_second_script(struct bzs_call *call) {
    struct bzs_execution *execution = bzs_execution_begin(call, 0);
    cr_assert_not_null(execution);
    delay_s++;
    cr_assert_eq(bzs_execution_tick(execution), BZS_SCRIPT_CONTINUE);
    bzs_reply_null(call->reply);
}

/* Argument 3 is a key only if the script declares keys. */
Test(execution, adds_its_time_to_the_first_declared_key) {
    static const struct bzs_command family[] = {
        {.name = "second", .handler = run_one_second_script, .arity = -3, .traits = BZS_RUNS_SCRIPT},
        {.name = NULL}};
    struct talk talk;
    bzs_families_declare();
    cr_assert(bzs_command_add_table(family));
    open_worker();
    begin_talk(&talk);

    ask(&talk, "SECOND script 0 argument");
    cr_assert_eq(worker.hot_key.lead_ns, 0);
    ask(&talk, "SECOND script 1 key");
    ask(&talk, "SECOND script 2 key other");
    cr_assert_geq(worker.hot_key.lead_ns, 2000000000);

    end_talk(&talk);
    close_worker();
}
