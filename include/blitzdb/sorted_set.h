/**
 * @file
 * @brief Sorted sets, whose distinct members are ordered by score, and by their bytes where scores are equal.
 *
 * collection.h has the calls for several members at once, conditional writes, ranges and pops. value.h has
 * unions, intersections and differences. A score is any double except NaN, and -0 is stored as 0.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_SORTED_SET_H
#define BLITZDB_SORTED_SET_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Adds a member, or updates its score.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] member,member_size the member.
 * @param[in] score its score.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_A_NUMBER the score is NaN.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_add(blitzdb *db, const void *key,
                                                                    size_t key_size, const void *member,
                                                                    size_t member_size, double score);

/**
 * @brief Returns the score of a member.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] member,member_size the member.
 * @param[out] score_out its score.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key or the member does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_score(blitzdb *db, const void *key,
                                                                      size_t key_size, const void *member,
                                                                      size_t member_size, double *score_out);

/**
 * @brief Returns the rank of a member, which is the number of members before it.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] member,member_size the member.
 * @param[in] flags 0, or ::BLITZDB_RANGE_REVERSE to count the members after it.
 * @param[out] rank_out receives the rank.
 * @param[out] score_out its score; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key or the member does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_rank(blitzdb *db, const void *key,
                                                                     size_t key_size, const void *member,
                                                                     size_t member_size, unsigned flags,
                                                                     uint64_t *rank_out, double *score_out);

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
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_remove(blitzdb *db, const void *key,
                                                                       size_t key_size, const void *member,
                                                                       size_t member_size);

/**
 * @brief Adds to the score of a member. An absent member has the score 0.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] member,member_size the member.
 * @param[in] delta the amount to add.
 * @param[in] flags the conditions of ::blitzdb_element_flags.
 * @param[out] score_out the sum; may be NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_CONDITION_FAILED a condition did not hold.
 * @retval BLITZDB_NOT_A_NUMBER the sum is NaN.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_increment(blitzdb *db, const void *key,
                                                                          size_t key_size, const void *member,
                                                                          size_t member_size, double delta,
                                                                          unsigned flags, double *score_out,
                                                                          blitzdb_outcome *outcome_out);

/**
 * @brief Stores a range of a sorted set under another key (ZRANGESTORE).
 *
 * @param[in] db any handle except that of a value.
 * @param[in] source the key that is read.
 * @param[in] target loses its old value and its expiry. It is removed if the range is empty.
 * @param[in] range which members; NULL selects all.
 * @param[out] outcome_out the `length` of the result; `removed` is 1 if the target existed. May be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(n log n) for n members in the range.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_store_range(blitzdb *db,
                                                                            const blitzdb_key *source,
                                                                            const blitzdb_key *target,
                                                                            const blitzdb_range *range,
                                                                            blitzdb_outcome *outcome_out);

#ifdef __cplusplus
}
#endif

#endif
