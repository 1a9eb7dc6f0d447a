/*
 * A recursive-descent JSON parser (RFC 8259). It either packs the values into their stored encoding
 * (json/format.h) or passes them to a callback. Each function takes the position of its first byte, and
 * returns the position after its last byte, or NULL after it has recorded a failure.
 */
#include "base/struct_size.h"
#include "json/duplicates.h"
#include "json/escape.h"
#include "json/number_text.h"
#include "json/text.h"

/** While it packs, the parser keeps room for the rest of the text and this many more bytes. */
enum { SPARE_BYTES = 48, SHORT_STRING = 32 };
/**
 * The fast path copies strings in steps of VALUE_STEP bytes. With steps this long, most strings need the same
 * number of them, which helps branch prediction. It stops MARGIN bytes before the end of the text, which
 * leaves room for one step and the punctuation around it.
 */
enum { VALUE_STEP = 2 * BZD_JSON_BLOCK, MARGIN = VALUE_STEP + 4 };
/**
 * In an object with more members than this, duplicate names are found by sorting, not by the Bloom filter.
 */
enum { FILTERED_MAX = 64 };

struct parser {
    const uint8_t *begin, *end;
    blitzdb_json_parser options;
    unsigned depth, deepest;
    struct bzd_buffer *packed; /**< NULL unless the values are packed */
    blitzdb_json_fn see;
    void *user;
    blitzdb_status status;
    unsigned problem;
    const uint8_t *problem_at;
    struct bzd_slice string; /**< the last string or name */
};

/** The state for detecting duplicate names in the object that is being packed. */
struct names {
    size_t begin; /**< the offset of its first member */
    size_t count;
    uint64_t filter[8]; /**< a Bloom filter with one cheap hash */
    bool may_have_duplicates;
    enum { NEXT_NAME, NEXT_VALUE, NEXT_DELIMITER } next; /**< the token at which the fast path stopped */
};

static const uint8_t *read_value(struct parser *parser, const uint8_t *at);

__attribute__((cold)) static const uint8_t *refuse(struct parser *parser, unsigned problem,
                                                   const uint8_t *at) {
    parser->status = BLITZDB_INVALID;
    parser->problem = problem;
    parser->problem_at = at;
    return NULL;
}

static inline const uint8_t *skip_blanks(const struct parser *parser, const uint8_t *at) {
    while (at < parser->end && *at <= ' ' && (*at == ' ' || *at == '\n' || *at == '\r' || *at == '\t'))
        at++;
    return at;
}

static inline bool is_at(const struct parser *parser, const uint8_t *at, char character) {
    return at < parser->end && *at == (uint8_t)character;
}

/** Returns where to pack the token at `at`, or NULL if there is no memory. */
static inline uint8_t *make_room(struct parser *parser, const uint8_t *at) {
    struct bzd_buffer *packed = parser->packed;
    const size_t needed = (size_t)(parser->end - at) + SPARE_BYTES;
    if (packed->capacity - packed->size < needed &&
        (parser->status = bzd_buffer_reserve(packed, needed + SPARE_BYTES)) != BLITZDB_OK)
        return NULL;
    return packed->data + packed->size;
}

/** Passes the token from `at` to `end` to the callback. */
__attribute__((noinline)) static const uint8_t *report(struct parser *parser, unsigned kind,
                                                       const struct bzd_json_node *scalar, const uint8_t *at,
                                                       const uint8_t *end) {
    const bool is_string = kind == BLITZDB_JSON_STRING || kind == BLITZDB_JSON_NAME;
    const blitzdb_json_value value = {.kind = kind,
                                      .depth = parser->depth,
                                      .integer =
                                          scalar != NULL && kind != BLITZDB_JSON_DOUBLE ? scalar->integer : 0,
                                      .number = scalar != NULL ? bzd_json_number(scalar) : 0,
                                      .data = is_string ? parser->string.data : at,
                                      .size = is_string ? parser->string.size : (size_t)(end - at),
                                      .index = (size_t)(at - parser->begin),
                                      .count = (size_t)(end - at)};
    if (parser->see == NULL || parser->see(parser->user, &value) == 0)
        return end;
    parser->status = BLITZDB_CANCELED;
    return NULL;
}

/** Reads a string of any kind. `to` is where it will be packed, or NULL. */
__attribute__((noinline)) static const uint8_t *read_any_string(struct parser *parser, const uint8_t *at,
                                                                unsigned kind, uint8_t *to) {
    uint8_t *scratch = (uint8_t *)parser->options.scratch;
    struct bzd_json_unescaping unescaping = {.at = at + 1,
                                             .end = parser->end,
                                             .to = to != NULL        ? to + BZD_JSON_HEAD_MAX
                                                   : scratch != NULL ? scratch + (at + 1 - parser->begin)
                                                                     : NULL,
                                             .is_lenient =
                                                 (parser->options.flags & BLITZDB_JSON_ANY_BYTES) != 0};
    const unsigned problem = bzd_json_unescape(&unescaping, &parser->string);
    if (problem != BLITZDB_JSON_NO_PROBLEM)
        return refuse(parser, problem, unescaping.at);
    if (to == NULL)
        return report(parser, kind, NULL, at, unescaping.at + 1);
    to = bzd_json_put_head(to, BLITZDB_JSON_STRING, parser->string.size);
    parser->string.data = memmove(to, parser->string.data, parser->string.size);
    parser->packed->size = (size_t)(to - parser->packed->data) + parser->string.size;
    return unescaping.at + 1;
}

__attribute__((noinline)) static const uint8_t *read_string(struct parser *parser, const uint8_t *at,
                                                            unsigned kind) {
    if (parser->packed == NULL)
        return read_any_string(parser, at, kind, NULL);
    uint8_t *to = make_room(parser, at);
    if (to == NULL)
        return NULL;
    const uint8_t *first = at + 1, *quote = bzd_json_skip_plain(first, parser->end);
    const size_t size = (size_t)(quote - first);
    if (!is_at(parser, quote, '"'))
        return read_any_string(parser, at, kind, to);
    if (size <= SHORT_STRING && parser->end - first >= SHORT_STRING) {
        *to++ = (uint8_t)size;
        memcpy(to, first, SHORT_STRING);
    } else {
        to = memcpy(bzd_json_put_head(to, BLITZDB_JSON_STRING, size), first, size);
    }
    parser->string = bzd_slice_of(first, size);
    parser->packed->size = (size_t)(to - parser->packed->data) + size;
    return quote + 1;
}

__attribute__((noinline)) static const uint8_t *read_scalar(struct parser *parser, const uint8_t *at) {
    const bool is_lenient = (parser->options.flags & BLITZDB_JSON_ANY_NUMBERS) != 0;
    const size_t left = (size_t)(parser->end - at);
    const bool is_number = *at == '-' || (*at >= '0' && *at <= '9') || (is_lenient && *at == '+');
    struct bzd_json_node scalar;
    size_t size = *at == 'f' ? 5 : 4;
    if (!is_number && left >= size &&
        memcmp(at,
               *at == 'f'   ? "false"
               : *at == 't' ? "true"
                            : "null",
               size) == 0) {
        scalar.kind = *at == 'n' ? BLITZDB_JSON_NULL : BLITZDB_JSON_BOOLEAN;
        scalar.integer = *at == 't';
    } else {
        const bool may_be_number = is_number || (is_lenient && ((*at | 0x20) == 'i' || (*at | 0x20) == 'n'));
        size = may_be_number ? bzd_json_number_text_decode(bzd_slice_of(at, left), is_lenient, &scalar) : 0;
        if (size == 0)
            return refuse(parser, is_number ? BLITZDB_JSON_BAD_NUMBER : BLITZDB_JSON_EXPECTED_VALUE, at);
    }
    if (parser->packed == NULL)
        return report(parser, scalar.kind, &scalar, at, at + size);
    uint8_t *to = make_room(parser, at);
    if (to == NULL)
        return NULL;
    parser->packed->size = (size_t)(bzd_json_put_scalar(to, &scalar) - parser->packed->data);
    return at + size;
}

/** Returns true if an earlier member of the object has the same name as the one that was just packed. */
__attribute__((noinline)) static bool is_duplicate(const struct parser *parser, const struct names *names) {
    struct bzd_json_node object = {.kind = BLITZDB_JSON_OBJECT,
                                   .data = parser->packed->data + names->begin,
                                   .size = (uint32_t)(parser->packed->size - names->begin)};
    return bzd_json_member(&object, parser->string, &object);
}

/** Returns the bit of a name in the filter. */
static inline uint32_t filter_bit(const uint8_t *name, size_t size) {
    const uint32_t sample =
        size < 2 ? 0 : (uint32_t)name[0] << 8 | (uint32_t)bzd_load_u16(name + size - 2) << 16;
    return (sample + (uint32_t)size) * 0x9E3779B1u >> 23;
}

static inline void note_name(const struct parser *parser, struct names *names) {
    const uint32_t bit = filter_bit(parser->string.data, parser->string.size);
    if (++names->count > FILTERED_MAX ||
        ((names->filter[bit / 64] >> bit % 64 & 1) != 0 && is_duplicate(parser, names)))
        names->may_have_duplicates = true;
    names->filter[bit / 64] |= (uint64_t)1 << bit % 64;
}

/**
 * Copies bytes, `step` at a time, and returns how many come before the first special byte (see escape.h). If
 * it reaches `limit` without finding such a byte, it returns the number of bytes copied so far.
 */
static inline __attribute__((always_inline)) size_t copy_plain(const uint8_t *from, const uint8_t *limit,
                                                               uint8_t *to, size_t step) {
    size_t size = 0;
    do {
        uint32_t mask = (uint32_t)bzd_json_specials(from + size);
        if (step > BZD_JSON_BLOCK)
            mask |= (uint32_t)bzd_json_specials(from + size + BZD_JSON_BLOCK) << BZD_JSON_BLOCK;
        memcpy(to + size, from + size, step);
        if (mask != 0)
            return size + (unsigned)__builtin_ctz(mask);
        size += step;
    } while (from + size < limit);
    return size;
}

/**
 * Packs a string without special bytes or a positive integer, and advances `*to` and `*at`. For any other
 * value it returns false. `*at` must be before `limit`.
 */
static inline __attribute__((always_inline)) bool pack_simple_value(const uint8_t **at, const uint8_t *limit,
                                                                    uint8_t **to) {
    enum { DIGITS_MAX = 18 };
    const uint8_t *from = *at;
    size_t size = 0;
    if (__builtin_expect(*from == '"', true)) {
        size = copy_plain(++from, limit, *to + 1, VALUE_STEP);
        if (from[size] != '"')
            return false;
        if (__builtin_expect(size < 128, true))
            *(*to)++ = (uint8_t)size;
        else
            *to = memcpy(bzd_json_put_head(*to, BLITZDB_JSON_STRING, size), from, size);
        *to += size;
        *at = from + size + 1;
        return true;
    }
    int64_t integer = 0;
    for (unsigned digit; (digit = from[size] - (unsigned)'0') <= 9; integer = integer * 10 + digit)
        if (++size > DIGITS_MAX)
            return false;
    if (size == 0 || *from == '0' || from[size] == '.' || (from[size] | 0x20) == 'e')
        return false;
    *to = bzd_json_put_integer(*to, integer);
    *at = from + size;
    return true;
}

/**
 * The fast path for the most common members, which have a short name and a simple value. It packs as much as
 * it can, and leaves the rest, including every error, to the general code. When packed, such a member is no
 * larger than its text and its comma, so the buffer's capacity is checked only once.
 */
__attribute__((noinline)) static const uint8_t *pack_simple_members(struct parser *parser, const uint8_t *at,
                                                                    struct names *names) {
    uint8_t *to = make_room(parser, at);
    if (to == NULL || parser->end - at <= MARGIN)
        return to != NULL ? at : NULL;
    const uint8_t *limit = parser->end - MARGIN;
    size_t count = names->count;
    while (at < limit && *at == '"') {
        const size_t size = copy_plain(at + 1, limit, to + 1, BZD_JSON_BLOCK);
        const uint32_t bit = filter_bit(at + 1, size);
        const uint64_t word = names->filter[bit / 64];
        if (size >= 128 || memcmp(at + 1 + size, "\":", 2) != 0 || (word >> bit % 64 & 1) != 0)
            break;
        names->filter[bit / 64] = word | (uint64_t)1 << bit % 64;
        count++;
        *to = (uint8_t)size;
        to += size + 1;
        at += size + 3;
        while (__builtin_expect(at < limit && *at == ' ', false))
            at++;
        if (at >= limit || !pack_simple_value(&at, limit, &to)) {
            names->next = NEXT_VALUE;
            break;
        }
        if (*at != ',') {
            names->next = NEXT_DELIMITER;
            break;
        }
        for (at++; __builtin_expect(*at != '"', false) && at < limit && (*at == ' ' || *at == '\n');)
            at++;
    }
    names->count = count;
    parser->packed->size = (size_t)(to - parser->packed->data);
    return skip_blanks(parser, at);
}

/** Reads one member, or several if the values are packed. */
static inline const uint8_t *read_member(struct parser *parser, const uint8_t *at, struct names *names) {
    names->next = NEXT_NAME;
    if (parser->packed != NULL && (at = pack_simple_members(parser, at, names)) == NULL)
        return NULL;
    if (names->next != NEXT_NAME)
        return names->next == NEXT_VALUE ? read_value(parser, at) : at;
    if (!is_at(parser, at, '"'))
        return refuse(parser, BLITZDB_JSON_EXPECTED_NAME, at);
    if ((at = read_string(parser, at, BLITZDB_JSON_NAME)) == NULL)
        return NULL;
    if (parser->packed != NULL)
        note_name(parser, names);
    at = skip_blanks(parser, at);
    return is_at(parser, at, ':') ? read_value(parser, skip_blanks(parser, at + 1))
                                  : refuse(parser, BLITZDB_JSON_EXPECTED_COLON, at);
}

/**
 * Reads the children of an object, or of an array if `names` is NULL. Returns the position of the closing
 * bracket.
 */
static inline const uint8_t *read_children(struct parser *parser, const uint8_t *at, struct names *names) {
    const char closing = names != NULL ? '}' : ']';
    if (is_at(parser, at, closing))
        return at;
    for (;; at = skip_blanks(parser, at + 1)) {
        at = names != NULL ? read_member(parser, at, names) : read_value(parser, at);
        if (at == NULL)
            return NULL;
        at = skip_blanks(parser, at);
        if (!is_at(parser, at, ','))
            break;
    }
    if (is_at(parser, at, closing))
        return at;
    return refuse(parser, names != NULL ? BLITZDB_JSON_EXPECTED_OBJECT_END : BLITZDB_JSON_EXPECTED_ARRAY_END,
                  at);
}

__attribute__((noinline)) static const uint8_t *read_container(struct parser *parser, const uint8_t *at) {
    const unsigned kind = *at == '{' ? BLITZDB_JSON_OBJECT : BLITZDB_JSON_ARRAY;
    struct bzd_buffer *packed = parser->packed;
    /*
     * This reserves space for the head (tag and size). The content is moved later if the actual head is
     * shorter. A packed value is less than four times the size of its text, so a 16-bit size is enough if
     * little text remains.
     */
    const size_t head_size = parser->end - at <= UINT16_MAX / 4 ? 3 : BZD_JSON_HEAD_MAX;
    struct names names = {0};
    if (parser->depth == parser->options.depth_max)
        return refuse(parser, BLITZDB_JSON_TOO_DEEP, at);
    if (packed != NULL ? make_room(parser, at) == NULL : report(parser, kind, NULL, at, at + 1) == NULL)
        return NULL;
    if (packed != NULL)
        names.begin = packed->size += head_size;
    if (++parser->depth > parser->deepest)
        parser->deepest = parser->depth;
    at = read_children(parser, skip_blanks(parser, at + 1), kind == BLITZDB_JSON_OBJECT ? &names : NULL);
    parser->depth--;
    if (at == NULL || packed == NULL)
        return at != NULL ? report(parser, BLITZDB_JSON_END, NULL, at, at + 1) : NULL;
    if (names.may_have_duplicates &&
        (parser->status = bzd_json_drop_duplicates(packed, names.begin, names.count)) != BLITZDB_OK)
        return NULL;
    uint8_t *content = packed->data + names.begin;
    packed->size = (size_t)(bzd_json_close(content - head_size, kind,
                                           bzd_slice_of(content, packed->size - names.begin)) -
                            packed->data);
    return at + 1;
}

static const uint8_t *read_value(struct parser *parser, const uint8_t *at) {
    if (at == parser->end)
        return refuse(parser, BLITZDB_JSON_EXPECTED_VALUE, at);
    if (*at == '{' || *at == '[')
        return read_container(parser, at);
    return *at == '"' ? read_string(parser, at, BLITZDB_JSON_STRING) : read_scalar(parser, at);
}

__attribute__((cold)) blitzdb_status bzd_json_refuse(blitzdb_json_error *error_out, unsigned problem,
                                                     struct bzd_slice text, size_t offset) {
    static const char messages[] = "no further details\0expected value\0key must be a string\0expected `:`\0"
                                   "expected `,` or `]`\0expected `,` or `}`\0trailing characters\0"
                                   "invalid number\0EOF while parsing a string\0invalid escape\0"
                                   "invalid unicode code point\0unescaped control character in a string\0"
                                   "invalid UTF-8\0recursion limit exceeded\0invalid path\0"
                                   "the operation needs a value of another kind";
    if (error_out == NULL)
        return BLITZDB_INVALID;
    *error_out = (blitzdb_json_error){
        .problem = problem, .offset = offset, .line = 1, .column = 1, .message = messages};
    while (problem-- > 0)
        error_out->message += strlen(error_out->message) + 1;
    for (size_t i = 0; i < offset; i++) {
        const bool is_newline = ((const char *)text.data)[i] == '\n';
        error_out->line += is_newline;
        error_out->column = is_newline ? 1 : error_out->column + 1;
    }
    return BLITZDB_INVALID;
}

static blitzdb_status parse(struct parser *parser, struct bzd_slice text, blitzdb_json_error *error_out) {
    parser->begin = text.size > 0 ? text.data : "";
    parser->end = parser->begin + text.size;
    if (parser->options.depth_max == 0)
        parser->options.depth_max = BLITZDB_JSON_DEPTH_MAX;
    const uint8_t *at = read_value(parser, skip_blanks(parser, parser->begin));
    if (at != NULL && (at = skip_blanks(parser, at)) != parser->end)
        (void)refuse(parser, BLITZDB_JSON_EXPECTED_END, at);
    if (parser->status != BLITZDB_INVALID)
        return parser->status;
    return bzd_json_refuse(error_out, parser->problem, text, (size_t)(parser->problem_at - parser->begin));
}

blitzdb_status bzd_json_pack(struct bzd_slice text, struct bzd_buffer *packed, unsigned *depth_out,
                             blitzdb_json_error *error_out) {
    struct parser parser = {.packed = packed};
    const size_t size = packed->size;
    bzd_json_prefetch(text);
    blitzdb_status status =
        text.size <= BLITZDB_SIZE_MAX ? parse(&parser, text, error_out) : BLITZDB_TOO_LARGE;
    if (status != BLITZDB_OK)
        packed->size = size;
    if (depth_out != NULL)
        *depth_out = parser.deepest;
    return status;
}

blitzdb_status blitzdb_json_parse(const char *text, size_t size, const blitzdb_json_parser *options,
                                  blitzdb_json_fn see, void *user, blitzdb_json_error *error_out) {
    const struct bzd_slice whole = bzd_slice_of(text, size);
    struct parser parser = {.see = see, .user = user};
    if (!bzd_struct_copy(&parser.options, options, sizeof *options) || (text == NULL && size > 0) ||
        parser.options.flags > (BLITZDB_JSON_ANY_BYTES | BLITZDB_JSON_ANY_NUMBERS) ||
        (see != NULL && parser.options.scratch == NULL && size > 0 && memchr(text, '\\', size) != NULL))
        return bzd_json_refuse(error_out, BLITZDB_JSON_NO_PROBLEM, whole, 0);
    return parse(&parser, whole, error_out);
}
