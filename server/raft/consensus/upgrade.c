#include "raft/consensus/upgrade.h"

#include <blitzdb/format.h>

#include "raft/consensus/read_replica.h"

/* A member that is silent for this many heartbeats may be down, and may come back as an older version. */
enum { SILENT_HEARTBEATS = 5 };

static bool is_upgraded(const struct bzs_raft_message *message) {
    return (message->flags & BZS_RAFT_UPGRADED) != 0;
}

static void upgrade_directory(struct bzs_member *member) {
    if (bzs_raft_log_is_format_upgraded(member->log))
        return;
    bzs_raft_log_upgrade_format(member->log);
    /*
     * No sync is needed here, because a flush writes the hard state, which holds this mark, before any
     * entries.
     */
    bzs_member_say(member, false,
                   "the group now logs partial writes: its members need version 0.1.2 or later");
}

/**
 * Returns false if this follower prevents the use of format 7. After the format upgrade, only a running 0.1.1
 * member prevents it. A read replica need not have replied, because only version 0.1.2 and later can join in
 * that role.
 */
static bool can_apply(struct bzs_member *member, const struct raft_server *server) {
    const struct bzs_peer_state *follower = bzs_member_peer(member, server->id);
    const bool is_running = bzs_member_is_within(member, follower->heard_ms, SILENT_HEARTBEATS);
    if (bzs_raft_log_is_format_upgraded(member->log))
        return follower->version != BZS_PEER_OLD || !is_running;
    if (bzs_is_read_replica(server))
        return follower->version != BZS_PEER_OLD;
    return follower->version == BZS_PEER_UPGRADED && is_running;
}

void bzs_upgrade_choose_format(struct bzs_member *member) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    /* A member whose removal is not committed may return to the configuration. */
    bool allows = bzs_libraft_uncommitted_configuration_index(&member->raft) == 0 ||
                  bzs_raft_log_is_format_upgraded(member->log);
    for (unsigned i = 0; i < members->n && allows; i++)
        allows = members->servers[i].id == bzs_member_id(member) || can_apply(member, &members->servers[i]);
    member->wants_partial_writes = allows && member->now_ms >= member->old_format_until_ms;
}

void bzs_upgrade_note_writes(struct bzs_member *member) {
    if (blitzdb_format_used(member->setup.db) >= BLITZDB_FORMAT_PARTIAL_WRITES)
        upgrade_directory(member);
}

static void warn_of_version(struct bzs_member *member, const char *address) {
    if (bzs_member_may_warn(member))
        bzs_member_say(
            member, true,
            "%s runs a version that cannot apply the log of this group: upgrade it to 0.1.2 or later",
            address);
}

bool bzs_upgrade_admit(struct bzs_member *member, const struct bzs_raft_message *join) {
    if (is_upgraded(join))
        return true;
    if (!bzs_raft_log_is_format_upgraded(member->log)) {
        /*
         * Format 7 is forbidden first, so that no write can use it after the check. If the database has not
         * applied that yet, the request is refused for now, and the sender repeats it.
         */
        member->wants_partial_writes = false;
        member->old_format_until_ms = member->now_ms + member->setup.election_ms;
        if (member->allows_partial_writes)
            return false;
        bzs_upgrade_note_writes(member);
    }
    if (!bzs_raft_log_is_format_upgraded(member->log))
        return true;
    warn_of_version(member, join->address);
    return false;
}

void bzs_upgrade_receive_from_follower(struct bzs_member *member, const struct bzs_raft_message *message) {
    bzs_member_peer(member, message->from)->version = is_upgraded(message) ? BZS_PEER_UPGRADED : BZS_PEER_OLD;
    if (!is_upgraded(message) && bzs_raft_log_is_format_upgraded(member->log))
        warn_of_version(member, message->address);
}

void bzs_upgrade_receive_from_leader(struct bzs_member *member, const struct bzs_raft_message *message) {
    if ((message->flags & BZS_RAFT_FORMAT_UPGRADED) != 0)
        upgrade_directory(member);
}
