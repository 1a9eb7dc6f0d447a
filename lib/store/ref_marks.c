#include "store/ref_marks.h"

#include "base/alloc.h"

static size_t chunk_count(const struct bzd_ref_marks *marks) {
    return (size_t)((marks->end + marks->end / BZD_REFS_PER_COARSE_MARK) / BZD_MARKS_PER_CHUNK) + 1;
}

blitzdb_status bzd_ref_marks_init(struct bzd_ref_marks *marks, struct bzd_arena *arena) {
    marks->arena = arena;
    marks->end = bzd_arena_ref_end(arena);
    marks->chunks = bzd_alloc_zeroed(arena->env, chunk_count(marks) * sizeof *marks->chunks);
    return marks->chunks != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

void bzd_ref_marks_deinit(struct bzd_ref_marks *marks) {
    if (marks->chunks == NULL)
        return;
    for (size_t i = 0; i < chunk_count(marks); i++)
        bzd_free(marks->arena->env, (void *)marks->chunks[i]);
    bzd_free(marks->arena->env, (void *)marks->chunks);
}

bool bzd_ref_marks_add(struct bzd_ref_marks *marks, bzd_ref ref, uint64_t *bytes) {
    if (ref >= marks->end)
        return true;
    const uint64_t bit = bzd_ref_marks_bit(marks, ref);
    if (bzd_ref_marks_word(marks, bit) == NULL) {
        _Atomic uint64_t *none = NULL, *chunk = bzd_alloc_zeroed(marks->arena->env, BZD_MARK_CHUNK_BYTES);
        if (chunk == NULL)
            return false;
        if (atomic_compare_exchange_strong(&marks->chunks[bit / BZD_MARKS_PER_CHUNK], &none, chunk))
            *bytes += BZD_MARK_CHUNK_BYTES;
        else
            bzd_free(marks->arena->env, (void *)chunk); /* Another shard's writer installed one first. */
    }
    atomic_fetch_or_explicit(bzd_ref_marks_word(marks, bit), UINT64_C(1) << bit % 64, memory_order_relaxed);
    return true;
}

bool bzd_ref_marks_remove(struct bzd_ref_marks *marks, bzd_ref ref) {
    if (ref >= marks->end)
        return false;
    const uint64_t bit = bzd_ref_marks_bit(marks, ref);
    _Atomic uint64_t *word = bzd_ref_marks_word(marks, bit);
    if (word != NULL)
        atomic_fetch_and_explicit(word, ~(UINT64_C(1) << bit % 64), memory_order_relaxed);
    return true;
}
