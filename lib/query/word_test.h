/**
 * @file
 * @brief Evaluates a predicate on words by reading them, without the help of an index.
 */
#ifndef BZD_WORD_TEST_H
#define BZD_WORD_TEST_H

#include "query/execution.h"

/** A validated predicate on a WORD or TEXT field. */
struct bzd_word_test {
    const blitzdb_filter *filter;
    struct bzd_slice operand; /**< the filter's `value`, case-folded if the field ignores case */
    unsigned distance;        /**< the edit distance of FUZZY */
    size_t dead_prefix_size;  /**< the `dead_prefix_size_out` of the latest bzd_word_is_near() */
    uint8_t *folded;          /**< a buffer for a case-folded word */
    size_t capacity;
};

/** Validates a filter for the field, and creates its test. Returns NULL if the query has failed. */
struct bzd_word_test *bzd_word_test_create(struct bzd_execution *execution, const blitzdb_filter *filter,
                                           const blitzdb_field *field);

/** Returns true if a single word of the field passes the test. */
bool bzd_word_test_word(struct bzd_execution *execution, struct bzd_word_test *test,
                        const blitzdb_field *field, struct bzd_slice word);
/** Returns true if a value of the field passes the test. Words are not stemmed. */
bool bzd_word_test_value(struct bzd_execution *execution, struct bzd_word_test *test,
                         const blitzdb_field *field, struct bzd_slice value);

#endif
