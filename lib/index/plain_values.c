#include "index/plain_values.h"

#include "store/compression.h"
#include "write/admit.h"

static bool is_covered(const void *declaration, const struct bzd_entry *entry) {
    const blitzdb_index *declared = &((const struct bzd_declaration *)declaration)->index;
    return bzd_entry_type(entry) == declared->type && bzd_declaration_has_key(declaration, entry->key);
}

blitzdb_status bzd_index_decompress(struct bzd_core *core, const struct bzd_declaration *declaration,
                                    const blitzdb *db) {
    const struct bzd_coverage coverage = {declaration->keyspace, is_covered, declaration};
    struct bzd_store *store = &core->store;
    const bool releases_locks = db != NULL && db->section == NULL;
    blitzdb_status status = BLITZDB_OK;
    uint64_t cursor = 0;
    if (!bzd_compression_is_active(store) || declaration->index.type == BLITZDB_TYPE_HASH)
        return BLITZDB_OK;
    store->dictionaries.holds++;
    if (releases_locks)
        bzd_store_write_release_all(store);
    for (uint32_t i = 0; i < store->shard_count && status == BLITZDB_OK; i += cursor == 0) {
        struct bzd_shard *shard = &store->shards[i];
        if (releases_locks)
            bzd_rwlock_write_acquire(&shard->lock);
        status = bzd_compression_decompress_covered(shard, &coverage, &cursor);
        if (releases_locks)
            bzd_rwlock_write_release(&shard->lock);
        if (db != NULL && status == BLITZDB_OK)
            status = bzd_admit(db, 1);
    }
    if (releases_locks)
        bzd_store_write_acquire_all(store);
    store->dictionaries.holds--;
    return status;
}
