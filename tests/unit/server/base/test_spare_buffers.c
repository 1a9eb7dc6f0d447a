/* Spare buffers: which ones are kept, which one is reused, and when they are freed. */
#include <criterion/criterion.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/input.h"
#include "base/spare_buffers.h"
#include "refuse_allocations.h"

#define MIB ((size_t)1 << 20)

static struct bzs_spare_buffers spares;

static void attach(void) {
    bzs_spare_buffers_attach(&spares);
}

static void detach(void) {
    bzs_spare_buffers_attach(NULL);
    cr_assert(spares.count == 0 && spares.bytes == 0);
}

TestSuite(spare_buffers, .init = attach, .fini = detach);

static void release_new(size_t capacity) {
    bzs_buffer_release((struct bzs_buffer){malloc(capacity), capacity});
}

/** Asks for a new buffer, frees it, and returns the capacity that it had. */
static size_t capacity_for(size_t wanted) {
    const struct bzs_buffer buffer = bzs_buffer_resize((struct bzs_buffer){0}, 0, 0, wanted, 4 * wanted);
    cr_assert_not_null(buffer.data);
    free(buffer.data);
    return buffer.capacity;
}

Test(spare_buffers, the_smallest_that_fits_is_reused) {
    release_new(4 * MIB);
    release_new(1 * MIB);
    release_new(3 * MIB);
    cr_assert_eq(capacity_for(2 * MIB), 3 * MIB);
    cr_assert_eq(capacity_for(2 * MIB), 4 * MIB);
    cr_assert_eq(capacity_for(2 * MIB), 2 * MIB);
    cr_assert_eq(spares.bytes, 1 * MIB);
}

Test(spare_buffers, a_far_larger_one_is_not_reused) {
    release_new(5 * MIB);
    cr_assert_eq(capacity_for(MIB), MIB);
}

Test(spare_buffers, an_unfinished_command_gets_none_beyond_its_limit) {
    static const char received[100 * 1000];
    struct bzs_input input = {0};
    size_t room;
    release_new(4 * MIB);
    cr_assert(bzs_input_append(&input, received, sizeof(received)));
    cr_assert(bzs_input_append(&input, received, 1));
    cr_assert_leq(input.capacity, 2 * bzs_input_size(&input));
    bzs_input_deinit(&input);

    cr_assert(bzs_input_append(&input, received, sizeof(received)));
    cr_assert_not_null(bzs_input_room(&input, 500 * MIB, SIZE_MAX, &room));
    cr_assert_leq(input.capacity, 34 * sizeof(received));
    bzs_input_deinit(&input);
}

Test(spare_buffers, their_number_and_size_are_limited) {
    release_new(BZS_SPARE_BUFFER_SIZE_MIN - 1);
    release_new(BZS_SPARE_BYTES_MAX + 1);
    cr_assert_eq(spares.count, 0);
    for (unsigned i = 0; i < BZS_SPARE_BUFFERS_MAX + 3; i++)
        release_new(MIB);
    cr_assert_eq(spares.count, BZS_SPARE_BUFFERS_MAX);
    release_new(BZS_SPARE_BYTES_MAX - 2 * MIB);
    cr_assert(spares.count == 3 && spares.bytes == BZS_SPARE_BYTES_MAX);
}

Test(spare_buffers, one_that_stays_unused_is_freed) {
    release_new(1 * MIB);
    release_new(2 * MIB);
    bzs_spare_buffers_age();
    cr_assert_eq(spares.count, 2);
    bzs_buffer_release(bzs_buffer_resize((struct bzs_buffer){0}, 0, 0, MIB, MIB));
    bzs_spare_buffers_age();
    cr_assert_eq(spares.bytes, 1 * MIB);
    bzs_spare_buffers_age();
    cr_assert_eq(spares.count, 0);
}

Test(spare_buffers, a_thread_without_spares_keeps_nothing) {
    detach();
    release_new(MIB);
    bzs_spare_buffers_age();
    cr_assert_eq(capacity_for(MIB / 2), MIB / 2);
}

Test(spare_buffers, resizing_keeps_the_bytes_even_without_memory) {
    for (size_t offset = 0; offset <= 2; offset += 2)
        for (int has_spare = 0; has_spare <= 1; has_spare++) {
            const struct bzs_buffer old = {strdup("abcdef"), 7};
            allocations_left = 0;
            const char *refused = bzs_buffer_resize(old, offset, 4, MIB, 2 * MIB).data;
            allocations_left = -1;
            cr_assert_null(refused);
            if (has_spare)
                release_new(2 * MIB);
            const struct bzs_buffer larger = bzs_buffer_resize(old, offset, 4, MIB, 2 * MIB);
            cr_assert_eq(larger.capacity, has_spare ? 2 * MIB : MIB);
            cr_assert_arr_eq(larger.data, offset == 0 ? "abcd" : "cdef", 4);
            free(larger.data);
        }
}
