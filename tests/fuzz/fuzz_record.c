/* Any bytes are a sequence of valid records or are refused; what is accepted encodes to records that read the
 * same, and can be applied in any order: the trees stay sound, and no page is lost. */
#include <stdlib.h>

#include <blitzdb/blitzdb.h>

#include "mem_env.h"
#include "store/apply.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

static void check_round_trip(const struct bzd_record *record) {
    size_t size = bzd_record_size(record);
    uint8_t *bytes = malloc(size);
    if (bytes == NULL)
        return;
    require(bzd_record_encode(bytes, record) == bytes + size);

    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(bytes, size));
    struct bzd_record again;
    require(bzd_record_decode(&cursor, &again) && bzd_cursor_left(&cursor) == 0);
    require(again.type == record->type && again.keyspace == record->keyspace &&
            again.version == record->version && again.count == record->count &&
            again.collection == record->collection && again.number == record->number &&
            again.expire_at_ms == record->expire_at_ms && bzd_slice_equal(again.key, record->key) &&
            bzd_slice_equal(again.value, record->value));
    free(bytes);
}

static void check_applied(struct bzd_store *store, const struct bzd_record *record) {
    require(bzd_store_apply(store, record) == BLITZDB_OK || bzd_record_is_map(record->type) ||
            record->type == BZD_RECORD_JOIN);
    if (record->type < BZD_RECORD_MAKE || record->type == BZD_RECORD_PART)
        return;
    uint64_t hash = bzd_store_hash(store, record->keyspace, record->key);
    bzd_ref ref = bzd_table_find(bzd_shard_table(store->shards, record->keyspace), hash, record->key);
    struct bzd_value value;
    if (ref == 0 || bzd_entry_is_string(bzd_arena_at(store->shards->arena, ref)))
        return;
    bzd_shard_value(store->shards, ref, &value);
    for (unsigned i = 0; i < value.type->tree_count; i++)
        require(bzd_value_count(&value) > 0 && bzd_tree_is_valid(&value.trees[i]));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct mem_env *env = mem_env_create(1);
    struct bzd_store store = {0};
    require(bzd_store_init(&store, mem_env_table(env), 1, false) == BLITZDB_OK);
    struct bzd_cursor cursor = bzd_cursor_over(bzd_slice_of(data, size));
    struct bzd_record record;
    while (bzd_cursor_left(&cursor) > 0 && bzd_record_decode(&cursor, &record)) {
        require(record.keyspace < BLITZDB_KEYSPACES_MAX && record.key.size <= size &&
                record.value.size <= size);
        check_round_trip(&record);
        check_applied(&store, &record);
    }
    check_applied(&store, &(struct bzd_record){.type = BZD_RECORD_FLUSH, .number = 0xffff});
    bzd_store_clear_away(&store);
    require(bzd_store_data_bytes(&store) == 0);
    bzd_store_deinit(&store);
    mem_env_destroy(env);
    return 0;
}
