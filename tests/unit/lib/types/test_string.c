/* The arithmetic on strings: its results, and the values that it refuses. */
#include <criterion/criterion.h>

#include <string.h>

#include <blitzdb/blitzdb.h>

#include "types/string.h"

static struct bzd_slice text(const char *value) {
    return bzd_slice_of(value, strlen(value));
}

/* An integer and its sum are stored as text. An absent value counts as 0. */
Test(string, increment) {
    struct bzd_string_number value;
    struct bzd_slice before = text("-12");
    int64_t sum;

    cr_assert_eq(bzd_string_increment(&before, 5, &value, &sum), BLITZDB_OK);
    cr_assert_eq(sum, -7);
    cr_assert_eq(value.size, 2);
    cr_assert_arr_eq(value.text, "-7", 2);

    cr_assert_eq(bzd_string_increment(NULL, 5, &value, &sum), BLITZDB_OK);
    cr_assert_eq(sum, 5);
}

/* An empty value is not a number, although an absent one is. A sum that overflows is refused. */
Test(string, increment_refuses) {
    struct bzd_string_number value;
    struct bzd_slice empty = text(""), word = text("12a"), one = text("1");
    int64_t sum;

    cr_assert_eq(bzd_string_increment(&empty, 1, &value, &sum), BLITZDB_NOT_A_NUMBER);
    cr_assert_eq(bzd_string_increment(&word, 1, &value, &sum), BLITZDB_NOT_A_NUMBER);
    cr_assert_eq(bzd_string_increment(&one, INT64_MAX, &value, &sum), BLITZDB_OUT_OF_RANGE);
}

Test(string, increment_double) {
    struct bzd_string_number value;
    struct bzd_slice before = text("1.5"), large = text("1e308"), word = text("x");
    double sum;

    cr_assert_eq(bzd_string_increment_double(&before, 0.25, &value, &sum), BLITZDB_OK);
    cr_assert_eq(value.size, 4);
    cr_assert_arr_eq(value.text, "1.75", 4);

    cr_assert_eq(bzd_string_increment_double(&large, 1e308, &value, &sum), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(bzd_string_increment_double(&word, 1, &value, &sum), BLITZDB_NOT_A_NUMBER);
}
