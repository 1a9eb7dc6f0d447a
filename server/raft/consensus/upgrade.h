/**
 * @file
 * @brief Rolling upgrades: decides when the leader's database may use format 7 of its log
 * (::BLITZDB_FORMAT_PARTIAL_WRITES), which version 0.1.1 cannot apply.
 *
 * Every message says whether its sender can apply format 7. The leader allows the format only while all
 * listed members have said so in its term and still reply. With the first record that needs the format, the
 * group is permanently *upgraded* to that format: each member marks its directory before it stores such a
 * record, so that 0.1.1 refuses the directory. An upgraded group no longer waits for members that are down,
 * and adds no 0.1.1 member.
 */
#ifndef BLITZDB_SERVER_UPGRADE_H
#define BLITZDB_SERVER_UPGRADE_H

#include "raft/consensus/member_state.h"

/**
 * On the leader: allows or forbids format 7 of the database log, depending on the versions that the other
 * members have reported.
 */
void bzs_upgrade_choose_format(struct bzs_member *member);
/**
 * On the leader: upgrades the group's format if its database has logged format 7. Call before submitting an
 * entry.
 */
void bzs_upgrade_note_writes(struct bzs_member *member);
/**
 * On the leader: returns true if the sender of a join request may be added. Before it admits a 0.1.1 member,
 * it forbids format 7.
 */
bool bzs_upgrade_admit(struct bzs_member *member, const struct bzs_raft_message *join);
/** On the leader: notes the version of a follower. */
void bzs_upgrade_receive_from_follower(struct bzs_member *member, const struct bzs_raft_message *message);
/** On a follower: marks its directory if the leader says that the group's format is upgraded. */
void bzs_upgrade_receive_from_leader(struct bzs_member *member, const struct bzs_raft_message *message);

#endif
