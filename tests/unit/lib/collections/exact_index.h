/**
 * @file
 * @brief Checks the name index of a sorted set.
 */
#ifndef BLITZDB_TESTS_EXACT_INDEX_H
#define BLITZDB_TESTS_EXACT_INDEX_H

#include <criterion/criterion.h>

#include "types/value.h"

/** Checks that the index has one item for each member, which leads to that member. */
static void expect_exact_index(const struct bzd_value *value) {
    const struct bzd_tree *index = &value->trees[1];
    struct bzd_place place;
    if (index->root == 0)
        return;
    bzd_place_at_rank(&place, index, 0);
    do {
        blitzdb_element member;
        struct bzd_found found;
        value->type->follow(value->trees, bzd_place_item(&place), &member);
        if (bzd_value_find(value, bzd_element_name(&member), 0, &found) == NULL)
            cr_assert_fail("an index item has a name or an address that the ordered tree lacks");
        if (bzd_heap_hash(place.heap, bzd_element_name(&member)) != bzd_load_u32(bzd_place_item(&place).data))
            cr_assert_fail("an index item leads to another member");
    } while (bzd_place_step(&place, false));
    cr_assert_eq(bzd_tree_count(index->home.heap, index->root), bzd_value_count(value));
}

#endif
