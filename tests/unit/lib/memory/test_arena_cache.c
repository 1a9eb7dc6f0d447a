/* The caches of an arena. One thread plays all processors, so that the order of their steps is fixed. */
#include <errno.h>

#include "arena_fixture.h"
#include "memory/arena_cache.h"

enum { SIZE = 100, BALLAST_SIZE = BZD_CACHING_MIN };

static unsigned processor;
static bzd_ref ballast;

unsigned __wrap_bzd_processor_index(void);
unsigned __wrap_bzd_processor_index(void) {
    return processor;
}

/** The test itself holds the mutex, and hands it over to the waiter. */
void __wrap_bzd_spin_mutex_wait(struct bzd_spin_mutex *mutex);
void __wrap_bzd_spin_mutex_wait(struct bzd_spin_mutex *mutex) {
    cr_assert_eq(mutex, &arena.mutex);
}

static bzd_ref alloc(size_t size) {
    bzd_ref ref;
    cr_assert_eq(bzd_arena_alloc(&arena, size, &ref), BLITZDB_OK);
    return ref;
}

static void open_large_arena(void) {
    open_arena();
    arena.may_cache = true;
    ballast = alloc(BALLAST_SIZE);
}

TestSuite(arena_cache, .init = open_large_arena, .fini = close_arena);

/** Lets an allocation wait for the mutex, and returns true if the arena caches afterwards. */
static bool contend(void) {
    bzd_spin_mutex_acquire(&arena.mutex);
    bzd_arena_free(&arena, alloc(BZD_CACHED_SIZE_MAX + 1), BZD_CACHED_SIZE_MAX + 1);
    return arena.is_caching;
}

/** Creates the caches of two processors, and leaves free blocks in both. */
static void fill_caches(void) {
    cr_assert(contend());
    for (processor = 0; processor < 2; processor++)
        bzd_arena_free(&arena, alloc(SIZE), SIZE);
    processor = 0;
    cr_assert_eq(arena.used_bytes, BALLAST_SIZE + 2 * SIZE);
}

/* A program with one thread needs no memory for caches. */
Test(arena_cache, starts_only_after_waiting) {
    bzd_arena_free(&arena, alloc(SIZE), SIZE);

    cr_assert_null(arena.caches[0]);
    cr_assert_eq(arena.used_bytes, BALLAST_SIZE);
    cr_assert(contend());
}

/* The owner has to allow caching, and a small arena never caches. */
Test(arena_cache, does_not_start_in_every_arena) {
    arena.may_cache = false;
    cr_assert_not(contend());
    arena.may_cache = true;
    bzd_arena_free(&arena, ballast, BALLAST_SIZE);
    cr_assert_not(contend());
}

/* A freed block serves the next allocation of its class on the same processor, and on no other. */
Test(arena_cache, keeps_blocks_on_their_processor) {
    fill_caches();
    const bzd_ref ref = alloc(SIZE);
    bzd_arena_free(&arena, ref, SIZE);

    processor = 1;
    cr_assert_neq(alloc(SIZE), ref);
    processor = BZD_ARENA_CACHES;
    cr_assert_neq(alloc(SIZE + 1), ref);
    cr_assert_eq(alloc(SIZE - 3), ref);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* Blocks of every size are distinct, and a cache keeps only a few of those that are freed. */
Test(arena_cache, exchanges_blocks_with_the_arena) {
    static bzd_ref refs[4 * BZD_CACHED_BLOCKS];
    cr_assert(contend());
    for (size_t size = 4; size <= BZD_CACHED_SIZE_MAX + 8; size += 4) {
        const uint64_t before = arena.used_bytes;
        for (size_t i = 0; i < sizeof refs / sizeof *refs; i++)
            memset(bzd_arena_at(&arena, refs[i] = alloc(size)), (int)i, size);
        for (size_t i = 0; i < sizeof refs / sizeof *refs; i++) {
            cr_assert_eq(bzd_arena_at(&arena, refs[i])[size - 1], i);
            bzd_arena_free(&arena, refs[i], size);
        }
        cr_assert_leq(arena.used_bytes, before + BZD_CACHED_BLOCKS * bzd_arena_block_size(size));
    }
    cr_assert(bzd_arena_is_valid(&arena));
}

/* A sweep moves blocks out of sparse runs, which a cache would fill again. */
Test(arena_cache, pauses_for_a_sweep) {
    fill_caches();

    bzd_arena_begin_sweep(&arena);

    cr_assert_eq(arena.used_bytes, BALLAST_SIZE);
    cr_assert_not(contend());
    bzd_arena_end_sweep(&arena);
    cr_assert(contend());
}

/* Eviction has to see the bytes of every block that it frees. */
Test(arena_cache, stops_under_a_memory_limit) {
    fill_caches();

    bzd_arena_set_scarcity(&arena, BZD_LIMITED);

    cr_assert_eq(arena.used_bytes, BALLAST_SIZE);
    cr_assert_not(contend());
}

static void count_block(void *user, bzd_ref ref) {
    (void)ref;
    ++*(unsigned *)user;
}

/* The visitor of a run decodes each block as an entry, so it must not see a cached one. */
Test(arena_cache, hides_its_blocks_from_a_visitor) {
    unsigned count = 0;
    fill_caches();
    const bzd_ref ref = alloc(SIZE);

    cr_assert_not(bzd_arena_visit_run(&arena, ref, 0, count_block, &count));

    cr_assert_eq(count, 1);
}

/* The last blocks of an arena must not stay in a cache, where they would keep their regions. */
Test(arena_cache, stops_when_the_arena_is_small) {
    static bzd_ref refs[2 * BZD_CACHED_BLOCKS];
    fill_caches();
    for (size_t i = 0; i < sizeof refs / sizeof *refs; i++)
        refs[i] = alloc(SIZE);
    bzd_arena_free(&arena, ballast, BALLAST_SIZE);

    for (size_t i = 0; i < sizeof refs / sizeof *refs; i++)
        bzd_arena_free(&arena, refs[i], SIZE);

    cr_assert_eq(arena.used_bytes, 0);
}

/* Without memory for a cache the arena serves the block, and without memory for a run the call fails. */
Test(arena_cache, survives_a_lack_of_memory) {
    const struct mem_env_fault fault = {MEM_CALL_ANY_MEMORY, .nth = 1, .error = ENOMEM, .for_good = true};
    fill_caches();
    mem_env_fail(env, &fault);
    bzd_ref ref;

    processor = 2;
    (void)alloc(SIZE);
    cr_assert_null(arena.caches[2]);
    processor = 0;
    while (bzd_arena_alloc(&arena, SIZE, &ref) == BLITZDB_OK)
        continue;

    cr_assert_gt(arena.used_bytes, BALLAST_SIZE + BZD_REGION_SIZE / 64 * 63);
    cr_assert(bzd_arena_is_valid(&arena));
}
