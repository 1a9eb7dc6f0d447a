/* Optimistic transactions add each other's keys, pause, conflict and roll back. Ordinary sections, snapshots,
 * flushes, swaps of keyspaces and eviction run at the same time.
 *
 * An account is a string, a field, a list, a stream, or the pending entries of a stream. A payment adds one
 * to an account on the left and to one on the right, so every reader must find both sides equal to the number
 * of committed payments. Sections also make random steps on keys that any thread may change or evict. The
 * database must have the same contents after it is reopened.
 *
 * Arguments: rounds (default 4), seed.
 */
#include <inttypes.h>
#include <sched.h>

#include "shared_database.h"
#include "tmpdir.h"

enum { STRING, FIELD, LIST, STREAM, PENDING, KINDS };
enum { TURNS = 120, BANK = 7, LIMIT_MARGIN = 100000 };

static bool wipes; /* In this round the bank is also flushed and swapped. */
static _Atomic uint64_t payments, losses;
static const char names[2 * KINDS + 1] = "abcdeABCDE";
static const blitzdb_stream_reader reader = {"g", 1, "a", 1};

/** One try at a section. */
struct attempt {
    struct rng *rng;
    blitzdb_section *section;
    blitzdb *bank;
    bool is_optimistic;
};

static struct attempt begin(struct rng *rng, bool is_optimistic) {
    struct attempt attempt = {rng, .is_optimistic = is_optimistic};
    const blitzdb_section_options options = {sizeof options, .kind = BLITZDB_SECTION_WRITES,
                                             .whole = !attempt.is_optimistic};
    check((attempt.is_optimistic ? blitzdb_section_begin_optimistic
                                 : blitzdb_section_begin)(db, &options, &attempt.section),
          "begin");
    check(blitzdb_section_handle(attempt.section, BANK, &attempt.bank), "handle");
    return attempt;
}

/** Lets others run now and then, with or without the locks. */
static void linger(const struct attempt *attempt) {
    if (attempt->is_optimistic && rng_below(attempt->rng, 3) == 0)
        check(blitzdb_section_pause(attempt->section), "pause");
    if (rng_below(attempt->rng, 4) == 0)
        sched_yield();
}

static bool stands(blitzdb_status status) {
    if (status == BLITZDB_CONDITION_FAILED)
        atomic_fetch_add_explicit(&losses, 1, memory_order_relaxed);
    else
        check(status, "reach or end");
    return status == BLITZDB_OK;
}

static bool reach(const struct attempt *attempt, const blitzdb_key *keys, size_t count) {
    linger(attempt);
    bool is_all = rng_below(attempt->rng, 64) == 0;
    return stands(blitzdb_section_add_keys(attempt->section, is_all ? NULL : keys, is_all ? 0 : count));
}

/** Ends the section, and returns true if it has committed. */
static bool end(const struct attempt *attempt, bool commits) {
    linger(attempt);
    if (commits && rng_below(attempt->rng, 2) == 0)
        commits = stands(blitzdb_section_validate(attempt->section));
    if (!commits) {
        check(blitzdb_section_rollback(attempt->section), "abort");
        return false;
    }
    return stands(blitzdb_section_end(attempt->section, 0));
}

static blitzdb_status add_one(blitzdb *bank, uint64_t account) {
    static const char text[200];
    const char *key = &names[account];
    if (account % KINDS == STRING)
        return blitzdb_increment(bank, key, 1, 1, NULL);
    if (account % KINDS == FIELD)
        return blitzdb_hash_increment(bank, key, 1, "f", 1, 1, NULL);
    if (account % KINDS == LIST)
        return blitzdb_list_push(bank, key, 1, BLITZDB_LIST_TAIL, text, sizeof text);
    const blitzdb_stream_options trimmed = {sizeof trimmed, BLITZDB_STREAM_MAX_LENGTH, .max_length = 30};
    blitzdb_status status =
        blitzdb_stream_add(bank, key, 1, 1, &(blitzdb_element){"0", 1, text, sizeof text, 0, 0},
                           account % KINDS == PENDING ? &trimmed : NULL, NULL);
    if (status != BLITZDB_OK || account % KINDS == STREAM)
        return status;
    status = blitzdb_stream_create_group(bank, key, 1, &(blitzdb_stream_group){"g", .name_size = 1}, 0);
    return operation_is_answer(status) ? blitzdb_stream_deliver(bank, key, 1, &reader, NULL, NULL, NULL, NULL)
                                       : status;
}

static uint64_t balance(blitzdb *bank, unsigned account) {
    const char *key = &names[account];
    char text[OPERATION_TEXT_MAX] = "";
    uint64_t count = 0;
    blitzdb_status status = account % KINDS == STRING ? blitzdb_get(bank, key, 1, text, sizeof text - 1, NULL)
                            : account % KINDS == FIELD
                                ? blitzdb_hash_get(bank, key, 1, "f", 1, text, sizeof text - 1, NULL)
                            : account % KINDS == PENDING
                                ? blitzdb_stream_list_pending(bank, key, 1, &reader, NULL, NULL, NULL, &count)
                                : blitzdb_collection_length(bank, key, 1, BLITZDB_TYPE_NONE, &count);
    check(status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status, "read an account");
    return count + strtoull(text, NULL, 10);
}

static void run(blitzdb *handle, const struct operation *operation) {
    blitzdb_status status = operation_run(handle, operation);
    if (!operation_is_answer(status) && status != BLITZDB_BUSY && status != BLITZDB_MEMORY_LIMIT)
        check(status, "an operation");
}

static bool make_random_step(const struct attempt *attempt) {
    struct operation single;
    do
        single = operation_random(attempt->rng, now_ms(NULL));
    while (single.kind != OPERATION_SINGLE);
    single.durability = BLITZDB_DURABILITY_DEFAULT;
    if (!reach(attempt, (blitzdb_key[]){step_key(single.steps), step_other(single.steps)}, 2))
        return false;
    run(attempt->bank, &single);
    return true;
}

static void pay(struct rng *rng) {
    struct attempt attempt = begin(rng, true);
    uint64_t count = 1 + rng_below(rng, 2), first = rng_below(rng, 2);
    bool goes_on = true;
    for (uint64_t side = first; goes_on && side < first + 2 * count; side++) {
        uint64_t account = side % 2 * KINDS + rng_below(rng, KINDS);
        goes_on = make_random_step(&attempt) && reach(&attempt, &(blitzdb_key){&names[account], 1, BANK}, 1);
        blitzdb_status status = goes_on ? add_one(attempt.bank, account) : BLITZDB_OK;
        check(status == BLITZDB_MEMORY_LIMIT ? BLITZDB_OK : status, "add to an account");
        goes_on = goes_on && status == BLITZDB_OK && rng_below(rng, 12) != 0;
    }
    if (end(&attempt, goes_on))
        atomic_fetch_add_explicit(&payments, count, memory_order_relaxed);
}

/** A section sees one point in time, even if it has a conflict afterwards. Returns the sum of one side. */
static uint64_t audit(struct rng *rng) {
    struct attempt attempt = begin(rng, rng_below(rng, 3) != 0);
    uint64_t sums[2] = {0, 0};
    unsigned account = 0;
    for (; account < 2 * KINDS && reach(&attempt, &(blitzdb_key){&names[account], 1, BANK}, 1); account++)
        sums[account / KINDS] += balance(attempt.bank, account);
    expect(account < 2 * KINDS || sums[0] == sums[1], "both sides are equal");
    (void)end(&attempt, account == 2 * KINDS);
    return sums[0];
}

static void disturb(struct rng *rng) {
    struct operation operation = operation_random(rng, now_ms(NULL));
    uint64_t chance = rng_below(rng, 24);
    if (chance < 2 && wipes) {
        operation.kind = chance == 0 ? OPERATION_FLUSH_KEYSPACE : OPERATION_SWAP_KEYSPACES;
        operation.steps[0].keyspace = BANK;
        operation.steps[1].keyspace = BANK + 1;
    } else if (chance == 2 || (operation.kind == OPERATION_FLUSH_ALL && !wipes)) {
        operation.kind = OPERATION_SNAPSHOT;
    } else if (chance > 14) { /* something to evict */
        operation = operation_sized(operation_single(STEP_SET, (unsigned)rng_below(rng, 3),
                                                     (char[]){'k', (char)('0' + chance - 14), '\0'}, "x"),
                                    LIMIT_MARGIN / 4);
        operation.steps[0].number = 1000000;
    }
    run(db, &operation);
    pass_time();
}

static void *work(void *rng) {
    for (unsigned i = 0; i < TURNS; i++) {
        pay(rng);
        if (i % 2 == 0)
            disturb(rng);
        else if (i % 4 == 1)
            (void)audit(rng);
    }
    return NULL;
}

/** Returns the number of evicted keys. */
static uint64_t run_round(struct rng *seeds, bool evicts) {
    blitzdb_stats_info stats = {.struct_size = sizeof stats};
    payments = audit(seeds);
    check(blitzdb_stats(db, &stats), "stats");
    if (evicts)
        check(blitzdb_set_memory_limit(db, stats.entry_bytes + stats.table_bytes + LIMIT_MARGIN,
                                       BLITZDB_EVICTION_VOLATILE_RANDOM),
              "limit");
    run_writers(seeds, work);
    check(blitzdb_set_memory_limit(db, 0, BLITZDB_EVICTION_NONE), "no limit");
    expect(audit(seeds) == payments || wipes, "what was committed is there, once");
    check(blitzdb_stats(db, &stats), "stats");
    return stats.evicted;
}

int main(int argc, char **argv) {
    uint64_t rounds = argc > 1 ? strtoull(argv[1], NULL, 10) : 4, evicted = 0;
    struct rng seeds = {rng_seed(argc > 2 ? argv[2] : NULL)};
    struct tmpdir dir;
    char path[TMPDIR_PATH_MAX];
    printf("seed %" PRIu64 "\n", seeds.state);
    tmpdir_create(&dir);
    tmpdir_join(&dir, "db", path, sizeof path);
    open_database(path, 0);
    for (uint64_t round = 0; round < rounds; round++) {
        wipes = round % 3 == 2;
        evicted += run_round(&seeds, round % 2 == 0);
        reopen_and_compare(path, 0);
    }
    printf("%" PRIu64 " sections lost, %" PRIu64 " keys evicted\n", atomic_load(&losses), evicted);
    expect(losses > 0 && evicted > 0, "sections have lost, and keys were evicted");
    check(blitzdb_close(db), "close");
    tmpdir_remove(&dir);
    return 0;
}
