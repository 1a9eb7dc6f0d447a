/**
 * @file
 * @brief The interface to libraft: passes an event to raft_step() and carries out the resulting update.
 *
 * libraft runs the elections and advances the commit index. It keeps only the terms of the entries; storage
 * and transport are ours. Only libraft_fields.h uses the private fields of `struct raft`.
 */
#ifndef BLITZDB_SERVER_RAFT_STEP_H
#define BLITZDB_SERVER_RAFT_STEP_H

#include "raft/consensus/member_state.h"

/**
 * Passes one event to libraft. `entry` is the entry in the event, or NULL. Returns false if the member has
 * failed.
 */
bool bzs_raft_step(struct bzs_member *member, struct raft_event *event, const struct bzs_raft_entry *entry);
/**
 * Converts an entry to libraft's type. The result borrows `bytes`. libraft requires a `batch` from
 * raft_malloc(). It frees the batch of a received entry that it does not need, and bzs_raft_step() frees the
 * batch of an accepted entry.
 */
struct raft_entry bzs_raft_convert_entry(struct bzs_raft_entry entry, const void *bytes, void *batch);
/** On the elected member: appends an entry to the log and sends AppendEntries to the followers. */
void bzs_raft_submit(struct bzs_member *member, struct bzs_raft_entry entry, const void *bytes);
/** Moves to a later term, as a follower without a known leader. */
void bzs_raft_enter_term(struct bzs_member *member, uint64_t term);
/** Tells libraft that the uncommitted configuration is committed, if its entry is at or before `index`. */
void bzs_raft_commit_configuration(struct bzs_member *member, uint64_t index);
/** Returns the number of voters in the configuration entry at `index`, or 0 if the member has failed. */
unsigned bzs_raft_voters_at(struct bzs_member *member, uint64_t index);
/** Describes the snapshot for libraft, which takes ownership of the result. */
bool bzs_raft_describe_snapshot(struct bzs_member *member, struct raft_snapshot_metadata *metadata_out);

#endif
