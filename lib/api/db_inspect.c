/** Describes the size, expiry and use of one key. */
#include "api/db_read.h"
#include "base/struct_size.h"

/** Fills in everything about an entry except `use`. The caller has locked its shard. */
static blitzdb_status describe(const struct bzd_shard *shard, const uint8_t *block,
                               blitzdb_key_info *info_out) {
    struct bzd_entry entry;
    struct bzd_value value;
    struct bzd_plain plain;
    bzd_entry_decode_general(block, &entry);
    bzd_value_of_entry(&value, shard->home, &entry);
    info_out->memory_bytes = bzd_arena_block_size(bzd_entry_block_size(block)) + bzd_value_bytes(&value) +
                             bzd_string_blob_bytes(entry.blob);
    info_out->expire_at_ms = entry.expire_at_ms;
    if (entry.collection == 0) {
        info_out->value_size = entry.dictionary != 0 ? bzd_compressed_plain_size(&entry) : entry.value.size;
        return BLITZDB_OK;
    }
    if (bzd_plain_init(&plain, shard->home, &entry) != BLITZDB_OK)
        return BLITZDB_NO_MEMORY;
    bzd_value_of_entry(&value, shard->home, &entry);
    info_out->value_size = bzd_value_shown_count(&value);
    info_out->is_compact = bzd_tree_is_compact(value.trees);
    info_out->is_intset = bzd_tree_is_intset(value.trees);
    bzd_plain_deinit(&plain);
    return BLITZDB_OK;
}

/** Inspects a key without marking it as used. */
static blitzdb_status inspect(const blitzdb *db, struct bzd_slice key, blitzdb_key_info *info_out) {
    struct bzd_spot spot;
    const uint8_t *block;
    blitzdb_status status = bzd_read_lock(db, key, &spot);
    if (status != BLITZDB_OK)
        return status;
    bzd_ref ref = bzd_spot_find(db, &spot, key, &block);
    status = ref != 0 ? describe(spot.shard, block, info_out) : BLITZDB_NOT_FOUND;
    if (ref != 0)
        info_out->use = bzd_table_marks(bzd_spot_table(&spot), spot.hash, ref);
    bzd_spot_unlock(db, spot.shard, bzd_rwlock_read_release);
    return status;
}

/** Inspects a key in a transaction or a read view. `use` stays 0. */
static blitzdb_status inspect_scoped(const blitzdb *db, struct bzd_slice key, blitzdb_key_info *info_out) {
    struct bzd_scoped_entry found;
    blitzdb_status status = bzd_scoped_find(db, key, &found);
    if (status != BLITZDB_OK)
        return status;
    status = describe(found.shard, found.block, info_out);
    bzd_scoped_end(&found);
    return status;
}

blitzdb_status blitzdb_inspect(blitzdb *db, const void *key, size_t key_size, blitzdb_key_info *info) {
    struct bzd_slice bytes = bzd_slice_of(key, key_size);
    blitzdb_key_info filled = {0};
    if (info == NULL || !bzd_struct_size_is_known(info->struct_size, sizeof filled))
        return BLITZDB_INVALID;
    blitzdb_status status =
        bzd_is_scoped(db) ? inspect_scoped(db, bytes, &filled) : inspect(db, bytes, &filled);
    if (status == BLITZDB_OK) {
        filled.struct_size = info->struct_size;
        memcpy(info, &filled, filled.struct_size);
    }
    return status;
}
