/* Threads read and write slots of one large string with every kind of call, while others pin, copy and query
 * it, roll back patches and write snapshots. The history of the slots must be linearizable, and the database
 * must have the same contents after it is reopened.
 *
 * Arguments: rounds (default 6), seed.
 */
#include <inttypes.h>

#include <blitzdb/filters.h>

#include "linear.h"
#include "shared_database.h"
#include "tmpdir.h"

enum { SLOTS = 4, CALLS = 300, STRING_SIZE = 600 * 1024 };

static const blitzdb_key string = {"k", 1, 0};
static struct linear_call calls[WRITERS * CALLS];
static _Atomic uint64_t moments;
static _Atomic unsigned threads_started;
static bool has_index; /* in the second half of the rounds */

static uint64_t next_moment(void) {
    return atomic_fetch_add(&moments, 1);
}

static void note_read(struct linear_call *call, const void *slots) {
    for (unsigned i = 0; i < SLOTS; i++) {
        call->steps[i] = (struct linear_step){.kind = LINEAR_GET, .outcome = LINEAR_DONE, .key = i};
        memcpy(&call->steps[i].result, (const char *)slots + i * sizeof(int64_t), sizeof(int64_t));
    }
    call->step_count = SLOTS;
}

static void read_range(struct linear_call *call, const char *key) {
    int64_t slots[SLOTS];
    size_t size;
    check(blitzdb_get_range(db, key, 1, 0, slots, sizeof slots, &size), "read a range");
    note_read(call, slots);
}

/** Reads the pinned bytes after other threads have had time to write. */
static void read_pinned(struct linear_call *call) {
    blitzdb_pinned *pinned;
    const void *value;
    size_t size;
    check(blitzdb_get_pinned(db, "k", 1, &pinned, &value, &size), "pin");
    call->returned = next_moment();
    sched_yield();
    note_read(call, value);
    blitzdb_unpin(pinned);
}

static void read_copy(struct linear_call *call) {
    const char key = (char)('0' + call->thread);
    check(blitzdb_copy(db, &string, &(blitzdb_key){&key, 1, 0}, BLITZDB_COPY_REPLACE), "copy");
    call->returned = next_moment();
    sched_yield();
    read_range(call, &key);
}

static int note_row(void *call, const blitzdb_row *row) {
    ((struct linear_call *)call)->returned = next_moment();
    sched_yield();
    note_read(call, row->columns[0].bytes.data);
    return 0;
}

static void read_by_query(struct linear_call *call) {
    const blitzdb_column value = {.kind = BLITZDB_COLUMN_VALUE};
    const blitzdb_filter any = blitzdb_filter_range("first", blitzdb_datum_integer(0), blitzdb_datum_none());
    const blitzdb_query query = {sizeof query, "slots", &any, &value, .column_count = 1};
    check(blitzdb_query_execute(db, &query, note_row, call), "query");
    expect(call->step_count == SLOTS, "the index has the string");
}

static void create_index(void) {
    const blitzdb_field first = {
        .name = "first", .kind = BLITZDB_FIELD_NUMBER, .format = BLITZDB_NUMBER_SIGNED, .size = 8};
    const blitzdb_index index = {
        sizeof index,      "slots",          BLITZDB_TYPE_STRING, .prefixes = &(blitzdb_bytes){"k", 1},
        .prefix_count = 1, .fields = &first, .field_count = 1};
    check(blitzdb_index_create(db, &index, NULL), "create the index");
    has_index = true;
}

static const struct linear_step *add_write(struct linear_call *call, struct rng *rng) {
    struct linear_step *step = &call->steps[call->step_count++];
    *step = (struct linear_step){.kind = LINEAR_SET,
                                 .outcome = LINEAR_DONE,
                                 .key = (unsigned)rng_below(rng, SLOTS),
                                 .argument = (int64_t)next_moment()};
    return step;
}

static void write_range(struct linear_call *call, struct rng *rng) {
    const struct linear_step *step = add_write(call, rng);
    check(blitzdb_set_range(db, "k", 1, step->key * sizeof(int64_t), &step->argument, sizeof(int64_t), NULL),
          "write");
}

/** After an abort the call reads instead, so that every call is a part of the history. */
static void write_two(struct linear_call *call, struct rng *rng, bool aborts) {
    blitzdb_txn *txn;
    check(blitzdb_txn_begin(db, &string, 1, &txn), "begin");
    for (unsigned i = 0; i < 2; i++) {
        const struct linear_step *step = add_write(call, rng);
        check(blitzdb_txn_set_range(txn, 0, step->key * sizeof(int64_t), &step->argument, sizeof(int64_t)),
              "stage");
    }
    if (!aborts) {
        check(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT), "commit");
        return;
    }
    blitzdb_txn_abort(txn);
    read_range(call, "k");
}

/**
 * Writes in an optimistic transaction that pauses. After a conflict, or if it `aborts`, the call reads
 * instead.
 */
static void write_optimistically(struct linear_call *call, struct rng *rng, bool aborts) {
    blitzdb_section *section;
    blitzdb *inside;
    const struct linear_step *step = add_write(call, rng);
    check(blitzdb_section_begin_optimistic(db, &(blitzdb_section_options)BLITZDB_SECTION_OPTIONS_INIT,
                                           &section),
          "begin");
    check(blitzdb_section_handle(section, 0, &inside), "get the handle");
    check(blitzdb_section_add_keys(section, &string, 1), "reach");
    check(blitzdb_set_range(inside, "k", 1, step->key * sizeof(int64_t), &step->argument, sizeof(int64_t),
                            NULL),
          "write");
    check(blitzdb_section_pause(section), "pause");
    sched_yield();
    blitzdb_status status =
        aborts ? blitzdb_section_rollback(section) : blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    check(status == BLITZDB_CONDITION_FAILED ? BLITZDB_OK : status, "end");
    if (aborts || status != BLITZDB_OK)
        read_range(call, "k");
}

static void make_call(struct linear_call *call, struct rng *rng) {
    uint64_t chance = rng_below(rng, 32);
    call->invoked = next_moment();
    if (chance == 0)
        read_pinned(call);
    else if (chance == 1)
        read_copy(call);
    else if (chance == 2 && has_index)
        read_by_query(call);
    else if (chance < 6)
        write_optimistically(call, rng, chance == 3);
    else if (chance < 12)
        read_range(call, "k");
    else if (chance < 22)
        write_range(call, rng);
    else
        write_two(call, rng, chance < 26);
    if (call->returned == 0)
        call->returned = next_moment();
}

static void *work(void *rng) {
    const unsigned thread = atomic_fetch_add(&threads_started, 1) % WRITERS;
    for (unsigned i = 0; i < CALLS; i++) {
        struct linear_call *call = &calls[thread * CALLS + i];
        *call = (struct linear_call){.thread = thread};
        make_call(call, rng);
        pass_time();
        check(blitzdb_append(db, "k", 1, &thread, sizeof thread, NULL), "append");
        if (thread == 0 && i == CALLS / 2)
            check(blitzdb_snapshot(db, NULL), "snapshot");
    }
    return NULL;
}

int main(int argc, char **argv) {
    uint64_t rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 6;
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX];
    printf("seed %" PRIu64 "\n", seeds.state);
    tmpdir_create(&dir);
    tmpdir_join(&dir, "db", path, sizeof path);
    open_database(path, 0);
    for (uint64_t round = 0; round < rounds; round++) {
        const struct linear_history history = {calls, sizeof calls / sizeof *calls, {0}};
        struct linear_verdict verdict;
        check(blitzdb_flush_all(db), "flush");
        if (round == rounds / 2)
            create_index();
        check(blitzdb_set_range(db, "k", 1, STRING_SIZE, "x", 1, NULL), "create");
        run_writers(&seeds, work);
        if (!linear_check(&history, &verdict))
            linear_print(stderr, &history, verdict.stuck);
        expect(verdict.is_linearizable, "the history is linearizable");
        reopen_and_compare(path, 0);
    }
    check(blitzdb_close(db), "close");
    tmpdir_remove(&dir);
    return 0;
}
