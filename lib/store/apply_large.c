#include "store/apply_large.h"

#include "types/value_replay.h"

bool bzd_record_is_large(const struct bzd_record *record) {
    if (record->type != BZD_RECORD_EDIT || record->collection != BLITZDB_TYPE_SORTED_SET)
        return record->type == BZD_RECORD_JOIN;
    struct bzd_cursor edits = bzd_cursor_over(record->value);
    struct bzd_edit edit;
    return bzd_edit_decode(&edits, &edit) && edit.count >= BZD_SLOW_CUT_ELEMENTS;
}

/**
 * Stores the edited collection `states[1]` under the key, if the key still holds `states[0]`. Returns false
 * if it does not, or if there is no memory. The key's shard is locked for writing.
 */
static bool replace(struct bzd_shard *shard, uint64_t hash, const struct bzd_record *edit,
                    const struct bzd_value states[2]) {
    const bzd_ref old_ref = bzd_table_find(bzd_shard_table(shard, edit->keyspace), hash, edit->key);
    uint8_t anchor[BZD_ANCHOR_SIZE_MAX];
    struct bzd_entry entry;
    struct bzd_value now;
    bzd_ref ref;
    if (old_ref == 0)
        return false;
    bzd_entry_decode(bzd_arena_at(shard->arena, old_ref), &entry);
    bzd_value_of_entry(&now, shard->home, &entry);
    entry.value = bzd_value_anchor(&states[1], anchor);
    if (now.trees->root != states[0].trees->root || bzd_shard_make_entry(shard, &entry, &ref) != BLITZDB_OK)
        return false;
    bzd_shard_put(shard, hash, old_ref, ref);
    bzd_shard_count_write(shard);
    return true;
}

/** Takes a read view of the collection that an EDIT changes. Returns false if the EDIT does not apply to it.
 */
static bool open_view(struct bzd_shard *shard, uint64_t hash, const struct bzd_record *edit,
                      struct bzd_value *view_out) {
    bzd_rwlock_read_acquire(&shard->lock);
    const bzd_ref ref = bzd_table_find(bzd_shard_table(shard, edit->keyspace), hash, edit->key);
    if (ref != 0)
        bzd_shard_value(shard, ref, view_out);
    const bool applies =
        ref != 0 && view_out->type->number == edit->collection && view_out->version == edit->version;
    if (applies)
        bzd_value_retain(view_out);
    bzd_rwlock_read_release(&shard->lock);
    return applies;
}

bool bzd_store_apply_to_copy(struct bzd_store *store, const struct bzd_record *edit) {
    const uint64_t hash = bzd_store_hash(store, edit->keyspace, edit->key);
    struct bzd_shard *shard = &store->shards[bzd_store_shard_index(store, hash)];
    struct bzd_value states[2];
    if (!open_view(shard, hash, edit, &states[0]))
        return false;
    states[1] = states[0];
    states[1].version++;
    bzd_value_retain(&states[1]);
    bool is_applied =
        bzd_value_replay(&states[1], edit->value) == BLITZDB_OK && bzd_value_count(&states[1]) > 0;
    if (is_applied) {
        bzd_rwlock_write_acquire(&shard->lock);
        is_applied = replace(shard, hash, edit, states);
        bzd_rwlock_write_release(&shard->lock);
    }
    bzd_value_release(&states[0]);
    bzd_value_release(&states[1]);
    bzd_heap_collect_bytes(&store->heap, UINT64_MAX);
    return is_applied;
}

blitzdb_status bzd_store_join_parts(struct bzd_store *store, const struct bzd_record *join,
                                    struct bzd_buffer *records) {
    struct bzd_parts **link = bzd_store_parts_link(store, join->number);
    const struct bzd_value *list = *link != NULL ? &(*link)->value : NULL;
    if (list == NULL || list->type != &bzd_type_list || bzd_value_count(list) != join->count)
        return BLITZDB_CORRUPT;
    blitzdb_status status = BLITZDB_OK;
    for (uint64_t rank = 0; rank < join->count && status == BLITZDB_OK; rank++) {
        struct bzd_decoded decoded;
        bzd_value_at(list, rank, &decoded);
        status = bzd_buffer_append(records, decoded.element.data, decoded.element.size);
    }
    /* Dropping the parts must exclude a starting snapshot, which reads the list of parts with all shards
     * locked. One shard's lock is enough for that. */
    bzd_rwlock_read_acquire(&store->shards->lock);
    bzd_store_drop_parts(store, link);
    bzd_rwlock_read_release(&store->shards->lock);
    bzd_heap_collect_bytes(&store->heap, UINT64_MAX);
    return status;
}
