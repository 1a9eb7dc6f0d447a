/**
 * @file
 * @brief Ordered iteration over the keys of a keyspace, by range or prefix, forward or backward.
 *
 * Keys are compared with memcmp(), and a key sorts before the longer keys that begin with it. See
 * docs/library.md.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_ORDER_H
#define BLITZDB_ORDER_H

#include <blitzdb/scan.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Whether a keyspace keeps its keys in order. */
enum blitzdb_order_mode {
    BLITZDB_ORDER_OFF = 0, /**< no order is kept; this is the state after every open */
    BLITZDB_ORDER_ON = 1,  /**< the order is kept, and the call sorts the existing keys */
    /**
     * The order is kept. The existing keys are sorted by background maintenance, or by the first call that
     * needs their order.
     */
    BLITZDB_ORDER_BACKGROUND = 2,
};

/** Flags of a range of keys, combined with `|`. */
enum blitzdb_key_range_flags {
    BLITZDB_KEYS_REVERSE = 1,      /**< iterates in descending order */
    BLITZDB_KEYS_WITHOUT_LOW = 2,  /**< excludes `low` */
    BLITZDB_KEYS_WITHOUT_HIGH = 4, /**< excludes `high` */
    BLITZDB_KEYS_WITH_VALUES = 8,  /**< returns the values of strings; without it every value is empty */
    BLITZDB_KEYS_NO_WAIT = 16, /**< returns ::BLITZDB_BUSY instead of sorting keys that are not sorted yet */
    /**
     * Also returns the keys that have expired but are not removed yet, with -1 as
     * `expire_at_ms`. The limit then bounds the work of a call. Since 0.1.2
     */
    BLITZDB_KEYS_WITH_EXPIRED = 32,
};

/** Selects the keys that meet all given conditions. NULL omits a condition, whereas "" is the empty key. */
typedef struct blitzdb_key_range {
    size_t struct_size; /**< sizeof(blitzdb_key_range) */
    const void *prefix; /**< the prefix that the keys must have */
    size_t prefix_size; /**< the size of `prefix` */
    const void *low;    /**< the lower bound */
    size_t low_size;    /**< the size of `low` */
    const void *high;   /**< the upper bound */
    size_t high_size;   /**< the size of `high` */
    const void *after;  /**< the key after which to resume, usually the last key of the previous call */
    size_t after_size;  /**< the size of `after` */
    size_t limit;       /**< the maximum number of keys; 0 means no limit */
    uint32_t flags;     /**< ::blitzdb_key_range_flags */
    uint32_t reserved;  /**< must be zero */
} blitzdb_key_range;

/** Initializer for blitzdb_key_range: all keys in ascending order, without values. */
#define BLITZDB_KEY_RANGE_INIT BLITZDB_INIT(blitzdb_key_range)

/**
 * @brief Turns the key order of a keyspace on or off, without blocking readers or writers.
 *
 * The setting is not stored. It belongs to the number of the keyspace, so it does not move with the data when
 * two keyspaces are swapped.
 *
 * @param[in] db any handle except that of a section.
 * @param[in] mode ::blitzdb_order_mode.
 * @retval BLITZDB_OK success, even if the mode was already set.
 * @retval BLITZDB_NO_MEMORY an allocation failed. Call again to continue, or turn the order off.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(N log N) to sort N keys.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_order_set(blitzdb *db, uint32_t mode);

/**
 * @brief Visits the keys of a range in order, atomically.
 *
 * @param[in] db the database handle. A section needs the option `whole`.
 * @param[in] range the range, or NULL for all keys.
 * @param[in] scan called for each key. It may change `*range`, and change or free the bytes of `after`.
 * @param[in] user the argument of `scan`.
 * @param[out] count_out receives the number of keys visited. A number below the limit means that the range
 * has no more keys. May be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_UNSUPPORTED the order is off: see blitzdb_order_set().
 * @retval BLITZDB_NO_MEMORY there was no memory to sort the keys, and none was visited, or to decompress a
 * value, and the keys before it were visited.
 * @retval BLITZDB_BUSY keys have yet to be sorted, and ::BLITZDB_KEYS_NO_WAIT is set.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * as blitzdb_scan(). The call can block writers, so read a large range in pages, with a limit and `after`.
 * @par Complexity
 * O(log N + M) for M of N keys, including expired keys that are not yet removed.
 * @par Without a callback
 * blitzdb_order_iterator_create().
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_order_scan(blitzdb *db, const blitzdb_key_range *range,
                                                                blitzdb_scan_fn scan, void *user,
                                                                size_t *count_out);

/**
 * @brief Creates an iterator over a range, from which blitzdb_iterator_next() returns copies of the entries.
 *
 * Every key that exists throughout the iteration is returned, and no key is returned twice.
 * blitzdb_iterator_next() can also return the statuses of blitzdb_order_scan().
 *
 * @param[in] db the database handle.
 * @param[in] range the range, or NULL for all keys; copied with its bytes. Its limit applies to the whole
 * iteration.
 * @param[out] iterator_out the iterator, before the first entry.
 * @retval BLITZDB_OK created.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_iterator_destroy() before the database is closed.
 * @par Threads
 * one thread at a time per iterator.
 * @par Complexity
 * linear in the bytes of `range`.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_order_iterator_create(blitzdb *db,
                                                                           const blitzdb_key_range *range,
                                                                           blitzdb_iterator **iterator_out);

#ifdef __cplusplus
}
#endif

#endif
