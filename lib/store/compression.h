/**
 * @file
 * @brief Compresses the stored values a step at a time, and decompresses those that must be plain.
 *
 * A write always stores a plain value, and marks its key as a candidate (candidates.h), unless it patches a
 * part of a large plain string in place. A transaction that may change a compressed value makes it plain
 * first, so writers need not handle compressed values. A *step* examines a few candidates of one shard under
 * its write lock, and gives each the form that it should have:
 *
 *     plain        if the key is hot, if an index covers it, or if there is no codec and enough memory
 *     compressed   otherwise, with the current dictionary (dictionaries.h), provided that it shrinks
 *
 * If the codec has a slower mode that saves more, a second stage *recompresses* the values. In each round of
 * maintenance, the second stage gets only the steps that the first stage has not used. Near the memory limit,
 * the second stage also moves values to a new dictionary. In the first stage's fast mode those values would
 * grow, and would delay the compression of new values.
 *
 * The caller of these functions holds no lock, unless a function says otherwise.
 */
#ifndef BZD_COMPRESSION_H
#define BZD_COMPRESSION_H

#include "store/store.h"

static inline __attribute__((always_inline)) bool bzd_compression_is_active(const struct bzd_store *store) {
    return __builtin_expect(atomic_load_explicit(&store->dictionaries.is_active, memory_order_relaxed), 0);
}

/** Returns true if a dictionary must be trained or candidates are left. It takes no lock. */
bool bzd_compression_has_work(const struct bzd_store *store);

/**
 * Returns true if the last round of maintenance left compression work undone and was not near the memory
 * limit.
 */
static inline bool bzd_compression_has_backlog(const struct bzd_store *store) {
    return bzd_compression_is_active(store) && store->dictionaries.has_backlog;
}

/**
 * Does a round of maintenance, and returns true if there is more to do. It decompresses values only while
 * bzd_store_claimed_bytes() stays below `ceiling_bytes`.
 */
bool bzd_compression_round(struct bzd_store *store, uint64_t ceiling_bytes);
/**
 * Does one step of compression for a write that would exceed the memory limit. Returns false if nothing is
 * left, or if the recent steps have saved too little. With `may_evict`, the write can evict keys instead, so
 * this gives up sooner, leaves hot values plain, and recompresses nothing.
 */
bool bzd_compression_step(struct bzd_store *store, bool may_evict);
/**
 * Compresses all remaining candidates. Code that loads a snapshot or replays the log calls this before it
 * reads more data. It also recompresses as many values as the memory limit requires. While edits are being
 * replayed and memory is plentiful, most calls do nothing, because the next edit would decompress the same
 * value again.
 */
void bzd_compression_catch_up(struct bzd_store *store);

/** Compresses all remaining candidates at the end of a load, when no more edits follow. */
static inline void bzd_compression_end_load(struct bzd_store *store) {
    store->dictionaries.has_edits = false;
    bzd_compression_catch_up(store);
}

/**
 * Resets all hot keys (candidates.h) so that their values are compressed too. Returns true if any was hot.
 */
bool bzd_compression_cool(struct bzd_store *store);

/** The entries that an index is about to cover. */
struct bzd_coverage {
    unsigned keyspace; /**< the stored keyspace number (see store/keyspaces.h) */
    bool (*covers)(const void *user, const struct bzd_entry *entry);
    const void *user;
};

/**
 * Decompresses the entries that `coverage` selects in the next few buckets of a shard. Set `*cursor` to 0 for
 * the first call, and call again until it is 0 again, which means that all buckets have been visited. Returns
 * OK or NO_MEMORY. The caller has locked the shard for writing.
 */
blitzdb_status bzd_compression_decompress_covered(struct bzd_shard *shard,
                                                  const struct bzd_coverage *coverage, uint64_t *cursor);

#endif
