/**
 * @file
 * @brief Sections and watched keys: one step made of any calls, unless a watched key has changed.
 *
 * A section is what MULTI and EXEC do in Redis, a watch is its WATCH: the section does not begin if the key
 * has changed since.
 */
#ifndef BLITZDB_SECTION_H
#define BLITZDB_SECTION_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A key whose changes are noticed; opaque. */
typedef struct blitzdb_watch blitzdb_watch;

/**
 * @brief Begins to watch a key: from now on every change of it is noticed.
 *
 * A change is whatever makes or replaces its entry, the same value or another expiry included, and whatever
 * ends an entry that was there when the watch began: deletion, expiry, eviction, a flush. An exchange of
 * keyspaces counts as a change of every key watched in them.
 *
 * @param[in] db handle; its keyspace is the key's.
 * @param[in] key,key_size the key; copied.
 * @param[out] watch_out the watch.
 * @retval BLITZDB_OK watched.
 * @retval BLITZDB_NO_MEMORY no room for it.
 * @retval BLITZDB_TOO_LARGE a key above 512 MiB.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_watch_destroy() before the database is closed.
 * @par Threads
 * from any thread, one at a time for one watch; not by a thread that is in a section.
 * @par Complexity
 * O(1). Writes look for watches only in shards that hold a watched key.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_watch_create(blitzdb *db, const void *key,
                                                                  size_t key_size, blitzdb_watch **watch_out);

/**
 * @brief Ends a watch and releases it.
 *
 * @param[in] watch the watch; NULL is allowed.
 * @par Threads
 * any, one at a time for one watch; not one that is in a section.
 * @par Complexity
 * O(1).
 * @since 0.1.0
 */
BLITZDB_API void blitzdb_watch_destroy(blitzdb_watch *watch);

/** Is notified that a watched key was written. It runs under the lock of the key's shard. It may wake another
 * thread, but must neither call BlitzDB nor wait for a thread that does. */
typedef void (*blitzdb_watch_fn)(void *user);

/**
 * @brief Registers a function that is called once when a watched key is written, to wait for a key without
 * polling.
 *
 * If the key was written since the watch began, the function is called at once. A swap of the key's keyspace
 * counts as a write, but the removal of the key need not. To wait again, create a new watch.
 *
 * @param[in] watch a watch.
 * @param[in] watch_fn replaces any earlier function; NULL removes it.
 * @param[in] user the argument of `watch_fn`, which is never called after blitzdb_watch_destroy().
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_INVALID `watch` is NULL.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * any thread that is not in a section. `watch_fn` is called by the thread that writes.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_watch_notify(blitzdb_watch *watch,
                                                                  blitzdb_watch_fn watch_fn, void *user);

/** Many calls that others see as one; opaque. */
typedef struct blitzdb_section blitzdb_section;

/** What the calls of a section may do. */
enum blitzdb_section_kind {
    BLITZDB_SECTION_GROWS = 0,  /**< anything; refused at the memory limit if nothing may be evicted */
    BLITZDB_SECTION_WRITES = 1, /**< anything; at the limit, calls that would add data are refused */
    BLITZDB_SECTION_READS = 2,  /**< only read: others may read meanwhile, and a failed log does not matter */
    /**
     * Like ::BLITZDB_SECTION_WRITES, but for changes that another database has made earlier. Nothing counts
     * as expired, and a deadline in the past is stored. Give expiries as absolute times, and see
     * ::BLITZDB_ATTACHMENT_KEEP_EXPIRED. An optimistic transaction cannot have this kind. Since 0.1.2.
     */
    BLITZDB_SECTION_REPLAYS = 3,
};

/** What a section is about. */
typedef struct blitzdb_section_options {
    size_t struct_size;            /**< sizeof(blitzdb_section_options) */
    const blitzdb_key *keys;       /**< all keys that its calls will name */
    size_t key_count;              /**< their number; the same key may stand twice */
    blitzdb_watch *const *watches; /**< nothing begins if one of these keys has changed */
    size_t watch_count;            /**< their number; 0 is usual */
    uint32_t kind;                 /**< ::blitzdb_section_kind; default: grows */
    uint32_t whole; /**< non-zero: any key, and calls on whole keyspaces; `keys` may be empty then */
} blitzdb_section_options;

/** Initializer for blitzdb_section_options. */
#define BLITZDB_SECTION_OPTIONS_INIT BLITZDB_INIT(blitzdb_section_options)

/**
 * @brief Begins a section: what this thread does until its end, through handles of the section, takes place
 *        at one moment.
 *
 * Nobody else sees or changes any of its keys meanwhile, and after a crash all of it is there or nothing. The
 * calls work as always and see what those before them did; there is no way back: what a call has done is not
 * undone because a later one fails. Time stands still: nothing expires between two calls.
 *
 * Through the handles go all calls on keys, batches and transactions included, and with `whole` those on
 * keyspaces, scans and iterators, which must not outlive the section, and blitzdb_watch_keys(). A key that
 * was not named answers ::BLITZDB_INVALID, unless its lock happens to be held for another one. So do
 * blitzdb_sync(), blitzdb_write_out(), blitzdb_pump(), blitzdb_close(), blitzdb_with_durability() and
 * snapshots. The default durability of its calls, and any other they name, is that of blitzdb_section_end().
 *
 * @param[in] db handle; says which database.
 * @param[in] options what the section is about; borrowed for the call.
 * @param[out] section_out the section.
 * @retval BLITZDB_OK begun; end it soon with blitzdb_section_end().
 * @retval BLITZDB_CONDITION_FAILED a watched key has changed; nothing began.
 * @retval BLITZDB_MEMORY_LIMIT it may grow, and the limit is passed already.
 * @retval BLITZDB_LOG_FAILED, BLITZDB_IO, BLITZDB_NO_SPACE it may write, and the log takes no records.
 * @retval BLITZDB_NO_MEMORY no room for it; nothing began.
 * @retval BLITZDB_TOO_LARGE a key above 512 MiB.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * blitzdb_section_end() releases it.
 * @par Threads
 * begin, use and end in one thread, which must not be cancelled in between, nor use other handles of the
 * database: it would wait for its own locks. It holds the locks of its keys: hurry.
 * @par Durability
 * one log record. Memory that would be needed to log a call is taken before the call has an effect.
 * @par Complexity
 * linear in the keys named and watched, or in the shards with `whole`; waits for the calls on them to end.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_begin(blitzdb *db,
                                                                   const blitzdb_section_options *options,
                                                                   blitzdb_section **section_out);

/**
 * @brief Gives the handle of one keyspace for the calls of a section; it is gone with the section.
 *
 * @param[in] section the section.
 * @param[in] keyspace below blitzdb_keyspace_count().
 * @param[out] handle_out the handle; not to be closed.
 * @retval BLITZDB_OK found; costs nothing.
 * @retval BLITZDB_INVALID no such keyspace, or a NULL.
 * @retval BLITZDB_FORKED the section belongs to the parent process; leave it alone.
 * @par Ownership
 * none; the handle ends with the section.
 * @par Threads
 * that of the section.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_handle(blitzdb_section *section,
                                                                    unsigned keyspace, blitzdb **handle_out);

/**
 * @brief Lets the remaining writes of a section exceed the memory limit, so that the section does not fail
 * halfway.
 *
 * This also covers the values (value.h) that are created through its handles afterwards.
 *
 * @param[in] section the section; NULL is allowed.
 * @par Threads
 * that of the section.
 * @par Complexity
 * constant.
 * @since 0.1.1
 */
BLITZDB_API void blitzdb_section_lift_limit(blitzdb_section *section);

/**
 * @brief Logs what the section did as one record, lets others see it and releases the section.
 *
 * @param[in] section the section; gone whatever is answered (but in a forked child, where it is the
 * parent's).
 * @param[in] durability ::blitzdb_durability; default: that of the handle it was begun with.
 * @retval BLITZDB_OK done.
 * @retval BLITZDB_LOG_FAILED, BLITZDB_IO, BLITZDB_NO_SPACE the log failed after the section began: all of it
 * is visible, as after a write of mode always whose sync fails, and whether it is durable is unknown.
 * @retval BLITZDB_INVALID no such durability: the handle's was taken.
 * @retval BLITZDB_NO_MEMORY the record could not be made: as for the three above.
 * @retval BLITZDB_FORKED it belongs to the parent process; leave it alone.
 * @par Threads
 * the one that began it.
 * @par Durability
 * one log record: after a crash all of it is there or nothing.
 * @par Complexity
 * linear in the bytes that were logged.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_section_end(blitzdb_section *section,
                                                                 unsigned durability);

#ifdef __cplusplus
}
#endif

#endif
