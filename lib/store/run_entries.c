#include "store/run_entries.h"

#include "table/table_lookup.h"

/** The entries of one part of a run. */
struct part {
    const struct bzd_store *store;
    const struct bzd_arena *arena;
    size_t count;
    struct bzd_run_entry entries[BZD_RUN_PART_BLOCKS];
};

/**
 * Hashes the key of a block and adds the block to the part. This runs under the arena's mutex, because
 * flushed and retired entries are freed without a shard's lock.
 */
static void add_block(void *user, bzd_ref ref) {
    struct part *part = user;
    const uint8_t *block = bzd_arena_at(part->arena, ref);
    struct bzd_spot *spot = &part->entries[part->count].spot;
    struct bzd_probe probe;
    spot->keyspace = bzd_entry_keyspace(block);
    spot->hash = bzd_store_hash(part->store, spot->keyspace, bzd_entry_key(block));
    spot->shard = &part->store->shards[bzd_store_shard_index(part->store, spot->hash)];
    BZD_ASSERT(spot->shard->arena == part->arena);
    bzd_probe_begin(&probe, bzd_spot_table(spot), spot->hash); /* This prefetches the bucket. */
    part->entries[part->count++].ref = ref;
}

/**
 * Looks the blocks up in their tables. Those that are found stay valid, because their shards are locked. This
 * is done before the first visit, so that the cache misses overlap.
 */
static void read_marks(struct part *part) {
    for (struct bzd_run_entry *entry = part->entries; entry != part->entries + part->count; entry++)
        entry->marks = bzd_table_marks(bzd_spot_table(&entry->spot), entry->spot.hash, entry->ref);
}

void bzd_run_entries_visit(struct bzd_store *store, struct bzd_arena *arena, bzd_ref ref,
                           bzd_run_entry_fn visit, void *user) {
    struct bzd_shard_set shards = {0};
    for (uint32_t i = (uint32_t)(arena - store->arenas); i < store->shard_count; i += BZD_ENTRY_ARENAS)
        bzd_shard_set_add(&shards, i);
    bzd_store_write_acquire(store, &shards);
    struct part part = {.store = store, .arena = arena};
    bool goes_on = true;
    for (unsigned number = 0; goes_on; number++) {
        part.count = 0;
        goes_on = bzd_arena_visit_run(arena, ref, number, add_block, &part);
        read_marks(&part);
        size_t i = 0;
        while (i < part.count && (part.entries[i].marks == BZD_MARKS_ABSENT || visit(user, &part.entries[i])))
            i++;
        goes_on &= i == part.count;
    }
    bzd_store_write_release(store, &shards);
}
