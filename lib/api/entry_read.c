#include "api/entry_read.h"

#include "types/compressed.h"
#include "types/plain.h"

blitzdb_status bzd_show_compressed(struct bzd_shard *shard, size_t index, struct bzd_entry entry,
                                   blitzdb_view_fn view, void *user) {
    struct bzd_plain plain;
    bzd_shard_vote(shard, &entry);
    const blitzdb_status status = bzd_plain_decompress(&plain, shard->home, &entry);
    if (status != BLITZDB_OK)
        return status;
    const blitzdb_view_entry shown = bzd_view_entry_of(index, &entry);
    view(user, &shown);
    bzd_plain_release(&plain);
    return BLITZDB_OK;
}

blitzdb_status bzd_copy_entry(struct bzd_shard *shard, struct bzd_entry *entry, void *buffer,
                              size_t buffer_size, size_t *value_size_out) {
    struct bzd_plain plain;
    if (entry->collection != 0)
        return BLITZDB_WRONG_TYPE;
    if (entry->dictionary != 0 && buffer_size == 0) /* Only the size is returned. */
        return bzd_copy_value(bzd_slice_of(NULL, bzd_compressed_plain_size(entry)), buffer, buffer_size,
                              value_size_out);
    if (entry->dictionary != 0)
        bzd_shard_vote(shard, entry);
    blitzdb_status status = bzd_plain_init(&plain, shard->home, entry);
    if (status == BLITZDB_OK)
        status = bzd_copy_value(entry->value, buffer, buffer_size, value_size_out);
    bzd_plain_deinit(&plain);
    return status;
}

blitzdb_status bzd_scan_entry(const struct bzd_shard *shard, struct bzd_entry *entry, bool with_value,
                              blitzdb_scan_fn scan, void *user) {
    struct bzd_plain plain;
    if (!with_value || entry->collection != 0)
        entry->value.size = entry->dictionary = 0;
    const blitzdb_status status = bzd_plain_init(&plain, shard->home, entry);
    if (status == BLITZDB_OK)
        scan(user, &(blitzdb_scan_entry){entry->key.data, entry->key.size, entry->value.data,
                                         entry->value.size, entry->expire_at_ms});
    bzd_plain_deinit(&plain);
    return status;
}
