/* A search among equal scores compares names. A large sorted set is searched differently from a small one. */
#include "tree_fixture.h"

TestSuite(tied_scores, .init = fixture_open, .fini = fixture_close, .timeout = 300);

/** The members of a sorted set. Their names are odd numbers, padded with zeros. */
struct members {
    unsigned count;
    int name_size;
    unsigned tied_count; /**< This many members have each score. */
    bool is_large;
};

static struct bzd_slice name_of(const struct members *members, unsigned number) {
    static char name[400];
    return bzd_slice_of(name, (size_t)sprintf(name, "%0*u", members->name_size, number));
}

/** Returns the name at a rank. The names of all scores are interleaved, so a search must not ignore the
 * scores. */
static struct bzd_slice name_at(const struct members *members, unsigned rank) {
    const unsigned score_count = (members->count - 1) / members->tied_count + 1;
    return name_of(members, 2 * (rank % members->tied_count * score_count + rank / members->tied_count) + 1);
}

/** Adds the members in a mixed order, and returns the sorted set. */
static struct bzd_value create(const struct members *members) {
    enum { PRIME = 7919 };
    for (unsigned i = 0, rank = 0; i < members->count; i++, rank = (rank + PRIME) % members->count) {
        const struct bzd_slice name = name_at(members, rank);
        const unsigned score = rank / members->tied_count;
        OK(blitzdb_sorted_set_add(db, T("k"), name.data, name.size, score));
    }
    const struct bzd_value value = value_of("k");
    cr_assert(bzd_tree_is_valid(value.trees));
    cr_assert_eq(bzd_tree_bytes(value.trees->home.heap, value.trees->root) >= BZD_UNCACHED_TREE_BYTES,
                 members->is_large);
    return value;
}

Test(tied_scores, finds_each_member_at_its_rank) {
    static const struct members cases[] = {
        {500, 120, 500, false}, {500, 300, 170, false}, {6000, 120, 6000, true},
        {6000, 120, 700, true}, {2500, 300, 90, true},  {30000, 20, 30000, true},
    };
    for (const struct members *members = cases; members < cases + sizeof cases / sizeof *cases; members++) {
        const struct bzd_value value = create(members);
        for (unsigned rank = 0; rank < members->count; rank++) {
            struct bzd_found found;
            if (bzd_value_find(&value, name_at(members, rank), 0, &found) == NULL ||
                bzd_place_rank(found.places) != rank)
                cr_assert_fail("member %u of %u was not found at its rank", rank, members->count);
        }
        OK(del_text(db, "k"));
    }
}

Test(tied_scores, puts_a_lower_score_before_all_tied_members) {
    const struct members members = {6000, 120, 6000, true};
    (void)create(&members);
    const struct bzd_slice name = name_of(&members, 100);

    OK(blitzdb_sorted_set_add(db, T("k"), name.data, name.size, -1));

    const struct bzd_value value = value_of("k");
    struct bzd_decoded first;
    bzd_value_at(&value, 0, &first);
    cr_assert(bzd_slice_equal(bzd_element_name(&first.element), name));
}

Test(tied_scores, locates_a_range_at_each_name_and_between_all_names) {
    static const struct members cases[] = {
        {1, 20, 1, false}, {500, 120, 500, false}, {6000, 120, 6000, true}, {30000, 20, 30000, true}};
    for (const struct members *members = cases; members < cases + sizeof cases / sizeof *cases; members++) {
        const struct bzd_value value = create(members);
        for (unsigned number = 0; number <= 2 * members->count; number++) {
            const struct bzd_slice name = name_of(members, number);
            const blitzdb_range range = {.kind = BLITZDB_RANGE_BYTES,
                                         .min = name.data,
                                         .min_size = name.size,
                                         .max = name.data,
                                         .max_size = name.size};
            uint64_t begin, end;
            value.type->locate(value.trees, &range, &begin, &end);
            if (begin != number / 2 || end != (number + 1) / 2)
                cr_assert_fail("name %u among %u members has the wrong range", number, members->count);
        }
        OK(del_text(db, "k"));
    }
}
