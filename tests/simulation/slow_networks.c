/**
 * @file
 * @brief Scripted scenarios in which the network between the members has little bandwidth or a long delay.
 */
#include <string.h>

#include "raft/consensus/member_state.h"
#include "scenario.h"

/* A chunk takes about one election timeout at this rate, as 1 MiB does at 16 Mbit/s. */
enum { SEEDS = 3, CHUNK_BYTES = 32 << 10, SLOW_BYTES_PER_MS = 64, LARGE_BYTES = 16 * CHUNK_BYTES };

static struct machine *const spare = &machines[FOUNDERS];

/** Starts a group that writes no snapshot by itself, and returns its leader. */
static struct machine *start_group(int64_t round_trip, int64_t bytes_per_ms) {
    for (unsigned i = 0; i < machine_count; i++) {
        machines[i].setup.chunk_bytes = CHUNK_BYTES;
        machines[i].setup.log_bytes = 1 << 24;
        machines[i].setup.skips_lease = false;
        machines[i].distance = round_trip / 4;
        machines[i].bytes_per_ms = bytes_per_ms;
    }
    return await_leader();
}

/** Writes a value on the leader, and returns the position after it. */
static uint64_t write_value(struct machine *leader, size_t size) {
    static const char value[LARGE_BYTES];
    expect(blitzdb_set(leader->process.db, "value", 5, value, size) == BLITZDB_OK, "the leader writes");
    wake(&leader->tick, world.now);
    return blitzdb_log_position(leader->process.db);
}

static void expect_sent_once(const struct machine *follower, uint64_t position) {
    expect(view_of(follower)->applied >= position, "the follower has the value");
    expect(follower->body_bytes < LARGE_BYTES + 2 * CHUNK_BYTES, "the value was sent only once");
}

static void a_saturated_network_keeps_its_leader(void) {
    struct machine *leader = start_group(0, SLOW_BYTES_PER_MS);
    const uint64_t position = write_value(leader, LARGE_BYTES);
    expect_steady(leader, 24 * TIMEOUT);
    expect_sent_once(beside(leader), position);
    expect(strstr(leader->process.last_warning, "check the network") != NULL, "the leader warns");
}

/** The other follower is down, so the lease depends on the one that catches up. */
static void a_follower_that_catches_up_renews_the_lease(void) {
    struct machine *leader = start_group(0, 0), *late = beside(leader);
    leader->faults.cut_until[late->number] = world.now + 20 * TIMEOUT;
    const uint64_t position = write_value(leader, LARGE_BYTES);
    late->bytes_per_ms = SLOW_BYTES_PER_MS;
    late->distance = TIMEOUT / 8;
    world_pass(23 * TIMEOUT);
    machine_stop(beside(late), ENDING_KILL, 28 * TIMEOUT);
    expect_steady(leader, 26 * TIMEOUT);
    expect_sent_once(late, position);
}

static void a_new_leader_probes_without_data(void) {
    struct machine *old = start_group(TIMEOUT / 4, 0), *late = beside(old);
    machine_stop(late, ENDING_KILL, 6 * TIMEOUT);
    const uint64_t position = write_value(old, LARGE_BYTES);
    world_pass(5 * TIMEOUT);
    late->body_bytes = 0;
    late->bytes_per_ms = SLOW_BYTES_PER_MS;
    machine_stop(old, ENDING_KILL, 32 * TIMEOUT);
    world_pass(30 * TIMEOUT);
    expect_sent_once(late, position);
}

static void a_leader_whose_entries_are_lost_is_replaced(void) {
    struct machine *leader = start_group(0, 0);
    leader->faults.sends_only_pings = true;
    (void)write_value(leader, 1);
    world_pass(12 * TIMEOUT);
    expect(await_leader() != leader, "another member leads");
    leader->faults.sends_only_pings = false;
}

/** Writes every millisecond for a while, and returns the most entries that were uncommitted at once. */
static uint64_t write_continuously(struct machine *leader, int64_t span) {
    const struct bzs_member *member = leader->process.member;
    uint64_t most = 0;
    for (int64_t end = world.now + span; world.now < end; world_pass(MS)) {
        const uint64_t uncommitted = bzs_raft_log_last_index(member->log) - member->commit_index;
        most = uncommitted > most ? uncommitted : most;
        (void)write_value(leader, 1);
    }
    return most;
}

static void a_write_waits_for_one_round_trip(void) {
    const int64_t round_trip = 80 * MS;
    struct machine *leader = start_group(round_trip, 0);
    for (int i = 0; i < 10; i++) {
        expect(write_continuously(leader, 7 * MS) <= 10, "the writes are still batched");
        const uint64_t position = write_value(leader, 1);
        world_pass(round_trip * 5 / 4);
        expect(view_of(leader)->applied >= position, "the write does not wait for the previous commit");
    }
}

static void only_a_distant_quorum_gets_pipelined_frames(void) {
    struct machine *leader = start_group(0, 0);
    beside(leader)->distance = 40 * MS;
    for (unsigned i = 0; i < FOUNDERS; i++)
        machines[i].sync_span = 5 * MS;
    (void)write_continuously(leader, 2 * TIMEOUT);
    expect(write_continuously(leader, TIMEOUT) == 1, "a near follower gets one frame at a time");
    machine_stop(beside(beside(leader)), ENDING_KILL, 3 * TIMEOUT);
    expect(write_continuously(leader, 2 * TIMEOUT) > 4, "the distant follower alone gets several");
}

static void a_distant_learner_is_promoted_under_load(void) {
    struct machine *leader = start_group(0, 0);
    spare->distance = TIMEOUT / 5;
    spare->setup.contact_count = FOUNDERS;
    wake(&spare->tick, world.now);
    (void)write_continuously(leader, 6 * TIMEOUT);
    expect(view_of(leader)->peers[FOUNDERS].votes, "the learner votes");
}

static void a_learner_that_is_behind_is_not_promoted(void) {
    struct machine *leader = start_group(0, 0);
    spare->bytes_per_ms = SLOW_BYTES_PER_MS;
    spare->distance = TIMEOUT / 3;
    spare->setup.contact_count = FOUNDERS;
    wake(&spare->tick, world.now);
    while (view_of(leader)->count == FOUNDERS)
        world_pass(MS);
    (void)write_value(leader, LARGE_BYTES);
    world_pass(8 * TIMEOUT);
    expect(!view_of(leader)->peers[FOUNDERS].votes, "the learner does not vote yet");
    world_pass(20 * TIMEOUT);
    expect(view_of(leader)->peers[FOUNDERS].votes, "it votes when it has caught up");
}

/** Starts the spare machine, and returns the leader once the spare has begun to fetch a large snapshot. */
static struct machine *begin_fetch(void) {
    for (unsigned i = 0; i < machine_count; i++) {
        machines[i].setup.chunk_bytes = CHUNK_BYTES;
        machines[i].setup.log_bytes = 1024;
    }
    struct machine *leader = await_leader();
    (void)write_value(leader, LARGE_BYTES);
    world_pass(4 * TIMEOUT);
    spare->setup.contact_count = FOUNDERS;
    wake(&spare->tick, world.now);
    for (int64_t end = world.now + 10 * TIMEOUT; !view_of(spare)->is_loading; world_pass(MS))
        expect(world.now < end, "the new member fetches a snapshot");
    return leader;
}

static void a_distant_member_fetches_many_chunks_at_once(void) {
    spare->distance = TIMEOUT / 4;
    (void)begin_fetch();
    world_pass(2 * TIMEOUT);
    expect(view_of(spare)->snapshot_bytes > LARGE_BYTES, "17 chunks take fewer than four round trips");
}

static void a_snapshot_arrives_over_a_very_slow_network(void) {
    spare->bytes_per_ms = SLOW_BYTES_PER_MS / 5;
    const struct bzs_raft_peer *peer = &view_of(begin_fetch())->peers[FOUNDERS];
    for (int i = 0; i < 80; i++, world_pass(TIMEOUT))
        expect(peer->silent_ms < TIMEOUT / MS, "the member does not seem to be down");
    world_pass(20 * TIMEOUT);
    expect(view_of(spare)->snapshot_bytes > LARGE_BYTES, "the snapshot has arrived");
    spare->bytes_per_ms = 0;
}

static void a_snapshot_is_kept_until_its_last_chunk_has_arrived(void) {
    spare->bytes_per_ms = SLOW_BYTES_PER_MS;
    struct machine *leader = begin_fetch();
    const uint64_t index = view_of(leader)->snapshot_index;
    world_pass(TIMEOUT);
    const uint64_t position = view_of(leader)->applied;
    bzs_member_save(leader->process.member);
    world_pass(30 * TIMEOUT);
    expect_sent_once(spare, position);
    expect(view_of(leader)->snapshot_index > index, "the leader saves afterwards");
}

static void a_fetch_resumes_after_an_outage(void) {
    spare->bytes_per_ms = 8 * SLOW_BYTES_PER_MS;
    struct machine *leader = begin_fetch();
    world_pass(TIMEOUT / 2);
    leader->faults.cut_until[spare->number] = world.now + 10 * TIMEOUT;
    const uint64_t position = view_of(leader)->applied;
    world_pass(16 * TIMEOUT);
    expect_sent_once(spare, position);
}

int main(int argc, char **argv) {
    world.is_traced = argc > 1 && strcmp(argv[1], "--trace") == 0;
    PLAY(a_saturated_network_keeps_its_leader);
    PLAY(a_follower_that_catches_up_renews_the_lease);
    PLAY(a_new_leader_probes_without_data);
    PLAY(a_leader_whose_entries_are_lost_is_replaced);
    PLAY(a_write_waits_for_one_round_trip);
    PLAY(only_a_distant_quorum_gets_pipelined_frames);
    PLAY(a_distant_learner_is_promoted_under_load);
    PLAY(a_learner_that_is_behind_is_not_promoted);
    PLAY(a_distant_member_fetches_many_chunks_at_once);
    PLAY(a_snapshot_arrives_over_a_very_slow_network);
    PLAY(a_snapshot_is_kept_until_its_last_chunk_has_arrived);
    PLAY(a_fetch_resumes_after_an_outage);
    return 0;
}
