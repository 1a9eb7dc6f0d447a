/**
 * @file
 * @brief Blocking pops and stream reads: wait for elements with a timeout, and cancel the wait.
 *
 * A waiting thread sleeps and holds no lock. It wakes when a write adds an element or entry that it can take
 * from one of its keys. Calls that wait for the same key are served in the order of their arrival. A new call
 * that finds an element takes it at once, even if a waiting call has just been woken for it.
 *
 * Through the handle of a section or a transaction a call never waits. It returns ::BLITZDB_TIMED_OUT at once
 * if there is nothing to take, as a blocking command does inside MULTI.
 *
 * blitzdb_close() ends the calls that are waiting, and returns after they have left the database. As always,
 * no call may begin once blitzdb_close() has begun. So to stop threads that call in a loop, cancel their
 * token, join them, and then close.
 *
 * Callbacks must be short and must not call the database, because a lock may be held, and because the next
 * call that waits for the key is woken only after they return.
 */
#ifndef BLITZDB_WAIT_H
#define BLITZDB_WAIT_H

#include <blitzdb/index.h>
#include <blitzdb/list.h>
#include <blitzdb/stream.h>

#ifdef __cplusplus
extern "C" {
#endif

/** An opaque token with which another thread or a signal handler ends waiting calls. */
typedef struct blitzdb_cancel_token blitzdb_cancel_token;

/** The timeout of a call that waits without a limit. */
#define BLITZDB_WAIT_FOREVER 0xffffffffffffffffULL

/** Flags of a wait, combined with `|`. */
enum blitzdb_wait_flags {
    /** The call returns ::BLITZDB_CANCELED when a signal handler runs in its thread while it sleeps. */
    BLITZDB_WAIT_INTERRUPTIBLE = 1,
};

/** How long a call waits, and what ends it early. A call that is given NULL instead does not wait. */
typedef struct blitzdb_wait {
    size_t struct_size; /**< sizeof(blitzdb_wait) */
    /** the timeout on the monotonic clock, or ::BLITZDB_WAIT_FOREVER; 0 does not wait */
    uint64_t timeout_ms;
    blitzdb_cancel_token *token; /**< cancels the wait; may be NULL, and many calls may share a token */
    uint32_t flags;              /**< ::blitzdb_wait_flags */
    uint32_t reserved;           /**< must be zero */
} blitzdb_wait;

/** Initializer for blitzdb_wait: the call does not wait. */
#define BLITZDB_WAIT_INIT BLITZDB_INIT(blitzdb_wait)

/** The ends of a sorted set. */
enum blitzdb_sorted_set_end {
    BLITZDB_SORTED_SET_MIN = 0, /**< the lowest score */
    BLITZDB_SORTED_SET_MAX = 1, /**< the highest score */
};

/** The result of a pop. */
typedef struct blitzdb_pop_outcome {
    size_t key_index; /**< the key that the elements came from, or that has the wrong type */
    uint64_t removed; /**< the number of elements that were taken */
    uint64_t length;  /**< the number of elements that are left under that key */
} blitzdb_pop_outcome;

/**
 * @brief Takes elements from the first of several lists that has any, or waits for some (BLPOP, BLMPOP).
 *
 * While the call waits, it ignores a key that gets a value of another type. Through the handle of a batch
 * the elements are dropped, and the commit fails with ::BLITZDB_TIMED_OUT if there are none.
 *
 * @param[in] db any handle.
 * @param[in] key_count,keys at least one key of the handle's keyspace; borrowed for the call.
 * @param[in] end a ::blitzdb_list_end.
 * @param[in] count the maximum number of elements to take, at least 1.
 * @param[in] wait how long to wait; with NULL the call does not wait.
 * @param[in] see,user called for each element, after `outcome_out` is written; may be NULL.
 * @param[out] outcome_out what was taken; may be NULL.
 * @retval BLITZDB_OK at least one element was taken.
 * @retval BLITZDB_TIMED_OUT there was no element in time.
 * @retval BLITZDB_CANCELED the token was canceled before or during the call; nothing was taken.
 * @retval BLITZDB_CLOSED the database was closed; do not use its handles again.
 * @retval BLITZDB_WRONG_TYPE a key that precedes the first non-empty list in `keys` holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is NULL or out of range; fix the call.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_NO_SPACE, BLITZDB_IO, BLITZDB_LOG_FAILED as for every write.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Durability
 * that of the handle.
 * @par Complexity
 * linear in the keys and in the elements that are taken, and logarithmic in the length.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_pop_any(blitzdb *db, size_t key_count,
                                                                  const blitzdb_bytes keys[], unsigned end,
                                                                  uint64_t count, const blitzdb_wait *wait,
                                                                  blitzdb_element_fn see, void *user,
                                                                  blitzdb_pop_outcome *outcome_out);

/**
 * @brief Takes members from the first of several sorted sets that has any, or waits (BZPOPMIN, BZMPOP).
 *
 * It works like blitzdb_list_pop_any().
 *
 * @param[in] db any handle.
 * @param[in] key_count,keys at least one key of the handle's keyspace; borrowed for the call.
 * @param[in] end a ::blitzdb_sorted_set_end.
 * @param[in] count the maximum number of members to take, at least 1.
 * @param[in] wait how long to wait; with NULL the call does not wait.
 * @param[in] see,user called for each member with its score, after `outcome_out` is written; may be NULL.
 * @param[out] outcome_out what was taken; may be NULL.
 * @retval BLITZDB_OK at least one member was taken.
 * @retval BLITZDB_TIMED_OUT there was no member in time.
 * @retval BLITZDB_CANCELED the token was canceled before or during the call; nothing was taken.
 * @retval BLITZDB_CLOSED the database was closed; do not use its handles again.
 * @retval BLITZDB_WRONG_TYPE a key that precedes the first non-empty sorted set in `keys` holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is NULL or out of range; fix the call.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_NO_SPACE, BLITZDB_IO, BLITZDB_LOG_FAILED as for every write.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Durability
 * that of the handle.
 * @par Complexity
 * linear in the keys, and logarithmic in the length for each member.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_sorted_set_pop_any(
    blitzdb *db, size_t key_count, const blitzdb_bytes keys[], unsigned end, uint64_t count,
    const blitzdb_wait *wait, blitzdb_element_fn see, void *user, blitzdb_pop_outcome *outcome_out);

/**
 * @brief Moves an element as blitzdb_list_move() does, or waits until the source has one (BLMOVE).
 *
 * @param[in] db any handle.
 * @param[in] key,key_size the source list.
 * @param[in] end the ::blitzdb_list_end from which the element is taken.
 * @param[in] to,to_size the destination list.
 * @param[in] to_end the end at which the element is added.
 * @param[in] wait how long to wait; with NULL the call does not wait.
 * @param[in] see,user called for the element when it has moved; may be NULL.
 * @param[out] outcome_out its `length` is that of the source; may be NULL.
 * @retval BLITZDB_OK the element was moved.
 * @retval BLITZDB_TIMED_OUT there was no element in time.
 * @retval BLITZDB_CANCELED the token was canceled before or during the call; nothing was moved.
 * @retval BLITZDB_CLOSED the database was closed; do not use its handles again.
 * @retval BLITZDB_WRONG_TYPE the source or the destination holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is NULL or out of range; fix the call.
 * @retval BLITZDB_MEMORY_LIMIT delete something, allow eviction or raise the limit.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_NO_SPACE, BLITZDB_IO, BLITZDB_LOG_FAILED as for every write.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Durability
 * that of the handle.
 * @par Complexity
 * logarithmic in the lengths.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_list_move_wait(blitzdb *db, const void *key,
                                                                    size_t key_size, unsigned end,
                                                                    const void *to, size_t to_size,
                                                                    unsigned to_end, const blitzdb_wait *wait,
                                                                    blitzdb_element_fn see, void *user,
                                                                    blitzdb_outcome *outcome_out);

/** The position from which a stream is read. */
enum blitzdb_stream_start {
    /** Entries that are added from now on (`$`). In a consumer group: entries not yet delivered (`>`). */
    BLITZDB_STREAM_START_NEW = 0,
    /** Entries after the id `after`. In a consumer group: the consumer's pending entries after that id. */
    BLITZDB_STREAM_START_AFTER = 1,
    /** The last entry (`+`); not in a consumer group. */
    BLITZDB_STREAM_START_LAST = 2,
};

/**
 * A stream and a position in it. blitzdb_stream_read() advances `start` and `after`, so a loop that passes
 * the same cursors again sees every entry once, even if some of its calls time out.
 */
typedef struct blitzdb_stream_cursor {
    const void *key;         /**< the stream */
    size_t key_size;         /**< the size of the key */
    uint32_t start;          /**< ::blitzdb_stream_start */
    blitzdb_status status;   /**< output: OK, NOT_FOUND (no such stream or group) or this stream's error */
    blitzdb_stream_id after; /**< see `start` */
    uint64_t count;          /**< output: the number of entries, set before the first callback */
    uint64_t new_consumers;  /**< output: 1 if the call created the consumer in this stream */
} blitzdb_stream_cursor;

/** How streams are read. */
typedef struct blitzdb_stream_read_options {
    size_t struct_size;                  /**< sizeof(blitzdb_stream_read_options) */
    uint64_t limit;                      /**< the maximum number of entries from each stream; default: all */
    const blitzdb_stream_reader *reader; /**< the consumer group and the consumer; default: no group */
    uint32_t flags;                      /**< 0, or ::BLITZDB_STREAM_NO_ACK in a consumer group */
    uint32_t reserved;                   /**< must be zero */
} blitzdb_stream_read_options;

/** Initializer for blitzdb_stream_read_options. */
#define BLITZDB_STREAM_READ_OPTIONS_INIT BLITZDB_INIT(blitzdb_stream_read_options)

/** Receives an entry of the stream with this cursor. A result other than 0 skips the rest of that stream. */
typedef int (*blitzdb_stream_read_fn)(void *user, size_t cursor_index, blitzdb_stream_entry *entry);

/**
 * @brief Reads several streams atomically, or waits until one has entries (XREAD, XREADGROUP).
 *
 * Without a consumer group, an absent stream is read as an empty one, and the call keeps waiting if a stream
 * is deleted. In a consumer group, the call ends when one of its streams or groups is deleted. A call that
 * asks for pending entries never waits. If a stream fails after entries of an earlier one were delivered, the
 * call returns ::BLITZDB_OK, and the cursors that were not read have the error in their `status`.
 *
 * @param[in] db any handle except that of a batch, which cannot return entries.
 * @param[in] cursor_count the number of streams, at least 1.
 * @param[in,out] cursors the streams, which are in the handle's keyspace, and the position in each.
 * @param[in] options the options, or NULL for the defaults.
 * @param[in] wait how long to wait; with NULL the call does not wait.
 * @param[in] see,user called for each entry, in the order of the cursors; may be NULL.
 * @retval BLITZDB_OK at least one entry was read, or a cursor asked for pending entries.
 * @retval BLITZDB_TIMED_OUT there was no entry in time.
 * @retval BLITZDB_CANCELED the token was canceled before or during the call; nothing was read.
 * @retval BLITZDB_CLOSED the database was closed; do not use its handles again.
 * @retval BLITZDB_NOT_FOUND a stream or its consumer group does not exist, or was deleted during the wait.
 * @retval BLITZDB_WRONG_TYPE a key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is NULL or out of range; fix the call.
 * @retval BLITZDB_NO_MEMORY try again later.
 * @retval BLITZDB_NO_SPACE, BLITZDB_IO, BLITZDB_LOG_FAILED in a consumer group, as for every write.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Durability
 * in a consumer group, that of the handle.
 * @par Complexity
 * logarithmic in the length of each stream, and linear in the entries that are read.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_stream_read(blitzdb *db, size_t cursor_count,
                                                                 blitzdb_stream_cursor cursors[],
                                                                 const blitzdb_stream_read_options *options,
                                                                 const blitzdb_wait *wait,
                                                                 blitzdb_stream_read_fn see, void *user);

/**
 * @brief Creates a cancel token.
 *
 * @param[in] db any handle. The token takes its memory from the allocator of this database.
 * @param[out] token_out the token.
 * @retval BLITZDB_OK the token was created.
 * @retval BLITZDB_NO_MEMORY there is no memory for it.
 * @retval BLITZDB_INVALID an argument is NULL.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release it with blitzdb_cancel_token_destroy(), before or after the database is closed.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_cancel_token_create(blitzdb *db,
                                                                         blitzdb_cancel_token **token_out);

/**
 * @brief Ends the calls that wait with a token, and all later calls with it, with ::BLITZDB_CANCELED.
 *
 * A call that is taking an element at this moment finishes and returns ::BLITZDB_OK, so no element is lost.
 *
 * @param[in] token the token; NULL is allowed.
 * @par Threads
 * safe from any thread, and in a signal handler: it takes no lock, does not allocate and preserves `errno`.
 * @par Complexity
 * linear in the calls that wait with the token. It does not wait until they have returned.
 * @since 0.1.2
 */
BLITZDB_API void blitzdb_cancel_token_cancel(blitzdb_cancel_token *token);

/**
 * @brief Releases a cancel token.
 *
 * @param[in] token the token; NULL is allowed.
 * @par Threads
 * any thread, after the calls that were given the token have returned.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API void blitzdb_cancel_token_destroy(blitzdb_cancel_token *token);

/**
 * @brief Counts the calls of this header that are waiting in a database.
 *
 * @param[in] db any handle.
 * @param[out] count_out the number of calls, in all keyspaces.
 * @retval BLITZDB_OK the calls were counted.
 * @retval BLITZDB_INVALID an argument is NULL.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_waiter_count(blitzdb *db, uint64_t *count_out);

#ifdef __cplusplus
}
#endif

#endif
