/**
 * @file
 * @brief Sizes and counters of a database.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_STATS_H
#define BLITZDB_STATS_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What blitzdb_stats() reports; counters run from open. */
typedef struct blitzdb_stats_info {
    size_t struct_size;        /**< sizeof(blitzdb_stats_info) as the caller compiled it */
    uint64_t keys;             /**< entries in all keyspaces, expired but not yet reclaimed ones included */
    uint64_t keys_with_expiry; /**< of these, entries that have an expiry */
    uint64_t memory_bytes;     /**< all memory below, together */
    uint64_t entry_bytes;      /**< entries as they are laid out: headers, keys and values */
    uint64_t arena_bytes;      /**< memory held for entries, including slack and read views */
    uint64_t table_bytes;      /**< buckets and overflow nodes */
    uint64_t log_buffer_bytes; /**< log buffers */
    uint64_t writes;           /**< records applied */
    uint64_t expired;          /**< entries reclaimed after their expiry */
    uint64_t evicted;          /**< entries removed for the memory limit */
    uint64_t log_position;     /**< end of the log, in bytes since the database was created */
    uint64_t written_position; /**< the log up to here was handed to the operating system */
    uint64_t durable_position; /**< the log up to here is on disk */
    uint64_t log_bytes;        /**< log that recovery would read now */
    uint64_t syncs;            /**< syncs of the log done */
    uint64_t snapshots; /**< snapshots finished; copies in other directories do not count, here and below */
    uint64_t changes_since_snapshot; /**< records since the last snapshot began */
    int64_t last_snapshot_ms;        /**< Unix time of the last finished snapshot of this handle, 0: none */
    int32_t last_snapshot_status;    /**< ::blitzdb_status of the last snapshot */
    uint32_t snapshot_running;       /**< 1 while a snapshot, or a copy in another directory, is written */
    uint32_t log_enabled;            /**< 1 if writes are logged */
    int32_t log_status;              /**< ::BLITZDB_OK, or why writes are refused */
    uint64_t recovered_entries;      /**< entries loaded from the snapshot at open */
    uint64_t recovered_records;      /**< log records replayed at open */
    uint64_t truncated_bytes;        /**< torn tail of the log, cut at open; ::BLITZDB_OPEN_DETACHED
                                          leaves it on disk and out of what it loads */
    uint64_t snapshot_took_ms;       /**< time since the running snapshot began; 0 if none runs, as the next
                                          four */
    uint64_t snapshot_entries;       /**< entries it has collected so far */
    uint64_t snapshot_entries_total; /**< entries there were when it began: about what it will collect */
    uint64_t snapshot_bytes;         /**< bytes of its file so far */
    uint64_t snapshot_bytes_total;   /**< about what the file will have */
    uint64_t last_snapshot_took_ms;  /**< time the last finished snapshot of this handle took */
    uint64_t last_snapshot_bytes;    /**< size of its file */
    /* The following fields exist since 0.1.2. */
    uint64_t expired_fields;     /**< fields of hashes that were reclaimed after their expiry */
    uint64_t watched_keys;       /**< distinct keys that have a watch of blitzdb_watch_create() */
    uint64_t lazy_free_pending;  /**< flushed keys and removed large collections that are still being freed */
    uint64_t lazy_free_finished; /**< flushed keys and removed large collections that have been freed */
} blitzdb_stats_info;

/** Initializer for blitzdb_stats_info. */
#define BLITZDB_STATS_INFO_INIT BLITZDB_INIT(blitzdb_stats_info)

/**
 * @brief Reports sizes and counters of the whole database.
 *
 * @param[in] db handle.
 * @param[in,out] stats `struct_size` must be set; the rest is filled.
 * @retval BLITZDB_OK filled; the numbers are not taken at one moment.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the shards; takes none of their locks, but that of the log's buffer for a moment.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stats(blitzdb *db, blitzdb_stats_info *stats);

/**
 * @brief Reports statistics about expiry in the handle's keyspace.
 *
 * Keys and fields that have expired count until they are reclaimed.
 *
 * @param[in] db handle.
 * @param[out] average_ttl_ms_out the mean time to live of the keys that have an expiry, or 0 if there are
 * none. It is up to 256 ms too low.
 * @param[out] hashes_out the number of hashes in which at least one field has an expiry.
 * @retval BLITZDB_OK both numbers were written; they are not taken at one moment.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the shards; takes no lock.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_expiry_stats(blitzdb *db, uint64_t *average_ttl_ms_out,
                                                                  uint64_t *hashes_out);

/** What blitzdb_settings() reports. */
typedef struct blitzdb_settings_info {
    size_t struct_size;          /**< sizeof(blitzdb_settings_info) as the caller compiled it */
    const char *path;            /**< the directory, or NULL; valid until the database is closed */
    uint64_t memory_limit_bytes; /**< the memory limit; 0 means none */
    uint32_t eviction;           /**< ::blitzdb_eviction */
    uint32_t durability;         /**< ::blitzdb_durability of writes through this handle; 0 without a log */
} blitzdb_settings_info;

/** Initializer for blitzdb_settings_info. */
#define BLITZDB_SETTINGS_INFO_INIT BLITZDB_INIT(blitzdb_settings_info)

/**
 * @brief Reports the current settings, for code that uses a database that it did not open.
 *
 * @param[in] db handle.
 * @param[in,out] settings `struct_size` must be set; the rest is filled.
 * @retval BLITZDB_OK filled.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_settings(blitzdb *db, blitzdb_settings_info *settings);

#ifdef __cplusplus
}
#endif

#endif
