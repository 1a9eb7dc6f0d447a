/**
 * @file
 * @brief Let a key expire, ask when it does, or keep it.
 *
 * An expired key is absent everywhere at once. The background thread or blitzdb_pump() removes it when it is
 * due.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_EXPIRY_H
#define BLITZDB_EXPIRY_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Latest expiry, as Unix time: 2^47 ms after 1970, in the year 6429. ::BLITZDB_OUT_OF_RANGE beyond. */
#define BLITZDB_EXPIRE_MAX_MS ((int64_t)1 << 47)

/**
 * @brief Makes a key expire some time from now.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] ttl_ms milliseconds from now; 0 or less deletes the key.
 * @retval BLITZDB_OK set.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size). Only a string of up to 4 KiB may be copied. The log gets the key and the time.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_expire(blitzdb *db, const void *key, size_t key_size,
                                                            int64_t ttl_ms);

/**
 * @brief Tells how long a key still lives.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[out] ttl_ms_out milliseconds left (at least 0), or -1: it does not expire.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_exists().
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_ttl(blitzdb *db, const void *key, size_t key_size,
                                                         int64_t *ttl_ms_out);

/**
 * @brief Takes the expiry from a key.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @retval BLITZDB_OK it had one and stays now.
 * @retval BLITZDB_CONDITION_FAILED it had none.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size). Only a string of up to 4 KiB may be copied. The log gets the key and the time.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_persist(blitzdb *db, const void *key, size_t key_size);

/** When blitzdb_expire_at() takes place, as in Redis's EXPIRE, and how the time is told; flags, combined with
 * `|`. */
enum blitzdb_expire_flags {
    BLITZDB_EXPIRE_IF_NONE = 1,    /**< only if the key has no expiry (NX) */
    BLITZDB_EXPIRE_IF_SET = 2,     /**< only if it has one (XX) */
    BLITZDB_EXPIRE_IF_GREATER = 4, /**< only to a later time; no expiry counts as infinite (GT) */
    BLITZDB_EXPIRE_IF_LESS = 8,    /**< only to an earlier time (LT) */
    BLITZDB_EXPIRE_FROM_NOW =
        16, /**< the time counts from the moment of the change, as by blitzdb_expire() */
};

/**
 * @brief Makes a key expire at a point in time.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] expire_at_ms Unix time in milliseconds, or that from now; a past time deletes the key.
 * @param[in] flags ::blitzdb_expire_flags, 0: always.
 * @retval BLITZDB_OK set, or deleted.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_CONDITION_FAILED the flags did not hold.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size). Only a string of up to 4 KiB may be copied. The log gets the key and the time.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_expire_at(blitzdb *db, const void *key, size_t key_size,
                                                               int64_t expire_at_ms, unsigned flags);

/**
 * @brief Tells when a key expires.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[out] expire_at_ms_out Unix time in milliseconds, or 0: it does not expire.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_exists().
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_expire_time(blitzdb *db, const void *key,
                                                                 size_t key_size, int64_t *expire_at_ms_out);

#ifdef __cplusplus
}
#endif

#endif
