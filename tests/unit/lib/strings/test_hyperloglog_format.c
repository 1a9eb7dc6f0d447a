/* HyperLogLogs in the bytes of Redis. */
#include "strings/hyperloglog_format.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

static struct bzd_hll hll, other;

/** The bytes that Redis stores after a PFADD of a and b. */
static const uint8_t of_a_and_b[] = {'H',  'Y',  'L',  'L',  1,    [15] = 0x80, 0x71,
                                     0xA6, 0x84, 0x4B, 0xFB, 0x80, 0x42,        0x5A};

static void fill(struct bzd_hll *filled, int first, int end) {
    bzd_hll_init(filled, 3000);
    for (int i = first; i < end; i++) {
        char text[32];
        bzd_hll_add(filled, (struct bzd_slice){text, (size_t)snprintf(text, sizeof(text), "element %d", i)});
    }
}

/* The bytes are those of Redis; the estimate in them lasts until a register changes. */
Test(hyperloglog, add) {
    bzd_hll_init(&hll, 3000);
    cr_assert(bzd_hll_add(&hll, (struct bzd_slice){"a", 1}));
    cr_assert(bzd_hll_add(&hll, (struct bzd_slice){"b", 1}));
    cr_assert_eq(hll.size, sizeof(of_a_and_b));
    cr_assert_arr_eq(hll.bytes, of_a_and_b, hll.size);

    bzd_hll_cache(&hll, 2);
    cr_assert_not(bzd_hll_add(&hll, (struct bzd_slice){"a", 1}));
    cr_assert_eq(bzd_hll_cached(hll.bytes), 2);
    cr_assert(bzd_hll_add(&hll, (struct bzd_slice){"c", 1}));
    cr_assert_lt(bzd_hll_cached(hll.bytes), 0);
}

/* Estimates and sizes are those of Redis, whether the elements are added or two parts are merged. */
Test(hyperloglog, estimates) {
    static const struct {
        int count;
        int64_t estimate;
        size_t size;
    } cases[] = {
        {0, 0, 18}, {100, 100, 287}, {1500, 1499, 2709}, {2000, 1988, 12304}, {100000, 99652, 12304}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct bzd_hll_union all = {.has_dense = false};
        fill(&hll, 0, cases[i].count);
        cr_assert_eq(bzd_hll_estimate(hll.bytes, hll.size), cases[i].estimate);
        cr_assert_eq(hll.size, cases[i].size);

        fill(&hll, 0, cases[i].count / 2);
        fill(&other, cases[i].count / 3, cases[i].count);
        bzd_hll_union_add(&all, other.bytes);
        bzd_hll_merge(&hll, &all);
        cr_assert_eq(bzd_hll_estimate(hll.bytes, hll.size), cases[i].estimate);
        cr_assert_eq(hll.size, cases[i].size);
    }
}

/* The shortcuts of an add must give the same bytes as an add that searches from the first run. */
Test(hyperloglog, add_after_decoding_for_the_element) {
    static struct bzd_hll stored;
    unsigned shortcuts = 0;
    bzd_hll_init(&stored, 3000);
    bzd_hll_init(&other, 3000);
    for (unsigned i = 0; i < 2000; i += 2) {
        const unsigned numbers[] = {i, i + 1};
        const struct bzd_slice first = {&numbers[0], sizeof i}, second = {&numbers[1], sizeof i};
        bzd_hll_init(&hll, 3000);
        cr_assert_eq(bzd_hll_decode(&hll, stored.bytes, stored.size, &first), BLITZDB_OK);
        shortcuts += hll.search_from.index > 0;
        cr_assert_eq(bzd_hll_add(&hll, first), bzd_hll_add(&other, first));
        cr_assert_eq(bzd_hll_add(&hll, second), bzd_hll_add(&other, second));
        cr_assert_eq(hll.size, other.size);
        cr_assert_arr_eq(hll.bytes, other.bytes, hll.size);
        if (hll.size > stored.size) {
            cr_assert_lt(hll.changed_at, stored.size);
            cr_assert_arr_eq(hll.bytes + BZD_HLL_HEAD_SIZE, stored.bytes + BZD_HLL_HEAD_SIZE,
                             hll.changed_at - BZD_HLL_HEAD_SIZE);
        }
        stored.bytes = memmove(stored.own, hll.bytes, hll.size);
        stored.size = hll.size;
    }
    cr_assert_not(bzd_hll_is_sparse(stored.bytes));
    cr_assert_gt(shortcuts, 500, "most adds to the sparse form start after the first run");
}

/* The second byte of a long run of zeros can look like any kind of run, so all lengths of gaps are tried. */
Test(hyperloglog, sparse_estimate_equals_dense_estimate) {
    for (unsigned gap = 1; gap <= 600; gap++) {
        struct bzd_hll_union all = {.has_dense = false};
        for (unsigned i = gap; i < BLITZDB_HYPERLOGLOG_REGISTERS; i += gap + i % 2)
            all.registers[i] = (uint8_t)(1 + i / 8 % (1 + gap % 32));
        bzd_hll_init(&hll, SIZE_MAX);
        bzd_hll_merge(&hll, &all);
        cr_assert(bzd_hll_is_sparse(hll.bytes));
        cr_assert_eq(bzd_hll_estimate(hll.bytes, hll.size), bzd_hll_registers_estimate(all.registers), "%u",
                     gap);
    }
}

/* A run holds values up to 32. */
Test(hyperloglog, high_register_makes_dense) {
    bzd_hll_init(&hll, 3000);
    bzd_hll_merge(&hll, &(struct bzd_hll_union){.registers[7] = 32});
    cr_assert(bzd_hll_is_sparse(hll.bytes));
    bzd_hll_merge(&hll, &(struct bzd_hll_union){.registers[9] = 33});
    cr_assert_not(bzd_hll_is_sparse(hll.bytes));
    cr_assert_eq(bzd_hll_estimate(hll.bytes, hll.size), 2);
}

/* Every other length is refused, and every other name or form. */
Test(hyperloglog, decode) {
    uint8_t bytes[sizeof(of_a_and_b) + 2] = {0};
    memcpy(bytes, of_a_and_b, sizeof(of_a_and_b));
    for (size_t size = 0; size <= sizeof(bytes); size++) {
        blitzdb_status refusal = size < BZD_HLL_HEAD_SIZE ? BLITZDB_NOT_A_HYPERLOGLOG : BLITZDB_DAMAGED_VALUE;
        cr_assert_eq(bzd_hll_decode(&hll, bytes, size, NULL),
                     size == sizeof(of_a_and_b) ? BLITZDB_OK : refusal);
    }
    for (unsigned bit = 0; bit < 5 * 8; bit++) {
        memcpy(bytes, of_a_and_b, sizeof(of_a_and_b));
        bytes[bit / 8] ^= (uint8_t)(1U << bit % 8);
        cr_assert_eq(bzd_hll_decode(&hll, bytes, sizeof(of_a_and_b), NULL), BLITZDB_NOT_A_HYPERLOGLOG);
    }
}
