/**
 * @file
 * @brief Consumer groups, which share the entries of a stream among several consumers.
 *
 * A *group* delivers each entry to one of its *consumers*. The entry is then *pending* until it is
 * acknowledged. A consumer can claim the pending entries of another consumer.
 *
 * The rules at the top of stream.h apply to these functions too. Unless a function says otherwise, any thread
 * may call it. A write is as durable as its handle (see durability.h), and status.h describes the state after
 * a failed write.
 */
#ifndef BLITZDB_STREAM_GROUP_H
#define BLITZDB_STREAM_GROUP_H

#include <blitzdb/stream_types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Names a group and one of its consumers. Names are arbitrary bytes. */
typedef struct blitzdb_stream_reader {
    const void *group;    /**< the name of the group */
    size_t group_size;    /**< the size of `group` */
    const void *consumer; /**< the name of the consumer; some calls accept NULL for none or for all */
    size_t consumer_size; /**< the size of `consumer` */
} blitzdb_stream_reader;

/** The state of a consumer group. */
typedef struct blitzdb_stream_group {
    const void *name;          /**< the name, as arbitrary bytes */
    size_t name_size;          /**< the size of `name` */
    blitzdb_stream_id last_id; /**< the entries after this id are new to the group */
    int64_t entries_read;      /**< the number of entries ever added up to `last_id`; -1 if unknown */
    int64_t lag;        /**< the number of new entries; -1 in the cases where Redis cannot compute it */
    uint64_t consumers; /**< the number of consumers */
    uint64_t pending;   /**< the number of unacknowledged entries */
} blitzdb_stream_group;

/** The state of a consumer. Times are Unix times in milliseconds. */
typedef struct blitzdb_stream_consumer {
    const void *name;  /**< the name, as arbitrary bytes */
    size_t name_size;  /**< the size of `name` */
    int64_t seen_ms;   /**< when it last asked for entries; up to 100 ms too early if it got none */
    int64_t active_ms; /**< when it last received an entry that became pending; -1 for never */
    uint64_t pending;  /**< the number of entries that it has not acknowledged */
} blitzdb_stream_consumer;

/** A pending entry. The entry itself may have been removed. */
typedef struct blitzdb_stream_pending {
    blitzdb_stream_id id; /**< the id of the entry */
    const void *consumer; /**< the consumer that owns the entry; NULL if none does */
    size_t consumer_size; /**< the size of `consumer` */
    int64_t delivered_ms; /**< the Unix time of the last delivery, in milliseconds */
    uint64_t deliveries;  /**< the number of deliveries */
} blitzdb_stream_pending;

/** Receives a group. */
typedef int (*blitzdb_stream_group_fn)(void *user, const blitzdb_stream_group *group);
/** Receives a consumer. */
typedef int (*blitzdb_stream_consumer_fn)(void *user, const blitzdb_stream_consumer *consumer);
/** Receives a pending entry. */
typedef int (*blitzdb_stream_pending_fn)(void *user, const blitzdb_stream_pending *pending);

/** The options of blitzdb_stream_deliver() and blitzdb_stream_claim(). */
typedef struct blitzdb_stream_delivery {
    size_t struct_size;        /**< sizeof(blitzdb_stream_delivery) */
    uint32_t flags;            /**< ::blitzdb_stream_flags */
    uint32_t reserved;         /**< must be zero */
    uint64_t limit;            /**< the maximum number of entries, unless ids are given; default: all */
    blitzdb_stream_id after;   /**< see ::BLITZDB_STREAM_AGAIN */
    blitzdb_stream_id start;   /**< the id at which a claim begins to search */
    blitzdb_stream_id last_id; /**< a claim raises the group's last id to this id */
    int64_t min_idle_ms;       /**< claims only entries that were delivered at least this long ago */
    int64_t delivered_ms;      /**< see ::BLITZDB_STREAM_GIVEN_TIME; default: now */
    uint64_t deliveries; /**< see ::BLITZDB_STREAM_GIVEN_DELIVERIES; by default the count grows by one */
} blitzdb_stream_delivery;

/** Initializer for blitzdb_stream_delivery: all available entries. */
#define BLITZDB_STREAM_DELIVERY_INIT BLITZDB_INIT(blitzdb_stream_delivery)

/**
 * @brief Creates a consumer group, and the stream if it is absent.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] group supplies `name`, `last_id` and `entries_read`, which is capped at the entries ever added.
 * @param[in] flags ::BLITZDB_STREAM_EXISTING, ::BLITZDB_STREAM_AT_END.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist, and ::BLITZDB_STREAM_EXISTING is set.
 * @retval BLITZDB_CONDITION_FAILED the group already exists.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
 * @brief Delivers the group's new entries to a consumer, and makes them pending (XREADGROUP).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader the group and the consumer, which is created if it is absent.
 * @param[in] delivery supplies `limit` and the flags ::BLITZDB_STREAM_NO_ACK and ::BLITZDB_STREAM_AGAIN; NULL
 * selects the defaults.
 * @param[in] see,user called for each entry after `outcome_out` is set; may be NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_deliver(blitzdb *db, const void *key,
                                                                    size_t key_size,
                                                                    const blitzdb_stream_reader *reader,
                                                                    const blitzdb_stream_delivery *delivery,
                                                                    blitzdb_stream_entry_fn see, void *user,
                                                                    blitzdb_stream_outcome *outcome_out);

/**
 * @brief Acknowledges entries, so that they are no longer pending in a group (XACK).
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of the group.
 * @param[in] count,ids the ids of the entries.
 * @param[in] flags 0, or ::BLITZDB_STREAM_REMOVE and those of blitzdb_stream_remove().
 * @param[out] results_out a ::blitzdb_stream_result for each item, undefined after a failure; may be NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if none was pending.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_acknowledge(blitzdb *db, const void *key,
                                                                        size_t key_size, const void *group,
                                                                        size_t group_size, size_t count,
                                                                        const blitzdb_stream_id ids[],
                                                                        unsigned flags, int32_t results_out[],
                                                                        blitzdb_stream_outcome *outcome_out);

/**
 * @brief Transfers idle pending entries to a consumer (XCLAIM, XAUTOCLAIM).
 *
 * An entry that was removed from the stream is dropped from the pending list instead. Such entries are
 * reported last, without fields.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader the group and the consumer, which is created if it is absent.
 * @param[in] count,ids the entries to claim. With NULL, up to ten times `limit` pending entries are searched,
 * from `start` on.
 * @param[in] delivery the options, or NULL for the defaults. The flags may be FORCE, UNCOUNTED, GIVEN_TIME,
 * GIVEN_DELIVERIES and IDS_ONLY (see ::blitzdb_stream_flags).
 * @param[in] see,user called for each entry after `outcome_out` is set; may be NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_claim(blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
                     size_t count, const blitzdb_stream_id ids[], const blitzdb_stream_delivery *delivery,
                     blitzdb_stream_entry_fn see, void *user, blitzdb_stream_outcome *outcome_out);

/**
 * @brief Lists all groups in the order of their names, or one group.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key, and the name of a group or NULL for all
 * groups.
 * @param[in] see,user called for each result; with NULL the results are only counted.
 * @param[out] count_out receives the number of results before the first callback; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_groups(blitzdb *db, const void *key,
                                                                        size_t key_size, const void *group,
                                                                        size_t group_size,
                                                                        blitzdb_stream_group_fn see,
                                                                        void *user, uint64_t *count_out);

/**
 * @brief Lists all consumers of a group in the order of their names, or one consumer.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader the group and the consumer. A NULL consumer selects all consumers.
 * @param[in] see,user called for each result; with NULL the results are only counted.
 * @param[out] count_out receives the number of results before the first callback; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_consumers(
    blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
    blitzdb_stream_consumer_fn see, void *user, uint64_t *count_out);

/**
 * @brief Lists the pending entries of a group, or of one consumer, in the order of their ids.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader the group and the consumer. A NULL consumer selects all consumers.
 * @param[in] span the range, or NULL for all entries.
 * @param[in] see,user called for each result; with NULL the results are only counted.
 * @param[out] count_out receives the number of results before the first callback; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each entry that is examined. A long list is read without a lock.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_list_pending(
    blitzdb *db, const void *key, size_t key_size, const blitzdb_stream_reader *reader,
    const blitzdb_stream_span *span, blitzdb_stream_pending_fn see, void *user, uint64_t *count_out);

/**
 * @brief Sets the id after which a group continues to read (XGROUP SETID).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] group supplies `name`, `last_id` and `entries_read`, which is capped at the entries ever added.
 * @param[in] flags 0 or ::BLITZDB_STREAM_AT_END.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
 * @brief Removes a group with its consumers and its pending list.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of the group.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_remove_group(blitzdb *db, const void *key,
                                                                         size_t key_size, const void *group,
                                                                         size_t group_size);

/**
 * @brief Creates a consumer.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of its group.
 * @param[in] consumer supplies `name`, `seen_ms` and `active_ms`. If both times are 0, `seen_ms` becomes the
 * current time and `active_ms` becomes -1 (never active).
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_CONDITION_FAILED the consumer already exists.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_create_consumer(blitzdb *db, const void *key, size_t key_size, const void *group,
                               size_t group_size, const blitzdb_stream_consumer *consumer);

/**
 * @brief Removes a consumer, and drops its entries from the pending list.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] reader the group and the consumer.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_CONDITION_FAILED the consumer does not exist.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each pending entry of the consumer.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status
blitzdb_stream_remove_consumer(blitzdb *db, const void *key, size_t key_size,
                               const blitzdb_stream_reader *reader, blitzdb_stream_outcome *outcome_out);

/**
 * @brief Creates or overwrites an item of the pending list, even if the stream has no entry with that id.
 *
 * @param[in] db,key,key_size,group,group_size the handle, the key and the name of the group.
 * @param[in] pending the new state of the item.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key or the group does not exist.
 * @retval BLITZDB_CONDITION_FAILED no such consumer.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
