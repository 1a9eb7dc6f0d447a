/*
 * Threads move amounts between a few accounts and rename them, while they scan the accounts with their
 * values. The range is so short that a scan locks only some shards. Every scan must see all accounts and the
 * whole sum. Argument: seed.
 */
#include <sched.h>
#include <stdbool.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "expect.h"
#include "os/lock.h"
#include "rng.h"

enum { WORKERS = 4, ACCOUNTS_EACH = 2, ACCOUNTS = WORKERS * ACCOUNTS_EACH, ROUNDS = 6000 };

static blitzdb *db;

/** A key. A rename changes `suffix`, which moves the account to another shard. */
struct name {
    uint8_t account, suffix;
};

struct worker {
    struct rng rng;
    struct name names[ACCOUNTS_EACH];
    int64_t balance; /**< The first account has this amount, and the second has its negative. */
    struct bzd_thread thread;
};

/**
 * Rewrites the first `count` accounts of a worker atomically, and sometimes pauses in between. If that is
 * only one account, it is only renamed, and no key that a scan can find is locked while it is missing.
 */
static void rewrite(struct worker *worker, size_t count) {
    const struct name old[] = {worker->names[0], worker->names[1]}, *names = worker->names;
    if (count == 1 || rng_below(&worker->rng, 4) == 0)
        worker->names[rng_below(&worker->rng, count)].suffix++;
    const blitzdb_key keys[] = {{&old[0], sizeof *old, 0},
                                {&names[0], sizeof *old, 0},
                                {&old[1], sizeof *old, 0},
                                {&names[1], sizeof *old, 0}};
    const blitzdb_section_options options = {
        .struct_size = sizeof options, .keys = keys, .key_count = 2 * count};
    blitzdb_section *section = NULL;
    blitzdb *handle = NULL;
    worker->balance += count == ACCOUNTS_EACH;
    check(blitzdb_section_begin(db, &options, &section), "begin");
    check(blitzdb_section_handle(section, 0, &handle), "handle");
    for (size_t i = 0; i < count; i++) {
        const int64_t amount = i == 0 ? worker->balance : -worker->balance;
        if (old[i].suffix != names[i].suffix)
            check(blitzdb_del(handle, &old[i], sizeof *old), "delete");
        if (rng_below(&worker->rng, 16) == 0)
            sched_yield();
        check(blitzdb_set(handle, &names[i], sizeof *names, &amount, sizeof amount), "set");
    }
    check(blitzdb_section_end(section, 0), "end");
}

static void add_amount(void *sum, const blitzdb_scan_entry *entry) {
    int64_t amount;
    expect(entry->value_size == sizeof amount, "an account holds an amount");
    memcpy(&amount, entry->value, sizeof amount);
    *(int64_t *)sum += amount;
}

static void audit(size_t limit) {
    const blitzdb_key_range range = {
        .struct_size = sizeof range, .flags = BLITZDB_KEYS_WITH_VALUES, .limit = limit};
    int64_t sum = 0;
    size_t count = 0;
    check(blitzdb_order_scan(db, &range, add_amount, &sum, &count), "scan");
    expect(count == ACCOUNTS, "every account is seen once");
    expect(sum == 0, "no transfer is seen in part");
}

static void work(void *user) {
    struct worker *worker = user;
    for (unsigned round = 0; round < ROUNDS; round++) {
        rewrite(worker, 1 + rng_below(&worker->rng, ACCOUNTS_EACH));
        audit(round % 2 == 0 ? ACCOUNTS : 0);
    }
}

int main(int argc, char **argv) {
    static struct worker workers[WORKERS];
    const blitzdb_options options = {.struct_size = sizeof options, .shard_count = 128};
    const uint64_t seed = rng_seed(argc > 1 ? argv[1] : NULL);
    printf("seed %llu\n", (unsigned long long)seed);
    check(blitzdb_open(NULL, &options, &db), "open");
    check(blitzdb_order_set(db, BLITZDB_ORDER_ON), "switch on");
    for (unsigned i = 0; i < ACCOUNTS; i++) {
        struct name *name = &workers[i / ACCOUNTS_EACH].names[i % ACCOUNTS_EACH];
        name->account = (uint8_t)i;
        check(blitzdb_set(db, name, sizeof *name, &(int64_t){0}, sizeof(int64_t)), "set");
    }
    for (unsigned i = 0; i < WORKERS; i++) {
        workers[i].rng.state = seed + i;
        check(bzd_thread_start(&workers[i].thread, work, &workers[i]), "start a thread");
    }
    for (unsigned i = 0; i < WORKERS; i++)
        bzd_thread_join(&workers[i].thread);
    check(blitzdb_close(db), "close");
    return 0;
}
