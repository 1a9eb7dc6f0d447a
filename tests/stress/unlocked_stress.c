/* Threads make the large calls that work without locks, while another thread keeps changing the state of the
 * whole database. ThreadSanitizer reports a call that reads this state without a lock. The test runs without
 * a WAL, with a WAL, and in consensus mode.
 *
 * Arguments: rounds (default 1), seed.
 */
#include <inttypes.h>

#include <blitzdb/filters.h>

#include "shared_database.h"
#include "tmpdir.h"
#include "types/value.h"

enum { MEMBERS = 200, MEMBER_SIZE = 100, TEXT_SIZE = 20000, CYCLES_PER_ROLE = 32 };
_Static_assert(MEMBERS *MEMBER_SIZE > BZD_PART_BYTES, "the sources are large");

enum { SET, SMALL_SET, SORTED_SET, LONG_SORTED_SET, STRING, TARGET, KEYS };
static const blitzdb_key keys[KEYS] = {{"s", 1, 0}, {"m", 1, 0}, {"z", 1, 0},
                                       {"l", 1, 0}, {"b", 1, 0}, {"t", 1, 0}};
static char text[BLITZDB_LARGE_CHANGE_BYTES]; /* Its first TEXT_SIZE bytes are a JSON string. */
static blitzdb_element members[BZD_SLOW_CUT_ELEMENTS];
static uint64_t rounds;
static bool uses_consensus;
static _Atomic bool stops_changing, stops_committing;
static _Atomic unsigned cycles; /* relaxed, so that it does not synchronize the threads */

static unsigned count_cycles(void) {
    return atomic_load_explicit(&cycles, memory_order_relaxed);
}

/** Waits until all state has changed. An unlocked read just before or after this races with that change. */
static void await_changes(void) {
    for (const unsigned first = count_cycles(); count_cycles() < first + 2;)
        sched_yield();
}

/** Accepts success, and the errors that the other threads can cause. */
static void check_raced(blitzdb_status status, const char *what) {
    const bool lost_role = uses_consensus && (status == BLITZDB_UNSUPPORTED || status == BLITZDB_LOG_FAILED);
    if (!lost_role && status != BLITZDB_CONDITION_FAILED && status != BLITZDB_NOT_FOUND &&
        status != BLITZDB_WRONG_TYPE && status != BLITZDB_FORMAT_LIMIT)
        check(status, what);
}

/* -- Calls that also run in optimistic transactions -- */

static blitzdb_status add_members(blitzdb *handle, const char *key, uint32_t type, size_t count) {
    return blitzdb_collection_add(handle, key, 1, type, count, members, 0, NULL);
}

static blitzdb_status compute(void *may_wait, size_t count, blitzdb *const sources[], blitzdb *result) {
    const blitzdb_status status = add_members(result, "t", BLITZDB_TYPE_SET, MEMBERS);
    (void)count, (void)sources;
    if (*(bool *)may_wait)
        await_changes();
    *(bool *)may_wait = false; /* A later attempt may hold locks. */
    return status;
}

static blitzdb_status derive(blitzdb *handle) {
    return blitzdb_derive(handle, 1, &keys[SET], &keys[TARGET], compute, &(bool){handle == db}, NULL);
}

/** Adds a member to a large set in such a way that only the difference is logged. */
static blitzdb_status combine(blitzdb *handle) {
    const blitzdb_combine_options options = {sizeof options, BLITZDB_UNION, BLITZDB_TYPE_SET, .target = keys};
    check_raced(blitzdb_set_remove(handle, "s", 1, members->data, members->size), "remove a member");
    return blitzdb_combine(handle, 2, keys, &options, NULL, NULL, NULL);
}

static blitzdb_status sort(blitzdb *handle) {
    const blitzdb_sort_options options = {sizeof options, BLITZDB_SORT_ALPHA, .target = &keys[TARGET]};
    return blitzdb_sort(handle, "s", 1, &options, NULL, NULL, NULL);
}

static blitzdb_status store_range(blitzdb *handle) {
    const blitzdb_range range = {sizeof range, .offset = 1};
    return blitzdb_sorted_set_store_range(handle, &keys[SORTED_SET], &keys[TARGET], &range, NULL);
}

static blitzdb_status remove_range(blitzdb *handle) {
    check_raced(blitzdb_copy(handle, &keys[LONG_SORTED_SET], &keys[TARGET], BLITZDB_COPY_REPLACE), "copy");
    return blitzdb_collection_take(handle, "t", 1, BLITZDB_TYPE_SORTED_SET,
                                   &(blitzdb_range)BLITZDB_RANGE_INIT, NULL, NULL, NULL);
}

static blitzdb_status write_strings(blitzdb *handle) {
    check_raced(blitzdb_set(handle, "t", 1, text, uses_consensus ? sizeof text : TEXT_SIZE), "set");
    check_raced(blitzdb_bitmap_set(handle, "b", 1, count_cycles() % TEXT_SIZE, 1, NULL, NULL), "set a bit");
    return blitzdb_bitmap_combine(handle, BLITZDB_BITMAP_NOT, 1, &keys[STRING], &keys[TARGET], NULL, NULL);
}

static blitzdb_status write_json(blitzdb *handle) {
    check_raced(blitzdb_del(handle, "t", 1), "delete");
    return blitzdb_json_set(handle, "t", 1, "$", text, TEXT_SIZE, NULL);
}

static blitzdb_status dump_and_restore(blitzdb *handle) {
    const blitzdb_restore_options options = {sizeof options, .replace = 1};
    void *payload;
    size_t size;
    check(blitzdb_dump(handle, "z", 1, NULL, &payload, &size, NULL), "dump");
    const blitzdb_status status = blitzdb_restore(handle, "t", 1, payload, size, &options, NULL);
    blitzdb_free(db, payload);
    return status;
}

static void call_optimistically(blitzdb_status (*call)(blitzdb *)) {
    blitzdb_section *section;
    blitzdb *inside;
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    const blitzdb_status status = blitzdb_section_begin_optimistic(db, &options, &section);
    check_raced(status, "begin");
    if (status != BLITZDB_OK)
        return;
    check(blitzdb_section_handle(section, 0, &inside), "get the handle");
    blitzdb_section_allow_pauses(section, 1);
    check(blitzdb_section_add_keys(section, keys, KEYS), "add the keys");
    check_raced(call(inside), "call in a transaction");
    check(blitzdb_section_log_ahead(section), "pause");
    if (count_cycles() % 2 == 0)
        await_changes();
    check_raced(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT), "commit");
}

/* -- Other calls -- */

static void build_value_and_batch(void) {
    blitzdb_value *value;
    blitzdb_batch *batch;
    blitzdb *queued;
    check(blitzdb_value_create(db, &value), "create a value");
    check(blitzdb_batch_create(db, &batch), "create a batch");
    check(blitzdb_batch_handle(batch, &queued), "get the handle");
    check(blitzdb_hash_set(blitzdb_value_handle(value), "t", 1, "f", 1, text, TEXT_SIZE), "fill the value");
    check(write_json(queued), "queue a document");
    check(blitzdb_value_store(queued, "t", 1, value, 0, BLITZDB_COPY_REPLACE), "queue the value");
    check(blitzdb_hash_set(queued, "t", 1, "g", 1, text, TEXT_SIZE), "queue a field");
    check(blitzdb_batch_set_range(batch, "b", 1, 1, text, MEMBER_SIZE), "queue a range");
    await_changes();
    check_raced(blitzdb_value_store(db, "t", 1, value, 0, BLITZDB_COPY_REPLACE), "store the value");
    check_raced(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL), "commit the batch");
    blitzdb_batch_destroy(batch);
    blitzdb_value_destroy(value);
}

static int see_entry(void *user, const blitzdb_read_view_entry *entry) {
    (void)user;
    if (entry->type == BLITZDB_TYPE_STRING)
        await_changes();
    return 0;
}

static int see_row(void *user, const blitzdb_row *row) {
    (void)user, (void)row;
    return sched_yield();
}

static void scan_and_query(void) {
    const blitzdb_filter any = blitzdb_filter_range("n", blitzdb_datum_integer(0), blitzdb_datum_none());
    const blitzdb_query query = {sizeof query, "alias", .filter = &any};
    blitzdb_read_view *view;
    uint64_t cursor = 0;
    check(blitzdb_read_view_open(db, NULL, &view), "open a read view");
    do {
        check(blitzdb_read_view_scan(view, &cursor, 1, see_entry, NULL), "scan");
        check_raced(blitzdb_query_execute(db, &query, see_row, NULL), "query");
    } while (cursor != 0);
    blitzdb_read_view_close(view);
}

static void *work(void *rng) {
    static blitzdb_status (*const calls[])(blitzdb *) = {
        derive, combine, sort, store_range, remove_range, write_strings, write_json, dump_and_restore};
    const size_t count = sizeof calls / sizeof *calls;
    for (uint64_t round = 0; round < rounds; round++) {
        for (uint64_t i = rng_below(rng, count), end = i + count; i < end; i++) {
            await_changes();
            check_raced(calls[i % count](db), "call");
            call_optimistically(calls[i % count]);
            pass_time();
        }
        build_value_and_batch();
        scan_and_query();
    }
    return NULL;
}

/* -- Changes of state -- */

static int on_large_change(void *user, uint32_t event) {
    (void)user, (void)event;
    return 1;
}

static void on_key(void *user, unsigned keyspace, const void *key, size_t key_size, unsigned event) {
    (void)user, (void)keyspace, (void)key, (void)key_size, (void)event;
}

static int discard(void *user, const void *bytes, size_t size) {
    (void)user, (void)bytes, (void)size;
    return 0;
}

static void take_snapshot(void) {
    uint64_t begin, end;
    const blitzdb_status status = uses_consensus ? blitzdb_consensus_snapshot(db, discard, NULL, &begin, &end)
                                                 : blitzdb_snapshot(db, NULL);
    check(status == BLITZDB_BUSY || status == BLITZDB_CANCELED ? BLITZDB_OK : status, "snapshot");
}

static void replace_index(bool swaps_keyspaces) {
    const blitzdb_field field = {.name = "n", .kind = BLITZDB_FIELD_NUMBER, .flags = BLITZDB_FIELD_UNIQUE};
    const blitzdb_index index = {
        sizeof index,      "index",          BLITZDB_TYPE_HASH, .prefixes = &(blitzdb_bytes){"h", 1},
        .prefix_count = 1, .fields = &field, .field_count = 1};
    check_raced(blitzdb_index_drop(db, "index"), "drop the index");
    if (swaps_keyspaces)
        check_raced(blitzdb_swap_keyspaces(db, 0, 1), "swap");
    check_raced(blitzdb_index_create(db, &index, NULL), "create the index");
    check_raced(blitzdb_alias_set(db, "alias", "index", 0), "set the alias");
}

static bool is_usual(struct rng *rng) {
    return rng_below(rng, 8) > 0;
}

static void *change_state(void *rng) {
    const blitzdb_codec *codec;
    if (blitzdb_codec_find("lz4", &codec, NULL) != BLITZDB_OK)
        codec = NULL;
    while (!stops_changing) {
        check(blitzdb_format_limit(db, is_usual(rng) ? BLITZDB_FORMAT_PARTIAL_WRITES
                                                     : BLITZDB_FORMAT_WHOLE_VALUES),
              "limit the format");
        check(blitzdb_watch_large_changes(db, is_usual(rng) ? on_large_change : NULL, NULL), "watch changes");
        check(blitzdb_watch_keys(db, is_usual(rng) ? NULL : on_key, NULL), "watch keys");
        check(blitzdb_set_codec(db, is_usual(rng) ? codec : NULL), "set the codec");
        check(blitzdb_set_compact_limit(db, BLITZDB_TYPE_SET, is_usual(rng) ? 0 : MEMBERS, MEMBER_SIZE),
              "set the compact limit");
        check(blitzdb_set_memory_limit(db, is_usual(rng) ? 0 : 1 << 30, BLITZDB_EVICTION_VOLATILE_LRU),
              "limit the memory");
        check(blitzdb_order_set(db, is_usual(rng) ? BLITZDB_ORDER_OFF : BLITZDB_ORDER_ON), "order the keys");
        replace_index(!is_usual(rng));
        take_snapshot();
        atomic_fetch_add_explicit(&cycles, 1, memory_order_relaxed);
    }
    return NULL;
}

/** Commits all that the leader proposes, and makes it a follower for a moment now and then. */
static void *commit_and_change_role(void *unused) {
    static char frame[1024 * 1024];
    for (unsigned led_at = count_cycles(); uses_consensus && !stops_committing; sched_yield()) {
        size_t size;
        uint64_t position;
        check(blitzdb_consensus_propose(db, frame, sizeof frame, &size, &position), "propose");
        check(blitzdb_consensus_commit(db, position), "commit the log");
        if (count_cycles() < led_at + CYCLES_PER_ROLE)
            continue;
        check(blitzdb_consensus_follow(db), "follow");
        check(blitzdb_consensus_lead(db), "lead");
        led_at = count_cycles();
    }
    return unused;
}

static void fill(unsigned keyspace) {
    blitzdb *handle;
    check(blitzdb_keyspace(db, keyspace, &handle), "select the keyspace");
    check(add_members(handle, "s", BLITZDB_TYPE_SET, MEMBERS), "fill");
    check(add_members(handle, "m", BLITZDB_TYPE_SET, 1), "fill");
    check(add_members(handle, "z", BLITZDB_TYPE_SORTED_SET, MEMBERS), "fill");
    check(add_members(handle, "l", BLITZDB_TYPE_SORTED_SET, BZD_SLOW_CUT_ELEMENTS), "fill");
    check(blitzdb_set(handle, "b", 1, text, TEXT_SIZE), "fill");
    check(blitzdb_hash_set(handle, "h", 1, "n", 1, "1", 1), "fill");
}

static void run(struct rng *seeds, uint32_t flags) {
    struct rng rng = {rng_next(seeds)};
    pthread_t changer, committer;
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX];
    tmpdir_create(&dir);
    tmpdir_join(&dir, "db", path, sizeof path);
    uses_consensus = flags == BLITZDB_OPEN_CONSENSUS;
    stops_changing = stops_committing = false;
    open_database(uses_consensus ? NULL : path, flags);
    if (uses_consensus)
        check(blitzdb_consensus_lead(db), "lead");
    expect(pthread_create(&committer, NULL, commit_and_change_role, NULL) == 0, "start a thread");
    fill(0);
    fill(1);
    expect(pthread_create(&changer, NULL, change_state, &rng) == 0, "start a thread");
    /* ThreadSanitizer remembers only a few accesses to each word, so it misses less with a single caller. */
    (void)work(seeds);
    run_writers(seeds, work);
    stops_changing = true;
    expect(pthread_join(changer, NULL) == 0, "join a thread");
    stops_committing = true;
    expect(pthread_join(committer, NULL) == 0, "join a thread");
    if (flags == 0)
        reopen_and_compare(path, flags);
    check(blitzdb_close(db), "close");
    tmpdir_remove(&dir);
}

int main(int argc, char **argv) {
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    printf("seed %" PRIu64 "\n", seeds.state);
    for (size_t i = 0; i < TEXT_SIZE; i++)
        text[i] = (char)('a' + rng_below(&seeds, 26));
    text[0] = text[TEXT_SIZE - 1] = '"';
    for (size_t i = 0; i < BZD_SLOW_CUT_ELEMENTS; i++)
        members[i] = (blitzdb_element){text + i, i < MEMBERS ? MEMBER_SIZE : 12, .score = (double)i};
    run(&seeds, BLITZDB_OPEN_NO_LOG);
    run(&seeds, 0);
    run(&seeds, BLITZDB_OPEN_CONSENSUS);
    return 0;
}
