/** Differences and limited intersections search no more members than they have to. */
#include "types/type_sorted_set.h" /* before the fixture, whose `db` its parameters would shadow */

#include <math.h>
#include <stdlib.h>

#include "db_fixture.h"

enum { SOURCE_COUNT = 100, MEMBER_COUNT = 1000 };

static unsigned searches, comparisons;

const blitzdb_element *__real_bzd_sorted_set_look_up(const struct bzd_tree *trees, struct bzd_slice name,
                                                     struct bzd_found *found);
const blitzdb_element *__wrap_bzd_sorted_set_look_up(const struct bzd_tree *trees, struct bzd_slice name,
                                                     struct bzd_found *found);
const blitzdb_element *__wrap_bzd_sorted_set_look_up(const struct bzd_tree *trees, struct bzd_slice name,
                                                     struct bzd_found *found) {
    searches++;
    return __real_bzd_sorted_set_look_up(trees, name, found);
}

uint32_t __real_bzd_name_index_find_batch(const struct bzd_tree *trees, blitzdb_element members[],
                                          size_t count);
uint32_t __wrap_bzd_name_index_find_batch(const struct bzd_tree *trees, blitzdb_element members[],
                                          size_t count);
uint32_t __wrap_bzd_name_index_find_batch(const struct bzd_tree *trees, blitzdb_element members[],
                                          size_t count) {
    searches += (unsigned)count;
    return __real_bzd_name_index_find_batch(trees, members, count);
}

int __real_bzd_tree_compare(const struct bzd_tree *tree, const struct bzd_tree *other, bool wants_common,
                            int (*see)(void *user, struct bzd_slice item), void *user);
int __wrap_bzd_tree_compare(const struct bzd_tree *tree, const struct bzd_tree *other, bool wants_common,
                            int (*see)(void *user, struct bzd_slice item), void *user);
int __wrap_bzd_tree_compare(const struct bzd_tree *tree, const struct bzd_tree *other, bool wants_common,
                            int (*see)(void *user, struct bzd_slice item), void *user) {
    comparisons++;
    return __real_bzd_tree_compare(tree, other, wants_common, see, user);
}

TestSuite(db_combine, .init = fixture_open, .fini = fixture_close);

/** Adds a range of numbers to a source. The sources with odd numbers are sorted sets. */
static void fill(unsigned source, unsigned first, unsigned end) {
    char member[16];
    for (unsigned i = first; i < end; i++) {
        const size_t size = (size_t)snprintf(member, sizeof member, "%u", i);
        cr_assert_eq(source % 2 == 1 ? blitzdb_sorted_set_add(db, &source, sizeof source, member, size, i)
                                     : blitzdb_set_add(db, &source, sizeof source, member, size),
                     BLITZDB_OK);
    }
}

static uint64_t length_of_difference(void) {
    const blitzdb_combine_options options = {
        .struct_size = sizeof options, .kind = BLITZDB_DIFFERENCE, .type = BLITZDB_TYPE_SORTED_SET};
    unsigned names[SOURCE_COUNT];
    blitzdb_key keys[SOURCE_COUNT];
    blitzdb_outcome outcome;
    for (unsigned i = 0; i < SOURCE_COUNT; i++) {
        names[i] = i;
        keys[i] = (blitzdb_key){.data = &names[i], .size = sizeof *names};
    }
    searches = 0;
    cr_assert_eq(blitzdb_combine(db, SOURCE_COUNT, keys, &options, NULL, NULL, &outcome), BLITZDB_OK);
    return outcome.length;
}

/* Only the one large source is searched. The small and the missing ones are read once. */
Test(db_combine, subtracts_many_small_sources) {
    fill(0, 0, MEMBER_COUNT);
    cr_assert_eq(length_of_difference(), MEMBER_COUNT);
    fill(1, MEMBER_COUNT - 10, 5 * MEMBER_COUNT);
    cr_assert_eq(length_of_difference(), MEMBER_COUNT - 10);

    for (unsigned source = 10; source < 60; source++)
        fill(source, source, source + 2);

    cr_assert_eq(length_of_difference(), MEMBER_COUNT - 10 - 51);
    cr_assert_eq(searches, MEMBER_COUNT - 51);
}

/* Much larger sources are searched, the largest first, so a superset ends each search at once. */
Test(db_combine, searches_the_largest_source_first) {
    fill(0, 0, MEMBER_COUNT);
    for (unsigned source = 1; source < 10; source += 2)
        fill(source, source == 5 ? 0 : MEMBER_COUNT, 6 * MEMBER_COUNT);

    cr_assert_eq(length_of_difference(), 0);
    cr_assert_eq(searches, MEMBER_COUNT);
}

/** Intersects the sources with these numbers, and passes the members to `see`. Returns their number. */
static uint64_t intersect(const unsigned names[4], const double *weights, blitzdb_element_fn see,
                          void *user) {
    const blitzdb_combine_options options = {.struct_size = sizeof options,
                                             .kind = BLITZDB_INTERSECTION,
                                             .type = BLITZDB_TYPE_SORTED_SET,
                                             .weights = weights};
    blitzdb_key keys[4];
    blitzdb_outcome outcome;
    for (unsigned i = 0; i < 4; i++)
        keys[i] = (blitzdb_key){.data = &names[i], .size = sizeof *names};
    searches = 0;
    cr_assert_eq(blitzdb_combine(db, 4, keys, &options, see, user, &outcome), BLITZDB_OK);
    return outcome.length;
}

static int expect_fourfold_score(void *seen, const blitzdb_element *member) {
    char text[16] = {0};
    memcpy(text, member->data, member->size);
    cr_assert_eq(member->score, 4 * strtod(text, NULL));
    cr_assert_eq(member->value_size, 0);
    ++*(uint64_t *)seen;
    return 0;
}

/* Source 3 lacks the members from 400 on, so they do not count as candidates when source 5 has them. */
Test(db_combine, reads_similar_sources_and_searches_the_rest_for_what_is_left) {
    static const unsigned names[] = {7, 1, 5, 3};
    uint64_t seen = 0;
    fill(1, 0, 1000);
    fill(3, 0, 400);
    fill(3, 2000, 2700);
    fill(5, 300, 1500);
    fill(7, 350, 2000);

    cr_assert_eq(intersect(names, NULL, expect_fourfold_score, &seen), 50);
    cr_assert_eq(seen, 50);
    cr_assert_eq(searches, 100);
}

static int note_score(void *score_out, const blitzdb_element *element) {
    *(double *)score_out = element->score;
    return 1;
}

/*
 * The plain set is too large to be read, but the larger sorted set is not. If the sorted set came first, the
 * large scores would cancel out before the 1 of the plain set is added.
 */
Test(db_combine, sums_the_scores_from_the_smallest_source_to_the_largest) {
    static const unsigned names[] = {1, 3, 2, 5};
    static const double weights[] = {0, 1e30, 1, -1e30};
    double score = -1;
    fill(1, 1, 100);
    fill(3, 1, 200);
    fill(2, 1, 250);
    fill(5, 1, 300);

    cr_assert_eq(intersect(names, weights, note_score, &score), 99);
    cr_assert_eq(score, 0);
}

/** Adds every `step`-th number below `end` to a set. Some names are integers, and some are too long for a
 * page. */
static void fill_multiples(const char *key, unsigned step, unsigned end) {
    char member[400];
    for (unsigned i = 0; i < end; i += step) {
        const size_t size = (size_t)snprintf(member, sizeof member, "%*u", i % 50 == 1 ? 300 : (int)i % 8, i);
        cr_assert_eq(blitzdb_set_add(db, key, strlen(key), member, size), BLITZDB_OK);
    }
}

static int count_number(void *counts, const blitzdb_element *member) {
    char text[400] = {0};
    memcpy(text, member->data, member->size);
    ((unsigned *)counts)[strtoul(text, NULL, 10)]++;
    return 0;
}

/* Two sets are compared page by page. The second is absent, a single page, smaller or larger than the first.
 */
Test(db_combine, subtracts_one_set_from_another) {
    static const unsigned ends[] = {0, 30, MEMBER_COUNT, 9 * MEMBER_COUNT};
    const blitzdb_key keys[] = {{"all", 3, 0}, {"some", 4, 0}};
    const blitzdb_combine_options options = {.struct_size = sizeof options, .kind = BLITZDB_DIFFERENCE};
    fill_multiples("all", 1, MEMBER_COUNT);
    for (size_t round = 0; round < sizeof ends / sizeof *ends; round++) {
        unsigned counts[MEMBER_COUNT] = {0};
        fill_multiples("some", 3, ends[round]);

        cr_assert_eq(blitzdb_combine(db, 2, keys, &options, count_number, counts, NULL), BLITZDB_OK);

        for (unsigned i = 0; i < MEMBER_COUNT; i++)
            cr_assert_eq(counts[i], i % 3 != 0 || i >= ends[round], "%u in round %zu", i, round);
    }
}

enum { NAME_BYTES_MAX = 400 };

/** Some names are integers, some begin with a byte that needs an escape, and the padded ones may need a blob.
 */
static size_t padded_name(unsigned number, unsigned padding, char name_out[NAME_BYTES_MAX]) {
    return (size_t)snprintf(name_out, NAME_BYTES_MAX, "%s%u%*s", number % 5 == 1 ? "\xC1" : "", number,
                            number % 3 == 0 ? 0 : (int)padding, "");
}

static int count_padded_name(void *counts, const blitzdb_element *member) {
    char name[NAME_BYTES_MAX] = "";
    memcpy(name, member->data, member->size);
    ((uint8_t *)counts)[strtoul(name + (*name == '\xC1'), NULL, 10)]++;
    return 0;
}

/* The large set has the even numbers. The small one is compact with one or several pages, or is hashed. */
Test(db_combine, searches_a_much_larger_set_for_each_member) {
    enum { END = 6000, STEP = 7 };
    static const unsigned paddings[] = {1, 55, 300}, counts[] = {1, 31, 32, 33, 120, 300};
    const blitzdb_key keys[] = {{"small", 5, 0}, {"large", 5, 0}};
    char name[NAME_BYTES_MAX];
    for (size_t i = 0; i < sizeof paddings / sizeof *paddings; i++) {
        cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
        for (unsigned number = 0; number < END; number += 2)
            cr_assert_eq(blitzdb_set_add(db, "large", 5, name, padded_name(number, paddings[i], name)),
                         BLITZDB_OK);
        for (unsigned added = 0, round = 0; round < 2 * sizeof counts / sizeof *counts; round++) {
            for (; added < counts[round / 2]; added++)
                cr_assert_eq(
                    blitzdb_set_add(db, "small", 5, name, padded_name(added * STEP, paddings[i], name)),
                    BLITZDB_OK);
            const bool subtracts = round % 2 != 0;
            const blitzdb_combine_options options = {
                sizeof options, .kind = subtracts ? BLITZDB_DIFFERENCE : BLITZDB_INTERSECTION};
            uint8_t seen[END] = {0};

            cr_assert_eq(blitzdb_combine(db, 2, keys, &options, count_padded_name, seen, NULL), BLITZDB_OK);

            for (unsigned number = 0; number < END; number++)
                cr_assert_eq(seen[number],
                             number % STEP == 0 && number / STEP < added && number % 2 == subtracts,
                             "number %u of %u members, padding %u", number, added, paddings[i]);
        }
        blitzdb_outcome outcome;
        const blitzdb_combine_options limited = {sizeof limited, .kind = BLITZDB_INTERSECTION, .limit = 40};
        cr_assert_eq(blitzdb_combine(db, 2, keys, &limited, NULL, NULL, &outcome), BLITZDB_OK);
        cr_assert_eq(outcome.length, 40);
        const blitzdb_key with_absent[] = {keys[0], keys[1], {"absent", 6, 0}};
        cr_assert_eq(blitzdb_combine(db, 3, with_absent, &limited, NULL, NULL, &outcome), BLITZDB_OK);
        cr_assert_eq(outcome.length, 0);
    }
    cr_assert_eq(comparisons, 0);
}

/** Counts the members that the sources `first` and `first + 2` have in common. */
static uint64_t count_common(unsigned first, uint64_t limit) {
    const unsigned names[] = {first, first + 2};
    const blitzdb_key keys[] = {{&names[0], sizeof *names, 0}, {&names[1], sizeof *names, 0}};
    const blitzdb_combine_options options = {.struct_size = sizeof options,
                                             .kind = BLITZDB_INTERSECTION,
                                             .type = BLITZDB_TYPE_SORTED_SET,
                                             .limit = limit};
    blitzdb_outcome outcome;
    searches = 0;
    cr_assert_eq(blitzdb_combine(db, 2, keys, &options, NULL, NULL, &outcome), BLITZDB_OK);
    return outcome.length;
}

/* The common members have the highest scores of the smaller source. */
Test(db_combine, reaches_the_limit_of_a_count_early) {
    cr_assert_eq(count_common(1, 10), 0);
    fill(1, 0, 4 * MEMBER_COUNT + 1);
    fill(3, 3 * MEMBER_COUNT, 8 * MEMBER_COUNT);

    cr_assert_eq(count_common(1, 10), 10);
    cr_assert_lt(searches, MEMBER_COUNT / 2);
    cr_assert_eq(count_common(1, UINT32_MAX), MEMBER_COUNT + 1);
    cr_assert_eq(searches, 4 * MEMBER_COUNT + 1);
}

/* The server relies on this when it runs such a count on a worker. The last quarter of the members is common.
 */
Test(db_combine, reaches_the_limit_early_at_every_size) {
    for (unsigned size = 1280; size < 3200; size += 64) {
        cr_assert_eq(blitzdb_flush_all(db), BLITZDB_OK);
        fill(1, 0, size);
        fill(3, size - size / 4, 2 * size);

        cr_assert_eq(count_common(1, 1), 1);
        cr_assert_leq(searches, 8 * 8, "%u members", size);
        cr_assert_eq(count_common(1, UINT32_MAX), size / 4);
        cr_assert_eq(searches, size);
    }
}

/* A count with a small limit looks up a few members first. Those must not be counted a second time. */
Test(db_combine, counts_plain_sets_exactly_up_to_a_small_limit) {
    enum { SIZE = 600 };
    fill(0, 0, SIZE);
    fill(2, SIZE, 2 * SIZE + 1);
    cr_assert_eq(count_common(0, 1), 0);
    fill(2, 0, 1);

    for (unsigned member = 1; member < SIZE; member++) {
        char name[16];
        const size_t size = (size_t)snprintf(name, sizeof name, "%u", member);
        fill(2, member, member + 1);
        cr_assert_eq(count_common(0, 1), 1);
        cr_assert_eq(count_common(0, 2), 2);
        cr_assert_eq(count_common(0, 3), 2);
        cr_assert_eq(blitzdb_set_remove(db, &(unsigned){2}, sizeof(unsigned), name, size), BLITZDB_OK);
    }

    fill(2, 0, SIZE);
    for (uint64_t limit = 1; limit < 10; limit++)
        cr_assert_eq(count_common(0, limit), limit);
}

/* Each page of the first set begins with members that the second set lacks. */
Test(db_combine, reaches_a_small_limit_without_comparing_pages) {
    fill(0, 0, 8 * MEMBER_COUNT);
    fill(2, 2 * MEMBER_COUNT, 11 * MEMBER_COUNT);

    cr_assert_eq(count_common(0, 1), 1);
    cr_assert_eq(comparisons, 0);
    cr_assert_eq(count_common(0, 100), 100);
    cr_assert_eq(comparisons, 1);
}

static const unsigned target_name = 99;

/** Combines the sources `first` and `first + 2` within a work limit. */
static blitzdb_status combine_within(uint64_t work_max, uint32_t kind, unsigned first, uint64_t limit,
                                     bool stores) {
    const unsigned names[] = {first, first + 2};
    const blitzdb_key keys[] = {{&names[0], sizeof *names, 0}, {&names[1], sizeof *names, 0}};
    const blitzdb_key target = {&target_name, sizeof target_name, 0};
    const blitzdb_combine_options options = {.struct_size = sizeof options,
                                             .kind = kind,
                                             .type = BLITZDB_TYPE_SORTED_SET,
                                             .limit = limit,
                                             .target = stores ? &target : NULL,
                                             .work_max = work_max};
    searches = 0;
    return blitzdb_combine(db, 2, keys, &options, NULL, NULL, NULL);
}

/* A union reads all members. The other kinds look up those of one source, unless reading all is cheaper. */
Test(db_combine, refuses_more_work_than_allowed_and_changes_nothing) {
    static const struct {
        uint32_t kind;
        unsigned first;
        uint64_t work;
    } cases[] = {{BLITZDB_UNION, 0, 110},
                 {BLITZDB_INTERSECTION, 0, 20},
                 {BLITZDB_INTERSECTION, 2, 20},
                 {BLITZDB_DIFFERENCE, 0, 20},
                 {BLITZDB_DIFFERENCE, 2, 110}};
    fill(0, 0, 10);
    fill(2, 5, 105);
    fill(4, 0, 10);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        cr_assert_eq(combine_within(cases[i].work - 1, cases[i].kind, cases[i].first, 0, true),
                     BLITZDB_TOO_LARGE);
        cr_assert_eq(blitzdb_exists(db, &target_name, sizeof target_name), BLITZDB_NOT_FOUND);
        cr_assert_eq(combine_within(cases[i].work, cases[i].kind, cases[i].first, 0, true), BLITZDB_OK);
        cr_assert_eq(blitzdb_del(db, &target_name, sizeof target_name), BLITZDB_OK);
    }
}

Test(db_combine, counts_a_long_member_as_more_work) {
    static const char member[100 * 8192];
    cr_assert_eq(blitzdb_set_add(db, &(unsigned){0}, sizeof(unsigned), member, sizeof member), BLITZDB_OK);

    cr_assert_eq(combine_within(100, BLITZDB_UNION, 0, 0, false), BLITZDB_TOO_LARGE);
    cr_assert_eq(combine_within(150, BLITZDB_UNION, 0, 0, false), BLITZDB_OK);

    cr_assert_eq(blitzdb_set_add(db, &(unsigned){2}, sizeof(unsigned), member, sizeof member), BLITZDB_OK);
    cr_assert_eq(combine_within(150, BLITZDB_INTERSECTION, 0, 1, false), BLITZDB_TOO_LARGE);
}

/* The sources 1 and 3 share half of their members, and the sources 3 and 5 share none. */
Test(db_combine, counts_large_sources_only_while_the_limit_is_in_reach) {
    enum { WORK_MAX = 400 };
    fill(1, 0, 2 * MEMBER_COUNT);
    fill(3, MEMBER_COUNT, 3 * MEMBER_COUNT);
    fill(5, 3 * MEMBER_COUNT, 5 * MEMBER_COUNT);

    cr_assert_eq(combine_within(WORK_MAX, BLITZDB_INTERSECTION, 1, 1, false), BLITZDB_OK);
    cr_assert_eq(searches, 1);
    cr_assert_eq(combine_within(WORK_MAX, BLITZDB_INTERSECTION, 1, 20, false), BLITZDB_OK);
    cr_assert_eq(combine_within(WORK_MAX, BLITZDB_DIFFERENCE, 1, 20, false), BLITZDB_OK);
    cr_assert_eq(combine_within(WORK_MAX, BLITZDB_INTERSECTION, 3, 1, false), BLITZDB_TOO_LARGE);
    cr_assert_eq(searches, WORK_MAX / 4);

    cr_assert_eq(combine_within(WORK_MAX, BLITZDB_INTERSECTION, 1, WORK_MAX, false), BLITZDB_TOO_LARGE);
    cr_assert_eq(searches, 0);
    cr_assert_eq(combine_within(WORK_MAX, BLITZDB_INTERSECTION, 1, 0, false), BLITZDB_TOO_LARGE);
    cr_assert_eq(combine_within(WORK_MAX, BLITZDB_INTERSECTION, 1, 1, true), BLITZDB_TOO_LARGE);
    cr_assert_eq(combine_within(WORK_MAX, BLITZDB_UNION, 1, 1, false), BLITZDB_TOO_LARGE);
    cr_assert_eq(combine_within(1, BLITZDB_INTERSECTION, 1, 1, false), BLITZDB_TOO_LARGE);
}

Test(db_combine, reports_the_types_up_to_the_first_wrong_one) {
    const unsigned names[] = {0, 2, 1, 4};
    blitzdb_key keys[4];
    uint32_t types[] = {99, 99, 99, 99};
    for (size_t i = 0; i < 4; i++)
        keys[i] = (blitzdb_key){&names[i], sizeof *names, 0};
    fill(0, 0, 1);
    fill(1, 0, 1);
    blitzdb_combine_options options = {.struct_size = sizeof options, .target = &keys[1], .types_out = types};

    cr_assert_eq(blitzdb_combine(db, 4, keys, &options, NULL, NULL, NULL), BLITZDB_WRONG_TYPE);
    cr_assert(types[0] == BLITZDB_TYPE_SET && types[1] == BLITZDB_TYPE_NONE);
    cr_assert(types[2] == BLITZDB_TYPE_SORTED_SET && types[3] == 99);

    /* A batch runs after the call has returned, when the array may be gone. */
    blitzdb_batch *batch;
    blitzdb *inside;
    types[0] = 99;
    cr_assert_eq(blitzdb_batch_create(db, &batch), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_handle(batch, &inside), BLITZDB_OK);
    cr_assert_eq(blitzdb_combine(inside, 1, keys, &options, NULL, NULL, NULL), BLITZDB_OK);
    cr_assert_eq(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL), BLITZDB_OK);
    blitzdb_batch_destroy(batch);
    cr_assert_eq(types[0], 99);
}

static uint64_t entry_bytes(void) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    cr_assert_eq(blitzdb_stats(db, &stats), BLITZDB_OK);
    return stats.entry_bytes;
}

static int note_entry_bytes(void *bytes_out, const blitzdb_element *element) {
    cr_assert(element->size == 1 && element->score == 0);
    *(uint64_t *)bytes_out = entry_bytes();
    return 1;
}

/* Otherwise a read would make other writers evict keys. */
Test(db_combine, keeps_a_result_without_a_target_out_of_the_store) {
    const blitzdb_combine_options options = {
        .struct_size = sizeof options, .kind = BLITZDB_UNION, .type = BLITZDB_TYPE_SORTED_SET};
    const unsigned names[] = {1, 3};
    const blitzdb_key keys[] = {{.data = &names[0], .size = sizeof *names},
                                {.data = &names[1], .size = sizeof *names}};
    uint64_t during = 0;
    fill(1, MEMBER_COUNT, 2 * MEMBER_COUNT);
    fill(3, 0, MEMBER_COUNT);
    const uint64_t before = entry_bytes();
    cr_assert_eq(blitzdb_combine(db, 2, keys, &options, note_entry_bytes, &during, NULL), BLITZDB_OK);
    cr_assert_eq(during, before);
}

Test(db_combine, returns_no_negative_zero) {
    const double weight = -1;
    const blitzdb_combine_options options = {.struct_size = sizeof options,
                                             .kind = BLITZDB_UNION,
                                             .type = BLITZDB_TYPE_SORTED_SET,
                                             .weights = &weight};
    const unsigned name = 1;
    const blitzdb_key key = {.data = &name, .size = sizeof name};
    double score = 1;
    fill(name, 0, 1);
    cr_assert_eq(blitzdb_combine(db, 1, &key, &options, note_score, &score, NULL), BLITZDB_OK);
    cr_assert(score == 0 && !signbit(score));
}

/* The integer 1 is stored as the byte 0x82, so these two members differ only in the escape byte. */
Test(db_combine, a_member_is_not_confused_with_the_integer_that_it_looks_like) {
    uint64_t length;
    cr_assert_eq(blitzdb_set_add(db, "ints", 4, "1", 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_set_add(db, "ints", 4, "\x82", 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_collection_length(db, "ints", 4, BLITZDB_TYPE_SET, &length), BLITZDB_OK);
    cr_assert_eq(length, 2);
}
