#include "query/word_test.h"

#include "query/datum.h"
#include "text/word_match.h"

/**
 * Returns a case-folded copy of a word if the field ignores case, and otherwise the word itself. A folded
 * copy is valid until the next call.
 */
static struct bzd_slice fold(struct bzd_execution *execution, struct bzd_word_test *test,
                             const blitzdb_field *field, struct bzd_slice word) {
    if (!bzd_words_are_folded(field) || word.size == 0)
        return word;
    if (word.size > test->capacity) {
        test->folded = bzd_execution_alloc(execution, word.size, 2);
        test->capacity = test->folded != NULL ? 2 * word.size : 0;
    }
    return bzd_words_fold_into(test->folded, test->capacity, word);
}

static bool is_word(const blitzdb_datum *datum, bool may_be_open) {
    if (bzd_datum_is_open(datum))
        return may_be_open;
    return datum->kind == BLITZDB_DATUM_BYTES && (datum->bytes.data != NULL || datum->bytes.size == 0);
}

/** Returns an error message if a filter on words is invalid, or else NULL. */
static const char *check(const blitzdb_filter *filter, blitzdb_datum *distance_out) {
    const bool is_range = filter->test == BLITZDB_TEST_RANGE;
    const bool has_upper = is_range || (filter->flags & BLITZDB_FILTER_SKIP_STOP_WORDS) != 0;
    if (!is_word(&filter->value, is_range) || (has_upper && !is_word(&filter->upper, is_range)))
        return "holds words; compare it with data of the kind BYTES";
    if (filter->test >= BLITZDB_TEST_FUZZY && filter->value.bytes.size > BZD_WORD_OPERAND_MAX)
        return "is compared with a fuzzy word or a pattern of more than 100 bytes; shorten that";
    if (filter->test == BLITZDB_TEST_FUZZY &&
        !(bzd_datum_to_number(&filter->upper, distance_out) && distance_out->real >= 1 &&
          distance_out->real <= BZD_EDIT_DISTANCE_MAX))
        return "is tested by FUZZY, which takes a distance from 1 to 3 as upper";
    return NULL;
}

struct bzd_word_test *bzd_word_test_create(struct bzd_execution *execution, const blitzdb_filter *filter,
                                           const blitzdb_field *field) {
    blitzdb_datum distance = {0};
    const char *problem = check(filter, &distance);
    if (problem != NULL) {
        bzd_execution_fail(execution, BLITZDB_INVALID, field->name, problem);
        return NULL;
    }
    struct bzd_word_test *test = bzd_execution_alloc(execution, 1, sizeof *test);
    if (test == NULL)
        return NULL;
    const struct bzd_slice operand = fold(execution, test, field, bzd_datum_bytes(&filter->value));
    *test = (struct bzd_word_test){.filter = filter, .operand = operand, .distance = (unsigned)distance.real};
    return execution->status == BLITZDB_OK ? test : NULL;
}

/** Returns true if a word begins with a prefix that is already folded. */
static bool begins_with(const blitzdb_field *field, struct bzd_slice word, struct bzd_slice prefix) {
    if (word.size < prefix.size)
        return false;
    if (!bzd_words_are_folded(field))
        return prefix.size == 0 || memcmp(word.data, prefix.data, prefix.size) == 0;
    size_t same = 0;
    while (same < prefix.size && bzd_words_fold(word, same) == ((const uint8_t *)prefix.data)[same])
        same++;
    return same == prefix.size;
}

static bool is_in_range(const blitzdb_filter *filter, const blitzdb_field *field, struct bzd_slice word) {
    const int above = (filter->flags & BLITZDB_FILTER_ABOVE) != 0;
    const int below = (filter->flags & BLITZDB_FILTER_BELOW) != 0;
    return (filter->value.kind == BLITZDB_DATUM_NONE ||
            bzd_words_compare(field, word, bzd_datum_bytes(&filter->value)) >= above) &&
           (filter->upper.kind == BLITZDB_DATUM_NONE ||
            bzd_words_compare(field, bzd_datum_bytes(&filter->upper), word) >= below);
}

bool bzd_word_test_word(struct bzd_execution *execution, struct bzd_word_test *test,
                        const blitzdb_field *field, struct bzd_slice word) {
    switch (test->filter->test) {
    case BLITZDB_TEST_EQUAL:
        return word.size == test->operand.size && begins_with(field, word, test->operand);
    case BLITZDB_TEST_PREFIX:
        return begins_with(field, word, test->operand);
    case BLITZDB_TEST_RANGE:
        return is_in_range(test->filter, field, word);
    case BLITZDB_TEST_FUZZY:
        return bzd_word_is_near(test->operand, test->distance, fold(execution, test, field, word),
                                &test->dead_prefix_size);
    default:
        execution->steps += word.size / 16;
        return bzd_word_matches(test->operand, fold(execution, test, field, word));
    }
}

static bool is_stop_word(const blitzdb_filter *filter, const blitzdb_field *field, struct bzd_slice word) {
    struct bzd_slice stop_word;
    for (size_t at = 0; (filter->flags & BLITZDB_FILTER_SKIP_STOP_WORDS) != 0 &&
                        bzd_words_next(field, bzd_datum_bytes(&filter->upper), &at, &stop_word);)
        if (bzd_words_compare(field, word, stop_word) == 0)
            return true;
    return false;
}

/**
 * Returns true if the phrase of a test matches `word`, followed by the words of `text` from `at` on. Sets
 * `has_skipped` if it skips a stop word that the phrase omits.
 */
static bool begins_phrase(struct bzd_execution *execution, const struct bzd_word_test *test,
                          const blitzdb_field *field, struct bzd_slice word, struct bzd_slice text, size_t at,
                          bool *has_skipped) {
    struct bzd_slice wanted;
    bool has_word = true;
    size_t next = 0;
    for (bool is_first = true; bzd_words_next(field, test->operand, &next, &wanted); is_first = false) {
        while (has_word && (word.size != wanted.size || !begins_with(field, word, wanted))) {
            has_word = !is_first && is_stop_word(test->filter, field, word) &&
                       bzd_words_next(field, text, &at, &word);
            execution->steps += has_word;
            *has_skipped |= has_word;
        }
        if (!has_word)
            return false;
        execution->steps++;
        has_word = bzd_words_next(field, text, &at, &word);
    }
    return next > 0;
}

bool bzd_word_test_value(struct bzd_execution *execution, struct bzd_word_test *test,
                         const blitzdb_field *field, struct bzd_slice value) {
    const bool is_phrase = field->kind == BLITZDB_FIELD_TEXT && test->filter->test == BLITZDB_TEST_EQUAL;
    struct bzd_slice word;
    if (is_phrase && test->operand.size == 0)
        return value.size == 0 && (field->flags & BLITZDB_FIELD_INDEX_EMPTY) != 0;
    /*
     * This flag skips hopeless start positions. If a phrase match that starts at a stop word fails, every
     * match that starts later in the same run of stop words fails too. Trying those matches is slow only if
     * they skip stop words, so the flag is set only if the failed match has skipped some.
     */
    bool is_in_failed_run = false;
    for (size_t at = 0; bzd_words_next(field, value, &at, &word) && bzd_execution_step(execution, 1);) {
        bool has_skipped = false;
        if (!is_in_failed_run || !is_stop_word(test->filter, field, word)) {
            if (is_phrase ? begins_phrase(execution, test, field, word, value, at, &has_skipped)
                          : bzd_word_test_word(execution, test, field, word))
                return true;
            is_in_failed_run = has_skipped && is_stop_word(test->filter, field, word);
        }
    }
    return false;
}
