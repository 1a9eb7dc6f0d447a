/* Unions, intersections and differences of sets of integers agree with arrays of flags. */
#include "pages/intset.h" /* before the fixture, whose `db` its parameters would shadow */

#include <inttypes.h>

#include "rng.h"
#include "tree_fixture.h"

enum { POOL_SIZE = 700, SOURCES_MAX = 3, TEXT_INDEX = 1 };

/** All names that a test uses. They are ascending integers, except the one at TEXT_INDEX. */
static char pool[POOL_SIZE][24];
static bool is_member[SOURCES_MAX][POOL_SIZE], is_seen[POOL_SIZE];
static const blitzdb_key sources[] = {{"a", 1, 0}, {"b", 1, 0}, {"c", 1, 0}}, target = {"result", 6, 0};
static struct rng rng = {1};

TestSuite(integer_set, .init = fixture_open, .fini = fixture_close, .timeout = 300);

static void make_pool(void) {
    for (int i = 0; i < POOL_SIZE; i++)
        sprintf(pool[i], "%d", 3 * i - 100);
    sprintf(pool[0], "%" PRId64, INT64_MIN);
    sprintf(pool[TEXT_INDEX], "007");
    sprintf(pool[POOL_SIZE - 1], "%" PRId64, INT64_MAX);
}

/** Fills a source with about `count` of the first `range` names, in ascending or in descending order. */
static void fill_source(size_t source, unsigned count, unsigned range, bool is_ascending, bool has_text) {
    (void)del_text(db, sources[source].data);
    memset(is_member[source], 0, sizeof is_member[source]);
    for (unsigned step = 0; step < range; step++) {
        const unsigned i = is_ascending ? step : range - 1 - step;
        is_member[source][i] = i == TEXT_INDEX ? has_text : rng_below(&rng, range) < count;
        if (is_member[source][i])
            OK(blitzdb_set_add(db, sources[source].data, 1, T(pool[i])));
    }
}

static bool is_expected(uint32_t kind, size_t count, size_t index) {
    size_t others = 0;
    for (size_t source = 1; source < count; source++)
        others += is_member[source][index];
    if (kind == BLITZDB_UNION)
        return is_member[0][index] || others > 0;
    return is_member[0][index] && others == (kind == BLITZDB_INTERSECTION ? count - 1 : 0);
}

static int mark_seen(void *user, const blitzdb_element *member) {
    size_t i = 0;
    (void)user;
    while (i < POOL_SIZE && !bzd_slice_equal(bzd_slice_of(T(pool[i])), bzd_element_name(member)))
        i++;
    if (i == POOL_SIZE || is_seen[i])
        cr_assert_fail("%.*s is unknown or repeated", (int)member->size, (const char *)member->data);
    is_seen[i] = true;
    return 0;
}

/** Checks the marked members and the length of the last result, and clears the marks. */
static void expect_result(const blitzdb_combine_options *options, size_t count, bool has_members) {
    uint64_t expected = 0, marked = 0;
    for (size_t i = 0; i < POOL_SIZE; i++) {
        expected += is_expected(options->kind, count, i);
        marked += is_seen[i];
        if (is_seen[i] && !is_expected(options->kind, count, i))
            cr_assert_fail("%s is in the result of kind %u", pool[i], options->kind);
    }
    if (options->kind != BLITZDB_UNION && options->limit != 0 && options->limit < expected)
        expected = options->limit;
    cr_assert_eq(outcome.length, expected);
    cr_assert_eq(marked, has_members ? expected : 0);
    memset(is_seen, 0, sizeof is_seen);
}

/** Counts, returns and stores one combination. */
static void check_combination(uint32_t kind, size_t count, uint64_t limit) {
    blitzdb_combine_options options = {.struct_size = sizeof options, .kind = kind, .limit = limit};
    blitzdb_combine_options scored = options;
    scored.type = BLITZDB_TYPE_SORTED_SET;
    OK(blitzdb_combine(db, count, sources, &scored, NULL, NULL, &outcome));
    expect_result(&options, count, false);
    OK(blitzdb_combine(db, count, sources, &options, NULL, NULL, &outcome));
    expect_result(&options, count, false);
    OK(blitzdb_combine(db, count, sources, &options, mark_seen, NULL, &outcome));
    expect_result(&options, count, true);

    const bool had_target = exists_text(db, "result") == BLITZDB_OK;
    options.target = &target;
    OK(blitzdb_combine(db, count, sources, &options, NULL, NULL, &outcome));
    OK(blitzdb_collection_range(db, T("result"), SET, NULL, mark_seen, NULL, NULL));
    cr_assert_eq(outcome.removed, had_target);
    expect_result(&options, count, true);
}

Test(integer_set, every_form_of_source_gives_the_right_result) {
    static const unsigned counts[] = {0, 3, 20, 100, 250, 500, POOL_SIZE};
    make_pool();
    for (unsigned round = 0; round < 250; round++) {
        const size_t count = 1 + rng_below(&rng, SOURCES_MAX);
        for (size_t source = 0; source < count; source++)
            fill_source(source, counts[rng_below(&rng, sizeof counts / sizeof *counts)],
                        rng_below(&rng, 3) == 0 ? 40 : POOL_SIZE, rng_below(&rng, 3) != 0,
                        rng_below(&rng, 6) == 0);
        for (uint32_t kind = BLITZDB_UNION; kind <= BLITZDB_DIFFERENCE; kind++) {
            check_combination(kind, count, 0);
            check_combination(kind, count, 1 + rng_below(&rng, 40));
        }
    }
}

/* Two full intsets fill the array of integers. The third source then fits only if the first two overlap. */
Test(integer_set, a_union_of_full_intsets_is_complete) {
    const blitzdb_combine_options options = {.struct_size = sizeof options, .target = &target};
    for (int step = 0; step <= BZD_INTSET_MAX; step += BZD_INTSET_MAX / 4) {
        for (int source = 0; source < SOURCES_MAX; source++) {
            (void)del_text(db, sources[source].data);
            for (int i = 0; i < BZD_INTSET_MAX; i++) {
                char name[16];
                sprintf(name, "%d", i - source * step);
                OK(blitzdb_set_add(db, sources[source].data, 1, T(name)));
            }
            cr_assert(bzd_tree_is_intset(value_of(sources[source].data).trees));
            OK(blitzdb_combine(db, (size_t)source + 1, sources, &options, NULL, NULL, &outcome));
            cr_assert_eq(outcome.length, (uint64_t)(BZD_INTSET_MAX + source * step));
        }
    }
}

/* The first few small intsets are merged. Later ones are appended, and may repeat numbers. */
Test(integer_set, a_union_with_many_small_intsets_has_no_duplicates) {
    const blitzdb_combine_options options = {.struct_size = sizeof options, .target = &target};
    const blitzdb_key keys[] = {sources[0], sources[1], sources[1], sources[1], sources[1], sources[2]};
    make_pool();
    fill_source(0, 400, 500, true, false);
    fill_source(1, 30, 600, true, false);
    fill_source(2, 30, 600, true, false);
    cr_assert(bzd_tree_is_intset(value_of("b").trees) && bzd_tree_is_intset(value_of("c").trees));

    OK(blitzdb_combine(db, sizeof keys / sizeof *keys, keys, &options, NULL, NULL, &outcome));
    OK(blitzdb_collection_range(db, T("result"), SET, NULL, mark_seen, NULL, NULL));
    expect_result(&options, SOURCES_MAX, true);
}

Test(integer_set, sorts_every_count_of_numbers) {
    int64_t numbers[2 * BZD_INTSET_MAX];
    for (unsigned count = 0; count <= 2 * BZD_INTSET_MAX; count += count < 300 ? 1 : 181) {
        for (unsigned i = 0; i < count; i++) { /* This shuffles pairs of equal numbers. */
            const uint64_t other = rng_below(&rng, i + 1);
            numbers[i] = other < i ? numbers[other] : 0;
            numbers[other] = (int64_t)(i / 2) - 20;
        }
        bzd_intset_sort(numbers, count);
        unsigned sorted = 0;
        while (sorted < count && numbers[sorted] == (int64_t)(sorted / 2) - 20)
            sorted++;
        cr_assert_eq(sorted, count);
    }
}

/* The first source has its insertion order, so only the path for integers gives an intset. */
Test(integer_set, a_result_is_stored_as_an_intset_despite_refused_blocks_and_is_replayed) {
    const blitzdb_combine_options options = {sizeof options, BLITZDB_DIFFERENCE, .target = &target};
    make_pool();
    fill_source(0, 100, 100, false, false);
    fill_source(1, 30, 100, true, false);
    OK(add(db, "result", SET, "old", 0));

    blitzdb_status status = BLITZDB_NO_MEMORY;
    for (unsigned nth = 1; status != BLITZDB_OK; nth++) {
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        cr_assert_str_eq(all(db, "result"), "old");
        blocks = 0;
        refused_block = nth;
        status = blitzdb_combine(db, 2, sources, &options, NULL, NULL, &outcome);
        refused_block = 0;
    }

    cr_assert(bzd_tree_is_intset(value_of("result").trees));
    reopen();
    OK(blitzdb_collection_range(db, T("result"), SET, NULL, mark_seen, NULL, NULL));
    expect_result(&options, 2, true);
}
