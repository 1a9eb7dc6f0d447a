/**
 * @file
 * @brief Finds the longest common subsequence (LCS) of two strings.
 */
#ifndef BLITZDB_LCS_H
#define BLITZDB_LCS_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Options of blitzdb_lcs(). */
typedef struct blitzdb_lcs_options {
    size_t struct_size;    /**< sizeof(blitzdb_lcs_options) */
    size_t match_size_min; /**< shorter matches are left out of `matches`, but not out of `text`; default 0 */
    uint64_t work_max;     /**< the limit of (n + 1) * (m + 1) for strings of n and m bytes; default 2^27 */
} blitzdb_lcs_options;

/** Consecutive bytes of the subsequence that are also consecutive in both strings. */
typedef struct blitzdb_lcs_match {
    size_t first_offset;  /**< where the match begins in the first string */
    size_t second_offset; /**< where the match begins in the second string */
    size_t size;          /**< its length in bytes */
} blitzdb_lcs_match;

/** A longest common subsequence. It is one block of memory, with all that it points to. */
typedef struct blitzdb_lcs_result {
    const void *text;                 /**< the subsequence */
    size_t size;                      /**< its length in bytes */
    const blitzdb_lcs_match *matches; /**< where it is in the strings; the last match comes first */
    size_t match_count;               /**< the number of matches */
} blitzdb_lcs_result;

/**
 * @brief Finds the longest common subsequence of two strings (Redis LCS).
 *
 * An absent key counts as an empty string. Of several longest subsequences, the call returns the same one as
 * Redis. Both strings are copied at one moment, and compared after the locks are released.
 *
 * @param[in] db the handle of a database, a section or a transaction.
 * @param[in] first,first_size the first key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] second,second_size the second key.
 * @param[in] options may be NULL.
 * @param[out] statuses_out NULL, or two statuses. Once the keys were read, each gets ::BLITZDB_OK,
 * ::BLITZDB_NOT_FOUND or ::BLITZDB_WRONG_TYPE, even if the call fails.
 * @param[out] result_out the result.
 * @retval BLITZDB_OK found; the subsequence may be empty.
 * @retval BLITZDB_WRONG_TYPE a key holds another type.
 * @retval BLITZDB_TOO_LARGE the strings are too long for `work_max`, or a key is larger than 512 MiB.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release the result with blitzdb_free().
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * O(n * m / 64) in time and in words of memory, for strings of n and m bytes.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_lcs(blitzdb *db, const void *first, size_t first_size,
                                                         const void *second, size_t second_size,
                                                         const blitzdb_lcs_options *options,
                                                         blitzdb_status statuses_out[],
                                                         blitzdb_lcs_result **result_out);

#ifdef __cplusplus
}
#endif

#endif
