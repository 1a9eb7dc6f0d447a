/**
 * @file
 * @brief Enforces the memory limit by evicting the entries that victim.h chooses. Each eviction is logged.
 *
 * `growth` is the size of the keys and values that a write adds. Eviction takes the lock of each victim's
 * shard, so a caller that makes room must hold no lock.
 */
#ifndef BZD_EVICT_H
#define BZD_EVICT_H

#include "write/core.h"

/** Sets the memory limit (0 for none) and the eviction policy, which must be valid. */
void bzd_evict_set_limit(struct bzd_core *core, uint64_t limit_bytes, uint32_t eviction);

/** Evicts a few keys if the limit was set below the size of the data. Returns true if more must follow. */
bool bzd_evict_round(struct bzd_core *core);
/** Returns true if `growth` more bytes fit within the limit. */
bool bzd_evict_has_room(const struct bzd_core *core, size_t growth);
/** Returns true if eviction or compression could make room for `growth` bytes after the write. */
bool bzd_evict_can_make_room(const struct bzd_core *core, size_t growth);
/** Evicts until `growth` bytes fit. Returns MEMORY_LIMIT if nothing more may be evicted. */
blitzdb_status bzd_evict_make_room(struct bzd_core *core, size_t growth);
/**
 * Returns the highest bzd_store_claimed_bytes() that is within the memory limit, or UINT64_MAX without one.
 */
uint64_t bzd_evict_ceiling(const struct bzd_core *core);

/**
 * Makes freshly loaded data fit the memory limit. It gives the memory that compression has freed back to the
 * system, and recompresses values until the data and the allocator's overhead fit within the limit. Otherwise
 * the first writes would evict keys that fitted before. It evicts nothing.
 */
void bzd_evict_fit_after_load(struct bzd_core *core);

#endif
