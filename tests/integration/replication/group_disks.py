#!/usr/bin/python3
"""A group keeps its leader while syncs hang on followers, and replaces a leader whose own sync hangs.

    group_disks.py --server build/dev/bin/blitzdb-server --gate build/dev/lib/libsync_gate.so [--cli PROGRAM] [CASE ...]
"""

import argparse
import contextlib
import os
import pathlib
import select
import subprocess
import sys

sys.dont_write_bytecode = True
from gated_member import gated_member  # noqa: E402
from group_process import Group, until  # noqa: E402
from server_process import TIMEOUT_S  # noqa: E402
from wire import encode, expect  # noqa: E402

ELECTION_MS = 1000
LAST_VALUE = b"the last value"


def gated_group(options):
    return Group(options.server, election_ms=ELECTION_MS, member=gated_member(options.gate))


def await_sync(member):
    expect(select.select([member.pipes["begun"]], [], [], TIMEOUT_S)[0], "a sync begins")


def await_heartbeats(follower, span_ms):
    """Returns when the follower has been up to date at two moments that are `span_ms` apart, by its own clock."""

    def current_ms():
        seconds, microseconds = follower.ask("TIME")
        return int(seconds) * 1000 + int(microseconds) // 1000 - int(follower.info()["group_lag_ms"])

    begin_ms = current_ms()
    until(lambda: current_ms() - begin_ms > span_ms, "%s keeps exchanging heartbeats" % follower)


def followers_answer_heartbeats_during_a_sync(options):
    with gated_group(options) as group, contextlib.closing(group.leader().client()) as writer:
        leader, followers = group.leader(), group.followers()
        expect(writer.ask("SET", "key", "old") == b"OK", "the group takes writes")
        term = leader.info()["group_term"]
        with followers[1].syncs_held():
            with followers[0].syncs_held():
                writer.connection.sendall(encode("SET", "key", "new"))
                for follower in followers:
                    await_sync(follower)
                await_heartbeats(followers[0], 3 * ELECTION_MS)
                expect(not select.select([writer.connection], [], [], 0)[0], "a write on one disk is not acknowledged")
            expect(writer.read() == b"OK", "the write is acknowledged when a second disk has it")
        expect(leader.info()["group_term"] == term, "there was no election")
        group.digest()


def a_leader_whose_sync_hangs_hands_over(options):
    with gated_group(options) as group:
        hung = group.leader()
        hung.ask("SET", "count", 0)
        with hung.syncs_held():
            for count in range(1, 21):
                expect(hung.ask("INCR", "count") == count, "the followers commit without the leader's disk")
            await_sync(hung)
            successor = group.leader(but=hung)
            expect(successor.ask("INCR", "count") == 21, "the next leader has every write")
            expect(hung.info()["group_disk_slow"] == "1", "INFO reports the disk")
            expect("much slower" in hung.said(), "the log reports the disk")
            if options.cli:
                words = [options.cli, "-h", successor.host, "-p", str(successor.port), "cluster", "status"]
                status = subprocess.run(words, capture_output=True, text=True, timeout=TIMEOUT_S).stdout
                expect("the disk of %s is slow" % hung in status, "cluster status reports the disk: " + status)
        until(lambda: successor.ask("INCR", "count") and hung.info()["group_disk_slow"] == "0", "the disk is fast again")
        group.digest()


def stop_with_an_unsynced_write(group, follower, verdicts):
    """Stops a follower that has served a write whose sync has not begun. Returns its exit status."""
    leader = group.leader()
    with follower.syncs_held(), contextlib.closing(follower.client()) as reader:
        leader.ask("SET", "key", "old")
        await_sync(follower)
        leader.ask("SET", "key", LAST_VALUE)
        reader.ask("READONLY")
        until(lambda: reader.ask("GET", "key") == LAST_VALUE, "the follower serves the write")
        follower.process.terminate()
        until(lambda: int(leader.peers()[follower.address]["silent_ms"]) > ELECTION_MS, "its heartbeats end")
        os.write(follower.pipes["verdicts"], verdicts)
        return follower.wait()


def an_orderly_stop_syncs_the_log(options):
    with gated_group(options) as group:
        follower = group.followers()[0]
        expect(stop_with_an_unsynced_write(group, follower, b"y" * 16) == 0, "the follower stops in order")
        files = [path for path in pathlib.Path(follower.data).rglob("*") if path.is_file()]
        expect(any(LAST_VALUE in path.read_bytes() for path in files), "its files have the write")


def a_sync_that_fails_during_a_stop_is_reported(options):
    with gated_group(options) as group:
        follower = group.followers()[0]
        expect(stop_with_an_unsynced_write(group, follower, b"ye") > 0, "the exit status reports the failure")
        expect("writing the Raft log" in follower.said(), "the log names the failure")


def large_messages_keep_their_order(options):
    """A job delivers the large messages, and the Raft thread the small ones."""
    with gated_group(options) as group, contextlib.closing(group.followers()[0].client()) as subscriber:
        subscriber.ask("SUBSCRIBE", "channel")
        messages = [b"%d" % index * (1 << 20 if index % 3 == 0 else 1) for index in range(12)]
        with contextlib.closing(group.leader().client()) as publisher:
            publisher.connection.sendall(b"".join(encode("PUBLISH", "channel", message) for message in messages))
            for message in messages:
                publisher.read()
        for index, message in enumerate(messages):
            expect(subscriber.read()[2] == message, "message %d arrives in its place" % index)


CASES = [followers_answer_heartbeats_during_a_sync, a_leader_whose_sync_hangs_hands_over, an_orderly_stop_syncs_the_log,
         a_sync_that_fails_during_a_stop_is_reported, large_messages_keep_their_order]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True)
    parser.add_argument("--cli")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for case in CASES:
        if not options.cases or case.__name__ in options.cases:
            case(options)
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
