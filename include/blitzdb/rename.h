/**
 * @file
 * @brief Gives a key another name, or moves it to another keyspace.
 *
 * These calls work on keys of every type and keep the expiry. A large value is neither copied nor logged
 * again. To keep the old key as well, use blitzdb_copy() of value.h.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_RENAME_H
#define BLITZDB_RENAME_H

#include <stddef.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Renames a key, and replaces what the new name held.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the present name: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] new_key,new_key_size the new name. If it is the present one, nothing changes.
 * @retval BLITZDB_OK renamed.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_DUPLICATE a unique index refuses the value under its new key.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the keys.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_rename(blitzdb *db, const void *key, size_t key_size,
                                                            const void *new_key, size_t new_key_size);

/**
 * @brief Renames a key unless the new name is taken.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the present name: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] new_key,new_key_size the new name.
 * @retval BLITZDB_OK renamed.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_CONDITION_FAILED a key with the new name exists; nothing was changed.
 * @retval BLITZDB_DUPLICATE a unique index refuses the value under its new key.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the keys.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_rename_if_absent(blitzdb *db, const void *key,
                                                                      size_t key_size, const void *new_key,
                                                                      size_t new_key_size);

/**
 * @brief Moves a key from the keyspace of the handle to another one, unless its name is taken there.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] keyspace the number of the keyspace that receives the key.
 * @retval BLITZDB_OK moved.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_CONDITION_FAILED that keyspace has a key of this name; nothing was changed.
 * @retval BLITZDB_DUPLICATE a unique index refuses the value under its new key.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the keys.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_move(blitzdb *db, const void *key, size_t key_size,
                                                          unsigned keyspace);

#ifdef __cplusplus
}
#endif

#endif
