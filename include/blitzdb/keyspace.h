/**
 * @file
 * @brief Whole keyspaces: count, empty, exchange.
 *
 * Each keyspace has tables of its own, so these calls, scans and random keys cost only what their own
 * keyspace holds. blitzdb_options::keyspaces sets how many keyspaces there are.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_KEYSPACE_H
#define BLITZDB_KEYSPACE_H

#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Counts the entries of the keyspace, expired ones that were not reclaimed yet included.
 *
 * @param[in] db handle.
 * @param[out] keys_out number of keys.
 * @param[out] keys_with_expiry_out how many of them have an expiry; may be NULL.
 * @retval BLITZDB_OK counted, without any lock: concurrent writes may or may not be in it.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the shards.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_count(blitzdb *db, uint64_t *keys_out,
                                                           uint64_t *keys_with_expiry_out);

/**
 * @brief Removes every key of the keyspace.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK removed.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the keys of the keyspace. Other threads wait only while its tables are detached.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_flush_keyspace(blitzdb *db);

/**
 * @brief Removes every key of every keyspace.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK removed.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the keys. Other threads wait only while the tables are detached.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_flush_all(blitzdb *db);

/** What blitzdb_flush() does; flags, combined with `|`. */
enum blitzdb_flush_flags {
    BLITZDB_FLUSH_ALL = 1,   /**< Empties every keyspace, not only that of the handle. */
    BLITZDB_FLUSH_ASYNC = 2, /**< Leaves freeing the memory to the background thread or to blitzdb_pump(). */
};

/**
 * @brief Removes every key of the keyspace or of the database, and can return before their memory is freed.
 *
 * The keys are gone for all threads when the call returns. blitzdb_stats_info::lazy_free_pending counts those
 * that have yet to be freed; a write that needs their memory frees them instead of evicting others. Through
 * the handle of a section, the memory is freed once blitzdb_section_end() has released the locks.
 *
 * @param[in] db handle.
 * @param[in] flags ::blitzdb_flush_flags.
 * @retval BLITZDB_OK removed.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the shards with ::BLITZDB_FLUSH_ASYNC, and otherwise in the keys that are removed.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_flush(blitzdb *db, uint32_t flags);

/**
 * @brief Exchanges two keyspaces: whoever uses one sees the keys of the other.
 *
 * @param[in] db any handle of the database.
 * @param[in] first,second below blitzdb_keyspace_count(); the same twice changes nothing.
 * @retval BLITZDB_OK exchanged.
 * @retval BLITZDB_INVALID no such keyspace, or `db` is NULL; nothing was changed, fix the call.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the number of watches, and independent of the number of keys. Every shard is locked meanwhile.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_swap_keyspaces(blitzdb *db, unsigned first,
                                                                    unsigned second);

/**
 * @brief Returns the number of keyspaces, which blitzdb_options::keyspaces has set.
 *
 * @param[in] db any handle of the database.
 * @return 1 to ::BLITZDB_KEYSPACES_MAX, or 0 if `db` is NULL.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API unsigned blitzdb_keyspace_count(const blitzdb *db);

/**
 * @brief Returns the hash slot of a key, as Redis Cluster computes it.
 *
 * If the key has a hash tag, as `{user1}:name` does, only the tag decides.
 *
 * @param[in] key,key_size the key.
 * @return a number below ::BLITZDB_SLOTS.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.2
 */
BLITZDB_API unsigned blitzdb_slot_of(const void *key, size_t key_size);

/**
 * @brief Counts the keys of the keyspace in a hash slot, including expired ones that are not yet removed.
 *
 * @param[in] db handle.
 * @param[in] slot below ::BLITZDB_SLOTS.
 * @param[out] keys_out number of keys.
 * @retval BLITZDB_OK counted, without any lock: concurrent writes may or may not be in it.
 * @retval BLITZDB_UNSUPPORTED the database was not opened with ::BLITZDB_OPEN_COUNT_SLOTS.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_count_slot(blitzdb *db, unsigned slot,
                                                                uint64_t *keys_out);

#ifdef __cplusplus
}
#endif

#endif
