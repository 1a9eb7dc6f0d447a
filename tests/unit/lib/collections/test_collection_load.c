/* One call that adds or removes many elements gives the same result as a call for each element. */
#include <math.h>

#include "rng.h"
#include "tree_fixture.h"

enum { COUNT_MAX = 5000, NAME_SIZE_MAX = 400 };

static char names[COUNT_MAX][NAME_SIZE_MAX];
static blitzdb_element elements[COUNT_MAX];
static struct rng rng = {1};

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

/* -- Collections that already have elements ---------------------------------------------------------- */

enum step_kind { ADDS, ADDS_AT_HEAD, REMOVES, CUTS };

struct step {
    enum step_kind kind;
    uint32_t type;
    size_t first, count; /**< indexes of `elements`, or ranks */
};

static blitzdb_status run_step(const char *key, struct step step) {
    const blitzdb_element *some = elements + step.first;
    const blitzdb_range range = {sizeof range, .offset = step.first, .limit = step.count};
    if (step.kind == ADDS)
        return blitzdb_collection_add(db, T(key), step.type, step.count, some, 0, &outcome);
    if (step.kind == ADDS_AT_HEAD)
        return blitzdb_list_push_many(db, T(key), BLITZDB_LIST_HEAD, step.count, some, 0, &outcome);
    if (step.kind == REMOVES)
        return blitzdb_collection_remove(db, T(key), step.type, step.count, some, &outcome);
    return blitzdb_collection_take(db, T(key), step.type, &range, NULL, NULL, &outcome);
}

/** Runs a step at once on "bulk", with every allocation refused in turn, and singly on "model". */
static void compare_step(struct step step, bool has_faults) {
    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (unsigned nth = 1; status == BLITZDB_NO_MEMORY; nth += 1 + nth / 4) {
        blocks = 0;
        refused_block = has_faults ? nth : 0;
        status = run_step("bulk", step);
        refused_block = 0;
        if (status != BLITZDB_OK)
            expect_same("bulk", "model");
    }
    OK(status);
    blitzdb_outcome left = outcome;
    for (size_t i = 0; i < step.count; i++) {
        if (run_step("model", (struct step){step.kind, step.type, step.first + (step.kind == CUTS ? 0 : i),
                                            1}) != BLITZDB_OK)
            cr_assert_fail("element %zu was refused", i);
        left.added -= outcome.added;
        left.updated -= outcome.updated;
        left.removed -= outcome.removed;
    }
    cr_assert(left.added == 0 && left.updated == 0 && left.removed == 0);
    expect_same("bulk", "model");
}

/** Invents distinct names, a few of them blobs. The scores ascend in runs, which overlap and have ties. */
static void invent_distinct(void) {
    size_t score = 0;
    for (size_t i = 0; i < COUNT_MAX; i++) {
        memset(names[i], '.', NAME_SIZE_MAX);
        const size_t size = (size_t)sprintf(names[i], "n%zu", i * 7919 % COUNT_MAX);
        score = rng_below(&rng, 40) == 0 ? rng_below(&rng, 8 * i + 1) : score + rng_below(&rng, 4);
        elements[i] = (blitzdb_element){names[i], i % 97 == 0 ? 300 : size, names[i], size, (double)score, 0};
    }
}

static struct step invent_step(uint32_t type, size_t *used) {
    static const size_t counts[] = {2, 3, 9, 60, 250};
    struct step step = {(enum step_kind)rng_below(&rng, 4), type, *used, counts[rng_below(&rng, 5)]};
    const uint64_t count = length(db, "model");
    if (step.kind == CUTS && (type == LIST || type == SORTED) && count > step.count + 150) {
        step.first = rng_below(&rng, count - step.count);
    } else if (step.kind == REMOVES && type != LIST && count > step.count + 150) {
        step.first = rng_below(&rng, *used - step.count);
    } else {
        step.kind = type == LIST && step.kind == ADDS_AT_HEAD ? ADDS_AT_HEAD : ADDS;
        *used += step.count;
        if (rng_below(&rng, 4) == 0) { /* The last element updates an earlier one. */
            const blitzdb_element *earlier = &elements[rng_below(&rng, *used)];
            elements[*used - 1].data = earlier->data;
            elements[*used - 1].size = earlier->size;
        }
    }
    return step;
}

/* A copy shares the pages during every third step, and must not change. */
Test(collection_load, several_edits_are_atomic_and_are_replayed) {
    for (uint32_t type = HASH; type <= LIST; type++) {
        size_t used = type == SORTED ? 100 : 600;
        invent_distinct();
        compare_with_single_calls(type, used, 0);
        for (unsigned round = 0; round < 60 && used + 250 <= COUNT_MAX; round++) {
            const struct bzd_value view = value_of("bulk");
            const uint64_t count = bzd_value_count(&view);
            if (round % 3 == 2)
                bzd_value_retain(&view);
            compare_step(invent_step(type, &used), round % 4 < 2);
            if (round % 3 != 2)
                continue;
            cr_assert(bzd_value_count(&view) == count && bzd_tree_is_valid(view.trees));
            expect_exact_index(&view);
            bzd_value_release(&view);
        }
        reopen();
        expect_same("bulk", "model");
    }
}

enum { LARGE_COUNT = 1000, UPDATES = 12 };

/** Invents a call in which values grow and shrink, and scores change their size and tie with old and new
 * ones. */
static void invent_updates(blitzdb_element *some, unsigned round) {
    static const char letters[NAME_SIZE_MAX] = "abcdefghijklmnopqrstuvwxyz";
    const bool only_shrinks = round % 6 == 5;
    for (size_t i = 0; i < UPDATES; i++) {
        const bool repeats = i == UPDATES - 1 && round % 5 == 0;
        const size_t index = rng_below(&rng, LARGE_COUNT + (only_shrinks ? 0 : 200));
        const double scores[] = {(double)rng_below(&rng, 9), (double)rng_below(&rng, 9000) / 7,
                                 elements[rng_below(&rng, LARGE_COUNT)].score, i > 0 ? some[i - 1].score : 0};
        some[i] = repeats ? some[i / 3] : elements[index];
        some[i].value = letters + rng_below(&rng, 20);
        some[i].value_size = only_shrinks ? 0 : i == 7 && round % 7 == 0 ? 300 : rng_below(&rng, 200);
        /* A member may also take the score that the previous member of the call is leaving. */
        struct bzd_found found;
        const struct bzd_value model = value_of("model");
        const blitzdb_element *previous =
            i % 3 == 1 ? bzd_value_find(&model, bzd_element_name(&some[i - 1]), 0, &found) : NULL;
        some[i].score = previous != NULL ? previous->score : scores[rng_below(&rng, 4)];
    }
}

/* Some calls repeat a name, so that they are undone halfway. A copy shares the pages at times.
 */
Test(collection_load, updates_of_large_collections_are_atomic_and_are_replayed) {
    const size_t first = 2 * (size_t)LARGE_COUNT;
    refuses_later_blocks = true; /* Neither undoing nor finishing a call may need memory. */
    for (uint32_t type = HASH; type <= SORTED; type++) {
        unsigned in_place = 0;
        invent_distinct();
        compare_with_single_calls(type, LARGE_COUNT, 0);
        for (unsigned round = 0; round < 60; round++) {
            const struct bzd_value view = value_of("bulk");
            const uint64_t bytes = bzd_value_bytes(&view);
            invent_updates(&elements[first], round);
            if (round % 3 == 2)
                bzd_value_retain(&view);
            compare_step((struct step){ADDS, type, first, UPDATES}, round % 4 != 0);
            in_place += value_of("bulk").trees->root == view.trees->root;
            if (round % 3 != 2)
                continue;
            cr_assert(bzd_value_bytes(&view) == bytes && bzd_tree_is_valid(view.trees));
            expect_exact_index(&view);
            bzd_value_release(&view);
        }
        cr_assert_gt(in_place, 10);
        reopen();
        expect_same("bulk", "model");
    }
}

/* A copy-on-write copy would need a new root node and a new entry. */
Test(collection_load, a_few_edits_are_made_in_place) {
    invent_distinct();
    for (uint32_t type = HASH; type <= LIST; type++) {
        const struct step steps[] = {{ADDS, type, 1000, 3},
                                     {type == LIST ? CUTS : REMOVES, type, 500, 3},
                                     {type == SORTED ? CUTS : ADDS, type, 500, 3}};
        compare_with_single_calls(type, 1000, 0);
        for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
            const bzd_ref root = value_of("bulk").trees->root;
            compare_step(steps[i], false);
            cr_assert_eq(value_of("bulk").trees->root, root);
        }
    }
}

/* Small changes of a score move the member within its page, and large ones move it to another. */
Test(collection_load, changed_scores_give_the_order_of_a_load) {
    enum { COUNT = 700 };
    invent_distinct();
    OK(blitzdb_collection_add(db, T("changed"), SORTED, COUNT, elements, 0, NULL));
    for (unsigned i = 0; i < 4000; i++) {
        blitzdb_element *member = &elements[rng_below(&rng, COUNT)];
        member->score += ((double)rng_below(&rng, 21) - 10) * (i % 8 == 0 ? 100 : 1);
        if (blitzdb_collection_add(db, T("changed"), SORTED, 1, member, 0, NULL) != BLITZDB_OK)
            cr_assert_fail("change %u was refused", i);
    }
    OK(blitzdb_collection_add(db, T("loaded"), SORTED, COUNT, elements, 0, NULL));
    expect_same("changed", "loaded");
}

/* The sizes select a copy of the larger source or a new tree, and a table of the second source or its trees.
 */
Test(collection_load, combinations_agree_with_single_calls) {
    static const size_t sizes[][2] = {{900, 5}, {100, 900}, {600, 600}, {90, 90}};
    const blitzdb_key keys[] = {{T("first"), 0}, {T("second"), 0}, {T("second"), 0}}, target = {T("bulk"), 0};
    for (size_t i = 0; i < 1500; i++)
        elements[i] = (blitzdb_element){names[i], (size_t)sprintf(names[i], i % 2 ? "%zu" : "n%zu", i),
                                        .score = (double)(i % 311)};
    for (unsigned round = 0; round < 2 * 3 * 4; round++) {
        const blitzdb_combine_options options = {sizeof options, .kind = round % 3,
                                                 .type = round / 3 % 2 ? SET : SORTED,
                                                 .aggregate = BLITZDB_AGGREGATE_MAX, .target = &target};
        const size_t *size = sizes[round / 6], shared = 3 + size[1] / 20, start = size[0] - shared;
        const size_t ends[][2] = {{0, start + size[1]}, {start, size[0]}, {0, start}},
                     *end = ends[options.kind];
        OK(blitzdb_collection_add(db, T("first"), options.type, size[0], elements, 0, NULL));
        OK(blitzdb_collection_add(db, T("second"), options.type, size[1], elements + start, 0, NULL));
        OK(blitzdb_collection_add(db, T("model"), options.type, end[1] - end[0], elements + end[0], 0, NULL));

        OK(blitzdb_combine(db, 2 + (round >= 18), keys, &options, NULL, NULL, &outcome));

        cr_assert(outcome.length == end[1] - end[0] && length(db, "first") == size[0] &&
                  length(db, "second") == size[1]);
        if (options.type == SORTED)
            expect_same("bulk", "model");
        OK(blitzdb_collection_remove(db, T("bulk"), options.type, end[1] - end[0], elements + end[0],
                                     &outcome));
        cr_assert_eq(outcome.length, 0);
        OK(del_text(db, "first"));
        OK(del_text(db, "second"));
        OK(del_text(db, "model"));
    }
}

static unsigned items_of_fullest_page(const char *key) {
    const struct bzd_value value = value_of(key);
    struct bzd_place place;
    unsigned most = 0;
    bzd_place_at_rank(&place, value.trees, 0);
    do
        most = place.page->head.count > most ? place.page->head.count : most;
    while (bzd_place_turn_page(&place, false));
    return most;
}

static void invent_blobs(size_t count) {
    for (size_t i = 0; i < count; i++)
        elements[i] = (blitzdb_element){names[i], (size_t)sprintf(names[i], "%0300zu", i),
                                        .score = (double)(i * 89 % count)};
}

/* The cost of changing or copying a page grows with its blobs. Inserts, loads and merges must all limit them.
 */
Test(collection_load, a_page_holds_few_blobs) {
    enum { COUNT = 2000, BLOBS_MAX = 30 };
    static const size_t call_sizes[] = {1, COUNT / 4, COUNT};
    invent_blobs(COUNT);
    for (unsigned round = 0; round < 3 * 3; round++) {
        const uint32_t type = HASH + round % 3;
        const size_t size = call_sizes[round / 3];
        for (size_t i = 0; i < COUNT; i += size)
            OK(blitzdb_collection_add(db, T("c"), type, size, elements + i, 0, NULL));
        cr_assert_leq(items_of_fullest_page("c"), BLOBS_MAX, "round %u", round);

        for (size_t i = 0; i < COUNT / 2; i++)
            OK(blitzdb_collection_remove(db, T("c"), type, 1, elements + i, NULL));
        cr_assert_leq(items_of_fullest_page("c"), BLOBS_MAX, "round %u", round);
        cr_assert_eq(length(db, "c"), COUNT / 2);
        OK(del_text(db, "c"));
    }
}

Test(collection_load, a_decimal_increment_copies_no_page) {
    invent_blobs(1000);
    OK(blitzdb_collection_add(db, T("c"), HASH, 1000, elements, 0, NULL));
    OK(blitzdb_hash_increment_decimal(db, T("c"), T("sum"), T("1.5"), NULL, NULL));
    blocks = 0;

    OK(blitzdb_hash_increment_decimal(db, T("c"), T("sum"), T("1"), NULL, NULL));

    cr_assert_eq(blocks, 0);
}
