/**
 * @file
 * @brief Threads read and scan read views while writers of every kind run.
 *
 * The views that are opened before the writers start must show the state of that time. The views that are
 * opened meanwhile must show no half of a payment, and the same data in every scan. Some views have so small
 * a limit that they fail while they are read.
 *
 * Arguments: rounds (default 8), seed.
 */
#include <inttypes.h>

#include "checked_view.h"
#include "shared_database.h"
#include "tmpdir.h"

#define OK(call) check(call, #call)

enum { STEPS = 200, LEDGER = 5, ACCOUNTS = 40, BULK_KEYS = 300 };

static struct checked_view early[WRITERS]; /* Each writer scans one, and all read the first. */
static atomic_uint next_writer;

static void expect_right(const char *wrong) {
    expect(wrong == NULL, wrong);
}

/** Pays in an optimistic transaction that pauses halfway. Returns false after a conflict. */
static bool try_to_pay(const blitzdb_key accounts[2]) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, LEDGER, &inside));
    for (int i = 0; i < 2; i++) {
        if (blitzdb_section_add_keys(section, &accounts[i], 1) != BLITZDB_OK) {
            OK(blitzdb_section_rollback(section));
            return false;
        }
        OK(i == 0 ? blitzdb_increment(inside, accounts[i].data, 1, 1, NULL)
                  : blitzdb_list_push(inside, accounts[i].data, 2, BLITZDB_LIST_TAIL, "x", 1));
        OK(blitzdb_section_pause(section));
        sched_yield();
    }
    return blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT) == BLITZDB_OK;
}

/** A payment adds one to a counter and an element to a list. */
static void pay(struct rng *rng) {
    const char names[] = {(char)rng_below(rng, ACCOUNTS), (char)rng_below(rng, ACCOUNTS)};
    const blitzdb_key accounts[] = {{names, 1, LEDGER}, {(char[]){names[1], 0}, 2, LEDGER}};
    blitzdb_txn *txn;
    blitzdb *inside;
    if (rng_below(rng, 2) == 0 && try_to_pay(accounts))
        return;
    OK(blitzdb_txn_begin(db, accounts, 2, &txn));
    OK(blitzdb_txn_handle(txn, LEDGER, &inside));
    OK(blitzdb_increment(inside, names, 1, 1, NULL));
    OK(blitzdb_list_push(inside, accounts[1].data, 2, BLITZDB_LIST_TAIL, "x", 1));
    OK(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT));
}

static void expect_balance(const struct model *state) {
    int64_t balance = 0;
    for (size_t i = 0; i < state->count; i++) {
        const struct model_entry *entry = &state->entries[i];
        int64_t counter = 0;
        for (size_t k = 0; entry->keyspace == LEDGER && k < entry->value_size; k++)
            counter = counter * 10 + (entry->value[k] - '0');
        balance += entry->keyspace == LEDGER ? counter - (int64_t)entry->row_count : 0;
    }
    expect(balance == 0, "a view shows no half of a payment");
}

static void change_many(struct rng *rng) {
    const uint64_t version = rng_next(rng);
    blitzdb *handle;
    OK(blitzdb_keyspace(db, (unsigned)rng_below(rng, 3), &handle));
    for (uint32_t i = 0; i < BULK_KEYS; i++) {
        blitzdb_status status = version % 3 == 0
                                    ? blitzdb_del(handle, &i, sizeof i)
                                    : blitzdb_set(handle, &i, sizeof i, &version, sizeof version);
        expect(operation_is_answer(status), "a bulk write succeeds");
    }
}

static void write_something(struct rng *rng) {
    struct operation operation = operation_random(rng, now_ms(NULL));
    if (operation.kind == OPERATION_FLUSH_ALL) /* It would hide a half payment. */
        operation.kind = OPERATION_FLUSH_KEYSPACE;
    const blitzdb_status status = operation_run(db, &operation);
    expect(operation_is_answer(status) || !operation_is_write(&operation), "a write succeeds");
    struct reading reading = {.model = &early[0].expected, .now_ms = early[0].opened_at_ms};
    const blitzdb_key key = step_key(&operation.steps[0]);
    expect_right(reading_check_handle(&reading, blitzdb_read_view_handle(early[0].view, key.keyspace), &key));
    const uint64_t name = rng_below(rng, 16), value = rng_next(rng); /* for the fast path of a SET */
    OK(blitzdb_set(db, &name, sizeof name, &value, sizeof value));
    pay(rng);
    pass_time();
    if (rng_below(rng, 40) == 0)
        change_many(rng);
}

/** Advances a view that was opened among the writers. Its first scan says what the second must show. */
static void advance_late(struct checked_view *late, struct rng *rng) {
    if (late->view == NULL) {
        OK(checked_views_add(late, rng, db, &(struct model){0}));
        return;
    }
    expect_right((late->scans == 0 ? checked_view_advance : checked_view_scan)(late, rng_below(rng, 100)));
    if (late->status == BLITZDB_OK && late->cursor == 0 && late->scans == 0) {
        expect_balance(&late->scanned);
        model_copy(&late->expected, &late->scanned);
        model_deinit(&late->scanned);
        late->scans = late->options.flags == BLITZDB_READ_VIEW_ONE_PASS ? 2 : 1;
    }
    if (late->status != BLITZDB_OK || late->scans == 2)
        checked_view_close(late);
}

static void *work(void *rng) {
    struct checked_view *own = &early[next_writer++ % WRITERS], late = {0};
    for (unsigned i = 0; i < STEPS; i++) {
        write_something(rng);
        expect_right(checked_view_scan(own, 1 + rng_below(rng, 8)));
        expect_right(checked_view_read(own, &(blitzdb_key){"b0", 2, 0}));
        advance_late(&late, rng);
    }
    expect_right(checked_view_finish(own));
    checked_view_close(&late);
    return NULL;
}

static void run_round(struct rng *seeds) {
    struct model state = {0};
    OK(model_read_database(&state, db));
    for (unsigned i = 0; i < WRITERS; i++)
        OK(checked_view_open(&early[i], db, &state, i % 2 == 1 ? BLITZDB_READ_VIEW_ONE_PASS : 0,
                             i < 2 ? 0 : 1 + rng_below(seeds, 100000)));
    run_writers(seeds, work);
    for (unsigned i = 0; i < WRITERS; i++)
        checked_view_close(&early[i]);
    model_deinit(&state);
}

int main(int argc, char **argv) {
    const uint64_t rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 8;
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    char path[TMPDIR_PATH_MAX];
    struct tmpdir dir;
    (void)printf("seed %" PRIu64 "\n", seeds.state);
    tmpdir_create(&dir);
    tmpdir_join(&dir, "db", path, sizeof path);
    open_database(path, 0);
    for (uint64_t i = 0; i < rounds; i++)
        run_round(&seeds);
    reopen_and_compare(path, 0);
    OK(blitzdb_close(db));
    tmpdir_remove(&dir);
    return 0;
}
