/**
 * @file
 * @brief Checks the name index of a sorted set.
 */
#ifndef BLITZDB_TESTS_EXACT_INDEX_H
#define BLITZDB_TESTS_EXACT_INDEX_H

#include <criterion/criterion.h>

#include "types/value.h"

/** Checks that the index has one item for each member, which leads to that member, and at most one sample. */
static void expect_exact_index(const struct bzd_value *value) {
    const struct bzd_tree *index = &value->trees[1];
    struct bzd_place place;
    uint8_t scratch[BZD_FOLLOW_SCRATCH];
    uint64_t samples = 0;
    if (index->root == 0)
        return;
    bzd_place_at_rank(&place, index, 0);
    do {
        const struct bzd_slice item = value->type->follow(value->trees, bzd_place_item(&place), scratch);
        uint32_t hash = 0;
        if (item.data != NULL) {
            struct bzd_decoded member;
            value->type->decode(item, &member);
            hash = bzd_heap_hash(place.heap, bzd_element_name(&member.element));
        }
        samples += item.data == NULL;
        if (hash != bzd_load_u32(bzd_place_item(&place).data))
            cr_assert_fail("an index item leads to another member");
    } while (bzd_place_step(&place, false));
    cr_assert_leq(samples, 1);
    cr_assert_eq(bzd_tree_count(index->home.heap, index->root) - samples, bzd_value_count(value));
}

#endif
