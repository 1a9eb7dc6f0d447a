/* Threads set whole rows of keys with batches and blitzdb_set_many(), in a database with so few shards that
 * they always meet. Most writes overwrite values in place, and some need new entries because the
 * size changes. Readers must never see a row with two different values, also while keyspaces are swapped and
 * read views are open. The WAL must replay to the state in memory. Arguments: none. */
#include <string.h>

#include <blitzdb/blitzdb.h>
#include <blitzdb/string_update.h>

#include "expect.h"
#include "os/lock.h"
#include "rng.h"
#include "tmpdir.h"

enum { THREADS = 6, OPERATIONS = 6000, ROWS = 8, COLUMNS = 5, VALUE_WORDS = 16 };

/** A value repeats one number. An odd number has a shorter value. */
struct value {
    uint64_t words[VALUE_WORDS];
    size_t size;
};

struct worker {
    blitzdb *db;
    struct rng rng;
    struct bzd_thread thread;
};

static uint32_t names[ROWS][COLUMNS];
static blitzdb_key keys[ROWS][COLUMNS];

static struct value value_of(uint64_t number) {
    struct value value = {.size = sizeof value.words - number % 2 * sizeof number};
    for (unsigned i = 0; i < VALUE_WORDS; i++)
        value.words[i] = number;
    return value;
}

static void set_by_batch(blitzdb *db, unsigned row, uint64_t number) {
    const struct value value = value_of(number), replaced = value_of(number + 1);
    blitzdb_batch *batch;
    check(blitzdb_batch_create(db, &batch), "create a batch");
    check(blitzdb_batch_set(batch, &names[row][0], sizeof **names, replaced.words, replaced.size, NULL),
          "add a value that a later one replaces");
    for (unsigned i = COLUMNS; i-- > 0;)
        check(blitzdb_batch_set(batch, &names[row][i], sizeof **names, value.words, value.size, NULL), "add");
    check(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL), "commit a batch");
    blitzdb_batch_destroy(batch);
}

static void set_many(blitzdb *db, unsigned row, uint64_t number) {
    const struct value value = value_of(number);
    blitzdb_element values[COLUMNS];
    for (unsigned i = 0; i < COLUMNS; i++)
        values[i] = (blitzdb_element){.data = value.words, .size = value.size};
    check(blitzdb_set_many(db, COLUMNS, keys[row], values, NULL), "set a row");
}

/** Checks that a value is whole, and returns its number. */
static uint64_t number_in(const void *data, size_t size) {
    uint64_t number;
    expect(size >= sizeof number, "a value has a number");
    memcpy(&number, data, sizeof number);
    const struct value value = value_of(number);
    expect(size == value.size && memcmp(data, value.words, size) == 0, "a value is whole");
    return number;
}

static uint64_t read_key(blitzdb *db, const blitzdb_key *key) {
    struct value value;
    check(blitzdb_get(db, key->data, key->size, value.words, sizeof value.words, &value.size), "get a key");
    return number_in(value.words, value.size);
}

/** Returns the number in a row of a database that does not change. */
static uint64_t read_still_row(blitzdb *db, unsigned row) {
    const uint64_t number = read_key(db, &keys[row][0]);
    for (unsigned i = 1; i < COLUMNS; i++)
        expect(read_key(db, &keys[row][i]) == number, "a row has one value");
    return number;
}

static void read_in_transaction(blitzdb *db, unsigned row) {
    blitzdb_txn *txn;
    blitzdb *inside;
    check(blitzdb_txn_begin(db, keys[row], COLUMNS, &txn), "begin a transaction");
    check(blitzdb_txn_handle(txn, 0, &inside), "get the handle of a transaction");
    (void)read_still_row(inside, row);
    blitzdb_txn_abort(txn);
}

static void write_under_view(blitzdb *db, unsigned row, uint64_t number) {
    blitzdb_read_view *view;
    check(blitzdb_read_view_open(db, NULL, &view), "open a view");
    const uint64_t before = read_still_row(blitzdb_read_view_handle(view, 0), row);
    set_many(db, row, number);
    expect(read_still_row(blitzdb_read_view_handle(view, 0), row) == before, "a view does not change");
    blitzdb_read_view_close(view);
}

static void work(void *argument) {
    struct worker *worker = argument;
    for (unsigned i = 0; i < OPERATIONS; i++) {
        const unsigned row = (unsigned)rng_below(&worker->rng, ROWS);
        const uint64_t kind = rng_below(&worker->rng, 200);
        const uint64_t number = rng_next(&worker->rng) << 1 | (rng_below(&worker->rng, 10) == 0);
        if (kind == 0)
            check(blitzdb_swap_keyspaces(worker->db, 0, 1), "swap keyspaces");
        else if (kind == 1)
            write_under_view(worker->db, row, number);
        else if (kind < 20)
            read_in_transaction(worker->db, row);
        else if (kind < 60)
            (void)read_key(worker->db, &keys[row][kind % COLUMNS]);
        else
            (kind % 2 == 0 ? set_by_batch : set_many)(worker->db, row, number);
    }
}

static blitzdb *open_database(const struct tmpdir *dir) {
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    blitzdb *db;
    options.shard_count = 4;
    options.durability = BLITZDB_DURABILITY_NONE;
    check(blitzdb_open(dir->path, &options, &db), "open");
    return db;
}

static void fill(blitzdb *db) {
    for (unsigned row = 0; row < ROWS; row++) {
        for (unsigned i = 0; i < COLUMNS; i++) {
            names[row][i] = row * COLUMNS + i;
            keys[row][i] = (blitzdb_key){&names[row][i], sizeof **names, 0};
        }
        set_many(db, row, 0);
    }
}

int main(void) {
    struct tmpdir dir;
    struct worker workers[THREADS];
    uint64_t numbers[ROWS];
    tmpdir_create(&dir);
    blitzdb *db = open_database(&dir);
    fill(db);
    check(blitzdb_swap_keyspaces(db, 0, 1), "swap keyspaces");
    fill(db);
    for (unsigned i = 0; i < THREADS; i++) {
        workers[i] = (struct worker){.db = db, .rng = {i}};
        check(bzd_thread_start(&workers[i].thread, work, &workers[i]), "start a thread");
    }
    for (unsigned i = 0; i < THREADS; i++)
        bzd_thread_join(&workers[i].thread);
    for (unsigned row = 0; row < ROWS; row++)
        numbers[row] = read_still_row(db, row);
    check(blitzdb_close(db), "close");
    db = open_database(&dir);
    for (unsigned row = 0; row < ROWS; row++)
        expect(read_still_row(db, row) == numbers[row], "the WAL replays to the same state");
    check(blitzdb_close(db), "close");
    tmpdir_remove(&dir);
    return 0;
}
