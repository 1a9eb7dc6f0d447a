/**
 * @file
 * @brief Sorted sets: different members under one key, in the order of their scores, then of their bytes.
 *
 * Many members at once, conditions, ranges and pops are in collection.h; unions, intersections and
 * differences in value.h. A score is any double but NaN; -0 is kept as 0.
 */
#ifndef BLITZDB_SORTED_SET_H
#define BLITZDB_SORTED_SET_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Adds a member, or gives it another score.
 *
 * @collection_key
 * @param[in] member,member_size the member.
 * @param[in] score its score.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_A_NUMBER the score is NaN.
 * @collection_write
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_add(blitzdb *db, const void *key,
                                                                    size_t key_size, const void *member,
                                                                    size_t member_size, double score);

/**
 * @brief Tells the score of a member.
 *
 * @collection_key
 * @param[in] member,member_size the member.
 * @param[out] score_out its score.
 * @retval BLITZDB_OK told.
 * @retval BLITZDB_NOT_FOUND no such key or member.
 * @collection_read
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_score(blitzdb *db, const void *key,
                                                                      size_t key_size, const void *member,
                                                                      size_t member_size, double *score_out);

/**
 * @brief Tells how many members stand before one.
 *
 * @collection_key
 * @param[in] member,member_size the member.
 * @param[in] flags 0, or ::BLITZDB_RANGE_REVERSE: behind it.
 * @param[out] rank_out their number.
 * @param[out] score_out its score; may be NULL.
 * @retval BLITZDB_OK told.
 * @retval BLITZDB_NOT_FOUND no such key or member.
 * @collection_read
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
 * @collection_key
 * @param[in] member,member_size the member.
 * @retval BLITZDB_OK removed.
 * @retval BLITZDB_NOT_FOUND no such key or member.
 * @collection_write
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_remove(blitzdb *db, const void *key,
                                                                       size_t key_size, const void *member,
                                                                       size_t member_size);

/**
 * @brief Adds to the score of a member; that of an absent one is 0.
 *
 * @collection_key
 * @param[in] member,member_size the member.
 * @param[in] delta what is added.
 * @param[in] flags the conditions of ::blitzdb_element_flags.
 * @param[out] score_out the sum; may be NULL.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_CONDITION_FAILED a condition did not hold.
 * @retval BLITZDB_NOT_A_NUMBER the sum is NaN.
 * @collection_write
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_increment(blitzdb *db, const void *key,
                                                                          size_t key_size, const void *member,
                                                                          size_t member_size, double delta,
                                                                          unsigned flags, double *score_out,
                                                                          blitzdb_outcome *outcome_out);

#ifdef __cplusplus
}
#endif

#endif
