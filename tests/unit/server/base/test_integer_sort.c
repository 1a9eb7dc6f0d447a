/* Compares the sort for integers with qsort(), for every count around the limits of its methods. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "base/integer_sort.h"
#include "rng.h"

enum { COUNT_MAX = 300 };

static int by_number(const void *a, const void *b) {
    const int64_t *first = a, *second = b;
    return (*first > *second) - (*first < *second);
}

/** Sorts random numbers from `min` to `min + mask`. With `has_outlier`, one number is much larger. */
static void check_every_count(int64_t min, uint64_t mask, bool has_outlier) {
    struct rng rng = {1};
    for (size_t count = 0; count <= COUNT_MAX; count++) {
        int64_t numbers[COUNT_MAX] = {0}, wanted[COUNT_MAX];
        for (size_t i = 0; i < count; i++)
            numbers[i] = (int64_t)((uint64_t)min + (rng_next(&rng) & mask));
        if (has_outlier)
            numbers[count / 2] = INT64_MAX;
        qsort(memcpy(wanted, numbers, sizeof(wanted)), count, sizeof(*wanted), by_number);

        bzs_sort_integers(numbers, count);
        cr_assert_eq(memcmp(numbers, wanted, sizeof(wanted)), 0, "%zu numbers", count);
    }
}

Test(integer_sort, sorts_evenly_spread_numbers_of_every_range) {
    for (unsigned bits = 0; bits < 64; bits++)
        check_every_count(-1000, (UINT64_C(1) << bits) - 1, false);
    check_every_count(INT64_MIN, UINT64_MAX, false);
}

Test(integer_sort, sorts_numbers_that_fall_into_one_bucket) {
    check_every_count(-1000, 0xFFFF, true);
}
