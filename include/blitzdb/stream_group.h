/**
 * @file
 * @brief Consumer groups, which share the entries of a stream among several consumers.
 *
 * A *group* delivers each entry to one of its *consumers*. The entry is then *pending* until it is
 * acknowledged. A consumer can claim the pending entries of another consumer.
 *
 * The rules at the top of stream.h apply to these functions too.
 * Unless a function says otherwise, any thread may call it.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
 */
#ifndef BLITZDB_STREAM_GROUP_H
#define BLITZDB_STREAM_GROUP_H

#include <blitzdb/stream.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Who reads: a group, and one of its consumers. Names are any bytes. */
typedef struct blitzdb_stream_reader {
    const void *group;    /**< name of the group */
    size_t group_size;    /**< its bytes */
    const void *consumer; /**< name of the consumer; NULL where a call allows it: none, or all */
    size_t consumer_size; /**< its bytes */
} blitzdb_stream_reader;

/** A group. */
typedef struct blitzdb_stream_group {
    const void *name;          /**< any bytes */
    size_t name_size;          /**< their number */
    blitzdb_stream_id last_id; /**< the entries behind this one are new to it */
    int64_t entries_read;      /**< entries ever added up to that; -1: not known */
    int64_t lag;               /**< entries that are new to it; -1 where Redis cannot tell */
    uint64_t consumers;        /**< their number */
    uint64_t pending;          /**< entries that wait to be acknowledged */
} blitzdb_stream_group;

/** A consumer. Times are Unix times in milliseconds. */
typedef struct blitzdb_stream_consumer {
    const void *name;  /**< any bytes */
    size_t name_size;  /**< their number */
    int64_t seen_ms;   /**< when it last asked for entries */
    int64_t active_ms; /**< when it last got one that became pending; -1: never */
    uint64_t pending;  /**< entries that it has to acknowledge */
} blitzdb_stream_consumer;

/** A pending entry. The entry itself may have been removed. */
typedef struct blitzdb_stream_pending {
    blitzdb_stream_id id; /**< which */
    const void *consumer; /**< who has it; NULL: nobody */
    size_t consumer_size; /**< the bytes of that name */
    int64_t delivered_ms; /**< when it was last handed out: Unix time in milliseconds */
    uint64_t deliveries;  /**< how often */
} blitzdb_stream_pending;

/** Sees a group. */
typedef int (*blitzdb_stream_group_fn)(void *user, const blitzdb_stream_group *group);
/** Sees a consumer. */
typedef int (*blitzdb_stream_consumer_fn)(void *user, const blitzdb_stream_consumer *consumer);
/** Sees a pending entry. */
typedef int (*blitzdb_stream_pending_fn)(void *user, const blitzdb_stream_pending *pending);

/** What a consumer is given by blitzdb_stream_deliver() and blitzdb_stream_claim(). */
typedef struct blitzdb_stream_delivery {
    size_t struct_size;        /**< sizeof(blitzdb_stream_delivery) */
    uint32_t flags;            /**< ::blitzdb_stream_flags */
    uint32_t reserved;         /**< leave zero */
    uint64_t limit;            /**< at most so many entries, unless they are named; default: all */
    blitzdb_stream_id after;   /**< see ::BLITZDB_STREAM_AGAIN */
    blitzdb_stream_id start;   /**< where a claim begins to search */
    blitzdb_stream_id last_id; /**< a claim raises that of the group to this */
    int64_t min_idle_ms;       /**< only what was delivered at least so long ago is claimed */
    int64_t delivered_ms;      /**< see ::BLITZDB_STREAM_GIVEN_TIME; default: now */
    uint64_t deliveries;       /**< see ::BLITZDB_STREAM_GIVEN_DELIVERIES; default: one more */
} blitzdb_stream_delivery;

/** Initializer for blitzdb_stream_delivery: all there is. */
#define BLITZDB_STREAM_DELIVERY_INIT BLITZDB_INIT(blitzdb_stream_delivery)

/**
 * @brief Makes a group, and the stream if it is absent.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] group its `name`, `last_id` and `entries_read`, which is capped at the entries ever added.
 * @param[in] flags ::BLITZDB_STREAM_EXISTING, ::BLITZDB_STREAM_AT_END.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND no such key, with ::BLITZDB_STREAM_EXISTING.
 * @retval BLITZDB_CONDITION_FAILED the group is there.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_create_group(blitzdb *db, const void *key,
                                                                         size_t key_size,
                                                                         const blitzdb_stream_group *group,
                                                                         unsigned flags);

/**
 * @brief Gives a consumer entries that are new to its group, and makes them pending (XREADGROUP).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader who; an absent consumer is made.
 * @param[in] delivery its `limit`, ::BLITZDB_STREAM_NO_ACK and ::BLITZDB_STREAM_AGAIN; NULL: the defaults.
 * @param[in] see,user called for each when `outcome_out` is written; may be NULL.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if there was none.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_deliver(blitzdb *db, const void *key,
                                                                    size_t key_size,
                                                                    const blitzdb_stream_reader *reader,
                                                                    const blitzdb_stream_delivery *delivery,
                                                                    blitzdb_stream_entry_fn see, void *user,
                                                                    blitzdb_stream_outcome *outcome_out);

/**
 * @brief Says that entries are dealt with: they are no longer pending in a group.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of the group.
 * @param[in] count,ids which.
 * @param[in] flags 0, or ::BLITZDB_STREAM_REMOVE and those of blitzdb_stream_remove().
 * @param[out] results_out a ::blitzdb_stream_result for each, of no meaning after a failure; may be NULL.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if none was pending.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_acknowledge(blitzdb *db, const void *key,
                                                                        size_t key_size, const void *group,
                                                                        size_t group_size, size_t count,
                                                                        const blitzdb_stream_id ids[],
                                                                        unsigned flags, int32_t results_out[],
                                                                        blitzdb_stream_outcome *outcome_out);

/**
 * @brief Gives a consumer pending entries that others have had for long (XCLAIM, XAUTOCLAIM).
 *
 * Those that were removed from the stream are settled instead, and shown last, without fields.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader who; an absent consumer is made.
 * @param[in] count,ids which. With NULL, ten times `limit` pending entries are searched, from `start` on.
 * @param[in] delivery with the flags from FORCE to GIVEN_DELIVERIES; NULL: the defaults.
 * @param[in] see,user called for each when `outcome_out` is written; may be NULL.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if there was none.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_claim(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
                     size_t count, const blitzdb_stream_id ids[], const blitzdb_stream_delivery *delivery,
                     blitzdb_stream_entry_fn see, void *user, blitzdb_stream_outcome *outcome_out);

/**
 * @brief Shows the groups in the order of their names, or one of them.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of a group (NULL: all).
 * @param[in] see,user called for each; NULL: they are only counted.
 * @param[out] count_out their number, written before the first is shown; may be NULL.
 * @retval BLITZDB_OK shown, even if there was none.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_groups(blitzdb *db, const void *key,
                                                                        size_t key_size, const void *group,
                                                                        size_t group_size,
                                                                        blitzdb_stream_group_fn see,
                                                                        void *user, uint64_t *count_out);

/**
 * @brief Shows the consumers of a group in the order of their names, or one of them.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader which; without a consumer: all.
 * @param[in] see,user called for each; NULL: they are only counted.
 * @param[out] count_out their number, written before the first is shown; may be NULL.
 * @retval BLITZDB_OK shown, even if there was none.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_consumers(
    blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
    blitzdb_stream_consumer_fn see, void *user, uint64_t *count_out);

/**
 * @brief Shows the pending entries of a group, or of one consumer, in the order of their ids.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader whose; without a consumer: all.
 * @param[in] span which; NULL: all.
 * @param[in] see,user called for each; NULL: they are only counted.
 * @param[out] count_out their number, written before the first is shown; may be NULL.
 * @retval BLITZDB_OK shown, even if there was none.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each that is looked at; many are looked at without a lock.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_pending(
    blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
    const blitzdb_stream_span *span, blitzdb_stream_pending_fn see, void *user, uint64_t *count_out);

/**
 * @brief Sets where a group reads on.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] group its `name`, `last_id` and `entries_read`, which is capped at the entries ever added.
 * @param[in] flags 0 or ::BLITZDB_STREAM_AT_END.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_set_group(blitzdb *db, const void *key,
                                                                      size_t key_size,
                                                                      const blitzdb_stream_group *group,
                                                                      unsigned flags);

/**
 * @brief Removes a group with its consumers and what it has pending.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of the group.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_remove_group(blitzdb *db, const void *key,
                                                                         size_t key_size, const void *group,
                                                                         size_t group_size);

/**
 * @brief Makes a consumer.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of its group.
 * @param[in] consumer its `name`, `seen_ms` and `active_ms`; if both are 0: now, and never.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_CONDITION_FAILED the consumer is there.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_create_consumer(blitzdb *db, const void *key, size_t key_size, const void *group,
                               size_t group_size, const blitzdb_stream_consumer *consumer);

/**
 * @brief Removes a consumer, and settles what it has pending.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader which.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_CONDITION_FAILED no such consumer.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each that it has pending.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_remove_consumer(blitzdb *db, const void *key, size_t key_size,
                               const blitzdb_stream_reader *reader, blitzdb_stream_outcome *outcome_out);

/**
 * @brief Makes an id pending just as told, whether it was or not, and whether there is such an entry or not.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of the group.
 * @param[in] pending all of it.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND no such key or group.
 * @retval BLITZDB_CONDITION_FAILED no such consumer.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_set_pending(blitzdb *db, const void *key, size_t key_size, const void *group,
                           size_t group_size, const blitzdb_stream_pending *pending);

#ifdef __cplusplus
}
#endif

#endif
