/* Slices and growing buffers. */
#include <criterion/criterion.h>

#include "base/bytes.h"
#include "copy_check.h"

/** An environment whose allocator can be told to refuse. */
struct meter {
    blitzdb_env env;
    bool refuse;
};

static void *metered_realloc(void *user, void *memory, size_t size) {
    const struct meter *meter = user;
    const blitzdb_env *real = blitzdb_env_default();
    return meter->refuse ? NULL : real->realloc(real->user, memory, size);
}

static void meter_init(struct meter *meter) {
    meter->env = *blitzdb_env_default();
    meter->env.user = meter;
    meter->env.realloc = metered_realloc;
    meter->refuse = false;
}

/* Slices compare by bytes, and an empty one may be NULL. */
Test(slice, equality) {
    cr_assert(bzd_slice_equal(bzd_slice_of("ab", 2), bzd_slice_of("abc", 2)));
    cr_assert_not(bzd_slice_equal(bzd_slice_of("ab", 2), bzd_slice_of("ac", 2)));
    cr_assert_not(bzd_slice_equal(bzd_slice_of("ab", 2), bzd_slice_of("ab", 1)));
    cr_assert(bzd_slice_equal(bzd_slice_of(NULL, 0), bzd_slice_of("x", 0)));
    cr_assert_not(bzd_slice_equal(bzd_slice_of("a\0b", 3), bzd_slice_of("a\0c", 3)));
}

/* Each range of sizes is compared in its own way, and must see every byte of the slice and no other. */
Test(slice, differs_in_any_byte) {
    for (size_t size = 0; size <= 40; size++) {
        for (size_t changed = 0; changed < size + 2; changed++) {
            uint8_t left[42] = {0}, right[42] = {0};
            right[changed] = 1;
            const bool is_outside = changed == 0 || changed == size + 1;
            cr_assert_eq(bzd_slice_equal(bzd_slice_of(left + 1, size), bzd_slice_of(right + 1, size)),
                         is_outside, "byte %zu of %zu", changed, size);
        }
    }
}

/* A fresh buffer is empty and owns nothing. */
Test(buffer, begins_empty) {
    struct bzd_buffer buffer;
    bzd_buffer_init(&buffer, blitzdb_env_default());

    cr_assert_null(buffer.data);
    cr_assert_eq(buffer.size, 0);
    bzd_buffer_deinit(&buffer);
}

/* Appended pieces follow each other. */
Test(buffer, append_joins_pieces) {
    struct bzd_buffer buffer;
    bzd_buffer_init(&buffer, blitzdb_env_default());

    for (int i = 0; i < 1000; i++) {
        char byte = (char)i;
        cr_assert_eq(bzd_buffer_append(&buffer, &byte, 1), BLITZDB_OK);
    }

    cr_assert_eq(buffer.size, 1000);
    for (int i = 0; i < 1000; i++)
        cr_assert_eq(buffer.data[i], (uint8_t)i);
    bzd_buffer_deinit(&buffer);
}

/* Appending nothing works without memory and without data. */
Test(buffer, append_nothing) {
    struct meter meter;
    meter_init(&meter);
    meter.refuse = true;
    struct bzd_buffer buffer;
    bzd_buffer_init(&buffer, &meter.env);

    cr_assert_eq(bzd_buffer_append(&buffer, NULL, 0), BLITZDB_OK);

    cr_assert_eq(buffer.size, 0);
    bzd_buffer_deinit(&buffer);
}

/* The capacity doubles, so that appending bytes one by one is not quadratic. */
Test(buffer, capacity_doubles) {
    struct bzd_buffer buffer;
    bzd_buffer_init(&buffer, blitzdb_env_default());
    cr_assert_eq(bzd_buffer_reserve(&buffer, 1000), BLITZDB_OK);
    buffer.size = 1000;

    cr_assert_eq(bzd_buffer_append(&buffer, "x", 1), BLITZDB_OK);

    cr_assert_geq(buffer.capacity, 2000);
    bzd_buffer_deinit(&buffer);
}

/* Room that was reserved is used without another allocation. */
Test(buffer, reserve_keeps_its_promise) {
    struct meter meter;
    meter_init(&meter);
    struct bzd_buffer buffer;
    bzd_buffer_init(&buffer, &meter.env);
    cr_assert_eq(bzd_buffer_reserve(&buffer, 500), BLITZDB_OK);
    char data[500] = {1};

    meter.refuse = true;
    cr_assert_eq(bzd_buffer_append(&buffer, data, sizeof data), BLITZDB_OK);

    cr_assert_eq(buffer.size, 500);
    bzd_buffer_deinit(&buffer);
}

/* A refused allocation leaves the buffer as it was. */
Test(buffer, out_of_memory_changes_nothing) {
    struct meter meter;
    meter_init(&meter);
    struct bzd_buffer buffer;
    bzd_buffer_init(&buffer, &meter.env);
    cr_assert_eq(bzd_buffer_append(&buffer, "abc", 3), BLITZDB_OK);
    char large[4096] = {0};

    meter.refuse = true;
    cr_assert_eq(bzd_buffer_append(&buffer, large, sizeof large), BLITZDB_NO_MEMORY);

    cr_assert_eq(buffer.size, 3);
    cr_assert_arr_eq(buffer.data, "abc", 3);
    bzd_buffer_deinit(&buffer);
}

/* A size no address space holds is refused before the arithmetic overflows. */
Test(buffer, size_overflow_is_no_memory) {
    struct meter meter;
    meter_init(&meter);
    struct bzd_buffer buffer;
    bzd_buffer_init(&buffer, &meter.env);
    cr_assert_eq(bzd_buffer_append(&buffer, "abc", 3), BLITZDB_OK);

    cr_assert_eq(bzd_buffer_reserve(&buffer, SIZE_MAX), BLITZDB_NO_MEMORY);
    meter.refuse = true; /* the largest size that can be asked for reaches the allocator */
    cr_assert_eq(bzd_buffer_reserve(&buffer, SIZE_MAX - 3), BLITZDB_NO_MEMORY);

    cr_assert_eq(buffer.size, 3);
    bzd_buffer_deinit(&buffer);
}

/* Clearing keeps a small buffer's memory for the next use and gives a large one's back. */
Test(buffer, clear_keeps_up_to_a_limit) {
    struct bzd_buffer buffer;
    bzd_buffer_init(&buffer, blitzdb_env_default());
    cr_assert_eq(bzd_buffer_reserve(&buffer, 100), BLITZDB_OK);
    buffer.size = 100;
    const size_t capacity = buffer.capacity;

    bzd_buffer_clear(&buffer, capacity);
    cr_assert_eq(buffer.size, 0);
    cr_assert_eq(buffer.capacity, capacity);

    bzd_buffer_clear(&buffer, capacity - 1);
    cr_assert_eq(buffer.capacity, 0);
    cr_assert_null(buffer.data);
    bzd_buffer_deinit(&buffer);
}

/* A buffer stays in the caller's room until that is too small, and also if the allocation fails. */
Test(buffer, leaves_the_room_of_the_caller) {
    struct meter meter;
    meter_init(&meter);
    uint8_t room[8] = "abc";
    struct bzd_buffer buffer = {.env = &meter.env, .data = room, .size = 3, .capacity = sizeof room};

    meter.refuse = true;
    cr_assert_eq(bzd_buffer_reserve_beyond(&buffer, room, 5), BLITZDB_OK);
    cr_assert_eq(bzd_buffer_reserve_beyond(&buffer, room, 6), BLITZDB_NO_MEMORY);
    cr_assert(buffer.data == room && buffer.size == 3 && buffer.capacity == sizeof room);
    meter.refuse = false;
    cr_assert_eq(bzd_buffer_reserve_beyond(&buffer, room, 6), BLITZDB_OK);
    cr_assert_eq(bzd_buffer_reserve_beyond(&buffer, room, 1000), BLITZDB_OK);

    cr_assert(buffer.data != room && buffer.size == 3 && buffer.capacity >= 1003);
    cr_assert_arr_eq(buffer.data, "abc", 3);
    bzd_buffer_free_beyond(&buffer, room);
}

Test(copy, is_exact_at_every_distance) {
    check_long_copies(bzd_copy_long);
}
