/**
 * @file
 * @brief Fuzzy and wildcard matching of words. Both count UTF-8 characters, not bytes.
 */
#ifndef BZD_WORD_MATCH_H
#define BZD_WORD_MATCH_H

#include "base/bytes.h"

/** The maximum size in bytes of the operand of a fuzzy or wildcard match, and the largest edit distance. */
enum { BZD_WORD_OPERAND_MAX = 100 };
static constexpr int BZD_EDIT_DISTANCE_MAX = 3;

/**
 * Returns true if the Levenshtein distance between two words is at most `distance`. If no word that begins
 * with the first n bytes of `word` can be within that distance, it sets `*dead_prefix_size_out` to n, and
 * otherwise to 0.
 */
bool bzd_word_is_near(struct bzd_slice operand, unsigned distance, struct bzd_slice word,
                      size_t *dead_prefix_size_out);

/** Returns true if a word matches a pattern, as ::BLITZDB_TEST_PATTERN defines it. It takes at most one step
 * for each pair of a byte of the pattern and a byte of the word. */
bool bzd_word_matches(struct bzd_slice pattern, struct bzd_slice word);

/** Returns the bytes before the first special character of a pattern. */
struct bzd_slice bzd_pattern_prefix(struct bzd_slice pattern);

#endif
