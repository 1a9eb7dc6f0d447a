/** Tests the order of members with equal scores. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "types/sorted_set_items.h"

enum { NAME_SIZE_MAX = 26 };

/**
 * Allocates a name of exactly this size, so that a sanitizer notices a read beyond it. Two such names differ
 * first at `position`. Their later bytes are in the opposite order.
 */
static uint8_t *create_name(size_t size, size_t position, uint8_t byte) {
    uint8_t *name = malloc(size > 0 ? size : 1);
    cr_assert_not_null(name);
    for (size_t at = 0; at < size; at++)
        name[at] = at < position ? 'a' : (uint8_t)(at == position ? byte : ~byte);
    return name;
}

static int sign_of(int order) {
    return (order > 0) - (order < 0);
}

static void check_order(size_t left_size, size_t right_size, size_t position) {
    uint8_t *low = create_name(left_size, position, 0x7F), *high = create_name(right_size, position, 0x80);
    const struct bzd_slice left = {low, left_size}, right = {high, right_size};
    const int expected = sign_of(bzd_slice_compare(left, right));

    cr_assert_eq(sign_of(compare_names(left, right)), expected, "sizes %zu and %zu, position %zu", left_size,
                 right_size, position);
    cr_assert_eq(sign_of(compare_names(right, left)), -expected);

    free(low);
    free(high);
}

Test(sorted_set_items, orders_names_by_their_first_different_byte_and_then_by_size) {
    for (size_t left_size = 0; left_size <= NAME_SIZE_MAX; left_size++)
        for (size_t right_size = 0; right_size <= NAME_SIZE_MAX; right_size++)
            for (size_t position = 0; position <= NAME_SIZE_MAX; position++)
                check_order(left_size, right_size, position);
}
