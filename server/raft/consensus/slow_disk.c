#include "raft/consensus/slow_disk.h"

#include "raft/consensus/raft_step.h"
#include "raft/consensus/replicate.h"

enum {
    LATE_HEARTBEATS = 2,
    LATE_FACTOR = 4,
    /*
     * The leader logs a warning, and later transfers leadership, when consecutive late flushes add up to
     * these durations. It also warns of a commit that has waited for REPORT_HEARTBEATS.
     */
    REPORT_HEARTBEATS = 2 * BZS_ELECTION_HEARTBEATS,
    TRANSFER_HEARTBEATS = 6 * BZS_ELECTION_HEARTBEATS,
    /* If a single flush takes this long, the leader steps down even if it cannot transfer leadership. */
    HUNG_HEARTBEATS = 12 * BZS_ELECTION_HEARTBEATS,
};

static bool is_long(const struct bzs_member *member) {
    return !bzs_member_is_within(member, member->disk.began_ms, LATE_HEARTBEATS);
}

static bool is_late(struct bzs_member *member) {
    const struct bzs_disk_timing *disk = &member->disk;
    return bzs_member_is_elected(member) && is_long(member) && disk->commit_count > 0 &&
           member->now_ms - disk->began_ms >= LATE_FACTOR * disk->commit_sum_ms / disk->commit_count &&
           member->commit_index > bzs_raft_log_synced_index(member->log);
}

/**
 * Warns that a commit is slow. Pings keep a leader elected however slow its link is, so only the operator can
 * replace it.
 */
static void report_slow_commit(struct bzs_member *member) {
    if (bzs_member_may_warn(member))
        bzs_member_say(member, true,
                       "a commit has been waiting for %lld ms: check the network and the members' disks. If "
                       "only this member's link is slow, stop it, so that another member takes over",
                       (long long)(member->now_ms - member->disk.appended_ms));
}

/**
 * Measures the commit latency, from the append of an entry until the commit index reaches it. One entry is
 * timed at a time.
 */
static void time_commits(struct bzs_member *member) {
    struct bzs_disk_timing *disk = &member->disk;
    uint64_t last = bzs_raft_log_last_index(member->log);
    if (!bzs_member_is_elected(member)) {
        disk->timed_index = 0;
        disk->late_ms = 0;
        return;
    }
    if (disk->timed_index != 0 && member->commit_index >= disk->timed_index) {
        disk->commit_sum_ms += member->now_ms - disk->appended_ms;
        disk->commit_count++;
        disk->timed_index = 0;
    }
    if (disk->timed_index == 0 && member->commit_index < last) {
        disk->timed_index = last;
        disk->appended_ms = member->now_ms;
    }
    if (disk->timed_index != 0 && !bzs_member_is_within(member, disk->appended_ms, REPORT_HEARTBEATS))
        report_slow_commit(member);
}

void bzs_slow_disk_begin_flush(struct bzs_member *member) {
    member->disk.began_ms = member->now_ms;
    member->disk.commit_sum_ms = member->disk.commit_count = 0;
}

void bzs_slow_disk_end_flush(struct bzs_member *member) {
    struct bzs_disk_timing *disk = &member->disk;
    member->view.sync_ms = member->now_ms - disk->began_ms;
    if (is_late(member))
        disk->late_ms += member->view.sync_ms;
    else if (!is_long(member) || disk->commit_count > 0)
        disk->late_ms = 0;
    if (member->view.is_disk_slow && !is_long(member)) {
        member->view.is_disk_slow = false;
        bzs_member_say(member, false, "the disk of %s is fast again", member->setup.dir);
    }
}

static void report(struct bzs_member *member) {
    if (!member->view.is_disk_slow)
        bzs_member_say(member, true,
                       "the disk of %s is much slower than those of the followers: a sync takes %lld ms",
                       member->setup.dir, (long long)member->view.sync_ms);
    member->view.is_disk_slow = true;
}

static void transfer_leadership(struct bzs_member *member) {
    if (member->request.op != BZS_ADMIN_NONE || !bzs_member_leads(member) ||
        member->now_ms < member->disk.next_transfer_ms)
        return;
    bzs_member_say(member, true, "handing over the leadership, because the disk stays slow");
    member->disk.next_transfer_ms = member->now_ms + TRANSFER_HEARTBEATS * bzs_member_heartbeat_ms(member);
    member->request =
        (struct bzs_admin_request){.op = BZS_ADMIN_TRANSFER, .since_ms = member->now_ms, .is_own = true};
}

/**
 * Steps down without a successor. A leadership transfer needs a follower with all changes, but the leader
 * stops replicating when it has too many unsynced entries or an unsynced configuration.
 */
static void step_down(struct bzs_member *member) {
    report(member);
    bzs_member_say(member, true, "stepping down, because the disk hangs");
    bzs_raft_enter_term(member, raft_current_term(&member->raft) + 1);
}

void bzs_slow_disk_advance(struct bzs_member *member) {
    const struct bzs_disk_timing *disk = &member->disk;
    int64_t running_ms = member->now_ms - disk->began_ms;
    time_commits(member);
    if (!bzs_member_is_working(member, BZS_WORK_LOG) || !is_long(member))
        return;
    if (running_ms > member->view.sync_ms)
        member->view.sync_ms = running_ms;
    int64_t late_since_ms = is_late(member) ? disk->began_ms - disk->late_ms : member->now_ms;
    if (!bzs_member_is_within(member, late_since_ms, REPORT_HEARTBEATS))
        report(member);
    if (!bzs_member_is_within(member, late_since_ms, TRANSFER_HEARTBEATS))
        transfer_leadership(member);
    if (!bzs_member_is_within(member, disk->began_ms, HUNG_HEARTBEATS) && bzs_member_is_elected(member) &&
        member->request.op != BZS_ADMIN_TRANSFER && bzs_raft_log_unsynced_bytes(member->log) > 0 &&
        bzs_replicate_have_followers_quorum(member, bzs_replicate_last_sendable(member)))
        step_down(member);
}
