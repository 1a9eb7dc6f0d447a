/**
 * @file
 * @brief Reads or compares a string, and deletes it or changes its expiry in the same step.
 *
 * Every call is atomic, and any thread may call it. A write is as durable as its handle. The calls also take
 * the handle of a section, a transaction or a batch. A batch calls no callback, and its commit fails if the
 * call would not return ::BLITZDB_OK. To compare and set, use blitzdb_set_with().
 */
#ifndef BLITZDB_STRING_UPDATE_H
#define BLITZDB_STRING_UPDATE_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/expiry.h>
#include <blitzdb/read.h>
#include <blitzdb/types.h>
#include <blitzdb/write.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Deletes a string if it has a certain value, or if it has any other (Redis DELEX).
 *
 * This is how the holder of a lock releases it without releasing the lock of somebody else.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] condition ::BLITZDB_IF_EQUAL or ::BLITZDB_IF_NOT_EQUAL.
 * @param[in] expected,expected_size the value to compare with; NULL only with 0.
 * @retval BLITZDB_OK deleted.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_CONDITION_FAILED the condition is false.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + expected_size).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_del_if(blitzdb *db, const void *key, size_t key_size,
                                                            uint32_t condition, const void *expected,
                                                            size_t expected_size);

/**
 * @brief Reads a string and deletes it (Redis GETDEL).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] view sees the string and its expiry before the change; may be NULL. It is called under the write
 * lock, so it must be short and must not call the database. If the call fails afterwards, the key is
 * unchanged.
 * @param[in] user passed to `view`.
 * @retval BLITZDB_OK deleted.
 * @retval BLITZDB_NOT_FOUND the key does not exist; `view` was not called.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_get_and_del(blitzdb *db, const void *key,
                                                                 size_t key_size, blitzdb_view_fn view,
                                                                 void *user);

/**
 * @brief Reads a string and sets or removes its expiry (Redis GETEX).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] expire_at_ms Unix time in milliseconds. A past time deletes the key. 0 without a flag removes
 * the expiry.
 * @param[in] flags 0, or ::BLITZDB_EXPIRE_FROM_NOW if `expire_at_ms` counts from now.
 * @param[in] view sees the string and its expiry before the change; may be NULL. It is called under the write
 * lock, so it must be short and must not call the database. If the call fails afterwards, the key is
 * unchanged.
 * @param[in] user passed to `view`.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist; `view` was not called.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_get_and_expire(blitzdb *db, const void *key,
                                                                    size_t key_size, int64_t expire_at_ms,
                                                                    unsigned flags, blitzdb_view_fn view,
                                                                    void *user);

#ifdef __cplusplus
}
#endif

#endif
