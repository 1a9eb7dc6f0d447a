/* One call that fills an empty collection gives the same result as a call for each element. The linker sends
 * bzd_arena_alloc() here, so that blocks can be counted and refused. */
#include "write/core.h" /* before the fixture, whose `db` its parameters would shadow */

#include <math.h>

#include "collection_fixture.h"
#include "rng.h"

enum { COUNT_MAX = 5000, NAME_SIZE_MAX = 400 };

static char names[COUNT_MAX][NAME_SIZE_MAX];
static blitzdb_element elements[COUNT_MAX];
static struct rng rng = {1};
static unsigned blocks, refused_block;

blitzdb_status real_alloc(struct bzd_arena *arena, size_t size,
                          bzd_ref *ref_out) __asm__("__real_bzd_arena_alloc");
blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size,
                             bzd_ref *ref_out) __asm__("__wrap_bzd_arena_alloc");

blitzdb_status counted_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    return ++blocks == refused_block ? BLITZDB_NO_MEMORY : real_alloc(arena, size, ref_out);
}

TestSuite(collection_load, .init = fixture_open, .fini = fixture_close);

/** Invents elements of which some repeat a name, share a score, are numbers or begin with a set's mark. */
static void invent(size_t count, size_t size_max) {
    for (size_t i = 0; i < count; i++) {
        const unsigned number = (unsigned)rng_below(&rng, 4 * count);
        size_t size = (size_t)sprintf(names[i],
                                      number % 3 == 0   ? "%u"
                                      : number % 3 == 1 ? "\xfe%u"
                                                        : "n%u",
                                      number);
        memset(names[i] + size, '.', NAME_SIZE_MAX - size);
        size = number % 3 == 2 ? size + number % (size_max - size) : size;
        const double score = (double)rng_below(&rng, count) - (double)(count / 2);
        elements[i] =
            (blitzdb_element){names[i], size, names[i / 2], rng_below(&rng, 30), i % 9 ? score : -0.0, 0};
    }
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
           left->score == right->score &&
           bzd_slice_equal(bzd_slice_of(left->value, left->value_size),
                           bzd_slice_of(right->value, right->value_size));
}

/** The order is compared wherever it does not depend on the hashes. */
static void expect_same(const char *key, const char *model_key) {
    const struct bzd_value value = value_of(key), model = value_of(model_key);
    const bool has_order = !model.trees->shape->is_hashed || bzd_tree_is_compact(model.trees) ||
                           bzd_node_at(model.trees->home.heap, model.trees->root) == NULL;
    cr_assert(bzd_tree_is_valid(&value.trees[0]) && bzd_tree_is_valid(&value.trees[1]));
    cr_assert_eq(bzd_value_count(&value), bzd_value_count(&model));
    cr_assert_eq(bzd_tree_is_compact(value.trees), bzd_tree_is_compact(model.trees));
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

static void compare_with_single_calls(uint32_t type, size_t count, unsigned flags) {
    blitzdb_outcome sum = {0};
    (void)del_text(db, "bulk");
    (void)del_text(db, "model");
    for (size_t i = 0; i < count; i++) {
        if (blitzdb_collection_add(db, T("model"), type, 1, &elements[i], flags, &outcome) != BLITZDB_OK)
            cr_assert_fail("element %zu was refused", i);
        sum.added += outcome.added;
        sum.updated += outcome.updated;
    }
    OK(blitzdb_collection_add(db, T("bulk"), type, count, elements, flags, &outcome));
    cr_assert(outcome.added == sum.added && outcome.updated == sum.updated);
    expect_same("bulk", "model");
}

/* The sizes give one page, a compact tree of several pages, and one and two levels of nodes. */
Test(collection_load, agrees_with_single_calls) {
    static const size_t counts[] = {8, 100, 140, 400, COUNT_MAX};
    for (uint32_t type = HASH; type <= LIST; type++)
        for (size_t i = 0; i < 2 * sizeof counts / sizeof counts[0]; i++) {
            invent(counts[i / 2], i % 2 == 0 ? 40 : NAME_SIZE_MAX);
            compare_with_single_calls(type, counts[i / 2], 0);
        }
}

Test(collection_load, is_replayed_and_can_be_changed) {
    for (uint32_t type = HASH; type <= LIST; type++) {
        invent(600, NAME_SIZE_MAX);
        compare_with_single_calls(type, 300, 0);
        OK(blitzdb_collection_add(db, T("bulk"), type, 300, elements + 300, 0, NULL));
        OK(blitzdb_collection_add(db, T("model"), type, 300, elements + 300, 0, NULL));
        expect_same("bulk", "model");
        reopen();
        expect_same("bulk", "model");
    }
}

Test(collection_load, conditions_apply_to_repeats) {
    invent(300, 40);
    compare_with_single_calls(SORTED, 300, BLITZDB_ONLY_NEW);
    compare_with_single_calls(SORTED, 300, BLITZDB_ONLY_GREATER);
    OK(blitzdb_collection_add(db, T("none"), SORTED, 300, elements, BLITZDB_ONLY_EXISTING, NULL));
    cr_assert_eq(exists_text(db, "none"), BLITZDB_NOT_FOUND);
}

Test(collection_load, expiries_and_bad_scores_are_not_overlooked) {
    invent(20, 40);
    elements[19].score = NAN;
    elements[19].expire_at_ms = BLITZDB_EXPIRE_MAX_MS;
    cr_assert_eq(blitzdb_collection_add(db, T("k"), SORTED, 20, elements, 0, NULL), BLITZDB_NOT_A_NUMBER);
    OK(blitzdb_collection_add(db, T("k"), HASH, 20, elements, 0, NULL));
    const struct bzd_value value = value_of("k");
    cr_assert(bzd_value_has_deadlines(&value));
}

Test(collection_load, a_push_to_the_head_reverses) {
    OK(blitzdb_list_push_many(db, T("k"), BLITZDB_LIST_HEAD, parse("a b c d e f g h i"), parsed, 0,
                              &outcome));
    cr_assert_eq(outcome.length, 9);
    cr_assert_str_eq(all(db, "k"), "i h g f e d c b a");
    reopen();
    cr_assert_str_eq(all(db, "k"), "i h g f e d c b a");
}

Test(collection_load, allocates_each_page_once) {
    for (size_t i = 0; i < COUNT_MAX; i++)
        elements[i] =
            (blitzdb_element){names[i], (size_t)sprintf(names[i], "name%zu", i), .score = (double)(i % 77)};
    for (uint32_t type = HASH; type <= LIST; type++) {
        blocks = 0;
        OK(blitzdb_collection_add(db, &type, sizeof type, type, COUNT_MAX, elements, 0, NULL));
        cr_assert_leq(blocks, COUNT_MAX / 32);
    }
}

/** Adds the elements while one allocation fails. Either all are there afterwards, or nothing is left. */
static void add_despite_fault(uint32_t type, size_t count) {
    const uint64_t bytes = bzd_store_data_bytes(&db->core->store);
    blitzdb_status status = blitzdb_collection_add(db, T("k"), type, count, elements, 0, NULL);
    refused_block = 0;
    mem_env_disarm(disk);
    if (status == BLITZDB_OK) {
        expect_same("k", "model");
        OK(del_text(db, "k"));
    } else {
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
    }
    bzd_store_clear_away(&db->core->store);
    cr_assert_eq(bzd_store_data_bytes(&db->core->store), bytes);
}

Test(collection_load, survives_every_refused_allocation) {
    for (uint32_t type = HASH; type <= LIST; type++) {
        invent(200, NAME_SIZE_MAX);
        compare_with_single_calls(type, 200, 0);
        OK(del_text(db, "bulk"));
        bzd_store_clear_away(&db->core->store);
        for (unsigned nth = 1; nth == 1 || blocks >= nth; nth++) {
            blocks = 0;
            refused_block = nth;
            add_despite_fault(type, 200);
        }
        for (uint64_t nth = 1; nth <= 16; nth++) {
            mem_env_fail(disk, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
            add_despite_fault(type, 200);
        }
    }
}
