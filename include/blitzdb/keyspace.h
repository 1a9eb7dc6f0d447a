/**
 * @file
 * @brief Whole keyspaces: count, empty, exchange.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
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
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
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
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the keys of the whole database; every shard is locked meanwhile.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_flush_keyspace(blitzdb *db);

/**
 * @brief Removes every key of every keyspace.
 *
 * @param[in] db handle.
 * @retval BLITZDB_OK removed.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the tables, not in the keys; every shard is locked meanwhile.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_flush_all(blitzdb *db);

/**
 * @brief Exchanges two keyspaces: whoever uses one sees the keys of the other.
 *
 * @param[in] db any handle of the database.
 * @param[in] first,second 0 to ::BLITZDB_KEYSPACES - 1; the same twice changes nothing.
 * @retval BLITZDB_OK exchanged.
 * @retval BLITZDB_INVALID no such keyspace, or `db` is NULL; nothing was changed, fix the call.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant, whatever the keys: only two numbers change; every shard is locked for that.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_swap_keyspaces(blitzdb *db, unsigned first,
                                                                    unsigned second);

#ifdef __cplusplus
}
#endif

#endif
