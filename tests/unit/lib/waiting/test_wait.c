/* Blocking pops and stream reads: what they take, what wakes them, and what ends them. */
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>

#include "db_fixture.h"

TestSuite(wait, .init = fixture_open, .fini = fixture_close, .timeout = 60);

static const blitzdb_bytes both[] = {{"a", 1}, {"b", 1}};
static const blitzdb_stream_reader worker = {"g", 1, "c", 1};

/** A call in a thread of its own. */
struct caller {
    blitzdb_status (*call)(struct caller *caller);
    blitzdb *db;
    blitzdb_wait wait;
    const blitzdb_stream_reader *reader;
    blitzdb_stream_cursor cursors[2];
    blitzdb_pop_outcome outcome;
    char seen[64];
    blitzdb_status status;
    atomic_bool has_returned;
    pthread_t thread;
};

static int see_element(void *user, const blitzdb_element *element) {
    strncat(user, element->data, element->size);
    return 0;
}

/** Appends the letter of the cursor and the milliseconds of the id. */
static int see_entry(void *user, size_t cursor_index, blitzdb_stream_entry *entry) {
    const char text[] = {(char)('a' + cursor_index), (char)('0' + entry->id.ms)};
    strncat(user, text, 2);
    return 0;
}

static blitzdb_status pop_list(struct caller *caller) {
    return blitzdb_list_pop_any(caller->db, 2, both, BLITZDB_LIST_HEAD, 1, &caller->wait, see_element,
                                caller->seen, &caller->outcome);
}

static blitzdb_status pop_sorted_set(struct caller *caller) {
    return blitzdb_sorted_set_pop_any(caller->db, 2, both, BLITZDB_SORTED_SET_MAX, 2, &caller->wait,
                                      see_element, caller->seen, &caller->outcome);
}

static blitzdb_status move_to_a(struct caller *caller) {
    return blitzdb_list_move_wait(caller->db, "from", 4, BLITZDB_LIST_HEAD, "a", 1, BLITZDB_LIST_TAIL,
                                  &caller->wait, see_element, caller->seen, NULL);
}

static blitzdb_status read_streams(struct caller *caller) {
    const blitzdb_stream_read_options options = {.struct_size = sizeof options, .reader = caller->reader};
    return blitzdb_stream_read(caller->db, 2, caller->cursors, &options, &caller->wait, see_entry,
                               caller->seen);
}

static struct caller caller_of(blitzdb_status (*call)(struct caller *), uint64_t timeout_ms) {
    return (struct caller){.call = call,
                           .db = db,
                           .wait = {.struct_size = sizeof(blitzdb_wait), .timeout_ms = timeout_ms},
                           .cursors = {{.key = "a", .key_size = 1}, {.key = "b", .key_size = 1}}};
}

static void *run(void *user) {
    struct caller *caller = user;
    caller->status = caller->call(caller);
    caller->has_returned = true;
    return NULL;
}

static uint64_t waiters(blitzdb *handle) {
    uint64_t count = 0;
    cr_assert_eq(blitzdb_waiter_count(handle, &count), BLITZDB_OK);
    return count;
}

/** Returns when the call is in the queues of its keys. */
static void start(struct caller *caller) {
    uint64_t before = waiters(caller->db);
    cr_assert_eq(pthread_create(&caller->thread, NULL, run, caller), 0);
    while (waiters(caller->db) == before && !caller->has_returned)
        sched_yield();
    cr_assert_not(caller->has_returned, "it returned %d", caller->status);
}

static void finish(struct caller *caller, blitzdb_status status, const char *seen) {
    cr_assert_eq(pthread_join(caller->thread, NULL), 0);
    cr_assert_eq(caller->status, status, "it returned %d", caller->status);
    cr_assert_str_eq(caller->seen, seen);
}

/** Pushes each letter as one element, all in one call. */
static void push(blitzdb *handle, const char *key, const char *letters) {
    blitzdb_element elements[16] = {0};
    for (size_t i = 0; letters[i] != '\0'; i++)
        elements[i] = (blitzdb_element){.data = letters + i, .size = 1};
    cr_assert_eq(blitzdb_list_push_many(handle, key, strlen(key), BLITZDB_LIST_TAIL, strlen(letters),
                                        elements, 0, NULL),
                 BLITZDB_OK);
}

static void add_entry(const char *key, uint64_t ms) {
    const blitzdb_stream_options options = {sizeof options, BLITZDB_STREAM_GIVEN_ID, .id = {ms, 0}};
    const blitzdb_element field = {"f", 1, "v", 1, 0, 0};
    cr_assert_eq(blitzdb_stream_add(db, key, 1, 1, &field, &options, NULL), BLITZDB_OK);
}

static void create_groups(void) {
    const blitzdb_stream_group group = {.name = "g", .name_size = 1};
    cr_assert_eq(blitzdb_stream_create_group(db, "a", 1, &group, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_stream_create_group(db, "b", 1, &group, 0), BLITZDB_OK);
}

static uint64_t length_of(const char *key) {
    uint64_t length = 0;
    cr_assert_eq(blitzdb_collection_length(db, key, strlen(key), 0, &length), BLITZDB_OK);
    return length;
}

/* -- Without waiting --------------------------------------------------------------------------------- */

/* The first key that has elements is used, and the outcome names it. */
Test(wait, pops_from_the_first_list_with_elements) {
    struct caller caller = caller_of(pop_list, 0);
    cr_assert_eq(pop_list(&caller), BLITZDB_TIMED_OUT);
    push(db, "b", "xy");
    cr_assert_eq(pop_list(&caller), BLITZDB_OK);
    cr_assert(caller.outcome.key_index == 1 && caller.outcome.removed == 1 && caller.outcome.length == 1);
    push(db, "a", "z");
    cr_assert_eq(pop_list(&caller), BLITZDB_OK);
    cr_assert_str_eq(caller.seen, "xz");

    cr_assert_eq(pop_sorted_set(&caller), BLITZDB_WRONG_TYPE);
    cr_assert_eq(caller.outcome.key_index, 1);
}

/* Bad arguments are refused before anything is taken. */
Test(wait, refuses_bad_arguments) {
    const blitzdb_bytes bad[] = {{"a", 1}, {NULL, 1}};
    blitzdb_stream_cursor last = {"a", 1, .start = BLITZDB_STREAM_START_LAST};
    const blitzdb_stream_read_options in_group = {sizeof in_group, .reader = &worker};
    const blitzdb_stream_read_options no_ack = {sizeof no_ack, .flags = BLITZDB_STREAM_NO_ACK};
    const blitzdb_wait no_size = {0}, bad_flag = {sizeof bad_flag, .flags = 2};
    push(db, "a", "x");

    cr_assert_eq(blitzdb_list_pop_any(NULL, 2, both, 0, 1, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_list_pop_any(db, 0, both, 0, 1, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_list_pop_any(db, 2, bad, 0, 1, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_list_pop_any(db, 2, both, 2, 1, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_list_pop_any(db, 2, both, 0, 0, NULL, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_list_pop_any(db, 2, both, 0, 1, &no_size, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_list_pop_any(db, 2, both, 0, 1, &bad_flag, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_stream_read(db, 1, &last, &in_group, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_stream_read(db, 1, &last, &no_ack, NULL, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(length_of("a"), 1);
}

/* A section or a transaction holds locks, so a call through it returns at once, as in MULTI. */
Test(wait, does_not_wait_in_a_section_or_transaction) {
    const blitzdb_key keys[] = {{"a", 1, 0}, {"b", 1, 0}};
    const blitzdb_section_options options = {sizeof options, keys, .key_count = 2};
    struct caller caller = caller_of(pop_list, BLITZDB_WAIT_FOREVER);
    blitzdb_section *section;
    blitzdb_txn *txn;

    cr_assert_eq(blitzdb_section_begin(db, &options, &section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &caller.db), BLITZDB_OK);
    cr_assert_eq(pop_list(&caller), BLITZDB_TIMED_OUT);
    cr_assert_eq(read_streams(&caller), BLITZDB_TIMED_OUT);
    push(caller.db, "b", "x");
    cr_assert_eq(pop_list(&caller), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_end(section, 0), BLITZDB_OK);

    cr_assert_eq(blitzdb_txn_begin(db, keys, 2, &txn), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_handle(txn, 0, &caller.db), BLITZDB_OK);
    cr_assert_eq(pop_list(&caller), BLITZDB_TIMED_OUT);
    cr_assert_eq(read_streams(&caller), BLITZDB_TIMED_OUT);
    push(caller.db, "b", "y");
    cr_assert_eq(pop_list(&caller), BLITZDB_OK);
    blitzdb_txn_abort(txn);
    cr_assert_str_eq(caller.seen, "xy");

    /* A key that the transaction has not named is an error, and does not count as empty. */
    cr_assert_eq(blitzdb_txn_begin(db, keys, 1, &txn), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_handle(txn, 0, &caller.db), BLITZDB_OK);
    cr_assert_eq(pop_list(&caller), BLITZDB_INVALID);
    blitzdb_txn_abort(txn);
}

/* A batch pops at its commit, and says why it cannot read. */
Test(wait, pops_in_a_batch) {
    struct caller caller = caller_of(pop_list, BLITZDB_WAIT_FOREVER);
    blitzdb_batch *batch;
    cr_assert_eq(blitzdb_batch_create(db, &batch), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_handle(batch, &caller.db), BLITZDB_OK);
    cr_assert_eq(read_streams(&caller), BLITZDB_INVALID);
    cr_assert_not_null(blitzdb_handle_error(caller.db));
    cr_assert_eq(pop_list(&caller), BLITZDB_OK);

    cr_assert_eq(blitzdb_batch_commit(batch, 0, NULL), BLITZDB_TIMED_OUT);
    push(db, "b", "xy");
    cr_assert_eq(blitzdb_batch_commit(batch, 0, NULL), BLITZDB_OK);

    cr_assert_eq(length_of("b"), 1);
    blitzdb_batch_destroy(batch);
}

/* A cursor remembers where "new" began, so entries between two calls are not missed. */
Test(wait, cursors_advance) {
    struct caller caller = caller_of(read_streams, 0);
    add_entry("a", 1);
    cr_assert_eq(read_streams(&caller), BLITZDB_TIMED_OUT);
    cr_assert_eq(caller.cursors[1].status, BLITZDB_NOT_FOUND);
    add_entry("a", 2);
    add_entry("a", 3);
    add_entry("b", 1);
    cr_assert_eq(read_streams(&caller), BLITZDB_OK);
    cr_assert_eq(caller.cursors[0].count, 2);
    cr_assert_eq(read_streams(&caller), BLITZDB_TIMED_OUT);
    caller.cursors[0].start = BLITZDB_STREAM_START_LAST;
    cr_assert_eq(read_streams(&caller), BLITZDB_OK);
    cr_assert_str_eq(caller.seen, "a2a3b1a3");
}

/* A missing group delivers nothing from the other streams, and a read of pending entries never waits. */
Test(wait, reads_in_a_group) {
    struct caller caller = caller_of(read_streams, BLITZDB_WAIT_FOREVER);
    caller.reader = &worker;
    create_groups();
    add_entry("a", 1);
    cr_assert_eq(del_text(db, "b"), BLITZDB_OK);
    cr_assert_eq(read_streams(&caller), BLITZDB_NOT_FOUND);
    cr_assert_eq(caller.cursors[1].status, BLITZDB_NOT_FOUND);

    caller.cursors[1] = (blitzdb_stream_cursor){"a", 1, .start = BLITZDB_STREAM_START_AFTER};
    cr_assert_eq(read_streams(&caller), BLITZDB_OK);
    cr_assert_eq(caller.cursors[0].new_consumers, 1);
    cr_assert_eq(read_streams(&caller), BLITZDB_OK);
    cr_assert_str_eq(caller.seen, "a1b1");
}

/* -- What wakes a call ------------------------------------------------------------------------------- */

static void by_push(void) {
    push(db, "b", "x");
}

static void by_move(void) {
    push(db, "other", "x");
    cr_assert_eq(blitzdb_list_move(db, "other", 5, 0, "b", 1, 0, NULL, NULL, NULL), BLITZDB_OK);
}

static void by_rename(void) {
    push(db, "other", "x");
    cr_assert_eq(
        blitzdb_copy(db, &(blitzdb_key){"other", 5, 0}, &(blitzdb_key){"b", 1, 0}, BLITZDB_COPY_MOVE),
        BLITZDB_OK);
}

static blitzdb_status derive_list(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    (void)user, (void)count, (void)sources;
    return blitzdb_list_push(result, NULL, 0, BLITZDB_LIST_TAIL, "x", 1);
}

static void by_store(void) {
    cr_assert_eq(blitzdb_derive(db, 1, &(blitzdb_key){"other", 5, 0}, &(blitzdb_key){"b", 1, 0}, derive_list,
                                NULL, NULL),
                 BLITZDB_OK);
}

static void by_restore(void) {
    void *payload;
    size_t size;
    push(db, "dumped", "x");
    cr_assert_eq(blitzdb_dump(db, "dumped", 6, NULL, &payload, &size, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_restore(db, "b", 1, payload, size, NULL, NULL), BLITZDB_OK);
    blitzdb_free(db, payload);
}

static void by_batch(void) {
    blitzdb_batch *batch;
    blitzdb *inside;
    cr_assert_eq(blitzdb_batch_create(db, &batch), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_handle(batch, &inside), BLITZDB_OK);
    push(inside, "b", "x");
    cr_assert_eq(blitzdb_batch_commit(batch, 0, NULL), BLITZDB_OK);
    blitzdb_batch_destroy(batch);
}

static void by_transaction(void) {
    blitzdb_txn *txn;
    blitzdb *inside;
    cr_assert_eq(blitzdb_txn_begin(db, &(blitzdb_key){"b", 1, 0}, 1, &txn), BLITZDB_OK);
    cr_assert_eq(blitzdb_txn_handle(txn, 0, &inside), BLITZDB_OK);
    push(inside, "b", "x");
    cr_assert_eq(blitzdb_txn_commit(txn, 0), BLITZDB_OK);
}

static blitzdb_section *push_in_section(bool is_optimistic, const char *letters) {
    const blitzdb_section_options options = {sizeof options, &(blitzdb_key){"b", 1, 0}, .key_count = 1};
    blitzdb_section *section;
    blitzdb *inside;
    cr_assert_eq(is_optimistic ? blitzdb_section_begin_optimistic(db, &options, &section)
                               : blitzdb_section_begin(db, &options, &section),
                 BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &inside), BLITZDB_OK);
    push(inside, "b", letters);
    return section;
}

static void by_section(void) {
    cr_assert_eq(blitzdb_section_end(push_in_section(false, "x"), 0), BLITZDB_OK);
}

static void by_optimistic_section(void) {
    cr_assert_eq(blitzdb_section_rollback(push_in_section(true, "y")), BLITZDB_OK);
    blitzdb_section *section = push_in_section(true, "x");
    cr_assert_eq(blitzdb_section_pause(section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_end(section, 0), BLITZDB_OK);
}

static void by_exchange(void) {
    blitzdb *other;
    cr_assert_eq(blitzdb_keyspace(db, 1, &other), BLITZDB_OK);
    push(other, "b", "x");
    cr_assert_eq(blitzdb_swap_keyspaces(db, 0, 1), BLITZDB_OK);
}

static void by_push_after_exchange(void) {
    cr_assert_eq(blitzdb_swap_keyspaces(db, 0, 2), BLITZDB_OK);
    by_push();
}

static void by_push_after_flush(void) {
    cr_assert_eq(set_text(db, "b", "another type"), BLITZDB_OK);
    cr_assert_eq(blitzdb_flush_keyspace(db), BLITZDB_OK);
    by_push();
}

static void by_push_beside_another_type(void) {
    cr_assert_eq(set_text(db, "a", "another type"), BLITZDB_OK);
    by_push();
}

/* Every way in which a key can get elements wakes the call. */
Test(wait, every_kind_of_write_wakes) {
    static void (*const ways[])(void) = {by_push,
                                         by_move,
                                         by_rename,
                                         by_store,
                                         by_restore,
                                         by_batch,
                                         by_transaction,
                                         by_section,
                                         by_optimistic_section,
                                         by_exchange,
                                         by_push_after_exchange,
                                         by_push_after_flush,
                                         by_push_beside_another_type};
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        struct caller caller = caller_of(pop_list, BLITZDB_WAIT_FOREVER);
        start(&caller);
        ways[i]();
        finish(&caller, BLITZDB_OK, "x");
        cr_assert_eq(caller.outcome.key_index, 1);
    }
}

/* One write of many elements serves the calls in the order of their arrival. */
Test(wait, serves_in_order_of_arrival) {
    struct caller callers[8];
    for (size_t i = 0; i < 8; i++) {
        callers[i] = caller_of(pop_list, BLITZDB_WAIT_FOREVER);
        start(&callers[i]);
    }
    push(db, "b", "01234");
    for (size_t i = 0; i < 8; i++) {
        const char letter[] = {(char)('0' + i), '\0'};
        if (i >= 5)
            push(db, "a", letter);
        finish(&callers[i], BLITZDB_OK, letter);
    }
}

/* A move that has waited wakes the call that waits for its destination. */
Test(wait, moves_and_pops_sorted_sets) {
    struct caller mover = caller_of(move_to_a, BLITZDB_WAIT_FOREVER);
    struct caller of_sorted_set = caller_of(pop_sorted_set, BLITZDB_WAIT_FOREVER);
    struct caller of_list = caller_of(pop_list, BLITZDB_WAIT_FOREVER);
    const blitzdb_element members[] = {{"l", 1, .score = 1}, {"m", 1, .score = 2}, {"h", 1, .score = 3}};
    start(&mover);
    start(&of_sorted_set);
    start(&of_list);

    push(db, "from", "x");
    finish(&mover, BLITZDB_OK, "x");
    finish(&of_list, BLITZDB_OK, "x");
    cr_assert_eq(blitzdb_collection_add(db, "a", 1, BLITZDB_TYPE_SORTED_SET, 3, members, 0, NULL),
                 BLITZDB_OK);
    finish(&of_sorted_set, BLITZDB_OK, "hm");
}

/* An entry goes to every reader without a group, and to one consumer of a group. */
Test(wait, streams_wake_all_readers_and_one_consumer) {
    struct caller callers[4];
    create_groups();
    for (size_t i = 0; i < 4; i++) {
        callers[i] = caller_of(read_streams, BLITZDB_WAIT_FOREVER);
        callers[i].reader = i >= 2 ? &worker : NULL;
        start(&callers[i]);
    }
    add_entry("b", 1);
    for (size_t i = 0; i < 3; i++)
        finish(&callers[i], BLITZDB_OK, "b1");
    add_entry("a", 2);
    finish(&callers[3], BLITZDB_OK, "a2");
}

static int apply_to(void *replica, const void *bytes, size_t size) {
    return blitzdb_changes_apply(replica, bytes, size);
}

/* A reader on a replica wakes when a snapshot brings the stream, and when the log brings an entry. */
Test(wait, replica_wakes_readers) {
    struct caller reader = caller_of(read_streams, BLITZDB_WAIT_FOREVER);
    blitzdb_options options = fixture_options();
    uint64_t position;
    options.flags = BLITZDB_OPEN_REPLICA;
    cr_assert_eq(blitzdb_open(NULL, &options, &reader.db), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_snapshot_share(db, 100), BLITZDB_OK);
    start(&reader);
    add_entry("a", 1);
    cr_assert_eq(blitzdb_changes_snapshot(db, apply_to, reader.db, &position), BLITZDB_OK);
    finish(&reader, BLITZDB_OK, "a1");

    reader.has_returned = false;
    start(&reader);
    add_entry("a", 2);
    cr_assert_eq(blitzdb_sync(db), BLITZDB_OK);
    cr_assert_eq(blitzdb_changes_read(db, &position, 0, apply_to, reader.db), BLITZDB_OK);
    finish(&reader, BLITZDB_OK, "a1a2");
    cr_assert_eq(blitzdb_close(reader.db), BLITZDB_OK);
}

/* -- What ends a call -------------------------------------------------------------------------------- */

/*
 * Consumers stop waiting when their group or stream is removed in any way. A reader without a group keeps
 * waiting.
 */
Test(wait, consumers_end_with_their_group) {
    struct caller reader = caller_of(read_streams, BLITZDB_WAIT_FOREVER);
    start(&reader);
    for (int way = 0; way < 4; way++) {
        struct caller callers[2];
        create_groups();
        for (size_t i = 0; i < 2; i++) {
            callers[i] = caller_of(read_streams, BLITZDB_WAIT_FOREVER);
            callers[i].reader = &worker;
            start(&callers[i]);
        }
        cr_assert_eq(way == 0   ? blitzdb_stream_remove_group(db, "b", 1, "g", 1)
                     : way == 1 ? del_text(db, "b")
                     : way == 2 ? blitzdb_flush_keyspace(db)
                                : set_text(db, "b", "another type"),
                     BLITZDB_OK);
        for (size_t i = 0; i < 2; i++)
            finish(&callers[i], way < 3 ? BLITZDB_NOT_FOUND : BLITZDB_WRONG_TYPE, "");
        cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
    }
    add_entry("a", 1);
    finish(&reader, BLITZDB_OK, "a1");
}

/* The timeout is real time, although the clock of this fixture stands still. */
Test(wait, times_out) {
    struct caller caller = caller_of(pop_list, 20);
    uint64_t start_ns = blitzdb_env_default()->monotonic_ns(NULL);
    cr_assert_eq(pop_list(&caller), BLITZDB_TIMED_OUT);
    cr_assert_geq(blitzdb_env_default()->monotonic_ns(NULL) - start_ns, 20 * 1000000);
    cr_assert_eq(waiters(db), 0);
}

static blitzdb_cancel_token *token;

static void cancel_from_handler(int number) {
    (void)number;
    blitzdb_cancel_token_cancel(token);
}

/* A cancel, here from a signal handler, ends the calls with its token and no others. It stays in force. */
Test(wait, token_cancels_present_and_later_calls) {
    struct caller callers[3];
    cr_assert_eq(blitzdb_cancel_token_create(db, &token), BLITZDB_OK);
    cr_assert_eq(sigaction(SIGUSR1, &(struct sigaction){.sa_handler = cancel_from_handler}, NULL), 0);
    for (size_t i = 0; i < 3; i++) {
        callers[i] = caller_of(pop_list, BLITZDB_WAIT_FOREVER);
        callers[i].wait.token = i < 2 ? token : NULL;
        start(&callers[i]);
    }
    cr_assert_eq(pthread_kill(callers[2].thread, SIGUSR1), 0);
    finish(&callers[0], BLITZDB_CANCELED, "");
    finish(&callers[1], BLITZDB_CANCELED, "");
    push(db, "a", "xy");
    finish(&callers[2], BLITZDB_OK, "x");

    cr_assert_eq(pop_list(&callers[0]), BLITZDB_CANCELED);
    cr_assert_eq(length_of("a"), 1);
    blitzdb_cancel_token_destroy(token);
}

/* An interruptible call returns after a signal handler has run while it slept. */
Test(wait, signal_interrupts) {
    struct caller caller = caller_of(pop_list, BLITZDB_WAIT_FOREVER);
    const struct sigaction action = {.sa_handler = cancel_from_handler, .sa_flags = SA_RESTART};
    caller.wait.flags = BLITZDB_WAIT_INTERRUPTIBLE;
    cr_assert_eq(sigaction(SIGUSR1, &action, NULL), 0); /* There is no token, so the handler does nothing. */
    start(&caller);
    while (!caller.has_returned) {
        (void)pthread_kill(caller.thread, SIGUSR1);
        sched_yield();
    }
    finish(&caller, BLITZDB_CANCELED, "");
}

/* Closing ends all calls, also those that are not first in a queue. A token outlives the database. */
Test(wait, close_ends_all_calls) {
    blitzdb_status (*const calls[])(struct caller *) = {pop_list, pop_list, move_to_a, read_streams};
    struct caller callers[4];
    blitzdb_options options = fixture_options();
    cr_assert_eq(blitzdb_cancel_token_create(db, &token), BLITZDB_OK);
    for (size_t i = 0; i < 4; i++) {
        callers[i] = caller_of(calls[i], BLITZDB_WAIT_FOREVER);
        callers[i].wait.token = token;
        start(&callers[i]);
    }
    fixture_reopen(&options);
    for (size_t i = 0; i < 4; i++)
        finish(&callers[i], BLITZDB_CLOSED, "");
    blitzdb_cancel_token_cancel(token);
    blitzdb_cancel_token_destroy(token);
}
