/**
 * @file
 * @brief Compresses the stored values a piece at a time, and decompresses those that must be plain.
 *
 * A write always stores a plain value, and marks its key as a candidate (candidates.h), unless it patches
 * a part of a large plain string in place. A transaction that may change a compressed value makes it plain
 * first, so no writer knows about compression. A *piece* examines a few candidates of one shard under its
 * write lock, and gives each the form that it should have:
 *
 *     plain        if the key is hot, if an index covers it, or if there is no codec and enough memory
 *     compressed   otherwise, with the current dictionary (dictionaries.h), provided that it shrinks
 *
 * If the codec has a slower mode that saves more, a second stage *recompresses* the values. While keys are
 * being written, that stage gets only what the first one leaves of a round of maintenance. Near the memory
 * limit, it is also the second stage that moves values to a new dictionary, because they would grow in the
 * fast mode, and would delay the compression of new values.
 *
 * The caller of these functions holds no lock, unless a function says otherwise.
 */
#ifndef BZD_COMPRESSION_H
#define BZD_COMPRESSION_H

#include "store/store.h"

static inline bool bzd_compression_is_active(const struct bzd_store *store) {
    return __builtin_expect(atomic_load_explicit(&store->dictionaries.is_active, memory_order_relaxed), 0);
}

/** Returns true if a dictionary must be trained or candidates are left. It takes no lock. */
bool bzd_compression_has_work(const struct bzd_store *store);

/** Returns true if the last round of maintenance left work undone, and the memory limit is not near. */
static inline bool bzd_compression_has_backlog(const struct bzd_store *store) {
    return bzd_compression_is_active(store) && store->dictionaries.has_backlog;
}

/**
 * Does a round of maintenance, and returns true if there is more to do. It decompresses values only while
 * the claimed bytes of the store stay below `ceiling_bytes`.
 */
bool bzd_compression_round(struct bzd_store *store, uint64_t ceiling_bytes);
/**
 * Compresses one piece for a write that has no room. Returns false if nothing is left, or if the recent
 * pieces have saved too little. A write that may evict gives up sooner, spares hot values, and recompresses
 * nothing.
 */
bool bzd_compression_step(struct bzd_store *store, bool may_evict);
/**
 * Compresses all candidates that are left, as a load must do before it reads more. It recompresses as many
 * values as the memory limit requires. While the load replays edits and memory is plentiful, it does so only
 * now and then, because the next edit would decompress the same value again.
 */
void bzd_compression_catch_up(struct bzd_store *store);

/** Catches up at the end of a load, when no more edits follow. */
static inline void bzd_compression_end_load(struct bzd_store *store) {
    store->dictionaries.has_edits = false;
    bzd_compression_catch_up(store);
}

/** Lets the hot values be compressed too, and returns true if there were any. */
bool bzd_compression_cool(struct bzd_store *store);

/** The entries that an index is about to cover. */
struct bzd_coverage {
    unsigned keyspace; /**< as stored */
    bool (*covers)(const void *user, const struct bzd_entry *entry);
    const void *user;
};

/**
 * Decompresses the covered entries in some buckets of a shard, and advances a cursor that begins and ends at
 * 0. It may return NO_MEMORY. The caller has locked the shard for writing.
 */
blitzdb_status bzd_compression_decompress_covered(struct bzd_shard *shard,
                                                  const struct bzd_coverage *coverage, uint64_t *cursor);

#endif
