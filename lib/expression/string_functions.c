/* The functions of expressions that work on strings. Each takes linear time. */
#include "expression/functions.h"

static blitzdb_datum change_case(struct bzd_slice text, uint8_t first, struct bzd_scratch *scratch) {
    const uint8_t *from = text.data;
    uint8_t *to = bzd_scratch_alloc(scratch, text.size);
    for (size_t i = 0; to != NULL && i < text.size; i++)
        to[i] = from[i] >= first && from[i] < first + 26 ? from[i] ^ ('a' - 'A') : from[i];
    return blitzdb_datum_bytes(to, text.size);
}

/**
 * Counts the occurrences of `part`, which may overlap. If two consecutive occurrences are at most half the
 * size of `part` apart, their distance is the shortest period of `part`. Each further occurrence at that
 * distance is then found by comparing only that many new bytes, which keeps the time linear.
 */
static size_t count_occurrences(struct bzd_slice text, struct bzd_slice part) {
    if (part.size == 0 || part.size > text.size)
        return part.size == 0 ? text.size + 1 : 0;
    const char *from = text.data, *end = from + text.size, *part_end = (const char *)part.data + part.size;
    size_t count = 0;
    for (const char *at; (at = memmem(from, (size_t)(end - from), part.data, part.size)) != NULL;
         from = at + 1) {
        const size_t period = (size_t)(at - from) + 1;
        if (count++ == 0 || period > part.size / 2)
            continue;
        for (; (size_t)(end - at) >= part.size + period &&
               memcmp(at + part.size, part_end - period, period) == 0;
             at += period)
            count++;
    }
    return count;
}

/** Clamps a position to the range from 0 to `size`. A negative position counts from the end. */
static size_t clamp(double position, size_t size) {
    const double distance = position < 0 ? -position : position;
    const size_t bytes = distance < (double)size ? (size_t)distance : size;
    return position <= -1 ? size - bytes : bytes;
}

static blitzdb_datum split(const blitzdb_datum *arguments, size_t count, struct bzd_scratch *scratch) {
    enum { SEPARATOR = 1, TRIMMED = 2 };
    uint8_t classes[256] = {0};
    for (size_t class = SEPARATOR; class <= TRIMMED; class ++) {
        const blitzdb_bytes members = class < count ? arguments[class].bytes : (blitzdb_bytes) {
            &", "[class - 1], 1
        };
        for (size_t i = 0; i < members.size; i++)
            classes[((const uint8_t *)members.data)[i]] |= (uint8_t) class;
    }
    const uint8_t *text = arguments->bytes.data;
    const size_t size = arguments->bytes.size;
    size_t most = 1, found = 0;
    for (size_t i = 0; i + 1 < size; i++)
        most += classes[text[i]] & ~classes[text[i + 1]] & SEPARATOR;
    blitzdb_datum *parts = bzd_scratch_alloc(scratch, most < SIZE_MAX / 64 ? most * sizeof *parts : SIZE_MAX);
    for (size_t at = 0; parts != NULL && at < size; at++) {
        const size_t begin = at;
        size_t end = at;
        if (classes[text[at]] != 0)
            continue;
        for (; at < size && (classes[text[at]] & SEPARATOR) == 0; at++)
            end = classes[text[at]] == 0 ? at + 1 : end;
        parts[found++] = blitzdb_datum_bytes(text + begin, end - begin);
    }
    return bzd_operand_list(parts, found);
}

/** Converts a value to a string in place. A list cannot be converted, and becomes null. */
static bool to_string(blitzdb_datum *value, struct bzd_scratch *scratch) {
    bzd_operand_add_text(value, scratch);
    if (value->kind == BLITZDB_DATUM_NONE)
        value->bytes = (blitzdb_bytes){"(null)", 6};
    *value = value->kind != BLITZDB_DATUM_LIST ? blitzdb_datum_bytes(value->bytes.data, value->bytes.size)
                                               : blitzdb_datum_none();
    return value->kind != BLITZDB_DATUM_NONE;
}

static blitzdb_datum format(blitzdb_datum *arguments, size_t count, struct bzd_scratch *scratch) {
    size_t most = 0, size = 0, next = 1;
    for (size_t i = 0; i < count; i++) {
        if (!to_string(&arguments[i], scratch))
            return blitzdb_datum_none();
        if (__builtin_add_overflow(most, arguments[i].bytes.size, &most))
            most = SIZE_MAX;
    }
    const char *pattern = arguments->bytes.data;
    char *text = bzd_scratch_alloc(scratch, most);
    for (size_t i = 0; text != NULL && i < arguments->bytes.size; i++) {
        blitzdb_bytes piece = {&pattern[i], 1};
        if (pattern[i] == '%') {
            if (++i < arguments->bytes.size && pattern[i] == 's' && next < count)
                piece = arguments[next++].bytes;
            else if (i == arguments->bytes.size || pattern[i] != '%')
                return blitzdb_datum_none();
        }
        if (piece.size > 0)
            memcpy(text + size, piece.data, piece.size);
        size += piece.size;
    }
    return blitzdb_datum_bytes(text, size);
}

blitzdb_datum bzd_string_functions_call(enum bzd_opcode operation, blitzdb_datum *arguments, size_t count,
                                        struct bzd_scratch *scratch) {
    const struct bzd_slice text = bzd_operand_bytes(arguments),
                           last = bzd_operand_bytes(&arguments[count - 1]);
    switch (operation) {
    case BZD_OP_TO_STR:
        to_string(arguments, scratch);
        return *arguments;
    case BZD_OP_UPPER:
    case BZD_OP_LOWER:
        return change_case(text, operation == BZD_OP_UPPER ? 'a' : 'A', scratch);
    case BZD_OP_STRLEN:
        return blitzdb_datum_real((double)text.size);
    case BZD_OP_STARTSWITH:
        return blitzdb_datum_real(last.size <= text.size &&
                                  bzd_slice_compare(bzd_slice_of(text.data, last.size), last) == 0);
    case BZD_OP_CONTAINS:
        return blitzdb_datum_real((double)count_occurrences(text, last));
    case BZD_OP_SUBSTR: {
        const size_t offset = clamp(arguments[1].real, text.size);
        return blitzdb_datum_bytes(offset > 0 ? (const char *)text.data + offset : text.data,
                                   clamp(arguments[2].real, text.size - offset));
    }
    case BZD_OP_SPLIT:
        return split(arguments, count, scratch);
    default:
        return format(arguments, count, scratch);
    }
}
