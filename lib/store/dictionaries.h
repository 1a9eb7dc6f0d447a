/**
 * @file
 * @brief The codec of a store and its dictionaries, which are trained on samples of the stored values.
 *
 * New values are compressed with the *current* dictionary. There is none while the samples do not shrink,
 * and compression then costs nothing. An older dictionary lives as long as its last value.
 */
#ifndef BZD_DICTIONARIES_H
#define BZD_DICTIONARIES_H

#include <stddef.h>

#include "store/candidates.h"
#include "types/compressed.h"

struct bzd_dictionaries {
    /* These fields are guarded by `mutex`, under which no other lock is taken. */
    struct bzd_mutex mutex;
    blitzdb_codec codec; /**< zeroed while compression is off */
    uint64_t codec_changes;
    struct bzd_dictionary slots[BZD_ENTRY_DICTIONARIES];
    uint32_t users[BZD_ENTRY_DICTIONARIES]; /**< the threads that compress with each dictionary */
    /* These fields are changed under `mutex`, and read without it. */
    _Atomic unsigned current; /**< the current dictionary's index in `slots` plus 1, or 0 if there is none */
    _Atomic bool is_active;   /**< There is a codec or a dictionary, or the shards still mark candidates. */
    /** Once the data has this many bytes, a dictionary is trained at once instead of during maintenance. */
    _Atomic uint64_t urgent_bytes;
    /* These fields are guarded by `training`, which is taken before any other lock. */
    struct bzd_mutex training;
    bool shards_mark;         /**< Writers mark their keys as candidates. */
    bool was_renewed;         /**< The last training has changed the current dictionary. */
    bool has_failed;          /**< The last training has failed, so it is repeated after the pause. */
    uint64_t trained_changes; /**< `codec_changes` at the last training */
    uint64_t trained_writes, trained_bytes, trained_ns;
    uint64_t adopted_keys; /**< the number of keys when the current dictionary's sample was taken */
    uint64_t pause_ns;     /**< the least time between the last training and the next */
    uint64_t cooled_ns, retried_ns;
    /* These fields are atomic and need no lock. */
    /**
     * The number of secondary indexes that are being created, for which values are being decompressed. No
     * compressed entry is made meanwhile, not even by a transaction that resumes after a pause, because its
     * bucket may already have been visited.
     */
    _Atomic uint32_t holds;
    _Atomic uint32_t next_shard;
    _Atomic uint64_t work_done;   /**< about the bytes that were converted since memory was last compacted */
    _Atomic uint64_t limit_bytes; /**< the memory limit of the database, or 0 */
    /**
     * While data is being loaded, the dictionary is retrained once the memory use exceeds the limit by more
     * than this amount.
     */
    _Atomic uint64_t load_excess_bytes;
    _Atomic uint64_t caught_up_bytes; /**< bzd_store_claimed_bytes() when a load last compressed its values */
    _Atomic uint64_t adopted_bytes;   /**< a new dictionary's bytes, until eviction accounts for them */
    /**
     * For each stage, the recent work in excess of what the saved bytes justify (see COST_PER_SAVED_BYTE).
     */
    _Atomic uint32_t wasted_work[BZD_COMPRESSION_STAGES];
    /** The eviction policy may choose keys without an expiry too. */
    _Atomic bool has_allkeys_policy;
    _Atomic bool has_backlog; /**< See bzd_compression_has_backlog(). */
    /** Some values may be wrongly plain or compressed, so all must be examined again. */
    _Atomic bool has_leftover;
    _Atomic bool is_migrating; /**< Recompression has found an old dictionary since the last round. */
    _Atomic bool needs_room;   /**< A write has been refused for memory since the last training. */
    _Atomic bool has_hot;      /**< A key has been kept plain since the votes were last dropped. */
    _Atomic bool has_shared;   /**< A shared value was left plain since the last periodic reset of votes. */
    /** A replayed edit has decompressed a value since a load last compressed values. */
    _Atomic bool has_edits;
};

/** Returns the dictionaries whose slots a heap refers to. */
static inline struct bzd_dictionaries *bzd_dictionaries_of(const struct bzd_heap *heap) {
    return (void *)((uint8_t *)heap->dictionaries - offsetof(struct bzd_dictionaries, slots));
}

blitzdb_status bzd_dictionaries_init(struct bzd_dictionaries *all);
void bzd_dictionaries_deinit(struct bzd_dictionaries *all);

/** Sets the codec, which may be NULL. If the codec still has a dictionary, that one becomes current. */
void bzd_dictionaries_set_codec(struct bzd_dictionaries *all, const blitzdb_codec *codec);

/** The codec and the dictionary that a thread uses for compression. */
struct bzd_dictionary_use {
    unsigned number; /**< the current dictionary, or 0 */
    blitzdb_codec codec;
    uint64_t codec_changes;
};

/**
 * Selects the current dictionary, and keeps it alive until bzd_dictionaries_release(). If `even_if_off` is
 * set and compression is off, it selects the remaining dictionary with the most values instead, together with
 * its codec, and sets `has_leftover`.
 */
void bzd_dictionaries_acquire(struct bzd_dictionaries *all, bool even_if_off,
                              struct bzd_dictionary_use *use_out);
void bzd_dictionaries_release(struct bzd_dictionaries *all, const struct bzd_dictionary_use *use);

/**
 * Makes a trained dictionary the current one, or leaves none if `handle` is NULL. It returns false if the
 * codec has changed since `use` was acquired, or if no slot is free. The caller then still owns `handle`.
 */
bool bzd_dictionaries_adopt(struct bzd_dictionaries *all, const struct bzd_dictionary_use *use, void *handle,
                            size_t memory_bytes);
/**
 * Frees the dictionaries that nothing uses, and returns the bytes freed. Sets `*any_out` to whether any
 * dictionary is left.
 */
uint64_t bzd_dictionaries_collect(struct bzd_dictionaries *all, bool *any_out);

#endif
