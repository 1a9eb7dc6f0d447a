/**
 * @file
 * @brief Finds, checks and decodes the special characters in the strings of a JSON text.
 */
#ifndef BZD_JSON_ESCAPE_H
#define BZD_JSON_ESCAPE_H

#include "json/node.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

/** Returns the first quote, backslash, control character or byte beyond ASCII, or else `end`. */
static inline const uint8_t *bzd_json_skip_plain(const uint8_t *at, const uint8_t *end) {
#if defined(__SSE2__)
    for (; end - at >= 16; at += 16) {
        const __m128i bytes = _mm_loadu_si128((const __m128i *)(const void *)at);
        const __m128i signs = _mm_or_si128(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('"')),
                                           _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\')));
        const int found = _mm_movemask_epi8(_mm_or_si128(signs, _mm_cmplt_epi8(bytes, _mm_set1_epi8(' '))));
        if (found != 0)
            return at + __builtin_ctz((unsigned)found);
    }
#else
    for (const uint64_t ones = UINT64_MAX / 255; end - at >= 8; at += 8) {
        /* A borrow can mark further bytes, but only after the first special one. */
        const uint64_t word = bzd_load_u64(at);
        const uint64_t signs = ((word ^ ones * '"') - ones) | ((word ^ ones * '\\') - ones);
        const uint64_t found = (word | signs | (word - ones * ' ')) & ones * 0x80;
        if (found != 0)
            return at + __builtin_ctzll(found) / 8;
    }
#endif
    while (at < end && *at >= ' ' && *at < 0x80 && *at != '"' && *at != '\\')
        at++;
    return at;
}

/** A string that is being decoded. */
struct bzd_json_unescaping {
    const uint8_t *at;  /**< first the byte after the opening quote; finally the closing quote or the error */
    const uint8_t *end; /**< the end of the text */
    uint8_t *to;        /**< room for the string, which may be `at`; NULL to check it only */
    bool is_lenient;    /**< ::BLITZDB_JSON_ANY_BYTES */
};

/**
 * Decodes a string, and returns a ::blitzdb_json_problem. A string without escapes is not copied, so
 * `string_out` points into the text or to `to`.
 */
unsigned bzd_json_unescape(struct bzd_json_unescaping *unescaping, struct bzd_slice *string_out);

#endif
