/** The tree of pairs against an array of flags. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "index/pairs.h"

enum { PAIRS = 12000, PER_CODE = 100, STEP = 7919 };

struct set {
    struct bzd_pairs *root;
    bool has[PAIRS];
};

static const uint8_t entries[PAIRS];
static struct set set, frozen;
static unsigned blocks, calls, refusal_period;

static void *allocate(void *user, size_t size) {
    (void)user;
    if (refusal_period != 0 && ++calls % refusal_period == 0)
        return NULL;
    blocks++;
    return malloc(size);
}

static void give_back(void *user, void *block) {
    (void)user;
    blocks--;
    free(block);
}

static const blitzdb_env env = {.alloc = allocate, .free = give_back};
static struct bzd_pair_memory memory = {.env = &env};

static void change(unsigned i, bool adds) {
    static struct bzd_pair_path way; /* every other change has the slots of the one before */
    way.pair = (struct bzd_pair){i / PER_CODE, entries + i};
    way.depth = 0;
    for (way.node = i % 2 ? set.root : NULL; way.node != NULL;)
        (void)bzd_pairs_prefetch(&way);
    if (bzd_pairs_change(&set.root, &memory, &way, adds))
        set.has[i] = adds;
}

static bool agrees(const struct set *it) {
    struct bzd_pair_run run = {0};
    uint64_t rank = 0;
    for (unsigned i = 0; i < PAIRS; rank += it->has[i++]) {
        if (i % PER_CODE == 0 && bzd_pairs_rank(it->root, i / PER_CODE) != rank)
            return false;
        if (it->has[i] && rank == run.rank + run.count)
            run = bzd_pairs_run(it->root, rank);
        if (it->has[i] && run.pairs[rank - run.rank].entry != entries + i)
            return false;
    }
    return bzd_pairs_count(it->root) == rank && bzd_pairs_rank(it->root, UINT64_MAX) == rank;
}

/** Rising, falling or scattered, a pair takes little memory, counts once, and gives all back. */
Test(pairs, fills_and_empties) {
    const unsigned steps[] = {1, PAIRS - 1, STEP};
    for (unsigned s = 0; s < 3; s++) {
        for (unsigned i = 0; i < PAIRS + 100; i++)
            change(i * steps[s] % PAIRS, true);
        cr_assert(agrees(&set));
        cr_assert_leq(memory.bytes, 24 * PAIRS);

        for (unsigned i = 0; i < PAIRS + 100; i++)
            change(i * steps[s] % PAIRS, false);
        cr_assert(set.root == NULL && memory.bytes == 0 && blocks == 0);
    }
}

/** A retained root stays as it was, and a change that is refused memory has changed nothing. */
Test(pairs, is_frozen_and_survives_refusals) {
    for (unsigned round = 0, at = 0; round < 120; round++) {
        frozen = set;
        (void)bzd_pairs_retain(frozen.root);
        refusal_period = 2 + round % 5;

        for (unsigned i = 0; i < 500; i++, at = (at + STEP) % PAIRS)
            change(at, round < 50);

        cr_assert(agrees(&set) && agrees(&frozen));
        bzd_pairs_release(frozen.root, &env);
    }
    bzd_pairs_release(set.root, &env);
    cr_assert_eq(blocks, 0);
}

/** Another pair with the same code is found wherever the leaves end. */
Test(pairs, finds_kin) {
    for (unsigned i = 0; i < PAIRS; i++)
        change(i * STEP % PAIRS, true);
    for (unsigned i = 0; i < PAIRS; i++)
        change(i, i % PER_CODE == i / PER_CODE % (PER_CODE + 1));

    for (unsigned i = 0; i < PAIRS / PER_CODE * PER_CODE; i++) {
        const size_t code = i / PER_CODE, kept = code % (PER_CODE + 1);
        if (bzd_pairs_find_code(set.root, &(struct bzd_pair_path){.pair = {code, entries + i}}) !=
            (kept < PER_CODE ? entries + code * PER_CODE + kept : NULL))
            cr_assert_fail("pair %u", i);
    }
    bzd_pairs_release(set.root, &env);
}
