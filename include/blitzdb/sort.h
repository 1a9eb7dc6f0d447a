/**
 * @file
 * @brief Sorts the elements of a list, a set or a sorted set, optionally by the values of other keys.
 *
 * A *pattern* names other data for each element. Its first `*` is replaced by the element, and the result is
 * the key of a string: `weight:*`. If `->field` follows the `*`, the key holds a hash and the field is read:
 * `user:*->age`. These keys are in the keyspace of the handle. The pattern `#` means the element itself.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_SORT_H
#define BLITZDB_SORT_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Options of blitzdb_sort(), combined with `|`. */
enum blitzdb_sort_flags {
    BLITZDB_SORT_DESCENDING = 1, /**< the greatest weight comes first */
    BLITZDB_SORT_ALPHA = 2,      /**< weights are compared as bytes, not as numbers; the locale is not used */
    BLITZDB_SORT_NOSORT = 4,     /**< the collection's own order is kept, and `by` is ignored */
    /**
     * Makes the order repeatable with ::BLITZDB_SORT_NOSORT: the members of a set are then sorted by their
     * bytes, because a set has no order of its own. A `target` implies this flag.
     */
    BLITZDB_SORT_REPEATABLE = 8,
};

/** Receives a key that a pattern has named. It runs under locks and must not call the database. */
typedef void (*blitzdb_sort_key_fn)(void *user, const void *key, size_t key_size, int exists);

/** How blitzdb_sort() sorts, and what it returns. */
typedef struct blitzdb_sort_options {
    size_t struct_size; /**< sizeof(blitzdb_sort_options) */
    uint32_t flags;     /**< ::blitzdb_sort_flags; default: ascending numbers */
    uint32_t reserved;  /**< must be zero */
    /**
     * The pattern of the weights; default: each element is its own weight. A missing weight counts as 0, or
     * with ::BLITZDB_SORT_ALPHA as the smallest weight. A pattern without `*` means ::BLITZDB_SORT_NOSORT.
     */
    const void *by;
    size_t by_size; /**< its size in bytes */
    /** The patterns (`data` and `size`) of what is returned for each element; default: the element. */
    const blitzdb_element *get;
    size_t get_count;          /**< the number of patterns */
    uint64_t offset;           /**< this many of the sorted elements are skipped */
    uint64_t limit;            /**< at most this many of the others are used; default: all */
    const blitzdb_key *target; /**< receives the results as a list; default: they are passed to `see` */
    /**
     * With ::BLITZDB_SORT_NOSORT, a set of at most this many members that are all integers is returned in
     * ascending order, like an intset in Redis. By default this applies to no set.
     */
    uint64_t intset_length_max;
    blitzdb_sort_key_fn key_read; /**< receives each key that a pattern names, and `user`; may be NULL */
} blitzdb_sort_options;

/** Initializer for blitzdb_sort_options: all elements, as ascending numbers. */
#define BLITZDB_SORT_OPTIONS_INIT BLITZDB_INIT(blitzdb_sort_options)

/**
 * @brief Returns or stores the elements of a collection in sorted order (SORT).
 *
 * The call sorts a copy-on-write view and does not block writers. A pattern with `*` can name any key,
 * however, so with such a pattern **all keys are locked** until the call returns.
 *
 * @param[in] db any handle. A section or a transaction must have named the keys that patterns read. A batch
 * needs a `target` and takes no pattern with `*`.
 * @param[in] key,key_size the key of a list, a set or a sorted set. An absent key has no elements.
 * @param[in] options NULL selects the defaults. A `target` loses its old value and its expiry, and is removed
 * if there are no results.
 * @param[in] see,user without a `target`, called for each result after `outcome_out` was written; may be
 * NULL. It gets NULL where a pattern finds nothing; a `target` gets an empty element there.
 * @param[out] outcome_out `length` is the number of results; `removed` is 1 if the target existed. May be
 * NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_A_NUMBER a weight is not a number; use ::BLITZDB_SORT_ALPHA.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(n log n) for n elements.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sort(blitzdb *db, const void *key, size_t key_size,
                                                          const blitzdb_sort_options *options,
                                                          blitzdb_element_fn see, void *user,
                                                          blitzdb_outcome *outcome_out);

#ifdef __cplusplus
}
#endif

#endif
