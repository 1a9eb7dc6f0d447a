/**
 * @file
 * @brief A read view of the whole store, and what writers do to keep it unchanged.
 *
 * An entry in a table is an *original* if it has not changed since the view was opened. Every other entry is
 * marked (ref_marks.h). Before a writer changes or removes an original, it saves a copy (old_versions.h). So
 * the view consists of the unmarked entries and the old versions, and no key is in both. A key that was
 * created later needs only its mark. A flush hands its detached tables to the view (flush.h).
 *
 * A scan goes through the keys in the order of their *positions*. A *one-pass* view is read by a single scan
 * only. It saves no old versions of keys that the scan has passed, and the scan returns and frees the saved
 * versions early, whenever enough have accumulated. While it is the only view, the shards that it has passed
 * are written as if no view were open.
 *
 * The functions for writers cannot fail. If one finds no memory or exceeds the limit, the view fails instead.
 * read_view_access.h has the functions that open, read and close a view.
 */
#ifndef BZD_READ_VIEW_H
#define BZD_READ_VIEW_H

#include "store/old_versions.h"
#include "store/ref_marks.h"
#include "table/table.h"

struct bzd_detached;

/** What a view keeps for one partition. The lock of the partition's shard guards it. */
struct bzd_view_partition {
    /** The table with the originals, or NULL if the partition was empty. */
    const struct bzd_table *table;
    struct bzd_detached *detached; /**< owns `table` after a flush; no writer changes it then */
    struct bzd_old_versions versions;
    /** In a one-pass view, this links the partitions of a shard that have old versions. */
    struct bzd_view_partition *next_saved;
    bool is_listed;
};

enum { BZD_VIEW_CHUNK_BYTES = 4000 };

/**
 * Old versions of small strings, one after the other. A one-pass view never looks them up, so it can save
 * them without an allocation for each.
 */
struct bzd_view_chunk {
    struct bzd_view_chunk *next;
    size_t size; /**< While the chunk is being filled, its size is in the backlog's `first_size`. */
    uint8_t entries[BZD_VIEW_CHUNK_BYTES];
};

/**
 * The old versions of one shard that the scan of a one-pass view has yet to return. The shard's lock guards
 * them.
 */
struct bzd_view_backlog {
    struct bzd_view_partition *_Atomic partitions; /**< the list of partitions that have old versions */
    struct bzd_view_chunk *_Atomic chunks; /**< a list, of which only the first is still being filled */
    _Atomic bool has_full_chunk;
    /**
     * The number of bytes in the first chunk. It is stored here to spare writers a cache miss on the chunk.
     */
    uint32_t first_size;
};

struct bzd_read_view {
    struct bzd_read_view *next; /**< the next older view; it changes under the write locks of all shards */
    /* These fields are constant. */
    struct bzd_arena *arenas;    /**< the arenas of entries */
    struct bzd_ref_marks *marks; /**< one set of marks for each arena */
    struct bzd_heap *heap;
    _Atomic uint64_t *retired_bytes;   /**< the store's count of bytes exempt from the memory limit */
    _Atomic uint64_t *allocated_bytes; /**< the store's count of what views have allocated */
    uint32_t shard_count;
    uint32_t partition_count;
    /**
     * Each keyspace that had been used when the view was opened has a row of `shard_count` partitions. All
     * other keyspaces share row 0, which is empty.
     */
    struct bzd_view_partition *partitions;
    struct bzd_view_backlog *backlogs; /**< one for each shard, or NULL unless this is a one-pass view */
    int64_t now_ms;
    uint64_t key_count;
    uint64_t limit_bytes;
    /* These fields are atomic and need no lock. */
    _Atomic int status;      /**< OK, or why the view has failed */
    _Atomic uint64_t passed; /**< A one-pass view has scanned all positions below this one. */
    /** This padding keeps the counters out of the cache line that every writer reads. */
    uint8_t apart[64];
    _Atomic uint64_t bytes;         /**< all memory that the view holds */
    _Atomic uint64_t version_bytes; /**< the part of `bytes` that a one-pass scan can free now */
    /**
     * The heap bytes of the old versions in a one-pass scan's current batch. They do not count against the
     * memory limit until the batch is freed.
     */
    uint64_t drained_bytes;
    uint32_t next_drained; /**< the shard from which a one-pass scan takes old versions next */
    /* These fields are guarded by the write locks of all shards. */
    uint64_t flushed_bytes; /**< the part of `bytes` that is in flushed tables kept for the view */
    bool holds_whole_heap;  /**< `flushed_bytes` includes all collections and large strings. */
    /* This field is constant. */
    uint16_t rows[BLITZDB_KEYSPACES_MAX]; /**< the row of `partitions` for each stored keyspace (see
                                             store/keyspaces.h) */
};

/** The arena, shard and hash of a key whose shard is locked for writing. */
struct bzd_view_site {
    const struct bzd_arena *arena;
    uint32_t shard;
    uint64_t hash;
};

/** Returns the index in `partitions` for a stored keyspace and a shard. */
static inline size_t bzd_view_index(const struct bzd_read_view *view, unsigned keyspace, uint32_t shard) {
    return view->rows[keyspace] * view->shard_count + shard;
}

/** Returns the position of a key in a scan: the index of its partition, and its place in a scan of a table.
 */
static inline uint64_t bzd_view_position(size_t partition, uint64_t hash) {
    return (uint64_t)partition << 32 | bzd_table_scan_point(hash);
}

static inline __attribute__((always_inline)) blitzdb_status
bzd_read_view_status(const struct bzd_read_view *view) {
    return atomic_load_explicit(&view->status, memory_order_relaxed);
}

/** Makes a view fail, unless it has failed already. */
void bzd_read_view_fail(struct bzd_read_view *view, blitzdb_status reason);
/**
 * Adds `bytes` to the view's memory, and makes the view fail if that would exceed its limit. Returns false,
 * and counts nothing, if the view fails now or has failed before.
 */
bool bzd_read_view_charge(struct bzd_read_view *view, uint64_t bytes);
/** Removes and frees an old version. */
void bzd_read_view_drop(struct bzd_read_view *view, struct bzd_view_partition *partition,
                        struct bzd_old_version *version);

/** Frees a chunk that has been taken out of its list. `is_full` is false for the first of the list. */
void bzd_read_view_free_chunk(struct bzd_read_view *view, struct bzd_view_chunk *chunk, bool is_full);

/* The following functions act on a list of views. */

/**
 * Announces that an entry may be changed in place. A view that needs the entry takes a reference to its
 * collection or large string. So the caller must make this call before it checks whether that value is
 * shared.
 */
void bzd_read_views_before_edit(struct bzd_read_view *views, struct bzd_view_site site, bzd_ref ref);
/**
 * Reports that edits in place have removed or copied at most `bytes` of the pages of an entry's collection.
 */
void bzd_read_views_after_edits(struct bzd_read_view *views, struct bzd_view_site site, bzd_ref ref,
                                uint64_t bytes);
/** Announces that one entry replaces another. One of the two references may be 0. */
void bzd_read_views_before_replace(struct bzd_read_view *views, struct bzd_view_site site, bzd_ref old_ref,
                                   bzd_ref new_ref);
/** Prefetches the marks of an entry that may be written soon. The entry's shard is locked. */
void bzd_read_views_prefetch(const struct bzd_read_view *views, const struct bzd_arena *arena, bzd_ref ref);
/** Announces that compaction replaces an entry with an equal one. */
void bzd_read_views_before_move(struct bzd_read_view *views, struct bzd_view_site site, bzd_ref old_ref,
                                bzd_ref new_ref);

/** Returns the size of the collection or large string of an entry. */
uint64_t bzd_read_view_heap_bytes(const struct bzd_read_view *view, const uint8_t *block);

#endif
