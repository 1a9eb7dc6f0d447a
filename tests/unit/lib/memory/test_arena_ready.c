/* The next region of a large arena is touched before a writer needs it. */
#include <criterion/criterion.h>

#include "arena_fixture.h"

enum { SIZE = 1000 };

TestSuite(arena_ready, .init = open_arena, .fini = close_arena);

static uint64_t held(void) {
    return atomic_load(&arena.held_bytes);
}

static void alloc(void) {
    bzd_ref ref;
    cr_assert_eq(bzd_arena_alloc(&arena, SIZE, &ref), BLITZDB_OK);
}

static void fill_until_it_asks(void) {
    while (!bzd_arena_wants_region(&arena))
        alloc();
}

/* Nothing is prepared for a small arena. A large one asks for a region while it still has room. */
Test(arena_ready, asks_once_it_is_large) {
    while (arena.region_count < BZD_HUGE_FROM_REGIONS) {
        cr_assert_not(bzd_arena_prepare(&arena));
        alloc();
    }
    fill_until_it_asks();

    cr_assert_eq(arena.region_count, BZD_HUGE_FROM_REGIONS);
    cr_assert(bzd_arena_prepare(&arena));
    cr_assert_not(bzd_arena_prepare(&arena), "one is enough");
    cr_assert(bzd_arena_is_valid(&arena));
}

/* A ready region counts as held. It becomes the next region, without a call to the system. */
Test(arena_ready, is_the_next_region) {
    fill_until_it_asks();
    uint64_t before = held();
    cr_assert(bzd_arena_prepare(&arena));
    cr_assert_geq(held(), before + BZD_REGION_SIZE);
    uint32_t regions = arena.region_count;
    uint64_t maps = mem_env_calls(env, MEM_CALL_MAP);

    while (arena.region_count == regions)
        alloc();

    cr_assert_eq(mem_env_calls(env, MEM_CALL_MAP), maps);
    cr_assert_lt(held(), before + BZD_REGION_SIZE);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* An arena that has stopped growing gives the ready region back, and asks again when it grows. */
Test(arena_ready, goes_when_nobody_writes) {
    fill_until_it_asks();
    uint64_t before = held();
    cr_assert(bzd_arena_prepare(&arena));
    for (unsigned elapsed_ms = 0; elapsed_ms < 1000; elapsed_ms++) {
        (void)bzd_arena_trim(&arena);
        mem_env_advance_ms(env, 1);
    }
    cr_assert_gt(held(), before, "frequent trims do not shorten the time");

    (void)bzd_arena_trim(&arena);

    cr_assert_eq(held(), before);
    cr_assert(bzd_arena_is_valid(&arena));
    fill_until_it_asks();
}

/* Without memory for a ready region, the arena works as before. */
Test(arena_ready, refused_memory) {
    struct mem_env_fault fault = {.call = MEM_CALL_MAP, .nth = 1};
    fill_until_it_asks();
    mem_env_fail(env, &fault);
    cr_assert_not(bzd_arena_prepare(&arena));
    mem_env_disarm(env);

    cr_assert(bzd_arena_is_valid(&arena));
    fill_until_it_asks();
    cr_assert(bzd_arena_prepare(&arena));
}

/* A ready region is given up for a large block that finds no other memory. */
Test(arena_ready, gives_way) {
    struct mem_env_fault fault = {.call = MEM_CALL_MAP, .nth = 1};
    bzd_ref ref;
    fill_until_it_asks();
    cr_assert(bzd_arena_prepare(&arena));
    mem_env_fail(env, &fault);
    cr_assert_eq(bzd_arena_alloc(&arena, BZD_REGION_SIZE, &ref), BLITZDB_OK);
    mem_env_disarm(env);

    cr_assert_eq(arena.ready_count, 0);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* A deinit leaves nothing behind. */
Test(arena_ready, deinit) {
    fill_until_it_asks();
    cr_assert(bzd_arena_prepare(&arena));
    renew_arena();
    cr_assert_eq(mem_env_live_memory(env), 0);
}

/* Lent memory has regions of its own, so two regions are ready when both kinds fill up. */
Test(arena_ready, one_for_each_use) {
    bzd_ref lent;
    fill_until_it_asks();
    for (unsigned i = 0; i < BZD_REGION_SPANS && arena.ready_count < 2; i++) {
        (void)bzd_arena_prepare(&arena);
        cr_assert_eq(bzd_arena_lend(&arena, BZD_LEND_MAX, &lent), BLITZDB_OK);
        (void)bzd_arena_prepare(&arena);
    }

    cr_assert_eq(arena.ready_count, 2);
    cr_assert(bzd_arena_is_valid(&arena));
    renew_arena();
}
