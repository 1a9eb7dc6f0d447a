/**
 * @file
 * @brief A secondary index: trees of (code, entry) pairs for the entries that it covers. It copies no key and
 * no value.
 *
 * Each sorted field has a tree. If there is only one such field, and it has at most one code for each key,
 * its tree also serves as the list of keys; it is then the *key list field*. All other keys are in the *rest*
 * tree. The *deadline* tree holds the entries that can expire. Texts have no trees of pairs, but share an
 * inverted index (text_index.h).
 *
 * When a long word is added, it is compared with another word that has the same code. If the two differ, the
 * code is marked as *mixed*. Any other code identifies a single word, so queries need not read each entry.
 *
 * An index *covers* the entries of its type under its prefixes. A *partial* index lists only some of them.
 *
 * Adding an existing pair and removing a missing pair do nothing, so writers need not know how far the build
 * has come. An update cannot fail: an index that cannot allocate memory empties itself, and is rebuilt.
 *
 * All indexes of a database share one lock, the *index lock*. While it is held exclusively, no entry in a
 * tree is changed or freed. Most writes only share the lock, and so run in parallel (parallel_write.h).
 */
#ifndef BZD_INDEX_H
#define BZD_INDEX_H

#include "index/declaration.h"
#include "index/field.h"
#include "index/filter.h"
#include "index/pairs.h"
#include "index/text_index.h"
#include "store/observer.h"
#include "write/core.h"

enum bzd_index_state {
    BZD_INDEX_HIDDEN, /**< the index's creator is building it, and declares it if the build succeeds */
    BZD_INDEX_DECLARED,
    BZD_INDEX_DROPPED, /**< the index is empty, but still protects its entries for the remaining views */
};

struct bzd_index {
    /* These members are constant. */
    struct bzd_indexes *all;
    struct bzd_declaration *declaration;
    struct bzd_index_filter *filter; /**< NULL if the declaration has none */
    unsigned field_count;    /**< also the number of the rest tree; the deadline tree is the next one */
    unsigned key_list_field; /**< the key list field, or `field_count` if there is none */
    bool is_partial;         /**< a filter or SKIP_EXISTING may leave out entries that the index covers */
    /** True if the index is not partial, and has no unique, text or approximate vector field. */
    bool has_only_pairs;
    uint64_t unique; /**< one bit for each unique field */
    /* Changing these members needs the index lock and all shard locks. */
    struct bzd_index *next;
    enum bzd_index_state state;
    /* The index lock guards these members. */
    uint32_t users; /**< the callers that keep a pointer to the index while they hold no lock */
    uint32_t views; /**< how many of the users are views */
    uint32_t built_shards;
    uint64_t cursor; /**< the position of the build in the next shard */
    /** the number of pairs changed under the exclusive lock; it limits the size of a build step */
    uint64_t changes;
    bool has_failed;      /**< an allocation has failed since a builder last checked */
    uint64_t list_fields; /**< a bit for each field whose entry in `list_counts` is not 0 */
    struct bzd_pair_memory memory;
    struct bzd_pairs **trees;
    struct bzd_text_index text;
    struct bzd_buffer existing;  /**< while the database opens, pointers to the entries that it covers */
    struct bzd_buffer *unsorted; /**< while the database opens, the pairs that each tree will get */
    /**
     * For each tree, a mask of the *mixed* codes, which different words may share. bzd_code_bit() maps a code
     * to its bit. The bits are cleared only when the trees are emptied.
     */
    uint64_t mixed[BZD_INDEX_TREES_MAX];
    uint64_t failures[BLITZDB_INDEX_FIELDS_MAX];    /**< see blitzdb_index_info::failures */
    struct bzd_ivf *ivfs[BLITZDB_INDEX_FIELDS_MAX]; /**< for each approximate vector field; see vectors.h */
    /**
     * For each sorted field, an upper bound on the number of keys that have a *list*. A list is several JSON
     * values, or a WORD value that is not exactly one word. A count that reaches UINT8_MAX stays there, so
     * that a field with many lists can be written in parallel. A parallel write reads the count without the
     * lock.
     */
    _Atomic uint8_t list_counts[BLITZDB_INDEX_FIELDS_MAX];
    struct bzd_field fields[];
};

/** A pending change of a pair. Changes are collected and applied together, so that their cache misses
 * overlap. */
struct bzd_pair_change {
    struct bzd_index *index;
    struct bzd_pair_path path;
    /** the current address of the entry's bytes if the pair is added, or NULL if it is removed */
    const uint8_t *source;
    unsigned tree;
};

/** An entry that was removed from its table, but that views may still read. */
struct bzd_retired {
    struct bzd_retired *next;
    struct bzd_shard *shard;
    bzd_ref ref;
    uint64_t bytes;
    _Atomic bool is_lent; /**< this is one of the spare records, and it is in use */
};

enum { BZD_PAIR_CHANGES_MAX = 16, BZD_RETIRED_SPARES = 256, BZD_ENTRY_LATCH_BITS = 6 };

struct bzd_pair_changes {
    unsigned count;
    bool is_incomplete; /**< bzd_index_plan_update() could not list all changes. */
    struct bzd_pair_change at[BZD_PAIR_CHANGES_MAX];
};

/**
 * Returns true if a change adds a word that is too long to be identified by its code, and that code is not
 * mixed yet. Such a word has to be compared with any other word that has the same code.
 */
bool bzd_pair_change_may_mix_code(const struct bzd_pair_change *change);
/** Returns true if the word that a change adds equals the word that has the same code in `entry`. */
bool bzd_pair_change_has_word_of(const struct bzd_pair_change *change, const uint8_t *entry);

/** All indexes of a database. The structure is created with the first index, and lives until the database is
 * closed. */
struct bzd_indexes {
    struct bzd_guard guard;
    struct bzd_core *core;
    struct bzd_index *first;     /**< protected like bzd_index::next */
    struct bzd_buffer by_prefix; /**< the array of prefix_table.h */
    /** True if an index may have to be built, compacted or freed. It is changed under the index lock. */
    _Atomic bool has_work;
    /**
     * A writer holds this mutex from the check of the unique fields until its change is logged and published.
     * The mutex is taken before `lock`.
     */
    struct bzd_mutex unique_mutex;
    char apart[64]; /**< keeps the members that every write reads out of the cache line of the lock */
    struct bzd_observer_lock lock;
    struct bzd_view *newest_view;
    struct bzd_pair_changes pending;
    struct {
        _Atomic bool is_latched;
        char rest_of_cache_line[63];
    } entry_latches[1 << BZD_ENTRY_LATCH_BITS];    /**< see parallel_write.h */
    struct bzd_retired spares[BZD_RETIRED_SPARES]; /**< used when an allocation fails */
};

/** Returns the indexes of a database, or NULL if it never had any. */
static inline __attribute__((always_inline)) struct bzd_indexes *bzd_indexes_of(const struct bzd_core *core) {
    return (struct bzd_indexes *)atomic_load(&core->indexes);
}

/* Takes the index lock, for work that does not change the data. */
void bzd_index_lock(struct bzd_indexes *all);
void bzd_index_unlock(struct bzd_indexes *all);
/**
 * Takes the index lock on behalf of a handle. If the handle is not in a section, this also waits until no
 * write is only partly reflected in the indexes.
 */
void bzd_index_lock_for(struct bzd_indexes *all, const blitzdb *db);

/** Returns the first declared index, from `index` on, in the handle's keyspace. If `name` is not NULL, the
 * index must have that name. */
struct bzd_index *bzd_index_find(struct bzd_index *index, const blitzdb *db, const char *name);

/** Implements the guard's `covers` hook for one index. It needs no lock. */
bool bzd_index_covers_key(const struct bzd_index *index, unsigned keyspace, struct bzd_slice key,
                          unsigned type);
/** Returns `entry` if the index covers it, and otherwise NULL. `entry` may be NULL. It needs no lock. */
const uint8_t *bzd_index_covered(const struct bzd_index *index, const uint8_t *entry);
/** Returns a time before which neither a covered entry nor any of its fields expires, or ::BZD_NEVER. It
 * needs no lock. */
int64_t bzd_index_due_ms(const struct bzd_index *index, const uint8_t *entry);
/** Returns true if the key of an entry has not expired at `now_ms`. It needs no lock. */
bool bzd_index_is_live(const struct bzd_index *index, const uint8_t *entry, int64_t now_ms);

static inline bool bzd_index_is_built(const struct bzd_index *index) {
    return index->built_shards == index->all->core->store.shard_count;
}

/**
 * Returns true if the tree `rest` contains the entry. It is the rest tree of the index or of one of its
 * views.
 */
static inline bool bzd_index_lists(const struct bzd_index *index, const struct bzd_pairs *rest,
                                   const uint8_t *entry) {
    uint32_t number;
    return index->text.state.fields != 0 ? bzd_document_find(rest, entry, &number)
                                         : bzd_pairs_has(rest, (struct bzd_pair){0, entry});
}

/** Updates the index for a key whose entry changes from `before` to `after`. Both are covered entries or
 * NULL, and the bytes of `after` will be at `address`. The caller must call bzd_index_apply_pending() before
 * a tree is read or the lock is released. */
void bzd_index_update(struct bzd_index *index, const uint8_t *before, const uint8_t *after,
                      const uint8_t *address);
/**
 * Lists in `changes` the pairs that bzd_index_update() would add or remove in an index with `has_only_pairs`.
 * This needs no lock and does not modify the index. If `changes` is bzd_indexes::pending, however, the
 * function performs the update. bzd_index_update() calls it that way.
 */
void bzd_index_plan_update(struct bzd_index *index, struct bzd_pair_changes *changes, const uint8_t *before,
                           const uint8_t *after, const uint8_t *address);
/**
 * Does one step of compacting the document table (text/documents.h). `removed_words` is the length of the
 * document that the caller has just removed. A much longer document is not renumbered but left for
 * maintenance, so that the removal need not wait for it.
 */
void bzd_index_compact(struct bzd_index *index, uint64_t removed_words);
/** Applies the pending changes. */
void bzd_index_apply_pending(struct bzd_indexes *all);
/** Adds a pair to one of the trees immediately. */
void bzd_index_add(struct bzd_index *index, unsigned tree, struct bzd_pair pair);
/** Empties an index whose update has run out of memory, so that it is rebuilt. */
void bzd_index_fail(struct bzd_index *index);
/** Frees an index whose trees are empty, and its declaration. */
void bzd_index_destroy(struct bzd_index *index);
/**
 * Empties the trees. If `is_built` is set, the empty index counts as complete, and large trees may be left
 * for bzd_core_free_detached() to free. Otherwise the index will be rebuilt.
 */
void bzd_index_clear(struct bzd_index *index, bool is_built);

#endif
