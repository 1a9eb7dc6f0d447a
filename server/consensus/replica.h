/**
 * @file
 * @brief The member's database: loaded from the image, kept up with what is agreed on, and open to writes
 *        during a reign.
 *
 * Changes cannot be taken back. Whoever has made some that the others do not agree on loads its data anew.
 */
#ifndef BLITZDB_SERVER_REPLICA_H
#define BLITZDB_SERVER_REPLICA_H

#include "consensus/state.h"

/** Ends the reign as leader, if there is one. */
void bzs_replica_resign(struct bzs_member *member);
/** Begins one; all entries are applied. */
void bzs_replica_reign(struct bzs_member *member);
/** Drops the data, and begins to load the image. */
void bzs_replica_reload(struct bzs_member *member);
/** Loads or applies a bounded piece; true if more is to be done at once. */
bool bzs_replica_advance(struct bzs_member *member);
/** Has the draft given up. */
void bzs_replica_abandon_draft(struct bzs_member *member);
/** Whether a follower is so close behind that it could lead at once. */
bool bzs_replica_is_ready(const struct bzs_member *member);

#endif
