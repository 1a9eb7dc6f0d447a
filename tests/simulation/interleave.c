/**
 * @file
 * @brief Lets the other simulated threads run around a member's calls to its database, using the linker's
 * --wrap.
 */
#include <blitzdb/consensus.h>
#include <blitzdb/format.h>
#include <blitzdb/stats.h>

#include "machine.h"
#include "raft/storage/raft_log.h"
#include "snapshot/pace.h"

#define WRAPPED(name) __typeof__(name) __real_##name, __wrap_##name

WRAPPED(blitzdb_consensus_lead);
WRAPPED(blitzdb_consensus_follow);
WRAPPED(blitzdb_consensus_clear);
WRAPPED(blitzdb_consensus_snapshot);
WRAPPED(blitzdb_changes_apply);
WRAPPED(blitzdb_format_limit);
WRAPPED(blitzdb_stats);
WRAPPED(bzd_pace_step);
WRAPPED(bzs_raft_log_reset);

/** Fails if the thread that steps Raft makes a call that takes shard locks. */
static void check_may_block(void) {
    for (unsigned i = 0; i < machine_count; i++)
        if (machine_is_stepping(&machines[i]) && machine_is_up(&machines[i]))
            fail("m%u waits for its database while it steps Raft", i);
}

blitzdb_status __wrap_blitzdb_format_limit(blitzdb *db, uint32_t format) {
    check_may_block();
    return __real_blitzdb_format_limit(db, format);
}

blitzdb_status __wrap_blitzdb_stats(blitzdb *db, blitzdb_stats_info *stats) {
    check_may_block();
    return __real_blitzdb_stats(db, stats);
}

static blitzdb_status interleave(blitzdb_status (*call)(blitzdb *), blitzdb *db) {
    check_may_block();
    linger(TIMEOUT / 8);
    blitzdb_status status = call(db);
    linger(TIMEOUT / 8);
    return status;
}

blitzdb_status __wrap_blitzdb_consensus_lead(blitzdb *db) {
    return interleave(__real_blitzdb_consensus_lead, db);
}

blitzdb_status __wrap_blitzdb_consensus_follow(blitzdb *db) {
    return interleave(__real_blitzdb_consensus_follow, db);
}

blitzdb_status __wrap_blitzdb_consensus_clear(blitzdb *db) {
    return interleave(__real_blitzdb_consensus_clear, db);
}

blitzdb_status __wrap_blitzdb_consensus_snapshot(blitzdb *db, blitzdb_changes_fn fn, void *user,
                                                 uint64_t *begin_out, uint64_t *end_out) {
    uint64_t before = blitzdb_log_position(db);
    blitzdb_status status = __real_blitzdb_consensus_snapshot(db, fn, user, begin_out, end_out);
    counts.fuzzy_snapshots += status == BLITZDB_OK && *end_out > before;
    return status;
}

blitzdb_status __wrap_blitzdb_changes_apply(blitzdb *db, const void *bytes, size_t size) {
    check_may_block();
    blitzdb_status status = __real_blitzdb_changes_apply(db, bytes, size);
    if (status == BLITZDB_OK || status == BLITZDB_BUSY)
        machine_preempt();
    else
        world_pass(TIMEOUT / 4);
    return status;
}

/** This is called when a snapshot moves from one shard to the next. */
void __wrap_bzd_pace_step(struct bzd_pace *pace) {
    __real_bzd_pace_step(pace);
    linger(TIMEOUT / 2);
}

/** Only the installation of another member's snapshot resets the log. */
void __wrap_bzs_raft_log_reset(struct bzs_raft_log *log, uint64_t index) {
    counts.snapshots_installed++;
    __real_bzs_raft_log_reset(log, index);
}
