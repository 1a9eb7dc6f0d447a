/* The arena: blocks keep their bytes, counters tell the truth, memory comes back. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "arena_fixture.h"
#include "memory/arena_class.h"
#include "memory/poison.h"
#include "rng.h"

#define MIB ((size_t)1 << 20)
#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/** A block as the tests remember it; it is filled from a seed. */
struct block {
    bzd_ref ref;
    size_t size;
    uint8_t seed;
};

TestSuite(arena, .init = open_arena, .fini = close_arena);

static uint64_t used(void) {
    return atomic_load(&arena.used_bytes);
}

static uint64_t held(void) {
    return atomic_load(&arena.held_bytes);
}

static bzd_ref alloc(size_t size) {
    bzd_ref ref;
    cr_assert_eq(bzd_arena_alloc(&arena, size, &ref), BLITZDB_OK);
    return ref;
}

/** Bytes at each end of a block that are filled and checked. */
static size_t end_size(size_t size) {
    return size < 4096 ? size : 4096;
}

static struct block fill_block(bzd_ref ref, size_t size, uint8_t seed) {
    struct block block = {ref, size, seed};
    uint8_t *bytes = bzd_arena_at(&arena, ref);
    memset(bytes, seed, end_size(size));
    memset(bytes + size - end_size(size), seed, end_size(size));
    return block;
}

static struct block make_block(size_t size, uint8_t seed) {
    return fill_block(alloc(size), size, seed);
}

static void assert_block(const struct block *block) {
    const uint8_t *bytes = bzd_arena_at(&arena, block->ref);
    size_t end = end_size(block->size);
    for (size_t i = 0; i < end; i++)
        cr_assert(bytes[i] == block->seed && bytes[block->size - 1 - i] == block->seed,
                  "a block was overwritten");
}

static void free_block(const struct block *block) {
    assert_block(block);
    bzd_arena_free(&arena, block->ref, block->size);
}

/* An arena without blocks holds no memory. */
Test(arena, begins_empty) {
    cr_assert_eq(held(), 0);
    cr_assert_eq(used(), 0);
    cr_assert_eq(mem_env_live_memory(env), 0);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* Rounding: never down, to a multiple of 4, and by little. */
Test(arena, block_sizes) {
    size_t before = 0;
    for (size_t size = 1; size <= 600 * 1024; size++) {
        size_t block = bzd_arena_block_size(size);
        cr_assert(block >= size && block % 4 == 0 && block >= before, "size %zu", size);
        cr_assert(block - size <= (size <= 128         ? 3
                                   : size <= 512       ? 7
                                   : size <= 32 * 1024 ? size / 32
                                                       : size / 8),
                  "size %zu", size);
        before = block;
    }
}

/* Blocks of every class at once, at its smallest and largest size: aligned, named by 40 bits, not
 * overlapping. */
Test(arena, all_sizes_at_once) {
    static struct block blocks[2000];
    size_t count = 0;
    for (size_t size = 1; size < 3 * MIB && count + 2 < COUNT_OF(blocks);) {
        size_t largest = bzd_arena_block_size(size);
        blocks[count] = make_block(size, (uint8_t)count);
        count++;
        blocks[count] = make_block(largest, (uint8_t)count);
        count++;
        size = largest + 1 + (largest > 64 * 1024 ? largest / 3 : 0);
    }

    cr_assert(bzd_arena_is_valid(&arena));
    for (size_t i = 0; i < count; i++) {
        cr_assert(blocks[i].ref != 0 && blocks[i].ref >> 40 == 0);
        cr_assert_eq((uintptr_t)bzd_arena_at(&arena, blocks[i].ref) % 4, 0);
        free_block(&blocks[i]);
    }
    cr_assert_eq(used(), 0);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* A hundred small entries touch the header's page and those the blocks fill, no more. */
Test(arena, small_is_small) {
    for (int i = 0; i < 100; i++)
        make_block(80, 1);

    cr_assert_eq(used(), 8000);
    cr_assert_leq(held(), 4096 + 2 * 4096);
}

/* Blocks of any one size fill regions well: little is lost at the ends of runs and regions. */
Test(arena, regions_are_filled) {
    static const size_t sizes[] = {80, 600, 4608, 9000, 18000, 26000, 30000, 200 * 1024, 400 * 1024};
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        while (used() < 40 * MIB)
            alloc(sizes[i]);
        size_t mapped = arena.region_count * 2 * MIB;
        cr_assert_leq(mapped * 100, used() * (sizes[i] > 32768 ? 125 : 112), "size %zu", sizes[i]);
        renew_arena();
    }
}

/* Large blocks have mappings of their own, which go with them. */
Test(arena, large_blocks) {
    static const size_t sizes[] = {512 * 1024, 512 * 1024 + 1, MIB + 1, 2 * MIB, 2 * MIB + 1, 5 * MIB + 123};
    struct block blocks[COUNT_OF(sizes)];
    for (size_t i = 0; i < COUNT_OF(sizes); i++)
        blocks[i] = make_block(sizes[i], (uint8_t)(i + 1));

    cr_assert(bzd_arena_is_valid(&arena));
    cr_assert_leq(held(), used() + 4096);
    cr_assert_eq(arena.region_count, COUNT_OF(sizes), "all but the first, which shares a region of spans");
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        cr_assert_eq((uintptr_t)bzd_arena_at(&arena, blocks[i].ref) % 8, 0);
        free_block(&blocks[i]);
    }
    cr_assert_eq(arena.region_count, 1);
    cr_assert_eq(used(), 0);
}

/* The largest block that is promised; it is mapped and not touched. */
Test(arena, two_gigabytes) {
    size_t size = (size_t)1 << 31;
    bzd_ref ref = alloc(size);

    bzd_arena_at(&arena, ref)[size - 1] = 1;

    bzd_arena_free(&arena, ref, size);
    cr_assert_eq(used(), 0);
}

/* What is freed is used again: alternating does not grow. */
Test(arena, reuses_blocks) {
    static const size_t sizes[] = {24, 1000, 20000, 100000};
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        bzd_ref ref = alloc(sizes[i]);
        uint64_t held_before = held();
        for (int round = 0; round < 100; round++) {
            bzd_arena_free(&arena, ref, sizes[i]);
            ref = alloc(sizes[i]);
        }
        cr_assert_eq(held(), held_before);
        bzd_arena_free(&arena, ref, sizes[i]);
    }
}

/* Empty regions go back to the system, but one. */
Test(arena, empty_regions_go) {
    enum { BLOCKS = 40000 };
    static bzd_ref refs[BLOCKS];
    for (size_t i = 0; i < BLOCKS; i++)
        refs[i] = alloc(300);
    uint32_t regions = arena.region_count;

    for (size_t i = 0; i < BLOCKS; i++)
        bzd_arena_free(&arena, refs[i], 300);

    cr_assert_geq(regions, 6);
    cr_assert_eq(arena.region_count, 1);
    cr_assert_leq(held(), 4096 + 128 * 1024 + 4096);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* Memory is lent beside blocks, aligned, uncounted but for the header of a region of its own, and comes back.
 */
Test(arena, lends_memory) {
    static const size_t lent_sizes[] = {BZD_LEND_MIN, 2 * BZD_LEND_MIN, BZD_LEND_MAX};
    struct block lent[COUNT_OF(lent_sizes)];
    struct block first = {.size = BZD_LEND_MIN};
    make_block(100, 1);
    uint64_t held_before = held();
    cr_assert_eq(bzd_arena_lend(&arena, first.size, &first.ref), BLITZDB_OK);
    size_t tables_size = bzd_region_table_size(1); /* for regions 2 and 3 */
    cr_assert_eq(held(), held_before + bzd_region_header_size(false, false) + tables_size);
    held_before = held();
    for (size_t i = 0; i < COUNT_OF(lent); i++) {
        cr_assert_eq(bzd_arena_lend(&arena, lent_sizes[i], &lent[i].ref), BLITZDB_OK);
        cr_assert_eq((uintptr_t)bzd_arena_at(&arena, lent[i].ref) % 4096, 0);
        lent[i] = fill_block(lent[i].ref, lent_sizes[i], (uint8_t)i);
    }
    cr_assert_eq(held(), held_before);
    cr_assert_eq(used(), 100);
    struct block block = make_block(200000, 9);
    cr_assert(bzd_arena_is_valid(&arena));

    for (size_t i = 0; i < COUNT_OF(lent); i++) {
        assert_block(&lent[i]);
        bzd_arena_take_back(&arena, lent[i].ref, lent[i].size);
    }
    bzd_arena_take_back(&arena, first.ref, first.size);
    free_block(&block);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* What is lent is not touched, even where blocks were before: nobody would count it. */
Test(arena, lends_untouched_memory) {
    bzd_ref ref = alloc(60000);
    memset(bzd_arena_at(&arena, ref), 1, 60000);
    bzd_arena_free(&arena, ref, 60000);
    cr_assert_gt(arena.idle_bytes, 0);

    bzd_ref lent;
    cr_assert_eq(bzd_arena_lend(&arena, 64 * 1024, &lent), BLITZDB_OK);

    cr_assert_lt(held(), 4096);
    bzd_arena_take_back(&arena, lent, 64 * 1024);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* A block that takes over pages of a longer one gives those back that it does not use. */
Test(arena, shorter_block_on_old_pages) {
    bzd_ref first = alloc(64 * 1024);
    bzd_arena_free(&arena, first, 64 * 1024);

    bzd_ref second = alloc(50 * 1024);

    cr_assert_eq(first, second);
    cr_assert_eq(held() - bzd_arena_block_size(50 * 1024), held() % 4096);
    cr_assert(bzd_arena_is_valid(&arena));
    bzd_arena_free(&arena, second, 50 * 1024);
}

/* A deinit gives back the memory of blocks of all kinds, although they were not freed. */
Test(arena, deinit_frees_all_blocks) {
    for (size_t size = 10; size < 4 * MIB; size = size * 3 / 2)
        make_block(size, 1);

    renew_arena();
}

/* Random sizes and order: no block is overwritten, and lists and counters agree all the time. */
Test(arena, random_use) {
    static struct block blocks[3000];
    uint64_t seed = rng_seed(NULL);
    fprintf(stderr, "arena random_use: TEST_SEED=%llu\n", (unsigned long long)seed);
    struct rng rng = {seed};
    for (int step = 0; step < 60000; step++) {
        struct block *block = &blocks[rng_below(&rng, COUNT_OF(blocks))];
        if (block->size > 0) {
            free_block(block);
            block->size = 0;
        } else {
            size_t magnitude = rng_below(&rng, 100) == 0 ? 21 : rng_below(&rng, 14);
            *block = make_block(1 + rng_below(&rng, (uint64_t)2 << magnitude), (uint8_t)step);
        }
        if (step % 1000 == 0)
            cr_assert(bzd_arena_is_valid(&arena), "step %d", step);
    }
    for (size_t i = 0; i < COUNT_OF(blocks); i++)
        if (blocks[i].size > 0)
            free_block(&blocks[i]);
    cr_assert(bzd_arena_is_valid(&arena));
    cr_assert_eq(used(), 0);
}

/* -- Memory comes back ------------------------------------------------------------------------------- */

enum { ENTRIES = 200000 };

static bzd_ref refs[ENTRIES];
static size_t sizes[ENTRIES];

/** Replaces a block by one of another size, as a set does: the new one first. */
static void overwrite(size_t index, size_t size) {
    bzd_ref ref = alloc(size);
    if (sizes[index] > 0)
        bzd_arena_free(&arena, refs[index], sizes[index]);
    refs[index] = ref;
    sizes[index] = size;
}

/** Visits every index once, in order or scattered. */
static size_t order(size_t i, bool scattered) {
    return scattered ? i * 7919 % ENTRIES : i;
}

static void assert_slack(const char *what) {
    cr_assert_leq(held() * 10, used() * 13, "%s: %llu held for %llu used", what, (unsigned long long)held(),
                  (unsigned long long)used());
    cr_assert(bzd_arena_is_valid(&arena));
}

/** Fills with values of 100 bytes, overwrites all with 300, then with 60. */
static void churn(bool scattered) {
    static const size_t value_sizes[] = {100, 300, 60};
    for (size_t round = 0; round < COUNT_OF(value_sizes); round++) {
        for (size_t i = 0; i < ENTRIES; i++)
            overwrite(order(i, scattered), 3 + 16 + value_sizes[round]);
        assert_slack("after a round");
    }
}

Test(arena, shifting_sizes_in_order) {
    churn(false);
}

Test(arena, shifting_sizes_scattered) {
    churn(true);
}

/* Deleting what was written together gives nearly all of it back. */
Test(arena, most_deleted) {
    churn(false);

    for (size_t i = 0; i < ENTRIES; i++)
        if (i >= ENTRIES / 20)
            bzd_arena_free(&arena, refs[i], sizes[i]);

    assert_slack("after deleting 95 %");
}

/** Deletes all but every `kept`-th block, then moves what the arena names, as a sweep over the entries would.
 */
static void delete_and_move(size_t kept) {
    churn(true);
    for (size_t i = 0; i < ENTRIES; i++)
        if (i % kept != 0)
            bzd_arena_free(&arena, refs[i], sizes[i]);

    size_t moved = 0;
    for (size_t i = 0; i < ENTRIES; i += kept) {
        if (bzd_arena_should_move(&arena, refs[i], sizes[i])) {
            overwrite(i, sizes[i]);
            moved++;
        }
    }

    assert_slack("after deleting and moving");
    cr_assert_gt(moved, 0);
    for (size_t i = 0; i < ENTRIES; i += kept)
        cr_assert_not(bzd_arena_should_move(&arena, refs[i], sizes[i]), "nothing is left to do");
}

/* Deletions here and there leave something in every page; moving brings the rest together. */
Test(arena, most_deleted_here_and_there) {
    delete_and_move(20);
}

/* The same where half of everything stays. */
Test(arena, half_deleted_here_and_there) {
    delete_and_move(2);
}

/* The run that the next block comes from is never a reason to move: there is no better place. */
Test(arena, moves_nothing_without_need) {
    bzd_ref ref = alloc(80);
    cr_assert_gt(held(), used() + used() / 4);

    cr_assert_not(bzd_arena_should_move(&arena, ref, 80));
}

/* -- Refused memory ----------------------------------------------------------------------------------- */

/** Allocates a bit of everything; returns how many blocks there are, fewer if memory was refused. */
static size_t allocate_some(struct block *blocks, size_t count) {
    for (size_t i = 0; i < count; i++) {
        size_t size = i % 5 == 4 ? 700000 : (i % 7 + 1) * 9000;
        uint64_t used_before = used();
        uint64_t held_before = held();
        int64_t live_before = mem_env_live_memory(env);
        bzd_ref ref = 77;
        blitzdb_status status = bzd_arena_alloc(&arena, size, &ref);
        if (status != BLITZDB_OK) {
            cr_assert_eq(status, BLITZDB_NO_MEMORY);
            cr_assert_eq(ref, 77);
            cr_assert_eq(used(), used_before);
            cr_assert_eq(held(), held_before);
            cr_assert_eq(mem_env_live_memory(env), live_before);
            cr_assert(bzd_arena_is_valid(&arena));
            return i;
        }
        blocks[i] = fill_block(ref, size, (uint8_t)i);
    }
    return count;
}

/* Each call for memory is refused once: the status says so, nothing changes, and it works again afterwards.
 */
Test(arena, refused_memory) {
    struct block blocks[200];
    uint64_t nth = 1;
    size_t count = 0;
    for (; count < COUNT_OF(blocks); nth++) {
        struct mem_env_fault fault = {.call = MEM_CALL_ANY_MEMORY, .nth = nth};
        mem_env_fail(env, &fault);

        count = allocate_some(blocks, COUNT_OF(blocks));
        mem_env_disarm(env);

        for (size_t i = 0; i < count; i++)
            assert_block(&blocks[i]);
        bzd_ref ref = alloc(700000);
        bzd_arena_free(&arena, ref, 700000);
        renew_arena();
    }
    cr_assert_gt(nth, 10);
}

/* Several regions are each kept alive only by a spare run. */
Test(arena, spare_runs_go_a_region_at_a_time) {
    enum { CLASSES = 5, BLOCKS = 2100, FILLER_SIZE = 1000 };
    static bzd_ref taken[CLASSES][BLOCKS];
    arena.spare_classes = BZD_ARENA_CLASSES;
    for (size_t size_class = 0; size_class < CLASSES; size_class++)
        for (size_t i = 0; i < BLOCKS; i++)
            taken[size_class][i] = alloc(i == 0 ? 16 * (size_class + 1) : FILLER_SIZE);
    for (size_t size_class = 0; size_class < CLASSES; size_class++)
        for (size_t i = 0; i < BLOCKS; i++)
            bzd_arena_free(&arena, taken[size_class][i], i == 0 ? 16 * (size_class + 1) : FILLER_SIZE);
    cr_assert_geq(arena.region_count, CLASSES);

    for (bool is_done = false; !is_done;) {
        uint32_t before = arena.region_count;
        is_done = bzd_arena_release_spare_runs(&arena);
        cr_assert_geq(arena.region_count + 1, before);
    }

    cr_assert_leq(arena.region_count, 1);
}

#ifdef BZD_POISONS
static bool is_poisoned(bzd_ref ref, size_t offset) {
    return __asan_address_is_poisoned(bzd_arena_at(&arena, ref) + offset);
}

Test(arena, only_allocated_blocks_are_accessible) {
    static const size_t tried[] = {8, 104, 4096, 40960};
    for (size_t i = 0; i < COUNT_OF(tried); i++) {
        const size_t size = tried[i];
        const bzd_ref first = alloc(size), second = alloc(size);
        cr_assert(!is_poisoned(second, 0) && !is_poisoned(second, size - 1) && is_poisoned(second, size));
        bzd_arena_free(&arena, first, size);
        cr_assert(is_poisoned(first, 0) && is_poisoned(first, size - 1) && !is_poisoned(second, 0));
        cr_assert_eq(alloc(size), first);
        cr_assert(!is_poisoned(first, 0) && !is_poisoned(first, size - 1));
    }
}

Test(arena, an_unmapped_region_is_not_poisoned) {
    uint8_t *block = bzd_arena_at(&arena, alloc(8));
    renew_arena();
    cr_assert_null(__asan_region_is_poisoned(block, BZD_SPAN_SIZE));
}
#endif

Test(arena, the_size_of_a_block_is_that_of_its_class) {
    for (size_t size = 1; size <= BZD_CLASS_SIZE_MAX; size++)
        if (bzd_arena_block_size(size) != bzd_class_size(bzd_class_of(size)))
            cr_assert_fail("size %zu", size);
}
