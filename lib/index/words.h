/**
 * @file
 * @brief The words of a field, and their case.
 *
 * A text is cut at every ASCII character but letters, digits and `_`. Folding makes small letters of the
 * capitals of ASCII, Latin-1, Latin Extended-A, Romanian, Vietnamese, Greek and Cyrillic in UTF-8, and never
 * changes a size.
 */
#ifndef BZD_WORDS_H
#define BZD_WORDS_H

#include <blitzdb/index.h>

#include "base/bytes.h"

/** Gives the next word, as it is written; `*at` is 0 at first. False: there is no more. A field that is no
 * text and has no separator is one word, even if empty; no other word is empty. */
bool bzd_words_next(const blitzdb_field *field, struct bzd_slice bytes, size_t *at,
                    struct bzd_slice *word_out);

static inline bool bzd_words_are_folded(const blitzdb_field *field) {
    return field->kind == BLITZDB_FIELD_TEXT || (field->flags & BLITZDB_FIELD_IGNORE_CASE) != 0;
}

/** A byte of the folded word. */
uint8_t bzd_words_fold(struct bzd_slice word, size_t index);
/** As bzd_slice_compare(), folded if the field is. */
int bzd_words_compare(const blitzdb_field *field, struct bzd_slice a, struct bzd_slice b);

#endif
