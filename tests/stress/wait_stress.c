/**
 * @file
 * @brief Producers and blocking consumers on lists, a sorted set and a stream: every job is delivered once.
 *
 * Producers often wait until their job was taken, and most consumers wait without a timeout, so a lost
 * wake-up makes the program hang. In every second round, more threads time out, are canceled and exchange
 * keyspaces. A round ends by canceling half of the consumers and closing the database under the others.
 */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "expect.h"

enum { ROUNDS = 6, PRODUCERS = 3, JOBS = 1200, KINDS = 5, CONSUMERS = 4 * KINDS, STREAM_KEYSPACE = 2 };

/** How a job is produced, and how a consumer takes it. */
enum kind { FIRST_LIST, SECOND_LIST, MOVED, SORTED, STREAMED };

static const blitzdb_bytes lists[] = {{"a", 1}, {"b", 1}, {"a", 1}};
static const blitzdb_bytes sorted_set = {"z", 1};

static blitzdb *keyspaces[3];
static _Atomic unsigned deliveries[JOBS];
static _Atomic unsigned next_job, moves, jobs_read;
static _Atomic bool is_over;
static blitzdb_cancel_token *_Atomic token_to_cancel;

struct consumer {
    pthread_t thread;
    enum kind kind;
    blitzdb *db;
    blitzdb_wait wait;
    blitzdb_status status;
};

static int note_job(void *job, const blitzdb_element *element) {
    memcpy(job, element->data, sizeof(unsigned));
    return 0;
}

static int note_entry(void *job, size_t cursor_index, blitzdb_stream_entry *entry) {
    blitzdb_element field;
    (void)cursor_index;
    expect(blitzdb_stream_next_field(entry, &field), "an entry has a field");
    return note_job(job, &field);
}

/** Takes one job. It is counted after the call, so that the counts tell that the call has returned. */
static blitzdb_status take(blitzdb *db, enum kind kind, const blitzdb_wait *wait) {
    const blitzdb_stream_reader reader = {"g", 1, "c", 1};
    const blitzdb_stream_read_options options = {sizeof options, 1, .reader = &reader};
    blitzdb_stream_cursor cursor = {.key = "s", .key_size = 1};
    unsigned job = 0;
    blitzdb_status status;
    if (kind == MOVED)
        status = blitzdb_list_move_wait(db, "m", 1, 0, "b", 1, 0, wait, NULL, NULL, NULL);
    else if (kind == SORTED)
        status = blitzdb_sorted_set_pop_any(db, 1, &sorted_set, 0, 1, wait, note_job, &job, NULL);
    else if (kind == STREAMED)
        status = blitzdb_stream_read(db, 1, &cursor, &options, wait, note_entry, &job);
    else
        status = blitzdb_list_pop_any(db, 2, lists + kind, 0, 1, wait, note_job, &job, NULL);
    if (status == BLITZDB_OK)
        atomic_fetch_add(kind == MOVED ? &moves : &deliveries[job], 1);
    return status;
}

static void *consume(void *user) {
    struct consumer *consumer = user;
    do
        consumer->status = take(consumer->db, consumer->kind, &consumer->wait);
    while (consumer->status == BLITZDB_OK);
    return NULL;
}

/** Reads the stream without a group, and so sees each of its entries too. */
static void *follow_stream(void *user) {
    const blitzdb_wait wait = {sizeof wait, .timeout_ms = BLITZDB_WAIT_FOREVER};
    blitzdb_stream_cursor cursor = {"s", 1, .start = BLITZDB_STREAM_START_AFTER};
    for (; jobs_read < JOBS / KINDS; jobs_read += (unsigned)cursor.count)
        check(blitzdb_stream_read(keyspaces[STREAM_KEYSPACE], 1, &cursor, NULL, &wait, NULL, NULL), "read");
    return user;
}

static blitzdb_status put(unsigned job) {
    const blitzdb_element field = {.data = &job, .size = sizeof job};
    const enum kind kind = job % KINDS;
    if (kind == STREAMED)
        return blitzdb_stream_add(keyspaces[STREAM_KEYSPACE], "s", 1, 1, &field, NULL, NULL);
    if (kind == SORTED)
        return blitzdb_sorted_set_add(keyspaces[0], "z", 1, &job, sizeof job, job);
    return blitzdb_list_push(keyspaces[0], &"abm"[kind], 1, BLITZDB_LIST_TAIL, &job, sizeof job);
}

static void *produce(void *user) {
    for (unsigned job = next_job++; job < JOBS; job = next_job++) {
        check(put(job), "produce");
        while (job % 32 < 8 && deliveries[job] == 0)
            sched_yield();
    }
    return user;
}

/** Joins queues and leaves them again, by a timeout or by a cancel that races with the call. */
static void *consume_impatiently(void *user) {
    for (unsigned turn = 0; !is_over; turn++) {
        blitzdb_wait wait = {sizeof wait, .timeout_ms = 1};
        blitzdb_cancel_token *token;
        check(blitzdb_cancel_token_create(keyspaces[0], &token), "create a token");
        wait.token = token;
        token_to_cancel = token;
        const enum kind kind = turn % KINDS;
        blitzdb_status status = take(keyspaces[kind == STREAMED ? STREAM_KEYSPACE : 0], kind, &wait);
        expect(status == BLITZDB_OK || status == BLITZDB_TIMED_OUT || status == BLITZDB_CANCELED, "a status");
        while (atomic_exchange(&token_to_cancel, NULL) != token)
            sched_yield(); /* The other thread has borrowed the token, and puts it back. */
        blitzdb_cancel_token_destroy(token);
    }
    return user;
}

static void *disturb(void *user) {
    for (unsigned turn = 0; !is_over; turn++) {
        blitzdb_cancel_token *token = atomic_exchange(&token_to_cancel, NULL);
        blitzdb_cancel_token_cancel(token);
        if (token != NULL)
            token_to_cancel = token;
        if (turn % 4 == 0)
            check(blitzdb_swap_keyspaces(keyspaces[0], 0, 1), "exchange keyspaces");
        sched_yield();
    }
    return user;
}

static pthread_t start(void *(*body)(void *), void *user) {
    pthread_t thread;
    expect(pthread_create(&thread, NULL, body, user) == 0, "start a thread");
    return thread;
}

static void join(pthread_t thread) {
    expect(pthread_join(thread, NULL) == 0, "join a thread");
}

static void open_database(void) {
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    const blitzdb_stream_group group = {.name = "g", .name_size = 1};
    options.shard_count = 8;
    check(blitzdb_open(NULL, &options, &keyspaces[0]), "open");
    for (unsigned i = 1; i < 3; i++)
        check(blitzdb_keyspace(keyspaces[0], i, &keyspaces[i]), "keyspace");
    check(blitzdb_stream_create_group(keyspaces[STREAM_KEYSPACE], "s", 1, &group, 0), "create a group");
    next_job = moves = jobs_read = 0;
    for (unsigned job = 0; job < JOBS; job++)
        deliveries[job] = 0;
}

/** Returns when all jobs were taken, and the calls that took them have returned. */
static void run_jobs(bool is_disturbed) {
    pthread_t threads[PRODUCERS + 1];
    is_over = !is_disturbed;
    const pthread_t impatient = start(consume_impatiently, NULL), disturber = start(disturb, NULL);
    for (unsigned i = 0; i <= PRODUCERS; i++)
        threads[i] = start(i < PRODUCERS ? produce : follow_stream, NULL);
    for (unsigned i = 0; i <= PRODUCERS; i++)
        join(threads[i]);
    is_over = true;
    join(disturber);
    join(impatient);
    for (unsigned job = 0; job < JOBS; job++)
        while (deliveries[job] == 0 || moves < JOBS / KINDS)
            sched_yield();
}

static void run_round(bool is_disturbed) {
    struct consumer consumers[CONSUMERS];
    blitzdb_cancel_token *token;
    open_database();
    check(blitzdb_cancel_token_create(keyspaces[0], &token), "create a token");
    for (unsigned i = 0; i < CONSUMERS; i++) {
        const enum kind kind = i % KINDS;
        consumers[i] = (struct consumer){
            .kind = kind,
            .db = keyspaces[kind == STREAMED ? STREAM_KEYSPACE : i / KINDS % 2],
            .wait = {sizeof(blitzdb_wait), BLITZDB_WAIT_FOREVER, .token = i < CONSUMERS / 2 ? token : NULL}};
        consumers[i].thread = start(consume, &consumers[i]);
    }
    run_jobs(is_disturbed);
    for (uint64_t waiters = 0; waiters < CONSUMERS; sched_yield())
        check(blitzdb_waiter_count(keyspaces[0], &waiters), "count the waiters");
    blitzdb_cancel_token_cancel(token);
    check(blitzdb_set(keyspaces[0], "z", 1, "", 0), "wake a consumer in vain just before the close");
    check(blitzdb_close(keyspaces[0]), "close");
    for (unsigned i = 0; i < CONSUMERS; i++) {
        join(consumers[i].thread);
        expect(consumers[i].status == BLITZDB_CLOSED ||
                   (consumers[i].status == BLITZDB_CANCELED && consumers[i].wait.token != NULL),
               "a consumer ends by its token or by the close");
    }
    blitzdb_cancel_token_destroy(token);
    for (unsigned job = 0; job < JOBS; job++)
        expect(deliveries[job] == 1, "every job was delivered exactly once");
    expect(jobs_read == JOBS / KINDS && moves == JOBS / KINDS, "every entry was read, or moved, once");
}

int main(void) {
    for (unsigned round = 0; round < ROUNDS; round++)
        run_round(round % 2 == 1);
    return 0;
}
