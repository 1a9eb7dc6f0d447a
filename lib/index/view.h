/**
 * @file
 * @brief A read view of an index: a copy-on-write snapshot of its trees, whose entries are neither changed
 * nor freed.
 *
 * An open view holds no lock, and its thread may use the database. The structure must not be moved while it
 * is open.
 */
#ifndef BZD_VIEW_H
#define BZD_VIEW_H

#include "index/field.h"
#include "index/pairs.h"
#include "index/text_index.h"
#include "store/hooks.h"

struct bzd_indexes;

/** A view's Bloom filter has 2^BZD_VIEW_FILTER_LOG2 bits, and holds at most BZD_VIEW_FILTERED_MAX entries. */
enum { BZD_VIEW_FILTER_LOG2 = 13, BZD_VIEW_FILTERED_MAX = 4096 };

struct bzd_view {
    const blitzdb_index *declared;
    const struct bzd_field *fields;
    struct bzd_heap *heap;
    int64_t now_ms; /**< the time of the view; 0 if nothing can expire */
    /**
     * The number of *due* keys, which have expired or may have an expired field. They are the first pairs of
     * `deadlines`.
     */
    uint64_t due_count;
    struct bzd_pairs *deadlines;     /**< NULL if no key is due */
    const struct bzd_pairs *keys[2]; /**< two trees that together contain every key exactly once */
    struct bzd_pairs *trees[BZD_INDEX_TREES_MAX]; /**< for each field, a pair for each code of each entry */
    uint64_t mixed[BZD_INDEX_TREES_MAX];          /**< a copy of bzd_index::mixed */
    uint64_t list_fields;                         /**< a copy of bzd_index::list_fields */
    struct bzd_text_state text;
    struct bzd_ivf_cells *cells[BLITZDB_INDEX_FIELDS_MAX]; /**< for each approximate vector field, or NULL */
    /* These members belong to the index module. */
    struct bzd_index *index;
    struct bzd_view *older, *newer;
    struct bzd_retired *retired, *last_retired; /**< entries that this view or older views may read */
    /** tables of flushed keyspaces, whose entries this view or older views may read */
    struct bzd_detached_list tables;
    /** the size of those tables, and of blocks that newer versions of retired entries no longer share */
    uint64_t left_bytes;
    /** A Bloom filter of the due entries. An entry that is not in it need not be checked for expiry. */
    uint8_t due_filter[(1 << BZD_VIEW_FILTER_LOG2) / 8];
};

/** Keys that are looked up at the moment at which a view is opened. */
struct bzd_listed_keys {
    const blitzdb_bytes *keys;
    size_t count;
    struct bzd_pair *found; /**< receives the entries that the view contains, and has room for `count` */
    unsigned found_count;
};

/**
 * Opens a view through a handle that has passed bzd_enter(). It allocates nothing if the index is built.
 * Otherwise it does one step of the build and returns BUSY, and the caller tries again. It can also return
 * NOT_FOUND, NO_MEMORY, or INVALID for a section that has not locked all keys. `listed` may be NULL.
 */
blitzdb_status bzd_view_open(struct bzd_view *view, const blitzdb *db, const char *name,
                             struct bzd_listed_keys *listed);
void bzd_view_close(struct bzd_view *view);

/** Returns true if only one word has this code in a sorted WORD field. */
static inline bool bzd_view_has_one_word(const struct bzd_view *view, const struct bzd_field *field,
                                         uint64_t code) {
    return bzd_code_is_whole_word(code) || (view->mixed[field - view->fields] & bzd_code_bit(code)) == 0;
}

/**
 * Returns false if the key of an entry has expired at the time of the view. If `field` is not NULL, the entry
 * must store that field, and the result is also false if the field has expired.
 */
bool bzd_view_is_live(const struct bzd_view *view, const uint8_t *entry, const struct bzd_field *field);
/** Works like bzd_view_is_live() for a document of the inverted index. */
bool bzd_view_has_document(const struct bzd_view *view, uint32_t document, const struct bzd_field *field);

/**
 * Returns true if an open view contains `entry`, which is still in its table. The caller holds the index
 * lock.
 */
bool bzd_view_may_read(const struct bzd_indexes *all, const uint8_t *entry);

/**
 * Returns true if an entry that is removed from its table must be *retired*, that is, kept alive for an open
 * view. Otherwise the entry can be freed. Any blocks that it has shared with retired entries alone then stop
 * counting against the memory limit. The caller holds the index lock, and a view is open.
 */
bool bzd_view_keeps(struct bzd_indexes *all, const struct bzd_shard *shard, bzd_ref ref, bzd_ref new_ref);

/** Implements the guard's `retire` hook. */
void bzd_view_retire(struct bzd_guard *guard, struct bzd_shard *shard, bzd_ref ref, bzd_ref new_ref);
/** Implements the guard's `retire_tables` hook. */
void bzd_view_retire_tables(struct bzd_guard *guard, struct bzd_detached_list *tables, uint64_t entry_bytes);

#endif
