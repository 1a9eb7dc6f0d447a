/**
 * @file
 * @brief Tokens, which are borrowed pieces of a query text. Only ASCII letters are case-folded, and nothing
 * depends on the locale.
 */
#ifndef BZD_TOKEN_H
#define BZD_TOKEN_H

#include <blitzdb/search.h>

#include "base/bytes.h"

/** A token is like a slice, except that its `data` is never NULL. */
struct bzd_token {
    const char *data;
    size_t size;
};

static inline struct bzd_token bzd_token_of(const char *text) {
    return (struct bzd_token){text, strlen(text)};
}

static inline struct bzd_token bzd_token_of_bytes(blitzdb_bytes bytes) {
    return (struct bzd_token){bytes.size > 0 ? bytes.data : "", bytes.size};
}

static inline __attribute__((always_inline)) struct bzd_slice bzd_token_slice(struct bzd_token token) {
    return bzd_slice_of(token.data, token.size);
}

static inline bool bzd_token_equals(struct bzd_token a, struct bzd_token b) {
    return bzd_slice_equal(bzd_token_slice(a), bzd_token_slice(b));
}

static inline char bzd_ascii_lower(char byte) {
    return byte >= 'A' && byte <= 'Z' ? (char)(byte - 'A' + 'a') : byte;
}

/** Returns true if the token is one of the blank-separated words of a list, ignoring case. */
bool bzd_token_is_in(struct bzd_token token, struct bzd_token list);

/** Works like bzd_token_is_in(), for a list that is a C string. */
static inline bool bzd_token_is(struct bzd_token token, const char *words) {
    return bzd_token_is_in(token, bzd_token_of(words));
}

#endif
