/* Threads rename their keys atomically, while they switch the key order on and off, swap keyspaces and read.
 * Every call must see each token once. Argument: seed.
 */
#include <sched.h>
#include <stdbool.h>
#include <string.h>

#include <blitzdb/blitzdb.h>

#include "expect.h"
#include "os/lock.h"
#include "rng.h"

enum { WORKERS = 4, TOKENS = 100, ROUNDS = 2000 };

static blitzdb *db;

struct name {
    uint8_t place, worker, token;
};

struct worker {
    struct rng rng;
    struct name names[TOKENS];
    struct bzd_thread thread;
};

static void rename_token(struct worker *worker) {
    struct name *name = &worker->names[rng_below(&worker->rng, TOKENS)], old = *name;
    const blitzdb_key keys[] = {
        {&old, sizeof old, 0}, {name, sizeof old, 0}, {&old, sizeof old, 1}, {name, sizeof old, 1}};
    const blitzdb_section_options options = {.struct_size = sizeof options, .keys = keys, .key_count = 4};
    blitzdb_section *section = NULL;
    blitzdb *handle = NULL;
    name->place = (uint8_t)rng_next(&worker->rng);
    check(blitzdb_section_begin(db, &options, &section), "begin");
    for (unsigned keyspace = 0; keyspace < 2; keyspace++) {
        check(blitzdb_section_handle(section, keyspace, &handle), "handle");
        check(blitzdb_del(handle, &old, sizeof old), "delete");
        if (name->place < 8)
            sched_yield();
        check(blitzdb_set(handle, name, sizeof old, name, sizeof old), "set");
    }
    check(blitzdb_section_end(section, 0), "end");
}

struct sight {
    uint8_t seen[WORKERS][TOKENS];
    struct name last;
};

static void see(void *user, const blitzdb_scan_entry *entry) {
    struct sight *sight = user;
    const struct name *name = entry->key;
    expect(memcmp(&sight->last, name, sizeof *name) <= 0, "keys come in order");
    expect(memcmp(entry->value, name, entry->value_size) == 0, "with their values");
    expect(sight->seen[name->worker][name->token]++ == 0, "no token is seen twice");
    sight->last = *name;
}

static void read_tokens(uint32_t flags) {
    const blitzdb_key_range range = {.struct_size = sizeof range, .flags = flags};
    struct sight sight = {0};
    size_t count = 0;
    blitzdb_status status = blitzdb_order_scan(db, &range, see, &sight, &count);
    if (status == BLITZDB_UNSUPPORTED)
        check(blitzdb_order_set(db, BLITZDB_ORDER_BACKGROUND), "switch on");
    else
        expect(status == BLITZDB_OK && count == (size_t)WORKERS * TOKENS, "every token is seen");
}

static void work(void *user) {
    struct worker *worker = user;
    for (unsigned round = 0; round < ROUNDS; round++) {
        uint64_t kind = rng_below(&worker->rng, 200);
        rename_token(worker);
        if (kind == 0)
            check(blitzdb_order_set(db, BLITZDB_ORDER_OFF), "switch off");
        else if (kind == 1)
            check(blitzdb_swap_keyspaces(db, 0, 1), "exchange");
        else if (kind < 100)
            read_tokens(kind < 10 ? BLITZDB_KEYS_WITH_VALUES : 0);
    }
}

int main(int argc, char **argv) {
    static struct worker workers[WORKERS];
    blitzdb_options options = {
        .struct_size = sizeof options, .shard_count = 32, .background = BLITZDB_BACKGROUND_THREAD};
    blitzdb *other = NULL;
    uint64_t seed = rng_seed(argc > 1 ? argv[1] : NULL);
    printf("seed %llu\n", (unsigned long long)seed);
    check(blitzdb_open(NULL, &options, &db), "open");
    check(blitzdb_keyspace(db, 1, &other), "keyspace");
    for (unsigned i = 0; i < WORKERS * TOKENS; i++) {
        const struct name name = {0, (uint8_t)(i / TOKENS), (uint8_t)(i % TOKENS)};
        workers[name.worker].names[name.token] = name;
        check(blitzdb_set(db, &name, sizeof name, &name, sizeof name), "set");
        check(blitzdb_set(other, &name, sizeof name, &name, sizeof name), "set");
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
