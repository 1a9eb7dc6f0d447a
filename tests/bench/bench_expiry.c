/**
 * @file
 * @brief Compares a SET with an expiry with a plain SET, in process, over keys that exist.
 *
 * Usage: bench_expiry [KEYS [CALLS]]
 *
 * The kinds of writes alternate in several rounds, and the program prints the median CPU time of each. A
 * write with an expiry has to read the clock, so a plain SET followed by that reading is its floor.
 */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <blitzdb/blitzdb.h>

enum { ROUNDS = 7, VALUE_MAX = 1024, HOUR_MS = 3600 * 1000 };
enum kind { PLAIN, PLAIN_AND_CLOCK, EXPIRING, KINDS };

struct workload {
    const char *name;
    size_t value_size;
    unsigned size_mask; /**< A random number below this power of two, less one, is added to the size. */
    bool has_limit;
};

static void check(blitzdb_status status) {
    if (status == BLITZDB_OK)
        return;
    fprintf(stderr, "bench_expiry: a call has failed with status %d\n", (int)status);
    exit(1);
}

static double cpu_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e9 + (double)now.tv_nsec;
}

static inline void write_key(blitzdb *db, enum kind kind, uint64_t number, size_t value_size) {
    static const char value[VALUE_MAX];
    static const blitzdb_set_options options = {.struct_size = sizeof options, .ttl_ms = HOUR_MS};
    const uint64_t key[2] = {number, 0};
    check(kind == EXPIRING ? blitzdb_set_with(db, key, sizeof key, value, value_size, &options)
                           : blitzdb_set(db, key, sizeof key, value, value_size));
}

/** Returns the CPU time of one write to a random key. */
static double measure(blitzdb *db, enum kind kind, const struct workload *workload, uint64_t keys,
                      uint64_t calls) {
    static uint64_t seed = 1;
    const blitzdb_env *env = blitzdb_env_default();
    uint64_t random = seed;
    const double start_ns = cpu_ns();
    for (uint64_t i = 0; i < calls; i++) {
        random = random * UINT64_C(6364136223846793005) + 1;
        write_key(db, kind, (random >> 32) * keys >> 32,
                  workload->value_size + (random >> 24 & workload->size_mask));
        if (kind == PLAIN_AND_CLOCK)
            (void)env->now_ms(env->user);
    }
    seed = random;
    return (cpu_ns() - start_ns) / (double)calls;
}

static blitzdb *fill(enum kind kind, const struct workload *workload, uint64_t keys) {
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    blitzdb *db;
    if (workload->has_limit) {
        options.memory_limit_bytes = UINT64_C(1) << 40;
        options.eviction = BLITZDB_EVICTION_ALLKEYS_LRU;
    }
    check(blitzdb_open(NULL, &options, &db));
    for (uint64_t number = 0; number < keys; number++)
        write_key(db, kind, number, workload->value_size);
    return db;
}

static int compare(const void *left, const void *right) {
    return (*(const double *)left > *(const double *)right) -
           (*(const double *)left < *(const double *)right);
}

static void run(const struct workload *workload, uint64_t keys, uint64_t calls) {
    blitzdb *plain = fill(PLAIN, workload, keys), *expiring = fill(EXPIRING, workload, keys);
    double ns[KINDS][ROUNDS];
    for (unsigned round = 0; round < ROUNDS; round++)
        for (enum kind kind = PLAIN; kind < KINDS; kind++)
            ns[kind][round] = measure(kind == EXPIRING ? expiring : plain, kind, workload, keys, calls);
    printf("%-34s", workload->name);
    for (enum kind kind = PLAIN; kind < KINDS; kind++) {
        qsort(ns[kind], ROUNDS, sizeof **ns, compare);
        printf(" %12.1f", ns[kind][ROUNDS / 2]);
    }
    printf(" %6.2f\n", ns[EXPIRING][ROUNDS / 2] / ns[PLAIN][ROUNDS / 2]);
    check(blitzdb_close(plain));
    check(blitzdb_close(expiring));
}

int main(int argc, char **argv) {
    static const struct workload workloads[] = {
        {"32 bytes", 32, 0, false},
        {"32 to 95 bytes", 32, 63, false},
        {"300 bytes", 300, 0, false},
        {"32 bytes, with a memory limit", 32, 0, true},
    };
    const uint64_t keys = argc > 1 ? strtoull(argv[1], NULL, 10) : 1000000;
    const uint64_t calls = argc > 2 ? strtoull(argv[2], NULL, 10) : 1000000;
    if (argc > 3 || keys == 0 || keys > UINT32_MAX || calls == 0) {
        fprintf(stderr, "usage: bench_expiry [KEYS [CALLS]]\n");
        return 2;
    }
    printf("%-34s %12s %12s %12s %6s\n", "ns for each call", "SET", "SET + clock", "with expiry", "ratio");
    for (size_t i = 0; i < sizeof workloads / sizeof *workloads; i++)
        run(&workloads[i], keys, calls);
    return 0;
}
