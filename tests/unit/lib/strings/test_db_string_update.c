/* The calls of string_update.h, decimal.h and lcs.h. */
#include "rng.h"
#include "string_fixture.h"

TestSuite(string_update, .init = fixture_open, .fini = fixture_close);

Test(string_update, comparisons_guard_a_set_and_a_delete) {
    const blitzdb_set_options unless_one = {.struct_size = sizeof unless_one,
                                            .condition = BLITZDB_IF_NOT_EQUAL,
                                            .expected = "one",
                                            .expected_size = 3};
    OK(blitzdb_set_with(db, T("k"), T("one"), &unless_one));

    cr_assert_eq(blitzdb_set_with(db, T("k"), T("two"), &unless_one), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_del_if(db, T("k"), BLITZDB_IF_EQUAL, T("two")), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_del_if(db, T("k"), BLITZDB_IF_NOT_EQUAL, T("one")), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(blitzdb_del_if(db, T("k"), BLITZDB_IF_ANY, T("one")), BLITZDB_INVALID);
    OK(blitzdb_del_if(db, T("k"), BLITZDB_IF_EQUAL, T("one")));

    cr_assert_eq(blitzdb_del_if(db, T("k"), BLITZDB_IF_NOT_EQUAL, T("one")), BLITZDB_NOT_FOUND);
}

static void keep_entry(void *user, const blitzdb_view_entry *entry) {
    *(blitzdb_view_entry *)user = *entry;
}

Test(string_update, a_get_shows_the_key_before_its_change) {
    blitzdb_view_entry seen[3];
    OK(set_text(db, "k", "one"));

    OK(blitzdb_get_and_expire(db, T("k"), 5000, BLITZDB_EXPIRE_FROM_NOW, keep_entry, &seen[0]));
    OK(blitzdb_get_and_expire(db, T("k"), 0, 0, keep_entry, &seen[1]));
    OK(blitzdb_get_and_del(db, T("k"), keep_entry, &seen[2]));

    cr_assert(seen[0].expire_at_ms == 0 && seen[1].expire_at_ms == mem_env_now_ms(disk) + 5000);
    cr_assert(seen[2].expire_at_ms == 0 && seen[2].value_size == 3);
    cr_assert_eq(blitzdb_get_and_del(db, T("k"), NULL, NULL), BLITZDB_NOT_FOUND);
}

Test(string_update, decimal_sums_are_written_as_in_redis) {
    static const char *const steps[][2] = {
        {"-1e-30", "0"}, {"10.50", "10.5"}, {"0x10", "26.5"}, {"-126.5", "-100"}};
    char sum[BLITZDB_DECIMAL_SIZE_MAX];
    size_t size;
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        OK(blitzdb_increment_decimal(db, T("k"), T(steps[i][0]), NULL, NULL));
        OK(blitzdb_hash_increment_decimal(db, T("h"), T("f"), T(steps[i][0]), sum, &size));
        cr_assert_str_eq(get_text(db, "k"), steps[i][1]);
        cr_assert(size == strlen(steps[i][1]) && memcmp(sum, steps[i][1], size) == 0);
    }
    cr_assert_eq(blitzdb_increment_decimal(db, T("k"), T(" 1"), NULL, NULL), BLITZDB_NOT_A_NUMBER);
    cr_assert_eq(blitzdb_increment_decimal(db, T("k"), T("1e99999"), NULL, NULL), BLITZDB_NOT_A_NUMBER);
    cr_assert_eq(blitzdb_increment_decimal(db, T("k"), T("inf"), NULL, NULL), BLITZDB_OUT_OF_RANGE);
    cr_assert_eq(blitzdb_increment_decimal(db, T("h"), T("1"), NULL, NULL), BLITZDB_WRONG_TYPE);
    cr_assert_str_eq(get_text(db, "k"), "-100");
}

Test(string_update, a_value_takes_decimal_increments_of_its_fields) {
    char sum[BLITZDB_DECIMAL_SIZE_MAX] = "";
    blitzdb_value *value;
    OK(blitzdb_value_create(db, &value));

    OK(blitzdb_hash_increment_decimal(blitzdb_value_handle(value), NULL, 0, T("f"), T("1"), NULL, NULL));
    OK(blitzdb_hash_increment_decimal(blitzdb_value_handle(value), NULL, 0, T("f"), T("0.5"), sum, NULL));

    cr_assert_str_eq(sum, "1.5");
    blitzdb_value_destroy(value);
}

/* A condition is evaluated at the commit, where it can undo the whole batch. */
Test(string_update, a_batch_takes_the_writes) {
    blitzdb_batch *batch;
    blitzdb *handle;
    OK(blitzdb_batch_create(db, &batch));
    OK(blitzdb_batch_handle(batch, &handle));
    OK(blitzdb_hash_increment_decimal(handle, T("h"), T("f"), T("1"), NULL, NULL));
    OK(blitzdb_increment_decimal(handle, T("k"), T("0.5"), NULL, NULL));
    OK(blitzdb_get_and_expire(handle, T("k"), 0, 0, keep_entry, NULL));
    OK(blitzdb_del_if(handle, T("k"), BLITZDB_IF_EQUAL, T("1.5")));

    cr_assert_eq(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL), BLITZDB_CONDITION_FAILED);
    cr_assert_eq(count_keys(db), 0);
    OK(set_text(db, "k", "1"));
    OK(blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL));

    blitzdb_batch_destroy(batch);
    cr_assert(exists_text(db, "h") == BLITZDB_OK && exists_text(db, "k") == BLITZDB_NOT_FOUND);
}

Test(string_update, lcs_reports_matches_and_obeys_its_limit) {
    blitzdb_lcs_options options = {.struct_size = sizeof options, .match_size_min = 3, .work_max = 9 * 10};
    blitzdb_lcs_result *result;
    blitzdb_status statuses[2];
    OK(set_text(db, "a", "ohmytext"));
    OK(set_text(db, "b", "mynewtext"));

    OK(blitzdb_lcs(db, T("a"), T("b"), &options, NULL, &result));
    cr_assert(result->size == 6 && memcmp(result->text, "mytext", 6) == 0 && result->match_count == 1);
    cr_assert(result->matches->first_offset == 4 && result->matches->second_offset == 5);
    blitzdb_free(db, result);
    OK(blitzdb_lcs(db, T("a"), T("none"), NULL, statuses, &result));
    cr_assert(result->size == 0 && statuses[1] == BLITZDB_NOT_FOUND);
    blitzdb_free(db, result);
    options.work_max--;
    cr_assert_eq(blitzdb_lcs(db, T("a"), T("b"), &options, NULL, &result), BLITZDB_TOO_LARGE);
}

enum { TEXT_SIZE = 300 };

/* Compares with the table of lengths, in which a tie shortens the second string. */
static void assert_is_textbook_result(const blitzdb_lcs_result *result, const char *a, const char *b) {
    static uint16_t lengths[TEXT_SIZE][TEXT_SIZE];
    size_t i = strlen(a), j = strlen(b);
    for (size_t y = 1; y <= i; y++)
        for (size_t x = 1; x <= j; x++) {
            uint16_t longer = lengths[y - 1][x] > lengths[y][x - 1] ? lengths[y - 1][x] : lengths[y][x - 1];
            lengths[y][x] = a[y - 1] == b[x - 1] ? (uint16_t)(lengths[y - 1][x - 1] + 1) : longer;
        }
    cr_assert_eq(result->size, lengths[i][j]);
    while (i > 0 && j > 0) {
        const bool is_match = a[i - 1] == b[j - 1], goes_up = lengths[i - 1][j] > lengths[i][j - 1];
        cr_assert(!is_match || ((const char *)result->text)[lengths[i][j] - 1] == a[i - 1]);
        i -= is_match || goes_up;
        j -= is_match || !goes_up;
    }
}

/* The rows have several words, so that carries pass from one to the next. */
Test(string_update, lcs_agrees_with_the_textbook) {
    struct rng rng = {1};
    for (uint64_t letters = 1; letters < 90; letters += 3) {
        char texts[2][TEXT_SIZE] = {{0}};
        blitzdb_lcs_result *result;
        for (size_t t = 0; t < 2; t++)
            for (size_t i = rng_below(&rng, TEXT_SIZE); i-- > 0;)
                texts[t][i] = (char)('!' + rng_below(&rng, letters));
        OK(set_text(db, "a", texts[0]));
        OK(set_text(db, "b", texts[1]));
        OK(blitzdb_lcs(db, T("a"), T("b"), NULL, NULL, &result));
        assert_is_textbook_result(result, texts[0], texts[1]);
        blitzdb_free(db, result);
    }
}
