/**
 * @file
 * @brief The keys of a partition that compression has yet to examine, and the keys that are used often.
 *
 * The hashes are divided into *cells* by their low bits, at least one cell for each bucket. A cell has eight
 * *pending* bits, and three more bits of a key's hash select the key's bit. A write sets the bit of its key,
 * so the work of compression depends on the number of writes, and not on the size of the database. Each stage
 * of compression (compression.h) has its own pending bits.
 *
 * Two cells share a counter that finds their most used key by a majority vote (Boyer and Moore, "MJRTY",
 * 1981). Only a use of a compressed value and a failed attempt to compress count as votes, so reading a plain
 * value costs nothing. A key that leads by a few votes becomes *hot*, and is kept plain until many votes for
 * other keys have displaced it. About one key in ten can be hot, so no workload can cancel the memory that
 * compression saves.
 *
 * Readers change all this under the shard's read lock. A vote that is lost in a race does no harm.
 */
#ifndef BZD_CANDIDATES_H
#define BZD_CANDIDATES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include <blitzdb/env.h>

/** The stages of compression.h. A key that stops being hot goes through the first stage only. */
enum bzd_compression_stage { BZD_COMPRESS, BZD_RECOMPRESS, BZD_COMPRESSION_STAGES };

/** A cell takes half of a 32-bit vote counter, and one byte of pending bits for each stage. */
enum { BZD_CANDIDATE_CELL_BYTES = sizeof(uint32_t) / 2 + BZD_COMPRESSION_STAGES };

struct bzd_candidates {
    uint32_t cell_count; /**< a power of two, at least 2 */
    /** For each stage, true if a pending bit has been set since the last pass over the cells began. */
    _Atomic bool has_pending[BZD_COMPRESSION_STAGES];
    _Atomic uint8_t *pending[BZD_COMPRESSION_STAGES];
    /** Each counter has eight hash bits of the leading key, flags and a vote count. */
    _Atomic uint32_t votes[];
};

/** Creates the candidate set of a table, with every key pending. Returns NULL if there is no memory. */
struct bzd_candidates *bzd_candidates_create(const blitzdb_env *env, uint32_t bucket_count);

/** Returns the bytes of memory that the candidates take, or 0 if `candidates` is NULL. */
static inline uint64_t bzd_candidates_bytes(const struct bzd_candidates *candidates) {
    return candidates != NULL
               ? sizeof *candidates + BZD_CANDIDATE_CELL_BYTES * (uint64_t)candidates->cell_count
               : 0;
}

/** Returns true if there are one to eight cells for each bucket of a table, and false for NULL. */
static inline bool bzd_candidates_fit(const struct bzd_candidates *candidates, uint32_t bucket_count) {
    return candidates != NULL && candidates->cell_count >= bucket_count &&
           candidates->cell_count / 8 <= bucket_count;
}

/** Returns the mask of a hash's pending bit within its cell. */
static inline uint8_t bzd_candidate_bit(uint64_t hash) {
    return (uint8_t)(1u << (hash >> 48 & 7));
}

/** Makes a written key pending for both stages. */
void bzd_candidates_add(struct bzd_candidates *candidates, uint64_t hash);
/** Clears and returns the pending bits of a cell, except those that still wait for an earlier stage. */
uint8_t bzd_candidates_take(struct bzd_candidates *candidates, enum bzd_compression_stage stage,
                            uint32_t cell);
/** Returns the first pending cell from `cell` on, or `end`. The shard is locked for writing. */
uint32_t bzd_candidates_skip(const struct bzd_candidates *candidates, enum bzd_compression_stage stage,
                             uint32_t cell, uint32_t end);
/** Counts a use of a key's compressed value as a vote. Returns true if that has made any key pending. */
bool bzd_candidates_vote(struct bzd_candidates *candidates, uint64_t hash);
bool bzd_candidates_is_hot(const struct bzd_candidates *candidates, uint64_t hash);
/** Makes sure that a key is pending again after the next bzd_candidates_cool(). */
void bzd_candidates_defer(struct bzd_candidates *candidates, uint64_t hash);
/** Resets the vote counter that this key shares with other keys. */
void bzd_candidates_forget(struct bzd_candidates *candidates, uint64_t hash);
/** Drops all votes, and makes the hot keys pending. Returns true if there were any. */
bool bzd_candidates_cool(struct bzd_candidates *candidates);

#endif
