/** Computes the CRC-64 of RDB, eight bytes at a time. */
#include "dump/format.h"

/* A CRC is linear, so the entry for a byte is the XOR of the entries for its bits. The macros expand eight
 * such entries, the lowest bit first, to a table of 256. */
#define CRC64_4(x, a, b) (x), (x) ^ (a), (x) ^ (b), (x) ^ (a) ^ (b)
#define CRC64_16(x, a, b, c, d)                                                                              \
    CRC64_4(x, a, b), CRC64_4((x) ^ (c), a, b), CRC64_4((x) ^ (d), a, b), CRC64_4((x) ^ (c) ^ (d), a, b)
#define CRC64_64(x, a, b, c, d, e, f)                                                                        \
    CRC64_16(x, a, b, c, d), CRC64_16((x) ^ (e), a, b, c, d), CRC64_16((x) ^ (f), a, b, c, d),               \
        CRC64_16((x) ^ (e) ^ (f), a, b, c, d)
#define CRC64_256(a, b, c, d, e, f, g, h)                                                                    \
    CRC64_64(UINT64_C(0), a, b, c, d, e, f), CRC64_64(g, a, b, c, d, e, f), CRC64_64(h, a, b, c, d, e, f),   \
        CRC64_64((g) ^ (h), a, b, c, d, e, f)

/** Row n has what a byte contributes if n other bytes follow it. The polynomial is 0xad93d23594c935a9. */
static const uint64_t tables[8][256] = {
    {CRC64_256(0x7ad870c830358979U, 0xf5b0e190606b12f2U, 0xc038e5739841b68fU, 0xab28ecb46814fe75U,
               0x7d08ff3b88be6f81U, 0xfa11fe77117cdf02U, 0xdf7adabd7a6e2d6fU, 0x95ac9329ac4bc9b5U)},
    {CRC64_256(0x89e99ffd73bddf69U, 0x388a19a9bfec2db9U, 0x711433537fd85b72U, 0xe22866a6ffb0b6e4U,
               0xef09eb1ea7f6fea3U, 0xf54af06e177a6e2dU, 0xc1ccc68f76634f31U, 0xa8c0ab4db4510d09U)},
    {CRC64_256(0xf4125129ce4038beU, 0xc37d8400c417e217U, 0xada22e52d0b85745U, 0x701d7af6f9e73de1U,
               0xe03af5edf3ce7bc2U, 0xeb2ccd88bf0b64efU, 0xfd00bd4226815ab5U, 0xd1585cd715952601U)},
    {CRC64_256(0x8ce168638c796306U, 0x329bf69440655567U, 0x6537ed2880caaaceU, 0xca6fda510195559cU,
               0xbf8692f15bbd3853U, 0x545403b1efede3cdU, 0xa8a80763dfdbc79aU, 0x7a092894e7201c5fU)},
    {CRC64_256(0x3504e58b9ba6dd1eU, 0x6a09cb17374dba3cU, 0xd413962e6e9b7478U, 0x837e0a0f85a17b9bU,
               0x2da5324c53d5645dU, 0x5b4a6498a7aac8baU, 0xb694c9314f559174U, 0x4670b431c63cb183U)},
    {CRC64_256(0xe39d1389931b9354U, 0xec6301407ea0b5c3U, 0xf39f24d3a5d6f8edU, 0xcc676ff4133a62b1U,
               0xb397f9bb7ee35609U, 0x4c76d525a5513f79U, 0x98edaa4b4aa27ef2U, 0x1a8272c5cdd36e8fU)},
    {CRC64_256(0x62a95de6e302eff2U, 0xc552bbcdc605dfe4U, 0xa1fc51c8d49c2ca3U, 0x68a185c2f1afca2dU,
               0xd1430b85e35f945aU, 0x89df31589e28bbdfU, 0x38e744e264c6e4d5U, 0x71ce89c4c98dc9aaU)},
    {CRC64_256(0x381d0015c96f4444U, 0x703a002b92de8888U, 0xe074005725bd1110U, 0xebb126fd13edb14bU,
               0xfc3b6ba97f4cf1fdU, 0xd32ff101a60e7091U, 0x8d06c450148b7249U, 0x3154aef3718177f9U)},
};

uint64_t blitzdb_rdb_crc(uint64_t crc, const void *data, size_t size) {
    const uint8_t *bytes = data;
    for (; size >= 8; size -= 8, bytes += 8) {
        uint64_t next = 0;
#pragma GCC unroll 8
        for (unsigned i = 0; i < 8; i++)
            next ^= tables[7 - i][(crc >> 8 * i ^ bytes[i]) & 0xFF];
        crc = next;
    }
    for (size_t i = 0; i < size; i++)
        crc = crc >> 8 ^ tables[0][(crc ^ bytes[i]) & 0xFF];
    return crc;
}
