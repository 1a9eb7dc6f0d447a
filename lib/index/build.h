/**
 * @file
 * @brief Fills an index with the entries that were there before it. The lock of the indexes is held.
 */
#ifndef BZD_BUILD_H
#define BZD_BUILD_H

#include "index/index.h"

/** Does a piece of one that is not built. Unless the caller `has_shards`, all of them, it has none, and the
 * lock is let go meanwhile. NO_MEMORY. DUPLICATE, of a hidden one only. */
blitzdb_status bzd_build_piece(struct bzd_index *index, bool has_shards, blitzdb_error *error);
/** Does all of an empty one, if there is memory. No other thread uses the database. */
void bzd_build_by_sorting(struct bzd_index *index);

#endif
