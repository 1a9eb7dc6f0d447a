/** Durability, snapshots, maintenance, the memory limit and the statistics of the whole database. */
#include "base/error.h"
#include "base/struct_size.h"
#include "write/evict.h"
#include "write/txn_log.h"
#include "write/upkeep.h"

static uint64_t position_of(struct bzd_core *core) {
    return core->has_log ? bzd_log_position(&core->log) : 0;
}

blitzdb_status blitzdb_sync(blitzdb *db) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK || !db->core->has_log)
        return status;
    return bzd_txn_log_sync(db->core, db->core->log.position);
}

blitzdb_status blitzdb_write_out(blitzdb *db) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK || !db->core->has_log)
        return status;
    return bzd_log_write_out(&db->core->log, position_of(db->core));
}

uint64_t blitzdb_log_position(blitzdb *db) {
    return bzd_enter(db) == BLITZDB_OK ? position_of(db->core) : 0;
}

uint64_t blitzdb_durable_position(blitzdb *db) {
    if (bzd_enter(db) != BLITZDB_OK || !db->core->has_log)
        return 0;
    return atomic_load_explicit(&db->core->log.durable, memory_order_acquire);
}

static blitzdb_status run_snapshot(struct bzd_core *core, const char *dir, blitzdb_error *error) {
    if (core->uses_consensus)
        return BLITZDB_UNSUPPORTED;
    if (core->is_replica)
        return bzd_error_set(error, BLITZDB_UNSUPPORTED, 0, "a copy writes no snapshot before it takes over");
    struct bzd_checkpoint_request request = {.dir = dir, .pause = bzd_txn_log_pause, .user = core};
    return bzd_checkpoint_run(&core->checkpoint, &request, error);
}

static blitzdb_status snapshot(blitzdb *db, blitzdb_error *error) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_core *core = db->core;
    if (core->dir == NULL)
        return bzd_error_set(error, BLITZDB_UNSUPPORTED, 0,
                             "the database is in memory only; open it on a directory to take snapshots, or "
                             "write it to one with blitzdb_snapshot_to()");
    return run_snapshot(core, NULL, error);
}

blitzdb_status blitzdb_snapshot(blitzdb *db, blitzdb_error *error) {
    bzd_error_clear(error);
    return bzd_error_complete(error, snapshot(db, error));
}

static blitzdb_status snapshot_to(blitzdb *db, const char *dir, blitzdb_error *error) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    if (dir == NULL)
        return BLITZDB_INVALID;
    struct bzd_core *core = db->core;
    char path[BZD_PATH_MAX];
    status = bzd_path_make_absolute(&core->env, dir, path, error);
    if (status != BLITZDB_OK)
        return status;
    return run_snapshot(core, path, error);
}

blitzdb_status blitzdb_snapshot_to(blitzdb *db, const char *dir, blitzdb_error *error) {
    bzd_error_clear(error);
    return bzd_error_complete(error, snapshot_to(db, dir, error));
}

blitzdb_status blitzdb_snapshot_cancel(blitzdb *db) {
    blitzdb_status status = bzd_enter(db);
    if (status == BLITZDB_OK)
        bzd_checkpoint_cancel(&db->core->checkpoint);
    return status;
}

blitzdb_status blitzdb_set_snapshot_share(blitzdb *db, unsigned percent) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (percent > 100)
        return BLITZDB_INVALID;
    bzd_pace_set_share(&db->core->checkpoint.pace, percent == 0 ? BZD_PACE_SHARE_DEFAULT : percent);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_pump(blitzdb *db, uint32_t *next_ms_out) {
    uint32_t next_ms;
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_upkeep_pump(db->core, &next_ms);
    if (next_ms_out != NULL)
        *next_ms_out = next_ms;
    return status;
}

blitzdb_status blitzdb_set_memory_limit(blitzdb *db, uint64_t limit_bytes, unsigned eviction) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (eviction > BLITZDB_EVICTION_VOLATILE_LFU)
        return BLITZDB_INVALID;
    bzd_evict_set_limit(db->core, limit_bytes, eviction);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_set_compact_limit(blitzdb *db, uint32_t type, uint32_t length_max, uint32_t size_max) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (type != BLITZDB_TYPE_HASH && type != BLITZDB_TYPE_SET)
        return BLITZDB_INVALID;
    bzd_heap_set_compact_limit(&db->core->store.heap, type, length_max, size_max);
    return BLITZDB_OK;
}

/** Adds up what the shards and arenas know. */
static void fill_store_stats(const struct bzd_store *store, blitzdb_stats_info *stats) {
    /* The pending count is read first, so that the memory figures are up to date when it is 0. */
    stats->lazy_free_pending = store->heap.pending_trees + store->detached.keys;
    stats->lazy_free_finished = store->heap.freed_trees + store->detached.freed_keys;
    stats->keys = bzd_store_count_all(store, &stats->keys_with_expiry);
    stats->table_bytes = bzd_store_table_bytes(store);
    for (uint32_t i = 0; i < store->shard_count; i++) {
        const struct bzd_shard *shard = &store->shards[i];
        stats->expired += atomic_load_explicit(&shard->expired, memory_order_relaxed);
        stats->evicted += atomic_load_explicit(&shard->evicted, memory_order_relaxed);
        stats->expired_fields += atomic_load_explicit(&shard->expired_elements, memory_order_relaxed);
        stats->watched_keys += atomic_load_explicit(&shard->watched_keys, memory_order_relaxed);
    }
    stats->table_bytes += atomic_load_explicit(&store->observer_bytes, memory_order_relaxed);
    stats->entry_bytes = bzd_store_data_bytes(store);
    stats->arena_bytes = atomic_load_explicit(&store->view_bytes, memory_order_relaxed);
    for (unsigned i = 0; i < BZD_ARENAS; i++)
        stats->arena_bytes += atomic_load_explicit(&store->arenas[i].held_bytes, memory_order_relaxed);
}

/** How far the running snapshot is, and what is known of those before. */
static void fill_snapshot_stats(struct bzd_core *core, blitzdb_stats_info *stats) {
    struct bzd_checkpoint *checkpoint = &core->checkpoint;
    struct bzd_checkpoint_progress *progress = &checkpoint->progress;
    /* This is read first: a caller that sees no snapshot running also sees the result of the last one. */
    stats->snapshot_running = bzd_checkpoint_is_running(checkpoint);
    stats->snapshots = atomic_load(&checkpoint->finished);
    /* Likewise, a caller that sees its changes saved also sees the time and size of that snapshot. */
    uint64_t saved_writes = atomic_load(&checkpoint->changes);
    stats->writes = bzd_store_count_writes(&core->store);
    stats->changes_since_snapshot = stats->writes - saved_writes;
    stats->last_snapshot_ms = atomic_load(&checkpoint->finished_ms);
    stats->last_snapshot_status = atomic_load(&checkpoint->status);
    stats->last_snapshot_took_ms = atomic_load(&checkpoint->took_ms);
    stats->last_snapshot_bytes = atomic_load(&checkpoint->size_bytes);
    if (stats->snapshot_running == 0)
        return;
    uint64_t now_ns = core->env.monotonic_ns(core->env.user);
    uint64_t began_ns = atomic_load(&progress->began_ns);
    stats->snapshot_took_ms = now_ns > began_ns ? (now_ns - began_ns) / 1000000 : 0;
    stats->snapshot_entries = atomic_load(&progress->entries);
    stats->snapshot_entries_total = atomic_load(&progress->entries_total);
    stats->snapshot_bytes = atomic_load(&progress->bytes);
    stats->snapshot_bytes_total = atomic_load(&progress->bytes_total);
}

static void fill_log_stats(struct bzd_core *core, blitzdb_stats_info *stats) {
    struct bzd_log *log = &core->log;
    bool has_files = core->has_log && !core->uses_consensus;
    stats->log_buffer_bytes = bzd_log_buffer_bytes(log);
    stats->log_position = position_of(core);
    stats->written_position = has_files ? atomic_load(&log->written) : stats->log_position;
    stats->durable_position = core->has_log ? atomic_load(&log->durable) : 0;
    stats->log_bytes = has_files ? bzd_checkpoint_log_bytes(&core->checkpoint) : 0;
    stats->syncs = atomic_load(&log->syncs);
    stats->log_enabled = core->has_log;
    stats->log_status = has_files ? atomic_load(&log->status) : BLITZDB_OK;
    stats->recovered_entries = core->recovered.entries;
    stats->recovered_records = core->recovered.records;
    stats->truncated_bytes = core->recovered.truncated_bytes;
}

blitzdb_status blitzdb_stats(blitzdb *db, blitzdb_stats_info *stats) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    blitzdb_stats_info filled = {0};
    if (stats == NULL || !bzd_struct_size_is_known(stats->struct_size, sizeof filled))
        return BLITZDB_INVALID;
    struct bzd_core *core = db->core;
    fill_snapshot_stats(core, &filled);
    fill_store_stats(&core->store, &filled);
    fill_log_stats(core, &filled);
    filled.memory_bytes = filled.arena_bytes + filled.table_bytes + filled.log_buffer_bytes;
    filled.struct_size = stats->struct_size;
    memcpy(stats, &filled, filled.struct_size);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_expiry_stats(blitzdb *db, uint64_t *average_ttl_ms_out, uint64_t *hashes_out) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (average_ttl_ms_out == NULL || hashes_out == NULL)
        return BLITZDB_INVALID;
    const struct bzd_store *store = &db->core->store;
    unsigned keyspace = bzd_store_keyspace(store, db->keyspace);
    int64_t now_ms = bzd_now_ms(db->core);
    uint64_t expiring = 0, hashes = 0;
    double ttl_sum_ms = 0;
    for (uint32_t i = 0; i < store->shard_count; i++) {
        const struct bzd_partition *partition = bzd_shard_partition(&store->shards[i], keyspace);
        const uint64_t count = bzd_partition_total(partition, BZD_TOTAL_EXPIRING);
        expiring += count;
        hashes += partition->with_deadlines;
        if (count > 0)
            ttl_sum_ms += bzd_shard_ttl_sum_ms(&store->shards[i], keyspace, now_ms);
    }
    *average_ttl_ms_out = expiring > 0 && ttl_sum_ms > 0 ? (uint64_t)(ttl_sum_ms / (double)expiring) : 0;
    *hashes_out = hashes;
    return BLITZDB_OK;
}

blitzdb_status blitzdb_settings(blitzdb *db, blitzdb_settings_info *settings) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (settings == NULL || !bzd_struct_size_is_known(settings->struct_size, sizeof *settings))
        return BLITZDB_INVALID;
    struct bzd_core *core = db->core;
    uint32_t durability = db->durability != BLITZDB_DURABILITY_DEFAULT ? db->durability : core->durability;
    const blitzdb_settings_info filled = {.struct_size = settings->struct_size,
                                          .path = core->dir,
                                          .memory_limit_bytes = atomic_load(&core->memory_limit),
                                          .eviction = atomic_load(&core->eviction),
                                          .durability = core->has_log ? durability : 0};
    memcpy(settings, &filled, filled.struct_size);
    return BLITZDB_OK;
}
