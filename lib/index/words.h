/**
 * @file
 * @brief Splits a field into words, and folds their case.
 *
 * A text is split at every ASCII character other than letters, digits and `_`. Case folding converts the
 * capitals of ASCII, Latin-1, Latin Extended-A, Romanian, Vietnamese, Greek and Cyrillic in UTF-8 to lower
 * case. It never changes the size of a word.
 */
#ifndef BZD_WORDS_H
#define BZD_WORDS_H

#include <blitzdb/index.h>

#include "base/bytes.h"

/** Finds the next word, without folding it. `*at` starts at 0. Returns false at the end. A field that is not
 * a text and has no separator is one word, even if it is empty. Separated words can be empty only with
 * ::BLITZDB_FIELD_INDEX_EMPTY, and those of a text never are. */
bool bzd_words_next(const blitzdb_field *field, struct bzd_slice bytes, size_t *at,
                    struct bzd_slice *word_out);

static inline bool bzd_words_are_folded(const blitzdb_field *field) {
    return field->kind == BLITZDB_FIELD_TEXT || (field->flags & BLITZDB_FIELD_IGNORE_CASE) != 0;
}

/** Returns one byte of the case-folded word. */
uint8_t bzd_words_fold(struct bzd_slice word, size_t index);
/** Writes the first `capacity` bytes of the case-folded word to `room`, and returns them. */
struct bzd_slice bzd_words_fold_into(uint8_t *room, size_t capacity, struct bzd_slice word);
/** Compares like bzd_slice_compare(), but ignores case if the field does. */
int bzd_words_compare(const blitzdb_field *field, struct bzd_slice a, struct bzd_slice b);

#endif
