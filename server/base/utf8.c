#include "base/utf8.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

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
