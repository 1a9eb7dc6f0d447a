/**
 * @file
 * @brief Adds to a decimal number with the precision and the formatting of Redis.
 *
 * These calls compute with `long double` and store at most 17 decimals, so on x86-64 0.1 + 0.2 is stored as
 * `0.3`. blitzdb_increment_double() computes with `double`, and stores `0.30000000000000004`. The numbers are
 * passed as text, because few languages have a `long double`.
 *
 * Every call is atomic, and any thread may call it. A write is as durable as its handle. The calls also take
 * the handle of a section or of a transaction. The writes also take the handle of a batch: they then run at
 * the commit and set no outputs. After a failure the outputs are undefined, unless the function's description
 * says otherwise.
 */
#ifndef BLITZDB_DECIMAL_H
#define BLITZDB_DECIMAL_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The size of a buffer that holds any sum. A number that is read must be shorter than this. */
#define BLITZDB_DECIMAL_SIZE_MAX 5120

/**
 * @brief Adds to the number in a string, and keeps its expiry (Redis INCRBYFLOAT). An absent key counts as 0.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] delta,delta_size the number to add, as text that strtold() reads completely in the C locale.
 * @param[out] sum_out NULL, or ::BLITZDB_DECIMAL_SIZE_MAX bytes that receive the stored text, which is not
 * terminated.
 * @param[out] sum_size_out the size of that text; may be NULL.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NOT_A_NUMBER the stored value or `delta` is not a number.
 * @retval BLITZDB_OUT_OF_RANGE the sum is not finite.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + digits).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_increment_decimal(blitzdb *db, const void *key,
                                                                       size_t key_size, const void *delta,
                                                                       size_t delta_size, char *sum_out,
                                                                       size_t *sum_size_out);

/**
 * @brief Adds to the number in a field of a hash, and keeps its expiry (Redis HINCRBYFLOAT). An absent field
 * counts as 0.
 *
 * @param[in] db any handle, including that of a value.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] field,field_size the field: 0 to 512 MiB; NULL only with 0.
 * @param[in] delta,delta_size the number to add, as text that strtold() reads completely in the C locale.
 * @param[out] sum_out NULL, or ::BLITZDB_DECIMAL_SIZE_MAX bytes that receive the stored text, which is not
 * terminated.
 * @param[out] sum_size_out the size of that text; may be NULL.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NOT_A_NUMBER the stored value or `delta` is not a number.
 * @retval BLITZDB_OUT_OF_RANGE the sum is not finite.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + field_size + digits + log(fields)).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_increment_decimal(
    blitzdb *db, const void *key, size_t key_size, const void *field, size_t field_size, const void *delta,
    size_t delta_size, char *sum_out, size_t *sum_size_out);

#ifdef __cplusplus
}
#endif

#endif
