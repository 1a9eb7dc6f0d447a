/**
 * @file
 * @brief Passes the setting `value-compression` to the database.
 */
#ifndef BLITZDB_SERVER_SETTINGS_COMPRESSION_H
#define BLITZDB_SERVER_SETTINGS_COMPRESSION_H

#include <blitzdb/compression.h>

#include "settings/config_place.h"

/**
 * Finds the codec for a value of the setting. If the codec's shared library is missing, it returns false with
 * an error that names the package to install.
 */
bool bzs_compression_find(int64_t choice, const struct bzs_config_place *place,
                          const blitzdb_codec **codec_out);

/** Returns the codec of a configuration that has been accepted, or NULL if it has none. */
const blitzdb_codec *bzs_compression_codec(const struct bzs_config *config);

#endif
