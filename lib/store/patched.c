#include "store/patched.h"

#include "base/invariant.h"

static bool rewrite(struct bzd_shard *shard, bzd_ref ref, struct bzd_patch patch, size_t size, bool must) {
    const uint8_t *entry = bzd_arena_at(shard->arena, ref);
    struct bzd_guard *guard = bzd_shard_guards(shard, ref) ? shard->observers->guard : NULL;
    if (guard != NULL)
        return guard->rewrite(guard, shard, entry, &patch, size, must);
    bzd_string_blob_rewrite(bzd_entry_blob(entry), patch, size);
    return true;
}

size_t bzd_patched_capacity(const struct bzd_heap *heap, size_t old_size, struct bzd_patch patch) {
    enum { USUAL_ROOM_MAX = 256 * 1024 };
    const size_t size = bzd_patched_size(old_size, patch);
    if (old_size == 0 || size == old_size || size <= BZD_INLINE_STRING_MAX)
        return size;
    /*
     * The room is a quarter of the size. Large pieces would soon use that up, so such a string doubles,
     * unless its room would count against a memory limit.
     */
    const bool doubles = old_size >= BZD_LARGE_PIECE && bzd_string_blob_grows_fast(heap, patch);
    size_t room = doubles ? size : size / 4;
    /* A very large string gets more than the usual room, so that it is still copied rarely. */
    if (room > USUAL_ROOM_MAX)
        room = size / 16 > USUAL_ROOM_MAX ? size / 16 : USUAL_ROOM_MAX;
    return size + room;
}

bool bzd_patched_make_room(struct bzd_heap *heap, struct bzd_string_blob *blob, struct bzd_patch patch) {
    if (bzd_patch_end(patch) <= blob->capacity)
        return true;
    /* A copy is cheaper than a gap that is longer than the string, because a new mapping is zeroed already.
     */
    return patch.offset / 2 <= blob->size && !bzd_string_blob_prefers_spare(heap, patch) &&
           bzd_string_blob_grow(heap, blob, bzd_patch_end(patch) + BZD_PATCHED_GROWTH);
}

bool bzd_patched_write(struct bzd_shard *shard, bzd_ref ref, struct bzd_patch patch) {
    const struct bzd_string_blob *blob = bzd_entry_blob(bzd_arena_at(shard->arena, ref));
    return rewrite(shard, ref, patch, bzd_patched_size(blob->size, patch), false);
}

void bzd_patched_revert(struct bzd_shard *shard, bzd_ref ref, const struct bzd_undo *undo) {
    const struct bzd_patch patch = {undo->offset, {undo->bytes, undo->size}};
    (void)rewrite(shard, ref, patch, undo->blob_size, true);
}

static blitzdb_status make_inline(struct bzd_shard *shard, struct bzd_entry entry, struct bzd_patch patch,
                                  bzd_ref *ref_out) {
    const struct bzd_slice old = entry.value;
    BZD_ASSERT(entry.blob == NULL && entry.dictionary == 0);
    entry.value = bzd_slice_of(NULL, bzd_patched_size(old.size, patch));
    const blitzdb_status status = bzd_shard_make_entry(shard, &entry, ref_out);
    if (status != BLITZDB_OK)
        return status;
    bzd_entry_decode_general(bzd_arena_at(shard->arena, *ref_out), &entry);
    uint8_t *string = (uint8_t *)(uintptr_t)entry.value.data;
    if (old.size > 0)
        memcpy(string, old.data, old.size);
    bzd_patch_write(string, old.size, patch);
    return BLITZDB_OK;
}

blitzdb_status bzd_patched_make_entry(struct bzd_shard *shard, const struct bzd_entry *entry,
                                      struct bzd_patch patch, size_t capacity, bzd_ref *ref_out) {
    if (bzd_patched_size(entry->value.size, patch) <= BZD_INLINE_STRING_MAX)
        return make_inline(shard, *entry, patch, ref_out);
    struct bzd_entry patched = *entry;
    patched.blob = bzd_string_blob_create_patched(shard->home, entry->value, patch, capacity);
    if (patched.blob == NULL)
        return BLITZDB_NO_MEMORY;
    patched.value = bzd_string_blob_value(patched.blob);
    blitzdb_status status = bzd_shard_make_entry(shard, &patched, ref_out);
    bzd_string_blob_release(shard->home.heap, patched.blob);
    return status;
}
