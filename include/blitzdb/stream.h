/**
 * @file
 * @brief Streams: entries in the order of their ids, and groups of consumers that share the work on them.
 *
 * An entry is an id and one or more fields. A *group* hands each entry to one of its *consumers* and keeps it
 * *pending* until it is acknowledged; what a consumer has left undone another one can claim.
 *
 * A stream stays when its last entry goes. Every call is atomic, and takes the handles of sections,
 * transactions, batches (writes only) and values. Of collection.h only blitzdb_collection_length() takes a
 * stream. Callbacks are bound as ::blitzdb_element_fn is; those of writes run when the write is done.
 * Unless a function says otherwise, any thread may call it.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
 */
#ifndef BLITZDB_STREAM_H
#define BLITZDB_STREAM_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The id of an entry; none has 0-0. */
typedef struct blitzdb_stream_id {
    uint64_t ms;       /**< usually the Unix time in milliseconds at which it was added */
    uint64_t sequence; /**< orders those of one millisecond */
} blitzdb_stream_id;

/** An entry as it is shown. */
typedef struct blitzdb_stream_entry {
    blitzdb_stream_id id;  /**< which */
    size_t field_count;    /**< fields that blitzdb_stream_next_field() has yet to give; 0 at first: it was
                              removed */
    const void *opaque[4]; /**< where they are */
} blitzdb_stream_entry;

/** A stream as a whole. An id that there is none for is 0-0. */
typedef struct blitzdb_stream_info {
    uint64_t length;                  /**< entries */
    uint64_t added;                   /**< entries ever */
    uint64_t groups;                  /**< their number */
    blitzdb_stream_id first_id;       /**< of the first entry */
    blitzdb_stream_id last_id;        /**< the next entry gets a greater one */
    blitzdb_stream_id max_removed_id; /**< the greatest that was removed by its id */
} blitzdb_stream_info;

/** Sees an entry. */
typedef int (*blitzdb_stream_entry_fn)(void *user, blitzdb_stream_entry *entry);
/** Options of the calls, combined with `|`; each names those that it takes. */
enum blitzdb_stream_flags {
    BLITZDB_STREAM_EXISTING = 0x1,      /**< an absent stream is not made (NOMKSTREAM) */
    BLITZDB_STREAM_GIVEN_ID = 0x2,      /**< the entry gets `id` */
    BLITZDB_STREAM_GIVEN_MS = 0x4,      /**< it gets `id.ms` and the next sequence */
    BLITZDB_STREAM_MAX_LENGTH = 0x8,    /**< the oldest entries go until `max_length` are left */
    BLITZDB_STREAM_MIN_ID = 0x10,       /**< the entries before `min_id` go */
    BLITZDB_STREAM_DROP_PENDING = 0x20, /**< what goes is no longer pending in any group (DELREF) */
    BLITZDB_STREAM_ONLY_ACKED = 0x40,   /**< only what all groups have read and acknowledged goes (ACKED) */
    BLITZDB_STREAM_REMOVE = 0x80,       /**< what is acknowledged is removed as well (XACKDEL) */
    BLITZDB_STREAM_NO_ACK = 0x100,      /**< what is delivered does not become pending */
    BLITZDB_STREAM_AGAIN = 0x200, /**< what the consumer has pending behind `after`, instead of what is new */
    BLITZDB_STREAM_AT_END = 0x400,     /**< the last id of the stream stands for that of the group (`$`) */
    BLITZDB_STREAM_FORCE = 0x800,      /**< an entry that is not pending is claimed too */
    BLITZDB_STREAM_UNCOUNTED = 0x1000, /**< a claim does not count as a delivery (JUSTID) */
    BLITZDB_STREAM_GIVEN_TIME =
        0x2000, /**< what is claimed gets `delivered_ms`, unless that is negative or yet to come */
    BLITZDB_STREAM_GIVEN_DELIVERIES = 0x4000, /**< it gets `deliveries` */
    BLITZDB_STREAM_REVERSE = 0x8000,          /**< from the greatest id to the least */
    BLITZDB_STREAM_UP_TO = 0x10000,           /**< the range ends at `max` */
    BLITZDB_STREAM_KEEP_COUNTERS = 0x20000,   /**< see blitzdb_stream_set_ids(). Since 0.1.2 */
};

/** How an entry is added, and how a stream is trimmed. */
typedef struct blitzdb_stream_options {
    size_t struct_size; /**< sizeof(blitzdb_stream_options) */
    uint32_t flags;     /**< ::blitzdb_stream_flags from EXISTING to ONLY_ACKED */
    uint32_t step;      /**< a multiple of so many entries is trimmed, or all of them, which is cheaper (`~`);
                           default: 1 */
    blitzdb_stream_id id;     /**< see the flags; default: made of the time */
    blitzdb_stream_id min_id; /**< see the flags */
    uint64_t max_length;      /**< see the flags */
    uint64_t limit;           /**< at most so many entries are trimmed; default: any number */
    uint64_t step_bytes;      /**< a step ends early before it reaches about so many bytes, but has at least
                                 one entry; default: no such limit. Since 0.1.2 */
} blitzdb_stream_options;

/** Initializer for blitzdb_stream_options: the id is made of the time, nothing is trimmed. */
#define BLITZDB_STREAM_OPTIONS_INIT BLITZDB_INIT(blitzdb_stream_options)

/** A stretch of entries, or of pending ones. Both ends are in it. */
typedef struct blitzdb_stream_span {
    size_t struct_size;    /**< sizeof(blitzdb_stream_span) */
    uint32_t flags;        /**< ::BLITZDB_STREAM_REVERSE, ::BLITZDB_STREAM_UP_TO */
    uint32_t reserved;     /**< leave zero */
    blitzdb_stream_id min; /**< the least id */
    blitzdb_stream_id max; /**< the greatest, with ::BLITZDB_STREAM_UP_TO */
    uint64_t limit;        /**< at most so many; default: all */
    int64_t min_idle_ms;   /**< only pending entries that were delivered at least so long ago */
} blitzdb_stream_span;

/** Initializer for blitzdb_stream_span: all, first to last. */
#define BLITZDB_STREAM_SPAN_INIT BLITZDB_INIT(blitzdb_stream_span)

/** What a write did. */
typedef struct blitzdb_stream_outcome {
    blitzdb_stream_id
        id; /**< of the entry that was added; where the search of a claim goes on, 0-0: it is over */
    uint64_t delivered;     /**< entries that were delivered or claimed */
    uint64_t removed;       /**< entries that are gone */
    uint64_t settled;       /**< entries that are no longer pending in the group of the call */
    uint64_t new_consumers; /**< 1 if the consumer was made */
} blitzdb_stream_outcome;

/** What became of one id; the numbers are those of XDELEX and XACKDEL. */
enum blitzdb_stream_result {
    BLITZDB_ENTRY_ABSENT = -1, /**< there is no such entry; for an acknowledgement: it was not pending */
    BLITZDB_ENTRY_DONE = 1,    /**< as asked */
    BLITZDB_ENTRY_KEPT = 2,    /**< it stays for ::BLITZDB_STREAM_ONLY_ACKED */
};

/**
 * @brief Appends an entry, and then trims the stream if the options say so.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] count,fields at least one, with `data` and `value`; copied. All together have less than
 * ::BLITZDB_SIZE_MAX bytes.
 * @param[in] options NULL: the defaults.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND no such key, with ::BLITZDB_STREAM_EXISTING.
 * @retval BLITZDB_CONDITION_FAILED the id is not greater than the last one.
 * @retval BLITZDB_OUT_OF_RANGE the last id is the greatest of all.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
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
 * @brief Shows or counts entries, all as of one moment; many of them without a lock.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] span which; NULL: all.
 * @param[in] see,user called for each; NULL: they are only counted.
 * @param[out] count_out their number, written before the first is shown; may be NULL.
 * @retval BLITZDB_OK shown, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, and linear in what is shown.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_range(blitzdb *db, const void *key,
                                                                  size_t key_size,
                                                                  const blitzdb_stream_span *span,
                                                                  blitzdb_stream_entry_fn see, void *user,
                                                                  uint64_t *count_out);

/**
 * @brief Takes the next field out of an entry that is being shown.
 *
 * @param[in,out] entry the entry, or a copy of it.
 * @param[out] field_out its `data` and `value`, valid until the callback returns.
 * @return 1, or 0 if there is none left.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API int blitzdb_stream_next_field(blitzdb_stream_entry *entry, blitzdb_element *field_out);

/**
 * @brief Removes the oldest entries.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] options which.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length; with DROP_PENDING or ONLY_ACKED that for each group and each entry that goes or
 * is passed over.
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
 * @param[in] count,ids which.
 * @param[in] flags 0, ::BLITZDB_STREAM_DROP_PENDING or ::BLITZDB_STREAM_ONLY_ACKED.
 * @param[out] results_out a ::blitzdb_stream_result for each, of no meaning after a failure; may be NULL.
 * @param[out] outcome_out what was done; may be NULL.
 * @retval BLITZDB_OK done, even if the key is absent.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length, for each; with a flag also for each group.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_remove(blitzdb *db, const void *key,
                                                                   size_t key_size, size_t count,
                                                                   const blitzdb_stream_id ids[],
                                                                   unsigned flags, int32_t results_out[],
                                                                   blitzdb_stream_outcome *outcome_out);

/**
 * @brief Tells the length, ids and counters of a stream.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[out] info_out all that.
 * @retval BLITZDB_OK told.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the length.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_describe(blitzdb *db, const void *key,
                                                                     size_t key_size,
                                                                     blitzdb_stream_info *info_out);

/**
 * @brief Sets the last id and the counters of a stream, and makes it if it is absent (XSETID).
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] info its `last_id`, `added` and `max_removed_id`.
 * @param[in] flags ::BLITZDB_STREAM_EXISTING and ::BLITZDB_STREAM_KEEP_COUNTERS. With the second, an `added`
 * of UINT64_MAX and a `max_removed_id` of 0-0 keep their current values, and removed entries count as entries
 * for the check of `last_id`.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_NOT_FOUND no such key, with ::BLITZDB_STREAM_EXISTING.
 * @retval BLITZDB_CONDITION_FAILED an entry has a greater id than `last_id`.
 * @retval BLITZDB_OUT_OF_RANGE there are more entries than `added`.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT memory was refused, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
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

/* This header comes last, because it uses the types above. */
#include <blitzdb/stream_group.h>

#endif
