/* bzd_tree_owns_all() finds every shared block, although it skips the nodes that it has checked before. */
#include "pages/tree_bulk.h"
#include "rng.h"
#include "tree_fixture.h"

TestSuite(shared_pages, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { COPIES = 3, ITEM_SIZE = 250, LENGTH = 20000 };

static struct rng rng = {1};

static void insert(struct bzd_tree *tree, uint64_t rank) {
    static const char bytes[ITEM_SIZE];
    struct bzd_place place;
    bzd_place_at_rank(&place, tree, rank);
    OK(bzd_tree_insert(tree, &place, &(struct bzd_item){.parts = {{bytes, sizeof bytes}}}));
}

/** Returns a list with three levels of nodes. */
static struct bzd_tree make_tree(void) {
    struct bzd_tree tree = {{&db->core->store.heap, 0}, bzd_type_list.shapes, 0};
    for (uint64_t i = 0; i < LENGTH; i++)
        insert(&tree, i);
    cr_assert_eq(bzd_node_at(tree.home.heap, tree.root)->head.size, 2);
    return tree;
}

static void release(const struct bzd_tree *tree) {
    bzd_heap_release(tree->home.heap, tree->root);
    bzd_heap_collect_bytes(tree->home.heap, UINT64_MAX);
}

static void expect_exact_answer(const struct bzd_tree *tree) {
    cr_assert(bzd_tree_is_valid(tree));
    cr_assert_eq(bzd_tree_owns_all(tree, LENGTH),
                 bzd_tree_shared_bytes(tree->home.heap, tree->root, true) == 0);
}

/** Inserts or removes items at a random rank. Long ranges make the tree split, merge and lose nodes. */
static void change(struct bzd_tree *tree) {
    const uint64_t count = bzd_tree_count(tree->home.heap, tree->root);
    const uint64_t rank = rng_below(&rng, count + 1);
    const uint64_t most = rng_below(&rng, 2) == 0 ? 1 : rng_below(&rng, 1000);
    if (rng_below(&rng, 3) == 0)
        for (uint64_t i = 0; i < most; i++)
            insert(tree, rank);
    else
        OK(bzd_tree_cut(tree, rank, most < count - rank ? most : count - rank));
}

Test(shared_pages, are_found_while_copies_change) {
    struct bzd_tree trees[COPIES] = {make_tree(), make_tree(), make_tree()};
    for (unsigned round = 0; round < 600; round++) {
        struct bzd_tree *tree = &trees[rng_below(&rng, COPIES)];
        const struct bzd_tree other = trees[rng_below(&rng, COPIES)];
        if (rng_below(&rng, 10) == 0) {
            bzd_heap_retain(other.home.heap, other.root);
            release(tree);
            *tree = other;
        }
        change(tree);
        for (unsigned i = 0; i < COPIES; i++)
            expect_exact_answer(&trees[i]);
    }
    for (unsigned i = 0; i < COPIES; i++)
        release(&trees[i]);
}

/* A collection that was copied or renamed gets its new blocks from the arena of its new key. */
Test(shared_pages, a_cursor_follows_blocks_through_all_arenas) {
    struct bzd_tree tree = {{&db->core->store.heap, 0}, bzd_type_list.shapes, 0};
    struct bzd_place stepped, sought;
    for (uint64_t i = 0; i < LENGTH; i++) {
        tree.home.arena = (unsigned)rng_below(&rng, BZD_HEAP_ARENAS);
        bzd_place_at_rank(&sought, &tree, i);
        OK(bzd_tree_insert(&tree, &sought, &(struct bzd_item){.parts = {{&i, sizeof i}}}));
    }

    bzd_place_at_rank(&stepped, &tree, 0);
    for (uint64_t i = 0; i < LENGTH; i++, (void)bzd_place_step(&stepped, false)) {
        bzd_place_at_rank(&sought, &tree, i);
        cr_assert(sought.body == stepped.body && memcmp(sought.body, &i, sizeof i) == 0);
    }
    release(&tree);
}

/* The copy keeps one page of the original, and none of its nodes. */
Test(shared_pages, are_found_after_a_copy_has_shrunk_to_any_page) {
    const struct bzd_tree tree = make_tree();
    for (uint64_t rank = 0; rank < LENGTH - 40; rank += 997) {
        struct bzd_tree copy = tree;
        cr_assert(bzd_tree_owns_all(&tree, LENGTH));
        bzd_heap_retain(copy.home.heap, copy.root);

        OK(bzd_tree_cut(&copy, rank + 40, LENGTH - rank - 40));
        OK(bzd_tree_cut(&copy, 0, rank));
        bzd_heap_collect_bytes(copy.home.heap, UINT64_MAX);

        cr_assert_not(bzd_tree_owns_all(&tree, LENGTH));
        expect_exact_answer(&tree);
        expect_exact_answer(&copy);
        release(&copy);
    }
    release(&tree);
}

/* The copy's root is replaced by the last node, which is shared, and then by the only page of that node. */
Test(shared_pages, are_found_after_a_copy_has_dropped_a_node_with_one_child) {
    struct bzd_tree tree = {{&db->core->store.heap, 0}, bzd_type_list.shapes, 0};
    struct bzd_place last = {0};
    uint64_t count = 0;
    while (last.depth < 2) {
        insert(&tree, count);
        bzd_place_at_rank(&last, &tree, count++);
    }
    cr_assert(last.nodes[1]->head.count == 2 && bzd_tree_owns_all(&tree, LENGTH));
    /* This leaves one page in the last node, and the node before it is too full for a merge. */
    OK(bzd_tree_cut(&tree, count - last.page->head.count, last.page->head.count));
    bzd_place_at_rank(&last, &tree, bzd_tree_count(tree.home.heap, tree.root));
    struct bzd_tree copy = tree;
    bzd_heap_retain(copy.home.heap, copy.root);

    OK(bzd_tree_cut(&copy, 0, last.nodes[0]->items - last.page->head.count));

    bzd_heap_collect_bytes(copy.home.heap, UINT64_MAX);
    expect_exact_answer(&tree);
    release(&copy);
    release(&tree);
}

Test(shared_pages, a_shared_page_of_the_name_index_keeps_a_pop_atomic) {
    const blitzdb_range range = {sizeof range, .limit = 60};
    fill("k", SORTED, 0, 600, 0);
    fill("model", SORTED, 0, 600, 0);
    const struct bzd_tree index = value_of("k").trees[1];
    bzd_heap_retain(index.home.heap, index.root);
    refuses_later_blocks = true;
    blitzdb_status status = BLITZDB_NO_MEMORY;

    for (refused_block = 1; status == BLITZDB_NO_MEMORY; refused_block++) {
        expect_same("k", "model");
        blocks = 0;
        status = blitzdb_collection_take(db, T("k"), SORTED, &range, NULL, NULL, NULL);
    }

    OK(status);
    refused_block = 0;
    release(&index);
}

Test(shared_pages, a_large_tree_is_checked_over_several_calls) {
    const struct bzd_tree tree = make_tree();
    unsigned calls = 1;

    while (!bzd_tree_owns_all(&tree, 1) && calls < LENGTH)
        calls++;

    cr_assert(calls > 2 && calls < 10, "%u calls", calls);
    cr_assert(bzd_tree_owns_all(&tree, 1));
    release(&tree);
}

/* A caller whose check fails copies the paths to its items, and the next check has to visit those copies. */
Test(shared_pages, the_check_catches_up_with_a_caller_that_copies_paths) {
    enum { CHANGES = 20, CALLS_MAX = 20 };
    struct bzd_tree tree = make_tree();
    const struct bzd_heap *heap = tree.home.heap;
    while (bzd_node_at(heap, tree.root)->head.count < CHANGES)
        insert(&tree, 1);
    const uint64_t stride = bzd_tree_count(heap, tree.root) / CHANGES;
    unsigned calls = 1;

    for (; !bzd_tree_owns_all(&tree, CHANGES) && calls < CALLS_MAX; calls++) {
        const struct bzd_tree original = tree;
        bzd_heap_retain(heap, original.root);
        for (uint64_t i = 0; i < CHANGES; i++)
            OK(bzd_tree_cut(&tree, i * stride, 1));
        release(&original);
    }

    cr_assert_lt(calls, CALLS_MAX);
    release(&tree);
}
