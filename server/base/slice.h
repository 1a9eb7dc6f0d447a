/**
 * @file
 * @brief Bytes that belong to somebody else: arguments, keys, words.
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

/** The lower-case form of an ASCII letter, whatever the locale; anything else as it is. */
static inline char bzs_lower(char c) {
    return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

/** True if the bytes are this word, case-insensitively. */
bool bzs_slice_is(struct bzs_slice slice, const char *word);

/** The bytes of a zero-terminated text. */
static inline struct bzs_slice bzs_slice_of(const char *text) {
    return (struct bzs_slice){text, strlen(text)};
}

/** What is left behind so many bytes; nothing if there are fewer. */
static inline struct bzs_slice bzs_slice_from(struct bzs_slice slice, size_t at) {
    at = at < slice.size ? at : slice.size;
    return (struct bzs_slice){slice.data + at, slice.size - at};
}

/** True for the same bytes. */
static inline bool bzs_slice_equals(struct bzs_slice one, struct bzs_slice other) {
    return one.size == other.size && memcmp(one.data, other.data, one.size) == 0;
}

/** Takes off the first line, and returns it without its newline. */
struct bzs_slice bzs_slice_next_line(struct bzs_slice *rest);

/** Takes off the first word between blanks, where quotes mean nothing; false: there is none. */
bool bzs_slice_next_word(struct bzs_slice *rest, struct bzs_slice *word_out);

/** True if one of the words between the blanks of a text is this one, case-insensitively. */
bool bzs_slice_has_word(struct bzs_slice text, struct bzs_slice word);

/** The same for a zero-terminated text. */
static inline bool bzs_slice_is_among(struct bzs_slice word, const char *words) {
    return bzs_slice_has_word(bzs_slice_of(words), word);
}

#endif
