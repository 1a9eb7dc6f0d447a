#!/usr/bin/python3
"""Tests members of a Raft group whose disks are full, and a single server that is stopped on a full disk.

    full_disks.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli [CASE ...]

Each disk is a small tmpfs in a private mount namespace.
"""

import argparse
import contextlib
import os
import subprocess
import sys

from faults_disk import SmallDisk, mount_in_namespace
from group_process import Group, Member, ask_all, until
from server_process import TIMEOUT_S, ServerProcess
from wire import Client, encode, expect, receive_rest

MIB = 1 << 20
LARGE = b"x" * MIB  # This value does not fit into the space that the Raft log has preallocated.


class DiskMember(Member):
    """A member with a disk of its own."""

    mebibytes = 32

    def __init__(self, program, *arguments):
        super().__init__(program, *arguments)
        self.disk = SmallDisk(self.mebibytes)
        self.data = self.disk.data

    def discard(self):
        super().discard()
        self.disk.remove()


class TinyDiskMember(DiskMember):
    mebibytes = 3


def fill(disk):
    with open(disk.ballast, "ab", buffering=0) as ballast, contextlib.suppress(OSError):
        while True:
            ballast.write(LARGE)


def load(member, mebibytes):
    with contextlib.closing(member.client()) as client:
        ask_all(client, [("SET", index, os.urandom(MIB)) for index in range(mebibytes)])


def cluster(options, member, *words):
    """Runs `blitzdb-cli cluster`, and returns its exit status and all its output."""
    command = [options.cli, "-h", member.host, "-p", str(member.port), "cluster", *words]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S)
    return done.returncode, done.stdout


def a_paused_follower_is_reported(options):
    with Group(options.server, member=DiskMember) as group:
        leader, follower = group.leader(), group.followers()[0]
        fill(follower.disk)
        expect(leader.ask("SET", "k", LARGE) == b"OK", "the other members commit")
        until(lambda: "is paused" in follower.said(), "the follower finds its disk full")
        until(lambda: follower.info()["group_disk_full"] == "1", "INFO reports the disk")
        status, said = cluster(options, leader, "status")
        expect(status == 1 and "disk-full" in said, said)
        refusal = follower.ask("SAVE")
        expect("no space left" in refusal, "SAVE says: %r" % refusal)
        follower.disk.make_room()
        group.digest()
        until(lambda: cluster(options, leader, "status")[0] == 0, "the group is ready again")


def the_last_member_names_its_full_disk(options):
    with Group(options.server, size=1, election_ms=300, member=DiskMember) as group:
        member = group.leader()
        fill(member.disk)
        member.attempt(lambda: member.ask("SET", "k", LARGE))
        until(lambda: "disk of this member is full" in str(member.attempt(lambda: member.ask("GET", "k"))), "GET says why")
        member.disk.make_room()
        until(lambda: member.attempt(lambda: member.ask("SET", "k", 1)) == b"OK", "the member takes writes again")
        fill(member.disk)
        member.attempt(lambda: member.ask("SET", "k", LARGE))
        until(lambda: member.info()["group_disk_full"] == "1", "the disk is full again")
        member.end()
        expect("only the entries that this member has acknowledged" in member.said(), "the stop says what is saved")
        expect("everything is saved" not in member.said(), "the last message agrees")


def an_unfinished_snapshot_makes_room_for_the_log(options):
    """The leader cannot finish a snapshot that contains an uncommitted write. Normally it logs the second write only
    after the first is committed, and that write finds the disk full. If the round trip is long, as on a busy machine,
    it logs each write at once, and the third write finds the disk full.
    """
    with Group(options.server, size=2, election_ms=10000, member=DiskMember) as group, contextlib.ExitStack() as stack:
        leader, [follower] = group.leader(), group.followers()
        draft = os.path.join(leader.data, "group", "image.draft")
        first, second, third = (stack.enter_context(contextlib.closing(leader.client())) for _ in range(3))
        load(leader, 6)
        follower.pause()
        first.connection.sendall(encode("SET", "first", 1))
        until(lambda: leader.peers()[follower.address]["lag_bytes"] != "0", "the first write is in the log")
        written = leader.said().count("snapshot: written")
        second.connection.sendall(encode("SET", "second", LARGE) + encode("BGSAVE"))
        # If the disk were filled earlier, the snapshot would fail by itself, before the log needs its space.
        until(lambda: leader.said().count("snapshot: written") > written, "the snapshot's data is written")
        expect(os.path.getsize(draft) > 7 * MIB, "the unfinished snapshot is on disk")
        fill(leader.disk)
        third.connection.sendall(encode("SET", "third", LARGE))
        until(lambda: leader.info("keyspace")["db0"].startswith("keys=9,"), "the leader has the six keys and all three writes")
        follower.resume()
        until(lambda: "has free space again" in leader.said(), "the member discards the snapshot and continues")


def adding_a_member_with_a_small_disk_fails(options):
    with Group(options.server, "--group-journal-size", "1mb", size=1, election_ms=500) as group:
        leader = group.leader()
        load(leader, 8)
        newcomer = TinyDiskMember(options.server, "--group-election-timeout", 500)
        group.members.append(newcomer)
        newcomer.start()
        status, said = cluster(options, leader, "add", newcomer.address)
        expect(status == 1 and "free disk space" in said, said)


def a_forced_stop_reports_the_lost_data(options):
    disk = SmallDisk(2)
    server = ServerProcess(options.server, "--dir", disk.data, "--appendonly", "no", "--save", "3600 1")
    try:
        client = Client(server)
        fill(disk)
        expect(client.ask("SET", "k", 1) == b"OK", "a write needs no disk")
        expect("Errors trying" in client.ask("SHUTDOWN"), "a plain SHUTDOWN is refused")
        client.connection.sendall(encode("SHUTDOWN", "FORCE"))
        expect(receive_rest(client.connection) == b"" and server.wait() == 3, "the exit status reports the snapshot")
    finally:
        server.stop()
        disk.remove()


CASES = [a_paused_follower_is_reported, the_last_member_names_its_full_disk, an_unfinished_snapshot_makes_room_for_the_log,
         adding_a_member_with_a_small_disk_fails, a_forced_stop_reports_the_lost_data]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    status = mount_in_namespace()
    if status is not None:
        sys.exit(status)
    for case in CASES:
        if not options.cases or case.__name__ in options.cases:
            case(options)
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
