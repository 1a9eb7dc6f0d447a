/**
 * @file
 * @brief What the indexes of a database do when its store and its transactions call: see store/hooks.h.
 */
#ifndef BZD_GUARD_H
#define BZD_GUARD_H

#include "index/index.h"

/** Fills in the functions of their guard. */
void bzd_guard_init(struct bzd_indexes *all);
/** Frees the dropped indexes that nobody uses, and leads writes past the others. Every shard is locked for
 * writing. */
void bzd_guard_update(struct bzd_indexes *all);
/** Finishes those with unique fields, as far as there is memory. The caller has all shards or none. */
void bzd_guard_build_unique(struct bzd_indexes *all, bool has_shards);

#endif
