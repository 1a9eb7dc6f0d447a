/* A search in a sorted set guesses the position of a score in its page. */
#include <math.h>

#include "rng.h"
#include "tree_fixture.h"

TestSuite(interpolation, .init = fixture_open, .fini = fixture_close, .timeout = 300);

enum { COUNT = 2000 };

static double scores[COUNT];
static unsigned keys_read;

static uint64_t counted_key(const struct bzd_heap *heap, struct bzd_slice item) {
    keys_read++;
    return bzd_type_sorted_set.shapes[0].key(heap, item);
}

static struct bzd_slice name_at(unsigned rank) {
    static char name[300];
    const size_t size = (size_t)sprintf(name, "%05u", rank);
    return bzd_slice_of(name, rank % 50 == 0 ? sizeof name : size);
}

/** Adds a member for each of the ascending `scores` in a mixed order, and checks the rank of each. */
static void add_and_find_all(void) {
    for (unsigned i = 0, rank = 0; i < COUNT; i++, rank = (rank + 771) % COUNT) {
        const struct bzd_slice name = name_at(rank);
        OK(blitzdb_sorted_set_add(db, T("k"), name.data, name.size, scores[rank]));
    }
    struct bzd_value value = value_of("k");
    struct bzd_shape shape = *value.trees->shape;
    shape.key = counted_key;
    value.trees->shape = &shape;
    for (unsigned rank = 0; rank < COUNT; rank++) {
        struct bzd_found found;
        if (bzd_value_find(&value, name_at(rank), 0, &found) == NULL || bzd_place_rank(found.places) != rank)
            cr_assert_fail("the member of rank %u was not found there", rank);
    }
    OK(del_text(db, "k"));
}

/* A binary search reads more than six keys. */
Test(interpolation, reads_few_keys_if_the_scores_are_evenly_spread) {
    for (unsigned i = 0; i < COUNT; i++)
        scores[i] = 1000 + 3 * i;

    add_and_find_all();

    cr_assert_lt(keys_read, 4 * COUNT);
}

Test(interpolation, finds_scores_among_ties_gaps_and_infinities) {
    struct rng rng = {1};
    for (unsigned run = 0; run < 6; run++) {
        const double step = run % 2 == 0 ? 0 : 1e-6;
        scores[0] = -(double)INFINITY;
        scores[1] = -5000;
        for (unsigned i = 2; i < COUNT - 1; i++)
            scores[i] = scores[i - 1] + (rng_below(&rng, 2u << run) == 0 ? 1000 : step);
        scores[COUNT - 1] = (double)INFINITY;

        add_and_find_all();
    }
}
