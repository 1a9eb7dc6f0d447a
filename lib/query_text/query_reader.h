/**
 * @file
 * @brief The lexer and the state of the parser: the remaining text, and a stack of the filters that were
 * built so far.
 *
 * Each rule of the grammar pushes one filter, or none if it has read only stop words. After the first error,
 * the reader moves to the end of the text and pushes nothing more. Code therefore has to check for failure
 * only before it dereferences a returned pointer.
 */
#ifndef BZD_QUERY_READER_H
#define BZD_QUERY_READER_H

#include <blitzdb/env.h>

#include "query_text/token.h"

enum {
    /** The limit on the size of the text, plus the size of a parameter each time it is used. */
    BZD_QUERY_SIZE_MAX = 1 << 20,
    /**
     * The limit on the number of predicates, plus the fields, parameters and stop words that the text names.
     */
    BZD_QUERY_STEPS_MAX = 16384,
    BZD_QUERY_DEPTH_MAX = 60, /**< the limit on the nesting of filters and of parentheses */
};

/** The state of bzd_query_parse(). */
struct bzd_reader {
    const blitzdb_env *env;
    const blitzdb_search_options *options;
    blitzdb_error *error;
    const blitzdb_index *index; /**< its field names are copies in the arena */
    blitzdb_search *search;
    const char *begin, *at, *end; /**< pointers into the arena's copy of the text */
    blitzdb_filter *stack;
    size_t count, capacity;
    size_t steps, size_bytes, depth; /**< these are checked against the limits */
    uint64_t fields;                 /**< the fields in which words are searched, as a bit mask */
    blitzdb_status status;           /**< the status of the first failure */
};

/** Records a status, a message and the current offset, unless an earlier failure was recorded. */
void bzd_reader_fail(struct bzd_reader *reader, blitzdb_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/** Fails with a message that names the problem, the offset, the offending bytes and what was expected. */
void bzd_reader_fail_near(struct bzd_reader *reader, const char *what, struct bzd_token near,
                          const char *expected);

/** Fails with a syntax error unless a condition holds. Returns false after any failure. */
bool bzd_reader_require(struct bzd_reader *reader, bool holds, const char *expected);

/** Fails because of a feature that BlitzDB does not have. */
void bzd_reader_fail_unsupported(struct bzd_reader *reader, struct bzd_token what);

/** Returns true if the dialect is 2 or later, and otherwise fails. */
bool bzd_reader_require_dialect(struct bzd_reader *reader);

/** Counts a term against the limit. Returns false after any failure. */
bool bzd_reader_step(struct bzd_reader *reader);

/** Returns zeroed memory that belongs to the query, or NULL after any failure. */
void *bzd_reader_alloc(struct bzd_reader *reader, size_t size);

/** Returns a zero-terminated copy that belongs to the query, or an empty token after any failure. */
struct bzd_token bzd_reader_copy(struct bzd_reader *reader, struct bzd_token token);

/** Returns true if the text continues with `symbol`, without blanks before it. */
bool bzd_reader_peek_adjacent(const struct bzd_reader *reader, const char *symbol);

/** Skips blanks, and returns true if the text continues with `symbol`. */
bool bzd_reader_peek(struct bzd_reader *reader, const char *symbol);

/** Works like bzd_reader_peek(), and consumes the symbol if it is there. */
bool bzd_reader_accept(struct bzd_reader *reader, const char *symbol);

/** Works like bzd_reader_accept(), and fails if the symbol is missing. */
bool bzd_reader_expect(struct bzd_reader *reader, const char *symbol);

/** Returns true if the next byte belongs to a word. */
bool bzd_reader_is_in_word(const struct bzd_reader *reader);

/** Consumes a word and returns it without removing its escapes. It fails if no word follows. */
struct bzd_token bzd_reader_word(struct bzd_reader *reader);

/** Consumes the text up to one of the bytes in `stops` or the end, and returns it without surrounding
 * blanks. */
struct bzd_token bzd_reader_until(struct bzd_reader *reader, const char *stops);

/** Removes the escaping backslashes from a token. */
struct bzd_token bzd_reader_unescape(struct bzd_reader *reader, struct bzd_token written);

/** Returns the value of a parameter if the token begins with `$`, and otherwise the token's own text. */
struct bzd_token bzd_reader_value(struct bzd_reader *reader, struct bzd_token written);

/** Returns the field of this name, or NULL. */
const blitzdb_field *bzd_reader_find_field(const struct bzd_reader *reader, struct bzd_token name);

/** Returns the field for a name as it is written in the text, and fails if there is none. Returns NULL after
 * any failure. */
const blitzdb_field *bzd_reader_field(struct bzd_reader *reader, struct bzd_token name);

/** Returns true if a field has this kind, and otherwise fails. The field may be NULL after a failure. */
bool bzd_reader_require_kind(struct bzd_reader *reader, const blitzdb_field *field, uint32_t kind);

/** Returns the fields among `fields` in which the empty string can be searched for, and fails if there is
 * none. */
uint64_t bzd_reader_require_empty(struct bzd_reader *reader, uint64_t fields);

/** Returns the bit of a field in a set of fields. */
static inline uint64_t bzd_reader_bit(const struct bzd_reader *reader, const blitzdb_field *field) {
    return UINT64_C(1) << (field - reader->index->fields);
}

/** Reads `w'pattern'` into `pattern_out` if it follows. */
bool bzd_reader_accept_pattern(struct bzd_reader *reader, struct bzd_token *pattern_out);

/**
 * Returns the test for a word that may have a `*` before or after it. A leading `*` needs a pattern test, so
 * the word is then replaced with that pattern.
 */
uint32_t bzd_reader_affix_test(struct bzd_reader *reader, bool has_star_before, bool has_star_after,
                               struct bzd_token *word);

void bzd_reader_push(struct bzd_reader *reader, const blitzdb_filter *filter);

/** Pushes a filter without parts. An empty AND matches every key, and an empty OR matches none. */
void bzd_reader_push_empty(struct bzd_reader *reader, uint32_t test);

/** Makes `filter` compare `field` with `bytes`, and pushes a copy of it. */
void bzd_reader_push_bytes(struct bzd_reader *reader, blitzdb_filter *filter, const blitzdb_field *field,
                           struct bzd_token bytes);

/** Replaces the filters from `first` on, if there are any, by one filter that has them as its parts. */
void bzd_reader_join(struct bzd_reader *reader, size_t first, uint32_t test);

#endif
