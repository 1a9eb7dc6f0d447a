/* Tests where large buffers are placed, that they keep their bytes, and when their pages are returned. */
#include <criterion/criterion.h>
#include <pthread.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/buffer_heap.h"
#include "refuse_allocations.h"

static constexpr size_t KIB = 1024;
static constexpr size_t MIB = 1024 * KIB;

static bool refuses_mappings, refuses_protection;

void *__real_mmap(void *address, size_t size, int protection, int flags, int fd, off_t offset);
void *__wrap_mmap(void *address, size_t size, int protection, int flags, int fd, off_t offset);

void *__wrap_mmap(void *address, size_t size, int protection, int flags, int fd, off_t offset) {
    return refuses_mappings ? MAP_FAILED : __real_mmap(address, size, protection, flags, fd, offset);
}

int __real_mprotect(void *address, size_t size, int protection);
int __wrap_mprotect(void *address, size_t size, int protection);

int __wrap_mprotect(void *address, size_t size, int protection) {
    return refuses_protection ? -1 : __real_mprotect(address, size, protection);
}

static size_t used_bytes(void) {
    return bzs_buffer_heap_sizes().used_bytes;
}

static void assert_heap_is_unused(void) {
    cr_assert_eq(used_bytes(), 0);
}

TestSuite(buffer_heap, .init = bzs_buffer_heap_start, .fini = assert_heap_is_unused);

static char *filled(size_t size, int byte) {
    char *buffer = bzs_buffer_alloc(size);
    cr_assert_not_null(buffer);
    return memset(buffer, byte, size);
}

static bool is_filled(const char *buffer, size_t size, int byte) {
    return size == 0 || (buffer[0] == (char)byte && memcmp(buffer, buffer + 1, size - 1) == 0);
}

static bool is_resident(char *page) {
    unsigned char flags;
    cr_assert_eq(mincore(page, 1, &flags), 0);
    return (flags & 1) != 0;
}

Test(buffer_heap, only_sizes_within_the_limits_come_from_the_heap) {
    const size_t sizes[] = {BZS_LARGE_BUFFER_MIN - 1, BZS_LARGE_BUFFER_MIN, BZS_LARGE_BUFFER_MAX,
                            BZS_LARGE_BUFFER_MAX + 1};
    for (size_t i = 0; i < 4; i++) {
        char *buffer = filled(sizes[i], 1);
        cr_assert_eq(used_bytes() >= sizes[i], i == 1 || i == 2);
        bzs_buffer_free(buffer);
    }
    bzs_buffer_free(NULL);
}

Test(buffer_heap, a_buffer_takes_the_first_gap_that_is_large_enough) {
    char *buffers[] = {filled(MIB, 1), filled(MIB, 2), filled(2 * MIB, 3), filled(MIB, 4)};
    bzs_buffer_free(buffers[0]);
    bzs_buffer_free(buffers[2]);
    cr_assert_eq(filled(MIB + 1, 5), buffers[2]);
    cr_assert_eq(filled(MIB, 6), buffers[0]);
    cr_assert(is_filled(buffers[1], MIB, 2) && is_filled(buffers[3], MIB, 4));
    for (size_t i = 0; i < 4; i++)
        bzs_buffer_free(buffers[i]);
}

Test(buffer_heap, a_buffer_is_resized_in_place_until_it_meets_another) {
    char *buffer = filled(MIB, 1);
    cr_assert_eq(bzs_buffer_resize(buffer, MIB, 8 * MIB), buffer);
    cr_assert_eq(bzs_buffer_resize(buffer, MIB, 2 * MIB), buffer);
    char *neighbor = filled(MIB, 2);
    cr_assert_eq(neighbor, buffer + 2 * MIB);
    char *moved = bzs_buffer_resize(buffer, MIB, 2 * MIB + 1);
    cr_assert(moved == neighbor + MIB && is_filled(moved, MIB, 1) && is_filled(neighbor, MIB, 2));
    bzs_buffer_free(moved);
    bzs_buffer_free(neighbor);
}

Test(buffer_heap, a_truncated_buffer_keeps_its_start_and_frees_the_rest) {
    char *small = filled(100, 1), *large = filled(2 * MIB, 2);
    bzs_buffer_truncate(small, 10);
    bzs_buffer_truncate(large, MIB + 1);
    char *next = filled(MIB, 3);
    cr_assert(next == large + MIB + 64 * KIB && is_filled(large, MIB + 1, 2) && is_filled(small, 10, 1));
    bzs_buffer_free(small);
    bzs_buffer_free(large);
    bzs_buffer_free(next);
}

/* These sizes take a buffer into the heap and out of it, at both limits and in both directions. */
static const size_t crossing_sizes[] = {100, MIB, BZS_LARGE_BUFFER_MAX + 1, 2 * MIB, 3 * MIB + 1, 1000, 2000};

Test(buffer_heap, a_buffer_keeps_its_bytes_between_the_heap_and_malloc) {
    char *buffer = NULL, *block = NULL;
    for (size_t i = 0, old_size = 0; i < sizeof(crossing_sizes) / sizeof(size_t); i++) {
        const size_t size = crossing_sizes[i], kept = old_size < size ? old_size : size;
        buffer = bzs_buffer_resize(buffer, kept, size);
        block = bzs_buffer_heap_env.realloc(NULL, block, size);
        cr_assert(is_filled(buffer, kept, (int)i) && is_filled(block, kept, (int)i + 100));
        memset(buffer, (int)i + 1, size);
        memset(block, (int)i + 101, size);
        old_size = size;
    }
    bzs_buffer_free(buffer);
    bzs_buffer_heap_env.free(NULL, block);
}

/** Fills and frees a buffer, and returns how much memory the heap keeps afterwards. */
static size_t kept_after_use(size_t size) {
    bzs_buffer_free(filled(size, 1));
    return bzs_buffer_heap_sizes().kept_bytes;
}

Test(buffer_heap, only_pages_that_are_used_repeatedly_are_kept) {
    cr_assert_eq(kept_after_use(MIB), 0);
    cr_assert_eq(kept_after_use(MIB), 0);
    char *buffer = filled(2 * MIB, 1);
    bzs_buffer_free(buffer);
    cr_assert(is_resident(buffer) && !is_resident(buffer + MIB));
    cr_assert_eq(bzs_buffer_heap_sizes().kept_bytes, MIB);
    for (int second = 0; second < 4; second++)
        bzs_buffer_heap_age();
    cr_assert_eq(kept_after_use(2 * MIB), 0);
}

Test(buffer_heap, pages_are_returned_after_a_whole_period_without_use) {
    while (kept_after_use(3 * MIB) == 0)
        continue;
    char *reused = filled(MIB, 1), *live = filled(MIB, 2), *unused = filled(MIB, 3);
    bzs_buffer_free(reused);
    bzs_buffer_free(unused);
    bzs_buffer_heap_age();
    cr_assert(is_resident(reused) && is_resident(unused));
    cr_assert_eq(bzs_buffer_heap_sizes().kept_bytes, 2 * MIB);

    bzs_buffer_free(bzs_buffer_alloc(MIB));
    bzs_buffer_heap_age();
    cr_assert(is_resident(reused) && !is_resident(unused) && !is_resident(unused + MIB - getpagesize()));
    cr_assert_eq(bzs_buffer_heap_sizes().kept_bytes, MIB);
    cr_assert(is_filled(live, MIB, 2));

    bzs_buffer_free(live);
    bzs_buffer_heap_trim();
    cr_assert(!is_resident(reused) && !is_resident(live));
    cr_assert_eq(bzs_buffer_heap_sizes().kept_bytes, 0);
}

Test(buffer_heap, a_database_leaves_half_of_the_heap_and_a_full_heap_uses_malloc) {
    enum { COUNT = BZS_BUFFER_HEAP_SIZE / BZS_LARGE_BUFFER_MAX };
    void *blocks[COUNT], *buffers[COUNT];
    for (size_t i = 0; i < COUNT; i++)
        cr_assert_not_null(blocks[i] = bzs_buffer_heap_env.alloc(NULL, BZS_LARGE_BUFFER_MAX));
    blocks[COUNT - 1] = bzs_buffer_heap_env.realloc(NULL, blocks[COUNT - 1], MIB);
    cr_assert_eq(used_bytes(), BZS_BUFFER_HEAP_SIZE / 2);
    for (size_t i = 0; i < COUNT; i++)
        cr_assert_not_null(buffers[i] = bzs_buffer_alloc(BZS_LARGE_BUFFER_MAX));
    cr_assert_eq(used_bytes(), BZS_BUFFER_HEAP_SIZE);
    for (size_t i = 0; i < COUNT; i++) {
        bzs_buffer_heap_env.free(NULL, blocks[i]);
        bzs_buffer_free(buffers[i]);
    }
}

Test(buffer_heap, the_last_buffer_does_not_grow_beyond_the_heap) {
    enum { COUNT = BZS_BUFFER_HEAP_SIZE / MIB };
    char *buffers[COUNT];
    for (size_t i = 0; i < COUNT - 1; i++)
        buffers[i] = bzs_buffer_alloc(MIB);
    char *last = filled(MIB, 1);
    allocations_left = 0;
    const void *refused = bzs_buffer_resize(last, MIB, MIB + 1);
    allocations_left = -1;
    cr_assert(refused == NULL && is_filled(last, MIB, 1) && used_bytes() == BZS_BUFFER_HEAP_SIZE);
    buffers[COUNT - 1] = bzs_buffer_resize(last, MIB, MIB + 1);
    cr_assert(is_filled(buffers[COUNT - 1], MIB, 1) && used_bytes() == BZS_BUFFER_HEAP_SIZE - MIB);
    for (size_t i = 0; i < COUNT; i++)
        bzs_buffer_free(buffers[i]);
}

Test(buffer_heap, a_buffer_comes_from_malloc_if_no_more_memory_becomes_writable) {
    char *buffer = filled(MIB, 1);
    refuses_protection = true;
    buffer = bzs_buffer_resize(buffer, MIB, 2 * MIB);
    cr_assert(is_filled(buffer, MIB, 1) && used_bytes() == 0);
    bzs_buffer_free(buffer);
}

/** Resizes a buffer at random, and returns NULL if its contents stay intact. */
static void *resize_at_random(void *argument) {
    const int byte = *(const int *)argument;
    unsigned seed = (unsigned)byte;
    char *buffer = NULL;
    bool is_intact = true;
    for (size_t round = 0, old_size = 0; round < 200 && is_intact; round++) {
        const size_t size = 1 + (size_t)rand_r(&seed) % (600 * KIB), kept = old_size < size ? old_size : size;
        buffer = bzs_buffer_resize(buffer, kept, size);
        is_intact = is_filled(buffer, kept, byte);
        memset(buffer, byte, size);
        old_size = size;
        if (round % 8 == 0)
            bzs_buffer_heap_age();
    }
    bzs_buffer_free(buffer);
    return is_intact ? NULL : argument;
}

Test(buffer_heap, the_buffers_of_several_threads_are_separate) {
    int bytes[] = {1, 2, 3, 4};
    pthread_t threads[4];
    for (size_t i = 0; i < 4; i++)
        cr_assert_eq(pthread_create(&threads[i], NULL, resize_at_random, &bytes[i]), 0);
    for (size_t i = 0; i < 4; i++) {
        void *damaged;
        cr_assert(pthread_join(threads[i], &damaged) == 0 && damaged == NULL);
    }
}

static void assert_only_malloc_is_used(void) {
    bzs_buffer_heap_start();
    char *buffer = bzs_buffer_resize(filled(MIB, 1), MIB, 2 * MIB);
    bzs_buffer_heap_trim();
    cr_assert(is_filled(buffer, MIB, 1) && used_bytes() == 0);
    bzs_buffer_free(buffer);
}

Test(buffer_heap_start, without_a_mapping_all_buffers_come_from_malloc) {
    refuses_mappings = true;
    assert_only_malloc_is_used();
}

/* This limit is high enough for the sanitizers. */
static const struct rlimit finite = {(rlim_t)-1 / 4, RLIM_INFINITY};

Test(buffer_heap_start, nothing_is_reserved_under_a_limit_on_the_address_space) {
    cr_assert_eq(setrlimit(RLIMIT_AS, &finite), 0);
    assert_only_malloc_is_used();
}

Test(buffer_heap_start, nothing_is_reserved_under_a_limit_on_the_data) {
    cr_assert_eq(setrlimit(RLIMIT_DATA, &finite), 0);
    assert_only_malloc_is_used();
}
