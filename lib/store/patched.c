#include "store/patched.h"

static blitzdb_status make_inline(struct bzd_shard *shard, struct bzd_entry entry, struct bzd_patch patch,
                                  bzd_ref *ref_out) {
    uint8_t string[BZD_INLINE_STRING_MAX];
    if (entry.value.size > 0)
        memcpy(string, entry.value.data, entry.value.size);
    bzd_patch_write(string, entry.value.size, patch);
    entry.value = bzd_slice_of(string, bzd_patched_size(entry.value.size, patch));
    return bzd_shard_make_entry(shard, &entry, ref_out);
}

blitzdb_status bzd_patched_make_entry(struct bzd_shard *shard, const struct bzd_entry *entry,
                                      struct bzd_patch patch, size_t capacity, bzd_ref *ref_out) {
    if (bzd_patched_size(entry->value.size, patch) <= BZD_INLINE_STRING_MAX)
        return make_inline(shard, *entry, patch, ref_out);
    struct bzd_entry patched = *entry;
    patched.blob = bzd_string_blob_create(shard->home, entry->value, capacity);
    if (patched.blob == NULL)
        return BLITZDB_NO_MEMORY;
    bzd_string_blob_write(patched.blob, patch);
    patched.value = bzd_string_blob_value(patched.blob);
    blitzdb_status status = bzd_shard_make_entry(shard, &patched, ref_out);
    bzd_string_blob_release(shard->home.heap, patched.blob);
    return status;
}
