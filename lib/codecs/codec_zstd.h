/**
 * @file
 * @brief The codec that calls the stable interface of libzstd, and the trainer that both codecs use.
 */
#ifndef BZD_CODEC_ZSTD_H
#define BZD_CODEC_ZSTD_H

#include <blitzdb/codec.h>

#define BZD_ZSTD_LIBRARY "libzstd.so.1"

/** Returns the codec, or NULL if its library cannot be loaded. */
const blitzdb_codec *bzd_codec_zstd_load(void);

/**
 * Trains a dictionary of at most `size_max` bytes into `bytes_out`, and returns its size. If libzstd is
 * missing or cannot train on the samples, the first samples themselves are used as the dictionary.
 */
size_t bzd_codec_zstd_train(const void *samples, const size_t sizes[], size_t count, char *bytes_out,
                            size_t size_max);

#endif
