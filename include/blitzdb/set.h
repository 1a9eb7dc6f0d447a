/**
 * @file
 * @brief Sets: different members under one key.
 *
 * Many members at once, all members and their number are in collection.h; unions, intersections and
 * differences in value.h.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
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
 * @retval BLITZDB_OK it is there, whether or not it was.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_add(blitzdb *db, const void *key, size_t key_size,
                                                             const void *member, size_t member_size);

/**
 * @brief Tells whether a member is there.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] member,member_size the member.
 * @retval BLITZDB_OK it is.
 * @retval BLITZDB_NOT_FOUND it is not.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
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
 * @retval BLITZDB_NOT_FOUND no such key or member.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_remove(blitzdb *db, const void *key, size_t key_size,
                                                                const void *member, size_t member_size);

/**
 * @brief Removes members that are drawn at random.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count so many, or all there are.
 * @param[in] see,user called for each when they are gone, and `outcome_out` is written; may be NULL.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if there was none.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_pop(blitzdb *db, const void *key, size_t key_size,
                                                             uint64_t count, blitzdb_element_fn see,
                                                             void *user, blitzdb_outcome *outcome_out);

/**
 * @brief Moves a member to another set, in one step.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] to,to_size the key of that one; if it is the same, nothing changes.
 * @param[in] member,member_size the member.
 * @param[out] outcome_out `added` to that one; `removed` from, and `length` of, this one. May be NULL.
 * @retval BLITZDB_OK moved.
 * @retval BLITZDB_NOT_FOUND no such key or member.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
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
