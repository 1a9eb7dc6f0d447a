/**
 * @file
 * @brief Hashes, which map fields to values under one key. Each field can have its own expiry.
 *
 * collection.h has the calls for several fields at once, conditional writes, iteration and the length.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_HASH_H
#define BLITZDB_HASH_H

#include <blitzdb/collection.h>
#include <blitzdb/expiry.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Sets a field, and clears any expiry that the field had.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] field,field_size the field.
 * @param[in] value,value_size its value; copied.
 * @retval BLITZDB_OK set.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_set(blitzdb *db, const void *key, size_t key_size,
                                                              const void *field, size_t field_size,
                                                              const void *value, size_t value_size);

/**
 * @brief Copies the value of a field.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] field,field_size the field.
 * @param[out] buffer receives the bytes; may be NULL if its size is 0.
 * @param[in] buffer_size the size of the buffer.
 * @param[out] size_out receives the full size, even if the buffer is too small; may be NULL.
 * @retval BLITZDB_OK copied.
 * @retval BLITZDB_NOT_FOUND the key or the field does not exist.
 * @retval BLITZDB_BUFFER_TOO_SMALL only the first bytes were copied; call again with a buffer of `*size_out`
 * bytes.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_get(blitzdb *db, const void *key, size_t key_size,
                                                              const void *field, size_t field_size,
                                                              void *buffer, size_t buffer_size,
                                                              size_t *size_out);

/**
 * @brief Removes a field.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] field,field_size the field.
 * @retval BLITZDB_OK removed.
 * @retval BLITZDB_NOT_FOUND the key or the field does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_del(blitzdb *db, const void *key, size_t key_size,
                                                              const void *field, size_t field_size);

/**
 * @brief Adds to a field that holds an integer as text. An absent field counts as 0, and an expiry is kept.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] field,field_size the field.
 * @param[in] delta the amount to add.
 * @param[out] result_out the sum; may be NULL.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NOT_A_NUMBER the value is not an integer.
 * @retval BLITZDB_OUT_OF_RANGE the sum does not fit 64 bits.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_increment(blitzdb *db, const void *key,
                                                                    size_t key_size, const void *field,
                                                                    size_t field_size, int64_t delta,
                                                                    int64_t *result_out);

/**
 * @brief Adds to a field that holds a decimal number as text. An absent field counts as 0, and an expiry is
 * kept.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] field,field_size the field.
 * @param[in] delta the amount to add.
 * @param[out] result_out the sum; may be NULL.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NOT_A_NUMBER the value or `delta` is not a finite number.
 * @retval BLITZDB_OUT_OF_RANGE the sum is not finite.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_increment_double(blitzdb *db, const void *key,
                                                                           size_t key_size, const void *field,
                                                                           size_t field_size, double delta,
                                                                           double *result_out);

/** What blitzdb_hash_expire_at() did with one field; the numbers are those of HEXPIRE and HPERSIST. */
enum blitzdb_field_result {
    BLITZDB_FIELD_ABSENT = -2,    /**< there is no such field */
    BLITZDB_FIELD_NO_EXPIRY = -1, /**< the field had no expiry to remove */
    BLITZDB_FIELD_REFUSED = 0,    /**< a condition did not hold */
    BLITZDB_FIELD_CHANGED = 1,    /**< the expiry was set or removed */
    BLITZDB_FIELD_REMOVED = 2,    /**< the time is in the past, so the field was removed */
};

/**
 * @brief Sets or removes the expiry of fields. To read an expiry, use blitzdb_collection_find().
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count,fields the fields; only `data` and `size` are read.
 * @param[in] expire_at_ms a Unix time in milliseconds. 0 without flags removes the expiry.
 * @param[in] flags as for blitzdb_expire_at().
 * @param[out] results_out a ::blitzdb_field_result for each item, undefined after a failure; may be NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if none of the fields existed.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_expire_at(
    blitzdb *db, const void *key, size_t key_size, size_t count, const blitzdb_element fields[],
    int64_t expire_at_ms, unsigned flags, int32_t results_out[], blitzdb_outcome *outcome_out);

/**
 * @brief Sets fields and gives all of them the same expiry (HSETEX).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count,fields the name and the value of each field; they are copied.
 * @param[in] flags ::BLITZDB_ONLY_NEW sets them only if none exists, and ::BLITZDB_ONLY_EXISTING only if all
 * exist. ::BLITZDB_KEEP_EXPIRY keeps their expiries, and cannot be combined with a time.
 * @param[in] expire_at_ms a Unix time in milliseconds, or 0 for never. A past time removes the fields.
 * @param[in] expire_flags 0, or ::BLITZDB_EXPIRE_FROM_NOW if the time is relative.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CONDITION_FAILED the condition does not hold, and no field was set.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each field.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_set_and_expire(
    blitzdb *db, const void *key, size_t key_size, size_t count, const blitzdb_element fields[],
    unsigned flags, int64_t expire_at_ms, unsigned expire_flags, blitzdb_outcome *outcome_out);

/**
 * @brief Returns fields and changes their expiry (HGETEX).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count,fields the fields; only `data` and `size` are read.
 * @param[in] expire_at_ms,flags as for blitzdb_hash_expire_at().
 * @param[in] see,user called for each field before it is changed, with NULL if it is absent. The key is
 * locked during the callback, and the callback's return value is ignored. The call can still fail afterwards.
 * May be NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if none of the fields existed.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each field.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_get_and_expire(
    blitzdb *db, const void *key, size_t key_size, size_t count, const blitzdb_element fields[],
    int64_t expire_at_ms, unsigned flags, blitzdb_element_fn see, void *user, blitzdb_outcome *outcome_out);

/**
 * @brief Returns fields and removes them (HGETDEL).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count,fields the fields; only `data` and `size` are read.
 * @param[in] see,user as for blitzdb_hash_get_and_expire().
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if none of the fields existed.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each field.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_hash_get_and_del(blitzdb *db, const void *key,
                                                                      size_t key_size, size_t count,
                                                                      const blitzdb_element fields[],
                                                                      blitzdb_element_fn see, void *user,
                                                                      blitzdb_outcome *outcome_out);

#ifdef __cplusplus
}
#endif

#endif
