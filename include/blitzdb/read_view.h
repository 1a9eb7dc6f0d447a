/**
 * @file
 * @brief A read view shows the whole database as of one moment, while writes continue.
 *
 * Opening a view copies no key. A writer that is about to change a key for the first time saves its old
 * version for the view, and a collection shares its unchanged pages with that version. The saved versions
 * count against the view's own limit instead of the database's. A view that would exceed its limit fails and
 * stops growing, so a view never makes a write fail. No key or hash field expires in a view.
 *
 * A view that has failed returns the reason from every read: ::BLITZDB_MEMORY_LIMIT, ::BLITZDB_NO_MEMORY, or
 * ::BLITZDB_CANCELED if the database is a replica and has been emptied to receive a snapshot.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_READ_VIEW_H
#define BLITZDB_READ_VIEW_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/index.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The state of a database at one moment; opaque. */
typedef struct blitzdb_read_view blitzdb_read_view;

/** Options of a read view, combined with `|`. */
enum blitzdb_read_view_flags {
    /**
     * The view is read by a single scan and in no other way, as for a backup. Writers then save no old
     * versions of keys that the scan has already passed, and the scan returns and frees the saved versions
     * early. The view needs little memory as long as the scan keeps up with the writers.
     */
    BLITZDB_READ_VIEW_ONE_PASS = 1,
};

/** How a read view is opened. */
typedef struct blitzdb_read_view_options {
    size_t struct_size; /**< sizeof(blitzdb_read_view_options) */
    uint32_t flags;     /**< ::blitzdb_read_view_flags */
    uint32_t reserved;  /**< must be zero */
    /** The most bytes that the view may hold. Default: 64 MiB plus half the size of the data. */
    uint64_t memory_limit;
} blitzdb_read_view_options;

/** Initializer for blitzdb_read_view_options. */
#define BLITZDB_READ_VIEW_OPTIONS_INIT BLITZDB_INIT(blitzdb_read_view_options)

/**
 * @brief Opens a read view of all keyspaces and attachments.
 *
 * The view contains every write that returned before this call, and all or nothing of each transaction. It
 * may contain writes that are not durable yet; see `log_position` in ::blitzdb_read_view_info.
 *
 * @param[in] db a handle of the database, but not of a section, transaction, batch, value or view.
 * @param[in] options NULL selects the defaults.
 * @param[out] view_out the view.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_BUSY the database is a replica or a follower, and has no complete state yet.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release with blitzdb_read_view_close() before the database is closed.
 * @par Complexity
 * linear in the size of the attachments, after it has locked every shard.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_read_view_open(blitzdb *db,
                                                                    const blitzdb_read_view_options *options,
                                                                    blitzdb_read_view **view_out);

/**
 * @brief Closes a read view and frees what it has saved.
 *
 * @param[in] view the view; NULL is allowed.
 * @par Threads
 * any thread, when no other thread uses the view. The thread must not be inside a section or a transaction.
 * @par Complexity
 * linear in the number of saved keys, which are freed without a lock.
 * @since 0.1.2
 */
BLITZDB_API void blitzdb_read_view_close(blitzdb_read_view *view);

/**
 * @brief Returns the handle through which one keyspace of a view is read.
 *
 * The handle supports the calls that read named keys, such as blitzdb_get(), blitzdb_hash_get() and
 * blitzdb_dump(). All other calls return ::BLITZDB_INVALID, and so does every call if the view was opened
 * with
 * ::BLITZDB_READ_VIEW_ONE_PASS.
 *
 * @param[in] view the view.
 * @param[in] keyspace the number that the keyspace had when the view was opened.
 * @return the handle, which is valid as long as the view; NULL if an argument is invalid.
 * @par Threads
 * any number of threads may read through the handle.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API blitzdb *blitzdb_read_view_handle(blitzdb_read_view *view, unsigned keyspace);

/** One key of a view. All pointers are valid during the callback only. */
typedef struct blitzdb_read_view_entry {
    const void *key;      /**< the key */
    size_t key_size;      /**< its size */
    const void *value;    /**< the value of a string; NULL for a collection */
    size_t value_size;    /**< its size */
    int64_t expire_at_ms; /**< the expiry as Unix time in milliseconds; 0 means never */
    uint32_t keyspace;    /**< the number that its keyspace had when the view was opened */
    uint32_t type;        /**< ::blitzdb_type */
    /** The collection, as a handle like that of blitzdb_value_handle(); NULL for a string. */
    blitzdb *collection;
} blitzdb_read_view_entry;

/**
 * @brief Receives one entry. No lock is held, so it may block and may use any database.
 *
 * @param[in] user the pointer that was passed with the callback.
 * @param[in] entry the entry.
 * @return 0 to continue. Any other value ends the call with ::BLITZDB_CANCELED.
 */
typedef int (*blitzdb_read_view_fn)(void *user, const blitzdb_read_view_entry *entry);

/**
 * @brief Visits the next keys of a view. A whole scan visits each key of each keyspace exactly once.
 *
 * The keys of one keyspace are visited consecutively, in no particular order. In a view that was opened with
 * ::BLITZDB_READ_VIEW_ONE_PASS the keyspaces may be mixed, and a scan that has failed cannot be continued.
 *
 * @param[in] view the view.
 * @param[in,out] cursor 0 to begin. It is 0 again when the scan is complete, and unchanged after a failure.
 * @param[in] count about how many keys to visit; 0 selects a default. A call may visit none.
 * @param[in] fn,user receives the keys.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_MEMORY_LIMIT the view has exceeded its limit.
 * @retval BLITZDB_NO_MEMORY an allocation failed, in this call or when a writer saved a key.
 * @retval BLITZDB_CANCELED `fn` has ended the call, or the database has been emptied for a snapshot.
 * @retval BLITZDB_INVALID an argument is invalid, or the view is a one-pass view and `cursor` is not the one
 * that the previous call returned.
 * @retval BLITZDB_FORKED the view belongs to the parent process.
 * @par Threads
 * any number of scans at a time, but only one thread at a time for a one-pass view.
 * @par Complexity
 * linear in `count`. Collections and large strings are not copied.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_read_view_scan(blitzdb_read_view *view, uint64_t *cursor,
                                                                    size_t count, blitzdb_read_view_fn fn,
                                                                    void *user);

/**
 * @brief Visits the attachments of a view, in the order of their creation.
 *
 * Each is shown as a string whose key is its name.
 *
 * @param[in] view the view.
 * @param[in] fn,user receives the attachments.
 * @retval BLITZDB_OK success, even if the view has failed.
 * @retval BLITZDB_CANCELED `fn` has ended the call.
 * @retval BLITZDB_INVALID an argument is invalid.
 * @retval BLITZDB_FORKED the view belongs to the parent process.
 * @par Complexity
 * linear in the number of attachments.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_read_view_attachments(blitzdb_read_view *view,
                                                                           blitzdb_read_view_fn fn,
                                                                           void *user);

/**
 * @brief Receives the declaration of an index, which is valid during the callback only. No lock is held.
 *
 * @param[in] user the pointer that was passed with the callback.
 * @param[in] keyspace the number that the index's keyspace had when the view was opened.
 * @param[in] index the declaration, without its `flags`.
 */
typedef void (*blitzdb_read_view_index_fn)(void *user, unsigned keyspace, const blitzdb_index *index);

/**
 * @brief Visits the declarations of the indexes in all keyspaces of a view.
 *
 * @param[in] view the view.
 * @param[in] fn,user receives the declarations.
 * @retval BLITZDB_OK success, even if the view has failed.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid.
 * @retval BLITZDB_FORKED the view belongs to the parent process.
 * @par Complexity
 * linear in the number of attachments and in the size of the declarations.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_read_view_indexes(blitzdb_read_view *view,
                                                                       blitzdb_read_view_index_fn fn,
                                                                       void *user);

/** What is known about a read view. */
typedef struct blitzdb_read_view_info {
    size_t struct_size;   /**< sizeof(blitzdb_read_view_info), set by the caller */
    int64_t opened_at_ms; /**< the moment that the view shows, as a Unix time in milliseconds */
    /** Everything in the view is durable once blitzdb_durable_position() has reached this position. */
    uint64_t log_position;
    uint64_t keys;         /**< the keys in all keyspaces, including expired ones that a scan leaves out */
    uint64_t memory_bytes; /**< what the view holds now; an upper estimate for large collections */
    uint64_t memory_limit; /**< the limit of `memory_bytes` */
} blitzdb_read_view_info;

/** Initializer for blitzdb_read_view_info. */
#define BLITZDB_READ_VIEW_INFO_INIT BLITZDB_INIT(blitzdb_read_view_info)

/**
 * @brief Describes a read view.
 *
 * @param[in] view the view.
 * @param[in,out] info its `struct_size` must be set. It is filled even if the view has failed.
 * @retval BLITZDB_OK the view can be read.
 * @retval BLITZDB_MEMORY_LIMIT, BLITZDB_NO_MEMORY, BLITZDB_CANCELED the view has failed for this reason.
 * @retval BLITZDB_INVALID an argument is invalid.
 * @retval BLITZDB_FORKED the view belongs to the parent process.
 * @par Complexity
 * constant. It takes no lock.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_read_view_describe(blitzdb_read_view *view,
                                                                        blitzdb_read_view_info *info);

#ifdef __cplusplus
}
#endif

#endif
