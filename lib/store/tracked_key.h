/**
 * @file
 * @brief A kept key has two states: the one in its table, and another one that is kept beside the store.
 *
 * While a tentative section works, the other state is the way back; while it pauses, the two have changed
 * places. The other state is a copy of an entry, outside of the arenas, which a flush resets. A collection
 * that is edited in place is not frozen for that, which would have every edit copy pages: its edits are
 * noted in reverse, and made only if the way back is taken. Likewise both states share a large string that is
 * patched in place, and an undo log holds the bytes in which they differ.
 *
 * The shard of the key is locked for writing in all calls.
 */
#ifndef BZD_TRACKED_KEY_H
#define BZD_TRACKED_KEY_H

#include "store/store.h"

struct bzd_tracked_key {
    struct bzd_watch name;        /**< by which its section finds it */
    struct bzd_watch watch;       /**< in its shard, from the first pause on */
    struct bzd_tracked_key *next; /**< of its section */
    struct bzd_tracked_key *next_in_use;
    bool is_in_use; /**< the table has the section's state */
    struct bzd_spot spot;
    bool has_other;
    uint8_t *other; /**< an entry, which owns its collection; NULL: the key is absent */
    struct bzd_buffer
        edits;        /**< each followed by its offset: they lead back from `other`, or else from the table */
    uint64_t version; /**< that they lead to */
    struct bzd_undo *undo; /**< leads back from the blob of `other` */
    size_t undo_cost;      /**< spent on `undo` so far; above the size of the blob, one copy is cheaper */
    uint8_t *leaving;      /**< during an exchange: the copy of the entry in the table */
    bzd_ref coming;        /**< and the block for its place */
    uint64_t expired_keys, expired_fields; /**< that the section's writes have replaced */
    struct bzd_slice key;
};

/** NULL: no memory. */
struct bzd_tracked_key *bzd_tracked_key_create(const blitzdb_env *env, const struct bzd_spot *spot,
                                               struct bzd_slice key);
void bzd_tracked_key_destroy(struct bzd_tracked_key *tracked);

static inline bool bzd_tracked_key_is_changed(const struct bzd_tracked_key *tracked) {
    return tracked->has_other || tracked->edits.size > 0;
}

/** The entry in the table, expired or not; NULL: none. */
const uint8_t *bzd_tracked_key_entry(const struct bzd_tracked_key *tracked);
/** Keeps the way back, before the entry in the table is replaced or removed. NO_MEMORY. */
blitzdb_status bzd_tracked_key_save(struct bzd_tracked_key *tracked);
/** Makes an edit of one element to the collection in the table, as its type's `apply`, and keeps the way
 * back. */
blitzdb_status bzd_tracked_key_edit(struct bzd_tracked_key *tracked, struct bzd_value *value,
                                    const struct bzd_edit *edit, struct bzd_found *found);
/** Makes sure that the way back of one element of this size can be kept. NO_MEMORY. */
static inline blitzdb_status bzd_tracked_key_reserve(struct bzd_tracked_key *tracked, size_t size) {
    return bzd_buffer_reserve(&tracked->edits, BZD_EDIT_NUMBERS_MAX + size + sizeof size);
}

/** Exchanges the two states of all keys from `first` up to `end` along `next_in_use`. NO_MEMORY: of none. */
blitzdb_status bzd_tracked_key_exchange(struct bzd_tracked_key *first, const struct bzd_tracked_key *end);

#endif
