/**
 * @file
 * @brief An index: trees of pairs that follow the entries which it covers. It copies no key and no value.
 *
 * Each sorted field has a tree. If it is the only one and has at most one code a key, it also lists the
 * keys, as the *lister*; all other keys are in the tree of the *rest*. That of the *deadlines* has what can
 * expire.
 *
 * A long word that is added is compared with one that has its code. So a code stands for one word unless it
 * is noted as *mixed*, and queries need not look at each entry.
 *
 * Adding what is there and removing what is not do nothing, so writers need not know how far an index is
 * built. Following cannot fail: an index that is refused memory empties itself, and is built again.
 *
 * All indexes of a database have one lock. While it is held, no entry in a tree changes or goes.
 */
#ifndef BZD_INDEX_H
#define BZD_INDEX_H

#include "index/declaration.h"
#include "index/field.h"
#include "index/pairs.h"
#include "store/observer.h"
#include "write/core.h"

enum bzd_index_state {
    BZD_INDEX_HIDDEN, /**< its creator builds it, and declares it if that succeeds */
    BZD_INDEX_DECLARED,
    BZD_INDEX_DROPPED, /**< empty; it guards its entries for the views that are left */
};

struct bzd_index {
    /* constant */
    struct bzd_indexes *all;
    struct bzd_declaration *declaration;
    unsigned field_count; /**< and the number of the tree of the rest; that of the deadlines is next */
    unsigned lister;      /**< `field_count`: there is none */
    uint64_t unique;      /**< a bit for each such field */
    /* changes under the lock and those of all shards */
    struct bzd_index *next;
    enum bzd_index_state state;
    /* guarded by the lock */
    uint32_t users; /**< who come back to it without holding a lock meanwhile */
    uint32_t views; /**< of these */
    uint32_t built_shards;
    uint64_t cursor;                     /**< in the next shard */
    uint64_t changes;                    /**< of pairs: a measure of work */
    bool has_failed;                     /**< was refused memory since a builder last looked */
    uint64_t mixed[BZD_INDEX_TREES_MAX]; /**< by bzd_code_bit(); only emptying the trees clears them */
    struct bzd_pair_memory memory;
    struct bzd_buffer *unsorted; /**< during open: for each tree, the pairs that it is to get */
    struct bzd_pairs **trees;
    struct bzd_field fields[];
};

/** Changes of pairs wait for each other, so that their cache misses overlap. */
struct bzd_pair_change {
    struct bzd_index *index;
    struct bzd_pair_way way;
    const uint8_t *source; /**< where the bytes of the pair's entry are now; NULL: the pair is to go */
    unsigned tree;
};

/** An entry that has left its table, and that views may read. */
struct bzd_retired {
    struct bzd_retired *next;
    struct bzd_shard *shard;
    bzd_ref ref;
    uint64_t bytes;
    _Atomic bool is_lent; /**< it is a spare one, and in use */
};

enum { BZD_PAIR_CHANGES_MAX = 8, BZD_RETIRED_SPARES = 256 };

/** All indexes of a database; made with the first one, and kept until it is closed. */
struct bzd_indexes {
    struct bzd_guard guard;
    struct bzd_core *core;
    struct bzd_index *first; /**< as `next` */
    _Atomic bool has_work;   /**< one may have to be built or freed; changes under the lock */
    /** Held from the check of unique fields until the change is logged and published. Before `lock`. */
    struct bzd_mutex unique_mutex;
    struct bzd_observer_lock lock;
    struct bzd_view *newest_view;
    unsigned waiting_count;
    struct bzd_pair_change waiting[BZD_PAIR_CHANGES_MAX];
    struct bzd_retired spares[BZD_RETIRED_SPARES]; /**< for when the system refuses memory */
};

/** NULL: there never was one. */
static inline struct bzd_indexes *bzd_indexes_of(const struct bzd_core *core) {
    return (struct bzd_indexes *)atomic_load(&core->indexes);
}

/* The lock, for what is no change of the data. */
void bzd_index_lock(struct bzd_indexes *all);
void bzd_index_unlock(struct bzd_indexes *all);
/** Takes it for a handle; outside of sections, at a moment when no change is half done. */
void bzd_index_lock_for(struct bzd_indexes *all, const blitzdb *db);

/** The first declared one from `index` on in the keyspace of a handle, with this name unless that is NULL. */
struct bzd_index *bzd_index_find(struct bzd_index *index, const blitzdb *db, const char *name);

/** As the `covers` of a guard. No lock. */
bool bzd_index_covers_key(const struct bzd_index *index, unsigned keyspace, struct bzd_slice key,
                          unsigned type);
/** Returns an entry if it is covered, else NULL, which is allowed. No lock. */
const uint8_t *bzd_index_covered(const struct bzd_index *index, const uint8_t *entry);
/** A time before which neither a covered entry nor a field of it expires, or ::BZD_NEVER. No lock. */
int64_t bzd_index_due_ms(const struct bzd_index *index, const uint8_t *entry);
/** Whether its key is there at a moment. No lock. */
bool bzd_index_is_live(const struct bzd_index *index, const uint8_t *entry, int64_t now_ms);

static inline bool bzd_index_is_built(const struct bzd_index *index) {
    return index->built_shards == index->all->core->store.shard_count;
}

/** Follows a key from one covered entry to another, whose bytes will stand at `address`; either may be NULL.
 * The next function follows before trees are read or the lock is let go. */
void bzd_index_follow(struct bzd_index *index, const uint8_t *before, const uint8_t *after,
                      const uint8_t *address);
/** Makes the changes that wait. */
void bzd_index_catch_up(struct bzd_indexes *all);
/** Adds a pair to one of its trees at once. */
void bzd_index_add(struct bzd_index *index, unsigned tree, struct bzd_pair pair);
/** Empties the trees. If that leaves it built, bzd_core_free_detached() may have work afterwards. */
void bzd_index_clear(struct bzd_index *index, bool is_built);

#endif
