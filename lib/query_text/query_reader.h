/**
 * @file
 * @brief A query while it is read: the text that is left, and a stack of the filters made so far.
 *
 * Each piece of the grammar pushes one filter, or none if it was only stop words. After the first error the
 * text is at its end and nothing is pushed, so only code that uses a pointer has to check for failure.
 */
#ifndef BZD_QUERY_READER_H
#define BZD_QUERY_READER_H

#include <blitzdb/env.h>

#include "query_text/token.h"

enum {
    BZD_QUERY_SIZE_MAX = 1 << 20, /**< bytes of the text, and of parameters each time they are used */
    BZD_QUERY_STEPS_MAX = 16384,  /**< tests, and the fields, parameters and stop words that are named */
    BZD_QUERY_DEPTH_MAX = 60,     /**< of the filter, and of parentheses */
};

/** The state of bzd_query_parse(). */
struct bzd_reader {
    const blitzdb_env *env;
    const blitzdb_search_options *options;
    blitzdb_error *error;
    const blitzdb_index *index; /**< the names of its fields belong to the query */
    blitzdb_search *search;
    const char *begin, *at, *end; /**< in the query's copy of the text */
    blitzdb_filter *stack;
    size_t count, capacity;
    size_t steps, size_bytes, depth; /**< are checked against the limits */
    uint64_t fields;                 /**< the fields in which words are searched, a bit for each */
    blitzdb_status status;           /**< of the first failure */
};

/** Notes a status, a message and the present offset, unless there was a failure before. */
void bzd_reader_fail(struct bzd_reader *reader, blitzdb_status status, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/** Fails with what is wrong, the offset, these bytes, and what was expected instead of them. */
void bzd_reader_fail_near(struct bzd_reader *reader, const char *what, struct bzd_token near,
                          const char *expected);

/** Fails with a syntax error unless a condition holds. Returns false after any failure. */
bool bzd_reader_require(struct bzd_reader *reader, bool holds, const char *expected);

/** Fails because of a feature that BlitzDB does not have. */
void bzd_reader_lack(struct bzd_reader *reader, struct bzd_token what);

/** Whether the dialect is 2 or more; fails if not. */
bool bzd_reader_require_dialect(struct bzd_reader *reader);

/** Counts a term against the limit; false after any failure. */
bool bzd_reader_step(struct bzd_reader *reader);

/** Returns zeroed memory that belongs to the query, or NULL after any failure. */
void *bzd_reader_take(struct bzd_reader *reader, size_t size);

/** Returns a zero-terminated copy that belongs to the query, or an empty token after any failure. */
struct bzd_token bzd_reader_copy(struct bzd_reader *reader, struct bzd_token token);

/** Whether the text goes on like this, at once. */
bool bzd_reader_touches(const struct bzd_reader *reader, const char *sign);

/** Passes over blanks, and says the same. */
bool bzd_reader_sees(struct bzd_reader *reader, const char *sign);

/** The same, and takes the sign. */
bool bzd_reader_accept(struct bzd_reader *reader, const char *sign);

/** The same, or fails. */
bool bzd_reader_expect(struct bzd_reader *reader, const char *sign);

/** Whether a word goes on here. */
bool bzd_reader_is_in_word(const struct bzd_reader *reader);

/** Takes a word as it is written, or fails. */
struct bzd_token bzd_reader_word(struct bzd_reader *reader);

/** Takes what stands before one of these bytes or the end, without the blanks around it. */
struct bzd_token bzd_reader_until(struct bzd_reader *reader, const char *stops);

/** Takes the backslashes out. */
struct bzd_token bzd_reader_unescape(struct bzd_reader *reader, struct bzd_token written);

/** What something stands for: a parameter if it begins with `$`, or else itself. */
struct bzd_token bzd_reader_value(struct bzd_reader *reader, struct bzd_token written);

/** Returns the field of this name, or NULL. */
const blitzdb_field *bzd_reader_find_field(const struct bzd_reader *reader, struct bzd_token name);

/** The same for a name as it is written. It fails if there is none, and returns NULL after any failure. */
const blitzdb_field *bzd_reader_field(struct bzd_reader *reader, struct bzd_token name);

/** Whether a field, which may be NULL after a failure, is of a kind; fails if not. */
bool bzd_reader_require_kind(struct bzd_reader *reader, const blitzdb_field *field, uint32_t kind);

void bzd_reader_push(struct bzd_reader *reader, blitzdb_filter filter);

/** Pushes a test that compares a field with bytes. */
void bzd_reader_push_bytes(struct bzd_reader *reader, uint32_t test, const blitzdb_field *field,
                           struct bzd_token bytes);

/** Makes one AND, OR or NOT of the filters from `first` on, if there are any. */
void bzd_reader_join(struct bzd_reader *reader, size_t first, uint32_t test);

#endif
