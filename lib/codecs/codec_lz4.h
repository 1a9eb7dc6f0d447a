/**
 * @file
 * @brief The codec that calls the stable interface of liblz4.
 */
#ifndef BZD_CODEC_LZ4_H
#define BZD_CODEC_LZ4_H

#include <blitzdb/codec.h>

#define BZD_LZ4_LIBRARY "liblz4.so.1"

/** Returns the codec, or NULL if its library cannot be loaded. */
const blitzdb_codec *bzd_codec_lz4_load(void);

#endif
