/*
 * Compares pages, trees and the four types with a plain array under random edits, while allocations fail at
 * random. Read views must stay as they were. The linker redirects bzd_arena_alloc() to this file.
 */
#include <criterion/criterion.h>
#include <stdio.h>

#include "../collections/exact_index.h"
#include "mem_env.h"
#include "rng.h"
#include "store/store.h"

enum { NAMES = 3000, TEXT_MAX = 600 };

/** An element; `number` is its score, or its expiry and the size of its value. */
struct row {
    unsigned name;
    int number;
};

/** A collection, and the elements that it should hold, in its order if it has one. */
struct pair {
    struct bzd_value value;
    size_t count;
    struct row rows[4 * NAMES];
};

static struct mem_env *env;
static struct bzd_store store;
static struct rng rng;
static struct pair live, frozen;
static char texts[NAMES][TEXT_MAX];
static size_t sizes[NAMES];
static unsigned refusals;

blitzdb_status real_alloc(struct bzd_arena *arena, size_t size,
                          bzd_ref *ref_out) __asm__("__real_bzd_arena_alloc");
blitzdb_status moody_alloc(struct bzd_arena *arena, size_t size,
                           bzd_ref *ref_out) __asm__("__wrap_bzd_arena_alloc");

/**
 * Fails allocations at random, but leaves gaps, because the index of a sorted set needs a few hundred blocks
 * in a row.
 */
blitzdb_status moody_alloc(struct bzd_arena *arena, size_t size, bzd_ref *ref_out) {
    static unsigned calls;
    bool refuses = calls++ / 500 % 2 == 0 && rng_below(&rng, 6) == 0;
    refusals += refuses;
    return refuses ? BLITZDB_NO_MEMORY : real_alloc(arena, size, ref_out);
}

/**
 * Makes names of all kinds: numbers, an empty name, names that begin with any byte, and names that need a
 * blob.
 */
static void invent_names(void) {
    for (unsigned i = 1; i < NAMES; i++) {
        sizes[i] = (size_t)sprintf(texts[i], "%lld", (long long)i * (i % 2 ? 1 : -3074457345618258));
        if (i % 3 != 0) {
            sprintf(texts[i], "%c:%u", "\x80\xBF\xC1\xFF"[i % 5], i);
            sizes[i] = i % 11 == 0 ? 8 : 8 + rng_below(&rng, i % 7 == 0 ? TEXT_MAX - 8 : 200);
        }
    }
}

static void begin(void) {
    rng = (struct rng){rng_seed(NULL)};
    fprintf(stderr, "value: TEST_SEED=%llu\n", (unsigned long long)rng.state);
    env = mem_env_create(1);
    cr_assert_eq(bzd_store_init(&store, mem_env_table(env), 1, false), BLITZDB_OK);
    invent_names();
}

static void end(void) {
    bzd_store_deinit(&store);
    mem_env_destroy(env);
}

TestSuite(value, .init = begin, .fini = end, .timeout = 120);

static blitzdb_element element_of(struct row row) {
    blitzdb_element element = {.data = texts[row.name], .size = sizes[row.name]};
    if (live.value.type == &bzd_type_sorted_set)
        element.score = row.number % 2 == 0 ? row.number % 16 : (row.number - 1000) / 3.0;
    if (live.value.type == &bzd_type_hash) {
        element.value = texts[row.number];
        element.value_size = sizes[row.number] / 4;
        element.expire_at_ms = row.number % 2 * row.number;
    }
    return element;
}

static bool is_row(const blitzdb_element *got, struct row row) {
    blitzdb_element wanted = element_of(row);
    return got != NULL && bzd_slice_equal(bzd_element_name(got), bzd_element_name(&wanted)) &&
           got->score == wanted.score && got->expire_at_ms == wanted.expire_at_ms &&
           bzd_slice_equal(bzd_slice_of(got->value, got->value_size),
                           bzd_slice_of(wanted.value, wanted.value_size));
}

static void compare(const struct pair *pair) {
    const struct bzd_value *value = &pair->value;
    cr_assert(bzd_tree_is_valid(&value->trees[0]) && bzd_tree_is_valid(&value->trees[1]));
    cr_assert_eq(bzd_value_count(value), pair->count);
    expect_exact_index(value);
    const bool has_order = !value->trees->shape->is_hashed || bzd_tree_is_compact(value->trees);
    size_t wrong = 0;
    for (size_t i = 0; i < pair->count; i++) {
        struct bzd_found found;
        struct bzd_decoded decoded;
        blitzdb_element element = element_of(pair->rows[i]);
        bzd_value_at(value, i, &decoded);
        if (value->type->find != NULL)
            wrong += !is_row(bzd_value_find(value, bzd_element_name(&element), 0, &found), pair->rows[i]) ||
                     bzd_value_find(value, bzd_element_name(&decoded.element), 0, &found) == NULL ||
                     bzd_place_rank(found.places) != i;
        wrong += has_order && !is_row(&decoded.element, pair->rows[i]);
    }
    cr_assert_eq(wrong, 0);
}

static void splice_rows(size_t at, size_t removed, const struct row *added) {
    size_t count = added != NULL;
    memmove(live.rows + at + count, live.rows + at + removed,
            (live.count - at - removed) * sizeof *live.rows);
    if (added != NULL)
        live.rows[at] = *added;
    live.count += count - removed;
}

/** Returns the rank of a row in the order by score, and then by name. */
static size_t rank_for(struct row row) {
    size_t low = 0;
    for (size_t high = live.count; low < high;) {
        blitzdb_element a = element_of(live.rows[(low + high) / 2]), b = element_of(row);
        if (a.score < b.score ||
            (a.score == b.score && bzd_slice_compare(bzd_element_name(&a), bzd_element_name(&b)) < 0))
            low = (low + high) / 2 + 1;
        else
            high = (low + high) / 2;
    }
    return low;
}

/** Applies an edit by encoding and decoding it, as a replay does. */
static bool apply(struct bzd_value *value, struct bzd_edit edit) {
    struct bzd_buffer edits = {.env = mem_env_table(env)};
    bool is_done = bzd_edit_append(&edits, &edit) == BLITZDB_OK &&
                   bzd_value_apply(value, bzd_slice_of(edits.data, edits.size)) == BLITZDB_OK;
    bzd_buffer_deinit(&edits);
    return is_done;
}

static void edit_by_name(struct row row, bool adds) {
    size_t at = adds ? 0 : rng_below(&rng, live.count);
    while (adds && at < live.count && live.rows[at].name != row.name)
        at++;
    struct bzd_edit edit = {.kind = BZD_EDIT_PUT, .element = element_of(row)};
    if (!adds)
        edit = (struct bzd_edit){
            .kind = BZD_EDIT_REMOVE,
            .element = {.data = texts[live.rows[at].name], .size = sizes[live.rows[at].name]}};
    if (!apply(&live.value, edit))
        return;
    splice_rows(at, at < live.count, NULL);
    if (adds)
        splice_rows(live.value.trees->shape->is_hashed ? at : rank_for(row), 0, &row);
}

static void write_by_rank(struct row row) {
    size_t ranks[] = {0, live.count, rng_below(&rng, live.count + 1)};
    size_t rank = ranks[rng_below(&rng, 3)];
    bool replaces = rank < live.count && rng_below(&rng, 4) == 0;
    if (apply(&live.value, (struct bzd_edit){.kind = replaces ? BZD_EDIT_REPLACE : BZD_EDIT_INSERT,
                                             .element = element_of(row),
                                             .rank = rank}))
        splice_rows(rank, replaces, &row);
}

/** A cut of several elements works on a copy-on-write copy, which is dropped if the cut fails. */
static void cut(size_t most) {
    size_t rank = rng_below(&rng, live.count);
    size_t count = 1 + rng_below(&rng, live.count - rank < most ? live.count - rank : most);
    struct bzd_value before = live.value;
    if (count > 1)
        bzd_value_retain(&before);
    bool is_done = apply(&live.value, (struct bzd_edit){.kind = BZD_EDIT_CUT, .rank = rank, .count = count});
    if (count > 1)
        bzd_value_release(is_done ? &before : &live.value);
    if (is_done)
        splice_rows(rank, count, NULL);
    else if (count > 1)
        live.value = before;
}

static void expire(int64_t now_ms) {
    size_t before = live.count;
    for (size_t i = live.count; i-- > 0;)
        if (bzd_is_past(element_of(live.rows[i]).expire_at_ms, now_ms))
            splice_rows(i, 1, NULL);
    cr_assert_eq(bzd_tree_count_expired(live.value.trees, now_ms), before - live.count);
    while (bzd_tree_expire(live.value.trees, now_ms) || bzd_value_count(&live.value) > live.count)
        continue;
}

static void step(bool grows) {
    const struct bzd_type *type = live.value.type;
    struct row row = {(unsigned)rng_below(&rng, NAMES), (int)rng_below(&rng, NAMES)};
    bool adds = live.count == 0 || rng_below(&rng, 10) < (grows ? 9u : 2u);
    if (!adds && bzd_type_takes(type, BZD_EDIT_CUT) && (type->find == NULL || rng_below(&rng, 2) == 0))
        cut(!grows && rng_below(&rng, 300) == 0 ? NAMES : 1);
    else if (type->find != NULL)
        edit_by_name(row, adds);
    else
        write_by_rank(row);
}

static void grow_and_shrink(const struct bzd_type *type) {
    bzd_value_init(&live.value, store.shards->home, type);
    frozen = live;
    for (unsigned round = 0; round < 24; round++) {
        for (unsigned i = 0; i < 400; i++)
            step(round < 12);
        expire(2 + round * round * 6);
        compare(&live);
        compare(&frozen);
        bzd_value_release(&frozen.value);
        bzd_store_clear_away(&store);
        cr_assert_eq(bzd_store_data_bytes(&store), bzd_value_bytes(&live.value), "no block is lost");
        frozen = live;
        bzd_value_retain(&frozen.value);
    }
    cr_assert_gt(refusals, 100);
}

Test(value, a_hash_agrees_with_an_array) {
    grow_and_shrink(&bzd_type_hash);
}

Test(value, a_set_agrees_with_an_array) {
    grow_and_shrink(&bzd_type_set);
}

/* The limit is reached halfway, so both forms and the conversion meet refused blocks. */
Test(value, a_compact_hash_agrees_with_an_array) {
    bzd_heap_set_compact_limit(&store.heap, BLITZDB_TYPE_HASH, NAMES / 2, TEXT_MAX);
    grow_and_shrink(&bzd_type_hash);
}

Test(value, a_compact_set_agrees_with_an_array) {
    bzd_heap_set_compact_limit(&store.heap, BLITZDB_TYPE_SET, NAMES, TEXT_MAX);
    grow_and_shrink(&bzd_type_set);
}

/** Renames the first names to ascending integers that are `gap` apart. */
static void invent_integers(unsigned count, int64_t first, uint64_t gap) {
    for (unsigned i = 0; i < count; i++)
        sizes[i] = (size_t)sprintf(texts[i], "%lld", (long long)((uint64_t)first + i * gap));
}

/** Adds or removes a member. Every few edits, it checks the set and renews the read view. */
static bool edit_integers(unsigned name, bool adds) {
    edit_by_name((struct row){.name = name}, adds || live.count == 0);
    if (rng_below(&rng, 40) == 0) {
        compare(&live);
        compare(&frozen);
        bzd_value_release(&frozen.value);
        frozen.value = live.value;
        frozen.count = live.count;
        memcpy(frozen.rows, live.rows, live.count * sizeof *live.rows);
        bzd_value_retain(&frozen.value);
    }
    return bzd_tree_is_intset(live.value.trees);
}

/* The sets grow in ascending, descending and random order, beyond the size of an intset or not, and shrink.
 */
Test(value, a_set_of_integers_agrees_with_an_array) {
    static const uint64_t gaps[] = {1, 3, 1000, UINT64_C(1) << 46, UINT64_C(1) << 48, UINT64_MAX / 600};
    unsigned compact_intsets = 0, other_intsets = 0;
    bzd_value_init(&live.value, store.shards->home, &bzd_type_set);
    frozen = live;
    for (unsigned round = 0; round < 18; round++) {
        const unsigned count = round % 4 == 3 ? 600 : 100 + 130 * (round % 4);
        invent_integers(count, round < 9 ? -50 : INT64_MIN, gaps[round / 3]);
        for (unsigned i = 0; i < count; i++) {
            const unsigned names[] = {i, count - 1 - i, (unsigned)rng_below(&rng, count)};
            if (edit_integers(names[round % 3], rng_below(&rng, 20) > 0))
                ++*(bzd_tree_is_compact(live.value.trees) ? &compact_intsets : &other_intsets);
        }
        if (round % 5 == 4) /* This name is a text. */
            (void)edit_integers(NAMES - 1, true);
        compare(&live);
        while (live.count > 0)
            (void)edit_integers(0, false);
        compare(&frozen);
        bzd_value_release(&frozen.value);
        frozen = live;
        bzd_store_clear_away(&store);
        cr_assert_eq(bzd_store_data_bytes(&store), 0, "no block is lost");
    }
    cr_assert_gt(compact_intsets, 100);
    cr_assert_gt(other_intsets, 100);
}

/* Half of the members share eight scores. */
Test(value, a_sorted_set_agrees_with_an_array) {
    grow_and_shrink(&bzd_type_sorted_set);
}

Test(value, a_list_agrees_with_an_array) {
    grow_and_shrink(&bzd_type_list);
}

/* Releasing a large value leaves most of the work for later. */
Test(value, is_freed_in_pieces) {
    bzd_value_init(&live.value, store.shards->home, &bzd_type_list);
    while (live.count < 3 * NAMES)
        write_by_rank((struct row){.name = (unsigned)rng_below(&rng, NAMES)});
    uint64_t bytes = bzd_value_bytes(&live.value);

    bzd_value_release(&live.value);

    cr_assert_gt(bzd_store_data_bytes(&store), bytes * 3 / 4);
    bzd_heap_collect_bytes(&store.heap, UINT64_MAX);
    cr_assert_eq(bzd_store_data_bytes(&store), 0);
}
