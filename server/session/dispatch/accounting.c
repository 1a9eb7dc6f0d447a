#include "session/dispatch/accounting.h"

#include <stdlib.h>
#include <string.h>

#include "catalog/lookup.h"
#include "session/session.h"
#include "session/shared/deferred.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"
#include "telemetry/telemetry.h"

struct bzs_account *bzs_account_create(void) {
    size_t count = bzs_command_row_count();
    struct bzs_account *account = calloc(1, sizeof(*account) + count * sizeof(account->commands[0]));
    if (account != NULL)
        account->command_count = count;
    return account;
}

void bzs_account_destroy(struct bzs_account *account) {
    for (size_t i = 0; account != NULL && i < account->command_count; i++)
        free(atomic_load(&account->commands[i].histogram));
    free(account);
}

/** Begins with zeros if the numbers were reset since the last group. */
static void follow_reset(struct bzs_account *account, uint64_t generation) {
    if (atomic_load_explicit(&account->generation, memory_order_relaxed) == generation)
        return;
    for (size_t i = 0; i < account->command_count; i++) {
        struct bzs_command_account *command = &account->commands[i];
        struct bzs_histogram *histogram = atomic_load(&command->histogram);
        atomic_store_explicit(&command->calls, 0, memory_order_relaxed);
        atomic_store_explicit(&command->nanoseconds, 0, memory_order_relaxed);
        atomic_store_explicit(&command->rejected, 0, memory_order_relaxed);
        atomic_store_explicit(&command->failed, 0, memory_order_relaxed);
        if (histogram != NULL)
            bzs_histogram_clear(histogram);
    }
    atomic_store_explicit(&account->generation, generation, memory_order_release);
}

/** Begins a batch at `now_ns`, which may be an estimate. Its commands see the last exact time. */
static void begin_batch(const struct bzs_session *session, int64_t now_ns) {
    const struct bzs_telemetry *telemetry = session->worker->server->telemetry;
    struct bzs_account *account = session->worker->account;
    struct bzs_timing_batch *batch = &account->batch;
    bool one_by_one = atomic_load_explicit(&telemetry->times_one_by_one, memory_order_relaxed);
    batch->begin_ns = now_ns;
    batch->quick_trait = one_by_one ? 0 : BZS_QUICK;
    batch->runs = 0;
    follow_reset(account, atomic_load_explicit(&telemetry->generation, memory_order_acquire));
    bzs_worker_move_time(session->worker);
}

/** The histogram of a command, made when it is needed first; NULL if memory ran out. */
static struct bzs_histogram *histogram_of(struct bzs_command_account *command) {
    struct bzs_histogram *histogram = atomic_load_explicit(&command->histogram, memory_order_relaxed);
    if (histogram == NULL) {
        histogram = calloc(1, sizeof(*histogram));
        atomic_store_explicit(&command->histogram, histogram, memory_order_release);
    }
    return histogram;
}

static void book_run(struct bzs_account *account, const struct bzs_run *run, uint64_t each_ns,
                     uint64_t all_ns, bool keeps_histogram) {
    struct bzs_command_account *command = &account->commands[bzs_command_id(run->command)];
    bzs_counter_add(&command->calls, run->count);
    bzs_counter_add(&command->nanoseconds, all_ns);
    struct bzs_histogram *histogram = keeps_histogram ? histogram_of(command) : NULL;
    if (histogram != NULL)
        bzs_histogram_add(histogram, each_ns, run->count);
}

static bool is_unlogged(const struct bzs_timing_batch *batch) {
    for (size_t i = 0; i < batch->runs; i++)
        if ((batch->run[i].command->flags & BZS_SKIP_SLOWLOG) != 0 ||
            (batch->run[i].command->traits & BZS_PRIVATE) != 0)
            return true;
    return false;
}

/** Tells slow log and latency monitor about a group that took long. */
static void note_slow(const struct bzs_session *session, const struct bzs_timing_batch *batch,
                      uint64_t taken_ns, size_t commands) {
    struct bzs_telemetry *telemetry = session->worker->server->telemetry;
    bool is_fast = true;
    for (size_t i = 0; i < batch->runs; i++)
        is_fast &= (batch->run[i].command->flags & BZS_FAST) != 0;
    bzs_telemetry_note_event(telemetry, is_fast ? BZS_LATENCY_FAST_COMMAND : BZS_LATENCY_COMMAND,
                             (int64_t)taken_ns);
    int64_t slow_us = atomic_load(&telemetry->slow_us);
    if (slow_us < 0 || taken_ns / 1000 < (uint64_t)slow_us || is_unlogged(batch))
        return;
    struct bzs_slow_command slow = {.unix_s = session->worker->now_ms / 1000,
                                    .microseconds = taken_ns / 1000,
                                    .argv = batch->first_argv,
                                    .argc = batch->first_argc,
                                    .together = commands,
                                    .address = session->address,
                                    .name = session->name};
    bzs_slowlog_add(&telemetry->slowlog, &slow, (size_t)atomic_load(&telemetry->slow_max));
}

static size_t count_commands(const struct bzs_timing_batch *batch) {
    size_t count = 0;
    for (unsigned i = 0; i < batch->runs; i++)
        count += batch->run[i].count;
    return count;
}

void bzs_account_begin(struct bzs_session *session) {
    begin_batch(session, bzs_cycle_clock_read_exactly(&session->worker->clock));
}

void bzs_account_close(const struct bzs_session *session) {
    struct bzs_account *account = session->worker->account;
    struct bzs_telemetry *telemetry = session->worker->server->telemetry;
    struct bzs_timing_batch *batch = &account->batch;
    if (batch->runs == 0)
        return;
    int64_t now_ns = bzs_cycle_clock_read(&session->worker->clock);
    uint64_t taken_ns = (uint64_t)(now_ns - batch->begin_ns);
    uint64_t rest_ns = taken_ns;
    size_t commands = count_commands(batch);
    uint64_t each_ns = taken_ns / commands;
    bool keeps_histograms = atomic_load_explicit(&telemetry->keeps_histograms, memory_order_relaxed);
    for (unsigned i = 0; i < batch->runs; i++) {
        const struct bzs_run *run = &batch->run[i];
        uint64_t all_ns =
            i + 1 < batch->runs ? each_ns * run->count : rest_ns; /* the last one takes the rest */
        book_run(account, run, each_ns, all_ns, keeps_histograms);
        rest_ns -= all_ns;
    }
    bzs_counter_add(&session->worker->counters.executed, commands);
    /* A background command is counted with its whole duration, but did not run in this iteration. */
    if (batch->begin_ns >= session->worker->iteration_begin_ns) {
        bzs_counter_add(&session->worker->counters.command_ns, taken_ns);
        if (batch->writes_one_key)
            bzs_hot_key_add(&session->worker->hot_key, session->keyspace, batch->first_argv[1], taken_ns);
    }
    if (taken_ns >= (uint64_t)atomic_load_explicit(&telemetry->notable_ns, memory_order_relaxed))
        note_slow(session, batch, taken_ns, commands);
    begin_batch(session, now_ns);
}

/** The numbers of one command in a tally. */
struct tally_row {
    const struct bzs_command *command;
    struct bzs_command_sum sum;
};

static void log_slow(struct bzs_server *server, const struct bzs_action *action) {
    struct bzs_slow_command slow = {.unix_s = action->numbers[0],
                                    .microseconds = (uint64_t)action->numbers[1],
                                    .argv = action->parts,
                                    .argc = action->part_count,
                                    .together = 1,
                                    .address = ""};
    bzs_slowlog_add(&server->telemetry->slowlog, &slow, (size_t)atomic_load(&server->telemetry->slow_max));
}

/**
 * Returns the row of a command, and adds an empty one if there is none. Returns NULL if memory has run out.
 * The caller then adds to the row, because copying a row that has just been written would stall the
 * processor.
 */
static struct tally_row *row_of(struct bzs_reply *tally, const struct bzs_command *command) {
    static const struct tally_row empty_row;
    size_t at = 0;
    for (; at < tally->size; at += sizeof(struct tally_row)) {
        struct tally_row *row = (void *)(tally->data + at);
        if (row->command == command)
            return row;
    }
    bzs_reply_raw(tally, &empty_row, sizeof(empty_row));
    if (tally->size == at)
        return NULL;
    struct tally_row *row = (void *)(tally->data + at);
    row->command = command;
    return row;
}

void bzs_account_tally(struct bzs_reply *tally, const struct bzs_call *call,
                       const struct bzs_command_sum *sum) {
    int64_t slow_us = atomic_load_explicit(&call->server->telemetry->slow_us, memory_order_relaxed);
    int64_t taken_us = (int64_t)(sum->nanoseconds / 1000);
    if (taken_us >= slow_us && slow_us >= 0 && sum->calls > 0 && (call->command->traits & BZS_PRIVATE) == 0)
        bzs_defer(call->server, &(struct bzs_action){log_slow,
                                                     {bzs_call_now_ms(call) / 1000, taken_us},
                                                     call->argv,
                                                     call->argc,
                                                     .is_diagnostic = true});
    struct tally_row *row = call->command != NULL ? row_of(tally, call->command) : NULL;
    if (row == NULL)
        return;
    row->sum.calls += sum->calls;
    row->sum.nanoseconds += sum->nanoseconds;
    row->sum.rejected += sum->rejected;
    row->sum.failed += sum->failed;
}

void bzs_account_book_tally(const struct bzs_session *session, const struct bzs_reply *tally) {
    struct bzs_worker *worker = session->worker;
    bool keeps_histograms =
        atomic_load_explicit(&worker->server->telemetry->keeps_histograms, memory_order_relaxed);
    for (size_t at = 0; at < tally->size; at += sizeof(struct tally_row)) {
        const struct tally_row *row = (void *)(tally->data + at);
        struct bzs_command_account *command = &worker->account->commands[bzs_command_id(row->command)];
        if (row->sum.calls > 0)
            book_run(worker->account, &(struct bzs_run){row->command, row->sum.calls},
                     row->sum.nanoseconds / row->sum.calls, row->sum.nanoseconds, keeps_histograms);
        bzs_counter_add(&command->rejected, row->sum.rejected);
        bzs_counter_add(&command->failed, row->sum.failed);
        bzs_counter_add(&worker->counters.commands, row->sum.calls);
        bzs_counter_add(&worker->counters.executed, row->sum.calls);
    }
}

static void count_error(struct bzs_server *server, const struct bzs_action *action) {
    bzs_telemetry_count_error(server->telemetry, action->parts->data, action->parts->size);
}

struct bzs_slice bzs_account_error_at(const struct bzs_reply *reply, uint64_t output) {
    size_t begin = (size_t)(output - reply->discarded);
    if (output < reply->discarded || begin >= reply->size || reply->data[begin] != '-')
        return bzs_slice_of("");
    const char *error = reply->data + begin, *end = memchr(error, '\r', reply->size - begin);
    return (struct bzs_slice){error, end != NULL ? (size_t)(end - error) : reply->size - begin};
}

bool bzs_account_count_error(struct bzs_server *server, struct bzs_slice error) {
    if (error.size == 0)
        return false;
    struct bzs_slice text = {error.data + 1, error.size - 1};
    bzs_defer(server, &(struct bzs_action){count_error, {0}, &text, 1, .is_diagnostic = true});
    return true;
}

bool bzs_account_error(const struct bzs_session *session, uint64_t output) {
    return bzs_account_count_error(session->worker->server, bzs_account_error_at(session->reply, output));
}

void bzs_account_failed(const struct bzs_call *call, uint64_t output) {
    if (bzs_account_error(call->session, output)) /* not one inside the answer of EXEC */
        bzs_counter_add(&call->session->worker->account->commands[bzs_command_id(call->command)].failed, 1);
}

void bzs_account_rejected(const struct bzs_call *call, uint64_t output) {
    bzs_account_error(call->session, output);
    if (call->command != NULL)
        bzs_counter_add(&call->session->worker->account->commands[bzs_command_id(call->command)].rejected, 1);
}

/** The account of a loop, unless its numbers are from before a reset. */
static const struct bzs_account *valid_account(const struct bzs_server *server, unsigned worker) {
    const struct bzs_account *account = server->workers[worker]->account;
    uint64_t generation = atomic_load_explicit(&account->generation, memory_order_acquire);
    return generation == atomic_load(&server->telemetry->generation) ? account : NULL;
}

struct bzs_command_sum bzs_account_sum(const struct bzs_server *server, const struct bzs_command *command) {
    struct bzs_command_sum sum = {0};
    for (unsigned i = 0; i < server->worker_count; i++) {
        const struct bzs_account *account = valid_account(server, i);
        if (account == NULL)
            continue;
        const struct bzs_command_account *numbers = &account->commands[bzs_command_id(command)];
        sum.calls += atomic_load_explicit(&numbers->calls, memory_order_relaxed);
        sum.nanoseconds += atomic_load_explicit(&numbers->nanoseconds, memory_order_relaxed);
        sum.rejected += atomic_load_explicit(&numbers->rejected, memory_order_relaxed);
        sum.failed += atomic_load_explicit(&numbers->failed, memory_order_relaxed);
    }
    return sum;
}

bool bzs_account_histogram(const struct bzs_server *server, const struct bzs_command *command,
                           struct bzs_histogram_sum *sum_out) {
    sum_out->total = 0;
    for (unsigned i = 0; i < server->worker_count; i++) {
        const struct bzs_account *account = valid_account(server, i);
        const struct bzs_histogram *histogram =
            account != NULL ? atomic_load_explicit(&account->commands[bzs_command_id(command)].histogram,
                                                   memory_order_acquire)
                            : NULL;
        if (histogram == NULL)
            continue;
        /* The sum takes 4 KiB, so it is not cleared for the many commands that have never been used. */
        if (sum_out->total == 0)
            *sum_out = (struct bzs_histogram_sum){};
        bzs_histogram_collect(histogram, sum_out);
    }
    return sum_out->total > 0;
}
