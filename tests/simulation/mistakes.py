#!/usr/bin/python3
"""Proves that the simulation notices bugs. It inserts each bug into a copy of a source, and runs until a failure.

mistakes.py BUILD_DIR [--all] [name...]

Mistakes that take hundreds of runs or more to show are tried with --all, or by name.
"""

import argparse
import re
import subprocess
import sys
import tempfile
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[2] / "server"
RUNS_MAX = 50000

# name: (file in server/, text, replacement). White space in the text matches any white space.
MISTAKES = {
    "acknowledge_before_majority": (
        "raft/consensus/status_update.c", "bzs_member_entry(member, member->fsm.applied)",
        "bzs_member_entry(member, bzs_libraft_last_stored(&member->raft))"),
    "read_without_lease": ("raft/consensus/status_update.c", "INT64_MAX : lease_end_ms(member)", "INT64_MAX : INT64_MAX"),
    "read_uncommitted_key": ("../lib/log/key_positions.c", "return of_key > of_all_keys ? of_key", "return false ? of_key"),
    "read_uncommitted_deletion": (
        "../lib/log/key_positions.c", "note_key(positions, record.key, position);",
        "{ if (record.type != BZD_RECORD_DEL) note_key(positions, record.key, position); }"),
    "lease_outlasts_promise": ("raft/consensus/raft_send.c", "* PROMISE_PERCENT / 100", "* 4"),
    "vote_despite_promise": (
        "raft/consensus/raft_receive.c", "is_vote_request && has_promised_not_to_vote(member, message)", "false"),
    "forget_promise_at_restart": ("raft/consensus/member.c", "member->now_ms + promise_ms;", "0;"),
    "lead_before_barrier": ("raft/consensus/member.c", "member->fsm.applied == last", "true"),
    "follower_lags_without_bound": ("raft/consensus/status_update.c", "+ member->setup.lag_max_ms", "+ INT32_MAX"),
    "keep_unproposed_changes": ("raft/consensus/fsm.c", "blitzdb_log_position(member->setup.db) != member->fsm.proposed", "false"),
    "keep_replaced_changes": ("raft/consensus/fsm.c", "is_own && entry.term != fsm->own_term", "false"),
    "follower_shows_own_changes": ("raft/consensus/fsm.c", "fsm->applied >= fsm->own_last", "true"),
    "role_epoch_goes_on": ("raft/consensus/fsm.c", "raft_status->role_epoch++;", ""),
    "commit_of_another_epoch": (
        "raft/consensus/raft_status.c", "role_epoch == raft_status->leader_epoch ? raft_status->committed : 0",
        "raft_status->committed"),
    "forget_sync_of_log": ("raft/storage/raft_log_flush.c", "bzs_file_sync(log->env, flush->newest)", "0"),
    "forget_sync_of_directory": ("raft/storage/raft_log_flush.c", "bzs_file_sync_dir(env, log->dir)", "0"),
    "forget_sync_of_hard_state": ("raft/storage/hard_state.c", "bzs_file_sync(env, state_file->file)", "0"),
    "forget_sync_of_snapshot": (
        "raft/storage/raft_snapshot.c", "failure : bzs_file_sync(pending->env, pending->file)", "failure : 0"),
    "forget_sync_at_start": ("raft/storage/raft_log_open.c", "bzs_file_sync(env, log->flush.newest)", "0"),
    "ignore_failed_sync": ("raft/storage/files.c", "return failure == ENOSPC ? EIO : failure;", "return 0;"),
    "promote_read_replica": (
        "raft/consensus/membership.c", "bzs_is_read_replica(&server) || !has_caught_up(member, server.id)",
        "!(bzs_is_read_replica(&server) || has_caught_up(member, server.id))"),
    "read_replica_reports_ready": ("raft/consensus/raft_send.c", "&& !member->setup.is_replica", ""),
    "wait_counts_unapplied_writes": (
        "raft/consensus/applied.c", "follower->applied < position_on_disk ?", "false ?"),
    "report_committed_as_applied": ("raft/consensus/applied.c", "member->fsm.applied", "member->commit_index"),
    "converting_founder_joins_as_empty": (
        "raft/consensus/conversion.c", "member->conversion = conversion; return true;",
        "setup->env->unlock(setup->env->user, conversion->lock); setup->env->free(setup->env->user, conversion); return true;"),
    "leave_conversion_unfinished": ("raft/consensus/conversion.c", "!is_committed || resume(member)", "true"),
    "publish_conversion_before_term": (
        "raft/consensus/conversion.c", "int failure = bzs_raft_log_flush(member->log);", "int failure = 0;"),
    "forget_vote": ("raft/consensus/raft_step.c", "raft_voted_for(&member->raft)", "0"),
    "vote_for_shorter_log": (
        "raft/consensus/raft_receive.c", "message->index, message->index_term, true,", "INT32_MAX, message->term, true,"),
    "snapshot_lacks_late_changes": (
        "raft/consensus/pending_snapshot.c", ".position < pending->end) {", ".position < pending->begin) {"),
    "grant_before_commit": ("acl/user_log.c", "progress.committed >= update->position", "true"),
    "users_of_member_without_role": ("acl/user_log.c", "role != BZS_ROLE_NONE", "true"),
    "acknowledge_before_sync": ("raft/consensus/persist.c", "bzs_raft_log_synced_index(", "bzs_raft_log_last_index("),
    "vote_before_sync": ("raft/consensus/raft_send.c", "is_vote(&message) &&", "false &&"),
    "lone_voter_sends_before_sync": ("raft/consensus/replicate.c", "may_be_alone ? synced", "false ? synced"),
    "send_configuration_before_sync": ("raft/consensus/replicate.c", "member->own_configuration_index > synced", "false"),
    "flush_counts_later_entries": (
        "raft/storage/raft_log_flush.c", "log->flushed = flush->end;", "log->flushed = log->sealed = log->end;"),
    "flush_counts_later_vote": (
        "raft/storage/raft_log_flush.c", "= flush->state_file.hard_state;", "= log->state_file.hard_state;"),
    "record_claims_unsynced_bytes": ("raft/storage/raft_log.c", "{entry, index, log->sealed}", "{entry, index, log->end}"),
    "lead_after_step_down": ("raft/consensus/fsm.c", "if (member->has_stepped_down)", "if (false)"),
    "apply_on_the_raft_thread": (
        "raft/consensus/fsm.c", "bzs_member_begin_work(member, BZS_WORK_DATA);",
        "{ void bzs_fsm_work(struct bzs_member *); bzs_fsm_work(member); member->work_states[BZS_WORK_DATA] = 2; }"),
    "keep_loading_old_snapshot": ("raft/consensus/pending_snapshot.c", "if (member->fsm.applied < index)", "if (false)"),
    "install_during_flush": ("raft/consensus/snapshot_fetch.c", "bzs_member_is_working(member, BZS_WORK_LOG)", "false"),
    "accept_entries_while_installing": (
        "raft/consensus/raft_receive.c", "entry.kind != 0 && !bzs_member_is_installing(member)", "entry.kind != 0"),
}
RARE = {
    "read_uncommitted_deletion", "vote_despite_promise", "follower_shows_own_changes", "commit_of_another_epoch",
    "lone_voter_sends_before_sync", "send_configuration_before_sync", "lead_after_step_down", "keep_loading_old_snapshot",
    "install_during_flush", "accept_entries_while_installing",
}


def build(name, command, folder):
    """The object file comes before the libraries, so the linker leaves the correct version out."""
    file, right, wrong = MISTAKES[name]
    pattern = r"\s+".join(map(re.escape, right.split()))
    text, count = re.subn(pattern, wrong, (SOURCES / file).read_text(encoding="utf-8"))
    if count != 1:
        sys.exit(f"{name}: {file} has '{right}' {count} times")
    (folder / "wrong.c").write_text(text, encoding="utf-8")
    subprocess.run([command[0], "-w", "-s", "-o", folder / "simulate", folder / "wrong.c", *command[1:]], check=True)
    return folder / "simulate"


def is_caught(name, program, right_program):
    """A bug is caught if a run fails with it and passes without it."""
    result = subprocess.run([program, "--seed", "1", "--runs", str(RUNS_MAX)], capture_output=True, text=True)
    failure = re.search(r"failed: (--seed (\d+) .*)", result.stdout)
    print(f"{name}: {failure[1] if failure else 'NOT CAUGHT'}", flush=True)
    return bool(failure and subprocess.run([right_program, "--seed", failure[2]], capture_output=True).returncode == 0)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=Path)
    parser.add_argument("--all", action="store_true")
    parser.add_argument("names", nargs="*")
    options = parser.parse_args()
    program, *command = (options.build / "tests/simulation/recipe.txt").read_text(encoding="utf-8").split(";")
    names = options.names or [name for name in MISTAKES if options.all or name not in RARE]
    with tempfile.TemporaryDirectory(prefix="blitzdb-mistakes-") as folder:
        caught = sum(is_caught(name, build(name, command, Path(folder)), program) for name in names)
    print(f"mistakes caught {caught}/{len(names)}")
    return int(caught != len(names))


if __name__ == "__main__":
    sys.exit(main())
