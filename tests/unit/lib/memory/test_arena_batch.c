/* With the default environment, regions with huge pages are cut from larger mappings. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "memory/arena_region.h"
#include "os/mapping.h"

enum { BLOCK_SIZE = 256 * 1024 };

static struct bzd_arena arena;

static void open_arena(void) {
    cr_assert_eq(bzd_arena_init(&arena, blitzdb_env_default()), BLITZDB_OK);
}

TestSuite(arena_batch, .init = open_arena);

/** Allocates and writes blocks until the arena has `count` regions. Returns the address of the last region.
 */
static uint8_t *grow_to(uint32_t count) {
    bzd_ref ref = 0;
    while (arena.region_count < count) {
        cr_assert_eq(bzd_arena_alloc(&arena, BLOCK_SIZE, &ref), BLITZDB_OK);
        memset(bzd_arena_at(&arena, ref), 1, 1);
    }
    return bzd_region_find(&arena, (uint32_t)(ref >> BZD_REF_OFFSET_BITS))->base;
}

static bool is_mapped(uint8_t *address) {
    return msync(address, 1, MS_ASYNC) == 0;
}

Test(arena_batch, regions_follow_each_other_until_a_new_batch_begins) {
    uint32_t count = BZD_HUGE_FROM_REGIONS + 1;
    const uint8_t *first = grow_to(count);
    for (size_t i = 1; i < BZD_BATCH_REGIONS; i++)
        cr_assert_eq(grow_to(++count), first + i * BZD_REGION_SIZE);
    cr_assert_null(arena.mapped_ahead);

    const uint8_t *next = grow_to(++count);
    cr_assert_eq(arena.mapped_ahead, next + BZD_REGION_SIZE);
    cr_assert(bzd_arena_is_valid(&arena));
    bzd_arena_deinit(&arena);
}

Test(arena_batch, deinit_unmaps_the_unused_regions) {
    uint8_t *first = grow_to(BZD_HUGE_FROM_REGIONS + 1);
    for (size_t i = 0; i < BZD_BATCH_REGIONS; i++)
        cr_assert(is_mapped(first + i * BZD_REGION_SIZE));

    bzd_arena_deinit(&arena);

    for (size_t i = 0; i < BZD_BATCH_REGIONS; i++)
        cr_assert_not(is_mapped(first + i * BZD_REGION_SIZE));
}

Test(arena_batch, a_small_arena_maps_nothing_ahead) {
    (void)grow_to(BZD_HUGE_FROM_REGIONS);
    cr_assert_null(arena.mapped_ahead);
    bzd_arena_deinit(&arena);
}

/* The limit is far above what even a sanitizer maps. Each test has a process of its own. */
Test(arena_batch, nothing_is_mapped_ahead_under_a_limit_on_addresses) {
    struct rlimit limit;
    cr_assert_eq(getrlimit(RLIMIT_AS, &limit), 0);
    limit.rlim_cur = (rlim_t)1 << 62;
    cr_assert_eq(setrlimit(RLIMIT_AS, &limit), 0);

    (void)grow_to(BZD_HUGE_FROM_REGIONS + 1);

    cr_assert_null(arena.mapped_ahead);
    bzd_arena_deinit(&arena);
}

static rlim_t virtual_size(void) {
    char text[32];
    FILE *file = fopen("/proc/self/statm", "r");
    cr_assert(file != NULL && fgets(text, sizeof text, file) != NULL);
    cr_assert_eq(fclose(file), 0);
    return strtoull(text, NULL, 10) * bzd_page_size();
}

/* The limit is set after the batch was mapped, and leaves room for only half of the block. */
Test(arena_batch, the_rest_of_a_batch_is_given_up_for_a_large_block) {
    enum { LARGE_SIZE = 4 * BZD_REGION_SIZE };
    struct rlimit before;
    bzd_ref ref;
    (void)grow_to(BZD_HUGE_FROM_REGIONS + 1);
    cr_assert_eq(getrlimit(RLIMIT_AS, &before), 0);
    cr_assert_eq(setrlimit(RLIMIT_AS, &(struct rlimit){virtual_size() + LARGE_SIZE / 2, before.rlim_max}), 0);

    const blitzdb_status status = bzd_arena_alloc(&arena, LARGE_SIZE, &ref);

    cr_assert_eq(setrlimit(RLIMIT_AS, &before), 0);
    cr_assert_eq(status, BLITZDB_OK);
    cr_assert_null(arena.mapped_ahead);
    bzd_arena_deinit(&arena);
}

static void own_unmap(void *user, void *memory, size_t size) {
    blitzdb_env_default()->unmap(user, memory, size);
}

Test(arena_batch, nothing_is_mapped_ahead_for_a_program_that_unmaps) {
    blitzdb_env env = *blitzdb_env_default();
    env.unmap = own_unmap;
    arena.env = &env;

    (void)grow_to(BZD_HUGE_FROM_REGIONS + 1);

    cr_assert_null(arena.mapped_ahead);
    bzd_arena_deinit(&arena);
}
