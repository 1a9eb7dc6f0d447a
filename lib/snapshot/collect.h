/**
 * @file
 * @brief Turns every entry of the store into records of a snapshot, under short read locks.
 *
 * For a large collection or a very large string it takes a read view under the lock, and writes the view
 * after releasing the lock.
 */
#ifndef BZD_COLLECT_H
#define BZD_COLLECT_H

#include "snapshot/copy_sources.h"
#include "snapshot/snapshot_writer.h"
#include "store/store.h"

/**
 * A callback that runs between two short pieces of work, without a lock. Any status but OK ends the snapshot.
 */
typedef blitzdb_status (*bzd_collect_pause_fn)(void *user, blitzdb_error *error);

/**
 * Adds all attachments and entries to a snapshot, and writes blocks as they fill up. `sources` and `pause`
 * may be NULL.
 */
blitzdb_status bzd_collect(struct bzd_snapshot_writer *writer, struct bzd_store *store,
                           struct bzd_copy_sources *sources, bzd_collect_pause_fn pause, void *user,
                           blitzdb_error *error);

/**
 * Adds the PART records of the large changes that a follower had received only partly when the snapshot
 * began. They are written last, because the snapshot's own PART records may use the same numbers.
 */
blitzdb_status bzd_collect_parts(struct bzd_snapshot_writer *writer, const struct bzd_parts *parts,
                                 bzd_collect_pause_fn pause, void *user, blitzdb_error *error);

#endif
