/**
 * @file
 * @brief Makes a single server's database the first Raft snapshot of a new group, in the same directory.
 *
 * The *founders* are the initial members of the group (membership.h). One of them has the database.
 *
 * 1. A job loads the database, writes it as a Raft snapshot under a separate name, and frees it.
 * 2. Meanwhile the member asks the other founders whether they are empty. It never claims to be empty itself,
 *    so none of them can bootstrap the group. The member fails if it hears from a group or from a founder
 *    with data.
 * 3. The member renames the MANIFEST, which commits the conversion (raft/storage/single_files.h).
 * 4. It stores its term, publishes the snapshot and removes the single server's files.
 *
 * After a crash, the member begins again at step 1 if the MANIFEST still has its name, and repeats step 4
 * otherwise. The result is a group of one, which the other founders join like any new member.
 */
#ifndef BLITZDB_SERVER_CONVERSION_H
#define BLITZDB_SERVER_CONVERSION_H

#include "raft/consensus/member_state.h"

/**
 * Called at the start, before the snapshot is opened. Finishes a committed conversion, or sets
 * `member->conversion` if there is a database to convert. Returns false if the member has failed.
 */
bool bzs_conversion_open(struct bzs_member *member);
/** Abandons the conversion, if there is one. bzs_conversion_work() must not be running. */
void bzs_conversion_close(struct bzs_member *member);
/** Writes the single server's database as a Raft snapshot (step 1). It runs as ::BZS_WORK_SNAPSHOT. */
void bzs_conversion_work(struct bzs_member *member);
/** Makes bzs_conversion_work() return early, if there is a conversion. */
void bzs_conversion_cancel(struct bzs_member *member);
/** Called at every heartbeat. Starts step 1, and takes steps 3 and 4 once `may_commit` is true. */
void bzs_conversion_advance(struct bzs_member *member, bool may_commit);
/** Makes the member fail, because `message` comes from a server that has data of its own. */
void bzs_conversion_refuse(struct bzs_member *member, const struct bzs_raft_message *message);

#endif
