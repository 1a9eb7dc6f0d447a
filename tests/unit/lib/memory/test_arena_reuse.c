/* An arena that has had to fault returned pages in again keeps its idle pages for a while. */
#include <criterion/criterion.h>

#include "arena_fixture.h"

enum { MIB = 1024 * 1024, SIZE = 64 * 1024, BLOCKS_PER_MIB = MIB / SIZE, PERIOD_MS = 1000 };

static bzd_ref refs[64 * BLOCKS_PER_MIB];

/** Does what a round of maintenance does. */
static void maintain(void) {
    bzd_arena_allow_reuse(&arena, true);
    while (bzd_arena_trim(&arena))
        continue;
    cr_assert(bzd_arena_is_valid(&arena));
}

static void open_with_maintenance(void) {
    open_arena();
    maintain();
}

TestSuite(arena_reuse, .init = open_with_maintenance, .fini = close_arena);

/** Allocates and frees `mib` MiB, and returns the whole MiB that the arena holds afterwards. */
static uint64_t churn(unsigned mib) {
    for (unsigned i = 0; i < mib * BLOCKS_PER_MIB; i++)
        cr_assert_eq(bzd_arena_alloc(&arena, SIZE, &refs[i]), BLITZDB_OK);
    for (unsigned i = 0; i < mib * BLOCKS_PER_MIB; i++)
        bzd_arena_free(&arena, refs[i], SIZE);
    cr_assert(bzd_arena_is_valid(&arena));
    return arena.held_bytes / MIB;
}

Test(arena_reuse, the_first_deletion_returns_the_memory_at_once) {
    cr_assert_eq(churn(10), 0);
}

Test(arena_reuse, repeated_churn_needs_no_new_regions) {
    (void)churn(10);
    cr_assert_geq(churn(10), 8);
    (void)churn(10);
    const uint64_t mappings = bzd_arena_mappings(&arena);

    maintain();
    cr_assert_geq(churn(8), 8);

    cr_assert_eq(bzd_arena_mappings(&arena), mappings);
}

Test(arena_reuse, maintenance_returns_the_pages_when_the_period_ends) {
    (void)churn(10);
    (void)churn(10);

    mem_env_advance_ms(env, PERIOD_MS);
    maintain();

    cr_assert_lt(arena.held_bytes, MIB);
    cr_assert_leq(arena.region_count, 1);
}

Test(arena_reuse, keeps_no_more_than_was_needed_again) {
    (void)churn(4);
    cr_assert_leq(churn(20), 4);
}

Test(arena_reuse, keeps_at_most_32_mib) {
    (void)churn(60);
    const uint64_t held_mib = churn(60);
    cr_assert(held_mib >= 28 && held_mib <= 32);
}

/* A short block touches only a part of its run, so the rest of the run counts as fresh in every round. */
Test(arena_reuse, keeps_little_more_than_its_peak) {
    enum { BLOCKS = 20 * BLOCKS_PER_MIB };
    for (unsigned i = 0; i < BLOCKS; i++)
        cr_assert_eq(bzd_arena_alloc(&arena, SIZE, &refs[i]), BLITZDB_OK);
    mem_env_advance_ms(env, PERIOD_MS);
    maintain();
    for (unsigned i = 0; i < BLOCKS; i++)
        bzd_arena_free(&arena, refs[i], SIZE);
    (void)bzd_arena_discard_idle(&arena, UINT64_MAX);

    for (unsigned round = 0; round < 1000; round++) {
        cr_assert_eq(bzd_arena_alloc(&arena, 100, &refs[0]), BLITZDB_OK);
        bzd_arena_free(&arena, refs[0], 100);
    }

    cr_assert_gt(arena.reuse.refaulted_bytes, MIB);
    cr_assert_lt(bzd_arena_reusable_bytes(&arena), SIZE);
}

Test(arena_reuse, keeps_nothing_unless_that_is_allowed) {
    renew_arena();
    (void)bzd_arena_trim(&arena);
    (void)churn(10);
    cr_assert_eq(churn(10), 0);
}
