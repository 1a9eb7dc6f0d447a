/**
 * @file
 * @brief The read set of an optimistic transaction: all keys that it has read or written (tracked_key.h).
 *
 * The read set detects conflicts. When the transaction pauses, it adds a bulk watch to each shard of its
 * keys, and a writer in such a shard looks up the hash of its own key in the read set. That makes a pause
 * cheap, but each bulk watch costs every writer a lookup. So if a shard has ::BZD_BULK_WATCHES_MAX of them,
 * the transaction adds a watch for each key instead (watch.h). A collision of hashes can cause a needless
 * conflict, but no change is ever missed.
 *
 * The transaction changes the read set only while it has locked all those shards, so the lock of any one of
 * them is enough to read it.
 */
#ifndef BZD_READ_SET_H
#define BZD_READ_SET_H

#include "store/tracked_key.h"

struct bzd_read_set_link;

/**
 * A hash table with linear probing, which is at most half full. A search for an absent key reads only the
 * tags, which stay in the processor's cache even if the keys do not.
 */
struct bzd_read_set {
    struct bzd_tracked_key *keys; /**< all keys, newest first */
    struct bzd_tracked_key **slots;
    uint8_t *tags; /**< For each slot, this has 0 if it is empty, and otherwise some bits of the hash. */
    size_t slot_count, count;
    struct bzd_read_set_link *links; /**< one for each shard of the store, or NULL before the first pause */
    _Atomic bool has_conflict;
};

enum {
    BZD_BULK_WATCHES_MAX = 2,
    BZD_READ_SET_SLOTS_MIN = 64,
    BZD_READ_SET_SLOT_BYTES = sizeof(struct bzd_tracked_key *) + 1,
    BZD_READ_SET_GROWTH_FACTOR = 4, /**< Growing visits every key, so the slots grow in large steps. */
    /** The memory of the slots for each key, just after it has grown. */
    BZD_READ_SET_BYTES_PER_KEY = 2 * BZD_READ_SET_GROWTH_FACTOR * BZD_READ_SET_SLOT_BYTES,
    BZD_READ_SET_ROOM = BZD_READ_SET_SLOTS_MIN * BZD_READ_SET_SLOT_BYTES,
};

/** Initializes a zeroed read set. Its first slots are in `room`, which has ::BZD_READ_SET_ROOM bytes. */
void bzd_read_set_init(struct bzd_read_set *set, void *room);
/** Removes the watches from their shards, which are locked, and frees the slots. The keys stay valid. */
void bzd_read_set_deinit(struct bzd_read_set *set, const struct bzd_store *store);

/** Returns the tracked key for a key, or NULL. */
struct bzd_tracked_key *bzd_read_set_find(const struct bzd_read_set *set, const struct bzd_spot *spot,
                                          struct bzd_slice key);
/** Adds a key that the read set does not have. Returns false if there is no memory. */
bool bzd_read_set_add(struct bzd_read_set *set, const blitzdb_env *env, struct bzd_tracked_key *tracked);

/** Allocates the memory for bzd_read_set_watch(). Returns false if that fails. */
bool bzd_read_set_reserve_links(struct bzd_read_set *set, const struct bzd_store *store);
/** Makes a later write to a key of the read set a conflict, and also its removal if it `was_present`. */
void bzd_read_set_watch(struct bzd_read_set *set, struct bzd_tracked_key *tracked);

#endif
