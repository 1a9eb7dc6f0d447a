/**
 * @file
 * @brief The form of blitzdb_derive() for callers inside the library.
 */
#ifndef BZD_DB_DERIVE_H
#define BZD_DB_DERIVE_H

#include "collections/delta.h"

/**
 * Works like blitzdb_derive(). Unless `delta` is NULL, each call of `derive` either empties it, or fills it
 * with the edits that turn the target into the result. The target must then be one of the sources.
 */
blitzdb_status bzd_derive(blitzdb *db, size_t count, const blitzdb_key sources[], const blitzdb_key *target,
                          blitzdb_derive_fn derive, void *user, blitzdb_outcome *outcome_out,
                          const struct bzd_buffer *delta);

#endif
