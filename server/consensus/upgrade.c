#include "consensus/upgrade.h"

#include <blitzdb/format.h>

enum { SILENT_BEATS = 5 }; /* after which a member may be down, and may come back as an older version */

static bool is_upgraded(const struct bzs_letter *letter) {
    return (letter->flags & BZS_LETTER_UPGRADED) != 0;
}

static void raise_directory(struct bzs_member *member) {
    if (bzs_journal_is_raised(member->journal))
        return;
    bzs_journal_raise(member->journal);
    if (bzs_state_flush(member))
        bzs_state_say(member, false,
                      "the group now logs partial writes: its members need version 0.1.2 or later");
}

static void allow_format(struct bzs_member *member, bool allows) {
    if (member->allows_partial_writes == allows)
        return;
    blitzdb_status status = blitzdb_format_limit(member->setup.db, allows ? BLITZDB_FORMAT_PARTIAL_WRITES
                                                                          : BLITZDB_FORMAT_WHOLE_VALUES);
    if (status != BLITZDB_OK)
        (void)bzs_state_fail(member, "choosing the format of the log", blitzdb_status_text(status));
    member->allows_partial_writes = allows;
}

static bool can_apply(struct bzs_member *member, uint64_t id) {
    const struct bzs_contact *follower = bzs_state_follower(member, id);
    if (bzs_journal_is_raised(member->journal))
        return follower->version != BZS_PEER_OLD;
    return follower->version == BZS_PEER_UPGRADED &&
           bzs_state_is_within(member, follower->heard_ms, SILENT_BEATS);
}

void bzs_upgrade_choose_format(struct bzs_member *member) {
    const struct raft_configuration *members = &member->raft.configuration;
    /* A member whose removal is not committed may be listed again. */
    bool allows = member->raft.configuration_uncommitted_index == 0 || bzs_journal_is_raised(member->journal);
    for (unsigned i = 0; i < members->n && allows; i++)
        allows = members->servers[i].id == member->raft.id || can_apply(member, members->servers[i].id);
    allow_format(member, allows);
}

void bzs_upgrade_note_writes(struct bzs_member *member) {
    if (blitzdb_format_used(member->setup.db) >= BLITZDB_FORMAT_PARTIAL_WRITES)
        raise_directory(member);
}

static void warn_of_version(struct bzs_member *member, const char *address) {
    if (bzs_state_may_nag(member))
        bzs_state_say(
            member, true,
            "%s runs a version that cannot apply the log of this group: upgrade it to 0.1.2 or later",
            address);
}

bool bzs_upgrade_admit(struct bzs_member *member, const struct bzs_letter *hello) {
    if (is_upgraded(hello))
        return true;
    if (!bzs_journal_is_raised(member->journal)) {
        allow_format(member, false); /* first, so that no write can slip in after the check */
        bzs_upgrade_note_writes(member);
    }
    if (!bzs_journal_is_raised(member->journal))
        return true;
    warn_of_version(member, hello->address);
    return false;
}

void bzs_upgrade_hear_follower(struct bzs_member *member, const struct bzs_letter *letter) {
    bzs_state_follower(member, letter->from)->version =
        is_upgraded(letter) ? BZS_PEER_UPGRADED : BZS_PEER_OLD;
    if (!is_upgraded(letter) && bzs_journal_is_raised(member->journal))
        warn_of_version(member, letter->address);
}

void bzs_upgrade_hear_leader(struct bzs_member *member, const struct bzs_letter *letter) {
    if ((letter->flags & BZS_LETTER_RAISED) != 0)
        raise_directory(member);
}
