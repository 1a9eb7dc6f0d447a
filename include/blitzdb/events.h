/**
 * @file
 * @brief Be told of keys that come to be, expire or are evicted.
 */
#ifndef BLITZDB_EVENTS_H
#define BLITZDB_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What happened to a key: what a ::blitzdb_key_fn is told. */
enum blitzdb_key_event {
    BLITZDB_KEY_CREATED = 1, /**< a write made a key that was not there */
    BLITZDB_KEY_EXPIRED = 2, /**< an expired key was removed: by the upkeep, or because a write replaced it */
    BLITZDB_KEY_EVICTED = 3, /**< a key was removed for the memory limit */
    BLITZDB_KEY_FIELDS_EXPIRED = 4, /**< maintenance or a write removed expired fields of a hash */
    BLITZDB_KEY_EMPTIED = 5,        /**< the last fields of a hash expired, so the key was removed */
};

/**
 * Receives one event about a key; see blitzdb_watch_keys(). Called while the lock of the key's shard is held:
 * it may take note of the key, which is valid during the call, and must neither call BlitzDB nor wait for
 * anybody who does. `keyspace` is the number by which the key is selected, `event` a ::blitzdb_key_event.
 */
typedef void (*blitzdb_key_fn)(void *user, unsigned keyspace, const void *key, size_t key_size,
                               unsigned event);

/**
 * @brief Chooses who is told about keys that come to be, or that go without a call that removes them.
 *
 * The function is told of every key that a write creates, that is removed because it has expired, and that is
 * evicted; not of keys that a call deletes, replaces or flushes, nor of what recovery loads. An expired key
 * is absent from its moment on, but it is told about when it is removed: with ::BLITZDB_BACKGROUND_THREAD
 * within about 100 ms, otherwise by blitzdb_pump(), or by a write that replaces it. Events about one key
 * come in the order in which they happened. A batch or transaction that removes a key and makes it anew tells
 * nothing about that key.
 *
 * @param[in] db handle; the choice holds for the whole database, whatever the handle.
 * @param[in] key_fn called under the lock of the key's shard; see ::blitzdb_key_fn. NULL: nobody is told.
 * @param[in] user handed to `key_fn`; must stay valid until another choice is made or the database is closed.
 * @retval BLITZDB_OK chosen. No call of the function before is under way any more, and none will come.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * any, but not from within a ::blitzdb_key_fn. The function is called by whatever thread changes the key, by
 * several at once for different keys.
 * @par Complexity
 * waits for each shard in turn; until it returns, some may be told as before. Without a function each insert,
 * expiry and eviction costs one branch more, and reads and replacements in place nothing.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_watch_keys(blitzdb *db, blitzdb_key_fn key_fn,
                                                                void *user);

#ifdef __cplusplus
}
#endif

#endif
