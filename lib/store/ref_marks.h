/**
 * @file
 * @brief A set of the blocks of one arena, with one bit for each possible reference.
 *
 * The bits are allocated in chunks when they are first needed, and take at most 1/32 of the arena's size. The
 * set covers the regions that the arena had when the set was made. Every later block counts as marked.
 *
 * Several shards share an arena, so all functions except the first two are thread-safe.
 */
#ifndef BZD_REF_MARKS_H
#define BZD_REF_MARKS_H

#include "memory/arena.h"

enum { BZD_MARK_CHUNK_BYTES = 4096 };

struct bzd_ref_marks {
    const blitzdb_env *env;
    size_t chunk_count;
    _Atomic uint64_t *_Atomic *chunks; /**< A chunk without a marked block may be NULL. */
};

/** Makes an empty set. It may return NO_MEMORY. */
blitzdb_status bzd_ref_marks_init(struct bzd_ref_marks *marks, struct bzd_arena *arena);
/** Frees the set. A zeroed set is allowed. */
void bzd_ref_marks_deinit(struct bzd_ref_marks *marks);

bool bzd_ref_marks_has(const struct bzd_ref_marks *marks, bzd_ref ref);
void bzd_ref_marks_prefetch(const struct bzd_ref_marks *marks, bzd_ref ref);
/** Marks a block, and adds the bytes that it has allocated to `*bytes`. Returns false if there is no memory.
 */
bool bzd_ref_marks_add(struct bzd_ref_marks *marks, bzd_ref ref, uint64_t *bytes);
/** Removes the mark of a block. Returns false if the set does not cover the block, which then stays marked.
 */
bool bzd_ref_marks_remove(struct bzd_ref_marks *marks, bzd_ref ref);

#endif
