/**
 * @file
 * @brief Opens, reads and closes a read view of the whole store (read_view.h).
 */
#ifndef BZD_READ_VIEW_ACCESS_H
#define BZD_READ_VIEW_ACCESS_H

#include "store/store.h"

/** The position at which a scan is complete. */
#define BZD_VIEW_END UINT64_MAX

/**
 * Opens a view that is zeroed except for `now_ms` and `limit_bytes`. Every shard is locked for writing. After
 * NO_MEMORY, the view must still be freed with bzd_read_view_deinit().
 */
blitzdb_status bzd_read_view_attach(struct bzd_read_view *view, struct bzd_store *store, bool is_one_pass);
/**
 * Removes a view from the store's list, so that writers stop updating it. Every shard is locked for writing.
 */
void bzd_read_view_detach(struct bzd_read_view *view, struct bzd_store *store);
/** Frees what a detached view holds, and queues the flushed tables that it has kept. No lock is held. */
void bzd_read_view_deinit(struct bzd_read_view *view, struct bzd_store *store);

/**
 * Locks the shard of a key for reading, and returns the entry that the key has in the view. After OK, the
 * caller must unlock `*shard_out`. Otherwise nothing is locked, and the result is NOT_FOUND or the reason why
 * the view has failed.
 */
blitzdb_status bzd_read_view_find(const struct bzd_read_view *view, struct bzd_store *store,
                                  unsigned keyspace, struct bzd_slice key, struct bzd_shard **shard_out,
                                  const uint8_t **block_out);

/**
 * Appends copies of about `count` entries to `batch`, one after the other, and advances `*position`. Each
 * copy holds a reference to its collection or large string, which the caller must drop even after a failure.
 * After that, the caller subtracts the view's `drained_bytes` from the store's `retired_bytes`.
 */
blitzdb_status bzd_read_view_collect(struct bzd_read_view *view, struct bzd_store *store, uint64_t *position,
                                     size_t count, struct bzd_buffer *batch);

#endif
