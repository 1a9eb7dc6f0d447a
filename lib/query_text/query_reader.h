/**
 * @file
 * @brief A query while it is read: the text that is left, and a stack of the filters made so far.
 *
 * Each piece of the grammar pushes one filter, or none if it was only stop words. After the first error the
 * text is at its end and nothing is pushed, so only who uses a pointer has to look for failure.
 */
#ifndef BLITZDB_SERVER_READER_H
#define BLITZDB_SERVER_READER_H

#include "search/query.h"
#include "search/schema.h"

/** The state of bzs_parse_query(). */
struct bzs_reader {
    const struct bzs_query_source *source;
    struct bzs_pile *pile;
    struct bzs_query *query;
    const char *at, *end;
    blitzdb_filter *stack;
    size_t count, capacity;
    size_t steps, size_bytes, depth; /**< held to the limits */
    uint64_t fields;                 /**< in which words are looked for, a bit each */
    bool has_failed;
};

/** Notes the error reply, if it is the first. */
void bzs_reader_fail(struct bzs_reader *reader, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/** Fails with what is wrong, the offset, and these bytes. */
void bzs_reader_fail_near(struct bzs_reader *reader, const char *what, struct bzs_slice near);

/** Fails with a syntax error unless something holds; returns whether all is well. */
bool bzs_reader_require(struct bzs_reader *reader, bool holds);

/** Fails for something that the server does not have. */
void bzs_reader_lack(struct bzs_reader *reader, struct bzs_slice what);

/** Whether the dialect is 2 or more; fails if not. */
bool bzs_reader_require_dialect(struct bzs_reader *reader);

/** Counts a term against the limit; false after any failure. */
bool bzs_reader_step(struct bzs_reader *reader);

/** Zeros from the pile; NULL after any failure. */
void *bzs_reader_take(struct bzs_reader *reader, size_t size);

/** Whether the text goes on like this, at once. */
bool bzs_reader_touches(const struct bzs_reader *reader, const char *sign);

/** Passes over blanks, and says the same. */
bool bzs_reader_sees(struct bzs_reader *reader, const char *sign);

/** The same, and takes the sign. */
bool bzs_reader_accept(struct bzs_reader *reader, const char *sign);

/** The same, or fails. */
bool bzs_reader_expect(struct bzs_reader *reader, const char *sign);

/** Whether a word goes on here. */
bool bzs_reader_is_in_word(const struct bzs_reader *reader);

/** Takes a word as it is written, or fails. */
struct bzs_slice bzs_reader_word(struct bzs_reader *reader);

/** Takes what stands before one of these bytes or the end, without the blanks around it. */
struct bzs_slice bzs_reader_until(struct bzs_reader *reader, const char *stops);

/** Takes the backslashes out. */
struct bzs_slice bzs_reader_unescape(struct bzs_reader *reader, struct bzs_slice written);

/** What something stands for: a parameter if it begins with `$`, or else itself. */
struct bzs_slice bzs_reader_value(struct bzs_reader *reader, struct bzs_slice written);

/** The field of this name; NULL after any failure. */
const blitzdb_field *bzs_reader_field(struct bzs_reader *reader, struct bzs_slice name);

/** Whether a field, which may be NULL after a failure, is of a kind; fails if not. */
bool bzs_reader_require_kind(struct bzs_reader *reader, const blitzdb_field *field, uint32_t kind);

void bzs_reader_push(struct bzs_reader *reader, blitzdb_filter filter);

/** Pushes a test that compares a field with bytes. */
void bzs_reader_push_bytes(struct bzs_reader *reader, uint32_t test, const blitzdb_field *field,
                           struct bzs_slice bytes);

/** Makes one AND, OR or NOT of the filters from `first` on, if there are any. */
void bzs_reader_join(struct bzs_reader *reader, size_t first, uint32_t test);

#endif
