/**
 * @file
 * @brief A set of the entries of one arena, with one bit for each place where an entry can begin.
 *
 * For entries of at least 32 bytes there is one bit per 32 bytes of the arena, which keeps the bitmap small
 * enough to stay in the processor's caches. Smaller entries have a separate bit for each reference. The bits
 * are allocated in chunks when they are first needed. The set covers the regions that the arena had when the
 * set was made, and every later entry counts as marked.
 *
 * Several shards share an arena, so all functions except init and deinit are thread-safe.
 */
#ifndef BZD_REF_MARKS_H
#define BZD_REF_MARKS_H

#include "base/prefetch.h"
#include "memory/arena.h"
#include "types/entry.h"

enum {
    BZD_MARK_CHUNK_BYTES = 4096,
    BZD_MARKS_PER_CHUNK = 8 * BZD_MARK_CHUNK_BYTES,
    BZD_REFS_PER_COARSE_MARK = 32 / BZD_UNIT_SIZE,
};

struct bzd_ref_marks {
    const struct bzd_arena *arena;
    bzd_ref end;                       /**< The set covers the references below this one. */
    _Atomic uint64_t *_Atomic *chunks; /**< A chunk without a marked entry may be NULL. */
};

/** Makes an empty set. It may return NO_MEMORY. */
blitzdb_status bzd_ref_marks_init(struct bzd_ref_marks *marks, struct bzd_arena *arena);
/** Frees the set. A zeroed set is allowed. */
void bzd_ref_marks_deinit(struct bzd_ref_marks *marks);

/** Returns the number of the bit of a covered entry. The bits of small entries come first. */
static inline uint64_t bzd_ref_marks_bit(const struct bzd_ref_marks *marks, bzd_ref ref) {
    const size_t size = bzd_entry_block_size(bzd_arena_at(marks->arena, ref));
    return size / BZD_UNIT_SIZE < BZD_REFS_PER_COARSE_MARK ? ref
                                                           : marks->end + ref / BZD_REFS_PER_COARSE_MARK;
}

/** Returns the word that holds a bit, or NULL if its chunk does not exist. */
static inline _Atomic uint64_t *bzd_ref_marks_word(const struct bzd_ref_marks *marks, uint64_t bit) {
    _Atomic uint64_t *chunk =
        atomic_load_explicit(&marks->chunks[bit / BZD_MARKS_PER_CHUNK], memory_order_acquire);
    return chunk != NULL ? &chunk[bit % BZD_MARKS_PER_CHUNK / 64] : NULL;
}

static inline bool bzd_ref_marks_has(const struct bzd_ref_marks *marks, bzd_ref ref) {
    if (ref >= marks->end)
        return true;
    const uint64_t bit = bzd_ref_marks_bit(marks, ref);
    const _Atomic uint64_t *word = bzd_ref_marks_word(marks, bit);
    return word != NULL && (atomic_load_explicit(word, memory_order_relaxed) >> bit % 64 & 1) != 0;
}

/** Prefetches the bit of an entry. To avoid reading the entry, it assumes a size of at least 32 bytes. */
static inline void bzd_ref_marks_prefetch(const struct bzd_ref_marks *marks, bzd_ref ref) {
    if (ref < marks->end)
        bzd_prefetch((const void *)bzd_ref_marks_word(marks, marks->end + ref / BZD_REFS_PER_COARSE_MARK));
}

/**
 * Marks an entry, and adds the size of any chunk that this allocates to `*bytes`. Returns false if there is
 * no memory.
 */
bool bzd_ref_marks_add(struct bzd_ref_marks *marks, bzd_ref ref, uint64_t *bytes);
/** Removes the mark of an entry. Returns false if the set does not cover the entry, which then stays marked.
 */
bool bzd_ref_marks_remove(struct bzd_ref_marks *marks, bzd_ref ref);

#endif
