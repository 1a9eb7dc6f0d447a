#include "index/words.h"

/** Returns true if a byte can be part of a word in a text: `_`, a letter, a digit or a non-ASCII byte. */
static inline bool is_in_word(unsigned byte) {
    static const uint64_t bits[] = {0x03FF000000000000, 0x07FFFFFE87FFFFFE, UINT64_MAX, UINT64_MAX};
    return (bits[byte / 64] >> byte % 64 & 1) != 0;
}

static bool next_of_text(struct bzd_slice bytes, size_t *at, struct bzd_slice *word_out) {
    const uint8_t *text = bytes.data;
    size_t begin = *at;
    while (begin < bytes.size && !is_in_word(text[begin]))
        begin++;
    if (begin >= bytes.size)
        return false;
    size_t end = begin + 1;
    while (end < bytes.size && is_in_word(text[end]))
        end++;
    *at = end;
    *word_out = bzd_slice_of(text + begin, end - begin);
    return true;
}

static bool is_blank(unsigned byte) {
    return byte == ' ' || byte - '\t' <= '\r' - '\t';
}

/** Finds the next word up to a separator or the end, without surrounding blanks. The word may be empty. */
static bool next_maybe_empty(const blitzdb_field *field, struct bzd_slice bytes, size_t *at,
                             struct bzd_slice *word_out) {
    const uint8_t *text = bytes.data;
    size_t begin = *at, end = begin;
    if (begin > bytes.size)
        return false;
    while (end < bytes.size && text[end] != field->separator)
        end++;
    *at = end + 1;
    while (begin < end && is_blank(text[begin]))
        begin++;
    while (begin < end && is_blank(text[end - 1]))
        end--;
    *word_out = bzd_slice_of(text + begin, end - begin);
    return true;
}

bool bzd_words_next(const blitzdb_field *field, struct bzd_slice bytes, size_t *at,
                    struct bzd_slice *word_out) {
    const uint8_t *text = bytes.data;
    size_t begin = *at;
    if (field->kind == BLITZDB_FIELD_TEXT)
        return next_of_text(bytes, at, word_out);
    if (field->separator == 0) {
        *word_out = bytes;
        return (*at)++ == 0;
    }
    if (field->kind == BLITZDB_FIELD_WORD && (field->flags & BLITZDB_FIELD_INDEX_EMPTY) != 0)
        return next_maybe_empty(field, bytes, at, word_out);
    while (begin < bytes.size && (text[begin] == field->separator || is_blank(text[begin])))
        begin++;
    if (begin >= bytes.size)
        return false;
    size_t end = begin;
    while (end < bytes.size && text[end] != field->separator)
        end++;
    *at = end;
    while (is_blank(text[end - 1]))
        end--;
    *word_out = bzd_slice_of(text + begin, end - begin);
    return true;
}

/**
 * Applies Unicode's simple case folding. `distance` is the offset from a capital to its small letter. In a
 * range where it is 1, capitals and small letters alternate.
 */
static unsigned fold_letter(unsigned letter) {
    static const struct {
        uint16_t first, last;
        int16_t distance;
    } capitals[] = {
        {0xC0, 0xD6, 32},   {0xD8, 0xDE, 32},     {0x100, 0x12E, 1},  {0x132, 0x136, 1},  {0x139, 0x147, 1},
        {0x14A, 0x176, 1},  {0x178, 0x178, -121}, {0x179, 0x17D, 1},  {0x1A0, 0x1A0, 1},  {0x1AF, 0x1AF, 1},
        {0x218, 0x21A, 1},  {0x386, 0x386, 38},   {0x388, 0x38A, 37}, {0x38C, 0x38C, 64}, {0x38E, 0x38F, 63},
        {0x391, 0x3A1, 32}, {0x3A3, 0x3AB, 32},   {0x3C2, 0x3C2, 1},  {0x400, 0x40F, 80}, {0x410, 0x42F, 32},
        {0x460, 0x480, 1},  {0x48A, 0x4BE, 1},    {0x4D0, 0x52E, 1},
    };
    for (size_t i = 0; i < sizeof capitals / sizeof *capitals && letter >= capitals[i].first; i++)
        if (letter <= capitals[i].last &&
            (capitals[i].distance != 1 || (letter - capitals[i].first) % 2 == 0))
            return letter + (unsigned)capitals[i].distance;
    return letter;
}

uint8_t bzd_words_fold(struct bzd_slice word, size_t index) {
    const uint8_t *text = word.data;
    unsigned byte = text[index];
    if (byte < 0x80)
        return (uint8_t)(byte - 'A' <= 'Z' - 'A' ? byte | 0x20 : byte);
    if (index >= 2 && text[index - 2] == 0xE1 && byte < 0xC0 &&
        (text[index - 1] == 0xBB || (text[index - 1] == 0xBA && byte >= 0xA0)))
        return (uint8_t)(byte | 1); /* In Vietnamese (U+1EA0 to U+1EFF), the cases alternate. */
    size_t first = index - (byte < 0xC0 && index > 0);
    if (first + 1 >= word.size || text[first] >> 5 != 6 || text[first + 1] >> 6 != 2)
        return (uint8_t)byte; /* The byte is not part of a two-byte character. */
    unsigned letter = fold_letter((text[first] & 0x1Fu) << 6 | (text[first + 1] & 0x3Fu));
    return (uint8_t)(first == index ? 0xC0 | letter >> 6 : 0x80 | (letter & 0x3F));
}

struct bzd_slice bzd_words_fold_into(uint8_t *room, size_t capacity, struct bzd_slice word) {
    const size_t size = word.size < capacity ? word.size : capacity;
    for (size_t i = 0; i < size; i++) {
        const unsigned byte = ((const uint8_t *)word.data)[i];
        room[i] = byte < 0x80 ? (uint8_t)(byte | (unsigned)(byte - 'A' <= 'Z' - 'A') << 5)
                              : bzd_words_fold(word, i);
    }
    return bzd_slice_of(room, size);
}

int bzd_words_compare(const blitzdb_field *field, struct bzd_slice a, struct bzd_slice b) {
    if (!bzd_words_are_folded(field))
        return bzd_slice_compare(a, b);
    for (size_t i = 0; i < a.size && i < b.size; i++) {
        int order = bzd_words_fold(a, i) - bzd_words_fold(b, i);
        if (order != 0)
            return order;
    }
    return (a.size > b.size) - (a.size < b.size);
}
