#include "base/slot.h"

#include <blitzdb/types.h>

/** Returns the bytes between the first "{" and the next "}", or the whole key if there are none. */
static struct bzd_slice hashed_part(struct bzd_slice key) {
    const char *begin = key.data;
    const char *open = key.size > 0 ? memchr(begin, '{', key.size) : NULL;
    const char *close = open != NULL ? memchr(open, '}', key.size - (size_t)(open - begin)) : NULL;
    return close != NULL && close > open + 1 ? bzd_slice_of(open + 1, (size_t)(close - open) - 1) : key;
}

/**
 * Computes the CRC without a lookup table. The polynomial x^16 + x^12 + x^5 + 1 has so few terms that shifts
 * and XORs can process a whole byte.
 */
unsigned bzd_slot_of(struct bzd_slice key) {
    const struct bzd_slice part = hashed_part(key);
    unsigned crc = 0;
    for (size_t i = 0; i < part.size; i++) {
        unsigned quotient = (crc >> 8) ^ ((const uint8_t *)part.data)[i];
        quotient ^= quotient >> 4;
        crc = ((crc << 8) ^ (quotient << 12) ^ (quotient << 5) ^ quotient) & UINT16_MAX;
    }
    return crc % BLITZDB_SLOTS;
}
