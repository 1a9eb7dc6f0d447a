#ifndef BLITZDB_OPTIONS_H
#define BLITZDB_OPTIONS_H 
#include <stddef.h>
#include <stdint.h>
#include <blitzdb/durability.h>
#include <blitzdb/env.h>
#include <blitzdb/eviction.h>
#include <blitzdb/types.h>
#ifdef __cplusplus
extern "C" {
#endif
enum blitzdb_open_flags {
    BLITZDB_OPEN_MUST_EXIST = 1,
    BLITZDB_OPEN_MUST_CREATE = 2,
    BLITZDB_OPEN_NO_LOG = 4,
    BLITZDB_OPEN_DETACHED = 8,
    BLITZDB_OPEN_WITH_THREAD = 16,
    BLITZDB_OPEN_COPY = 32,
    BLITZDB_OPEN_AGREED = 64,
};
enum blitzdb_background {
    BLITZDB_BACKGROUND_CALLER = 0,
    BLITZDB_BACKGROUND_THREAD = 1,
};
enum blitzdb_log_level {
    BLITZDB_LOG_ERROR = 1,
    BLITZDB_LOG_WARNING = 2,
    BLITZDB_LOG_INFO = 3,
    BLITZDB_LOG_DEBUG = 4,
};
typedef void (*blitzdb_log_fn)(void *user, int level, const char *module, const char *message);
enum blitzdb_phase {
    BLITZDB_PHASE_SNAPSHOT = 1,
    BLITZDB_PHASE_LOG = 2,
};
typedef struct blitzdb_progress {
    size_t struct_size;
    uint32_t phase;
    uint32_t reserved;
    uint64_t bytes_done;
    uint64_t bytes_total;
    uint64_t records_done;
} blitzdb_progress;
typedef int (*blitzdb_progress_fn)(void *user, const blitzdb_progress *progress);
typedef struct blitzdb_options {
    size_t struct_size;
    uint32_t flags;
    uint32_t durability;
    uint32_t sync_interval_ms;
    uint32_t eviction;
    uint64_t memory_limit_bytes;
    uint32_t background;
    uint32_t snapshot_interval_s;
    uint64_t snapshot_min_changes;
    uint64_t
        snapshot_log_bytes;
    uint32_t shard_count;
    uint32_t reserved;
    uint64_t log_segment_bytes;
    uint64_t log_buffer_bytes;
    const blitzdb_env *env;
    blitzdb_log_fn log;
    void *log_user;
    uint32_t log_level;
    uint32_t reserved2;
    blitzdb_error *error;
    blitzdb_progress_fn progress;
    void *progress_user;
    uint32_t recovery_threads;
    uint32_t reserved3;
} blitzdb_options;
#define BLITZDB_OPTIONS_INIT BLITZDB_INIT(blitzdb_options)
#ifdef __cplusplus
}
#endif
#endif
