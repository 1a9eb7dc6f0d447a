/**
 * @file
 * @brief A slice is a borrowed sequence of bytes, such as an argument, a key or a word.
 */
#ifndef BLITZDB_SERVER_SLICE_H
#define BLITZDB_SERVER_SLICE_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

/** Borrowed bytes. */
struct bzs_slice {
    const char *data;
    size_t size;
};

/**
 * Converts an ASCII letter to lower case, regardless of the locale. Other characters are returned unchanged.
 */
static inline char bzs_lower(char c) {
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

/** Returns true if the slice equals `word`, ignoring case. */
bool bzs_slice_is(struct bzs_slice slice, const char *word);

/** Returns a slice of the bytes of a zero-terminated string. */
static inline struct bzs_slice bzs_slice_of(const char *text) {
    return (struct bzs_slice){text, strlen(text)};
}

/** Returns the part of a slice after its first `at` bytes. The result is empty if the slice is shorter. */
static inline struct bzs_slice bzs_slice_from(struct bzs_slice slice, size_t at) {
    at = at < slice.size ? at : slice.size;
    return (struct bzs_slice){slice.data + at, slice.size - at};
}

/** Returns true if both slices hold the same bytes. */
static inline bool bzs_slice_equals(struct bzs_slice one, struct bzs_slice other) {
    return one.size == other.size && memcmp(one.data, other.data, one.size) == 0;
}

/** Removes the first line from `rest`, and returns it without its newline. */
struct bzs_slice bzs_slice_next_line(struct bzs_slice *rest);

/**
 * Removes the first blank-separated word from `rest`. Quotes have no special meaning. Returns false if no
 * word is left.
 */
bool bzs_slice_next_word(struct bzs_slice *rest, struct bzs_slice *word_out);

/** Returns true if `word` is one of the blank-separated words of `text`, ignoring case. */
bool bzs_slice_has_word(struct bzs_slice text, struct bzs_slice word);

/** Like bzs_slice_has_word(), but `words` is a zero-terminated string. */
static inline bool bzs_slice_is_among(struct bzs_slice word, const char *words) {
    return bzs_slice_has_word(bzs_slice_of(words), word);
}

#endif
