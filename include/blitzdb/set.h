/**
 * @file
 * @brief Sets, which hold distinct members under one key.
 *
 * collection.h has the calls for several members at once, iteration and the length. value.h has unions,
 * intersections and differences.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_SET_H
#define BLITZDB_SET_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Adds a member.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] member,member_size the member.
 * @retval BLITZDB_OK the member was added, or already existed.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_add(blitzdb *db, const void *key, size_t key_size,
                                                             const void *member, size_t member_size);

/**
 * @brief Tests whether a set contains a member.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] member,member_size the member.
 * @retval BLITZDB_OK the set contains the member.
 * @retval BLITZDB_NOT_FOUND the set does not contain the member.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_contains(blitzdb *db, const void *key,
                                                                  size_t key_size, const void *member,
                                                                  size_t member_size);

/**
 * @brief Removes a member.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] member,member_size the member.
 * @retval BLITZDB_OK removed.
 * @retval BLITZDB_NOT_FOUND the key or the member does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_remove(blitzdb *db, const void *key, size_t key_size,
                                                                const void *member, size_t member_size);

/**
 * @brief Removes members that are chosen at random.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count the maximum number of members to remove.
 * @param[in] see,user called for each element after the removal, when `outcome_out` is already set; may be
 * NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_pop(blitzdb *db, const void *key, size_t key_size,
                                                             uint64_t count, blitzdb_element_fn see,
                                                             void *user, blitzdb_outcome *outcome_out);

/**
 * @brief Atomically moves a member to another set.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] to,to_size the key of the target set. If it equals `key`, nothing changes.
 * @param[in] member,member_size the member.
 * @param[out] outcome_out `added` refers to the target, and `removed` and `length` to the source. May be
 * NULL.
 * @retval BLITZDB_OK moved.
 * @retval BLITZDB_NOT_FOUND the key or the member does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_move(blitzdb *db, const void *key, size_t key_size,
                                                              const void *to, size_t to_size,
                                                              const void *member, size_t member_size,
                                                              blitzdb_outcome *outcome_out);

#ifdef __cplusplus
}
#endif

#endif
