#ifndef BLITZDB_STATS_H
#define BLITZDB_STATS_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct blitzdb_stats_info {
    size_t struct_size;
    uint64_t keys;
    uint64_t keys_with_expiry;
    uint64_t memory_bytes;
    uint64_t entry_bytes;
    uint64_t arena_bytes;
    uint64_t table_bytes;
    uint64_t log_buffer_bytes;
    uint64_t writes;
    uint64_t expired;
    uint64_t evicted;
    uint64_t log_position;
    uint64_t written_position;
    uint64_t durable_position;
    uint64_t log_bytes;
    uint64_t syncs;
    uint64_t snapshots;
    uint64_t changes_since_snapshot;
    int64_t last_snapshot_ms;
    int32_t last_snapshot_status;
    uint32_t snapshot_running;
    uint32_t log_enabled;
    int32_t log_status;
    uint64_t recovered_entries;
    uint64_t recovered_records;
    uint64_t truncated_bytes;
    uint64_t snapshot_took_ms;
    uint64_t snapshot_entries;
    uint64_t snapshot_entries_total;
    uint64_t snapshot_bytes;
    uint64_t snapshot_bytes_total;
    uint64_t last_snapshot_took_ms;
    uint64_t last_snapshot_bytes;
} blitzdb_stats_info;
#define BLITZDB_STATS_INFO_INIT BLITZDB_INIT(blitzdb_stats_info)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stats(blitzdb *db, blitzdb_stats_info *stats);
typedef struct blitzdb_settings_info {
    size_t struct_size;
    const char *path;
    uint64_t memory_limit_bytes;
    uint32_t eviction;
    uint32_t durability;
} blitzdb_settings_info;
#define BLITZDB_SETTINGS_INFO_INIT BLITZDB_INIT(blitzdb_settings_info)
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_settings(blitzdb *db, blitzdb_settings_info *settings);
#ifdef __cplusplus
}
#endif
#endif
