/**
 * @file
 * @brief Optimistic transactions: sections that can release their locks for a while, and can be rolled back.
 *
 *                pause: put the original states back, watch the keys, unlock
 *     working  ------------------------------------------------------------>  paused ---> conflict
 *              <------------------------------------------------------------
 *                add keys: lock all its shards again, validate
 *
 * A conflict can therefore arise only while none of the transaction's changes are in the store. A key is *in
 * use* while the table holds the transaction's state of it. After a pause, a key comes back into use when it
 * is added again, or at the commit. So the cost of a pause is proportional to the work since the previous
 * pause. The transaction's shards are locked for writing and have `is_muted` set, so watchers are notified of
 * a change only at the commit.
 */
#ifndef BZD_OPTIMISTIC_H
#define BZD_OPTIMISTIC_H

#include "store/read_set.h"
#include "write/section.h"

struct bzd_key_block;
struct bzd_parts_log;

/** The bytes for tracked keys that are allocated together with a transaction. */
enum { BZD_OPTIMISTIC_ROOM_BYTES = 10240 };

struct bzd_optimistic {
    struct bzd_read_set read_set;   /**< all keys that the transaction has added */
    struct bzd_tracked_key *in_use; /**< the keys that the transaction has used since the last pause */
    /** The blocks for the keys that do not fit into the first ::BZD_OPTIMISTIC_ROOM_BYTES. */
    struct bzd_key_block *blocks;
    uint8_t *room; /**< the current block of ::BZD_OPTIMISTIC_ROOM_BYTES, for the next keys */
    size_t room_used;
    /** The transaction may wait for shards from this index on without breaking the lock order. */
    uint32_t locked_end;
    bool is_working;
    bool allows_pauses; /**< see blitzdb_section_allow_pauses() */
    bool has_seen_all;
    bool has_changes;
    /** The transaction's records are valid only if no snapshot begins or ends before the commit. */
    bool needs_window;
    /**
     * The logged parts to which the transaction's first record, a JOIN, refers, or NULL. They must still be
     * valid at the commit.
     */
    const struct bzd_parts_log *joined;
    int64_t resumed_ms;  /**< when the transaction last resumed, or 0 if it has never paused */
    size_t absent_bytes; /**< the memory for tracking absent keys that were first added after a pause */
    /* The following fields validate the transaction after a pause. */
    int64_t due_ms; /**< None of the transaction's keys expires before this time. */
    uint64_t map_version, window, writes;
    uint32_t unique_indexes_made;
    struct bzd_shard_set shards; /**< the shards of all keys of the transaction */
};

/**
 * Turns a zeroed structure into a paused transaction without keys. `room` has ::BZD_OPTIMISTIC_ROOM_BYTES.
 */
void bzd_optimistic_init(struct bzd_optimistic *optimistic, uint8_t *room);
/** Implements blitzdb_section_add_keys(). */
blitzdb_status bzd_optimistic_add_keys(struct bzd_section *section, const blitzdb_key *keys, size_t count);
/** Implements blitzdb_section_pause(). */
blitzdb_status bzd_optimistic_pause(struct bzd_section *section);
/**
 * Commits the transaction by turning it into an ordinary section, which still holds the locks. After a
 * failure the transaction is paused.
 */
blitzdb_status bzd_optimistic_commit(struct bzd_section *section);
/** Rolls a paused transaction back by turning it into an ordinary section that has done nothing. */
void bzd_optimistic_discard(struct bzd_section *section);

static inline bool bzd_is_optimistic(const blitzdb *db) {
    return db->section != NULL && db->section->optimistic != NULL;
}

/** Returns true if a call through this handle may pause its transaction in order to work without locks. */
static inline bool bzd_optimistic_may_pause(const blitzdb *db) {
    return bzd_is_optimistic(db) && db->section->optimistic->allows_pauses && !db->section->whole;
}

/**
 * Finds the tracked key for a key that is about to change, and whose shard is locked. Returns NO_MEMORY, or
 * INVALID if the key has to be added to the transaction first.
 */
blitzdb_status bzd_optimistic_find(struct bzd_section *section, const struct bzd_spot *spot,
                                   struct bzd_slice key, struct bzd_tracked_key **tracked_out);
/** Works like bzd_optimistic_find(), and saves the key's entry, which is about to be replaced or removed. */
blitzdb_status bzd_optimistic_save(struct bzd_section *section, const struct bzd_spot *spot,
                                   struct bzd_slice key);

#endif
