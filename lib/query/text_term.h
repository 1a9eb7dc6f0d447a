/**
 * @file
 * @brief Looks up a predicate on text in the dictionary of the inverted index.
 *
 * A *term* is what gets a score. Its *forms* are the indexed words that it stands for: a word and the others
 * with its stem, or all words that match a prefix, a range, a pattern or a fuzzy word. A phrase has a term
 * for each of its words.
 */
#ifndef BZD_TEXT_TERM_H
#define BZD_TEXT_TERM_H

#include "query/word_test.h"

struct bzd_form {
    struct bzd_slice word; /**< points into the read view */
    uint64_t fields;       /**< the fields in which the word counts, a bit each */
};

struct bzd_term {
    struct bzd_term *next; /**< the next rarest word of a phrase */
    struct bzd_form *forms;
    size_t form_count, capacity;
    uint64_t cost;      /**< the sum of the forms' document counts */
    uint64_t documents; /**< the largest of those counts */
    float idf;
    /** The postings only select candidates, whose text must be read, as for a phrase or a very long word. */
    bool needs_text;
};

/** Returns the terms of a predicate on some fields of the inverted index, the rarest first. Returns NULL if
 * the query has failed. */
struct bzd_term *bzd_terms_create(struct bzd_execution *execution, struct bzd_word_test *test,
                                  uint64_t fields);

#endif
