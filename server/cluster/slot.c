#include "cluster/slot.h"

#include <stdint.h>
#include <string.h>

/** Empty if there is none. */
static struct bzs_slice tag_of(struct bzs_slice key) {
    const char *open = key.size > 0 ? memchr(key.data, '{', key.size) : NULL;
    const char *close = open != NULL ? memchr(open, '}', key.size - (size_t)(open - key.data)) : NULL;
    if (close == NULL)
        return (struct bzs_slice){"", 0};
    return (struct bzs_slice){open + 1, (size_t)(close - open) - 1};
}

/** The polynomial x^16 + x^12 + x^5 + 1 has so few terms that a byte is divided without a table. */
static uint16_t crc_of(struct bzs_slice bytes) {
    unsigned crc = 0;
    for (size_t i = 0; i < bytes.size; i++) {
        unsigned quotient = (crc >> 8) ^ (uint8_t)bytes.data[i];
        quotient ^= quotient >> 4;
        crc = ((crc << 8) ^ (quotient << 12) ^ (quotient << 5) ^ quotient) & UINT16_MAX;
    }
    return (uint16_t)crc;
}

int bzs_slot_of(struct bzs_slice key) {
    struct bzs_slice tag = tag_of(key);
    return crc_of(tag.size > 0 ? tag : key) % BZS_SLOTS;
}

int bzs_slot_of_pattern(struct bzs_slice pattern) {
    struct bzs_slice tag = tag_of(pattern);
    if (tag.size == 0 || memchr(pattern.data, '*', (size_t)(tag.data - pattern.data) + tag.size) != NULL)
        return BZS_NO_SLOT;
    return bzs_slot_of(pattern);
}
