#include "store/run_entries.h"

#include "table/table_lookup.h"

/** The entries of one part of a run. */
struct part {
    const struct bzd_store *store;
    const struct bzd_arena *arena;
    size_t count;
    struct {
        struct bzd_spot spot;
        bzd_ref ref;
    } entries[BZD_RUN_PART_BLOCKS];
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
 * Removes the blocks that are in no table from `part`. The others stay valid, because their shards are
 * locked.
 */
static void keep_published(struct part *part) {
    size_t kept = 0;
    for (size_t i = 0; i < part->count; i++) {
        const struct bzd_spot *spot = &part->entries[i].spot;
        if (bzd_table_contains(bzd_spot_table(spot), spot->hash, part->entries[i].ref))
            part->entries[kept++] = part->entries[i];
    }
    part->count = kept;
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
        keep_published(&part);
        size_t i = 0;
        while (i < part.count && visit(user, &part.entries[i].spot, part.entries[i].ref))
            i++;
        goes_on &= i == part.count;
    }
    bzd_store_write_release(store, &shards);
}
