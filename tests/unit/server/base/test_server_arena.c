/* Tests that an arena's allocations are separate, and that the next arena reuses its large blocks. */
#include <criterion/criterion.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/spare_buffers.h"
#include "refuse_allocations.h"

enum { KIB = 1024, MIB = 1024 * KIB };

static struct bzs_spare_buffers spares;
static struct bzs_arena arena;

static void attach(void) {
    bzs_spare_buffers_attach(&spares);
}

static void detach(void) {
    bzs_arena_deinit(&arena);
    bzs_spare_buffers_attach(NULL);
}

TestSuite(arena, .init = attach, .fini = detach);

/* The second round gets the used blocks of the first. Both need more than a thread keeps. */
Test(arena, arrays_are_zeroed_aligned_and_separate) {
    static const size_t sizes[] = {1, 100, 0, 70001, 17, 600001, 3, (size_t)9 * MIB};
    enum { SIZES = sizeof(sizes) / sizeof(sizes[0]), COUNT = 4 * SIZES };
    for (int round = 0; round < 2; round++) {
        char *arrays[COUNT];
        for (size_t i = 0; i < COUNT; i++) {
            const size_t size = sizes[i % SIZES];
            arrays[i] = bzs_arena_alloc(&arena, size, 1);
            cr_assert(arrays[i] != NULL && (uintptr_t)arrays[i] % alignof(max_align_t) == 0);
            cr_assert(size == 0 || (arrays[i][0] == 0 && arrays[i][size - 1] == 0));
            memset(arrays[i], (int)i + 1, size);
        }
        for (size_t i = 0; i < COUNT; i++) {
            const size_t size = sizes[i % SIZES];
            cr_assert(size == 0 || (arrays[i][0] == (char)(i + 1) && arrays[i][size - 1] == (char)(i + 1)));
        }
        bzs_arena_deinit(&arena);
    }
}

static void fill(size_t total_bytes) {
    for (size_t done = 0; done < total_bytes; done += (size_t)50 * KIB)
        cr_assert_not_null(bzs_arena_alloc_bytes(&arena, (size_t)50 * KIB));
}

Test(arena, a_small_arena_wastes_no_memory) {
    fill((size_t)100 * KIB);
    cr_assert_lt(arena.total_bytes, (size_t)101 * KIB);
}

Test(arena, a_large_arena_wastes_little_more_than_half) {
    for (size_t used = MIB; used < BZS_SPARE_BYTES_MAX; used += MIB) {
        fill(MIB);
        cr_assert_lt(arena.total_bytes, used * 5 / 2);
    }
}

Test(arena, no_large_block_exceeds_what_a_thread_keeps) {
    fill(BZS_SPARE_BYTES_MAX);
    cr_assert_lt(arena.total_bytes, BZS_SPARE_BYTES_MAX + MIB);
}

/* Even a larger arena leaves the blocks that the next one needs. */
Test(arena, a_large_arena_allocates_only_its_first_small_blocks) {
    fill((size_t)2 * BZS_SPARE_BYTES_MAX);
    bzs_arena_deinit(&arena);
    allocations_left = 3;
    fill((size_t)25 * MIB);
}

Test(arena, a_failed_allocation_leaves_the_arena_usable) {
    const char *copy = bzs_arena_copy(&arena, bzs_slice_of("text"));
    cr_assert_null(bzs_arena_alloc(&arena, SIZE_MAX / 2 + 2, 2));
    cr_assert_null(bzs_arena_alloc_bytes(&arena, SIZE_MAX - 1));
    allocations_left = 0;
    cr_assert_null(bzs_arena_alloc_bytes(&arena, MIB));
    allocations_left = -1;
    fill(MIB);
    cr_assert_str_eq(copy, "text");
}
