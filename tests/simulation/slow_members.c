/**
 * @file
 * @brief Scripted scenarios in which the disk or the applying of a member is slow or hangs.
 */
#include <string.h>

#include "data.h"
#include "raft/consensus/member_state.h"
#include "scenario.h"

enum { SEEDS = 10 };

#define SLOW_SYNC (300 * MS)

/** Writes to the leader's database every few milliseconds, but only keys that the history leaves out. */
static void keep_writing(struct machine *leader, int64_t span) {
    for (int64_t end = world.now + span; world.now < end && machines_leader() == leader; world_pass(5 * MS)) {
        (void)data_write_expiring(leader->process.db);
        wake(&leader->tick, world.now);
    }
}

static void a_slow_leader_commits_quickly_and_hands_over(void) {
    for (unsigned i = 0; i < FOUNDERS; i++) {
        machines[i].setup.chunk_bytes = 0;
        machines[i].setup.log_bytes = 1 << 20;
    }
    struct machine *slow = await_leader();
    slow->sync_span = SLOW_SYNC;
    for (int i = 0; i < 4; i++) {
        keep_writing(slow, TIMEOUT);
        uint64_t position = blitzdb_log_position(slow->process.db);
        world_pass(SLOW_SYNC / 4);
        expect(view_of(slow)->applied >= position, "a commit does not wait for the leader's disk");
    }
    keep_writing(slow, 6 * TIMEOUT);
    struct machine *successor = await_leader();
    expect(successor != slow && view_of(slow)->is_disk_slow, "the slow leader has handed over, and says why");
    keep_writing(successor, 6 * TIMEOUT);
    world_pass(3 * SLOW_SYNC);
    expect(view_of(slow)->reloads == 0 && slow->process.raft_status.role == BZS_ROLE_FOLLOWER,
           "it keeps its data");
    expect(bzs_member_match_index(successor->process.member, view_of(slow)->id) + 32 >
               successor->process.member->commit_index,
           "it keeps up as a follower");
    expect_steady(successor, 20 * TIMEOUT);
    slow->sync_span = 0;
    (void)await_leader();
    expect(!view_of(slow)->is_disk_slow, "its disk is fast again");
}

static void a_leader_whose_disk_hangs_is_replaced(void) {
    struct machine *hung = await_leader();
    hung->faults.stalled_until[BZS_WORK_LOG] = NEVER;
    keep_writing(hung, 14 * TIMEOUT);
    expect(await_leader() != hung, "another member leads");
    hung->faults.stalled_until[BZS_WORK_LOG] = 0;
}

/** The leader may not send the new configuration, so no follower has its whole log. */
static void a_leader_that_cannot_hand_over_steps_down(void) {
    struct machine *hung = await_leader();
    hung->faults.stalled_until[BZS_WORK_LOG] = NEVER;
    wake(&machines[FOUNDERS].tick, world.now);
    machine_request(hung, BZS_ADMIN_ADD, machines[FOUNDERS].setup.address);
    world_pass(16 * TIMEOUT);
    expect(await_leader() != hung, "another member leads");
    hung->faults.stalled_until[BZS_WORK_LOG] = 0;
}

static void disks_that_are_all_slow_change_no_leader(void) {
    struct machine *leader = await_leader();
    uint64_t term = view_of(leader)->term;
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].sync_span = SLOW_SYNC - below(SLOW_SYNC / 2);
    keep_writing(leader, 20 * TIMEOUT);
    expect_steady(leader, 10 * TIMEOUT);
    expect(view_of(leader)->term == term && !view_of(leader)->is_disk_slow, "the term lasts");
    machine_stop(leader, ENDING_KILL, 12 * TIMEOUT);
    expect(await_leader() != leader, "slow disks can still hold an election");
}

static void followers_whose_disks_hang_renew_the_lease(void) {
    struct machine *leader = await_leader();
    beside(leader)->faults.stalled_until[BZS_WORK_LOG] = world.now + 21 * TIMEOUT;
    beside(beside(leader))->faults.stalled_until[BZS_WORK_LOG] = world.now + 21 * TIMEOUT;
    expect_steady(leader, TIMEOUT);
    uint64_t committed = view_of(leader)->applied;
    keep_writing(leader, TIMEOUT);
    expect_steady(leader, 18 * TIMEOUT);
    expect(view_of(leader)->applied == committed, "nothing is committed on one disk");
}

static void followers_that_cannot_apply_slow_the_leader_down(void) {
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].setup.chunk_bytes = 128;
    struct machine *leader = await_leader();
    beside(leader)->faults.stalled_until[BZS_WORK_DATA] = NEVER;
    beside(beside(leader))->faults.stalled_until[BZS_WORK_DATA] = NEVER;
    keep_writing(leader, 12 * TIMEOUT);
    uint64_t committed = view_of(leader)->applied;
    keep_writing(leader, TIMEOUT);
    expect_steady(leader, 4 * TIMEOUT);
    expect(view_of(leader)->applied == committed, "the entries that wait to be applied are bounded");
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].faults.stalled_until[BZS_WORK_DATA] = 0;
}

static void the_backlog_of_a_leader_is_bounded(void) {
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].setup.chunk_bytes = 128;
    struct machine *leader = await_leader();
    leader->faults.stalled_until[BZS_WORK_LOG] = world.now + 5 * TIMEOUT;
    keep_writing(leader, 4 * TIMEOUT);
    uint64_t backlog = bzs_raft_log_unsynced_bytes(leader->process.member->log);
    expect(backlog >= 64 * 128 && backlog < 66 * 128, "the leader stops proposing at its limit");
}

static void a_snapshot_is_fetched_with_bounded_memory(void) {
    static const char value[40000];
    for (unsigned i = 0; i < FOUNDERS; i++) {
        machines[i].setup.chunk_bytes = 128;
        machines[i].setup.log_bytes = 1024;
    }
    struct machine *leader = await_leader(), *late = beside(leader);
    machine_stop(late, ENDING_KILL, 30 * TIMEOUT);
    expect(blitzdb_set(leader->process.db, "large", 5, value, sizeof value) == BLITZDB_OK,
           "the leader writes");
    keep_writing(leader, 10 * TIMEOUT);
    for (int64_t end = world.now + 60 * TIMEOUT;
         !machine_is_up(late) || late->process.member->pending.received_end < 64 * 128; world_pass(MS / 10))
        expect(world.now < end, "the follower fetches a snapshot");
    late->faults.stalled_until[BZS_WORK_SNAPSHOT] = world.now + TIMEOUT;
    world_pass(TIMEOUT / 2);
    const struct bzs_pending_snapshot *pending = &late->process.member->pending;
    expect(pending->received_end == pending->requested_end, "all requested chunks have arrived");
    expect(pending->received.size == 8 * 128, "one window of chunks waits for the disk");
    world_pass(10 * TIMEOUT);
    expect(late->process.member->snapshot.size > sizeof value, "the snapshot has arrived");
}

int main(int argc, char **argv) {
    world.is_traced = argc > 1 && strcmp(argv[1], "--trace") == 0;
    PLAY(a_slow_leader_commits_quickly_and_hands_over);
    PLAY(a_leader_whose_disk_hangs_is_replaced);
    PLAY(a_leader_that_cannot_hand_over_steps_down);
    PLAY(disks_that_are_all_slow_change_no_leader);
    PLAY(followers_whose_disks_hang_renew_the_lease);
    PLAY(followers_that_cannot_apply_slow_the_leader_down);
    PLAY(the_backlog_of_a_leader_is_bounded);
    PLAY(a_snapshot_is_fetched_with_bounded_memory);
    return 0;
}
