/* The order of elements: insertion order of compact hashes and sets, and ranges by name in sorted sets. */
#include <math.h>

#include "collection_fixture.h"

TestSuite(order, .init = fixture_open, .fini = fixture_close, .timeout = 120);

struct run {
    unsigned next;
    bool is_broken;
};

static int follow_run(void *user, const blitzdb_element *element) {
    struct run *run = user;
    char name[16];
    sprintf(name, "%08u", run->next++);
    run->is_broken |= memcmp(name, element->data, 8) != 0;
    return 0;
}

/** Returns true if one step of a walk shows the names of fill() from 0 to before `end`, in this order. */
static bool is_in_order(const char *key, unsigned end) {
    struct run run = {0};
    uint64_t cursor = 0;
    OK(blitzdb_collection_walk(db, T(key), ANY, &cursor, 1, follow_run, &run));
    return cursor == 0 && run.next == end && !run.is_broken;
}

static bool is_compact(const char *key) {
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    OK(blitzdb_inspect(db, T(key), &info));
    return info.is_compact;
}

/* The write that exceeds the limit converts the hash, and a removal does not convert it back. */
Test(order, a_hash_is_compact_up_to_its_limit) {
    fill("h", HASH, 0, 512, 0);
    cr_assert(is_compact("h") && is_in_order("h", 512));

    fill("h", HASH, 512, 513, 0);
    OK(blitzdb_hash_del(db, T("h"), T("00000512")));

    cr_assert(!is_compact("h"));
    cr_assert_eq(length(db, "h"), 512);
}

/* The options apply to what is loaded. 5000 members need more pages than one node has. */
Test(order, a_raised_limit_survives_a_restart) {
    blitzdb_options options = fixture_options();
    options.compact_set_length = 5000;
    cr_assert_eq(blitzdb_set_compact_limit(db, LIST, 1, 1), BLITZDB_INVALID);
    OK(blitzdb_set_compact_limit(db, SET, 5000, 0));
    fill("s", SET, 0, 5000, 0);

    fixture_reopen(&options);

    cr_assert(is_in_order("s", 5000));
}

/* The intersection page by page relies on the order of the hashes, which a compact set lacks. */
Test(order, compact_sets_intersect_with_others) {
    const blitzdb_key keys[] = {{T("compact"), 0}, {T("hashed"), 0}};
    const blitzdb_combine_options options = {sizeof options, .kind = BLITZDB_INTERSECTION};
    fill("hashed", SET, 100, 700, 0);
    OK(blitzdb_set_compact_limit(db, SET, 500, 0));
    fill("compact", SET, 0, 500, 0);

    OK(blitzdb_combine(db, 2, keys, &options, NULL, NULL, &outcome));

    cr_assert_eq(outcome.length, 400);
}

/* A rollback puts a removed field back in its place, and undoes a conversion. */
Test(order, a_rollback_restores_the_order) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    fill("h", HASH, 0, 512, 0);
    for (int converts = 0; converts < 2; converts++) {
        blitzdb_section *section;
        blitzdb *inside;
        OK(blitzdb_section_begin_optimistic(db, &options, &section));
        OK(blitzdb_section_handle(section, 0, &inside));
        OK(blitzdb_section_add_keys(section, &(blitzdb_key){T("h"), 0}, 1));
        OK(add(inside, "h", HASH, "00000009=changed", 0));
        OK(converts ? add(inside, "h", HASH, "new=1", 0) : blitzdb_hash_del(inside, T("h"), T("00000007")));

        OK(blitzdb_section_rollback(section));

        cr_assert(is_compact("h") && is_in_order("h", 512));
        cr_assert_str_eq(part(db, "h", (blitzdb_range){.offset = 9, .limit = 1}),
                         "00000009=twenty bytes a value");
    }
}

/* The scores differ, and the tree has several levels. */
Test(order, names_in_order_are_found_whatever_their_scores) {
    enum { COUNT = 20000 };
    char min[16], max[16];
    for (unsigned i = 0; i < COUNT; i++)
        OK(blitzdb_sorted_set_add(db, T("z"), min, (size_t)sprintf(min, "%08u", i), i >> 2));
    for (unsigned first = 0; first < COUNT - 200; first += 97) {
        const unsigned flags = first % 2 * (BLITZDB_RANGE_WITHOUT_MIN | BLITZDB_RANGE_WITHOUT_MAX);
        const blitzdb_range range = {sizeof range,
                                     BLITZDB_RANGE_BYTES,
                                     flags,
                                     .min = min,
                                     .min_size = (size_t)sprintf(min, "%08u", first),
                                     .max = max,
                                     .max_size = (size_t)sprintf(max, "%08u", first + 200)};
        struct run run = {.next = first + first % 2};

        OK(blitzdb_collection_range(db, T("z"), SORTED, &range, follow_run, &run, NULL));

        cr_assert(!run.is_broken);
        cr_assert_eq(run.next, first + 201 - first % 2);
    }
}

/** Adds `count` integers that are `step` apart with one call. */
static void add_integers(const char *key, uint32_t type, long long first, long long step, unsigned count) {
    static char texts[512][24];
    static blitzdb_element elements[512];
    for (unsigned i = 0; i < count; i++)
        elements[i] =
            (blitzdb_element){.data = texts[i], .size = (size_t)sprintf(texts[i], "%lld", first + i * step)};
    OK(blitzdb_collection_add(db, T(key), type, count, elements, 0, NULL));
}

static uint64_t memory_of(const char *key) {
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    OK(blitzdb_inspect(db, T(key), &info));
    return info.memory_bytes;
}

static bool is_intset(const char *key) {
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    OK(blitzdb_inspect(db, T(key), &info));
    return info.is_intset;
}

Test(order, inspecting_a_key_shows_an_intset) {
    add_integers("set", SET, 400, -1, 400);
    add_integers("list", LIST, 1, 1, 400);
    cr_assert(is_intset("set") && !is_intset("list"));

    OK(add(db, "set", SET, "text", 0));

    cr_assert_not(is_intset("set"));
}

/* An intset is sorted, so it has to give way to a member that would break the insertion order. */
Test(order, a_compact_set_of_integers_keeps_its_insertion_order) {
    add_integers("up", SET, 1, 1, 16);
    add_integers("down", SET, 16, -1, 16);
    cr_assert_lt(memory_of("up"), memory_of("down"));

    OK(add(db, "up", SET, "17 0", 0));

    cr_assert_str_eq(all(db, "up"), "1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 0");
    cr_assert_str_eq(all(db, "down"), "16 15 14 13 12 11 10 9 8 7 6 5 4 3 2 1");
}

/* A node of full capacity alone takes more than 1 KiB. */
Test(order, a_list_of_two_pages_has_a_small_root) {
    add_integers("loaded", LIST, 0, 1, 200);
    for (unsigned i = 0; i < 5000; i++) {
        OK(add(db, "shrunk", LIST, "7", 0));
        if (i < 200)
            OK(add(db, "grown", LIST, "7", 0));
    }
    OK(blitzdb_list_trim(db, T("shrunk"), 0, 199, NULL));

    cr_assert_lt(memory_of("loaded"), 1024);
    cr_assert_lt(memory_of("grown"), 1024);
    cr_assert_lt(memory_of("shrunk"), 1024);
}

Test(order, integers_take_few_bytes_also_after_a_restart) {
    add_integers("set", SET, 10499, -1, 500);
    add_integers("list", LIST, 1700000000000, 1, 128);

    for (unsigned restarts = 0; restarts < 2; restarts++, reopen()) {
        cr_assert_lt(memory_of("set"), 500 * 3 / 2);
        cr_assert_lt(memory_of("list"), 128 * 8);
        cr_assert(!is_compact("set"));
        cr_assert_str_eq(part(db, "list", (blitzdb_range){.offset = 127}), "1700000000127");
    }
}

Test(order, intsets_intersect_with_each_other_and_with_pages) {
    const blitzdb_key keys[] = {{T("mixed"), 0}, {T("twos"), 0}, {T("threes"), 0}, {T("mixed"), 0}};
    const blitzdb_combine_options options = {sizeof options, .kind = BLITZDB_INTERSECTION};
    const uint64_t lengths[] = {100, 100, 67};
    add_integers("twos", SET, -300, 2, 300);
    add_integers("threes", SET, -300, 3, 200);
    add_integers("mixed", SET, 0, 1, 200);
    OK(add(db, "mixed", SET, "text", 0));

    for (unsigned i = 0; i < 3; i++) {
        OK(blitzdb_combine(db, 2, keys + i, &options, NULL, NULL, &outcome));
        cr_assert_eq(outcome.length, lengths[i]);
    }
}

static int add_up_index(void *sum, uint64_t index) {
    *(uint64_t *)sum += index;
    return 0;
}

/* The names are an integer, its encoding, the escape of that encoding, and texts that look like integers. */
Test(order, a_search_in_a_list_tells_integers_from_similar_names) {
    const char *names[] = {"1", "\x82", "\xC1\x82", "\xC1", "", "01", "-0", "9223372036854775808"};
    for (unsigned i = 0; i < 8 * 50; i++)
        OK(blitzdb_list_push(db, T("l"), BLITZDB_LIST_TAIL, T(names[i % 8])));

    for (uint64_t i = 0; i < 8; i++) {
        uint64_t sums[2] = {0};
        OK(blitzdb_list_find(db, T("l"), T(names[i]), 2, 0, add_up_index, &sums[0]));
        OK(blitzdb_list_find(db, T("l"), T(names[i]), -1, 8 * 49, add_up_index, &sums[1]));
        cr_assert(sums[0] == 49 * i + 8 * 49 * 25 && sums[1] == sums[0]);
    }
    for (unsigned i = 0; i < 8; i++) {
        OK(blitzdb_list_remove(db, T("l"), i % 2 == 0 ? 49 : -49, T(names[i]), &outcome));
        cr_assert_eq(outcome.removed, 49);
    }
    cr_assert_str_eq(all(db, "l"), "\x82 \xC1 01 9223372036854775808 1 \xC1\x82  -0");
}

/* The second element takes the larger block of the first, and the third overwrites the second in place. */
Test(order, a_large_element_reuses_the_block_of_a_removed_one) {
    enum { SIZE = 1 << 20 };
    static char bytes[SIZE], copy[SIZE];
    size_t size;
    OK(add(db, "l", LIST, "first", 0));
    OK(blitzdb_list_push(db, T("l"), BLITZDB_LIST_TAIL, bytes, SIZE));
    OK(blitzdb_list_pop(db, T("l"), BLITZDB_LIST_TAIL, copy, SIZE, &size));
    OK(blitzdb_list_push(db, T("l"), BLITZDB_LIST_TAIL, bytes, SIZE - 100000));
    memset(bytes, 0xC1, SIZE);
    OK(blitzdb_list_set(db, T("l"), 1, bytes, SIZE - 100001));

    OK(blitzdb_list_get(db, T("l"), 1, copy, SIZE, &size));

    cr_assert(size == SIZE - 100001 && memcmp(bytes, copy, size) == 0);
    OK(blitzdb_del(db, T("l")));
}

/* The ends of these ranges are found without a search, or lie next to such an end. */
Test(order, counts_score_ranges_at_the_first_member_and_at_infinity) {
    static const double scores[] = {5, 5, 7, HUGE_VAL};
    static const struct {
        double min, max;
        uint32_t flags;
        uint64_t count;
    } cases[] = {{-HUGE_VAL, 4, 0, 0},
                 {-HUGE_VAL, 5, 0, 2},
                 {0, 5, BLITZDB_RANGE_WITHOUT_MAX, 0},
                 {5, HUGE_VAL, 0, 4},
                 {5, HUGE_VAL, BLITZDB_RANGE_WITHOUT_MIN, 2},
                 {5, HUGE_VAL, BLITZDB_RANGE_WITHOUT_MAX, 3},
                 {HUGE_VAL, HUGE_VAL, 0, 1},
                 {HUGE_VAL, HUGE_VAL, BLITZDB_RANGE_WITHOUT_MIN, 0}};
    for (size_t i = 0; i < sizeof scores / sizeof *scores; i++)
        OK(blitzdb_sorted_set_add(db, T("key"), &i, sizeof i, scores[i]));
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const blitzdb_range range = {.struct_size = sizeof range,
                                     .kind = BLITZDB_RANGE_SCORE,
                                     .flags = cases[i].flags,
                                     .min_score = cases[i].min,
                                     .max_score = cases[i].max};
        uint64_t count;
        OK(blitzdb_collection_range(db, T("key"), BLITZDB_TYPE_SORTED_SET, &range, NULL, NULL, &count));
        cr_assert_eq(count, cases[i].count, "case %zu", i);
    }
}
