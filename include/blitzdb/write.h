/**
 * @file
 * @brief Change one key: set, delete, count, append.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_WRITE_H
#define BLITZDB_WRITE_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Sets a key to a value; an expiry it had is gone.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, copied; NULL only with 0.
 * @param[in] value,value_size the value: 0 to 512 MiB, copied; NULL only with 0.
 * @retval BLITZDB_OK set.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORMAT_LIMIT the log's format cannot name the keyspace. Any write can return this
 * (format.h).
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + value_size).
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set(blitzdb *db, const void *key, size_t key_size,
                                                         const void *value, size_t value_size);

/**
 * @brief Deletes a key.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @retval BLITZDB_OK deleted.
 * @retval BLITZDB_NOT_FOUND there was none; nothing was logged.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_del(blitzdb *db, const void *key, size_t key_size);

/**
 * @brief Adds to the decimal integer a key holds; an absent key counts as 0. The expiry stays.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] delta what to add, may be negative.
 * @param[out] result_out the new number; may be NULL.
 * @retval BLITZDB_OK added; the value is the number in decimal.
 * @retval BLITZDB_NOT_A_NUMBER the value is not a decimal integer of 64 bits.
 * @retval BLITZDB_OUT_OF_RANGE the sum does not fit 64 bits.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_increment(blitzdb *db, const void *key, size_t key_size,
                                                               int64_t delta, int64_t *result_out);

/**
 * @brief Adds to the number a key holds; an absent key counts as 0. The expiry stays.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] delta what to add.
 * @param[out] result_out the new number; may be NULL.
 * @retval BLITZDB_OK added; the value is the shortest decimal text that gives the same double back.
 * @retval BLITZDB_NOT_A_NUMBER the value, or `delta`, is not a finite number.
 * @retval BLITZDB_OUT_OF_RANGE the sum is not finite.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_increment_double(blitzdb *db, const void *key,
                                                                      size_t key_size, double delta,
                                                                      double *result_out);

/**
 * @brief Appends bytes to a value; an absent key counts as empty. The expiry stays.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] data,data_size what to append: 0 to 512 MiB, copied; NULL only with 0.
 * @param[out] value_size_out the new size; may be NULL.
 * @retval BLITZDB_OK appended.
 * @retval BLITZDB_TOO_LARGE key or data above 512 MiB, or the value would exceed that; nothing was changed.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_MEMORY_LIMIT the memory limit is reached and nothing may be evicted.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the appended bytes, on average. A string of up to 4 KiB is copied by each call.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_append(blitzdb *db, const void *key, size_t key_size,
                                                            const void *data, size_t data_size,
                                                            size_t *value_size_out);

/** When a set takes place. */
enum blitzdb_condition {
    BLITZDB_IF_ANY = 0,       /**< always */
    BLITZDB_IF_ABSENT = 1,    /**< only if the key does not exist (Redis NX) */
    BLITZDB_IF_PRESENT = 2,   /**< only if it exists (Redis XX) */
    BLITZDB_IF_EQUAL = 3,     /**< only if it exists and its value is `expected`: compare and set */
    BLITZDB_IF_NOT_EQUAL = 4, /**< unless it exists and its value is `expected`; since 0.1.2 */
};

/** How to set one key. At most one of `ttl_ms`, `expire_at_ms`, `keep_ttl`; none: the key does not expire. */
typedef struct blitzdb_set_options {
    size_t struct_size;  /**< sizeof(blitzdb_set_options) */
    uint32_t condition;  /**< ::blitzdb_condition; default any */
    uint32_t durability; /**< ::blitzdb_durability of this write; default the handle's */
    int64_t ttl_ms;      /**< expires this many milliseconds from now; default 0: never; negative: invalid */
    int64_t
        expire_at_ms;  /**< expires at this Unix time in ms; a past time deletes the key; default 0: never */
    uint32_t keep_ttl; /**< non-zero: the expiry of the value that is replaced stays */
    uint32_t reserved; /**< leave zero */
    const void *expected; /**< the value that the condition compares with; borrowed for the call */
    size_t expected_size; /**< its size in bytes */
    void **old_value_out; /**< if set, receives a copy of the value before, or NULL: there was none, or the
                             call failed and the key still has it (but not by its condition: then it is handed
                             out as well); release with blitzdb_free() */
    size_t *old_size_out; /**< its size; needed with `old_value_out` */
} blitzdb_set_options;

/** Initializer for blitzdb_set_options: a plain set. */
#define BLITZDB_SET_OPTIONS_INIT BLITZDB_INIT(blitzdb_set_options)

/**
 * @brief Sets a key with an expiry, a condition, a durability, or with the old value returned.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] value,value_size the value: 0 to 512 MiB, copied; NULL only with 0.
 * @param[in] options NULL: as blitzdb_set().
 * @retval BLITZDB_OK set.
 * @retval BLITZDB_CONDITION_FAILED the condition did not hold; `old_value_out` is filled all the same.
 * @retval BLITZDB_OUT_OF_RANGE the expiry is later than ::BLITZDB_EXPIRE_MAX_MS; fix the call.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * what `old_value_out` receives is yours: release it with blitzdb_free().
 * @par Durability
 * that of `options`; default: that of the handle.
 * @par Complexity
 * O(key_size + value_size), and the comparison or the copy of the old value.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_with(blitzdb *db, const void *key, size_t key_size,
                                                              const void *value, size_t value_size,
                                                              const blitzdb_set_options *options);

/**
 * @brief Deletes several keys atomically (DEL).
 *
 * @param[in] db any handle except that of a value.
 * @param[in] count,keys at least one key, each with its keyspace. A key that is named twice is deleted once.
 * @param[out] deleted_out receives 1 for each key that was deleted and 0 for the others; may be NULL. It has
 * no meaning after a failure.
 * @param[out] count_out the number of keys that were deleted; may be NULL.
 * @retval BLITZDB_OK done, even if no key was there.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the keys.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_del_many(blitzdb *db, size_t count,
                                                              const blitzdb_key keys[], uint8_t deleted_out[],
                                                              uint64_t *count_out);

#ifdef __cplusplus
}
#endif

#endif
