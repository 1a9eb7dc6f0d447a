/**
 * @file
 * @brief Streams, which are append-only sequences of entries that are ordered by id.
 *
 * An entry consists of an id and one or more fields. This header includes stream_group.h, which has the
 * consumer groups.
 *
 * A stream still exists after its last entry is removed. Every call is atomic, and accepts the handles of
 * sections, transactions, batches (for writes only) and values. In collection.h, only
 * blitzdb_collection_length() accepts a stream. Callbacks have the restrictions of ::blitzdb_element_fn, and
 * the callback of a write runs after the write. Unless a function says otherwise, any thread may call it.
 * A write is as durable as its handle (see durability.h), and status.h describes the state after a failed
 * write.
 */
#ifndef BLITZDB_STREAM_H
#define BLITZDB_STREAM_H

#include <blitzdb/stream_group.h>
#include <blitzdb/stream_types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Appends an entry, and then trims the stream if the options say so.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count,fields at least one field, with `data` and `value`; copied. Their total size must be less
 * than ::BLITZDB_SIZE_MAX.
 * @param[in] options the options, or NULL for the defaults.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist, and ::BLITZDB_STREAM_EXISTING is set.
 * @retval BLITZDB_CONDITION_FAILED the id is not greater than the last one.
 * @retval BLITZDB_OUT_OF_RANGE the last id is already the greatest possible id.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_add(blitzdb *db, const void *key, size_t key_size,
                                                                size_t count, const blitzdb_element fields[],
                                                                const blitzdb_stream_options *options,
                                                                blitzdb_stream_outcome *outcome_out);

/**
 * @brief Reads or counts a range of entries, atomically. A long range is read without a lock.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] span the range, or NULL for all entries.
 * @param[in] see,user called for each result; with NULL the results are only counted.
 * @param[out] count_out receives the number of results before the first callback; may be NULL.
 * @retval BLITZDB_OK success, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, and linear in the number of results.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_range(blitzdb *db, const void *key,
                                                                  size_t key_size,
                                                                  const blitzdb_stream_span *span,
                                                                  blitzdb_stream_entry_fn see, void *user,
                                                                  uint64_t *count_out);

/**
 * @brief Returns the next field of an entry that a callback has received.
 *
 * @param[in,out] entry the entry, or a copy of it.
 * @param[out] field_out receives `data` and `value`, which are valid until the callback returns.
 * @return 1 if there was another field, otherwise 0.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API int blitzdb_stream_next_field(blitzdb_stream_entry *entry, blitzdb_element *field_out);

/**
 * @brief Removes the oldest entries.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] options selects the entries to remove.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length. With DROP_PENDING or ONLY_ACKED, that cost is paid once per consumer group for
 * every 256 entries, and the call also reads the entries that it removes or skips.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_trim(blitzdb *db, const void *key,
                                                                 size_t key_size,
                                                                 const blitzdb_stream_options *options,
                                                                 blitzdb_stream_outcome *outcome_out);

/**
 * @brief Removes entries by their ids.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count,ids the ids of the entries.
 * @param[in] flags 0, ::BLITZDB_STREAM_DROP_PENDING or ::BLITZDB_STREAM_ONLY_ACKED.
 * @param[out] results_out a ::blitzdb_stream_result for each item, undefined after a failure; may be NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each id; with a flag also for each group.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_remove(blitzdb *db, const void *key,
                                                                   size_t key_size, size_t count,
                                                                   const blitzdb_stream_id ids[],
                                                                   unsigned flags, int32_t results_out[],
                                                                   blitzdb_stream_outcome *outcome_out);

/**
 * @brief Returns the length, ids and counters of a stream.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[out] info_out receives the summary.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_describe(blitzdb *db, const void *key,
                                                                     size_t key_size,
                                                                     blitzdb_stream_info *info_out);

/**
 * @brief Sets the last id and the counters of a stream, and creates the stream if it is absent (XSETID).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] info the new values; only `last_id`, `added` and `max_removed_id` are read.
 * @param[in] flags ::BLITZDB_STREAM_EXISTING and ::BLITZDB_STREAM_KEEP_COUNTERS. With KEEP_COUNTERS, an
 * `added` of UINT64_MAX and a `max_removed_id` of 0-0 keep their current values, and the call returns
 * ::BLITZDB_CONDITION_FAILED if `last_id` is less than the stream's current `max_removed_id`.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist, and ::BLITZDB_STREAM_EXISTING is set.
 * @retval BLITZDB_CONDITION_FAILED an entry has a greater id than `last_id`.
 * @retval BLITZDB_OUT_OF_RANGE there are more entries than `added`.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_set_ids(blitzdb *db, const void *key,
                                                                    size_t key_size,
                                                                    const blitzdb_stream_info *info,
                                                                    unsigned flags);

#ifdef __cplusplus
}
#endif

#endif
