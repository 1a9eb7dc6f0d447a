/**
 * @file
 * @brief A frozen view of an index: its trees as of one moment, and entries that neither change nor go.
 *
 * No lock is held while it is open, and its thread may use the database. It stays at its address.
 */
#ifndef BZD_VIEW_H
#define BZD_VIEW_H

#include "index/field.h"
#include "index/pairs.h"
#include "store/hooks.h"

struct bzd_indexes;

struct bzd_view {
    const blitzdb_index *declared;
    const struct bzd_field *fields;
    struct bzd_heap *heap;
    int64_t now_ms;                  /**< 0 if nothing has a deadline */
    bool has_expired;                /**< false: no key and no field has by then, so every pair counts */
    const struct bzd_pairs *keys[2]; /**< every key is once in one of them */
    struct bzd_pairs *trees[BZD_INDEX_TREES_MAX]; /**< by field: a pair for each code that an entry has */
    uint64_t mixed[BZD_INDEX_TREES_MAX];          /**< as the index had them */
    /* of the indexes */
    struct bzd_index *index;
    struct bzd_view *older, *newer;
    struct bzd_retired *retired, *last_retired; /**< entries that it or older ones may read */
    struct bzd_detached_list tables; /**< of flushed keyspaces, whose entries it or older ones may read */
    uint64_t left_bytes; /**< of those tables, and of blocks that the successors of entries have given up */
};

/** Opens one through a handle that was entered; allocates nothing if the index is built. BUSY: it is not, and
 * a piece of that was done: call again. NOT_FOUND. NO_MEMORY. INVALID: a section that is not whole. */
blitzdb_status bzd_view_open(struct bzd_view *view, const blitzdb *db, const char *name);
void bzd_view_close(struct bzd_view *view);

/** Whether all keys that have a code in a sorted field of the kind WORD have it by the same word. */
static inline bool bzd_view_has_one_word(const struct bzd_view *view, const struct bzd_field *field,
                                         uint64_t code) {
    return bzd_code_is_whole_word(code) || (view->mixed[field - view->fields] & bzd_code_bit(code)) == 0;
}

/** Whether the key of an entry is there at the view's moment. */
bool bzd_view_is_live(const struct bzd_view *view, const uint8_t *entry);

/** Returns true if an open view has an entry that is still in its table. The caller holds the lock. */
bool bzd_view_may_read(const struct bzd_indexes *all, const uint8_t *entry);

/** Whether an entry that leaves its table is to be retired. If not, the memory limit stops counting the
 * blocks that it leaves to entries retired before. Under the lock, with a view open. */
bool bzd_view_keeps(struct bzd_indexes *all, const struct bzd_shard *shard, bzd_ref ref, bzd_ref new_ref);

/** The `retire` of the indexes' guard. */
void bzd_view_retire(struct bzd_guard *guard, struct bzd_shard *shard, bzd_ref ref, bzd_ref new_ref);
/** The `retire_tables` of the indexes' guard. */
void bzd_view_retire_tables(struct bzd_guard *guard, struct bzd_detached_list *tables, uint64_t entry_bytes);

#endif
