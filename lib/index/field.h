/**
 * @file
 * @brief Reads a field from an entry, and makes the codes by which it is sorted.
 *
 *     signed     the number with its top bit turned       unsigned   the number
 *     floating   bzd_code_of_real(); any in a hash        point      that of its latitude
 *     word       | first 4 bytes | next 3 bytes | size * 2 |   up to 7 bytes: folded, filled with zeros
 *                | first 4 bytes | 31 bits of hash     | 1 |   longer: others may have the same code
 *
 * So numbers are in order, and words by their first four bytes.
 */
#ifndef BZD_FIELD_H
#define BZD_FIELD_H

#include "index/pairs.h"
#include "index/words.h"
#include "types/type_hash.h"
#include "types/value.h"

#define BZD_CODE_SIGN ((uint64_t)1 << 63)

/** The trees of an index: one for each field, and two behind these. */
enum { BZD_INDEX_TREES_MAX = BLITZDB_INDEX_FIELDS_MAX + 2 };

struct bzd_field {
    blitzdb_field is;        /**< as declared, but a number in a hash is ::BLITZDB_NUMBER_FLOATING */
    struct bzd_slice source; /**< the field of the hash; `data` is NULL in a struct */
    struct bzd_heap *heap;
    uint32_t hash;  /**< of `source` */
    bool is_sorted; /**< it has pairs */
};

/** Makes it a field of hashes; the name is borrowed. */
void bzd_field_set_source(struct bzd_field *field, const char *name);

/** Not of a NaN. Both zeros have one code. */
static inline uint64_t bzd_code_of_real(double number) {
    uint64_t bits = bzd_bits_of_double(number + 0.0);
    return bits >= BZD_CODE_SIGN ? ~bits : bits | BZD_CODE_SIGN;
}

static inline double bzd_real_of_code(uint64_t code) {
    return bzd_double_of_bits(code >= BZD_CODE_SIGN ? code ^ BZD_CODE_SIGN : ~code);
}

uint64_t bzd_code_of_word(const struct bzd_field *field, struct bzd_slice word);

/** Whether no other word has it. */
static inline bool bzd_code_is_whole_word(uint64_t code) {
    return (code & 1) == 0;
}

/** Its place in a set of the codes of longer words, which many share. */
static inline uint64_t bzd_code_bit(uint64_t code) {
    return (uint64_t)1 << (code >> 1) % 64;
}

/** The bytes of a field at a moment (0: nothing has expired); `data` is NULL if there are none. Words in a
 * struct end before a zero; a vector has its size. Nothing is aligned. */
struct bzd_slice bzd_field_bytes(const struct bzd_field *field, const uint8_t *entry, int64_t now_ms);
/** The code of the number that such bytes are; false: they are absent, or none. */
bool bzd_field_number(const struct bzd_field *field, struct bzd_slice bytes, uint64_t *code_out);
/** The same for some of many, a bit each; returns those that are numbers. Reads up to 7 bytes before the
 * text of a hash, which its page has. */
uint64_t bzd_field_numbers(const struct bzd_field *field, const struct bzd_slice bytes[], uint64_t some,
                           uint64_t codes_out[]);
/** The same for longitude and latitude. */
bool bzd_field_point(const struct bzd_field *field, struct bzd_slice bytes, double point_out[2]);

/** The bytes, expired or not, in an entry that may be NULL. */
static inline struct bzd_slice bzd_field_stored(const struct bzd_field *field, const uint8_t *entry) {
    return entry != NULL ? bzd_field_bytes(field, entry, 0) : bzd_slice_of(NULL, 0);
}

static inline bool bzd_field_is_same(struct bzd_slice a, struct bzd_slice b) {
    return a.data != NULL && b.data != NULL ? bzd_slice_equal(a, b) : a.data == b.data;
}

/** bzd_field_bytes() of a struct. */
static inline struct bzd_slice bzd_field_member(const struct bzd_field *field, const uint8_t *entry) {
    struct bzd_slice value = bzd_entry_value(entry);
    if (value.size < (size_t)field->is.offset + field->is.size)
        return bzd_slice_of(NULL, 0);
    const uint8_t *begin = (const uint8_t *)value.data + field->is.offset;
    bool has_words = field->is.kind == BLITZDB_FIELD_WORD || field->is.kind == BLITZDB_FIELD_TEXT;
    const uint8_t *end = has_words ? memchr(begin, 0, field->is.size) : NULL;
    return bzd_slice_of(begin, end != NULL ? (size_t)(end - begin) : field->is.size);
}

/** Goes through the codes of a sorted field; zeroed but for `bytes` at first. */
struct bzd_codes {
    struct bzd_slice bytes;
    size_t at;
    struct bzd_slice word;
    uint64_t code;
};

/** False: there is no more. */
bool bzd_field_next(const struct bzd_field *field, struct bzd_codes *codes);

/** The word by which an entry has a code in a field of words; `data` is NULL if there are several, or too
 * many to tell. */
struct bzd_slice bzd_field_word(const struct bzd_field *field, const uint8_t *entry, uint64_t code);
/** Whether bzd_field_word() of a pair is this word; false if either has no `data`. */
bool bzd_field_has_word(const struct bzd_field *field, struct bzd_pair pair, struct bzd_slice word);

#endif
