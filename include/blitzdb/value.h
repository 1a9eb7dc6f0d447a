/**
 * @file
 * @brief Operations on whole values: read views, copies, unions, intersections and differences.
 *
 * A ::blitzdb_value is a collection without a key. blitzdb_value_freeze() makes a *read view* of a key in
 * constant time: the value shares its pages with the key, and a shared page is copied on write. A value can
 * therefore be read or built for any length of time without blocking other threads. The memory of a value
 * counts against the memory limit. Adding elements fails once the limit might leave no room to store the
 * value under a key.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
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
    BLITZDB_COPY_REPLACE = 1, /**< overwrites an existing target */
    BLITZDB_COPY_MOVE = 2,    /**< blitzdb_copy() only: the source is removed */
};

/**
 * @brief Copies or renames a key of any type, with its expiry.
 *
 * @param[in] db any handle of the database.
 * @param[in] from,to the keys; if they are the same, nothing changes.
 * @param[in] flags ::blitzdb_copy_flags.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the source does not exist.
 * @retval BLITZDB_CONDITION_FAILED the target exists, and ::BLITZDB_COPY_REPLACE was not given.
 * @retval BLITZDB_DUPLICATE the target would have the same value as another key in a unique field.
 * @retval BLITZDB_MEMORY_LIMIT the memory limit is reached and nothing may be evicted.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant for a collection and for a string above 4 KiB, which the two keys share until one is changed.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_copy(blitzdb *db, const blitzdb_key *from,
                                                          const blitzdb_key *to, unsigned flags);

/**
 * @brief Creates an empty value. Its first element determines its type.
 *
 * @param[in] db any kind of handle of the database.
 * @param[out] value_out the value.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_value_destroy() before the database is closed.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_value_create(blitzdb *db, blitzdb_value **value_out);

/**
 * @brief Creates a copy-on-write read view of a collection. The value is empty if the key is absent.
 *
 * Hash fields do not expire in the value after this call.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key must hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[out] value_out the value.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
 * @brief Returns the handle through which a value is read and changed.
 *
 * The handle supports blitzdb_value_freeze(), and the single-key calls of collection.h, hash.h, set.h,
 * sorted_set.h, list.h and stream.h. Their key is ignored, so pass NULL and 0. All other calls return
 * ::BLITZDB_INVALID.
 *
 * @param[in] value the value.
 * @return the handle, which is valid as long as the value; NULL if `value` is NULL.
 * @par Threads
 * any number of threads may read through the handle, or one thread may write. No key is locked.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API blitzdb *blitzdb_value_handle(blitzdb_value *value);

/**
 * @brief Stores the current contents of a value under a key. An empty value removes the key.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] value a value of the same database; the caller still owns it afterwards.
 * @param[in] expire_at_ms a Unix time in milliseconds, or 0 for never.
 * @param[in] flags 0 or ::BLITZDB_COPY_REPLACE.
 * @retval BLITZDB_OK stored.
 * @retval BLITZDB_CONDITION_FAILED the key exists, and ::BLITZDB_COPY_REPLACE was not given.
 * @retval BLITZDB_OUT_OF_RANGE the time is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_MEMORY_LIMIT the memory limit is reached and nothing may be evicted.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant without a log. With a log it is linear, but that work is done before the key is locked.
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
 * any thread, when no other thread uses the value.
 * @par Complexity
 * bounded. Background maintenance and later writes free the rest of a large value.
 * @since 0.1.1
 */
BLITZDB_API void blitzdb_value_destroy(blitzdb_value *value);

/**
 * Fills `result` from `sources`, all of which are handles of values. The callback may run under the locks of
 * the keys, so it may call the library only through handles of values. Every read of a source that is a
 * string returns ::BLITZDB_WRONG_TYPE.
 */
typedef blitzdb_status (*blitzdb_derive_fn)(void *user, size_t count, blitzdb *const sources[],
                                            blitzdb *result);

/**
 * @brief Computes a collection from other collections and stores it under a key, atomically.
 *
 * Large sources are read through read views, and the result is computed and logged without a lock. If a
 * source has changed in the meantime, `derive` is called again with the keys locked. The callback of
 * large_change.h can first ask for up to two more attempts without locks. In a transaction `derive` is called
 * once, under the transaction's locks, and sees the staged changes.
 *
 * @param[in] db any handle of the database.
 * @param[in] count,sources the keys that are read; at least one.
 * @param[in] target the key that receives the result and loses its old value and expiry. An empty result
 * removes the key. With NULL nothing is written, and `derive` is called once, without a lock.
 * @param[in] derive,user computes the result. If it returns a status other than ::BLITZDB_OK, this call
 * returns that status.
 * @param[out] outcome_out the `length` of the result; `removed` is 1 if the target existed. May be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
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
    BLITZDB_UNION = 0,        /**< the members of any source */
    BLITZDB_INTERSECTION = 1, /**< the members that are in all sources */
    BLITZDB_DIFFERENCE = 2,   /**< the members that only the first source has, with their scores */
};

/** How the scores that one member has in several sources are combined. */
enum blitzdb_aggregate {
    BLITZDB_AGGREGATE_SUM = 0,   /**< their sum; NaN counts as 0 */
    BLITZDB_AGGREGATE_MIN = 1,   /**< their minimum */
    BLITZDB_AGGREGATE_MAX = 2,   /**< their maximum */
    BLITZDB_AGGREGATE_COUNT = 3, /**< the number of sources with the member, or the sum of their weights.
                                    Since 0.1.2 */
};

/** The options of blitzdb_combine(). */
typedef struct blitzdb_combine_options {
    size_t struct_size; /**< sizeof(blitzdb_combine_options) */
    uint32_t kind;      /**< ::blitzdb_combine_kind; default: the union */
    /** The type of the result. By default it is a set, and so are the sources. With ::BLITZDB_TYPE_SORTED_SET
     * the sources may have either type, and members of a set have the score 1. */
    uint32_t type;
    uint32_t aggregate;    /**< ::blitzdb_aggregate; default: the sum */
    uint32_t reserved;     /**< must be zero */
    const double *weights; /**< a factor for the scores of each source; default: 1 */
    uint64_t limit;        /**< the maximum size of an intersection or difference; default: no limit */
    /** the key that receives the result, as for blitzdb_derive(); default: none */
    const blitzdb_key *target;
    /** an approximate limit on the members that the call visits; default: no limit. Since 0.1.2 */
    uint64_t work_max;
    /**
     * NULL, or an array that receives the ::blitzdb_type of each source, up to the first one of a wrong type.
     * A batch does not fill it. Since 0.1.2
     */
    uint32_t *types_out;
} blitzdb_combine_options;

/** Initializer for blitzdb_combine_options: the union of sets. */
#define BLITZDB_COMBINE_OPTIONS_INIT BLITZDB_INIT(blitzdb_combine_options)

/**
 * @brief Returns or stores the union, intersection or difference of sets or sorted sets.
 *
 * A call that would exceed `work_max` returns ::BLITZDB_TOO_LARGE before it lists or changes anything. An
 * event loop can then repeat it on another thread. The estimate follows from the sizes of the sources, even
 * if the target could be changed in place, and every 8 KiB count as one more member. An intersection or
 * difference that only counts up to a `limit` succeeds on sources of any size if it reaches that limit within
 * half of `work_max`. In a batch, the commit returns the error.
 *
 * @param[in] db any handle of the database.
 * @param[in] count,sources the keys of the sources; at least one.
 * @param[in] options the options, or NULL for the defaults.
 * @param[in] see,user if there is no target, called for each member after `outcome_out` is set; may be NULL.
 * @param[out] outcome_out as for blitzdb_derive(); may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is invalid.
 * @retval BLITZDB_TOO_LARGE an argument is larger than 512 MiB, or the call would exceed `work_max`.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in all sources for a union, in the smallest for an intersection, in the first for a difference.
 * A large target is changed in place if it is a source of a union, or the first source of a difference, and
 * the other sources are much smaller. It must have weight 1 and the type of the result, and the options must
 * have neither a limit nor ::BLITZDB_AGGREGATE_COUNT. The time is then linear only in the other sources. The
 * log receives only the changed members, or the whole result if they exceed 256 KiB.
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
