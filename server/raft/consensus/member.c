#include "raft/consensus/member.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#include "raft/consensus/admin_request.h"
#include "raft/consensus/applied.h"
#include "raft/consensus/conversion.h"
#include "raft/consensus/fsm.h"
#include "raft/consensus/fsm_work.h"
#include "raft/consensus/membership.h"
#include "raft/consensus/pending_snapshot.h"
#include "raft/consensus/persist.h"
#include "raft/consensus/ping.h"
#include "raft/consensus/propose.h"
#include "raft/consensus/raft_send.h"
#include "raft/consensus/raft_start.h"
#include "raft/consensus/raft_step.h"
#include "raft/consensus/read_replica.h"
#include "raft/consensus/replicate.h"
#include "raft/consensus/slow_disk.h"
#include "raft/consensus/snapshot_fetch.h"
#include "raft/consensus/snapshot_work.h"
#include "raft/consensus/status_update.h"
#include "raft/consensus/upgrade.h"

enum { SEGMENTS = 16, SEGMENT_BYTES_MIN = 1024, SEGMENT_BYTES_MAX = 16 << 20 };
/* At this size, the library can log one piece of a large change while another is being committed. */
enum { WINDOW_BYTES_MIN = 512 << 10 };

/* ---- Opening ---- */

/**
 * Checks that log and snapshot belong together. The log is reset if a crash came after a fetched snapshot was
 * installed but before the old log was discarded.
 */
static bool fit_log_to_snapshot(struct bzs_member *member) {
    const struct bzs_raft_snapshot_metadata *metadata = &member->snapshot.metadata;
    if (bzs_raft_log_first_index(member->log) > metadata->index + 1 ||
        metadata->term > bzs_raft_log_hard_state(member->log).term)
        return bzs_member_check(member, "matching the Raft log to the Raft snapshot", EBADMSG);
    if (bzs_raft_log_last_index(member->log) < metadata->index ||
        bzs_member_entry(member, metadata->index).term != metadata->term)
        bzs_raft_log_reset(member->log, metadata->index + 1);
    member->fsm = (struct bzs_fsm){.is_loading = member->snapshot.size > 0, .applied = metadata->index};
    return true;
}

/**
 * Gives a member whose log is empty an id, unless it has one. A member without entries has promised nothing,
 * so it starts as an empty member again. A member that has lost its directory gets a new id, because it must
 * not rejoin under its old id (thesis, section 3.8).
 */
static bool assign_id_if_empty(struct bzs_member *member) {
    uint64_t id = bzs_raft_log_hard_state(member->log).id;
    if (bzs_raft_log_last_index(member->log) > 0)
        return true;
    if (member->setup.recovers)
        return bzs_member_fail(
            member, "recovering",
            "this member is empty; use blitzdb-check DIR to find the one with the most data");
    bzs_raft_log_set_hard_state(member->log,
                                (struct bzs_hard_state){.id = bzs_read_replica_choose_id(member, id)});
    return !member->has_failed;
}

static bool has_its_address(struct bzs_member *member) {
    const struct raft_server *listed =
        bzs_configuration_find(bzs_member_configuration(member), bzs_member_id(member));
    return listed == NULL || strcmp(listed->address, member->setup.address) == 0 ||
           bzs_member_fail(member,
                           "the files belong to another member; correct 'dir', or set 'group-address' to",
                           listed->address);
}

/**
 * After a restart, restores the member's promise not to vote. A follower promises its leader not to vote for
 * one election timeout, and the leader's lease depends on that (thesis, sections 4.2.3 and 6.4.1). The
 * timeout may have been longer before the restart, so its length is kept on disk. A longer timeout is
 * recorded here, before the first promise that uses it. A shorter one is recorded by on_heartbeat() after the
 * old promise has ended, because the member may restart again before then.
 */
static void resume_promise(struct bzs_member *member) {
    uint32_t promise_ms = bzs_raft_log_promise_ms(member->log);
    member->old_promise_end_ms = member->now_ms + promise_ms;
    if (member->setup.election_ms > promise_ms)
        bzs_raft_log_set_promise_ms(member->log, member->setup.election_ms);
}

static bool start(struct bzs_member *member) {
    const struct bzs_member_setup *setup = &member->setup;
    bzs_member_read_clock(member);
    member->opened_ms = member->now_ms;
    member->origin_ms = bzs_member_random(member);
    member->leader.heard_ms = member->now_ms;
    if (!bzs_conversion_open(member) ||
        !bzs_member_check(member, "opening the Raft snapshot",
                          bzs_raft_snapshot_open(&member->snapshot, setup->env, setup->dir)) ||
        !fit_log_to_snapshot(member) || !assign_id_if_empty(member))
        return false;
    resume_promise(member);
    bzs_persist_now(member);
    return setup->recovers
               ? bzs_raft_bootstrap(member)
               : bzs_raft_start(member) && has_its_address(member) && bzs_read_replica_check_setting(member);
}

static void refuse(blitzdb_error *error, blitzdb_status status, const char *dir) {
    if (error == NULL)
        return;
    error->status = status;
    snprintf(error->text, sizeof(error->text), "the member in %s cannot start", dir);
}

struct bzs_member *bzs_member_open(const struct bzs_member_setup *setup, blitzdb_error *error) {
    assert(setup->chunk_bytes <= BZS_ENTRY_SIZE_MAX);
    assert(setup->contact_count <= BZS_MEMBERS_MAX);
    const blitzdb_env *env = setup->env;
    uint64_t segment_bytes = SEGMENT_BYTES_MIN + setup->log_bytes / SEGMENTS;
    struct bzs_member *member = env->alloc(env->user, sizeof(*member) + BZS_ENTRY_SIZE_MAX);
    if (member == NULL) {
        refuse(error, BLITZDB_NO_MEMORY, setup->dir);
        return NULL;
    }
    *member = (struct bzs_member){.setup = *setup, .window = bzs_flow_window_of(WINDOW_BYTES_MIN)};
    if (setup->chunk_bytes == 0)
        member->setup.chunk_bytes = BZS_ENTRY_SIZE_MAX;
    member->log = bzs_raft_log_open_with_history(
        env, setup->dir, segment_bytes < SEGMENT_BYTES_MAX ? segment_bytes : SEGMENT_BYTES_MAX,
        setup->history, error);
    if (member->log != NULL && start(member)) {
        bzs_membership_await_founders(member);
        bzs_status_update(member);
        return member;
    }
    if (member->log != NULL)
        refuse(error, BLITZDB_IO, setup->dir);
    bzs_member_close(member);
    return NULL;
}

bool bzs_member_sync(struct bzs_member *member) {
    if (member->conversion == NULL) /* A conversion syncs the log at each of its steps. */
        bzs_persist_now(member);
    if (member->view.lacks_space)
        bzs_member_say(member, true,
                       "the disk is full, so only the entries that this member has acknowledged are saved");
    return !member->has_failed;
}

void bzs_member_close(struct bzs_member *member) {
    if (member == NULL)
        return;
    if (member->has_raft)
        raft_close(&member->raft, NULL);
    bzs_conversion_close(member);
    bzs_raft_snapshot_close(&member->pending.snapshot);
    bzs_raft_snapshot_close(&member->snapshot);
    bzs_raft_log_close(member->log);
    const blitzdb_env *env = member->setup.env;
    bzs_raft_log_range_deinit(&member->fsm_work.entries, env);
    bzs_raft_log_range_deinit(&member->read_work.entries, env);
    bzs_raft_log_range_deinit(&member->pending.entries, env);
    env->free(env->user, member->fsm_work.chunk.memory);
    env->free(env->user, member->read_work.chunk.memory);
    env->free(env->user, member->pending.chunk.memory);
    env->free(env->user, member->pending.received.memory);
    env->free(env->user, member);
}

/* ---- A tick ---- */

/**
 * Lets libraft act on its timers. A leader sends heartbeats and steps down if it has lost contact with its
 * quorum. Any other voter starts a pre-vote.
 */
static void time_out(struct bzs_member *member) {
    (void)bzs_raft_step(member, &(struct raft_event){.type = RAFT_TIMEOUT}, NULL);
}

/** Sends a heartbeat to all followers at the same time, and does the leader's other periodic work. */
static void send_heartbeats(struct bzs_member *member) {
    raft_set_heartbeat_timeout(&member->raft, 0);
    time_out(member);
    raft_set_heartbeat_timeout(&member->raft, (unsigned)bzs_member_heartbeat_ms(member));
    if (!bzs_member_is_elected(member))
        return;
    const bool begins_round = ++member->heartbeats % BZS_ELECTION_HEARTBEATS == 1;
    bzs_ping_followers(member, begins_round);
    bzs_propose_choose_interval(member);
    if (begins_round) {
        member->catch_up_index = member->commit_index;
        bzs_raft_send_peer_status(member);
    }
}

/**
 * Runs once per heartbeat interval. A leader whose leadership transfer has timed out moves to the next term
 * instead of resuming (as it would in the thesis, section 3.10), because it has given up its lease.
 */
static void on_heartbeat(struct bzs_member *member) {
    if (member->now_ms >= member->old_promise_end_ms)
        bzs_raft_log_set_promise_ms(member->log, member->setup.election_ms);
    if (bzs_raft_log_hard_state(member->log).group_id == 0)
        bzs_membership_join_or_bootstrap(member);
    else if (member->transfer_ms != 0 &&
             !bzs_member_is_within(member, member->transfer_ms, BZS_ELECTION_HEARTBEATS))
        bzs_raft_enter_term(member, raft_current_term(&member->raft) + 1);
    else if (bzs_member_is_elected(member))
        send_heartbeats(member);
    else
        bzs_read_replica_probe(member);
}

/**
 * Returns the time at which the election timeout expires (thesis, section 3.4). A member that is loading its
 * data leaves the election to the others.
 */
static int64_t election_due_ms(struct bzs_member *member) {
    if (!bzs_member_is_healthy(member) || bzs_member_is_elected(member) || member->fsm.is_loading ||
        bzs_member_is_installing(member) || !bzs_raft_log_is_hard_state_synced(member->log))
        return INT64_MAX;
    /*
     * An election takes one sync on the candidate and one on a voter. The timeout is extended by that time,
     * so that elections can finish on slow disks.
     */
    int64_t syncs_ms = member->leader.id == 0 ? 2 * member->hard_state_sync_ms : 0;
    int64_t longest_ms = 3 * (int64_t)member->setup.election_ms;
    int64_t due_ms = (int64_t)raft_timeout(&member->raft) + (syncs_ms < longest_ms ? syncs_ms : longest_ms);
    /*
     * A candidate votes for itself, so it must also wait until a promise not to vote from before the restart
     * has ended.
     */
    return due_ms > member->old_promise_end_ms ? due_ms : member->old_promise_end_ms;
}

bool bzs_member_may_propose(const struct bzs_member *member) {
    return bzs_propose_is_possible(member);
}

static bool delays_proposal(const struct bzs_member *member) {
    const struct bzs_member_host *host = member->setup.host;
    return host->delays_proposal != NULL && !member->fsm.has_proposal && bzs_member_may_propose(member) &&
           host->delays_proposal(member->setup.user);
}

/**
 * Does the work of a member that has won the election. The member first appends a no-op entry, the barrier,
 * and accepts writes only when the whole log is applied. By then its data has everything that any earlier
 * leader acknowledged (thesis, sections 3.6.2 and 6.4).
 */
static void lead(struct bzs_member *member) {
    uint64_t last = bzs_raft_log_last_index(member->log);
    bzs_upgrade_choose_format(member);
    if (member->barrier == 0) {
        member->barrier = last + 1;
        bzs_raft_submit(member, (struct bzs_raft_entry){.kind = BZS_ENTRY_BARRIER}, "");
    } else if (!bzs_member_leads(member) && !member->fsm.is_loading && member->fsm.applied == last &&
               bzs_membership_is_bootstrapped(member)) {
        bzs_fsm_lead(member);
    }
    bool is_early = delays_proposal(member);
    /*
     * The status is updated before proposing, so that the workers can send the replies of committed writes
     * while this thread sends the next entry.
     */
    bzs_status_update(member);
    bzs_membership_promote(member);
    if (!is_early)
        bzs_propose(member);
}

/**
 * Runs the timers and advances the snapshot, the database and the proposals. The snapshot comes first,
 * because it cannot be replaced while ::BZS_WORK_DATA runs, and advancing the database may start that work
 * again. Compaction and the snapshot advance on a full disk too, because they free space. Returns the time at
 * which the next call is due.
 */
static int64_t do_due_work(struct bzs_member *member, bool is_heartbeat) {
    /*
     * The log is not compacted while ::BZS_WORK_READ runs, because that work may be reading the oldest
     * segment.
     */
    if (is_heartbeat && !member->has_failed && !bzs_member_is_working(member, BZS_WORK_READ))
        bzs_raft_log_compact(member->log, bzs_libraft_first_index(&member->raft));
    if (is_heartbeat && bzs_member_is_healthy(member))
        on_heartbeat(member);
    if (member->now_ms >= election_due_ms(member))
        time_out(member);
    if (!member->has_failed && member->conversion == NULL && !bzs_snapshot_fetch_advance(member))
        bzs_pending_snapshot_advance(member);
    if (!bzs_member_is_healthy(member))
        bzs_fsm_step_down(member);
    int64_t due_ms = member->has_failed ? INT64_MAX : bzs_fsm_advance(member);
    if (bzs_member_is_healthy(member) && bzs_member_is_elected(member) && member->transfer_ms == 0)
        lead(member);
    return due_ms;
}

static void advance_requests(struct bzs_member *member, bool is_heartbeat) {
    if (member->request.op == BZS_ADMIN_NONE && member->next_request.op != BZS_ADMIN_NONE) {
        member->request = member->next_request;
        member->request.since_ms = member->now_ms;
        member->next_request.op = BZS_ADMIN_NONE;
    }
    bzs_admin_request_advance(member, is_heartbeat);
}

static int64_t earlier(int64_t one_ms, int64_t other_ms) {
    return one_ms < other_ms ? one_ms : other_ms;
}

int bzs_member_tick(struct bzs_member *member) {
    bzs_member_read_clock(member);
    bool is_heartbeat = member->now_ms >= member->next_heartbeat_ms;
    if (is_heartbeat)
        member->next_heartbeat_ms = member->now_ms + bzs_member_heartbeat_ms(member);
    bzs_fsm_collect(member);
    bzs_persist_collect(member);
    bzs_replicate_collect(member);
    int64_t due_ms = do_due_work(member, is_heartbeat);
    if (bzs_replicate_advance(member))
        due_ms = member->now_ms;
    bzs_slow_disk_advance(member);
    /* A leader syncs its own log after it has sent the entries (thesis, section 10.2.1). */
    due_ms = earlier(due_ms, bzs_persist_begin(member, is_heartbeat));
    if (!bzs_member_is_healthy(member))
        bzs_fsm_step_down(member);
    bzs_status_update(member);
    bzs_applied_advance(member);
    advance_requests(member, is_heartbeat);
    if (member->has_failed)
        return -1;
    due_ms = earlier(due_ms, earlier(election_due_ms(member), member->next_heartbeat_ms));
    due_ms = earlier(due_ms, bzs_propose_due_ms(member));
    if (due_ms <= member->now_ms)
        return 0;
    return member->setup.raft_status->role == BZS_ROLE_TRANSFERRING ? 1 : (int)(due_ms - member->now_ms);
}

void bzs_member_save(struct bzs_member *member) {
    member->wants_snapshot = true;
    bzs_raft_status_accept_save(member->setup.raft_status);
}

void bzs_member_admin_request(struct bzs_member *member, enum bzs_admin_op op, const char *address) {
    assert(op != BZS_ADMIN_NONE);
    assert(member->request.op == BZS_ADMIN_NONE || member->request.is_own);
    member->next_request = (struct bzs_admin_request){.op = op};
    snprintf(member->next_request.address, sizeof(member->next_request.address), "%s", address);
}

void bzs_member_work(struct bzs_member *member, enum bzs_work kind) {
    assert(member->work_states[kind] == BZS_WORK_RUNNING);
    if (kind == BZS_WORK_LOG)
        bzs_raft_log_write_flush(member->log);
    else if (kind == BZS_WORK_DATA)
        bzs_fsm_work(member);
    else if (kind == BZS_WORK_SNAPSHOT && member->conversion != NULL)
        bzs_conversion_work(member);
    else if (kind == BZS_WORK_SNAPSHOT)
        bzs_snapshot_work(member);
    else
        bzs_replicate_work(member);
    member->work_states[kind] = BZS_WORK_DONE;
}

void bzs_member_cancel_conversion(struct bzs_member *member) {
    bzs_conversion_cancel(member);
}
