/**
 * @file
 * @brief What a tentative section has beside an ordinary one: its keys with their ways back, and pauses.
 *
 *                pause: keys in use change places, all are watched, unlock
 *     working  ------------------------------------------------------------>  paused ---> lost
 *              <------------------------------------------------------------
 *                reach: lock all shards it ever had; nothing has changed
 *
 * So it can lose only while the store has nothing of it. After a pause a key comes back into use when it is
 * reached for, and the rest at the end: a pause costs what was done since the one before. Its shards are
 * locked for writing and muted: who watches a key hears of a change when it is final.
 */
#ifndef BZD_OPTIMISTIC_H
#define BZD_OPTIMISTIC_H

#include "store/tracked_key.h"
#include "write/section.h"

struct bzd_optimistic {
    struct bzd_tracked_key *keys;   /**< all that it has reached for */
    struct bzd_tracked_key *in_use; /**< since the last pause */
    struct bzd_watchers *names;     /**< of all, by hash */
    struct bzd_shard_set shards;    /**< of all */
    uint32_t locked_end;            /**< the shards from this one on can be waited for */
    bool is_working;
    bool has_seen_all;
    bool has_changes;
    bool needs_window;   /**< its records are right only while no snapshot begins or ends */
    int64_t resumed_ms;  /**< 0: it has never paused */
    size_t absent_bytes; /**< of the keys that were new to it after a pause, and absent */
    /* what has to be true after a pause */
    _Atomic bool has_conflict; /**< the alarm of its watches */
    int64_t due_ms;            /**< none of its keys expires before */
    uint64_t map_version, window, writes;
    uint32_t unique_indexes_made;
};

/** See blitzdb_section_add_keys(). A zeroed structure with `due_ms` set is paused, and has no keys. */
blitzdb_status bzd_optimistic_add_keys(struct bzd_section *section, const blitzdb_key *keys, size_t count);
/** See blitzdb_section_pause(). */
blitzdb_status bzd_optimistic_pause(struct bzd_section *section);
/** Makes it an ordinary section that holds its locks. After a failure it is paused. */
blitzdb_status bzd_optimistic_commit(struct bzd_section *section);
/** Makes a paused one an ordinary section that has done nothing. */
void bzd_optimistic_discard(struct bzd_section *section);

static inline bool bzd_is_optimistic(const blitzdb *db) {
    return db->section != NULL && db->section->optimistic != NULL;
}

/** Finds a key in a locked shard that is about to change. NO_MEMORY; INVALID: it has to be reached for. */
blitzdb_status bzd_optimistic_find(struct bzd_section *section, const struct bzd_spot *spot,
                                   struct bzd_slice key, struct bzd_tracked_key **tracked_out);
/** The same, and keeps its entry, which is about to be replaced or removed. */
blitzdb_status bzd_optimistic_save(struct bzd_section *section, const struct bzd_spot *spot,
                                   struct bzd_slice key);

#endif
