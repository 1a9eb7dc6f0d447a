#include "questions/walk.h"

/** Pairs that are yet to be looked at. */
struct span {
    const struct bzd_pairs *tree;
    const struct bzd_field *field; /* of the tree, or NULL */
    const struct bzd_plan *test;   /* whose candidates they are, or NULL */
    uint64_t rank;
    uint64_t count;
    struct bzd_pair_run run;
};

static inline const struct bzd_pair *go_to(struct span *span, uint64_t rank) {
    if (rank - span->run.rank >= span->run.count)
        span->run = bzd_pairs_run(span->tree, rank);
    return span->run.pairs + (rank - span->run.rank);
}

static void fill(struct span *span, bool falls, struct bzd_pair *to, unsigned count) {
    while (count > 0) {
        const struct bzd_pair *from = go_to(span, falls ? span->rank + span->count - 1 : span->rank);
        const unsigned there = falls ? 1 : (unsigned)(span->run.pairs + span->run.count - from);
        const unsigned taken = there < count ? there : count;
        memcpy(to, from, taken * sizeof *to);
        to += taken;
        count -= taken;
        span->count -= taken;
        span->rank += falls ? 0 : taken;
    }
}

static uint64_t select_live(struct bzd_bunch *bunch, uint64_t keys) {
    uint64_t live = 0;
    bzd_bunch_load(bunch, keys, true);
    while (keys != 0) {
        unsigned i = bzd_bunch_next(&keys);
        live |= (uint64_t)bzd_view_is_live(&bunch->asking->view, bunch->pairs[i].entry) << i;
    }
    return live;
}

static uint64_t select_keys(struct bzd_walk *walk, const struct span *span, struct bzd_bunch *bunch,
                            uint64_t keys) {
    if (walk->asking->view.has_expired)
        keys = select_live(bunch, keys);
    if (walk->order != NULL)
        keys = bzd_bunch_having(bunch, keys, walk->order) ^ (walk->is_at_absent ? keys : 0);
    keys = span->test != NULL ? bzd_plan_confirm(span->test, bunch, keys)
                              : bzd_plan_select(walk->root, bunch, keys);
    return walk->seen != NULL ? bzd_slots_add_keys(walk->seen, bunch, keys) : keys;
}

/** 0: the effort is spent. */
static unsigned next_count(const struct bzd_walk *walk, uint64_t left) {
    const uint64_t effort = walk->asking->question.effort;
    uint64_t most = walk->is_short ? BZD_BUNCH_MAX / 4 : BZD_BUNCH_MAX;
    if (effort != 0 && effort - walk->looked_at < most)
        most = effort - walk->looked_at;
    return (unsigned)(left < most ? left : most);
}

/** False, here and below: the walk is over. */
static bool walk_span(struct bzd_walk *walk, struct span *span) {
    struct bzd_asking *asking = walk->asking;
    struct bzd_bunch bunch;
    bunch.asking = asking;
    bunch.started = 0;
    bunch.coded = span->field != NULL && bzd_has_one_pair(span->field) && !asking->view.has_expired
                      ? span->field
                      : NULL;
    bunch.filled = 0;
    for (uint64_t left = span->count; left > 0;) {
        const unsigned count = next_count(walk, left);
        if (count == 0)
            return bzd_asking_fail(asking, BLITZDB_TOO_LARGE, NULL,
                                   "the question has more keys to look at; raise its effort");
        walk->looked_at += count;
        left -= count;
        const unsigned filled = count + (walk->is_short ? 0 : next_count(walk, left));
        walk->is_short = false;
        fill(span, walk->falls, bunch.pairs + bunch.filled, filled - bunch.filled);
        bunch.filled = filled;
        bunch.loaded = 0;
        const uint64_t keys = select_keys(walk, span, &bunch, bzd_bunch_first(count));
        if (!bzd_asking_step(asking, count) || (keys != 0 && !walk->take(walk->user, &bunch, keys)))
            return false;
        bunch.filled -= count;
        memmove(bunch.pairs, bunch.pairs + count, bunch.filled * sizeof *bunch.pairs);
    }
    return true;
}

static bool walk_tree(struct bzd_walk *walk, const struct bzd_pairs *tree, const struct bzd_field *field) {
    return walk_span(walk, &(struct span){.tree = tree, .field = field, .count = bzd_pairs_count(tree)});
}

static void walk_all(struct bzd_walk *walk) {
    if (walk_tree(walk, walk->asking->view.keys[0], NULL))
        walk_tree(walk, walk->asking->view.keys[1], NULL);
}

static __attribute__((noinline)) bool walk_candidates(struct bzd_walk *walk, const struct bzd_plan *of) {
    while (of->cheapest != NULL)
        of = of->cheapest;
    if (of->field != NULL)
        return walk_span(walk, &(struct span){.tree = bzd_asking_tree(walk->asking, of->field),
                                              .field = of->field,
                                              .test = of,
                                              .run = of->first,
                                              .rank = of->first.rank,
                                              .count = of->cost});
    for (size_t i = 0; i < of->part_count; i++)
        if (!walk_candidates(walk, &of->parts[i]))
            return false;
    return true;
}

static bool has_all_keys(const struct bzd_asking *asking, const struct bzd_field *field) {
    return bzd_has_one_pair(field) && bzd_pairs_count(bzd_asking_tree(asking, field)) == asking->key_count;
}

void bzd_walk(struct bzd_walk *walk, const struct bzd_field *useful) {
    if (walk->root->cost <= walk->asking->key_count) {
        struct bzd_slots seen = {0};
        walk->seen = walk->root->repeats ? &seen : NULL;
        walk_candidates(walk, walk->root);
        walk->seen = NULL;
    } else if (useful != NULL && has_all_keys(walk->asking, useful)) {
        walk_tree(walk, bzd_asking_tree(walk->asking, useful), useful);
    } else {
        walk_all(walk);
    }
}

/** A test of a field that every key has to pass, or NULL. Recursions here are not worth unfolding. */
static __attribute__((noinline)) const struct bzd_plan *test_of(const struct bzd_plan *whole,
                                                                const struct bzd_field *field) {
    const struct bzd_plan *test = whole->field == field ? whole : NULL;
    for (size_t i = 0; test == NULL && whole->filter->test == BLITZDB_TEST_AND && i < whole->part_count; i++)
        test = test_of(&whole->parts[i], field);
    return test;
}

bool bzd_walk_has_order(const struct bzd_walk *walk, const struct bzd_field *field, uint64_t wanted) {
    /* Candidates are taken to be spread evenly over the order. They may all be at its end, hence a margin. */
    enum { MARGIN = 4 };
    if (!bzd_has_one_pair(field) || field->is.kind == BLITZDB_FIELD_POINT)
        return false;
    const struct bzd_plan *test = test_of(walk->root, field);
    const uint64_t all = walk->asking->key_count;
    const uint64_t cost = walk->root->cost;
    return (test != NULL ? test->cost : all) <= cost || (cost > 0 && wanted < cost / (all / cost) / MARGIN);
}

void bzd_walk_in_order(struct bzd_walk *walk, const struct bzd_field *field, bool falls) {
    const struct bzd_asking *asking = walk->asking;
    const struct bzd_plan *test = test_of(walk->root, field);
    walk->order = field;
    walk->falls = falls;
    if (test != NULL) {
        walk_candidates(walk, test);
    } else if (walk_tree(walk, bzd_asking_tree(asking, field), field) &&
               (asking->view.has_expired || !has_all_keys(asking, field))) {
        walk->is_at_absent = true;
        walk_all(walk);
    }
}
