#include "base/crc32c.h"

#include "base/codec.h"
#include "base/cpu.h"
#include "base/crc_fold.h"

#if defined(__x86_64__)
#include <nmmintrin.h>
#define HARDWARE_TARGET __attribute__((target("sse4.2")))
#define HARDWARE_PRESENT() BZD_CPU_HAS(SSE4_2, "sse4.2")
#define STEP_8(crc, bytes) ((uint32_t)_mm_crc32_u64((crc), (bytes)))
#define STEP_1(crc, byte) (_mm_crc32_u8((crc), (byte)))
#elif defined(__ARM_FEATURE_CRC32)
#include <arm_acle.h>
#define HARDWARE_TARGET
#define HARDWARE_PRESENT() 1
#define STEP_8(crc, bytes) (__crc32cd((crc), (bytes)))
#define STEP_1(crc, byte) (__crc32cb((crc), (byte)))
#endif

#ifdef HARDWARE_TARGET
enum { STRAND_BYTES = 4096 };

/** Returns what a remainder becomes after ::STRAND_BYTES zeros, by a multiplication modulo the polynomial. */
static __attribute__((noinline)) uint32_t skip_strand(uint32_t crc) {
    uint32_t product = 0;
    for (uint32_t power = 0x35d73a62; crc != 0; crc <<= 1) { /* x^(8 * STRAND_BYTES), in reversed bits */
        product ^= power & (0 - (crc >> 31));
        power = power >> 1 ^ (0x82f63b78 & (0 - (power & 1)));
    }
    return product;
}

/**
 * The processor's own instruction, eight bytes a step. A step takes three cycles, but one can start in each
 * cycle, so long inputs are processed as three independent strands.
 */
HARDWARE_TARGET static uint32_t update_hardware(uint32_t crc, const uint8_t *at, size_t size) {
    for (; size >= 3 * STRAND_BYTES; at += 2 * STRAND_BYTES, size -= 3 * STRAND_BYTES) {
        uint32_t second = 0, third = 0;
        for (const uint8_t *end = at + STRAND_BYTES; at < end; at += 8) {
            crc = STEP_8(crc, bzd_load_u64(at));
            second = STEP_8(second, bzd_load_u64(at + STRAND_BYTES));
            third = STEP_8(third, bzd_load_u64(at + 2 * STRAND_BYTES));
        }
        crc = skip_strand(skip_strand(crc) ^ second) ^ third;
    }
    for (; size >= 8; at += 8, size -= 8)
        crc = STEP_8(crc, bzd_load_u64(at));
    for (; size > 0; at++, size--)
        crc = STEP_1(crc, *at);
    return crc;
}

/** Works like update_hardware(), but is about twice as fast if the input can be folded. */
static uint32_t update_after_folding(uint32_t crc, const uint8_t *at, size_t size) {
    static const uint64_t powers[] = {0xdcb17aa4, 0xb9e02b86};
    uint8_t block[BZD_CRC_BLOCK_BYTES];
    const size_t folded = bzd_crc_fold(powers, crc, at, size, block);
    if (folded == 0)
        return update_hardware(crc, at, size);
    return update_hardware(update_hardware(0, block, sizeof block), at + folded, size - folded);
}
#endif

/**
 * Row j, column n: the remainder of the four bits n, standing at bit 4j of a word, after the word has been
 * shifted out. A checksum is linear, so the remainder of a word is the XOR of those of its eight nibbles, and
 * they can be looked up side by side. 512 bytes: small enough to stay in the first cache beside the data.
 */
static const uint32_t remainders[8][16] = {
    {0x00000000, 0xdd45aab8, 0xbf672381, 0x62228939, 0x7b2231f3, 0xa6679b4b, 0xc4451272, 0x1900b8ca,
     0xf64463e6, 0x2b01c95e, 0x49234067, 0x9466eadf, 0x8d665215, 0x5023f8ad, 0x32017194, 0xef44db2c},
    {0x00000000, 0xe964b13d, 0xd725148b, 0x3e41a5b6, 0xaba65fe7, 0x42c2eeda, 0x7c834b6c, 0x95e7fa51,
     0x52a0c93f, 0xbbc47802, 0x8585ddb4, 0x6ce16c89, 0xf90696d8, 0x106227e5, 0x2e238253, 0xc747336e},
    {0x00000000, 0xa541927e, 0x4f6f520d, 0xea2ec073, 0x9edea41a, 0x3b9f3664, 0xd1b1f617, 0x74f06469,
     0x38513ec5, 0x9d10acbb, 0x773e6cc8, 0xd27ffeb6, 0xa68f9adf, 0x03ce08a1, 0xe9e0c8d2, 0x4ca15aac},
    {0x00000000, 0x70a27d8a, 0xe144fb14, 0x91e6869e, 0xc76580d9, 0xb7c7fd53, 0x26217bcd, 0x56830647,
     0x8b277743, 0xfb850ac9, 0x6a638c57, 0x1ac1f1dd, 0x4c42f79a, 0x3ce08a10, 0xad060c8e, 0xdda47104},
    {0x00000000, 0x13a29877, 0x274530ee, 0x34e7a899, 0x4e8a61dc, 0x5d28f9ab, 0x69cf5132, 0x7a6dc945,
     0x9d14c3b8, 0x8eb65bcf, 0xba51f356, 0xa9f36b21, 0xd39ea264, 0xc03c3a13, 0xf4db928a, 0xe7790afd},
    {0x00000000, 0x3fc5f181, 0x7f8be302, 0x404e1283, 0xff17c604, 0xc0d23785, 0x809c2506, 0xbf59d487,
     0xfbc3faf9, 0xc4060b78, 0x844819fb, 0xbb8de87a, 0x04d43cfd, 0x3b11cd7c, 0x7b5fdfff, 0x449a2e7e},
    {0x00000000, 0xf26b8303, 0xe13b70f7, 0x1350f3f4, 0xc79a971f, 0x35f1141c, 0x26a1e7e8, 0xd4ca64eb,
     0x8ad958cf, 0x78b2dbcc, 0x6be22838, 0x9989ab3b, 0x4d43cfd0, 0xbf284cd3, 0xac78bf27, 0x5e133c24},
    {0x00000000, 0x105ec76f, 0x20bd8ede, 0x30e349b1, 0x417b1dbc, 0x5125dad3, 0x61c69362, 0x7198540d,
     0x82f63b78, 0x92a8fc17, 0xa24bb5a6, 0xb21572c9, 0xc38d26c4, 0xd3d3e1ab, 0xe330a81a, 0xf36e6f75},
};

static uint32_t shift_out_word(uint32_t word) {
    uint32_t crc = 0;
    for (unsigned i = 0; i < 8; i++)
        crc ^= remainders[i][word >> (4 * i) & 15];
    return crc;
}

/** A byte is a word's top byte: its two nibbles are the rows 6 and 7. */
static uint32_t shift_out_byte(uint32_t crc, uint8_t byte) {
    const uint32_t low = (crc ^ byte) & 0xff;
    return crc >> 8 ^ remainders[6][low & 15] ^ remainders[7][low >> 4];
}

static uint32_t update_portable(uint32_t crc, const uint8_t *at, size_t size) {
    for (; size >= 4; at += 4, size -= 4)
        crc = shift_out_word(crc ^ bzd_load_u32(at));
    for (; size > 0; at++, size--)
        crc = shift_out_byte(crc, *at);
    return crc;
}

uint32_t bzd_crc32c(uint32_t crc, const void *data, size_t size) {
#ifdef HARDWARE_TARGET
    if (HARDWARE_PRESENT())
        return ~update_after_folding(~crc, data, size);
#endif
    return ~update_portable(~crc, data, size);
}
