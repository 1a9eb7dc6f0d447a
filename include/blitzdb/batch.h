/**
 * @file
 * @brief Atomic batch: changes collected first and applied together.
 *
 * All of them are done or none, for readers, for crashes and for errors. With blitzdb_batch_handle() of
 * collection.h a batch takes the same writes as a database.
 */
#ifndef BLITZDB_BATCH_H
#define BLITZDB_BATCH_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>
#include <blitzdb/write.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A list of changes that take place together; opaque. */
typedef struct blitzdb_batch blitzdb_batch;

/**
 * @brief Begins an empty batch.
 *
 * @param[in] db handle; changes go to its keyspace unless blitzdb_batch_select() says otherwise.
 * @param[out] batch_out the batch.
 * @retval BLITZDB_OK created.
 * @retval BLITZDB_NO_MEMORY no room for it.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_batch_destroy().
 * @par Threads
 * one thread at a time per batch.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_create(blitzdb *db, blitzdb_batch **batch_out);

/**
 * @brief Releases a batch; what was not committed never happened.
 *
 * @param[in] batch the batch; NULL is allowed.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API void blitzdb_batch_destroy(blitzdb_batch *batch);

/**
 * @brief Empties a batch for reuse; its keyspace stays, and up to 2 MiB of its memory.
 *
 * @param[in] batch the batch; NULL is allowed.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API void blitzdb_batch_clear(blitzdb_batch *batch);

/**
 * @brief Directs the changes that follow to another keyspace.
 *
 * @param[in] batch the batch.
 * @param[in] keyspace below blitzdb_keyspace_count().
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_INVALID no such keyspace, or the batch is NULL; nothing was changed.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_select(blitzdb_batch *batch, unsigned keyspace);

/**
 * @brief Tells the number of changes in a batch.
 *
 * @param[in] batch the batch.
 * @return changes added since it was made or cleared; 0 for NULL.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API size_t blitzdb_batch_count(const blitzdb_batch *batch);

/**
 * @brief Adds a set; key and value are copied.
 *
 * @param[in] batch the batch.
 * @param[in] key,key_size the key: 0 to 512 MiB, copied; NULL only with 0.
 * @param[in] value,value_size the value: 0 to 512 MiB, copied; NULL only with 0.
 * @param[in] options NULL: plain. `durability` and `old_value_out` must be unset; a condition that does not
 * hold rolls the whole batch back.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_OUT_OF_RANGE the expiry is later than ::BLITZDB_EXPIRE_MAX_MS; nothing was added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * O(key_size + value_size).
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_set(blitzdb_batch *batch, const void *key,
                                                               size_t key_size, const void *value,
                                                               size_t value_size,
                                                               const blitzdb_set_options *options);

/**
 * @brief Adds a deletion; an absent key is no error in a batch.
 *
 * @param[in] batch the batch.
 * @param[in] key,key_size the key: 0 to 512 MiB, copied; NULL only with 0.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_del(blitzdb_batch *batch, const void *key,
                                                               size_t key_size);

/**
 * @brief Adds an increment; a value that is no number, or a sum beyond 64 bits, rolls the batch back.
 *
 * @param[in] batch the batch.
 * @param[in] key,key_size the key: 0 to 512 MiB, copied; NULL only with 0.
 * @param[in] delta what to add, may be negative.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_increment(blitzdb_batch *batch, const void *key,
                                                                     size_t key_size, int64_t delta);

/**
 * @brief Adds an append; a value that would exceed ::BLITZDB_SIZE_MAX rolls the batch back.
 *
 * @param[in] batch the batch.
 * @param[in] key,key_size the key: 0 to 512 MiB, copied; NULL only with 0.
 * @param[in] data,data_size what to append: 0 to 512 MiB, copied; NULL only with 0.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * O(key_size + data_size).
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_append(blitzdb_batch *batch, const void *key,
                                                                  size_t key_size, const void *data,
                                                                  size_t data_size);

/**
 * @brief Adds an expiry; an absent key rolls the batch back with ::BLITZDB_NOT_FOUND.
 *
 * @param[in] batch the batch.
 * @param[in] key,key_size the key: 0 to 512 MiB, copied; NULL only with 0.
 * @param[in] expire_at_ms Unix time in milliseconds, 0: none any more; a past time deletes the key.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS; nothing was added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_expire_at(blitzdb_batch *batch, const void *key,
                                                                     size_t key_size, int64_t expire_at_ms);

/**
 * @brief Adds a check that a key exists; an absent one rolls the batch back with ::BLITZDB_CONDITION_FAILED.
 *
 * @param[in] batch the batch.
 * @param[in] key,key_size the key: 0 to 512 MiB, copied; NULL only with 0.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_check_present(blitzdb_batch *batch,
                                                                         const void *key, size_t key_size);

/**
 * @brief Adds a check that a key does not exist; one that does rolls back with ::BLITZDB_CONDITION_FAILED.
 *
 * @param[in] batch the batch.
 * @param[in] key,key_size the key: 0 to 512 MiB, copied; NULL only with 0.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * linear in key_size.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_check_absent(blitzdb_batch *batch, const void *key,
                                                                        size_t key_size);

/**
 * @brief Applies all changes in their order, each seeing those before it, or none.
 *
 * The batch keeps its changes and can be committed again.
 *
 * @param[in] batch the batch.
 * @param[in] durability ::blitzdb_durability of the whole; default: that of the batch's handle.
 * @param[out] failed_index_out on failure the index of the change that failed, or the number of changes if
 * the batch failed as a whole; may be NULL.
 * @retval BLITZDB_OK everything is done.
 * @retval BLITZDB_CONDITION_FAILED, BLITZDB_NOT_FOUND, BLITZDB_NOT_A_NUMBER, BLITZDB_OUT_OF_RANGE as the
 * single call would; nothing was changed.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_TOO_LARGE the batch's log record would exceed 2 GiB; nothing was changed, make two of it.
 * @retval BLITZDB_DUPLICATE a unique field of an index would get a value twice; nothing was changed.
 * @retval BLITZDB_MEMORY_LIMIT the memory limit is reached and nothing may be evicted.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * that of the batch.
 * @par Durability
 * one log record: after a crash all of it is there or nothing.
 * @par Complexity
 * linear in the changes and their bytes; the locks of all their keys are held meanwhile.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_commit(blitzdb_batch *batch, unsigned durability,
                                                                  size_t *failed_index_out);

#ifdef __cplusplus
}
#endif

#endif
