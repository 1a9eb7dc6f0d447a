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
    blitzdb_status status = BLITZDB_OK;
    uint64_t cursor = 0;
    if (!bzd_compression_is_active(&core->store) || declaration->index.type == BLITZDB_TYPE_HASH)
        return BLITZDB_OK;
    for (uint32_t i = 0; i < core->store.shard_count && status == BLITZDB_OK; i += cursor == 0) {
        struct bzd_shard *shard = &core->store.shards[i];
        if (db != NULL)
            bzd_rwlock_write_acquire(&shard->lock);
        status = bzd_compression_decompress_covered(shard, &coverage, &cursor);
        if (db != NULL)
            bzd_rwlock_write_release(&shard->lock);
        if (db != NULL && status == BLITZDB_OK)
            status = bzd_admit(db, 1);
    }
    return status;
}
