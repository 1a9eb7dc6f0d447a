#include "store/ref_marks.h"

#include "base/alloc.h"

enum { REFS_PER_CHUNK = 8 * BZD_MARK_CHUNK_BYTES };

blitzdb_status bzd_ref_marks_init(struct bzd_ref_marks *marks, struct bzd_arena *arena) {
    const size_t count = (size_t)(bzd_arena_ref_end(arena) / REFS_PER_CHUNK);
    marks->env = arena->env;
    marks->chunks = bzd_alloc_zeroed(arena->env, (count + 1) * sizeof *marks->chunks);
    marks->chunk_count = marks->chunks != NULL ? count : 0;
    return marks->chunks != NULL ? BLITZDB_OK : BLITZDB_NO_MEMORY;
}

void bzd_ref_marks_deinit(struct bzd_ref_marks *marks) {
    if (marks->chunks == NULL)
        return;
    for (size_t i = 0; i < marks->chunk_count; i++)
        bzd_free(marks->env, (void *)marks->chunks[i]);
    bzd_free(marks->env, (void *)marks->chunks);
}

static bool covers(const struct bzd_ref_marks *marks, bzd_ref ref) {
    return ref / REFS_PER_CHUNK < marks->chunk_count;
}

/** Returns the word that holds the bit of a covered block, or NULL if its chunk does not exist. */
static _Atomic uint64_t *word_of(const struct bzd_ref_marks *marks, bzd_ref ref) {
    _Atomic uint64_t *chunk =
        atomic_load_explicit(&marks->chunks[ref / REFS_PER_CHUNK], memory_order_acquire);
    return chunk != NULL ? &chunk[ref % REFS_PER_CHUNK / 64] : NULL;
}

static uint64_t bit_of(bzd_ref ref) {
    return UINT64_C(1) << ref % 64;
}

bool bzd_ref_marks_has(const struct bzd_ref_marks *marks, bzd_ref ref) {
    if (!covers(marks, ref))
        return true;
    const _Atomic uint64_t *word = word_of(marks, ref);
    return word != NULL && (atomic_load_explicit(word, memory_order_relaxed) & bit_of(ref)) != 0;
}

void bzd_ref_marks_prefetch(const struct bzd_ref_marks *marks, bzd_ref ref) {
    if (covers(marks, ref))
        __builtin_prefetch((const void *)word_of(marks, ref));
}

bool bzd_ref_marks_add(struct bzd_ref_marks *marks, bzd_ref ref, uint64_t *bytes) {
    if (!covers(marks, ref))
        return true;
    if (word_of(marks, ref) == NULL) {
        _Atomic uint64_t *none = NULL, *chunk = bzd_alloc_zeroed(marks->env, BZD_MARK_CHUNK_BYTES);
        if (chunk == NULL)
            return false;
        if (atomic_compare_exchange_strong(&marks->chunks[ref / REFS_PER_CHUNK], &none, chunk))
            *bytes += BZD_MARK_CHUNK_BYTES;
        else
            bzd_free(marks->env, (void *)chunk); /* A writer in another shard was faster. */
    }
    atomic_fetch_or_explicit(word_of(marks, ref), bit_of(ref), memory_order_relaxed);
    return true;
}

bool bzd_ref_marks_remove(struct bzd_ref_marks *marks, bzd_ref ref) {
    if (!covers(marks, ref))
        return false;
    _Atomic uint64_t *word = word_of(marks, ref);
    if (word != NULL)
        atomic_fetch_and_explicit(word, ~bit_of(ref), memory_order_relaxed);
    return true;
}
