/**
 * @file
 * @brief What hashes, sets, sorted sets and lists have in common: length, ranges, walks, removal.
 *
 * A collection comes to be with its first element and is gone with its last one; an absent key reads as an
 * empty collection. blitzdb_del(), blitzdb_exists(), the expiry of keys and blitzdb_set(), which replaces
 * it, work as on a string. Any call meant for another type answers ::BLITZDB_WRONG_TYPE.
 *
 * Every call is atomic: one that fails has changed nothing. Several become one through the handle of a
 * section, of a transaction (blitzdb_txn_handle()) or of a batch (blitzdb_batch_handle()).
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
 */
#ifndef BLITZDB_COLLECTION_H
#define BLITZDB_COLLECTION_H

#include <blitzdb/batch.h>
#include <blitzdb/transaction.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** One element. Of what is passed in, only the parts that the type has are looked at. */
typedef struct blitzdb_element {
    const void *data;     /**< a field of a hash, a member of a set or sorted set, an element of a list */
    size_t size;          /**< its bytes, at most ::BLITZDB_SIZE_MAX */
    const void *value;    /**< of a field */
    size_t value_size;    /**< its bytes, at most ::BLITZDB_SIZE_MAX */
    double score;         /**< of a member of a sorted set */
    int64_t expire_at_ms; /**< of a field: Unix time in milliseconds, 0: never */
} blitzdb_element;

/**
 * Sees one element, whose bytes are valid until it returns; anything but 0 asks for no more of them. It may
 * run under the read lock of the key: it must be short and may call only through handles of values (value.h).
 */
typedef int (*blitzdb_element_fn)(void *user, const blitzdb_element *element);

/** What a write did. */
typedef struct blitzdb_outcome {
    uint64_t added;   /**< new elements */
    uint64_t updated; /**< fields and elements of lists that were written over, members whose score changed */
    uint64_t removed; /**< elements that are gone */
    uint64_t length;  /**< afterwards, as blitzdb_collection_length() tells it; 0: the key is absent */
} blitzdb_outcome;

/** Conditions and options of writes, combined with `|`; each call names those that it takes. */
enum blitzdb_element_flags {
    BLITZDB_ONLY_NEW = 1,      /**< what is there stays as it is (NX) */
    BLITZDB_ONLY_EXISTING = 2, /**< what is not there is not made (XX) */
    BLITZDB_ONLY_GREATER = 4,  /**< a score changes only to a greater one (GT) */
    BLITZDB_ONLY_LESS = 8,     /**< only to a lesser one (LT) */
    BLITZDB_KEEP_EXPIRY = 16,  /**< a field that is there keeps its expiry */
};

/** What the ends of a range are. */
enum blitzdb_range_kind {
    BLITZDB_RANGE_ALL = 0,   /**< it has none */
    BLITZDB_RANGE_RANK = 1,  /**< `first` and `last`; lists and sorted sets */
    BLITZDB_RANGE_SCORE = 2, /**< `min_score` and `max_score`; sorted sets */
    BLITZDB_RANGE_BYTES = 3, /**< `min` and `max`; sorted sets whose names ascend with their ranks */
};

/** Options of a range, combined with `|`. */
enum blitzdb_range_flags {
    BLITZDB_RANGE_REVERSE = 1,     /**< from the last element to the first; ranks count from there as well */
    BLITZDB_RANGE_WITHOUT_MIN = 2, /**< the lower end of scores or bytes is not in it */
    BLITZDB_RANGE_WITHOUT_MAX = 4, /**< the upper end is not */
};

/** A stretch of a collection. Ends beyond the collection are no error. */
typedef struct blitzdb_range {
    size_t struct_size; /**< sizeof(blitzdb_range) */
    uint32_t kind;      /**< ::blitzdb_range_kind; default: all */
    uint32_t flags;     /**< ::blitzdb_range_flags */
    int64_t first;      /**< rank of the first element, from 0; -1 is the last element, -2 the one before */
    int64_t last;       /**< rank of the last one, which is in it */
    double min_score;   /**< may be infinite */
    double max_score;   /**< likewise */
    const void *min;    /**< least bytes; NULL: no lower end */
    size_t min_size;    /**< their number */
    const void *max;    /**< greatest bytes; NULL: no upper end */
    size_t max_size;    /**< their number */
    uint64_t offset;    /**< so many of it are left out at its beginning */
    uint64_t limit;     /**< at most so many of the rest; default: all */
} blitzdb_range;

/** Initializer for blitzdb_range: all elements, first to last. */
#define BLITZDB_RANGE_INIT BLITZDB_INIT(blitzdb_range)

/**
 * @brief Tells what a key holds; that does not count as a use of it.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[out] type_out a ::blitzdb_type; ::BLITZDB_TYPE_NONE if the key is absent.
 * @retval BLITZDB_OK told.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_type_of(blitzdb *db, const void *key, size_t key_size,
                                                             uint32_t *type_out);

/**
 * @brief Gives the name that Redis has for a type: `none`, `string`, `hash`, `set`, `zset`, `list`, `stream`.
 *
 * @param[in] type any number.
 * @return a static string; NULL if there is no such type.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API const char *blitzdb_type_name(uint32_t type);

/**
 * @brief Counts the elements.
 *
 * In a hash of more than 1024 fields, expired ones count until the upkeep has removed them.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key has to hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[out] length_out their number; 0 if the key is absent.
 * @retval BLITZDB_OK counted.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_length(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       uint64_t *length_out);

/**
 * @brief Shows or counts the elements of a range, all as of one moment.
 *
 * A long range is read from a frozen view, without a lock: writers go on. A hash or set is shown in insertion
 * order if it is compact (blitzdb_set_compact_limit()) or never had more than 128 elements or 16 KiB.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key has to hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] range which; NULL: all.
 * @param[in] see,user called for each; NULL: they are only counted.
 * @param[out] count_out their number, written before the first is shown; may be NULL.
 * @retval BLITZDB_OK shown, even if there was none.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, and linear in what is shown.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_range(blitzdb *db, const void *key,
                                                                      size_t key_size, uint32_t type,
                                                                      const blitzdb_range *range,
                                                                      blitzdb_element_fn see, void *user,
                                                                      uint64_t *count_out);

/**
 * @brief Shows some fields of a hash, or members of a set or sorted set, all as of one moment.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key has to hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] count,names what is looked for: `data` and `size` of each.
 * @param[in] see,user called for each in this order, with NULL for one that is absent.
 * @retval BLITZDB_OK shown.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_find(blitzdb *db, const void *key,
                                                                     size_t key_size, uint32_t type,
                                                                     size_t count,
                                                                     const blitzdb_element names[],
                                                                     blitzdb_element_fn see, void *user);

/**
 * @brief Shows the next elements of a walk that may be resumed at any time.
 *
 * Every field or member that is there from the first call to the last is shown exactly once. The cursor of
 * a list is an index. What `see` returns is not looked at.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key has to hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in,out] cursor 0 at first; 0 again when the walk is over. Valid until the database is closed.
 * @param[in] count about how many; it may be a hundred more, or none. A compact hash or set is shown whole.
 * @param[in] see,user called for each.
 * @retval BLITZDB_OK shown.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, and linear in what is shown.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_walk(blitzdb *db, const void *key,
                                                                     size_t key_size, uint32_t type,
                                                                     uint64_t *cursor, size_t count,
                                                                     blitzdb_element_fn see, void *user);

/**
 * @brief Shows elements that are drawn at random, each with the same chance.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key has to hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] count so many different ones, or all there are; below 0: exactly so many, which may repeat.
 * @param[in] see,user called for each.
 * @param[out] count_out their number, written before the first is shown; may be NULL.
 * @retval BLITZDB_OK shown, even if there was none.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_sample(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       int64_t count, blitzdb_element_fn see,
                                                                       void *user, uint64_t *count_out);

/**
 * @brief Sets fields of a hash, adds members to a set or sorted set, or appends to a list.
 *
 * One after the other, each if the conditions allow it. A field whose expiry is past is removed.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key holds, or gets.
 * @param[in] count,elements what is added; copied.
 * @param[in] flags ::blitzdb_element_flags; none for a list.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if the conditions allowed nothing.
 * @retval BLITZDB_NOT_A_NUMBER a score is NaN.
 * @retval BLITZDB_OUT_OF_RANGE an expiry is later than ::BLITZDB_EXPIRE_MAX_MS.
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
blitzdb_collection_add(blitzdb *db, const void *key, size_t key_size, uint32_t type, size_t count,
                       const blitzdb_element elements[], unsigned flags, blitzdb_outcome *outcome_out);

/**
 * @brief Removes fields of a hash, or members of a set or sorted set.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key has to hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] count,names which: `data` and `size` of each.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if none was there.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_collection_remove(blitzdb *db, const void *key,
                                                                       size_t key_size, uint32_t type,
                                                                       size_t count,
                                                                       const blitzdb_element names[],
                                                                       blitzdb_outcome *outcome_out);

/**
 * @brief Removes a range of a list or sorted set; with a `limit` and nothing else, that is a pop.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] type the ::blitzdb_type that the key has to hold, or ::BLITZDB_TYPE_NONE for any collection.
 * @param[in] range which; NULL: all.
 * @param[in] see,user called for each when they are gone, and `outcome_out` is written; may be NULL.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if there was none.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length: for each member of a sorted set, once for a list.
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
 * @param[in] db handle.
 * @param[in] type ::BLITZDB_TYPE_HASH or ::BLITZDB_TYPE_SET.
 * @param[in] length_max most elements; 0 selects the default, 512 for hashes and 128 for sets.
 * @param[in] size_max most bytes of each field, value or member; 0 selects the default, 64.
 * @retval BLITZDB_OK in force for the next write.
 * @retval BLITZDB_INVALID the type is another one, or `db` is NULL; fix the call.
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
 * The calls see what was staged, and stage what they change. The transaction must have named all of their
 * keys. Before version 0.1.2 the handle took only calls on collections.
 *
 * A call that concerns the whole database (a scan, a count, a query, a flush, a snapshot, a setting) or
 * another key returns ::BLITZDB_INVALID, and blitzdb_handle_error() says why. The memory limit and the log
 * are met at blitzdb_txn_commit(), which also chooses the durability. A call that fails stages nothing. If it
 * ran out of memory with a part of its change staged, the commit fails with the same status.
 *
 * @param[in] txn the transaction.
 * @param[in] keyspace below blitzdb_keyspace_count().
 * @param[out] handle_out the handle; not to be closed.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * none; the handle ends with the transaction.
 * @par Threads
 * that of the transaction.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_txn_handle(blitzdb_txn *txn, unsigned keyspace,
                                                                blitzdb **handle_out);

/**
 * @brief Returns a handle through which writes to keys are added to a batch.
 *
 * Each write is one change of the batch, in the keyspace that the batch has selected then, unless its keys
 * name their own. It is evaluated at the commit, so it writes no results and calls no callbacks. Any status
 * other than ::BLITZDB_OK that it would return makes the commit fail, but removing an absent key, field,
 * member or expiry does not. Before version 0.1.2 the handle took only writes to collections.
 *
 * A read, blitzdb_derive() and a call that concerns the whole database return ::BLITZDB_INVALID, and
 * blitzdb_handle_error() says why.
 *
 * @param[in] batch the batch.
 * @param[out] handle_out the handle; not to be closed.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * none; the handle ends with the batch.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_handle(blitzdb_batch *batch, blitzdb **handle_out);

#ifdef __cplusplus
}
#endif

#endif
