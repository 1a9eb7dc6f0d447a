/**
 * @file
 * @brief Whole values: frozen views, copies, and collections that are made of others.
 *
 * A ::blitzdb_value is a collection without a key. Freezing one costs the same whatever its size: it shares
 * its pages with the key, and whoever changes a shared page copies it. So a value is read, or built, for as
 * long as it takes, while nobody waits. Its memory counts towards the limit; adding to it is refused once
 * there could be no room to store it.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
 */
#ifndef BLITZDB_VALUE_H
#define BLITZDB_VALUE_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A collection without a key; opaque. */
typedef struct blitzdb_value blitzdb_value;

/** Options of blitzdb_copy() and blitzdb_value_store(), combined with `|`. */
enum blitzdb_copy_flags {
    BLITZDB_COPY_REPLACE = 1, /**< what the target holds is replaced */
    BLITZDB_COPY_MOVE = 2,    /**< blitzdb_copy() only: the source is removed */
};

/**
 * @brief Copies or renames a key of any type, with its expiry.
 *
 * @param[in] db handle; says which database.
 * @param[in] from,to the keys; if they are the same, nothing changes.
 * @param[in] flags ::blitzdb_copy_flags.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND there is no source.
 * @retval BLITZDB_CONDITION_FAILED the target is there and may not be replaced.
 * @retval BLITZDB_MEMORY_LIMIT the memory limit is reached and nothing may be evicted.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant for a collection and for a string above 4 KiB, which the two keys share until one is changed.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_copy(blitzdb *db, const blitzdb_key *from,
                                                          const blitzdb_key *to, unsigned flags);

/**
 * @brief Makes an empty value; it gets its type with its first element.
 *
 * @param[in] db handle of any kind; says which database.
 * @param[out] value_out the value.
 * @retval BLITZDB_OK made.
 * @retval BLITZDB_NO_MEMORY no room for it.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_value_destroy() before the database is closed.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_value_create(blitzdb *db, blitzdb_value **value_out);

/**
 * @brief Makes a value of what a key holds now; an empty one if it is absent.
 *
 * Time stands still in it: no more of its fields expire.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key has to hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[out] value_out the value.
 * @retval BLITZDB_OK made.
 * @retval BLITZDB_NO_MEMORY no room for it.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_value_destroy() before the database is closed.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_value_freeze(blitzdb *db, const void *key,
                                                                  size_t key_size, uint32_t type,
                                                                  blitzdb_value **value_out);

/**
 * @brief Gives the handle through which a value is read and changed.
 *
 * It takes the calls on one key of collection.h, hash.h, set.h, sorted_set.h, list.h and stream.h, and
 * blitzdb_value_freeze(). Their key is not looked at: pass NULL and 0. All else answers ::BLITZDB_INVALID.
 *
 * @param[in] value the value.
 * @return the handle, which ends with the value; NULL for NULL.
 * @par Threads
 * any number may read through it, or one may write. No lock of a key is taken.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API blitzdb *blitzdb_value_handle(blitzdb_value *value);

/**
 * @brief Gives a key what a value holds now; an empty one removes the key.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] value of the same database; stays the caller's.
 * @param[in] expire_at_ms Unix time in milliseconds, 0: never.
 * @param[in] flags 0 or ::BLITZDB_COPY_REPLACE.
 * @retval BLITZDB_OK stored.
 * @retval BLITZDB_CONDITION_FAILED the key is there and may not be replaced.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_MEMORY_LIMIT the memory limit is reached and nothing may be evicted.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant without a log; with one linear, before the key is locked.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_value_store(blitzdb *db, const void *key,
                                                                 size_t key_size, const blitzdb_value *value,
                                                                 int64_t expire_at_ms, unsigned flags);

/**
 * @brief Releases a value.
 *
 * @param[in] value the value; NULL is allowed.
 * @par Threads
 * any, when no other uses it.
 * @par Complexity
 * bounded: of a large one the upkeep and later writes free the rest.
 * @since 0.1.1
 */
BLITZDB_API void blitzdb_value_destroy(blitzdb_value *value);

/**
 * Fills `result` from `sources`, all of which are handles of values. It may run under the locks of the keys,
 * so it calls only through handles of values. A source that is a string answers ::BLITZDB_WRONG_TYPE to every
 * read.
 */
typedef blitzdb_status (*blitzdb_derive_fn)(void *user, size_t count, blitzdb *const sources[],
                                            blitzdb *result);

/**
 * @brief Makes a collection of others and gives it a key, all as at one moment.
 *
 * Large sources are frozen, and the result is made and logged without a lock. If a source has changed by
 * then, `derive` is called once more, with the keys locked. In a transaction it is called once, under its
 * locks and with what it has staged.
 *
 * @param[in] db handle; says which database.
 * @param[in] count,sources the keys that are read; at least one.
 * @param[in] target loses what it had, and its expiry; an empty result removes it. NULL: nothing is
 * written, and `derive` is called once, without a lock.
 * @param[in] derive,user makes the result; what it answers, but for ::BLITZDB_OK, is the answer of the
 * call.
 * @param[out] outcome_out the `length` of the result; `removed` is 1 if the target was there. May be NULL.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of `derive`; with a log also linear in the result.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_derive(blitzdb *db, size_t count,
                                                            const blitzdb_key sources[],
                                                            const blitzdb_key *target,
                                                            blitzdb_derive_fn derive, void *user,
                                                            blitzdb_outcome *outcome_out);

/** How sets are combined. */
enum blitzdb_combine_kind {
    BLITZDB_UNION = 0,        /**< the members of any */
    BLITZDB_INTERSECTION = 1, /**< the members of all */
    BLITZDB_DIFFERENCE = 2,   /**< the members of the first that no other has, with their scores */
};

/** What becomes of several scores of one member. */
enum blitzdb_aggregate {
    BLITZDB_AGGREGATE_SUM = 0,   /**< their sum; one that is NaN counts as 0 */
    BLITZDB_AGGREGATE_MIN = 1,   /**< the least */
    BLITZDB_AGGREGATE_MAX = 2,   /**< the greatest */
    BLITZDB_AGGREGATE_COUNT = 3, /**< the number of sources with the member, or the sum of their weights.
                                    Since 0.1.2 */
};

/** What blitzdb_combine() makes. */
typedef struct blitzdb_combine_options {
    size_t struct_size; /**< sizeof(blitzdb_combine_options) */
    uint32_t kind;      /**< ::blitzdb_combine_kind; default: the union */
    uint32_t type; /**< default: a set, of sets. ::BLITZDB_TYPE_SORTED_SET: of both, a set's scores are 1 */
    uint32_t aggregate;        /**< ::blitzdb_aggregate; default: the sum */
    uint32_t reserved;         /**< leave zero */
    const double *weights;     /**< what the scores of each source are multiplied by; default: 1 */
    uint64_t limit;            /**< an intersection or difference ends with so many members; default: all */
    const blitzdb_key *target; /**< gets the result, as of blitzdb_derive(); default: none does */
} blitzdb_combine_options;

/** Initializer for blitzdb_combine_options: the union of sets. */
#define BLITZDB_COMBINE_OPTIONS_INIT BLITZDB_INIT(blitzdb_combine_options)

/**
 * @brief Shows or stores the union, intersection or difference of sets or sorted sets.
 *
 * @param[in] db handle; says which database.
 * @param[in] count,sources their keys; at least one.
 * @param[in] options what is made; NULL: the defaults.
 * @param[in] see,user without a target, called for each member when `outcome_out` is written; may be NULL.
 * @param[out] outcome_out as of blitzdb_derive(); may be NULL.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in all sources for a union, in the smallest for an intersection, in the first for a difference.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_combine(blitzdb *db, size_t count,
                                                             const blitzdb_key sources[],
                                                             const blitzdb_combine_options *options,
                                                             blitzdb_element_fn see, void *user,
                                                             blitzdb_outcome *outcome_out);

#ifdef __cplusplus
}
#endif

#endif
