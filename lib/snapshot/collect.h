/**
 * @file
 * @brief From the store to a snapshot's records: every entry, under short read locks.
 *
 * A large collection is frozen under the lock, and written in parts without it.
 */
#ifndef BZD_COLLECT_H
#define BZD_COLLECT_H

#include "snapshot/copy_sources.h"
#include "snapshot/snapshot_writer.h"
#include "store/store.h"

/** Called between two short pieces of work, without a lock; anything but OK ends the snapshot. */
typedef blitzdb_status (*bzd_collect_pause_fn)(void *user, blitzdb_error *error);

/** Adds all attachments and entries, and has full blocks written on the way. `sources` and `pause` may be
 * NULL. */
blitzdb_status bzd_collect(struct bzd_snapshot_writer *writer, struct bzd_store *store,
                           struct bzd_copy_sources *sources, bzd_collect_pause_fn pause, void *user,
                           blitzdb_error *error);

#endif
