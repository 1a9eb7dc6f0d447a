/* Compares the index of deadlines with a plain list of keys, while the table grows and shrinks. */
#include <criterion/criterion.h>

#include "mem_env.h"
#include "rng.h"
#include "store/deadlines.h"

enum { KEYS = 300, STEPS = 20000, BUCKETS_MAX = 200 };

static struct mem_env *memory;
static const blitzdb_env *env;
static struct bzd_deadlines deadlines;
static uint32_t hashes[KEYS];
static int64_t due_ms[KEYS];

static void set_up(void) {
    memory = mem_env_create(1);
    env = mem_env_table(memory);
    bzd_deadlines_init(&deadlines);
}

static void tear_down(void) {
    bzd_deadlines_deinit(&deadlines, env);
    cr_assert_eq(mem_env_live_memory(memory), 0);
    mem_env_destroy(memory);
}

TestSuite(deadlines, .init = set_up, .fini = tear_down);

static int64_t time_of(uint32_t range) {
    return deadlines.nodes[deadlines.range_count + range];
}

static void visit(uint32_t range) {
    int64_t earliest_ms = BZD_NEVER;
    for (size_t key = 0; key < KEYS; key++)
        if (bzd_deadlines_range_of(&deadlines, hashes[key]) == range && due_ms[key] < earliest_ms)
            earliest_ms = due_ms[key];
    bzd_deadlines_set(&deadlines, range, earliest_ms);
}

static void assert_searches(uint32_t from, int64_t until_ms) {
    uint32_t first = from;
    while (first < deadlines.range_count && time_of(first) > until_ms)
        first++;
    cr_assert_eq(bzd_deadlines_find(&deadlines, from, until_ms), first);
    int64_t earliest_ms = BZD_NEVER;
    for (uint32_t range = 0; range < deadlines.range_count; range++)
        earliest_ms = time_of(range) < earliest_ms ? time_of(range) : earliest_ms;
    cr_assert_eq(time_of(bzd_deadlines_find_earliest(&deadlines)), earliest_ms);
}

/* No range ever has a later time than one of its keys, whichever allocations are refused. */
Test(deadlines, random_use) {
    struct rng rng = {rng_seed(NULL)};
    uint32_t bucket_count = 1;
    fprintf(stderr, "deadlines: TEST_SEED=%llu\n", (unsigned long long)rng.state);
    for (size_t key = 0; key < KEYS; key++) {
        hashes[key] = (uint32_t)rng_next(&rng);
        due_ms[key] = BZD_NEVER;
    }
    for (int step = 0; step < STEPS; step++) {
        uint64_t key = rng_below(&rng, KEYS), choice = rng_below(&rng, 20);
        mem_env_disarm(memory);
        if (rng_below(&rng, 4) == 0)
            mem_env_fail(memory, &(struct mem_env_fault){.call = MEM_CALL_ALLOC, .nth = 1});
        if (choice == 0) {
            bucket_count = 1 + (uint32_t)rng_below(&rng, BUCKETS_MAX);
            bzd_deadlines_fit(&deadlines, env, bucket_count);
        } else if (choice < 4) {
            due_ms[key] = 1 + (int64_t)rng_below(&rng, 1000);
            bzd_deadlines_add(&deadlines, env, bucket_count, hashes[key], due_ms[key]);
        } else {
            due_ms[key] = BZD_NEVER;
            visit((uint32_t)rng_below(&rng, deadlines.range_count));
        }

        bool is_covered = deadlines.range_count <= bucket_count;
        for (size_t i = 0; i < KEYS; i++)
            is_covered &= time_of(bzd_deadlines_range_of(&deadlines, hashes[i])) <= due_ms[i];
        cr_assert(is_covered, "step %d", step);
        assert_searches((uint32_t)rng_below(&rng, deadlines.range_count), (int64_t)rng_below(&rng, 1000));
    }
}

/* After the index has grown, exactly the ranges that inherited a deadline are handed out, each once. */
Test(deadlines, inherited_times_are_checked) {
    uint32_t range;
    bzd_deadlines_add(&deadlines, env, 4, 6, 1000);
    cr_assert_not(bzd_deadlines_take_unchecked(&deadlines, &range));

    bzd_deadlines_fit(&deadlines, env, 16);

    for (uint32_t expected = 2; expected < 16; expected += 4)
        cr_assert(bzd_deadlines_take_unchecked(&deadlines, &range) && range == expected);
    cr_assert_not(bzd_deadlines_take_unchecked(&deadlines, &range));
}

/* An empty index keeps its memory for a key that comes and goes, until enough deadlines have used it. */
Test(deadlines, memory_is_freed_when_it_has_paid_off) {
    for (int round = 1; round <= 1024 / 8; round++) {
        bzd_deadlines_add(&deadlines, env, 1024, 7, 1000);
        bzd_deadlines_set(&deadlines, 7, BZD_NEVER);
        bzd_deadlines_fit(&deadlines, env, 1024);

        cr_assert_eq(bzd_deadlines_bytes(&deadlines) == 0, round == 1024 / 8);
    }
}
