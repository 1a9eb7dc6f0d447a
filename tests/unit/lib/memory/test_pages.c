/* The arena works with other page sizes, and within the system's limit on mappings. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "kernel.h"
#include "memory/arena_region.h"
#include "os/mapping.h"
#include "rng.h"

#define MIB ((size_t)1 << 20)
#define KIB ((size_t)1 << 10)

static struct bzd_arena arena;

static void open_arena(void) {
    cr_assert_eq(bzd_arena_init(&arena, blitzdb_env_default()), BLITZDB_OK);
}

/* The page sizes that a kernel may be built with. */

/** Returns the memory that the arena counts for its regions, without their descriptors. */
static uint64_t held_pages(void) {
    uint64_t held = atomic_load(&arena.held_bytes);
    for (uint32_t index = 1; index < arena.index_end; index++) {
        const struct bzd_region *region = bzd_region_find(&arena, index);
        held -= region != NULL ? bzd_region_header_size(region->is_large, region->is_huge) : 0;
    }
    for (unsigned table = 0; table < BZD_REGION_TABLES; table++)
        held -= arena.regions[table] != NULL ? bzd_region_table_size(table) : 0;
    return held;
}

/** Returns the memory of these regions that the system really holds. */
static uint64_t resident_pages(void) {
    uint64_t resident = 0;
    for (uint32_t index = 1; index < arena.index_end; index++) {
        const struct bzd_region *region = bzd_region_find(&arena, index);
        resident += region != NULL ? kernel_resident_bytes(region->base, region->size) : 0;
    }
    return resident;
}

/** Allocates and frees blocks of all sizes. The arena must count exactly what the system holds. */
static void use_at_random(size_t page_size) {
    enum { BLOCKS = 300 };
    static struct {
        bzd_ref ref;
        size_t size;
    } blocks[BLOCKS];
    kernel_set_page_size(page_size);
    open_arena();
    uint64_t seed = rng_seed(NULL);
    fprintf(stderr, "pages: TEST_SEED=%llu\n", (unsigned long long)seed);
    struct rng rng = {seed};
    for (unsigned step = 0; step < 20000; step++) {
        unsigned i = (unsigned)rng_below(&rng, step < 15000 ? BLOCKS : BLOCKS / 10);
        if (blocks[i].size > 0) {
            bzd_arena_free(&arena, blocks[i].ref, blocks[i].size);
            blocks[i].size = 0;
        } else {
            blocks[i].size = 1 + rng_below(&rng, (uint64_t)2 << rng_below(&rng, step % 64 == 0 ? 21 : 17));
            cr_assert_eq(bzd_arena_alloc(&arena, blocks[i].size, &blocks[i].ref), BLITZDB_OK);
            memset(bzd_arena_at(&arena, blocks[i].ref), 1, blocks[i].size);
        }
        if (step % 500 == 0) {
            cr_assert(bzd_arena_is_valid(&arena), "step %u", step);
            cr_assert_eq(held_pages(), resident_pages(), "step %u", step);
        }
    }
    bzd_arena_deinit(&arena);
    cr_assert_eq(kernel_refusals(), 0);
}

Test(pages, of_4_kib) {
    use_at_random(4 * KIB);
}

Test(pages, of_16_kib) {
    use_at_random(16 * KIB);
}

Test(pages, of_64_kib) {
    use_at_random(64 * KIB);
}

/* For any size and alignment, none of the extra memory that was mapped stays mapped. */
Test(pages, nothing_stays_mapped) {
    kernel_set_page_size(64 * KIB);
    const size_t before = kernel_mapped_bytes();
    for (size_t size = 4 * KIB; size < 3 * MIB; size += 116 * KIB) {
        for (size_t alignment = 4 * KIB; alignment <= 2 * MIB; alignment *= 8) {
            uint8_t *memory = bzd_mapping_create(size, alignment, 0);
            memset(memory, 1, size);
            bzd_mapping_discard(memory + 4 * KIB, size - 4 * KIB);
            cr_assert(memory[0] == 1 && memory[4 * KIB - 1] == 1, "only whole pages go");
            bzd_mapping_destroy(memory, size);
            cr_assert_eq(kernel_mapped_bytes(), before);
        }
    }
    cr_assert_eq(kernel_refusals(), 0);
}

/* A process at its limit of mappings releases the memory at once, and the addresses later. */
Test(mappings, as_many_as_allowed) {
    const size_t before = kernel_mapped_bytes();
    uint8_t *memory[3];
    for (int i = 0; i < 3; i++)
        memset(memory[i] = bzd_mapping_create(MIB, 4 * KIB, 0), 1, MIB);

    kernel_set_full(true);
    bzd_mapping_destroy(memory[0], MIB);
    bzd_mapping_destroy(memory[1], MIB);
    cr_assert_leq(kernel_resident_bytes(memory[0], MIB), 4 * KIB);
    cr_assert_leq(kernel_resident_bytes(memory[1], MIB), 4 * KIB);
    cr_assert_eq(kernel_mapped_bytes(), before + 3 * MIB);

    kernel_set_full(false);
    bzd_mapping_destroy(memory[2], MIB);
    cr_assert_eq(kernel_mapped_bytes(), before);
}

static unsigned mapping_count(void) {
    FILE *file = fopen("/proc/self/maps", "r");
    cr_assert_not_null(file);
    unsigned lines = 0;
    for (int byte = getc(file); byte != EOF; byte = getc(file))
        lines += byte == '\n';
    fclose(file);
    return lines;
}

/* A database can hold more large values than a process may have mappings (65530). */
Test(mappings, of_a_hundred_thousand_large_blocks) {
    enum { COUNT = 100000, SIZE = 2200000 };
    static bzd_ref refs[COUNT];
    open_arena();
    for (size_t i = 0; i < COUNT; i++)
        cr_assert_eq(bzd_arena_alloc(&arena, SIZE, &refs[i]), BLITZDB_OK, "block %zu", i);

    cr_assert_lt(mapping_count(), 10000);

    for (size_t i = 0; i < COUNT; i += 3)
        bzd_arena_free(&arena, refs[i], SIZE);
    bzd_arena_deinit(&arena);
    cr_assert_lt(mapping_count(), 1000);
}
