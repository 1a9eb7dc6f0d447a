/**
 * @file
 * @brief Transactions that lock only a part of each shard, so that threads can run batches in parallel.
 *
 * Two batches of 16 keys nearly always have a shard in common. A *striped* transaction therefore locks only
 * the stripes of its keys (rwlock.h), of which each shard has 32. The stripes exclude all other users of the
 * shard except striped transactions on other keys. These transactions share the shard's tables and counters
 * through its `table_lock`:
 *
 * 1. The transaction holds the table locks of its shards for reading while it looks its keys up.
 * 2. It holds no table lock while it allocates the new entries and appends to the WAL. The entries of its
 *    keys stay valid, because a striped transaction never moves or frees the entry of another key.
 * 3. It holds one table lock at a time for writing, to reserve room for a key or to publish it.
 *
 * There is no deadlock, because all stripes are taken before any table lock, and both are taken in the
 * ascending order of their shards.
 *
 * Plain SETs that all overwrite small, unwatched strings of the same size change no table, so they are logged
 * and published in the first step.
 *
 * A striped transaction may insert, replace and delete entries, but must not patch a string or edit a
 * collection. It takes the ordinary write locks instead if the database has a read view, an index or ordered
 * keys, if a keyspace is above 15, or if it reads values that may be compressed.
 */
#ifndef BZD_STRIPED_H
#define BZD_STRIPED_H

#include "write/distinct.h"

/** What a transaction does to its keys. Each kind has more requirements than the one before it. */
enum bzd_striped_work {
    /**
     * The transaction sets every key, without a condition or an expiry, to the value in the key's
     * `now.value`.
     */
    BZD_STRIPED_PLAIN_SETS,
    /** The transaction replaces or deletes entries without reading their values. */
    BZD_STRIPED_IGNORES_VALUES,
    BZD_STRIPED_READS_VALUES, /**< The transaction also reads their values. */
    BZD_STRIPED_UNSUPPORTED,  /**< The transaction needs the write locks. */
};

/**
 * Works like bzd_txn_begin(). If it returns OK, the caller stages the changes unless `txn->published` is
 * already true, and then calls bzd_striped_end().
 */
blitzdb_status bzd_striped_begin(struct bzd_txn *txn, const blitzdb *db, const struct bzd_distinct *keys,
                                 size_t growth, enum bzd_striped_work work);

/**
 * Works like bzd_change_set(). If the transaction is striped or has `borrows_values`, the value must stay
 * valid until the transaction ends, because the commit may copy it into the existing entry.
 */
blitzdb_status bzd_striped_set(struct bzd_txn *txn, struct bzd_txn_key *key, struct bzd_slice value,
                               const blitzdb_set_options *options);

/** Commits the transaction if `status` is OK. Otherwise it aborts and returns `status`. */
blitzdb_status bzd_striped_end(struct bzd_txn *txn, blitzdb_status status, unsigned durability);

/** Returns the kind of work that a SET with these options does. */
static inline enum bzd_striped_work bzd_striped_work_of_set(const blitzdb_set_options *options) {
    if (options->condition >= BLITZDB_IF_EQUAL)
        return BZD_STRIPED_READS_VALUES;
    const bool is_plain = options->condition == BLITZDB_IF_ANY && options->ttl_ms == 0 &&
                          options->expire_at_ms == 0 && options->keep_ttl == 0;
    return is_plain ? BZD_STRIPED_PLAIN_SETS : BZD_STRIPED_IGNORES_VALUES;
}

#endif
