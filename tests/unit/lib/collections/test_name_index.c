/* The name index of a sorted set leads to every member exactly once, and stays small if long names share a
 * score. */
#include <math.h>

#include "pages/tree_prefetch.h"
#include "rng.h"
#include "tree_fixture.h"
#include "types/type_sorted_set.h"

TestSuite(name_index, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { NAMES = 400, TEXT_MAX = 900, COLLIDING = 8, ROUNDS = 150, CALL_MAX = 150 };
static constexpr int ABSENT = -1;

static struct rng rng = {1};
static char texts[NAMES][TEXT_MAX];
static blitzdb_element model[NAMES];

/** Writes a name that consists of `before` equal bytes, a number, and `after` more bytes. */
static blitzdb_element make_name(char *text, size_t before, unsigned number, size_t after) {
    memset(text, 'p', before);
    const size_t size = before + (size_t)sprintf(text + before, "%u", number);
    memset(text + size, 's', after);
    return (blitzdb_element){.data = text, .size = size + after};
}

static int compare_numbers(const void *left, const void *right) {
    return (*(const uint64_t *)left > *(const uint64_t *)right) -
           (*(const uint64_t *)left < *(const uint64_t *)right);
}

/** Makes the first names pairs with equal hashes. About 40 such pairs are to be expected among the
 * candidates. */
static void invent_collisions(size_t after) {
    enum { CANDIDATES = 600000, BEFORE = 14 };
    static uint64_t hashes[CANDIDATES];
    for (unsigned i = 0; i < CANDIDATES; i++) {
        const blitzdb_element name = make_name(texts[0], BEFORE, i, after);
        hashes[i] = (uint64_t)bzd_heap_hash(&db->core->store.heap, bzd_element_name(&name)) << 32 | i;
    }
    qsort(hashes, CANDIDATES, sizeof *hashes, compare_numbers);
    size_t count = 0;
    for (size_t i = 1; i < CANDIDATES && count < COLLIDING; i++)
        for (size_t k = 0; k < 2 && hashes[i] >> 32 == hashes[i - 1] >> 32; k++, count++)
            model[count] = make_name(texts[count], BEFORE, (uint32_t)hashes[i - k], after);
    cr_assert_eq(count, COLLIDING);
}

/** The sizes lie around those of a short name, a long name and a blob. Some names are
 * prefixes of others. */
static void invent_names(bool collides_in_blobs) {
    static const size_t before[] = {0, 14, 15, 31, 38, 47, 63, 240, 500, 230, 252},
                        after[] = {0, 8, 9, 225, 300};
    invent_collisions(collides_in_blobs ? 240 : 40);
    for (unsigned i = COLLIDING; i < NAMES; i++) {
        model[i] = make_name(texts[i], i % 8 == 0 ? NAMES : before[i % 11], i, after[i % 5]);
        if (i % 8 == 0)
            model[i].size = i - COLLIDING;
    }
}

static size_t index_of(const blitzdb_element *element) {
    size_t i = 0;
    while (i < NAMES && !bzd_slice_equal(bzd_element_name(element), bzd_element_name(&model[i])))
        i++;
    if (i == NAMES || element->score != model[i].score)
        cr_assert_fail("the set has a member that the model lacks");
    return i;
}

static int count_visit(void *user, const blitzdb_element *element) {
    ((unsigned *)user)[index_of(element)]++;
    return 0;
}

static int remove_from_model(void *user, const blitzdb_element *element) {
    (void)user;
    model[index_of(element)].score = ABSENT;
    return 0;
}

static void expect_model(void) {
    const struct bzd_value value = value_of("k");
    unsigned visits[NAMES] = {0}, wrong = 0;
    uint64_t cursor = 0;
    expect_exact_index(&value);
    do
        OK(blitzdb_collection_walk(db, T("k"), SORTED, &cursor, NAMES / 2, count_visit, visits));
    while (cursor != 0);
    for (size_t i = 0; i < NAMES; i++) {
        struct bzd_found found;
        const blitzdb_element *member =
            bzd_sorted_set_look_up(value.trees, bzd_element_name(&model[i]), &found);
        wrong += (member != NULL ? member->score : ABSENT) != model[i].score || visits[i] != (member != NULL);
    }
    cr_assert_eq(wrong, 0);
}

/** Adds or removes members with consecutive indexes. Each block of a small call is refused in turn. */
static void change(size_t first, size_t count, unsigned score_count, bool removes) {
    blitzdb_element elements[CALL_MAX];
    for (size_t i = 0; i < count; i++) {
        elements[i] = model[first + i];
        elements[i].score = removes ? ABSENT : (double)rng_below(&rng, score_count);
    }
    refuses_later_blocks = true;
    for (refused_block = 1;; refused_block += 1 + refused_block / 8 * refused_block) {
        blocks = 0;
        const blitzdb_status status =
            removes ? blitzdb_collection_remove(db, T("k"), SORTED, count, elements, NULL)
                    : blitzdb_collection_add(db, T("k"), SORTED, count, elements, 0, NULL);
        if (status == BLITZDB_OK)
            break;
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        if (length(db, "k") > 0)
            expect_model();
    }
    refused_block = 0;
    memcpy(model + first, elements, count * sizeof *elements);
}

static void take_random_step(unsigned score_count) {
    const size_t count = 1 + rng_below(&rng, rng_below(&rng, 8) == 0 ? CALL_MAX : COLLIDING);
    const uint64_t kind = length(db, "k") > CALL_MAX ? rng_below(&rng, 8) : 2;
    const blitzdb_range range = {sizeof range, .offset = rng_below(&rng, 3) * 50, .limit = count};
    if (kind == 0)
        OK(blitzdb_collection_take(db, T("k"), SORTED, &range, remove_from_model, NULL, NULL));
    else
        change(rng_below(&rng, rng_below(&rng, 3) == 0 ? COLLIDING : NAMES - count), count, score_count,
               kind == 1);
}

/** Adds enough other members for batched lookups. Half of them tie with members of the model. */
static void add_fillers(unsigned score_count) {
    enum { FILLERS = 60000, FILLER_SIZE = 16 };
    static char names[FILLERS][FILLER_SIZE];
    static blitzdb_element fillers[FILLERS];
    for (unsigned i = 0; i < FILLERS; i++)
        fillers[i] = (blitzdb_element){.data = names[i],
                                       .size = (size_t)sprintf(names[i], "q%u", i),
                                       .score = i % 2 == 0 ? i / 2 % score_count : i / 64.0};
    OK(blitzdb_collection_add(db, T("k"), SORTED, FILLERS, fillers, 0, NULL));
    const struct bzd_value value = value_of("k");
    cr_assert(bzd_tree_is_worth_prefetching(&value.trees[1]));
}

static int expect_next(void *user, const blitzdb_element *element) {
    const blitzdb_element *expected = &model[(*(size_t *)user)++];
    cr_assert_eq(element != NULL ? element->score : ABSENT, expected->score);
    cr_assert(element == NULL || bzd_slice_equal(bzd_element_name(element), bzd_element_name(expected)));
    return 0;
}

static int count_member(void *count, const blitzdb_element *element) {
    (void)index_of(element);
    ++*(size_t *)count;
    return 0;
}

/** Intersects the set with all names of the model, whose scores get the weight 0. */
static size_t count_intersection(void) {
    const blitzdb_key keys[] = {{T("names"), 0}, {T("k"), 0}};
    const blitzdb_combine_options options = {sizeof options, .kind = BLITZDB_INTERSECTION, .type = SORTED,
                                             .weights = (const double[]){0, 1}};
    size_t count = 0;
    OK(blitzdb_collection_add(db, T("names"), SET, NAMES, model, 0, NULL));
    OK(blitzdb_combine(db, 2, keys, &options, count_member, &count, NULL));
    OK(blitzdb_del(db, T("names")));
    return count;
}

/* Each pair of colliding names has both, one or none of its members. */
Test(name_index, finds_batches_of_members_despite_ties_and_collisions) {
    static const unsigned score_counts[] = {1, 3, 200, 100000};
    invent_names(false);
    for (unsigned run = 0; run < 4; run++) {
        size_t present = 0, shown = 0;
        add_fillers(score_counts[run]);
        for (size_t i = 0; i < NAMES; i++) {
            const bool is_absent = i < COLLIDING ? i == 2 || i == 5 || i > 5 : i % 3 == 0;
            model[i].score = is_absent ? ABSENT : (double)rng_below(&rng, score_counts[run]);
            present += !is_absent;
            if (!is_absent)
                OK(blitzdb_collection_add(db, T("k"), SORTED, 1, &model[i], 0, NULL));
        }

        OK(blitzdb_collection_find(db, T("k"), SORTED, NAMES, model, expect_next, &shown));

        cr_assert_eq(shown, NAMES);
        cr_assert_eq(count_intersection(), present);
        OK(blitzdb_del(db, T("k")));
    }
}

/* The first call either loads the index in bulk, or is too small for an index. */
Test(name_index, agrees_with_an_array_despite_ties_collisions_and_refused_blocks) {
    static const unsigned score_counts[] = {1, 3, 20, 200};
    for (unsigned run = 0; run < 4; run++) {
        if (run % 2 == 0)
            invent_names(run == 0);
        for (size_t i = 0; i < NAMES; i++)
            model[i].score = ABSENT;
        change(0, run % 2 == 0 ? CALL_MAX : 1, score_counts[run], false);
        for (unsigned round = 0; round < ROUNDS; round++) {
            take_random_step(score_counts[run]);
            expect_model();
        }
        cr_assert_neq(value_of("k").trees[1].root, 0);
        OK(del_text(db, "k"));
    }
}

/* One member leaves a score, and a member with the same hash takes it. Then the call fails. */
Test(name_index, undoes_changes_of_members_with_equal_hashes) {
    for (size_t leaving = 0; leaving < COLLIDING; leaving++) {
        if (leaving % (COLLIDING / 2) == 0)
            invent_names(leaving == 0);
        model[leaving].score = 1;
        for (size_t i = 0; i < NAMES; i++) /* The other member of the pair comes last. */
            if (i != (leaving ^ 1))
                OK(blitzdb_collection_add(db, T("k"), SORTED, 1, &model[i], 0, NULL));
        OK(blitzdb_collection_add(db, T("k"), SORTED, 1, &model[leaving ^ 1], 0, NULL));
        blitzdb_element changes[] = {model[leaving], model[leaving ^ 1], {.score = NAN}};
        changes[0].score = 2;
        changes[1].score = 1;

        cr_assert_eq(blitzdb_collection_add(db, T("k"), SORTED, 3, changes, 0, NULL), BLITZDB_NOT_A_NUMBER);

        expect_model();
        OK(del_text(db, "k"));
        model[leaving].score = 0;
    }
}

/* The members come in one call, or one by one after the index has been built. */
Test(name_index, does_not_copy_long_names_with_equal_scores) {
    static const size_t sizes[] = {60, 200, 400};
    for (unsigned run = 0; run < 2 * 3; run++) {
        for (unsigned i = 0; i < NAMES; i++)
            model[i] = make_name(texts[i], 0, i, sizes[run / 2]);
        for (size_t i = 0, step = run % 2 == 0 ? CALL_MAX : NAMES; i < NAMES; i += step, step = 1)
            OK(blitzdb_collection_add(db, T("k"), SORTED, step, model + i, 0, NULL));

        expect_model();
        cr_assert_lt(bzd_tree_bytes(&db->core->store.heap, value_of("k").trees[1].root), NAMES * 35);
        OK(del_text(db, "k"));
    }
}

/* The members come in one call, or one by one. */
Test(name_index, is_built_early_only_for_long_names) {
    enum { COUNT = 20 };
    for (unsigned run = 0; run < 4; run++) {
        for (unsigned i = 0; i < NAMES; i++) {
            model[i] = make_name(texts[i], run < 2 ? 234 : 300, i, 5);
            model[i].score = i < COUNT ? (int)i % 7 : ABSENT;
        }
        for (size_t i = 0, step = run % 2 == 0 ? COUNT : 1; i < COUNT; i += step)
            OK(blitzdb_collection_add(db, T("k"), SORTED, step, model + i, 0, NULL));

        cr_assert_eq(value_of("k").trees[1].root != 0, run >= 2);
        expect_model();
        OK(del_text(db, "k"));
    }
}

/* The longer names cause an early index. The shorter ones would fit into a page if they had no ties. */
Test(name_index, does_not_copy_tied_names_of_a_small_load) {
    enum { COUNT = 40 };
    for (unsigned i = 0; i < NAMES; i++) {
        model[i] = make_name(texts[i], 0, i, i % 2 == 0 ? 400 : 200);
        model[i].score = i < COUNT ? i > 0 : ABSENT;
    }

    OK(blitzdb_collection_add(db, T("k"), SORTED, COUNT, model, 0, NULL));

    expect_model();
    cr_assert_neq(value_of("k").trees[1].root, 0);
    cr_assert_lt(bzd_tree_bytes(&db->core->store.heap, value_of("k").trees[1].root), COUNT * 35);
}

/** Returns a number that changes when names of the set move in memory. */
static uintptr_t sum_of_addresses(void) {
    const struct bzd_value value = value_of("k");
    uintptr_t sum = 0;
    for (uint64_t rank = 0; rank < NAMES; rank++) {
        struct bzd_decoded member;
        bzd_value_at(&value, rank, &member);
        sum += (uintptr_t)member.element.data;
    }
    return sum;
}

/* The members lie between many others, which are then removed, so that compaction moves their blobs. */
Test(name_index, follows_blobs_that_compaction_moves) {
    enum { OTHERS = 150 };
    char text[TEXT_MAX];
    const blitzdb_options options = fixture_options();
    OK(blitzdb_close(db));
    OK(blitzdb_open(NULL, &options, &db));
    invent_collisions(240);
    for (unsigned i = COLLIDING; i < NAMES; i++)
        model[i] = make_name(texts[i], 257, i, 0);
    for (unsigned i = 0; i < NAMES; i++) { /* The factor spreads the colliding names over the memory. */
        OK(blitzdb_collection_add(db, T("k"), SORTED, 1, &model[i * 57 % NAMES], 0, NULL));
        for (unsigned other = i * OTHERS; other < (i + 1) * OTHERS; other++)
            OK(blitzdb_sorted_set_add(db, T("k"), text, make_name(text, 0, other, 254).size, 2));
    }
    const blitzdb_range others = {sizeof others, .offset = NAMES};
    OK(blitzdb_collection_take(db, T("k"), SORTED, &others, NULL, NULL, NULL));
    const uintptr_t addresses = sum_of_addresses();

    for (uint32_t next_ms = 0; next_ms == 0;)
        OK(blitzdb_pump(db, &next_ms));

    cr_assert_neq(sum_of_addresses(), addresses);
    expect_model();
}

/* Both sets share their blobs at first. Every blob of the original is then replaced or freed. */
Test(name_index, of_a_copy_outlives_the_original) {
    invent_names(true);
    OK(blitzdb_collection_add(db, T("k"), SORTED, NAMES, model, 0, NULL));
    const struct bzd_value copy = value_of("k");
    bzd_value_retain(&copy);

    for (size_t first = 0; first < NAMES / 2; first += COLLIDING)
        change(first, COLLIDING, 20, false);
    expect_model();
    OK(del_text(db, "k"));

    expect_exact_index(&copy);
    bzd_value_release(&copy);
}

/* While a copy shares the pages, the removal needs memory, and changes nothing without it. */
Test(name_index, removes_a_hundred_members_in_place_unless_pages_are_shared) {
    enum { COUNT = 5000, REMOVED = 100 };
    const blitzdb_range range = {sizeof range, .limit = REMOVED};
    for (unsigned i = 0; i < COUNT; i++)
        OK(blitzdb_sorted_set_add(db, T("k"), &i, sizeof i, i));
    struct bzd_value value = value_of("k");
    bzd_value_retain(&value);
    for (unsigned i = 0; i < 2 * REMOVED; i += 10) /* This unshares the first pages of the ordered tree. */
        OK(blitzdb_sorted_set_add(db, T("k"), &i, sizeof i, i + 0.5));
    refuses_later_blocks = true;
    refused_block = 1;

    cr_assert_eq(blitzdb_collection_take(db, T("k"), SORTED, &range, NULL, NULL, NULL), BLITZDB_NO_MEMORY);
    bzd_value_release(&value);
    bzd_heap_collect_bytes(&db->core->store.heap, UINT64_MAX);
    value = value_of("k");
    expect_exact_index(&value);
    OK(blitzdb_collection_take(db, T("k"), SORTED, &range, NULL, NULL, NULL));

    value = value_of("k");
    expect_exact_index(&value);
    cr_assert_eq(bzd_value_count(&value), COUNT - REMOVED);
}

Test(name_index, is_freed_with_the_last_member) {
    for (unsigned i = 0; i < NAMES; i++)
        model[i] = make_name(texts[i], 100, i, 0);
    OK(blitzdb_collection_add(db, T("k"), SORTED, NAMES, model, 0, NULL));
    struct bzd_value value = value_of("k");
    bzd_value_retain(&value);

    for (size_t i = 0; i < NAMES; i++) {
        struct bzd_found found;
        value.type->find(value.trees, bzd_element_name(&model[i]), &found);
        OK(value.type->apply(value.trees, &(struct bzd_edit){.kind = BZD_EDIT_REMOVE}, &found));
    }

    cr_assert_eq(bzd_value_bytes(&value), 0);
}
