/* Threads move amounts between accounts, rename accounts and compete for unique tickets. Meanwhile they run
 * queries, build and drop indexes, swap keyspaces and write snapshots. Every result must show one point in
 * time: each account appears once, the sum is unchanged, and no ticket has two holders. Half of the rounds
 * evict. index_stress_texts.h adds ranked text and JSON.
 *
 * Arguments: rounds (default 2), seed.
 */
#include <inttypes.h>
#include <string.h>

#include <blitzdb/query.h>

#include "index_stress_texts.h"
#include "shared_database.h"
#include "tmpdir.h"

#define OK(call) check(call, #call)

enum { ACCOUNTS = 150, TICKETS = 6, OPERATIONS = 1200 };

static const blitzdb_field amount = {"n", BLITZDB_FIELD_NUMBER, BLITZDB_NUMBER_SIGNED, .size = 8};

/**
 * Each index is named after the prefix of its keys: accounts and tickets, each as structs and as hashes, and
 * litter.
 */
enum { STRUCTS = 's', HASHES = 'h', STRUCT_TICKETS = 'S', HASH_TICKETS = 'H', LITTER = 'l' };

static blitzdb *space(unsigned number) {
    blitzdb *handle;
    OK(blitzdb_keyspace(db, number, &handle));
    return handle;
}

static void allow(blitzdb_status status, blitzdb_status other, const char *what) {
    check(status == other || status == BLITZDB_MEMORY_LIMIT ? BLITZDB_OK : status, what);
}

static blitzdb_status declare(blitzdb *handle, const char *name, uint32_t flags) {
    blitzdb_field field = amount;
    bool has_hashes = *name == HASHES || *name == HASH_TICKETS;
    field.flags = *name == STRUCT_TICKETS || *name == HASH_TICKETS ? BLITZDB_FIELD_UNIQUE : 0;
    const blitzdb_index index = {sizeof index,
                                 name,
                                 has_hashes ? BLITZDB_TYPE_HASH : BLITZDB_TYPE_STRING,
                                 BLITZDB_INDEX_REPLACE | (field.flags ? 0 : flags),
                                 &(blitzdb_bytes){name, 1},
                                 1,
                                 &field,
                                 .field_count = 1};
    return blitzdb_index_create(handle, &index, NULL);
}

static blitzdb_status add(blitzdb *handle, const uint8_t key[2], int64_t delta) {
    int64_t held = 0;
    if (*key == HASHES)
        return blitzdb_hash_increment(handle, key, 2, "n", 1, delta, NULL);
    allow(blitzdb_get(handle, key, 2, &held, sizeof held, NULL), BLITZDB_NOT_FOUND, "get");
    held += delta;
    return blitzdb_set(handle, key, 2, &held, sizeof held);
}

static void move_in_batch(const blitzdb_key keys[2], int64_t delta) {
    blitzdb_batch *batch;
    blitzdb *handle;
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &handle));
    OK(add(handle, keys[0].data, delta));
    OK(add(handle, keys[1].data, -delta));
    allow(blitzdb_batch_commit(batch, 0, NULL), BLITZDB_OK, "commit");
    blitzdb_batch_destroy(batch);
}

static void move_in_transaction(const blitzdb_key keys[2], int64_t delta) {
    blitzdb_txn *txn;
    OK(blitzdb_txn_begin(db, keys, 2, &txn));
    for (size_t i = 0; i < 2; i++, delta = -delta) {
        const void *value;
        size_t size;
        int64_t held;
        OK(blitzdb_txn_get(txn, i, &value, &size, NULL));
        memcpy(&held, value, sizeof held);
        OK(blitzdb_txn_set(txn, i, &(int64_t){held + delta}, size, 0));
    }
    allow(blitzdb_txn_commit(txn, 0), BLITZDB_OK, "commit");
}

/** An optimistic transaction pauses or rolls back half-way. */
static void move_in_section(struct rng *rng, const blitzdb_key keys[2], int64_t delta) {
    const blitzdb_section_options options = {sizeof options, keys, 2, .kind = BLITZDB_SECTION_WRITES};
    uint64_t way = rng_below(rng, 4);
    blitzdb_section *section;
    blitzdb *handle;
    OK((way == 0 ? blitzdb_section_begin : blitzdb_section_begin_optimistic)(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &handle));
    blitzdb_section_lift_limit(section);
    OK(add(handle, keys[0].data, delta));
    if (way == 1)
        OK(blitzdb_section_pause(section));
    if (rng_below(rng, 8) == 0)
        (void)sched_yield();
    if (way == 2 || blitzdb_section_add_keys(section, keys, 2) != BLITZDB_OK) {
        OK(blitzdb_section_rollback(section));
        return;
    }
    OK(add(handle, keys[1].data, -delta));
    allow(blitzdb_section_end(section, 0), BLITZDB_CONDITION_FAILED, "end");
}

static void move_amount(struct rng *rng) {
    uint8_t kind = rng_below(rng, 2) ? STRUCTS : HASHES;
    uint8_t from[] = {kind, (uint8_t)rng_below(rng, ACCOUNTS - 1)},
            to[] = {kind, (uint8_t)rng_below(rng, ACCOUNTS - 1)};
    const blitzdb_key keys[] = {{from, 2, 0}, {to, 2, 0}};
    int64_t delta = (int64_t)rng_below(rng, 100);
    if (rng_below(rng, 2))
        move_in_section(rng, keys, delta);
    else
        (kind == HASHES ? move_in_batch : move_in_transaction)(keys, delta);
}

/** The last account of each kind moves between two keys, and is overwritten in place. */
static void rename_account(struct rng *rng) {
    uint8_t kind = rng_below(rng, 2) ? STRUCTS : HASHES, side = (uint8_t)rng_below(rng, 2);
    uint8_t from[] = {kind, (uint8_t)(ACCOUNTS - side)}, to[] = {kind, (uint8_t)(ACCOUNTS - 1 + side)};
    const blitzdb_set_options present = {sizeof present, .condition = BLITZDB_IF_PRESENT};
    allow(blitzdb_copy(db, &(blitzdb_key){from, 2, 0}, &(blitzdb_key){to, 2, 0}, BLITZDB_COPY_MOVE),
          BLITZDB_NOT_FOUND, "rename");
    if (kind == STRUCTS)
        allow(blitzdb_set_with(db, to, 2, &(int64_t){0}, 8, &present), BLITZDB_CONDITION_FAILED, "set");
    else
        allow(add(db, (uint8_t[]){HASHES, side}, 0), BLITZDB_OK, "add nothing");
}

static void set_ticket(struct rng *rng, blitzdb *handle, const uint8_t key[2]) {
    int64_t ticket = (int64_t)rng_below(rng, TICKETS);
    blitzdb_status status;
    if (rng_below(rng, 3) == 0)
        status = rng_below(rng, 3) == 0   ? blitzdb_del(handle, key, 2)
                 : rng_below(rng, 3) == 0 ? blitzdb_persist(handle, key, 2)
                                          : blitzdb_expire(handle, key, 2, 200);
    else if (*key == HASH_TICKETS)
        status = blitzdb_hash_set(handle, key, 2, "n", 1, &"0123456789"[ticket], 1);
    else
        status = blitzdb_set(handle, key, 2, &ticket, sizeof ticket);
    allow(operation_is_answer(status) ? BLITZDB_OK : status, BLITZDB_DUPLICATE, "a ticket");
}

static void yield(void *unused) {
    (void)unused;
    (void)sched_yield();
}

/** Lets other threads run between the check of a ticket and its publication. */
static void take_slowly(struct rng *rng, const uint8_t key[2]) {
    blitzdb_watch *watch;
    OK(blitzdb_watch_create(db, key, 2, &watch));
    OK(blitzdb_watch_notify(watch, yield, NULL));
    set_ticket(rng, db, key);
    blitzdb_watch_destroy(watch);
}

/** A ticket that a section releases is not free until the section has committed. */
static void compete(struct rng *rng) {
    uint8_t key[2] = {rng_below(rng, 2) ? STRUCT_TICKETS : HASH_TICKETS};
    const blitzdb_section_options options = {sizeof options, &(blitzdb_key){key, 2, 0}, 1,
                                             .kind = BLITZDB_SECTION_WRITES};
    blitzdb_section *section;
    blitzdb *handle;
    key[1] = (uint8_t)rng_below(rng, 2 * TICKETS);
    take_slowly(rng, key);
    if (rng_below(rng, 8) != 0)
        return;
    OK(blitzdb_section_begin_optimistic(db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &handle));
    set_ticket(rng, handle, key);
    if (rng_below(rng, 2))
        OK(blitzdb_section_pause(section));
    (void)sched_yield();
    allow(rng_below(rng, 2) ? blitzdb_section_rollback(section) : blitzdb_section_end(section, 0),
          BLITZDB_CONDITION_FAILED, "end");
}

/** Writes filler keys to keyspaces 1 and 2, where they expire or are evicted, flushed and swapped. */
static void litter(struct rng *rng) {
    const blitzdb_set_options options = {sizeof options, .ttl_ms = 1 + (int64_t)rng_below(rng, 20000)};
    const int64_t value[200] = {(int64_t)rng_below(rng, 1000)};
    const uint8_t key[] = {LITTER, (uint8_t)rng_next(rng)};
    blitzdb *handle = space(1 + (unsigned)rng_below(rng, 2));
    allow(blitzdb_set_with(handle, key, 2, value, sizeof value, &options), BLITZDB_OK, "litter");
    if (rng_below(rng, 50) == 0)
        OK(rng_below(rng, 4) ? blitzdb_swap_keyspaces(db, 1, 2) : blitzdb_flush_keyspace(handle));
}

struct tally {
    bool was_seen[256];
    unsigned count, ties, yield_at;
    double sum, last;
};

static int count_row(void *user, const blitzdb_row *row) {
    struct tally *tally = user;
    if (tally->count == tally->yield_at)
        (void)sched_yield();
    if (row->columns->bytes.size > 0)
        expect(*(const char *)row->columns->bytes.data != 0, "the text of a number stays");
    bool *was_seen = &tally->was_seen[((const uint8_t *)row->key.data)[1]];
    double held = row->columns->real;
    expect(!*was_seen && held >= tally->last, "each key comes once, and in order");
    if (row->column_count > 1)
        expect(memcmp(row->columns[1].bytes.data, &row->columns->integer, 8) == 0, "a value stays as it was");
    *was_seen = true;
    tally->ties += held == tally->last;
    tally->sum += tally->last = held;
    tally->count++;
    return 0;
}

static int take_sums(void *user, const blitzdb_row *row) {
    *(struct tally *)user =
        (struct tally){.count = (unsigned)row->columns->integer, .sum = row->columns[1].real};
    return 0;
}

/** Indexes with a two-letter name are created and dropped. The others are only replaced. */
static const char *const names[] = {"s", "h", "S", "H", "l", "s2", "h2", "S2"};

static blitzdb *space_for(struct rng *rng, const char *name) {
    return *name == LITTER ? space(1 + (unsigned)rng_below(rng, 2)) : db;
}

static void audit_index(struct rng *rng, const char *name) {
    static const blitzdb_column rows[] = {{"n", .order = 1}, {.kind = BLITZDB_COLUMN_VALUE}};
    static const blitzdb_column sums[] = {{.kind = BLITZDB_COLUMN_COUNT}, {"n", BLITZDB_COLUMN_SUM, 0}};
    bool has_accounts = *name == STRUCTS || *name == HASHES, adds_up = has_accounts && rng_below(rng, 2);
    const blitzdb_query query = {sizeof query, name, NULL, adds_up ? sums : rows,
                                 .column_count =
                                     adds_up || (*name != HASHES && *name != HASH_TICKETS) ? 2 : 1};
    struct tally tally = {.last = -1e300, .yield_at = (unsigned)rng_below(rng, 4 * ACCOUNTS)};
    blitzdb_status status =
        blitzdb_query_execute(space_for(rng, name), &query, adds_up ? take_sums : count_row, &tally);
    if (status == BLITZDB_NOT_FOUND && name[1] != 0)
        return;
    check(status, "ask");
    if (has_accounts)
        expect(tally.count == ACCOUNTS && tally.sum == 0, "all accounts are there, with their sum");
    else
        expect(*name == LITTER || tally.ties == 0, "a ticket has one holder");
}

static void audit(struct rng *rng) {
    audit_index(rng, names[rng_below(rng, 8)]);
}

static void look(void *unused, const blitzdb_index_info *info) {
    (void)unused;
    expect(info->percent <= 100 && info->keys <= 256 && strchr("nt", *info->index->fields->name) != NULL,
           "a description");
}

static void administer(struct rng *rng) {
    const char *name = names[rng_below(rng, 8)];
    blitzdb *handle = space_for(rng, name);
    uint64_t lot = rng_below(rng, 32);
    if (lot == 0)
        allow(blitzdb_snapshot(db, NULL), BLITZDB_BUSY, "snapshot");
    else if (lot < 8)
        allow(declare(handle, name, lot % 2 ? BLITZDB_INDEX_BACKGROUND : 0), BLITZDB_OK, "declare");
    else if (lot < 12 && name[1] != 0)
        allow(blitzdb_index_drop(handle, name), BLITZDB_NOT_FOUND, "drop");
    else if (lot >= 30)
        allow(declare_notes(random_notes(rng), lot % 2 ? BLITZDB_INDEX_BACKGROUND : 0), BLITZDB_OK,
              "declare");
    else
        OK(lot % 2 ? blitzdb_pump(db, NULL) : blitzdb_index_describe(handle, NULL, look, NULL));
}

static void *race(void *rng) {
    for (unsigned i = 0; i < OPERATIONS / 2; i++) {
        take_slowly(rng, (uint8_t[]){STRUCT_TICKETS, (uint8_t)rng_below(rng, 2 * TICKETS)});
        audit_index(rng, "S");
        pass_time();
    }
    return NULL;
}

static void *work(void *rng) {
    static void (*const acts[])(struct rng *) = {move_amount, move_amount, rename_account, compete,
                                                 compete,     litter,      audit,          audit,
                                                 administer,  pass_token,  pass_token,     audit_notes};
    for (unsigned i = 0; i < OPERATIONS; i++) {
        acts[rng_below(rng, sizeof acts / sizeof *acts)](rng);
        pass_time();
    }
    return NULL;
}

/** Spreads out the pages of the hashes, so that maintenance compacts them while queries run. */
static void leave_gaps(void) {
    enum { BETWEEN = 40 };
    static const char padding[1000];
    for (uint32_t i = 0; i < BETWEEN * ACCOUNTS; i++) {
        const uint8_t key[] = {(uint8_t)(HASHES + i % BETWEEN), (uint8_t)(i / BETWEEN)};
        OK(blitzdb_hash_set(space(*key == HASHES ? 0 : 3), key, 2, "padding", 7, padding, sizeof padding));
        OK(blitzdb_hash_set(space(*key == HASHES ? 0 : 3), key, 2, "n", 1, "0", 1));
    }
    OK(blitzdb_flush_keyspace(space(3)));
}

static void furnish(void) {
    leave_gaps();
    for (unsigned i = 0; i < ACCOUNTS; i++)
        OK(add(db, (uint8_t[]){STRUCTS, (uint8_t)i}, 0));
    for (unsigned i = 0; *names[i] != LITTER; i++)
        OK(declare(db, names[i], 0));
    OK(declare(space(1), "l", 0));
    OK(declare(space(2), "l", 0));
}

int main(int argc, char **argv) {
    uint64_t rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 2;
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX];
    printf("seed %" PRIu64 "\n", seeds.state);
    tmpdir_create(&dir);
    tmpdir_join(&dir, "db", path, sizeof path);
    stemmer = strip_plural;
    open_database(path, 0);
    furnish();
    furnish_notes(&seeds);
    for (uint64_t round = 0; round < rounds; round++) {
        OK(blitzdb_set_memory_limit(db, round % 2 * 400000, BLITZDB_EVICTION_VOLATILE_RANDOM));
        run_writers(&seeds, work);
        run_writers(&seeds, race);
        reopen_and_compare(path, 0);
    }
    OK(blitzdb_close(db));
    tmpdir_remove(&dir);
    return 0;
}
