/**
 * @file
 * @brief The door to libraft: gives it an event, and does what it asks for.
 *
 * It decides, and knows only the terms of entries. Its structure is read where it has no function.
 */
#ifndef BLITZDB_SERVER_RAFT_STEP_H
#define BLITZDB_SERVER_RAFT_STEP_H

#include "consensus/member_state.h"

/** Takes one step; `entry` is the one in the event, or NULL. False: the member has failed. */
bool bzs_raft_step(struct bzs_member *member, struct raft_event *event, const struct bzs_raft_entry *entry);
/** An entry as libraft has it; borrows the bytes. */
struct raft_entry bzs_raft_convert_entry(struct bzs_raft_entry entry, const void *bytes);
/** Appends an entry of the elected member, and sends it to the others. */
void bzs_raft_submit(struct bzs_member *member, struct bzs_raft_entry entry, const void *bytes);
/** Syncs the journal, and tells libraft. */
void bzs_raft_persist(struct bzs_member *member);
/** Goes over to a later term, as a follower of nobody. */
void bzs_raft_enter_term(struct bzs_member *member, uint64_t term);
/** Tells libraft that a change of the members is agreed on, if it is not behind this entry. */
void bzs_raft_commit_configuration(struct bzs_member *member, uint64_t index);
/** How many vote in the list of members that an entry is; 0: the member has failed. */
unsigned bzs_raft_voters_at(struct bzs_member *member, uint64_t index);
/** Describes the image to libraft, which takes the result over. */
bool bzs_raft_describe_snapshot(struct bzs_member *member, struct raft_snapshot_metadata *metadata_out);

#endif
