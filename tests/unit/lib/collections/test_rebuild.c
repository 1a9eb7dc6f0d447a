/*
 * Tests calls that add or change many members of a sorted set. The key "bulk" gets such calls, and the key
 * "model" gets a call for each member.
 */
#include <math.h>

#include "counted_searches.h"
#include "rng.h"
#include "tree_fixture.h"

TestSuite(rebuild, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { NAMES = 400, NAME_MAX_SIZE = 320, ROUNDS = 60 };

static struct rng rng = {1};
static char names[NAMES][NAME_MAX_SIZE];
static blitzdb_element members[NAMES];

/** The sizes of the names lie around the limits for copies and for blobs. Some names look like numbers. */
static blitzdb_element member_at(size_t index, double score) {
    static const int widths[] = {1, 12, 40, 41, 97, 300};
    const int size = sprintf(names[index], index % 7 == 0 ? "%0*zu" : "m%0*zu", widths[index % 6], index);
    return (blitzdb_element){names[index], (size_t)size, .score = score};
}

static void add_singly(const char *key, size_t count, unsigned flags, blitzdb_outcome *sum_out) {
    *sum_out = (blitzdb_outcome){0};
    for (size_t i = 0; i < count; i++) {
        blitzdb_outcome one;
        OK(blitzdb_collection_add(db, T(key), SORTED, 1, &members[i], flags, &one));
        sum_out->added += one.added;
        sum_out->updated += one.updated;
        sum_out->length = one.length;
    }
}

/** Gives both keys the first `count` names. Each score is shared by `tied` members. */
static void fill_both(size_t count, size_t tied) {
    blitzdb_outcome unused;
    (void)del_text(db, "bulk");
    (void)del_text(db, "model");
    for (size_t i = 0; i < count; i++)
        members[i] = member_at(i, (double)(i - i % tied));
    add_singly("bulk", count, 0, &unused);
    add_singly("model", count, 0, &unused);
}

/** Repeats on "model" the call that "bulk" has just had, and compares the outcomes and the members. */
static void compare_with_model(size_t count, unsigned flags) {
    blitzdb_outcome wanted;
    add_singly("model", count, flags, &wanted);
    cr_assert(outcome.added == wanted.added && outcome.updated == wanted.updated);
    cr_assert_eq(outcome.length, wanted.length);
    expect_same("bulk", "model");
}

/** Repeats a call, and fails a later allocation each time, until the call succeeds. */
static void add_despite_faults(blitzdb *handle, size_t count, unsigned flags) {
    const bool refuses_blocks = rng_below(&rng, 2) == 0;
    for (unsigned nth = 1;; nth += 1 + nth / 8) {
        fail_allocation(nth, refuses_blocks);
        const blitzdb_status status =
            blitzdb_collection_add(handle, T("bulk"), SORTED, count, members, flags, &outcome);
        allow_allocations();
        if (status == BLITZDB_OK)
            return;
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        expect_same("bulk", "model");
    }
}

/** Fills both keys and invents a call for them. Its names may repeat, and few or all of its scores are new.
 */
static size_t invent_call(void) {
    const size_t length = 8 + rng_below(&rng, NAMES / 2), count = 16 + length / 2 + rng_below(&rng, length);
    const size_t changes_in_ten = rng_below(&rng, 2) == 0 ? 1 : 10, tied = 1 + rng_below(&rng, 4);
    fill_both(length, tied);
    for (size_t i = 0; i < count; i++) {
        const bool changes = rng_below(&rng, 10) < changes_in_ten;
        const size_t index = rng_below(&rng, changes ? length * 3 / 2 : length);
        members[i] = member_at(index, (double)(changes ? rng_below(&rng, length) : index - index % tied));
    }
    return count;
}

static uint64_t bytes_without_keys(void) {
    OK(del_text(db, "bulk"));
    OK(del_text(db, "model"));
    bzd_store_clear_away(&db->core->store);
    return bzd_store_data_bytes(&db->core->store);
}

Test(rebuild, is_atomic_and_equals_single_calls) {
    static const unsigned flags[] = {
        0, 0, BLITZDB_ONLY_NEW, BLITZDB_ONLY_EXISTING, BLITZDB_ONLY_GREATER, BLITZDB_ONLY_LESS};
    fill_both(1, 1);
    const uint64_t bytes = bytes_without_keys();
    for (unsigned round = 0; round < ROUNDS; round++) {
        const size_t count = invent_call();
        add_despite_faults(db, count, flags[round % 6]);
        compare_with_model(count, flags[round % 6]);
    }
    cr_assert_eq(bytes_without_keys(), bytes);
}

Test(rebuild, is_replayed) {
    for (unsigned round = 0; round < ROUNDS / 6; round++) {
        const size_t count = invent_call();
        OK(blitzdb_collection_add(db, T("bulk"), SORTED, count, members, 0, &outcome));
        reopen();
        compare_with_model(count, 0);
    }
}

Test(rebuild, is_invisible_while_its_transaction_pauses) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    for (unsigned round = 0; round < ROUNDS / 6; round++) {
        const size_t count = invent_call();
        blitzdb_section *section;
        blitzdb *inside;
        OK(blitzdb_section_begin_optimistic(db, &options, &section));
        OK(blitzdb_section_add_keys(section, &(blitzdb_key){T("bulk"), 0}, 1));
        OK(blitzdb_section_handle(section, 0, &inside));
        add_despite_faults(inside, count, 0);
        OK(blitzdb_section_pause(section));
        expect_same("bulk", "model");
        OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
        compare_with_model(count, 0);
    }
}

Test(rebuild, changes_all_scores_without_a_search_and_keeps_the_expiry) {
    const int64_t at_ms = mem_env_now_ms(disk) + 1000;
    fill_both(NAMES, 1);
    OK(blitzdb_expire_at(db, T("bulk"), at_ms, 0));
    for (size_t i = 0; i < NAMES; i++)
        members[i].score = -members[i].score - 1;
    searches = 0;

    OK(blitzdb_collection_add(db, T("bulk"), SORTED, NAMES, members, 0, &outcome));

    cr_assert_lt(searches, NAMES / 4); /* Only the addresses of blobs are searched for. */
    compare_with_model(NAMES, 0);
    mem_env_advance_ms(disk, 2000);
    cr_assert_eq(exists_text(db, "bulk"), BLITZDB_NOT_FOUND);
}

Test(rebuild, logs_and_copies_nothing_if_no_score_changes) {
    fill_both(NAMES, 1);
    OK(blitzdb_sync(db));
    const uint64_t position = db->core->log.position;
    blocks = searches = 0;

    OK(blitzdb_collection_add(db, T("bulk"), SORTED, NAMES, members, 0, &outcome));

    OK(blitzdb_sync(db));
    cr_assert(blocks == 0 && db->core->log.position == position);
    cr_assert_eq(searches, 1); /* The first member decides which method is used. */
    compare_with_model(NAMES, 0);
}

Test(rebuild, changes_nothing_if_the_last_score_is_not_a_number) {
    fill_both(NAMES, 1);
    for (size_t i = 0; i < NAMES; i++)
        members[i].score = i + 1 < NAMES ? -1.0 : (double)NAN;

    cr_assert_eq(blitzdb_collection_add(db, T("bulk"), SORTED, NAMES, members, 0, NULL),
                 BLITZDB_NOT_A_NUMBER);

    expect_same("bulk", "model");
}

/* The cost of a call must not depend on the size of members that it does not name. */
Test(rebuild, does_not_copy_a_large_member) {
    static const char large[1 << 20];
    struct bzd_decoded before, after;
    fill_both(20, 1);
    OK(blitzdb_sorted_set_add(db, T("bulk"), large, sizeof large, -100));
    for (size_t i = 0; i < 20; i++)
        members[i].score = -members[i].score - 1;
    struct bzd_value value = value_of("bulk");
    bzd_value_at(&value, 0, &before);

    OK(blitzdb_collection_add(db, T("bulk"), SORTED, 20, members, 0, NULL));

    value = value_of("bulk");
    bzd_value_at(&value, 0, &after);
    cr_assert_eq(after.element.data, before.element.data);
}

/* A new set would need a block for each of the old members, which are in blobs. */
Test(rebuild, is_not_used_for_new_members_of_a_larger_set) {
    enum { LENGTH = NAMES / 2, COUNT = LENGTH - 1 };
    for (size_t i = 0; i < LENGTH; i++)
        OK(blitzdb_sorted_set_add(db, T("k"), names[0], (size_t)sprintf(names[0], "%060zu", i), 0));
    for (size_t i = 0; i < COUNT; i++)
        members[i] = (blitzdb_element){names[i], (size_t)sprintf(names[i], "new%03zu", i), .score = 0};
    blocks = 0;

    OK(blitzdb_collection_add(db, T("k"), SORTED, COUNT, members, 0, NULL));

    cr_assert_lt(blocks, LENGTH / 2);
}

TestSuite(tied_members, .init = fixture_open, .fini = fixture_close, .timeout = 300);

Test(tied_members, need_no_search_in_the_ordered_tree_if_they_stay_unchanged) {
    fill_both(NAMES, NAMES);
    searches = 0;

    for (size_t i = 1; i < NAMES; i++)
        OK(blitzdb_sorted_set_add(db, T("bulk"), members[i].data, members[i].size, 0));

    cr_assert_lt(searches, 2);
}

/* Each call adds consecutive names, which belong before, between or after the members with their score. */
Test(tied_members, are_loaded_in_runs) {
    enum { COUNT = 40, LENGTH = 10 * COUNT };
    static const char *const prefixes[] = {"!", "00000200-", "~"};
    fill("bulk", SORTED, 0, LENGTH, 0);
    fill("model", SORTED, 0, LENGTH, 0);
    for (size_t round = 0; round < 9; round++) {
        static const double scores[] = {0, 201, 202}; /* They are shared by many, by one and by no member. */
        for (size_t i = 0; i < COUNT; i++)
            members[i] = (blitzdb_element){
                names[i], (size_t)sprintf(names[i], "%s%zu-%02zu", prefixes[round % 3], round, i),
                .score = scores[round / 3] - (i < COUNT / 2 ? 0.5 : 0)};
        searches = 0;

        OK(blitzdb_collection_add(db, T("bulk"), SORTED, COUNT, members, 0, &outcome));

        cr_assert_lt(searches, COUNT / 4, "round %zu", round);
        compare_with_model(COUNT, 0);
    }
}

TestSuite(small_sorted_set, .init = fixture_open, .fini = fixture_close, .timeout = 300);

/** Returns the score of a member of "k", or -1 if it is absent. */
static double score_of(const char *name, size_t size) {
    double score = -1;
    return blitzdb_sorted_set_score(db, T("k"), name, size, &score) == BLITZDB_OK ? score : -1;
}

/* A small set has no name index. The names differ in a single byte, and the first member's name is empty. */
Test(small_sorted_set, finds_names_wherever_they_differ) {
    enum { COUNT = 10, SIZE_LIMIT = 40 };
    char name[SIZE_LIMIT];
    for (size_t size = 1; size <= SIZE_LIMIT; size++) {
        for (size_t at = 0; at < size; at++) {
            bool is_right = true;
            memset(name, 'x', size);
            OK(blitzdb_sorted_set_add(db, T("k"), "", 0, 0));
            for (name[at] = 1; name[at] < COUNT; name[at]++)
                is_right &= blitzdb_sorted_set_add(db, T("k"), name, size, name[at]) == BLITZDB_OK;
            for (name[at] = 1; name[at] <= COUNT; name[at]++)
                is_right &= score_of(name, size) == (name[at] < COUNT ? name[at] : -1);
            cr_assert(is_right && score_of("", 0) == 0, "size %zu, position %zu", size, at);
            OK(del_text(db, "k"));
        }
    }
}
