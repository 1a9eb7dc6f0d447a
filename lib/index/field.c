#include "index/field.h"

#include <math.h>

#include <blitzdb/filters.h>

void bzd_field_set_source(struct bzd_field *field, const char *name) {
    field->source = bzd_slice_of(name, strlen(name));
    field->hash = bzd_heap_hash(field->heap, field->source);
    if (field->is.kind == BLITZDB_FIELD_NUMBER)
        field->is.format = BLITZDB_NUMBER_FLOATING;
}

blitzdb_status bzd_field_set_path(struct bzd_field *field, const blitzdb_env *env, blitzdb_error *error) {
    if (field->is.kind == BLITZDB_FIELD_NUMBER)
        field->is.format = BLITZDB_NUMBER_FLOATING;
    const blitzdb_status status = bzd_json_field_create(&field->is, field->heap, env, &field->json, error);
    /*
     * An approximate index holds only one vector for each key, so a path that can match several values is
     * searched exactly.
     */
    if (status == BLITZDB_OK && !field->json->path.is_definite)
        field->is.flags &= ~(uint32_t)BLITZDB_FIELD_APPROXIMATE;
    return status;
}

static uint64_t hash_of_folded(const struct bzd_hash_key *key, struct bzd_slice word) {
    uint64_t hash = 0;
    for (size_t at = 0; at < word.size;) {
        uint8_t block[64], *end = bzd_put_u64(block, hash);
        while (at < word.size && end < block + sizeof block)
            *end++ = bzd_words_fold(word, at++);
        hash = bzd_hash(key, 0, bzd_slice_of(block, (size_t)(end - block)));
    }
    return hash;
}

uint64_t bzd_code_of_word(const struct bzd_field *field, struct bzd_slice word) {
    bool folds = bzd_words_are_folded(&field->is), is_whole = word.size < 8;
    uint64_t code = 0;
    for (size_t i = 0; i < (is_whole ? word.size : 4); i++)
        code |= (uint64_t)(folds ? bzd_words_fold(word, i) : ((const uint8_t *)word.data)[i]) << (56 - 8 * i);
    if (is_whole)
        return code | word.size * 2;
    return code | 1 |
           (folds ? (uint32_t)hash_of_folded(field->heap->hash_key, word) : bzd_heap_hash(field->heap, word));
}

struct bzd_slice bzd_field_bytes(const struct bzd_field *field, const uint8_t *entry, int64_t now_ms) {
    if (field->source.data == NULL)
        return bzd_field_member(field, entry);
    struct bzd_slice value = bzd_type_hash_value(field->heap, entry, field->source, field->hash, now_ms);
    return field->is.kind != BLITZDB_FIELD_VECTOR || value.size == field->is.size ? value
                                                                                  : bzd_slice_of(NULL, 0);
}

bool bzd_field_each_value(const struct bzd_field *field, const uint8_t *entry, int64_t now_ms,
                          bzd_field_value_fn fn, void *user) {
    if (field->json != NULL)
        return bzd_json_field_each_value(field->json, entry, NULL, fn, user) != BLITZDB_NO_MEMORY;
    const struct bzd_slice bytes = bzd_field_bytes(field, entry, now_ms);
    if (bytes.data != NULL)
        fn(user, bytes);
    return true;
}

struct bzd_json_difference bzd_field_compare(const struct bzd_field *field, const uint8_t *before,
                                             const uint8_t *after) {
    if (field->json != NULL)
        return bzd_json_field_compare(field->json, before, after);
    const bool differs = !bzd_field_is_same(bzd_field_stored(field, before), bzd_field_stored(field, after));
    return (struct bzd_json_difference){.removes = differs, .adds = differs};
}

const void *bzd_field_vector(const struct bzd_field *field, const uint8_t *entry, int64_t now_ms,
                             void *scratch) {
    if (field->json != NULL)
        return bzd_json_field_vector(field->json, entry, scratch) ? scratch : NULL;
    return bzd_field_bytes(field, entry, now_ms).data;
}

/**
 * Parses a number, or returns NaN. The fast path divides an integer of up to 15 digits by a power of ten.
 * Both are exact in a double, so their quotient is the nearest double (W. Clinger, "How to read floating
 * point numbers accurately", 1990).
 */
static double real_of_text(struct bzd_slice text) {
    const uint8_t *bytes = text.data;
    size_t first = text.size > 0 && bytes[0] == '-', at = first;
    int64_t digits = 0, scale = 0;
    for (; at < text.size && at < 15; at++)
        if (bytes[at] >= '0' && bytes[at] <= '9') {
            digits = digits * 10 + (bytes[at] - '0');
            scale *= 10;
        } else if (bytes[at] == '.' && scale == 0 && at > first) {
            scale = 1;
        } else {
            break;
        }
    double number = (double)(first == 0 ? digits : -digits) / (double)(scale != 0 ? scale : 1);
    return (at == text.size && at > first) || bzd_parse_double(text, &number) ? number : (double)NAN;
}

/** Loads an unsigned integer of 1, 2, 4 or 8 bytes. */
static uint64_t bits_of(struct bzd_slice bytes) {
    union {
        uint16_t two;
        uint32_t four;
        uint64_t eight;
    } bits;
    switch (bytes.size) {
    case 8:
        memcpy(&bits, bytes.data, 8);
        return bits.eight;
    case 4:
        memcpy(&bits, bytes.data, 4);
        return bits.four;
    case 2:
        memcpy(&bits, bytes.data, 2);
        return bits.two;
    default:
        return *(const uint8_t *)bytes.data;
    }
}

static double real_of_bytes(struct bzd_slice bytes) {
    float single;
    memcpy(&single, bytes.data, sizeof single);
    return bytes.size == sizeof single ? (double)single : bzd_double_of_bits(bits_of(bytes));
}

bool bzd_field_number(const struct bzd_field *field, struct bzd_slice bytes, uint64_t *code_out) {
    if (bytes.data == NULL)
        return false;
    if (field->is.format == BLITZDB_NUMBER_FLOATING) {
        double number = field->source.data != NULL ? real_of_text(bytes) : real_of_bytes(bytes);
        *code_out = bzd_code_of_real(number);
        return !isnan(number);
    }
    uint64_t bits = bits_of(bytes), sign = (uint64_t)1 << (8 * bytes.size - 1);
    *code_out = field->is.format == BLITZDB_NUMBER_SIGNED ? (bits ^ sign) + (BZD_CODE_SIGN - sign) : bits;
    return true;
}

void bzd_code_to_datum(uint32_t format, uint64_t code, blitzdb_datum *datum_out) {
    if (format == BLITZDB_NUMBER_FLOATING)
        *datum_out = blitzdb_datum_real(bzd_real_of_code(code));
    else if (format == BLITZDB_NUMBER_SIGNED)
        *datum_out = blitzdb_datum_integer((int64_t)(code ^ BZD_CODE_SIGN));
    else
        *datum_out = blitzdb_datum_unsigned(code);
}

/** Parses 1 to 8 digits at once, and returns a negative number for any other text. The 7 bytes before the
 * text must be readable. */
static inline int64_t read_digits(struct bzd_slice text) {
    const uint64_t ones = UINT64_MAX / 255;
    if (text.size - 1 >= 8)
        return -1;
    uint64_t digits = bzd_load_u64((const uint8_t *)text.data + text.size - 8) ^ ones * '0';
    digits &= UINT64_MAX << (64 - 8 * text.size);
    if (((digits | (digits + ones * 6)) & ones * 0xF0) != 0)
        return -1;
    digits = (digits * 10 + (digits >> 8)) & 0x00FF00FF00FF00FF;
    digits = (digits * 100 + (digits >> 16)) & 0x0000FFFF0000FFFF;
    return (uint32_t)(digits * 10000 + (digits >> 32));
}

uint64_t bzd_field_numbers(const struct bzd_field *field, const struct bzd_slice bytes[], uint64_t some,
                           uint64_t codes_out[]) {
    /*
     * read_digits() reads bytes before the text. That is safe for these texts, because a page header or a
     * long name precedes them.
     */
    const bool is_text = field->source.data != NULL;
    for (uint64_t left = some; left != 0; left &= left - 1) {
        const int i = __builtin_ctzll(left);
        const int64_t whole = is_text ? read_digits(bytes[i]) : -1;
        if (whole >= 0)
            codes_out[i] = bzd_bits_of_double((double)whole) | BZD_CODE_SIGN;
        else if (!bzd_field_number(field, bytes[i], &codes_out[i]))
            some ^= (uint64_t)1 << i;
    }
    return some;
}

bool bzd_field_point(const struct bzd_field *field, struct bzd_slice bytes, double point_out[2]) {
    if (bytes.data == NULL)
        return false;
    if (field->source.data == NULL && field->json == NULL) {
        memcpy(point_out, bytes.data, 2 * sizeof *point_out);
    } else {
        const blitzdb_field parts = {.separator = memchr(bytes.data, ',', bytes.size) != NULL ? ',' : ' '};
        size_t at = 0;
        struct bzd_slice part;
        for (unsigned i = 0; i < 2; i++)
            point_out[i] = bzd_words_next(&parts, bytes, &at, &part) ? real_of_text(part) : (double)NAN;
        if (at < bytes.size)
            return false;
    }
    return __builtin_fabs(point_out[0]) <= 180 && __builtin_fabs(point_out[1]) <= 90;
}

bool bzd_field_next(const struct bzd_field *field, struct bzd_codes *codes) {
    double point[2];
    if (field->is.kind == BLITZDB_FIELD_NUMBER)
        return codes->at++ == 0 && bzd_field_number(field, codes->bytes, &codes->code);
    if (field->is.kind == BLITZDB_FIELD_POINT) {
        if (codes->at++ > 0 || !bzd_field_point(field, codes->bytes, point))
            return false;
        codes->code = bzd_code_of_cell(bzd_cell_of_degrees(point[0]), bzd_cell_of_degrees(point[1]));
        return true;
    }
    if (codes->bytes.data == NULL || !bzd_words_next(&field->is, codes->bytes, &codes->at, &codes->word))
        return false;
    codes->code = bzd_code_of_word(field, codes->word);
    return true;
}

/** A search for the word that has a code. */
struct word_search {
    const struct bzd_field *field;
    uint64_t code;
    size_t searched_bytes;
    struct bzd_slice word;
};

static bool search_value(void *user, struct bzd_slice bytes) {
    enum { SEARCHED_MAX = 256 }; /* The limit is needed because this search runs once for each word. */
    struct word_search *search = user;
    const struct bzd_field *field = search->field;
    const bool is_only_word = search->searched_bytes == 0 && field->is.separator == 0;
    search->searched_bytes += bytes.size + 1;
    bool is_known = is_only_word || search->searched_bytes <= SEARCHED_MAX + 1;
    for (struct bzd_codes codes = {.bytes = bytes}; is_known && bzd_field_next(field, &codes);)
        if (codes.code == search->code) {
            is_known =
                search->word.data == NULL || bzd_words_compare(&field->is, search->word, codes.word) == 0;
            search->word = codes.word;
        }
    if (!is_known)
        search->word = bzd_slice_of(NULL, 0);
    return is_known;
}

struct bzd_slice bzd_field_word(const struct bzd_field *field, const uint8_t *entry, uint64_t code) {
    struct word_search search = {.field = field, .code = code};
    if (field->json != NULL)
        return bzd_json_field_read(field->json, entry, NULL, search_value, &search) ? search.word
                                                                                    : bzd_slice_of(NULL, 0);
    const struct bzd_slice bytes = bzd_field_stored(field, entry);
    if (field->is.separator == 0)
        return bytes;
    (void)search_value(&search, bytes);
    return search.word;
}

bool bzd_field_has_word(const struct bzd_field *field, struct bzd_pair pair, struct bzd_slice word) {
    return word.data != NULL &&
           bzd_words_compare(&field->is, word, bzd_field_word(field, pair.entry, pair.code)) == 0;
}
