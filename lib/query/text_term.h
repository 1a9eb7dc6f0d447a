/**
 * @file
 * @brief Looks up a predicate on text in the dictionary of the inverted index.
 *
 * A *term* is the unit of scoring. Its *forms* are the indexed words that it matches: a word and all other
 * words with the same stem, or all words that match a prefix, a range, a pattern or a fuzzy word. A phrase
 * has a term for each of its words.
 */
#ifndef BZD_TEXT_TERM_H
#define BZD_TEXT_TERM_H

#include "query/word_test.h"

struct bzd_form {
    struct bzd_slice word; /**< points into the read view */
    uint64_t fields;       /**< the fields in which the word counts, as a bit mask */
};

struct bzd_term {
    struct bzd_term *next; /**< the next term of a phrase; the first term is the rarest */
    struct bzd_form *forms;
    size_t form_count, capacity;
    uint64_t cost;      /**< the sum of the forms' document counts */
    uint64_t documents; /**< the largest of those counts */
    float idf;
    /**
     * True if the postings yield only candidates, whose text must then be checked. That is the case for a
     * phrase and for a very long word.
     */
    bool needs_text;
};

/**
 * Returns the terms of a predicate on some fields of the inverted index, as a list that starts with the
 * rarest term. Returns NULL if the query has failed.
 */
struct bzd_term *bzd_terms_create(struct bzd_execution *execution, struct bzd_word_test *test,
                                  uint64_t fields);

#endif
