/* The calls on one collection, type by type. */
#include <math.h>

#include "collection_fixture.h"

TestSuite(calls, .init = fixture_open, .fini = fixture_close, .timeout = 60);

/* Calls on a string refuse a collection, and the other way round. */
Test(calls, refuse_another_type) {
    char buffer[32];
    size_t size;
    void *old;
    OK(add(db, "a long key", HASH, "a=1", 0));
    OK(set_text(db, "s", "1"));
    blitzdb_set_options with_old = {
        .struct_size = sizeof with_old, .old_value_out = &old, .old_size_out = &size};

    const blitzdb_status answers[] = {
        blitzdb_get(db, T("a long key"), buffer, sizeof buffer, &size),
        blitzdb_get_alloc(db, T("a long key"), &old, &size),
        blitzdb_set_with(db, T("a long key"), T("v"), &with_old),
        blitzdb_increment(db, T("a long key"), 1, NULL),
        blitzdb_append(db, T("a long key"), T("v"), NULL),
        blitzdb_set_add(db, T("a long key"), T("a")),
        blitzdb_collection_take(db, T("a long key"), ANY, NULL, NULL, NULL, NULL),
        blitzdb_list_get(db, T("s"), 0, NULL, 0, NULL),
        blitzdb_collection_remove(db, T("s"), ANY, 0, NULL, NULL),
    };

    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++)
        cr_assert_eq(answers[i], BLITZDB_WRONG_TYPE, "call %zu", i);
    cr_assert_str_eq(all(db, "a long key"), "a=1");
}

/* This holds even for a string that has the size of the collection's anchor. */
Test(calls, a_string_replaces_a_collection) {
    OK(add(db, "a long key", HASH, "a=1", 0));

    OK(set_text(db, "a long key", "twelve bytes"));

    cr_assert_str_eq(get_text(db, "a long key"), "twelve bytes");
}

/* The key keeps its expiry through changes, and is removed with its last element. */
Test(calls, a_hash_counts_and_ends) {
    int64_t sum, ttl_ms;
    OK(add(db, "h", HASH, "a=1 b=x", 0));
    OK(blitzdb_expire(db, T("h"), 500));
    OK(add(db, "h", HASH, "a=9 c=3 d=4", BLITZDB_ONLY_NEW));
    OK(blitzdb_hash_increment(db, T("h"), T("a"), 41, &sum));
    OK(blitzdb_hash_increment_double(db, T("h"), T("c"), 0.5, NULL));
    cr_assert_eq(blitzdb_hash_increment(db, T("h"), T("b"), 1, &sum), BLITZDB_NOT_A_NUMBER);
    cr_assert_eq(blitzdb_hash_del(db, T("h"), T("z")), BLITZDB_NOT_FOUND);
    reopen();

    OK(blitzdb_ttl(db, T("h"), &ttl_ms));
    cr_assert(sum == 42 && ttl_ms == 500);
    cr_assert_str_eq(all(db, "h"), "a=42 b=x c=3.5 d=4");
    OK(blitzdb_collection_remove(db, T("h"), HASH, parse("a b z c d"), parsed, &outcome));
    cr_assert(outcome.removed == 4 && outcome.length == 0 && count_keys(db) == 0);
}

/* A call that fails half-way has changed nothing. */
Test(calls, many_elements_go_in_together) {
    OK(add(db, "z", SORTED, "a:1", 0));

    cr_assert_eq(add(db, "z", SORTED, "a:2 b:3 c:nan", 0), BLITZDB_NOT_A_NUMBER);

    cr_assert_str_eq(all(db, "z"), "a:1");
}

/* Ranges work by rank, score and bytes, in both directions, and with bounds beyond all elements. */
Test(calls, ranges_have_their_ends) {
    enum { RANK = BLITZDB_RANGE_RANK, SCORE, BYTES, BACK = BLITZDB_RANGE_REVERSE };
    OK(add(db, "z", SORTED, "d:inf c:2 b:2 a:-1 o:-0", 0));
    OK(add(db, "w", SORTED, "b ab a c", 0));

    cr_assert_str_eq(part(db, "z", (blitzdb_range){.kind = RANK, .first = INT64_MIN, .last = INT64_MAX}),
                     "a:-1 o b:2 c:2 d:inf");
    cr_assert_str_eq(part(db, "z", (blitzdb_range){.kind = RANK, .flags = BACK, .first = 1, .last = -3}),
                     "c:2 b:2");
    cr_assert_str_eq(part(db, "z", (blitzdb_range){.kind = RANK, .last = -6}), "");
    cr_assert_str_eq(
        part(db, "z",
             (blitzdb_range){.kind = SCORE, .flags = BLITZDB_RANGE_WITHOUT_MIN, .max_score = INFINITY}),
        "b:2 c:2 d:inf");
    cr_assert_str_eq(
        part(db, "z",
             (blitzdb_range){
                 .kind = SCORE, .flags = BACK, .min_score = -1, .max_score = 2, .offset = 1, .limit = 2}),
        "b:2 o");
    cr_assert_str_eq(
        part(db, "w",
             (blitzdb_range){.kind = BYTES, .flags = BLITZDB_RANGE_WITHOUT_MAX, .max = "b", .max_size = 1}),
        "a ab");
}

/* A list can be changed at both ends, in the middle and by value, and the log restores the same list. */
Test(calls, a_list_is_changed_anywhere) {
    char buffer[2];
    size_t size;
    OK(add(db, "l", LIST, "x a x b x long", 0));
    OK(blitzdb_list_push_many(db, T("l"), BLITZDB_LIST_HEAD, parse("1 2"), parsed, 0, NULL));
    OK(blitzdb_list_remove(db, T("l"), -2, T("x"), NULL));
    OK(blitzdb_list_insert(db, T("l"), BLITZDB_LIST_TAIL, T("a"), T("new"), NULL));
    OK(blitzdb_list_set(db, T("l"), -2, T("B")));
    cr_assert_eq(blitzdb_list_set(db, T("l"), -8, T("B")), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(blitzdb_list_pop(db, T("l"), BLITZDB_LIST_TAIL, buffer, 2, &size), BLITZDB_BUFFER_TOO_SMALL);
    OK(blitzdb_list_splice(db, T("l"), 2, -4, parse("y z"), parsed, NULL));
    OK(blitzdb_list_trim(db, T("l"), 1, -2, &outcome));

    reopen();

    cr_assert(size == 4 && outcome.removed == 2);
    cr_assert_str_eq(all(db, "l"), "1 y z a new B");
}

/*
 * A move that cannot complete removes nothing. A move within a list of one element keeps the list's expiry.
 */
Test(calls, a_move_is_one_step) {
    int64_t ttl_ms;
    OK(add(db, "l", LIST, "a", 0));
    OK(add(db, "s", SET, "m", 0));
    OK(blitzdb_expire(db, T("l"), 500));

    cr_assert_eq(blitzdb_list_move(db, T("l"), 0, T("s"), 0, note, NULL, NULL), BLITZDB_WRONG_TYPE);
    OK(blitzdb_list_move(db, T("l"), 0, T("l"), 1, note, NULL, NULL));
    OK(blitzdb_set_move(db, T("s"), T("t"), T("m"), NULL));
    reopen();

    cr_assert_str_eq(seen, "a");
    OK(blitzdb_ttl(db, T("l"), &ttl_ms));
    cr_assert(ttl_ms == 500 && length(db, "s") == 0);
    OK(blitzdb_set_contains(db, T("t"), T("m")));
}

static int tally(void *counts, const blitzdb_element *element) {
    char name[9] = {0};
    ((unsigned *)counts)[strtoul(memcpy(name, element->data, 8), NULL, 10)]++;
    return 0;
}

static void remove_numbers(unsigned begin, unsigned end) {
    char name[16];
    for (unsigned i = begin; i < end; i++) {
        sprintf(name, "%08u", i);
        OK(blitzdb_collection_remove(db, T("c"), ANY, parse(name), parsed, NULL));
    }
}

/* A walk returns each lasting element once, although pages are split and merged between its steps. */
Test(calls, a_walk_shows_what_stays_once) {
    enum { STAYING = 200, ALL = 1500 };
    for (uint32_t type = HASH; type <= SORTED; type++) {
        unsigned counts[ALL] = {0}, steps = 0;
        uint64_t cursor = 0;
        fill("c", type, 0, STAYING, 0);
        do {
            if (steps++ % 2 == 0)
                fill("c", type, STAYING, ALL, 0);
            else
                remove_numbers(STAYING, ALL);
            OK(blitzdb_collection_walk(db, T("c"), type, &cursor, 1, tally, counts));
        } while (cursor != 0);

        for (unsigned i = 0; i < STAYING; i++)
            cr_assert_eq(counts[i], 1, "type %u, element %u", type, i);
        OK(del_text(db, "c"));
    }
}

/*
 * Four fifths of the elements are drawn a thousand times. No draw repeats an element, and each count is
 * within eight deviations of 800. Up to 256 elements are shuffled, and more go through a permutation.
 */
Test(calls, a_sample_is_fair) {
    enum { LENGTH_MAX = 260 };
    static const unsigned lengths[] = {5, 256, LENGTH_MAX};
    for (const unsigned *length = lengths; length < lengths + sizeof lengths / sizeof *lengths; length++) {
        const unsigned wanted = *length * 4 / 5;
        unsigned sums[LENGTH_MAX] = {0}, total = 0;
        fill("s", SET, 0, *length, 0);
        for (unsigned draw = 0; draw < 1000; draw++) {
            unsigned counts[LENGTH_MAX] = {0};
            OK(blitzdb_collection_sample(db, T("s"), SET, wanted, tally, counts, NULL));
            for (unsigned i = 0; i < *length; i++)
                sums[i] += counts[i] == 1;
        }

        for (unsigned i = 0; i < *length; total += sums[i++])
            cr_assert(sums[i] > 700 && sums[i] < 900, "%u of %u elements: %u", i, *length, sums[i]);
        cr_assert_eq(total, 1000 * wanted);
    }
}

/* Drawing again until a live field comes up would take ten billion draws. */
Test(calls, a_sample_skips_many_expired_fields) {
    enum { LIVE = 3, FIELDS = 50000, EACH = 200000 };
    unsigned counts[LIVE] = {0};
    for (unsigned i = 0; i < FIELDS; i++) {
        char name[16];
        const blitzdb_element field = {.data = name, .size = (size_t)snprintf(name, sizeof name, "%08u", i)};
        if (blitzdb_hash_set(db, T("h"), name, field.size, T("v")) != BLITZDB_OK ||
            (i >= LIVE && blitzdb_hash_expire_at(db, T("h"), 1, &field, mem_env_now_ms(disk) + 1, 0,
                                                 &(int32_t){0}, NULL) != BLITZDB_OK))
            cr_assert_fail();
    }
    mem_env_advance_ms(disk, 1);

    OK(blitzdb_collection_sample(db, T("h"), HASH, -(int64_t)LIVE * EACH, tally, counts, NULL));

    for (unsigned i = 0; i < LIVE; i++)
        cr_assert(counts[i] > EACH - 4000 && counts[i] < EACH + 4000, "%u", counts[i]);
}

static uint64_t memory_of(const char *key) {
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    OK(blitzdb_inspect(db, key, strlen(key), &info));
    return info.memory_bytes;
}

/* A collection that one call fills takes no more memory than one that grows element by element. */
Test(calls, a_collection_filled_at_once_has_no_spare_room) {
    enum { COUNT = 700 };
    static const uint32_t types[] = {BLITZDB_TYPE_HASH, BLITZDB_TYPE_SORTED_SET};
    static uint64_t names[COUNT];
    static blitzdb_element elements[COUNT];
    for (size_t i = 0; i < COUNT; i++) {
        names[i] = i * 37 % 650; /* Some names repeat, and many scores do. */
        elements[i] = (blitzdb_element){
            .data = &names[i], .size = 8, .value = "value", .value_size = 5, .score = (double)(i * 11 % 400)};
    }
    for (size_t t = 0; t < sizeof types / sizeof types[0]; t++) {
        OK(blitzdb_collection_add(db, T("a"), types[t], COUNT, elements, 0, &outcome));
        for (size_t i = 0; i < COUNT; i++)
            OK(blitzdb_collection_add(db, T("b"), types[t], 1, &elements[i], 0, NULL));

        cr_assert_eq(outcome.length, 650);
        cr_assert_leq(memory_of("a"), memory_of("b"));
        OK(blitzdb_del(db, T("a")));
        OK(blitzdb_del(db, T("b")));
    }
}
