/**
 * @file
 * @brief Read the value of one key or of many: copied, allocated, in place, or pinned.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_READ_H
#define BLITZDB_READ_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Copies the value of a key into a buffer.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[out] buffer receives the first min(buffer_size, value size) bytes; may be NULL if `buffer_size` is
 * 0.
 * @param[in] buffer_size room in bytes.
 * @param[out] value_size_out full size of the value, also when it did not fit; may be NULL.
 * @retval BLITZDB_OK the whole value was copied.
 * @retval BLITZDB_BUFFER_TOO_SMALL a part was copied; call again with at least `*value_size_out` bytes.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * two dependent memory accesses and the copy.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_get(blitzdb *db, const void *key, size_t key_size,
                                                         void *buffer, size_t buffer_size,
                                                         size_t *value_size_out);

/**
 * @brief Tells whether a key exists.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @retval BLITZDB_OK it does.
 * @retval BLITZDB_NOT_FOUND it does not.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_get(), without a copy.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_exists(blitzdb *db, const void *key, size_t key_size);

/**
 * @brief Gets the value of a key in memory of its own.
 *
 * @param[in] db handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[out] value_out the copy, never NULL on success, followed by one zero byte that is not counted.
 * @param[out] value_size_out its size in bytes.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_NO_MEMORY the copy could not be allocated.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release `*value_out` with blitzdb_free().
 * @par Complexity
 * that of blitzdb_get(), one allocation, and one look-up more.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_get_alloc(blitzdb *db, const void *key, size_t key_size,
                                                               void **value_out, size_t *value_size_out);

/**
 * @brief Gets many values at one moment; see blitzdb_get() for each.
 *
 * @param[in] db handle.
 * @param[in] count number of keys.
 * @param[in] keys,key_sizes the keys, 0 to 512 MiB each; used during the call only. The arrays may be NULL if
 * `count` is 0.
 * @param[out] buffers,buffer_sizes one buffer per key; a buffer may be NULL if its size is 0.
 * @param[out] value_sizes_out full size of each value found.
 * @param[out] statuses_out per key ::BLITZDB_OK, ::BLITZDB_NOT_FOUND, ::BLITZDB_BUFFER_TOO_SMALL or
 * ::BLITZDB_WRONG_TYPE.
 * @retval BLITZDB_OK all keys were looked up; see `statuses_out`.
 * @retval BLITZDB_NO_MEMORY no room for the hashes of the keys (only with more than 64 keys).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in count; the memory of up to 64 keys is waited for at once, so a key costs less than a
 * blitzdb_get().
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_mget(blitzdb *db, size_t count, const void *const keys[],
                                                          const size_t key_sizes[], void *const buffers[],
                                                          const size_t buffer_sizes[],
                                                          size_t value_sizes_out[],
                                                          blitzdb_status statuses_out[]);

/** One value seen in place, inside a callback. */
typedef struct blitzdb_view_entry {
    size_t index;         /**< which of the keys of the call */
    const void *value;    /**< the bytes, valid during the callback only; NULL if the key holds no string */
    size_t value_size;    /**< their number */
    int64_t expire_at_ms; /**< Unix time in milliseconds, 0: never */
    uint32_t type;        /**< ::blitzdb_type; ::BLITZDB_TYPE_NONE if the key does not exist */
} blitzdb_view_entry;

/**
 * Sees one value without a copy. It runs under the read locks of all keys of the call: it must be short and
 * must not call the database.
 */
typedef void (*blitzdb_view_fn)(void *user, const blitzdb_view_entry *entry);

/**
 * @brief Shows the values of some keys in place, all at one moment and in the order of the keys.
 *
 * @param[in] db handle.
 * @param[in] count number of keys.
 * @param[in] keys,key_sizes the keys, 0 to 512 MiB each; used during the call only. The arrays may be NULL if
 * `count` is 0.
 * @param[in] view called once for every key, absent ones included.
 * @param[in] user handed to `view`.
 * @retval BLITZDB_OK every key was shown.
 * @retval BLITZDB_NO_MEMORY no room for the hashes of the keys (only with more than 64 keys), and nothing
 * was shown; or a value could not be decompressed, and only the keys before it were shown.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread. `view` is called by the calling thread, under read locks: it must be short, must not
 * call the database and must not wait for a thread that does.
 * @par Complexity
 * that of blitzdb_mget(), without the copies.
 * @par Without a callback
 * blitzdb_get_alloc(), blitzdb_mget().
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_view(blitzdb *db, size_t count, const void *const keys[],
                                                          const size_t key_sizes[], blitzdb_view_fn view,
                                                          void *user);

/** A value that stays as it is; opaque. */
typedef struct blitzdb_pinned blitzdb_pinned;

/**
 * @brief Gets a value that stays readable, and as it is, whatever becomes of the key.
 *
 * A value of more than 512 KiB is not copied: it is kept where it stands, and if the key is changed, removed
 * or flushed meanwhile its memory goes with the last one who kept it. It counts as `arena_bytes` of the
 * statistics until then, not for the memory limit. A smaller value is copied.
 *
 * @param[in] db handle; that of a section will not do, as it ends first.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[out] pinned_out what keeps the value.
 * @param[out] value_out the bytes, valid until blitzdb_unpin().
 * @param[out] value_size_out their number.
 * @retval BLITZDB_OK found.
 * @retval BLITZDB_NOT_FOUND no such key.
 * @retval BLITZDB_NO_MEMORY the copy could not be allocated.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release `*pinned_out` with blitzdb_unpin() before the database is closed; from any thread.
 * @par Threads
 * safe from any thread; the value may be read by all of them.
 * @par Complexity
 * that of blitzdb_get(), without the copy if the value is large.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_get_pinned(blitzdb *db, const void *key, size_t key_size,
                                                                blitzdb_pinned **pinned_out,
                                                                const void **value_out,
                                                                size_t *value_size_out);

/**
 * @brief Keeps the large string that a view is showing readable after the callback has returned.
 *
 * This is the equivalent of blitzdb_get_pinned() for calls that read several keys atomically, or that also
 * change the key. It never copies. Call it only inside a ::blitzdb_view_fn, with an entry that the callback
 * has received for a whole string. A string of up to about 512 KiB counts toward the memory limit until it is
 * unpinned, even if its key has changed.
 *
 * @param[in] db the handle through which the view was made; not that of a ::blitzdb_txn.
 * @param[in] entry as the callback has received it. Its `value` stays valid until blitzdb_unpin().
 * @param[out] pinned_out the pin; release it with blitzdb_unpin() before the database is closed.
 * @retval BLITZDB_OK pinned.
 * @retval BLITZDB_CONDITION_FAILED the entry has no string of more than 64 KiB, or `db` belongs to an
 * optimistic transaction: copy the value instead.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release `*pinned_out` with blitzdb_unpin().
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_view_pin(blitzdb *db, const blitzdb_view_entry *entry,
                                                              blitzdb_pinned **pinned_out);

/**
 * @brief Releases a pinned value, whose bytes may be freed at once.
 *
 * @param[in] pinned what keeps the value; NULL is allowed.
 * @par Threads
 * safe from any thread, also from another than the one that got it.
 * @par Complexity
 * constant.
 * @since 0.1.0
 */
BLITZDB_API void blitzdb_unpin(blitzdb_pinned *pinned);

/**
 * @brief Starts loading the memory that the next calls on these keys will need.
 *
 * For a program that knows its next keys but calls for them one by one, as a server knows the commands of a
 * pipeline: with keys spread over more memory than the processor caches, waiting for all of them at once
 * takes a fraction of waiting for each. It is a hint and changes nothing that can be seen: keys may be
 * absent, and nothing is checked or reported. Worth it for 4 to 64 keys that are used at once; calls on many
 * keys do the same by themselves.
 *
 * @param[in] db handle.
 * @param[in] count number of keys; those beyond the first 64 are left out.
 * @param[in] keys,key_sizes the keys, borrowed during the call.
 * @par Complexity
 * linear in count; hashes the keys, and waits for no value.
 * @since 0.1.0
 */
BLITZDB_API void blitzdb_prefetch(blitzdb *db, size_t count, const void *const keys[],
                                  const size_t key_sizes[]);

/**
 * @brief Shows the values of some keys in place, and starts loading what calls on further keys will need.
 *
 * blitzdb_view() of the first `count` keys and blitzdb_prefetch() of the `ahead` keys behind them, in one
 * pass over the locks. For a program that has a queue of calls, the first of which read: a server with a
 * pipeline of GETs and SETs shows the GETs up to the first SET.
 *
 * @param[in] db handle.
 * @param[in] count number of keys to show; may be 0.
 * @param[in] ahead number of keys behind them to load; those beyond 64 in all are left out, and all of them
 * in a section.
 * @param[in] keys,key_sizes all these keys, 0 to 512 MiB each; used during the call only.
 * @param[in] view called once for every key that is shown, absent ones included; may be NULL if `count` is 0.
 * @param[in] user handed to `view`.
 * @retval BLITZDB_OK the keys were shown.
 * @retval BLITZDB_NO_MEMORY no room for the hashes of the keys (only with more than 64 keys); nothing was
 * shown.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread; of `view` the same is asked as by blitzdb_view().
 * @par Without a callback
 * blitzdb_mget() and blitzdb_prefetch().
 * @par Complexity
 * that of blitzdb_view() for all of the keys, without the comparison of those that are not shown.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_view_ahead(blitzdb *db, size_t count, size_t ahead,
                                                                const void *const keys[],
                                                                const size_t key_sizes[],
                                                                blitzdb_view_fn view, void *user);

#ifdef __cplusplus
}
#endif

#endif
