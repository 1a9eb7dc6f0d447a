/**
 * @file
 * @brief Transaction over named keys: reads and writes a few keys as one step.
 *
 * Begin locks the keys, commit or abort unlocks them. For changes that depend on what is there: rename, copy,
 * your own arithmetic. With blitzdb_txn_handle() of collection.h it takes the same calls as a database.
 */
#ifndef BLITZDB_TRANSACTION_H
#define BLITZDB_TRANSACTION_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A running transaction over keys named in advance; opaque. */
typedef struct blitzdb_txn blitzdb_txn;

/**
 * @brief Begins a transaction: locks the keys for writing, in an order that cannot deadlock.
 *
 * @param[in] db handle; only says which database, the keys name their keyspaces.
 * @param[in] keys,count the keys, at most 2^28; the same key may stand twice and is one key then.
 * @param[out] txn_out the transaction.
 * @retval BLITZDB_OK locked; end it soon with blitzdb_txn_commit() or blitzdb_txn_abort().
 * @retval BLITZDB_NO_MEMORY no room for it; nothing is locked.
 * @retval BLITZDB_LOG_FAILED, BLITZDB_IO, BLITZDB_NO_SPACE the log takes no records; nothing is locked.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * blitzdb_txn_commit() or blitzdb_txn_abort() releases it.
 * @par Threads
 * begin, use and end in one thread. Between begin and end this thread must not make any other
 * call on the database: it would wait for its own locks.
 * @par Durability
 * none yet: blitzdb_txn_commit() logs the changes.
 * @par Complexity
 * linear in the keys; waits for the writers, and readers, of their shards.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_begin(blitzdb *db, const blitzdb_key *keys,
                                                               size_t count, blitzdb_txn **txn_out);

/**
 * @brief Reads a key as this transaction sees it.
 *
 * @param[in] txn the transaction.
 * @param[in] index which of its keys.
 * @param[out] value_out the bytes, valid until the next call on the transaction.
 * @param[out] value_size_out their number.
 * @param[out] expire_at_ms_out Unix time in ms, 0: never; may be NULL.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_NOT_FOUND absent.
 * @retval BLITZDB_INVALID no such index, or a NULL; fix the call.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_FORKED the transaction belongs to the parent process; leave it alone.
 * @par Ownership
 * the bytes stay the transaction's.
 * @par Threads
 * that of the transaction.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_get(blitzdb_txn *txn, size_t index,
                                                             const void **value_out, size_t *value_size_out,
                                                             int64_t *expire_at_ms_out);

/**
 * @brief Sets a key. The value may be what blitzdb_txn_get() just showed.
 *
 * @param[in] txn the transaction.
 * @param[in] index which of its keys.
 * @param[in] value,value_size the value; copied.
 * @param[in] expire_at_ms Unix time in milliseconds, 0: never; a past time deletes.
 * @retval BLITZDB_OK staged.
 * @retval BLITZDB_TOO_LARGE a value above 512 MiB; nothing was staged.
 * @retval BLITZDB_OUT_OF_RANGE the expiry is later than ::BLITZDB_EXPIRE_MAX_MS; nothing was staged.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was staged.
 * @retval BLITZDB_INVALID there is no such index, or a pointer is NULL.
 * @retval BLITZDB_FORKED the transaction belongs to the parent process.
 * @par Threads
 * that of the transaction.
 * @par Durability
 * none yet: blitzdb_txn_commit() logs it.
 * @par Complexity
 * O(value_size).
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_set(blitzdb_txn *txn, size_t index,
                                                             const void *value, size_t value_size,
                                                             int64_t expire_at_ms);

/**
 * @brief Changes the expiry of a key.
 *
 * @param[in] txn the transaction.
 * @param[in] index which of its keys.
 * @param[in] expire_at_ms Unix time in milliseconds, 0: never; a past time deletes.
 * @retval BLITZDB_OK staged.
 * @retval BLITZDB_NOT_FOUND the key is absent; nothing was staged.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS; nothing was staged.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was staged.
 * @retval BLITZDB_INVALID there is no such index, or a pointer is NULL.
 * @retval BLITZDB_FORKED the transaction belongs to the parent process.
 * @par Threads
 * that of the transaction.
 * @par Durability
 * none yet: blitzdb_txn_commit() logs it.
 * @par Complexity
 * O(key_size). Only a string of up to 4 KiB may be copied.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_expire_at(blitzdb_txn *txn, size_t index,
                                                                   int64_t expire_at_ms);

/**
 * @brief Deletes a key.
 *
 * @param[in] txn the transaction.
 * @param[in] index which of its keys.
 * @retval BLITZDB_OK staged.
 * @retval BLITZDB_NOT_FOUND the key is absent.
 * @retval BLITZDB_INVALID no such index, or the transaction is NULL; fix the call.
 * @retval BLITZDB_FORKED the transaction belongs to the parent process; leave it alone.
 * @par Threads
 * that of the transaction.
 * @par Durability
 * none yet: blitzdb_txn_commit() logs it.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_del(blitzdb_txn *txn, size_t index);

/**
 * @brief Applies the staged changes as one log record, unlocks and releases the transaction.
 *
 * @param[in] txn the transaction; gone whatever is answered (but in a forked child, where it is the
 * parent's).
 * @param[in] durability ::blitzdb_durability; default: that of the handle.
 * @retval BLITZDB_OK applied.
 * @retval BLITZDB_MEMORY_LIMIT the changes would pass the limit, nothing may be evicted, and they take more
 * memory than they free; nothing was changed.
 * @retval BLITZDB_TOO_LARGE the log record would exceed 2 GiB; nothing was changed.
 * @retval BLITZDB_DUPLICATE a unique field of an index would get a value twice; nothing was changed.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID there is no such durability, or a pointer is NULL; nothing was changed.
 * @retval BLITZDB_FORKED it belongs to the parent process; nothing was released.
 * @par Threads
 * the one that began it.
 * @par Durability
 * one log record: after a crash all of it is there or nothing.
 * @par Complexity
 * linear in the bytes of the changes.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_commit(blitzdb_txn *txn, unsigned durability);

/**
 * @brief Drops the staged changes, unlocks and releases the transaction.
 *
 * @param[in] txn the transaction; NULL is allowed, and in a forked child, where it is the parent's, nothing
 * happens.
 * @par Threads
 * the one that began it.
 * @par Complexity
 * linear in the keys.
 * @since 0.1.0
 */
BLITZDB_API void blitzdb_txn_abort(blitzdb_txn *txn);

/**
 * @brief Says why the handle of a transaction, a batch or a section has refused a call.
 *
 * A call that cannot work through such a handle returns ::BLITZDB_INVALID, and the handle remembers the
 * reason until this function has returned it. So call it directly after each ::BLITZDB_INVALID.
 *
 * @param[in] handle any handle, or NULL.
 * @return a static English sentence without a full stop. NULL if the handle has refused nothing since this
 *   function last ran; in that case an argument was wrong. Always NULL for the handle of a database or of a
 *   value.
 * @par Threads
 * that of the transaction, the batch or the section.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API const char *blitzdb_handle_error(blitzdb *handle);

#ifdef __cplusplus
}
#endif

#endif
