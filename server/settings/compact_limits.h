/**
 * @file
 * @brief Passes the listpack limits of hashes and sets from the settings to the database.
 */
#ifndef BLITZDB_SERVER_COMPACT_LIMITS_H
#define BLITZDB_SERVER_COMPACT_LIMITS_H

#include <blitzdb/options.h>

#include "settings/config.h"

/** Writes the limits into the options of a database that is about to be opened. */
void bzs_compact_limits_fill(const struct bzs_config *config, blitzdb_options *options);

/**
 * Sets the limits of an open database for ::BLITZDB_TYPE_HASH or ::BLITZDB_TYPE_SET. A host program's
 * database keeps its own limits unless the host has given these settings.
 */
blitzdb_status bzs_compact_limits_set(const struct bzs_config *config, blitzdb *db, uint32_t type,
                                      int64_t length_max, int64_t size_max);

/** Calls bzs_compact_limits_set() for both types, with the configured limits. */
blitzdb_status bzs_compact_limits_apply(const struct bzs_config *config, blitzdb *db);

#endif
