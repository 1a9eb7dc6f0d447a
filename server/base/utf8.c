#include "base/utf8.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/decimal.h"

/** Bytes of the character that a byte begins; 0: it begins none. */
static size_t wanted_size(uint8_t first) {
    if (first < 0x80)
        return 1;
    if (first < 0xC2 || first > 0xF4)
        return 0;
    return first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
}

/** The second byte tells overlong forms, surrogates and numbers that are too large. */
static bool is_second(uint8_t first, uint8_t second) {
    uint8_t lowest = first == 0xE0 ? 0xA0 : first == 0xF0 ? 0x90 : 0x80;
    uint8_t highest = first == 0xED ? 0x9F : first == 0xF4 ? 0x8F : 0xBF;
    return second >= lowest && second <= highest;
}

size_t bzs_utf8_size(const void *text, size_t size) {
    const uint8_t *bytes = text;
    size_t wanted = wanted_size(bytes[0]);
    if (wanted > size || (wanted > 1 && !is_second(bytes[0], bytes[1])))
        return 0;
    for (size_t i = 2; i < wanted; i++)
        if ((bytes[i] & 0xC0) != 0x80)
            return 0;
    return wanted;
}

size_t bzs_utf8_mark(const void *text, size_t size) {
    return size >= 3 && memcmp(text, "\xEF\xBB\xBF", 3) == 0 ? 3 : 0;
}

/* Four hexadecimal digits. */
static bool read_hex(const uint8_t *text, size_t size, uint32_t *number_out) {
    *number_out = 0;
    for (size_t i = 0; i < 4; i++) {
        int value = i < size ? bzs_hex_value((char)text[i]) : -1;
        if (value < 0)
            return false;
        *number_out = *number_out << 4 | (uint32_t)value;
    }
    return true;
}

/* Writes a character as UTF-8 and returns its bytes. */
static size_t put_utf8(uint8_t *to, uint32_t character) {
    if (character < 0x80) {
        to[0] = (uint8_t)character;
        return 1;
    }
    size_t size = character < 0x800 ? 2 : character < 0x10000 ? 3 : 4;
    static const uint8_t first_bits[] = {0, 0, 0xc0, 0xe0, 0xf0};
    for (size_t i = size - 1; i > 0; i--, character >>= 6)
        to[i] = (uint8_t)(0x80 | (character & 0x3f));
    to[0] = (uint8_t)(first_bits[size] | character);
    return size;
}

/* Decodes what follows "\u", a pair of surrogates with its second "\u"; 0: it is wrong. */
static size_t decode_unicode(const uint8_t *text, size_t size, uint32_t *character_out) {
    uint32_t low = 0;
    if (!read_hex(text, size, character_out) || (*character_out >= 0xdc00 && *character_out < 0xe000))
        return 0;
    if (*character_out < 0xd800 || *character_out >= 0xe000)
        return 4;
    if (size < 10 || text[4] != '\\' || text[5] != 'u' || !read_hex(text + 6, size - 6, &low) ||
        low < 0xdc00 || low >= 0xe000)
        return 0;
    *character_out = 0x10000 + ((*character_out - 0xd800) << 10) + (low - 0xdc00);
    return 10;
}

size_t bzs_utf8_unescape(const uint8_t *text, size_t size, uint8_t **to) {
    static const char letters[] = "\"\\/bfnrt";
    static const char bytes[] = "\"\\/\b\f\n\r\t";
    if (size == 0 || text[0] == '\0')
        return 0;
    const char *letter = strchr(letters, text[0]);
    if (letter != NULL) {
        *(*to)++ = (uint8_t)bytes[letter - letters];
        return 1;
    }
    uint32_t character = 0;
    size_t taken = text[0] == 'u' ? decode_unicode(text + 1, size - 1, &character) : 0;
    if (taken == 0)
        return 0;
    *to += put_utf8(*to, character);
    return 1 + taken;
}
