/**
 * @file
 * @brief The operations that hashes, sets, sorted sets and lists share: length, ranges, iteration and
 * removal.
 *
 * A collection is created with its first element and deleted with its last one. An absent key reads as an
 * empty collection. blitzdb_del(), blitzdb_exists() and key expiry work as they do on a string, and
 * blitzdb_set() replaces a collection. A call that is meant for another type returns ::BLITZDB_WRONG_TYPE.
 *
 * A call that fails has changed nothing. To make several calls atomic together, use the handle of a section,
 * of a transaction (blitzdb_txn_handle()) or of a batch (blitzdb_batch_handle()).
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_COLLECTION_H
#define BLITZDB_COLLECTION_H

#include <blitzdb/batch.h>
#include <blitzdb/transaction.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** One element of a collection. As an argument, only the members that apply to the collection's type are
 * read. */
typedef struct blitzdb_element {
    const void *data;     /**< a hash field, a member of a set or sorted set, or a list element */
    size_t size;          /**< the size of `data`, at most ::BLITZDB_SIZE_MAX */
    const void *value;    /**< the value of a hash field */
    size_t value_size;    /**< the size of `value`, at most ::BLITZDB_SIZE_MAX */
    double score;         /**< the score of a sorted set member */
    int64_t expire_at_ms; /**< the expiry of a hash field as Unix time in milliseconds; 0 means never */
} blitzdb_element;

/**
 * Receives one element, whose bytes are valid until the callback returns. A result other than 0 stops the
 * iteration. The callback may run under the key's read lock, so it must be short, and may call the library
 * only through handles of values (value.h).
 */
typedef int (*blitzdb_element_fn)(void *user, const blitzdb_element *element);

/** A summary of what a write changed. */
typedef struct blitzdb_outcome {
    uint64_t added;   /**< the number of new elements */
    uint64_t updated; /**< the number of overwritten hash fields or list elements, or of changed scores */
    uint64_t removed; /**< the number of removed elements */
    uint64_t length; /**< the result of blitzdb_collection_length() after the write; 0 if the key is absent */
} blitzdb_outcome;

/** Conditions and options of writes, combined with `|`. Each function lists the flags that it accepts. */
enum blitzdb_element_flags {
    BLITZDB_ONLY_NEW = 1,      /**< leaves existing elements unchanged (NX) */
    BLITZDB_ONLY_EXISTING = 2, /**< adds no new elements (XX) */
    BLITZDB_ONLY_GREATER = 4,  /**< changes a score only to a greater one (GT) */
    BLITZDB_ONLY_LESS = 8,     /**< changes a score only to a smaller one (LT) */
    BLITZDB_KEEP_EXPIRY = 16,  /**< keeps the expiry of an existing hash field */
};

/** Which members of a ::blitzdb_range are its bounds. */
enum blitzdb_range_kind {
    BLITZDB_RANGE_ALL = 0,   /**< the range has no bounds */
    BLITZDB_RANGE_RANK = 1,  /**< `first` and `last`; for lists and sorted sets */
    BLITZDB_RANGE_SCORE = 2, /**< `min_score` and `max_score`; for sorted sets */
    /** `min` and `max`; for sorted sets whose members are in lexicographic order (BYLEX) */
    BLITZDB_RANGE_BYTES = 3,
};

/** Options of a range, combined with `|`. */
enum blitzdb_range_flags {
    BLITZDB_RANGE_REVERSE = 1, /**< runs from the last element to the first, and counts ranks from the end */
    BLITZDB_RANGE_WITHOUT_MIN = 2, /**< excludes the lower bound of scores or bytes */
    BLITZDB_RANGE_WITHOUT_MAX = 4, /**< excludes the upper bound */
};

/** A range of a collection. Its bounds may lie outside the collection. */
typedef struct blitzdb_range {
    size_t struct_size; /**< sizeof(blitzdb_range) */
    uint32_t kind;      /**< ::blitzdb_range_kind; default: all */
    uint32_t flags;     /**< ::blitzdb_range_flags */
    int64_t first;      /**< the rank of the first element, from 0; negative ranks count from the end */
    int64_t last;       /**< the rank of the last element, which is included */
    double min_score;   /**< the lower bound of the scores; may be infinite */
    double max_score;   /**< the upper bound of the scores; may be infinite */
    const void *min;    /**< the lower bound of the members; NULL for none */
    size_t min_size;    /**< the size of `min` */
    const void *max;    /**< the upper bound of the members; NULL for none */
    size_t max_size;    /**< the size of `max` */
    uint64_t offset;    /**< the number of elements to skip at the start of the range */
    uint64_t limit;     /**< the maximum number of elements after that; default: all */
} blitzdb_range;

/** Initializer for blitzdb_range: all elements, first to last. */
#define BLITZDB_RANGE_INIT BLITZDB_INIT(blitzdb_range)

/**
 * @brief Returns the type of a key. For eviction, this does not count as an access to the key.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[out] type_out a ::blitzdb_type; ::BLITZDB_TYPE_NONE if the key is absent.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_type_of(blitzdb *db, const void *key, size_t key_size,
                                                             uint32_t *type_out);

/**
 * @brief Returns Redis's name for a type: `none`, `string`, `hash`, `set`, `zset`, `list` or `stream`.
 *
 * @param[in] type a ::blitzdb_type, or any other number.
 * @return a static string; NULL if there is no such type.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API const char *blitzdb_type_name(uint32_t type);

/**
 * @brief Counts the elements.
 *
 * In a hash of more than 1024 fields, expired fields are counted until background maintenance removes them.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[out] length_out receives the number of elements; 0 if the key is absent.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_length(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       uint64_t *length_out);

/**
 * @brief Reads or counts the elements of a range, atomically.
 *
 * A long range is read from a read view without a lock, so it does not block writers. A hash or set is
 * returned in insertion order if it is compact (blitzdb_set_compact_limit()) or never had more than 128
 * elements or 16 KiB.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] range the range, or NULL for all elements.
 * @param[in] see,user called for each result; with NULL the results are only counted.
 * @param[out] count_out receives the number of results before the first callback; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, and linear in the number of results.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_range(blitzdb *db, const void *key,
                                                                      size_t key_size, uint32_t type,
                                                                      const blitzdb_range *range,
                                                                      blitzdb_element_fn see, void *user,
                                                                      uint64_t *count_out);

/**
 * @brief Looks up fields of a hash, or members of a set or sorted set, atomically.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] count,names the elements to look up; only `data` and `size` are read.
 * @param[in] see,user called for each name in order, with NULL if the element is absent.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_find(blitzdb *db, const void *key,
                                                                     size_t key_size, uint32_t type,
                                                                     size_t count,
                                                                     const blitzdb_element names[],
                                                                     blitzdb_element_fn see, void *user);

/**
 * @brief Starts loading the memory that the next calls on some fields or members of one key will need.
 *
 * Use this hint before several calls that each read or write one element of a large hash, set or sorted set.
 * Their cache misses then overlap. Calls on several elements do the same by themselves. The hint locks the
 * key like a read, but does not count as a use of it.
 *
 * A collection is large if it has at least 8,192 elements and they take at least 512 KiB, not counting the
 * ordered copy in a sorted set. For other keys the hint does nothing, so the caller may stop giving it.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count,names the elements, which may be absent; only `data` and `size` are read. Only the first
 * 1,024 are loaded.
 * @param[out] is_large_out 1 if the collection is large, and otherwise 0; written on success only; may be
 * NULL.
 * @retval BLITZDB_OK success, even if the key is absent or has another type.
 * @retval BLITZDB_NO_MEMORY a compressed collection could not be decompressed.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each name.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_prefetch(blitzdb *db, const void *key,
                                                                         size_t key_size, size_t count,
                                                                         const blitzdb_element names[],
                                                                         int *is_large_out);

/**
 * @brief Iterates over a collection with a cursor, like HSCAN, SSCAN and ZSCAN.
 *
 * Every field or member that exists from the first call to the last is returned exactly once. The cursor of a
 * list is an index. The result of `see` is ignored.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in,out] cursor 0 to begin; it is set to 0 when the iteration is complete. It stays valid until the
 * database is closed.
 * @param[in] count the approximate number of elements. The call may return a hundred elements more than this,
 * or no elements at all. A compact hash or set is returned whole.
 * @param[in] see,user called for each element.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, and linear in the number of results.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_walk(blitzdb *db, const void *key,
                                                                     size_t key_size, uint32_t type,
                                                                     uint64_t *cursor, size_t count,
                                                                     blitzdb_element_fn see, void *user);

/**
 * @brief Returns elements that are chosen uniformly at random.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] count the maximum number of distinct elements. A negative count returns exactly that many
 * elements, which may repeat.
 * @param[in] see,user called for each element.
 * @param[out] count_out receives the number of results before the first callback; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_sample(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       int64_t count, blitzdb_element_fn see,
                                                                       void *user, uint64_t *count_out);

/**
 * @brief Sets fields of a hash, adds members to a set or sorted set, or appends to a list.
 *
 * The elements are processed in order, and each is written only if the conditions allow it. A field whose
 * expiry is in the past is removed.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or with which it is created.
 * @param[in] count,elements the elements to add; copied.
 * @param[in] flags ::blitzdb_element_flags; must be 0 for a list.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if the conditions allowed nothing.
 * @retval BLITZDB_NOT_A_NUMBER a score is NaN.
 * @retval BLITZDB_OUT_OF_RANGE an expiry is later than ::BLITZDB_EXPIRE_MAX_MS.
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
blitzdb_collection_add(blitzdb *db, const void *key, size_t key_size, uint32_t type, size_t count,
                       const blitzdb_element elements[], unsigned flags, blitzdb_outcome *outcome_out);

/**
 * @brief Removes fields of a hash, or members of a set or sorted set.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] count,names the elements to remove; only `data` and `size` are read.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if none of them existed.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each item.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_remove(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       size_t count,
                                                                       const blitzdb_element names[],
                                                                       blitzdb_outcome *outcome_out);

/**
 * @brief Removes a range of a list or sorted set. To pop elements, pass a range that has only a `limit`.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] range the range, or NULL for all elements.
 * @param[in] see,user called for each element after the removal, when `outcome_out` is already set; may be
 * NULL.
 * @param[out] outcome_out receives a summary of the changes; may be NULL.
 * @retval BLITZDB_OK success, even if there was no result.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length. A sorted set has this cost for each removed member, and a list has it only once.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_take(blitzdb *db, const void *key,
                                                                     size_t key_size, uint32_t type,
                                                                     const blitzdb_range *range,
                                                                     blitzdb_element_fn see, void *user,
                                                                     blitzdb_outcome *outcome_out);

/**
 * @brief Sets the size up to which hashes or sets are compact, and so keep their insertion order.
 *
 * A new hash or set is compact, like a listpack in Redis. The first write that leaves it with too many
 * elements, or that stores too large an element, converts it to a hash table. It is not converted back while
 * the database is open. The limit is not stored: give it in ::blitzdb_options to keep the order when the
 * database is loaded again.
 *
 * @param[in] db the database handle.
 * @param[in] type ::BLITZDB_TYPE_HASH or ::BLITZDB_TYPE_SET.
 * @param[in] length_max the maximum number of elements; 0 selects the default, 512 for hashes and 128 for
 * sets.
 * @param[in] size_max the maximum size of each field, value or member; 0 selects the default, 64.
 * @retval BLITZDB_OK the limit applies from the next write on.
 * @retval BLITZDB_INVALID the type is neither of these, or `db` is NULL.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant. A search in a compact collection reads one byte of each element, and the conversion copies all.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_set_compact_limit(blitzdb *db, uint32_t type,
                                                                       uint32_t length_max,
                                                                       uint32_t size_max);

/**
 * @brief Returns a handle through which calls on keys are part of a transaction.
 *
 * Calls through the handle see the transaction's uncommitted (staged) changes, and their own changes are
 * staged too. They may use only keys that were named when the transaction began. Before version 0.1.2 the
 * handle took only calls on collections.
 *
 * A call that concerns the whole database (a scan, a count, a query, a flush, a snapshot, a setting) or
 * another key returns ::BLITZDB_INVALID, and blitzdb_handle_error() says why. The memory limit is checked and
 * the log is written by blitzdb_txn_commit(), which also chooses the durability. A call that fails stages
 * nothing. If it ran out of memory with a part of its change staged, the commit fails with the same status.
 *
 * @param[in] txn the transaction.
 * @param[in] keyspace below blitzdb_keyspace_count().
 * @param[out] handle_out the handle; not to be closed.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * the transaction owns the handle, which is valid until the transaction ends.
 * @par Threads
 * the thread of the transaction.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_handle(blitzdb_txn *txn, unsigned keyspace,
                                                                blitzdb **handle_out);

/**
 * @brief Returns a handle through which writes to keys are added to a batch.
 *
 * Each write becomes one change of the batch. It uses the keyspace that the batch has selected when the write
 * is added, unless its key arguments specify a keyspace. The write runs at the commit, so it sets no outputs
 * and calls no callbacks. If it would return any status other than ::BLITZDB_OK, the commit fails. Removing
 * an absent key, field, member or expiry does not count as a failure. However, blitzdb_persist(),
 * blitzdb_get_and_del() and blitzdb_del_if() need their key to exist. Before version 0.1.2 the handle took
 * only writes to collections.
 *
 * A read, blitzdb_derive() and a call that concerns the whole database return ::BLITZDB_INVALID, and
 * blitzdb_handle_error() says why.
 *
 * @param[in] batch the batch.
 * @param[out] handle_out the handle; not to be closed.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * the batch owns the handle, which is valid until the batch ends.
 * @par Threads
 * the thread of the batch.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_handle(blitzdb_batch *batch, blitzdb **handle_out);

#ifdef __cplusplus
}
#endif

#endif
