/*
 * Compares the vectorized loops with plain ones, both with the processor's instructions and with the portable
 * code.
 */
#include <criterion/criterion.h>

#include "rng.h"
#include "strings/bits.h"
#include "strings/hyperloglog_registers.h"
#include "strings/hyperloglog_runs.h"

struct implementation {
    __typeof__(bzd_bits_count) *count;
    __typeof__(bzd_bits_find) *find;
    __typeof__(bzd_bits_combine) *combine;
    __typeof__(bzd_hll_registers_merge) *merge;
    __typeof__(bzd_hll_registers_pack) *pack;
};

/* These come from the same files, compiled once more without the special instructions. */
__typeof__(bzd_bits_count) portable_count;
__typeof__(bzd_bits_find) portable_find;
__typeof__(bzd_bits_combine) portable_combine;
__typeof__(bzd_hll_registers_merge) portable_merge;
__typeof__(bzd_hll_registers_pack) portable_pack;
__typeof__(bzd_hll_registers_estimate) portable_estimate;
__typeof__(bzd_hll_histogram_estimate) portable_histogram_estimate;

static const struct implementation implementations[] = {
    {bzd_bits_count, bzd_bits_find, bzd_bits_combine, bzd_hll_registers_merge, bzd_hll_registers_pack},
    {portable_count, portable_find, portable_combine, portable_merge, portable_pack}};

#define BZD_SIMD_PORTABLE
#define bzd_bits_count portable_count
#define bzd_bits_find portable_find
#define bzd_bits_combine portable_combine
#define bzd_hll_registers_merge portable_merge
#define bzd_hll_registers_pack portable_pack
#define bzd_hll_registers_estimate portable_estimate
#define bzd_hll_histogram_estimate portable_histogram_estimate
#include "strings/bit_combine.c"
#include "strings/bit_scan.c"
#include "strings/hyperloglog_registers.c"

static struct rng rng = {1};

static void fill(uint8_t *bytes, size_t size, unsigned mask) {
    for (size_t i = 0; i < size; i++)
        bytes[i] = (uint8_t)(rng_next(&rng) & mask);
}

/* Random bytes lie among long runs of zeros or ones. */
Test(simd, count_and_find) {
    for (unsigned round = 0; round < 600; round++) {
        uint8_t data[2000];
        const bool wanted = round % 2 == 0;
        memset(data, wanted ? 0 : 0xFF, sizeof data);
        fill(data + rng_below(&rng, 700), round % 3 == 0 ? 300 : 1, 0xFF);
        const uint64_t first = rng_below(&rng, 3000), last = first + rng_below(&rng, 13000);
        uint64_t count = 0, found = last + 1;
        for (uint64_t at = last + 1; at-- > first;) {
            count += bzd_bits_get(data, at);
            found = bzd_bits_get(data, at) == wanted ? at : found;
        }
        for (size_t i = 0; i < 2; i++) {
            cr_assert_eq(implementations[i].count(data, first, last), count);
            cr_assert_eq(implementations[i].find(data, first, last, wanted), found);
        }
    }
}

static uint8_t combine_byte(uint32_t operation, const struct bzd_slice *sources, size_t count, size_t at) {
    unsigned first = 0, others = 0, all = 0xFF, odd = 0, twice = 0;
    for (size_t i = 0; i < count; i++) {
        const unsigned byte = at < sources[i].size ? ((const uint8_t *)sources[i].data)[at] : 0;
        twice |= (first | others) & byte;
        *(i == 0 ? &first : &others) |= byte;
        all &= byte;
        odd ^= byte;
    }
    const unsigned results[] = {
        all, first | others, odd, ~first, odd & ~twice, first & ~others, ~first & others, first & others};
    return (uint8_t)results[operation];
}

Test(simd, combine) {
    static uint8_t data[4][5000], expected[5001], result[5001];
    fill((uint8_t *)data, sizeof data, 0xFF);
    for (uint32_t round = 0; round < 160; round++) {
        const uint32_t operation = round % 8;
        const size_t count = operation == BLITZDB_BITMAP_NOT
                                 ? 1
                                 : (operation >= BLITZDB_BITMAP_DIFF ? 2U : 1U) + rng_below(&rng, 3);
        struct bzd_slice sources[4];
        size_t size = 0;
        for (size_t i = 0; i < count; i++) {
            sources[i] = bzd_slice_of(data[i], rng_below(&rng, round < 40 ? 130 : 5000));
            size = sources[i].size > size ? sources[i].size : size;
        }
        for (size_t at = 0; at < size; at++)
            expected[at] = combine_byte(operation, sources, count, at);
        expected[size] = 0x55;
        for (size_t i = 0; i < 2; i++) {
            memset(result, 0x55, sizeof result);
            implementations[i].combine(result, size, operation, sources, count);
            cr_assert_arr_eq(result, expected, size + 1);
        }
    }
}

Test(simd, pack_and_merge_registers) {
    enum { COUNT = BLITZDB_HYPERLOGLOG_REGISTERS };
    static uint8_t one[COUNT], other[COUNT], merged[COUNT], expected[4 + COUNT * 6 / 8],
        packed[sizeof expected];
    fill(one, COUNT, 63);
    fill(other, COUNT, 63);
    for (size_t bit = 0; bit < (size_t)COUNT * 6; bit++)
        expected[4 + bit / 8] |= (uint8_t)((one[bit / 6] >> bit % 6 & 1) << bit % 8);
    for (size_t i = 0; i < 2; i++) {
        memset(packed, 0, sizeof packed);
        implementations[i].pack(one, packed + 4);
        cr_assert_arr_eq(packed, expected, sizeof packed);
        memcpy(merged, other, COUNT);
        implementations[i].merge(merged, packed + 4);
        size_t wrong = 0;
        for (size_t k = 0; k < COUNT; k++)
            wrong += merged[k] != (one[k] > other[k] ? one[k] : other[k]);
        cr_assert_eq(wrong, 0);
    }
}

/* The registers are all equal, have a few small values, or have any values, with a large one at the end. */
Test(simd, estimate) {
    static uint8_t registers[BLITZDB_HYPERLOGLOG_REGISTERS];
    for (unsigned mask = 0; mask < 32; mask++)
        for (uint8_t last = 0; last <= 51; last += 17) {
            fill(registers, sizeof registers, mask);
            registers[sizeof registers - 1] = last;
            cr_assert_eq(bzd_hll_registers_estimate(registers), portable_estimate(registers));
        }
}

/** Checks that a step has ended between two runs, and has counted the registers of the runs before. */
static void check_step(const uint8_t *bytes, struct bzd_hll_position begin, struct bzd_hll_position end) {
    struct bzd_hll_position plain = begin;
    do {
        const unsigned first = bytes[plain.at++];
        const bool is_long = first >> 6 == 1;
        plain.index += 1 + (is_long ? (first & 63) << 8 | bytes[plain.at++] : first & (first < 128 ? 63 : 3));
    } while (plain.at < end.at);
    if (end.at != plain.at || end.index != plain.index || end.at > 17)
        cr_assert_fail("%u registers in %zu bytes, not %u in %zu", end.index, end.at, plain.index, plain.at);
}

/* Any byte may look like the first byte of a run of two bytes, so all patterns of such bytes are tried. */
Test(simd, steps_over_sparse_runs) {
    for (unsigned pattern = 0; pattern < 1 << 16; pattern++) {
        uint8_t bytes[17];
        fill(bytes, sizeof bytes, 0xFF);
        for (unsigned i = 0; i < sizeof bytes; i++)
            if ((pattern >> i & 1) != 0)
                bytes[i] = (uint8_t)(0x40 | (bytes[i] & 63));
            else if (bytes[i] >> 6 == 1)
                bytes[i] &= 63;
        /* A step begins at the second byte if the first one ends a run of the previous step. */
        for (struct bzd_hll_position begin = {0, 5}; begin.at < 2; begin.at++) {
            check_step(bytes, begin, bzd_hll_step(bytes, 0, begin));
            check_step(bytes, begin, bzd_hll_step_portably(bytes, begin));
        }
    }
}
