/**
 * @file
 * @brief The hash table of the keys that an optimistic transaction tracks (tracked_key.h).
 *
 * The table also detects conflicts. When the transaction pauses, it adds a bulk watch to each shard of its
 * keys, and a writer in such a shard looks up the hash of its own key there. The keys therefore do not need
 * individual watches (watch.h), but a write costs one lookup for each transaction that has paused with keys
 * in its shard. A collision of hashes can cause a needless conflict, but no change is ever missed.
 *
 * The transaction changes the table only while it has locked all those shards, so the lock of any one of them
 * is enough to read it.
 */
#ifndef BZD_TRACKED_TABLE_H
#define BZD_TRACKED_TABLE_H

#include "store/tracked_key.h"

struct bzd_tracked_link;

/**
 * The table uses linear probing, and is at most half full. A search for an absent key reads only the tags,
 * which stay in the processor's cache even if the keys do not.
 */
struct bzd_tracked_table {
    struct bzd_tracked_key *keys; /**< all keys, newest first */
    struct bzd_tracked_key **slots;
    uint8_t *tags; /**< For each slot, this has 0 if it is empty, and otherwise some bits of the hash. */
    size_t slot_count, count;
    struct bzd_tracked_link *links; /**< one for each shard of the store, or NULL before the first pause */
    _Atomic bool has_conflict;
};

enum {
    BZD_TRACKED_SLOTS_MIN = 64,
    BZD_TRACKED_SLOT_BYTES = sizeof(struct bzd_tracked_key *) + 1,
    BZD_TRACKED_GROWTH_FACTOR = 4, /**< Growing visits every key, so the table grows in large steps. */
    /** The memory of the table for each key, just after it has grown. */
    BZD_TRACKED_TABLE_BYTES_PER_KEY = 2 * BZD_TRACKED_GROWTH_FACTOR * BZD_TRACKED_SLOT_BYTES,
    BZD_TRACKED_TABLE_ROOM = BZD_TRACKED_SLOTS_MIN * BZD_TRACKED_SLOT_BYTES,
};

/** Initializes a zeroed table. Its first slots are in `room`, which has ::BZD_TRACKED_TABLE_ROOM bytes. */
void bzd_tracked_table_init(struct bzd_tracked_table *table, void *room);
/** Removes the table's watches from their shards, which are locked, and frees its slots. The keys stay valid.
 */
void bzd_tracked_table_deinit(struct bzd_tracked_table *table, const struct bzd_store *store);

/** Returns the tracked key for a key, or NULL. */
struct bzd_tracked_key *bzd_tracked_table_find(const struct bzd_tracked_table *table,
                                               const struct bzd_spot *spot, struct bzd_slice key);
/** Adds a key that the table does not have. Returns false if there is no memory. */
bool bzd_tracked_table_add(struct bzd_tracked_table *table, const blitzdb_env *env,
                           struct bzd_tracked_key *tracked);

/** Allocates the memory for bzd_tracked_table_watch(). Returns false if that fails. */
bool bzd_tracked_table_reserve_links(struct bzd_tracked_table *table, const struct bzd_store *store);
/** Makes a later write to one of the table's keys a conflict, and also its removal if it `was_present`. */
void bzd_tracked_table_watch(struct bzd_tracked_table *table, const struct bzd_tracked_key *tracked);

#endif
