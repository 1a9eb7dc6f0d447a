/**
 * @file
 * @brief A key that an optimistic transaction tracks. It has two states: the state in its table, and the
 *     *other* state, which is outside the store.
 *
 * While the transaction runs, the table holds its changes, and the other state is what a rollback would
 * restore. While it is paused and holds no locks, the two states are exchanged, so that other threads do not
 * see its changes. The other state is a copy of an entry, and is allocated outside the arenas, which a flush
 * resets.
 *
 * A collection that is edited in place gets no read view, because then every edit would copy pages. Instead
 * the reverse of each edit is recorded, and is applied only if the rollback state is needed. Likewise, both
 * states share a large string that is patched in place, and an undo log holds the bytes in which they differ.
 *
 * The caller of every function has locked the key's shard for writing.
 */
#ifndef BZD_TRACKED_KEY_H
#define BZD_TRACKED_KEY_H

#include "store/store.h"
#include "types/value_load.h"

struct bzd_tracked_key {
    struct bzd_tracked_key *next; /**< the next key of the transaction */
    struct bzd_tracked_key *next_in_use;
    struct bzd_spot spot;
    struct bzd_slice key;
    bool is_in_use;   /**< The table holds the transaction's state. */
    bool was_present; /**< The key existed without the transaction's changes. This is valid only after the
                         transaction's first pause. */
    bool has_watch;   /**< The key has a watch of its own; see read_set.h. */
    bool has_other;
    uint8_t *other; /**< an entry that owns its collection, or NULL if the key is absent in that state */
    struct bzd_buffer edits; /**< Reverse edits, each followed by its offset. They apply to `other` if it
                                exists, and otherwise to the entry in the table. */
    uint8_t *edits_room;     /**< the memory for the first reverse edits, or NULL */
    uint64_t version;        /**< the version that the reverse edits restore */
    struct bzd_undo *undo;   /**< the undo log for the blob of `other` */
    /** The cost of `undo` so far. Once it exceeds the size of the blob, copying the blob is cheaper. */
    size_t undo_cost;
    uint8_t *leaving; /**< during an exchange, the copy of the entry in the table */
    bzd_ref coming;   /**< during an exchange, the block that will replace that entry */
    bzd_ref staying;  /**< during an exchange, the entry in the table if it is overwritten instead */
    uint64_t expired_keys, expired_fields; /**< expired data that the transaction's writes have replaced */
};

enum { BZD_TRACKED_EDITS_ROOM = 192 };

/**
 * Initializes a tracked key. The structure must be followed by room for the bytes of the key. `edits_room` is
 * NULL, or has ::BZD_TRACKED_EDITS_ROOM bytes, so that a few short edits need no allocation.
 */
void bzd_tracked_key_init(struct bzd_tracked_key *tracked, const blitzdb_env *env,
                          const struct bzd_spot *spot, struct bzd_slice key, uint8_t *edits_room);
void bzd_tracked_key_deinit(struct bzd_tracked_key *tracked);

static inline bool bzd_tracked_key_is_changed(const struct bzd_tracked_key *tracked) {
    return tracked->has_other || tracked->edits.size > 0;
}

/** Returns the key's entry in the table, even if it has expired, or NULL if there is none. */
const uint8_t *bzd_tracked_key_entry(const struct bzd_tracked_key *tracked);
/** Saves the rollback state before the entry in the table is replaced or removed. It may return NO_MEMORY. */
blitzdb_status bzd_tracked_key_save(struct bzd_tracked_key *tracked);
/**
 * Applies the reverse edits and the undo log, so that `other` holds the whole other state. If
 * `is_for_exchange` is set, the undo log may be left for the exchange to apply. It may return NO_MEMORY.
 */
blitzdb_status bzd_tracked_key_build_other(struct bzd_tracked_key *tracked, bool is_for_exchange);
/**
 * Records the reverse of an edit of one element that the caller is about to make. If the type finds its
 * elements by name (unlike a list), the reverse edit is harmless even if the caller then does not make the
 * edit. It may return NO_MEMORY.
 */
blitzdb_status bzd_tracked_key_prepare_edit(struct bzd_tracked_key *tracked, const struct bzd_value *value,
                                            const struct bzd_edit *edit, const struct bzd_found *found);
/**
 * Returns true if the key has so many reverse edits that copying each page once costs less than recording
 * more of them and applying them at a pause. Up to `bytes_min` bytes of edits are always accepted.
 */
bool bzd_tracked_key_prefers_copy(const struct bzd_tracked_key *tracked, const struct bzd_value *value,
                                  size_t bytes_min);
/**
 * Makes an atomic edit of the collection in the table, as its type's `apply` does, and records its reverse.
 */
blitzdb_status bzd_tracked_key_edit(struct bzd_tracked_key *tracked, struct bzd_value *value,
                                    const struct bzd_edit *edit, struct bzd_found *found);
/** Adds elements to one end of the list in the table, as bzd_value_load() does, and records the reverse
 * edits. */
blitzdb_status bzd_tracked_key_push(struct bzd_tracked_key *tracked, struct bzd_value *list,
                                    struct bzd_load *load);
/** Reserves room for the reverse edit of one element of this size. It may return NO_MEMORY. */
static inline blitzdb_status bzd_tracked_key_reserve(struct bzd_tracked_key *tracked, size_t size) {
    return bzd_buffer_reserve_beyond(&tracked->edits, tracked->edits_room,
                                     BZD_EDIT_NUMBERS_MAX + size + sizeof size);
}

enum { BZD_TRACKED_BATCH_KEYS = 32 };

/**
 * Begins to load the entries of up to ::BZD_TRACKED_BATCH_KEYS keys from `first` up to `end`, following
 * `next_in_use`, so that their cache misses overlap. Returns the key after this batch.
 */
struct bzd_tracked_key *bzd_tracked_key_prefetch(struct bzd_tracked_key *first,
                                                 const struct bzd_tracked_key *end, bool only_changed);
/**
 * Exchanges the two states of the keys from `first` up to `end`, following `next_in_use`. If it returns
 * NO_MEMORY, no key was exchanged.
 */
blitzdb_status bzd_tracked_key_exchange(struct bzd_tracked_key *first, const struct bzd_tracked_key *end);

#endif
