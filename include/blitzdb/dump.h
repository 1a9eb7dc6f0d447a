/**
 * @file
 * @brief Serializes one value of any type in the format of Redis's DUMP and RESTORE.
 *
 * A *payload* holds a value with a version and a checksum, but not its key or the key's expiry. Payloads of
 * Redis up to 8.8 and of Valkey 9 can be restored. A dump uses the oldest version that can hold the value, so
 * Redis 5 accepts it unless it has hash fields that expire or is a stream with groups or deleted entries.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_DUMP_H
#define BLITZDB_DUMP_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Versions of RDB, the format of payloads, by the first server that reads them. */
enum blitzdb_rdb_version {
    BLITZDB_RDB_REDIS_5 = 9,    /**< has streams */
    BLITZDB_RDB_REDIS_7 = 10,   /**< counts the entries added to a stream and those read by a group */
    BLITZDB_RDB_REDIS_7_2 = 11, /**< records when a consumer was last active */
    BLITZDB_RDB_REDIS_7_4 = 12, /**< has hash fields that expire */
    BLITZDB_RDB_REDIS_8_8 = 14, /**< has pending entries that belong to no consumer */
    BLITZDB_RDB_VALKEY_9 = 80,  /**< has hash fields that expire, in another encoding */
};

/** Options of a dump, combined with `|`. */
enum blitzdb_dump_flags {
    BLITZDB_DUMP_FOR_VALKEY = 1,      /**< where Redis and Valkey differ, writes what Valkey reads */
    BLITZDB_DUMP_WITHOUT_ENTRIES = 2, /**< omits a stream's entries and last id, so that XADD can follow */
};

/** How a value is serialized. */
typedef struct blitzdb_dump_options {
    size_t struct_size; /**< sizeof(blitzdb_dump_options) */
    uint32_t flags;     /**< ::blitzdb_dump_flags */
    /**
     * The newest RDB version, 9 to 14, in which a stream is written. Data that needs a newer version is
     * omitted. The default is 14, which omits nothing.
     */
    uint32_t stream_version;
    /**
     * If a stream consumer's seen time or active time is exactly 1, the dump writes this time instead. A
     * database records the time 1 while it replays a log with its clock stopped. By default such times are
     * written unchanged.
     */
    int64_t replayed_ms;
} blitzdb_dump_options;

/** Initializer for blitzdb_dump_options. */
#define BLITZDB_DUMP_OPTIONS_INIT BLITZDB_INIT(blitzdb_dump_options)

/**
 * @brief Serializes the value of a key (DUMP).
 *
 * A collection is read from a copy-on-write view, so writers are not blocked.
 *
 * @param[in] db any handle except that of a batch.
 * @param[in] key,key_size the key.
 * @param[in] options NULL selects the defaults.
 * @param[out] payload_out,size_out the payload and its size.
 * @param[out] expire_at_ms_out the key's expiry as a Unix time in milliseconds, or 0; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key is absent.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release the payload with blitzdb_free().
 * @par Complexity
 * linear in the size of the value.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_dump(blitzdb *db, const void *key, size_t key_size,
                                                          const blitzdb_dump_options *options,
                                                          void **payload_out, size_t *size_out,
                                                          int64_t *expire_at_ms_out);

/** How a value is restored. At most one of the two times may be set. */
typedef struct blitzdb_restore_options {
    size_t struct_size;   /**< sizeof(blitzdb_restore_options) */
    uint32_t replace;     /**< if not 0, the key may exist already */
    uint32_t reserved;    /**< must be zero */
    int64_t ttl_ms;       /**< the key expires after this many milliseconds; default: never */
    int64_t expire_at_ms; /**< the key expires at this Unix time in milliseconds; default: never */
} blitzdb_restore_options;

/** Initializer for blitzdb_restore_options: a new key without an expiry. */
#define BLITZDB_RESTORE_OPTIONS_INIT BLITZDB_INIT(blitzdb_restore_options)

/**
 * @brief Gives a key the value of a payload (RESTORE).
 *
 * The payload is checked completely and decoded before the key is locked. If the expiry has passed, or all
 * fields of a hash have expired, the key is absent afterwards.
 *
 * @param[in] db any handle except that of a value. A batch copies the payload and decodes it at its commit.
 * @param[in] key,key_size the key.
 * @param[in] payload,size the payload.
 * @param[in] options NULL selects the defaults.
 * @param[out] outcome_out `added` is 1 if the value was stored. Otherwise the value had already expired, and
 * `removed` is 1 if the call deleted an old value of the key. May be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CONDITION_FAILED the key exists, and `replace` is not set.
 * @retval BLITZDB_DAMAGED_PAYLOAD the payload is damaged, or holds an unknown type such as that of a module.
 * @retval BLITZDB_OUT_OF_RANGE an expiry is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the value.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_restore(blitzdb *db, const void *key, size_t key_size,
                                                             const void *payload, size_t size,
                                                             const blitzdb_restore_options *options,
                                                             blitzdb_outcome *outcome_out);

#ifdef __cplusplus
}
#endif

#endif
