#include "raft/consensus/persist.h"

#include <errno.h>

#include "raft/consensus/fsm.h"
#include "raft/consensus/raft_send.h"
#include "raft/consensus/raft_step.h"
#include "raft/consensus/replicate.h"
#include "raft/consensus/slow_disk.h"

enum {
    /* The longest time between two flushes of a leader whose followers form the quorum without it. */
    DEFER_MS = 10,
    STALLED_COMMIT_MS = 3, /* Such a leader also flushes when a commit has been pending for this long. */
    DEFERRED_BYTES_MAX = 256 << 10,
};

static void note_result(struct bzs_member *member, int error) {
    bool lacks_space = error == ENOSPC;
    if (!lacks_space && !bzs_member_check(member, "writing the Raft log", error))
        return;
    if (lacks_space != member->view.lacks_space)
        bzs_member_say(member, true,
                       lacks_space ? "the disk of %s is full: this member is paused until space is freed"
                                   : "the disk of %s has free space again",
                       member->setup.dir);
    member->view.lacks_space = lacks_space;
}

static void end_flush(struct bzs_member *member) {
    if (!bzs_raft_log_is_hard_state_synced(member->log))
        member->hard_state_sync_ms = member->now_ms - member->disk.began_ms;
    bzs_slow_disk_end_flush(member);
    note_result(member, bzs_raft_log_end_flush(member->log));
    bzs_raft_send_held_votes(member);
}

void bzs_persist_now(struct bzs_member *member) {
    if (bzs_member_collect_work(member, BZS_WORK_LOG))
        end_flush(member);
    if (!member->has_failed)
        note_result(member, bzs_raft_log_flush(member->log));
}

void bzs_persist_collect(struct bzs_member *member) {
    if (bzs_member_collect_work(member, BZS_WORK_LOG))
        end_flush(member);
    if (!bzs_member_is_healthy(member))
        return;
    struct raft_event event = {.type = RAFT_PERSISTED_ENTRIES,
                               .persisted_entries.index = bzs_raft_log_synced_index(member->log)};
    /* A follower that is far behind in applying delays its acknowledgements, so the leader stops sending. */
    if (event.persisted_entries.index > bzs_libraft_last_stored(&member->raft) &&
        (bzs_member_is_elected(member) || !bzs_fsm_is_overloaded(member)))
        (void)bzs_raft_step(member, &event, NULL);
    bzs_raft_commit_configuration(member, member->commit_index);
}

/**
 * Returns the time until which the leader may delay its flush because its followers form a quorum without it,
 * or 0 if it must flush now.
 */
static int64_t deferred_until_ms(struct bzs_member *member) {
    const struct bzs_member_host *host = member->setup.host;
    if (!bzs_member_leads(member) || host->has_many_writers == NULL ||
        !host->has_many_writers(member->setup.user) ||
        bzs_raft_log_unsynced_bytes(member->log) > DEFERRED_BYTES_MAX ||
        bzs_replicate_last_sendable(member) < bzs_raft_log_last_index(member->log) ||
        !bzs_replicate_have_followers_quorum(member, member->commit_index))
        return 0;
    const struct bzs_disk_timing *disk = &member->disk;
    int64_t until_ms = disk->began_ms + DEFER_MS, stalled_ms = disk->appended_ms + STALLED_COMMIT_MS;
    return disk->timed_index != 0 && stalled_ms < until_ms ? stalled_ms : until_ms;
}

int64_t bzs_persist_begin(struct bzs_member *member, bool is_heartbeat) {
    if (member->has_failed || bzs_member_is_working(member, BZS_WORK_LOG) ||
        !bzs_raft_log_is_dirty(member->log) || (member->view.lacks_space && !is_heartbeat))
        return INT64_MAX;
    int64_t until_ms = deferred_until_ms(member);
    if (member->now_ms < until_ms)
        return until_ms;
    bzs_raft_log_begin_flush(member->log);
    bzs_slow_disk_begin_flush(member);
    bzs_member_begin_work(member, BZS_WORK_LOG);
    return INT64_MAX;
}
