/**
 * @file
 * @brief The sources of the copies and renames that are logged while a snapshot is being written.
 *
 * A COPY record names its source instead of repeating the value, so replay needs the source key as it was at
 * the time of the copy. Writes continue during a snapshot, so the snapshot may reach that key only after the
 * key has been changed or deleted. The first copy of a key therefore saves its entry, and the snapshot writes
 * the saved entry instead of the one in the table. The snapshot then has every source as it was at its first
 * copy or earlier, and the log has all later changes.
 *
 * The list of a shard is guarded by the shard's lock. Only the thread that writes the snapshot may change the
 * list under the read lock.
 */
#ifndef BZD_COPY_SOURCES_H
#define BZD_COPY_SOURCES_H

#include "store/store.h"

struct bzd_copy_source {
    struct bzd_watch name; /**< this key's node in the shard's hash table of sources */
    struct bzd_copy_source *next;
    uint64_t bytes;
    uint8_t entry[]; /**< a copy of the entry, which holds a reference to its value */
};

struct bzd_copy_sources {
    struct bzd_store *store;
    _Atomic int64_t room_bytes; /**< the budget for more saved values; the last value may exceed it */
    struct bzd_shard_sources {
        struct bzd_copy_source *first;
        struct bzd_watchers *names;
        bool is_collected; /**< the snapshot has finished the shard */
    } of[BZD_SHARDS_MAX];
};

/**
 * Prepares for a snapshot. The structure must be zeroed, or have been cleaned up by bzd_copy_sources_end().
 */
void bzd_copy_sources_begin(struct bzd_copy_sources *sources, struct bzd_store *store);
/** Releases the sources that a failed snapshot has left. No key may be copied during this call. */
void bzd_copy_sources_end(struct bzd_copy_sources *sources);

/** Returns false while the saved values take too much memory. It needs no lock. */
static inline bool bzd_copy_sources_have_room(const struct bzd_copy_sources *sources) {
    return atomic_load_explicit(&sources->room_bytes, memory_order_relaxed) > 0;
}

/**
 * Returns true if the entry is *covered*, which means that the snapshot will not read it from the hash table.
 * Either the shard is finished, or the entry of this key has already been saved.
 */
bool bzd_copy_sources_cover(const struct bzd_copy_sources *sources, const struct bzd_shard *shard,
                            const uint8_t *entry);
/** Saves a committed entry of a key that is not covered yet. It may return NO_MEMORY. */
blitzdb_status bzd_copy_sources_add(struct bzd_copy_sources *sources, struct bzd_shard *shard,
                                    const uint8_t *entry);

/**
 * Marks a shard as finished, and returns the list of its saved sources, which the caller must release. The
 * caller must not hold the shard's lock.
 */
struct bzd_copy_source *bzd_copy_sources_take(struct bzd_copy_sources *sources, struct bzd_shard *shard);
/** Releases the first source of a list from bzd_copy_sources_take(), and returns the next source. */
struct bzd_copy_source *bzd_copy_sources_release(struct bzd_copy_sources *sources,
                                                 const struct bzd_shard *shard,
                                                 struct bzd_copy_source *source);

#endif
