/**
 * @file
 * @brief The options of blitzdb_open(): what is legal, and what stands for a zero.
 */
#ifndef BZD_DB_OPTIONS_H
#define BZD_DB_OPTIONS_H

#include <stdbool.h>

#include <blitzdb/options.h>

/**
 * Copies the caller's options, validates them and fills in the defaults.
 * @param[in] given may be NULL: all defaults
 * @retval BLITZDB_INVALID a field is out of range, which `error` names; or the structure is not one of this
 * library's
 */
blitzdb_status bzd_options_read(const blitzdb_options *given, blitzdb_options *options);

/** Returns the caller's error structure or NULL, even if the options will be refused. */
blitzdb_error *bzd_options_error(const blitzdb_options *given);

/** Returns true if a codec is NULL or complete. */
bool bzd_codec_is_valid(const blitzdb_codec *codec);

#endif
