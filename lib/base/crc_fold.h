/**
 * @file
 * @brief Shortens a long input of a reflected CRC to one block that has the same remainder.
 *
 * It uses carry-less multiplication (V. Gopal and others, "Fast CRC computation for generic polynomials using
 * PCLMULQDQ", 2009) on vectors of 512 bits, which only some x86-64 processors have.
 */
#ifndef BZD_CRC_FOLD_H
#define BZD_CRC_FOLD_H

#include <stddef.h>
#include <stdint.h>

enum { BZD_CRC_BLOCK_BYTES = 256 };

/**
 * Folds the whole blocks of an input into `block_out`, and returns their size. The CRC of `block_out`, begun
 * with 0, equals that of these blocks, begun with `crc`. Returns 0, and writes nothing, if the input is too
 * short to gain from folding or the processor lacks the instructions.
 *
 * For a CRC of w bits, let n be 8 * BZD_CRC_BLOCK_BYTES + w - 1. Then `powers[0]` is x^n and `powers[1]` is
 * x^(n - 64), both modulo the polynomial and in reversed bits.
 */
size_t bzd_crc_fold(const uint64_t powers[2], uint64_t crc, const uint8_t *bytes, size_t size,
                    uint8_t block_out[BZD_CRC_BLOCK_BYTES]);

#endif
