/* The pages of a long collection have spare room, most of all at its ends, so that their items seldom move.
 */
#include "tree_fixture.h"

TestSuite(end_pages, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { LENGTH = 3000, ITEM_SIZE = 80 };

static void push(unsigned end) {
    static const char item[ITEM_SIZE];
    cr_assert_eq(blitzdb_list_push(db, T("list"), end, item, sizeof item), BLITZDB_OK);
}

static void pop(unsigned end) {
    char item[ITEM_SIZE];
    size_t size;
    cr_assert_eq(blitzdb_list_pop(db, T("list"), end, item, sizeof item, &size), BLITZDB_OK);
}

static void fill_list(void) {
    for (unsigned i = 0; i < LENGTH; i++)
        push(i % 2);
    blocks = 0;
}

Test(end_pages, a_queue_allocates_for_few_items) {
    fill_list();
    for (unsigned end = 0; end < 2; end++, blocks = 0) {
        for (unsigned i = 0; i < LENGTH; i++) {
            push(end);
            pop(1 - end);
        }
        cr_assert_lt(blocks, LENGTH / 4);
    }
}

Test(end_pages, a_stack_keeps_its_page_at_any_height) {
    fill_list();
    for (unsigned height = 0; height < 100; height++, blocks = 0) {
        for (unsigned i = 0; i < 20; i++) {
            push(1);
            pop(1);
        }
        push(1);
        cr_assert_lt(blocks, 8);
    }
}

Test(end_pages, pushes_leave_little_spare_room_and_only_at_the_ends) {
    for (unsigned i = 0; i < LENGTH; i++) {
        push(i % 2);
        const struct bzd_value list = value_of("list");
        const size_t share = bzd_tree_bytes(list.trees->home.heap, list.trees->root) / 32;
        struct bzd_place place;
        for (uint64_t rank = 0; rank <= i; rank += place.page->head.count) {
            bzd_place_at_rank(&place, list.trees, rank);
            const bool is_end = place.depth > 0 && (rank == 0 || rank + place.page->head.count > i);
            const size_t spare = !is_end ? 0 : share < 1024 ? share : 1024;
            const size_t size = offsetof(struct bzd_page, bytes) + bzd_page_weight(place.page, 0);
            if (place.page->block_size > bzd_arena_block_size(size + spare))
                cr_assert_fail("a page of %zu bytes takes %u", size, place.page->block_size);
        }
    }
}

static const void *address_at(const char *key, uint64_t rank) {
    const struct bzd_value value = value_of(key);
    struct bzd_place place;
    bzd_place_at_rank(&place, value.trees, rank);
    return place.body;
}

Test(end_pages, pushes_and_pops_seldom_move_the_neighbour) {
    char item[8];
    size_t size;
    fill("list", LIST, 0, LENGTH, 0);
    for (unsigned end = 0; end < 2; end++) {
        unsigned moves = 0;
        for (uint64_t i = 0, length = LENGTH; i < 2 * LENGTH; i++) {
            const bool pushes = i < LENGTH, is_head = end == BLITZDB_LIST_HEAD;
            const void *before = address_at("list", is_head ? !pushes : length - 1 - !pushes);

            OK(pushes ? blitzdb_list_push(db, T("list"), end, T("element"))
                      : blitzdb_list_pop(db, T("list"), end, item, sizeof item, &size));

            length = pushes ? length + 1 : length - 1;
            moves += address_at("list", is_head ? pushes : length - 1 - pushes) != before;
        }
        cr_assert_lt(moves, LENGTH / 2, "end %u", end);
    }
}

/* In a hash that is not compact, the last field of a page may take the position of a removed field. */
Test(end_pages, a_compact_hash_of_several_pages_keeps_its_order) {
    fill("k", HASH, 0, 300, 0);
    fill("model", HASH, 1, 300, 0);

    OK(blitzdb_collection_remove(db, T("k"), HASH, parse("00000000"), parsed, NULL));

    expect_same("k", "model");
}

Test(end_pages, a_growing_set_allocates_for_few_members) {
    fill("set", SET, 0, LENGTH, 0);
    blocks = 0;

    fill("set", SET, LENGTH, 2 * LENGTH, 0);

    cr_assert_lt(blocks, LENGTH / 4);
}
