#include "query/planner.h"

#include "query/datum.h"

static bool begins_with(const blitzdb_field *field, struct bzd_slice word, struct bzd_slice prefix) {
    if (word.size < prefix.size)
        return false;
    if (!bzd_words_are_folded(field))
        return prefix.size == 0 || memcmp(word.data, prefix.data, prefix.size) == 0;
    size_t same = 0;
    while (same < prefix.size && bzd_words_fold(word, same) == bzd_words_fold(prefix, same))
        same++;
    return same == prefix.size;
}

static bool word_passes(const blitzdb_field *field, const blitzdb_filter *filter, struct bzd_slice word) {
    const struct bzd_slice value = bzd_datum_bytes(&filter->value);
    if (filter->test == BLITZDB_TEST_EQUAL && !bzd_words_are_folded(field))
        return bzd_slice_equal(word, value);
    if (filter->test != BLITZDB_TEST_RANGE)
        return (filter->test == BLITZDB_TEST_PREFIX || word.size == value.size) &&
               begins_with(field, word, value);
    const int above = (filter->flags & BLITZDB_FILTER_ABOVE) != 0;
    const int below = (filter->flags & BLITZDB_FILTER_BELOW) != 0;
    return (filter->value.kind == BLITZDB_DATUM_NONE || bzd_words_compare(field, word, value) >= above) &&
           (filter->upper.kind == BLITZDB_DATUM_NONE ||
            bzd_words_compare(field, bzd_datum_bytes(&filter->upper), word) >= below);
}

/** Returns true if the phrase of `test` matches `word`, followed by the words of `text` from `at` on. */
static bool phrase_passes(struct bzd_execution *execution, const struct bzd_plan *test, struct bzd_slice word,
                          struct bzd_slice text, size_t at) {
    const blitzdb_field *field = &test->field->is;
    struct bzd_slice wanted;
    bool has_word = true;
    for (size_t next = 0; bzd_words_next(field, bzd_datum_bytes(&test->filter->value), &next, &wanted);
         execution->steps++) {
        if (!has_word || word.size != wanted.size || !begins_with(field, word, wanted))
            return false;
        has_word = bzd_words_next(field, text, &at, &word);
    }
    return true;
}

static bool words_pass(struct bzd_execution *execution, const struct bzd_plan *test, struct bzd_slice bytes) {
    const blitzdb_field *field = &test->field->is;
    const bool is_phrase = field->kind == BLITZDB_FIELD_TEXT && test->filter->test == BLITZDB_TEST_EQUAL;
    struct bzd_slice word;
    for (size_t at = 0; bzd_words_next(field, bytes, &at, &word) && bzd_execution_step(execution, 1);)
        if (is_phrase ? phrase_passes(execution, test, word, bytes, at)
                      : word_passes(field, test->filter, word))
            return true;
    return false;
}

/** Evaluates one predicate. If it were inlined, its array would be on the stack once for each level of the
 * filter. */
static __attribute__((noinline)) uint64_t select_by_test(const struct bzd_plan *test,
                                                         struct bzd_key_batch *batch, uint64_t keys) {
    union {
        uint64_t codes[BZD_KEY_BATCH_MAX];
        double distances[BZD_KEY_BATCH_MAX];
        struct bzd_slice bytes[BZD_KEY_BATCH_MAX];
    } read;
    uint64_t passed = 0;
    if (test->field->is.kind == BLITZDB_FIELD_NUMBER) {
        for (keys = bzd_key_batch_numbers(batch, keys, test->field, read.codes); keys != 0;) {
            unsigned i = bzd_key_batch_next(&keys);
            passed |= (uint64_t)(read.codes[i] - test->low <= test->high - test->low) << i;
        }
        return passed;
    }
    if (test->filter->test == BLITZDB_TEST_PRESENT)
        return bzd_key_batch_having(batch, keys, test->field);
    keys = test->measure != NULL ? bzd_field_distance_of_keys(test->measure, batch, keys, read.distances)
                                 : bzd_key_batch_bytes(batch, keys, test->field, read.bytes);
    while (keys != 0) {
        unsigned i = bzd_key_batch_next(&keys);
        if (test->measure != NULL ? read.distances[i] <= test->radius
                                  : words_pass(batch->execution, test, read.bytes[i]))
            passed |= (uint64_t)1 << i;
    }
    return passed;
}

uint64_t bzd_plan_select(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys) {
    if (keys == 0 || plan->cost == 0 || !bzd_execution_step(batch->execution, BZD_KEY_BATCH_MAX / 4))
        return 0;
    if (plan->field != NULL)
        return select_by_test(plan, batch, keys);
    uint64_t undecided = keys;
    for (size_t i = 0; i < plan->part_count && undecided != 0; i++) {
        uint64_t passed = bzd_plan_select(&plan->parts[i], batch, undecided);
        undecided = plan->filter->test == BLITZDB_TEST_AND ? passed : undecided ^ passed;
    }
    return plan->filter->test == BLITZDB_TEST_OR ? keys ^ undecided : undecided;
}

uint64_t bzd_plan_recheck(const struct bzd_plan *test, struct bzd_key_batch *batch, uint64_t keys) {
    for (const struct bzd_plan *part = test; part->parent != NULL; part = part->parent) {
        const struct bzd_plan *whole = part->parent;
        for (size_t i = 0; whole->filter->test == BLITZDB_TEST_AND && i < whole->part_count; i++)
            if (&whole->parts[i] != part)
                keys = bzd_plan_select(&whole->parts[i], batch, keys);
    }
    return test->is_exact ? keys : bzd_plan_select(test, batch, keys);
}
