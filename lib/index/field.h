/**
 * @file
 * @brief Reads an indexed field from an entry, and computes the 64-bit *codes* by which the index sorts it.
 *
 *     signed     the number with its top bit flipped      unsigned   the number
 *     floating   bzd_code_of_real(), also in a hash       point      bzd_code_of_cell()
 *     word       | first 4 bytes | next 3 bytes | size * 2 |   up to 7 bytes: folded, padded with zeros
 *                | first 4 bytes | 31 bits of hash     | 1 |   longer: other words may have the same code
 *
 * The codes therefore order numbers completely, but order words only by their first four bytes.
 */
#ifndef BZD_FIELD_H
#define BZD_FIELD_H

#include <blitzdb/query.h>

#include "base/z_order.h"
#include "index/json_field.h"
#include "index/pairs.h"
#include "index/words.h"
#include "types/type_hash.h"
#include "types/value.h"

#define BZD_CODE_SIGN ((uint64_t)1 << 63)

/**
 * An index has one tree for each field, one for the keys (the rest tree of index.h), and one for the expiry
 * times.
 */
enum { BZD_INDEX_TREES_MAX = BLITZDB_INDEX_FIELDS_MAX + 2 };

struct bzd_field {
    blitzdb_field
        is; /**< the declaration, except that a number outside a struct is ::BLITZDB_NUMBER_FLOATING */
    struct bzd_slice source;     /**< the name of the hash field; `data` is NULL for other types */
    struct bzd_json_field *json; /**< NULL unless the field is read from a JSON document */
    struct bzd_heap *heap;
    uint32_t hash;    /**< the hash of `source` */
    bool is_sorted;   /**< the field has pairs in its tree */
    bool is_inverted; /**< the field is a text whose words are in the inverted index (text_index.h) */
};

/** Makes the field read the hash field `name`, which is borrowed. */
void bzd_field_set_source(struct bzd_field *field, const char *name);

/**
 * Makes the field read JSON documents, by the path that its declaration gives. It returns the status of
 * bzd_json_field_create(). The field must not be moved afterwards.
 */
blitzdb_status bzd_field_set_path(struct bzd_field *field, const blitzdb_env *env, blitzdb_error *error);

/** Returns the code of a double, which must not be NaN. 0 and -0 have the same code. */
static inline uint64_t bzd_code_of_real(double number) {
    uint64_t bits = bzd_bits_of_double(number + 0.0);
    return bits >= BZD_CODE_SIGN ? ~bits : bits | BZD_CODE_SIGN;
}

static inline double bzd_real_of_code(uint64_t code) {
    return bzd_double_of_bits(code >= BZD_CODE_SIGN ? code ^ BZD_CODE_SIGN : ~code);
}

/** Converts the code of a number in a ::blitzdb_number_format back to that number. */
void bzd_code_to_datum(uint32_t format, uint64_t code, blitzdb_datum *datum_out);

/** Returns the column of a longitude or the row of a latitude, in a grid with 2^32 cells for 360 degrees. The
 * count begins at -540 degrees, so that a range of columns can cross the antimeridian. */
static inline uint64_t bzd_cell_of_degrees(double degrees) {
    return (uint64_t)(int64_t)((degrees + 540) / 360 * 0x1p32);
}

static inline uint64_t bzd_code_of_cell(uint64_t column, uint64_t row) {
    return bzd_z_order((uint32_t)column, (uint32_t)row);
}

uint64_t bzd_code_of_word(const struct bzd_field *field, struct bzd_slice word);

/** Returns true if the code contains the whole word, so that no other word has it. */
static inline bool bzd_code_is_whole_word(uint64_t code) {
    return (code & 1) == 0;
}

/** Maps the code of a long word (8 bytes or more) to one bit of a 64-bit mask. Many codes share a bit. */
static inline uint64_t bzd_code_bit(uint64_t code) {
    return (uint64_t)1 << (code >> 1) % 64;
}

/**
 * Returns the bytes of a field at the time `now_ms`. If `now_ms` is 0, expiry is ignored. `data` is NULL if
 * the field is missing. Words in a struct end before the first zero byte, and a vector always has its
 * declared size. The bytes are not aligned. The field must not belong to a JSON index.
 */
struct bzd_slice bzd_field_bytes(const struct bzd_field *field, const uint8_t *entry, int64_t now_ms);
/** Computes the code of a number from its bytes. Returns false if they are missing or are not a number. */
bool bzd_field_number(const struct bzd_field *field, struct bzd_slice bytes, uint64_t *code_out);
/**
 * Computes the number code of each `bytes[i]` whose bit i is set in the mask `some`. Returns the mask of the
 * items that are valid numbers. It may read up to 7 bytes before the text of a hash field, which is safe
 * because those bytes belong to the same page.
 */
uint64_t bzd_field_numbers(const struct bzd_field *field, const struct bzd_slice bytes[], uint64_t some,
                           uint64_t codes_out[]);
/** Decodes the longitude and latitude of a point. Returns false if they are missing or invalid. */
bool bzd_field_point(const struct bzd_field *field, struct bzd_slice bytes, double point_out[2]);

/** Returns the bytes of a field even if it has expired. `entry` may be NULL. */
static inline struct bzd_slice bzd_field_stored(const struct bzd_field *field, const uint8_t *entry) {
    return entry != NULL ? bzd_field_bytes(field, entry, 0) : bzd_slice_of(NULL, 0);
}

/** Passes each value that a field of words has at the time `now_ms` to `fn`. Only a field of a JSON document
 * can have several values. Returns false if memory has run out. */
bool bzd_field_each_value(const struct bzd_field *field, const uint8_t *entry, int64_t now_ms,
                          bzd_field_value_fn fn, void *user);

/** Returns the vector that a field has at the time `now_ms`, in the declared type and size, or NULL. The
 * array of a JSON document is converted into `scratch`, which has room for that size. */
const void *bzd_field_vector(const struct bzd_field *field, const uint8_t *entry, int64_t now_ms,
                             void *scratch);

/**
 * Returns true if an entry's value does not suit the field: a vector has the wrong size, or a JSON value has
 * the wrong type.
 */
static inline bool bzd_field_has_wrong_type(const struct bzd_field *field, const uint8_t *entry) {
    if (field->json != NULL)
        return bzd_json_field_has_wrong_type(field->json, entry);
    if (field->is.kind != BLITZDB_FIELD_VECTOR || field->source.data == NULL)
        return false;
    const struct bzd_slice value = bzd_type_hash_value(field->heap, entry, field->source, field->hash, 0);
    return value.data != NULL && value.size != field->is.size;
}

static inline bool bzd_field_is_same(struct bzd_slice a, struct bzd_slice b) {
    return a.data != NULL && b.data != NULL ? bzd_slice_equal(a, b) : a.data == b.data;
}

/**
 * Compares a field's values in two entries, either of which may be NULL. For a field that is not in a JSON
 * document, any difference sets both `removes` and `adds` in the result.
 */
struct bzd_json_difference bzd_field_compare(const struct bzd_field *field, const uint8_t *before,
                                             const uint8_t *after);

/** Implements bzd_field_bytes() for a field that is a member of a struct. */
static inline struct bzd_slice bzd_field_member(const struct bzd_field *field, const uint8_t *entry) {
    struct bzd_slice value = bzd_entry_value(entry);
    if (value.size < (size_t)field->is.offset + field->is.size)
        return bzd_slice_of(NULL, 0);
    const uint8_t *begin = (const uint8_t *)value.data + field->is.offset;
    bool has_words = field->is.kind == BLITZDB_FIELD_WORD || field->is.kind == BLITZDB_FIELD_TEXT;
    const uint8_t *end = has_words ? memchr(begin, 0, field->is.size) : NULL;
    return bzd_slice_of(begin, end != NULL ? (size_t)(end - begin) : field->is.size);
}

/** An iterator over the codes of a sorted field. The caller sets `bytes` and zeroes the other members. */
struct bzd_codes {
    struct bzd_slice bytes;
    size_t at;
    struct bzd_slice word;
    uint64_t code;
};

/** Advances to the next code. Returns false at the end. */
bool bzd_field_next(const struct bzd_field *field, struct bzd_codes *codes);

/**
 * Returns the word in an entry's field whose code is `code`. The result's `data` is NULL if several different
 * words of the field have that code, or if the field is too long to search.
 */
struct bzd_slice bzd_field_word(const struct bzd_field *field, const uint8_t *entry, uint64_t code);
/**
 * Returns true if `word` equals the word that bzd_field_word() finds for the pair's entry and code. Returns
 * false if either word has a NULL `data`.
 */
bool bzd_field_has_word(const struct bzd_field *field, struct bzd_pair pair, struct bzd_slice word);

#endif
