/**
 * @file
 * @brief Compares the trees of two collections, and counts and refuses their blocks. The test has to be
 * linked with `--wrap=bzd_arena_alloc`.
 */
#ifndef BLITZDB_TESTS_TREE_FIXTURE_H
#define BLITZDB_TESTS_TREE_FIXTURE_H

#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include "collection_fixture.h"
#include "exact_index.h"

static unsigned blocks, refused_block;
static bool refuses_later_blocks;

blitzdb_status real_alloc(struct bzd_arena *arena, size_t size,
                          bzd_ref *ref_out) __asm__("__real_bzd_arena_alloc");
blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size,
                             bzd_ref *ref_out) __asm__("__wrap_bzd_arena_alloc");

blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    const bool is_refused =
        ++blocks == refused_block || (refuses_later_blocks && refused_block != 0 && blocks > refused_block);
    return is_refused ? BLITZDB_NO_MEMORY : real_alloc(arena, size, ref_out);
}

/** Makes the nth allocation from now on fail. It counts either the blocks or the other allocations. */
static inline void fail_allocation(unsigned nth, bool counts_blocks) {
    blocks = 0;
    if (counts_blocks)
        refused_block = nth;
    else
        mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
}

static inline void allow_allocations(void) {
    refused_block = 0;
    mem_env_disarm(disk);
}

static struct bzd_value value_of(const char *key) {
    struct bzd_spot spot;
    struct bzd_value value;
    bzd_store_find_spot(&db->core->store, 0, bzd_slice_of(T(key)), &spot);
    bzd_shard_value(spot.shard, bzd_table_find(bzd_spot_table(&spot), spot.hash, bzd_slice_of(T(key))),
                    &value);
    return value;
}

static bool are_equal(const blitzdb_element *left, const blitzdb_element *right) {
    return left != NULL && bzd_slice_equal(bzd_element_name(left), bzd_element_name(right)) &&
           left->score == right->score && left->expire_at_ms == right->expire_at_ms &&
           bzd_slice_equal(bzd_slice_of(left->value, left->value_size),
                           bzd_slice_of(right->value, right->value_size));
}

/** The order is compared wherever it does not depend on the hashes. */
static void expect_same_values(struct bzd_value value, struct bzd_value model) {
    const bool has_order = !model.trees->shape->is_hashed || bzd_tree_is_compact(model.trees) ||
                           bzd_node_at(model.trees->home.heap, model.trees->root) == NULL;
    cr_assert(bzd_tree_is_valid(&value.trees[0]) && bzd_tree_is_valid(&value.trees[1]));
    cr_assert_eq(bzd_value_count(&value), bzd_value_count(&model));
    cr_assert_eq(bzd_tree_is_compact(value.trees), bzd_tree_is_compact(model.trees));
    expect_exact_index(&value);
    for (uint64_t rank = 0; rank < bzd_value_count(&model); rank++) {
        struct bzd_decoded wanted, got;
        struct bzd_found found;
        bzd_value_at(&model, rank, &wanted);
        bzd_value_at(&value, rank, &got);
        if ((has_order && !are_equal(&got.element, &wanted.element)) ||
            (value.type->find != NULL &&
             !are_equal(bzd_value_find(&value, bzd_element_name(&wanted.element), 0, &found),
                        &wanted.element)))
            cr_assert_fail("a %s of %zu differs at %zu", value.type->name, (size_t)bzd_value_count(&model),
                           (size_t)rank);
    }
}

static inline void expect_same(const char *key, const char *model_key) {
    expect_same_values(value_of(key), value_of(model_key));
}

#endif
