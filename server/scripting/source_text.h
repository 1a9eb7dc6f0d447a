/**
 * @file
 * @brief Splits Lua source text into tokens, as far as the checks and rewrites before compiling need that.
 *
 * The text must be followed by a zero byte, which is at `end`.
 */
#ifndef BLITZDB_SERVER_SOURCE_TEXT_H
#define BLITZDB_SERVER_SOURCE_TEXT_H

#include <stdbool.h>
#include <string.h>

#include "base/slice.h"

static inline bool bzs_source_is_name_byte(char byte) {
    return (unsigned char)((byte | ' ') - 'a') <= 'z' - 'a' || (byte >= '0' && byte <= '9') || byte == '_' ||
           (unsigned char)byte > 127;
}

static inline const char *bzs_source_skip_name(const char *at) {
    while (bzs_source_is_name_byte(*at))
        at++;
    return at;
}

/** Returns the size of a long bracket such as `[==[` or `]==]`, or 0 if there is none. */
static inline size_t bzs_source_bracket_size(const char *at, char bracket) {
    if (*at != bracket)
        return 0;
    size_t signs = strspn(at + 1, "=");
    return at[1 + signs] == bracket ? signs + 2 : 0;
}

static inline const char *bzs_source_skip_long_string(const char *at, const char *end) {
    const size_t size = bzs_source_bracket_size(at, '[');
    for (at += size; at < end; at++)
        if (bzs_source_bracket_size(at, ']') == size)
            return at + size;
    return end;
}

static inline const char *bzs_source_skip_comment(const char *at, const char *end) {
    at += strlen("--");
    if (bzs_source_bracket_size(at, '[') > 0)
        return bzs_source_skip_long_string(at, end);
    while (at < end && *at != '\n' && *at != '\r')
        at++;
    return at;
}

/**
 * Returns the next token, or an empty one at the end of the text. Each byte of an operator is a token, and so
 * is the point or the sign within a number.
 */
struct bzs_slice bzs_source_token_after(struct bzs_slice token, const char *end);

static inline bool bzs_token_is(struct bzs_slice token, const char *text) {
    return bzs_slice_equals(token, bzs_slice_of(text));
}

#endif
