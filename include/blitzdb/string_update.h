/**
 * @file
 * @brief Reads or tests strings, and sets them, deletes them or changes their expiry in the same step.
 *
 * Every call is atomic, and any thread may call it. A write is as durable as its handle. The calls also take
 * the handle of a section, a transaction or a batch. A batch calls no callback, and its commit fails if the
 * call would not return ::BLITZDB_OK. To compare and set, use blitzdb_set_with().
 */
#ifndef BLITZDB_STRING_UPDATE_H
#define BLITZDB_STRING_UPDATE_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/collection.h>
#include <blitzdb/expiry.h>
#include <blitzdb/read.h>
#include <blitzdb/types.h>
#include <blitzdb/write.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Deletes a string if it equals a given value, or if it differs from that value (Redis DELEX).
 *
 * Use it to release a lock only if it still holds your own token.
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

/**
 * @brief Sets several keys atomically, with one condition and one expiry for all (Redis MSET, MSETNX,
 * MSETEX).
 *
 * The condition is checked for all keys before the first is set. A key that is named twice gets its last
 * value.
 *
 * @param[in] db any handle except that of a value.
 * @param[in] count,keys at least one key, each with its keyspace.
 * @param[in] values one element for each key. Its `data` and `size` are the value, which is copied.
 * @param[in] options as for blitzdb_set_with(), or NULL. The condition may only be ::BLITZDB_IF_ABSENT or
 * ::BLITZDB_IF_PRESENT, and `old_value_out` must be NULL.
 * @retval BLITZDB_OK all keys are set.
 * @retval BLITZDB_CONDITION_FAILED the condition is false for at least one key; no key is set.
 * @retval BLITZDB_OUT_OF_RANGE the expiry is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the keys and values.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_many(blitzdb *db, size_t count,
                                                              const blitzdb_key keys[],
                                                              const blitzdb_element values[],
                                                              const blitzdb_set_options *options);

/**
 * Tests the present value of a key, and returns non-zero to allow a write. It runs under the key's write
 * lock, so it must be short and must not call the database.
 */
typedef int (*blitzdb_predicate_fn)(void *user, const blitzdb_view_entry *entry);

/**
 * @brief Sets a string if a predicate accepts the present value (Redis SET with IFDEQ or IFDNE).
 *
 * @param[in] db any handle except that of a value or a batch. A batch is refused because it could call the
 * predicate only after this call has returned.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] value,value_size the value: 0 to 512 MiB, copied; NULL only with 0.
 * @param[in] options NULL, or an expiry as for blitzdb_set_with(). Its other members must be zero.
 * @param[in] predicate called at most once. If the key does not exist, the entry's `value` is NULL.
 * @param[in] user the argument of `predicate`.
 * @retval BLITZDB_OK set.
 * @retval BLITZDB_CONDITION_FAILED the predicate returned 0.
 * @retval BLITZDB_WRONG_TYPE the key holds another type; the predicate was not called.
 * @retval BLITZDB_OUT_OF_RANGE the expiry is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + value_size), and the predicate.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_when(blitzdb *db, const void *key, size_t key_size,
                                                              const void *value, size_t value_size,
                                                              const blitzdb_set_options *options,
                                                              blitzdb_predicate_fn predicate, void *user);

/**
 * @brief Deletes a string if a predicate accepts its value (Redis DELEX with IFDEQ or IFDNE).
 *
 * @param[in] db any handle except that of a value or a batch. A batch is refused because it could call the
 * predicate only after this call has returned.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] predicate called once if the key holds a string.
 * @param[in] user the argument of `predicate`.
 * @retval BLITZDB_OK deleted.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_CONDITION_FAILED the predicate returned 0.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size), and the predicate.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_del_when(blitzdb *db, const void *key, size_t key_size,
                                                              blitzdb_predicate_fn predicate, void *user);

#ifdef __cplusplus
}
#endif

#endif
