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

enum { BZD_JSON_BLOCK = 16 };

/**
 * Returns a mask whose lowest set bit gives the index of the first *special* byte of a block: a quote, a
 * backslash, a control character or a non-ASCII byte. Returns 0 if there is none.
 */
static inline uint64_t bzd_json_specials(const uint8_t *block) {
#if defined(__SSE2__)
    const __m128i bytes = _mm_loadu_si128((const __m128i *)(const void *)block);
    /* Flipping one bit maps the quote to 0x20, just above the control characters, so one signed comparison
     * finds the quote, the control characters and the non-ASCII bytes. */
    const __m128i low = _mm_cmpgt_epi8(_mm_set1_epi8(0x21), _mm_xor_si128(bytes, _mm_set1_epi8(2)));
    return (unsigned)_mm_movemask_epi8(_mm_or_si128(low, _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\'))));
#else
    uint64_t mask = 0;
    for (unsigned at = 0; at < BZD_JSON_BLOCK; at += 8) {
        /* The subtractions set the top bit of each special byte. A borrow can also set it in other bytes, but
         * only after a special byte. The multiplication gathers these bits into one byte. */
        const uint64_t ones = UINT64_MAX / 255, word = bzd_load_u64(block + at);
        const uint64_t marks = word | ((word ^ ones * 2) - ones * 0x21) | ((word ^ ones * '\\') - ones);
        mask |= (marks >> 7 & ones) * UINT64_C(0x0102040810204080) >> 56 << at;
    }
    return mask;
#endif
}

/** Returns the address of the first special byte, or `end` if there is none. */
static inline const uint8_t *bzd_json_skip_plain(const uint8_t *at, const uint8_t *end) {
    if (end - at >= BZD_JSON_BLOCK) {
        /* The last block may overlap the one before it, whose bytes are known to be plain. */
        for (const uint8_t *last = end - BZD_JSON_BLOCK;;
             at = last - at > BZD_JSON_BLOCK ? at + BZD_JSON_BLOCK : last) {
            const uint64_t mask = bzd_json_specials(at);
            if (mask != 0)
                return at + __builtin_ctzll(mask);
            if (at == last)
                return end;
        }
    }
    while (at < end && *at >= ' ' && *at < 0x80 && *at != '"' && *at != '\\')
        at++;
    return at;
}

/** Returns the number of bytes at the start of a text that are valid UTF-8. */
size_t bzd_json_utf8_prefix(struct bzd_slice text);

/** A string that is being decoded. */
struct bzd_json_unescaping {
    const uint8_t *at;  /**< starts after the opening quote, and stops at the closing quote or an error */
    const uint8_t *end; /**< the end of the text */
    uint8_t *to;        /**< the output, which may equal `at`; NULL to only validate the string */
    bool is_lenient;    /**< ::BLITZDB_JSON_ANY_BYTES */
};

/**
 * Decodes a string, and returns a ::blitzdb_json_problem. A string without escapes is not copied, so
 * `string_out` points into the text or to `to`.
 */
unsigned bzd_json_unescape(struct bzd_json_unescaping *unescaping, struct bzd_slice *string_out);

#endif
