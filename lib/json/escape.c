#include "json/escape.h"

/**
 * Returns the size of the UTF-8 sequence that starts with a non-ASCII byte, or 0 if it is invalid (RFC 3629,
 * section 4).
 */
static size_t sequence_size(const uint8_t *at, const uint8_t *end) {
    const size_t size = *at < 0xE0 ? 2 : *at < 0xF0 ? 3 : 4;
    if (*at < 0xC2 || *at > 0xF4 || (size_t)(end - at) < size)
        return 0;
    for (size_t i = 1; i < size; i++)
        if ((at[i] & 0xC0) != 0x80)
            return 0;
    const unsigned low = *at == 0xE0 ? 0xA0 : *at == 0xF0 ? 0x90 : 0x80;
    const unsigned high = *at == 0xED ? 0x9F : *at == 0xF4 ? 0x8F : 0xBF;
    return at[1] >= low && at[1] <= high ? size : 0;
}

size_t bzd_json_utf8_prefix(struct bzd_slice text) {
    const uint8_t *bytes = text.data;
    size_t at = 0, size;
    while (at < text.size &&
           (size = bytes[at] < 0x80 ? 1 : sequence_size(bytes + at, bytes + text.size)) != 0)
        at += size;
    return at;
}

/** Returns the code unit of a Unicode escape, or UINT32_MAX if there is no such escape. */
static uint32_t read_unit(const uint8_t *at, const uint8_t *end) {
    uint32_t unit = 0;
    if (end - at < 6 || at[0] != '\\' || at[1] != 'u')
        return UINT32_MAX;
    for (size_t i = 2; i < 6; i++) {
        const uint32_t digit = at[i] - (uint32_t)'0', letter = (at[i] | 0x20u) - 'a';
        if (digit > 9 && letter > 5)
            return UINT32_MAX;
        unit = unit << 4 | (digit <= 9 ? digit : letter + 10);
    }
    return unit;
}

/** Decodes the escape sequence at a backslash. Returns its size, or 0 if it is invalid. */
static size_t read_escape(const uint8_t *at, const uint8_t *end, uint32_t *code_out) {
    static const uint8_t letters[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
    for (size_t i = 0; end - at >= 2 && i < sizeof letters - 1; i++) {
        if (at[1] == letters[i]) {
            *code_out = meanings[i];
            return 2;
        }
    }
    const uint32_t first = *code_out = read_unit(at, end);
    if (first == UINT32_MAX || first >> 11 != 0xD800 >> 11)
        return first != UINT32_MAX ? 6 : 0;
    const uint32_t second = read_unit(at + 6, end);
    *code_out = 0x10000 + ((first & 0x3FF) << 10 | (second & 0x3FF));
    return first < 0xDC00 && second >> 10 == 0xDC00 >> 10 ? 12 : 0;
}

static size_t put_utf8(uint8_t *to, uint32_t code) {
    const size_t size = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    for (size_t i = size - 1; i > 0; i--, code >>= 6)
        to[i] = (uint8_t)(0x80 | (code & 0x3F));
    to[0] = (uint8_t)(size > 1 ? 0xFF00u >> size | code : code);
    return size;
}

/** Advances to the next quote or backslash, and returns a ::blitzdb_json_problem. */
static unsigned skip_literal(struct bzd_json_unescaping *unescaping) {
    for (const uint8_t *end = unescaping->end;;) {
        const uint8_t *at = unescaping->at;
        if (at == end || *at < 0x80)
            unescaping->at = at = bzd_json_skip_plain(at, end);
        if (at == end)
            return BLITZDB_JSON_OPEN_STRING;
        if (*at == '"' || *at == '\\')
            return BLITZDB_JSON_NO_PROBLEM;
        const size_t size = unescaping->is_lenient ? 1 : sequence_size(at, end);
        if (size == 0)
            return *at < ' ' ? BLITZDB_JSON_BAD_CHARACTER : BLITZDB_JSON_BAD_UTF8;
        unescaping->at += size;
    }
}

unsigned bzd_json_unescape(struct bzd_json_unescaping *unescaping, struct bzd_slice *string_out) {
    const uint8_t *begin = unescaping->at;
    uint8_t *to = unescaping->to;
    for (size_t size = 0;;) {
        const uint8_t *literal = unescaping->at;
        const unsigned problem = skip_literal(unescaping);
        const uint8_t *at = unescaping->at;
        if (problem != BLITZDB_JSON_NO_PROBLEM)
            return problem;
        const bool is_copied = to != NULL && (literal != begin || *at == '\\');
        if (is_copied)
            memmove(to + size, literal, (size_t)(at - literal));
        size += (size_t)(at - literal);
        if (*at == '"') {
            *string_out = bzd_slice_of(is_copied ? to : begin, size);
            return BLITZDB_JSON_NO_PROBLEM;
        }
        uint32_t code;
        const size_t taken = read_escape(at, unescaping->end, &code);
        if (taken == 0)
            return unescaping->end - at >= 2 && at[1] == 'u' ? BLITZDB_JSON_BAD_UNICODE
                                                             : BLITZDB_JSON_BAD_ESCAPE;
        size += to != NULL ? put_utf8(to + size, code) : 0;
        unescaping->at += taken;
    }
}
