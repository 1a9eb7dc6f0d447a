/**
 * @file
 * @brief Keys in order: ranges and prefixes of a keyspace, forward and backward.
 *
 * The order is that of memcmp(); a key stands before those that begin with it. See docs/order.md.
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
    BLITZDB_ORDER_OFF = 0,        /**< it does not, as after every open */
    BLITZDB_ORDER_ON = 1,         /**< it does; the call sorts the keys that are there */
    BLITZDB_ORDER_BACKGROUND = 2, /**< it does; the upkeep sorts them, or the first call that needs them */
};

/** Flags of a range of keys, combined with `|`. */
enum blitzdb_key_range_flags {
    BLITZDB_KEYS_REVERSE = 1,      /**< from the greatest to the least */
    BLITZDB_KEYS_WITHOUT_LOW = 2,  /**< `low` itself is left out */
    BLITZDB_KEYS_WITHOUT_HIGH = 4, /**< `high` itself is left out */
    BLITZDB_KEYS_WITH_VALUES = 8,  /**< strings come with their values; otherwise every value is empty */
    BLITZDB_KEYS_NO_WAIT = 16,     /**< ::BLITZDB_BUSY instead of sorting what is not sorted yet */
};

/** Which keys are wanted: those that meet all conditions. A NULL is no condition; "" is the empty key. */
typedef struct blitzdb_key_range {
    size_t struct_size; /**< sizeof(blitzdb_key_range) */
    const void *prefix; /**< they begin with it */
    size_t prefix_size; /**< its bytes */
    const void *low;    /**< none is less */
    size_t low_size;    /**< its bytes */
    const void *high;   /**< none is greater */
    size_t high_size;   /**< its bytes */
    const void *after;  /**< they follow it in the direction of the walk: the last key of the call before */
    size_t after_size;  /**< its bytes */
    size_t limit;       /**< at most so many; 0: all */
    uint32_t flags;     /**< ::blitzdb_key_range_flags */
    uint32_t reserved;  /**< 0 */
} blitzdb_key_range;

/** Initializer for blitzdb_key_range: all keys, from the least to the greatest, without values. */
#define BLITZDB_KEY_RANGE_INIT BLITZDB_INIT(blitzdb_key_range)

/**
 * @brief Switches the order of the keyspace on or off, beside readers and writers.
 *
 * The switch is not stored, and stays with the keyspace's number when two are exchanged.
 *
 * @param[in] db handle; not that of a section.
 * @param[in] mode ::blitzdb_order_mode.
 * @retval BLITZDB_OK done, or it was so.
 * @retval BLITZDB_NO_MEMORY memory was refused: call again to go on, or switch it off.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(N log N) to sort N keys.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_order_set(blitzdb *db, uint32_t mode);

/**
 * @brief Visits the keys of a range in their order, as they are at one moment.
 *
 * @param[in] db handle; of a section only if that has all keys.
 * @param[in] range NULL: all keys.
 * @param[in] scan called for each key. It may change `*range`, and change or free the bytes of `after`.
 * @param[in] user handed to `scan`.
 * @param[out] count_out the keys visited; fewer than the limit: there are no more. May be NULL.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_UNSUPPORTED the order is off: see blitzdb_order_set().
 * @retval BLITZDB_NO_MEMORY keys have yet to be sorted, and memory was refused; none was visited.
 * @retval BLITZDB_BUSY keys have yet to be sorted, and ::BLITZDB_KEYS_NO_WAIT is given.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * as blitzdb_scan(). Writers may have to wait for the call: walk over a large range with a limit and `after`.
 * @par Complexity
 * O(log N + M) for M of N keys, expired ones that are not reclaimed yet included.
 * @par Without a callback
 * blitzdb_order_iterator_create().
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_order_scan(blitzdb *db, const blitzdb_key_range *range,
                                                                blitzdb_scan_fn scan, void *user,
                                                                size_t *count_out);

/**
 * @brief Begins a walk over a range that copies what it finds, for blitzdb_iterator_next().
 *
 * Every key that is present throughout is seen, and none twice. blitzdb_iterator_next() also answers what
 * blitzdb_order_scan() does.
 *
 * @param[in] db handle.
 * @param[in] range NULL: all keys; copied with its bytes. Its limit is that of the whole walk.
 * @param[out] iterator_out the iterator, before the first entry.
 * @retval BLITZDB_OK created.
 * @retval BLITZDB_NO_MEMORY no room for it.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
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
