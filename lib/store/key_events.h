/**
 * @file
 * @brief Notifies the application's callback when a key is created or evicted, or when a key or hash fields
 * expire.
 *
 * Every shard stores the callback. It is called under the shard's write lock, just before the change that it
 * reports, so it receives the events of a key in the order of its changes.
 */
#ifndef BZD_KEY_EVENTS_H
#define BZD_KEY_EVENTS_H

#include "store/store.h"

/** Returns true if a callback is set. The shard is locked. */
static inline bool bzd_key_events_wanted(const struct bzd_shard *shard) {
    return shard->key_fn != NULL;
}

/** Calls the shard's callback, which must be set. `event` is a ::blitzdb_key_event. */
void bzd_key_events_tell(const struct bzd_store *store, const struct bzd_shard *shard,
                         unsigned stored_keyspace, struct bzd_slice key, unsigned event);

/**
 * Replaces the callback, or removes it. If `locked` is true, the caller has locked every shard for writing.
 * Otherwise this locks each shard in turn. When this returns, the previous callback is not running and will
 * not be called again.
 */
void bzd_key_events_choose(struct bzd_store *store, blitzdb_key_fn key_fn, void *user, bool locked);

#endif
