/**
 * @file
 * @brief The checksum and the keyed hash that the library uses, for programs that keep files or tables too.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_CHECKSUM_H
#define BLITZDB_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/export.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Computes CRC-32C (Castagnoli), the checksum in every file of BlitzDB.
 *
 * @param[in] crc 0 for the first chunk of the data, and the previous result for each further chunk.
 * @param[in] data,size the chunk; NULL only with 0.
 * @return the checksum of all chunks so far. The checksum of "123456789" is 0xE3069283.
 * @par Complexity
 * linear in the size.
 * @since 0.1.2
 */
BLITZDB_API uint32_t blitzdb_crc32c(uint32_t crc, const void *data, size_t size);

/**
 * @brief Computes SipHash-1-3, a hash for which nobody can choose colliding inputs without the secret.
 *
 * @param[in] secret_low,secret_high the two halves of the 128-bit secret.
 * @param[in] data,size the bytes; NULL only with 0.
 * @return the hash.
 * @par Complexity
 * linear in the size.
 * @since 0.1.2
 */
BLITZDB_API uint64_t blitzdb_siphash(uint64_t secret_low, uint64_t secret_high, const void *data,
                                     size_t size);

#ifdef __cplusplus
}
#endif

#endif
