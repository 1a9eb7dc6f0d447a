#!/usr/bin/python3
"""Point-in-time recovery with blitzdb-cli history and recover: point_in_time.py --server PROGRAM CASE..."""

import argparse
import contextlib
import re
import shlex
import subprocess
import threading
import time
from pathlib import Path

from group_process import Group, Member, ask_all, until
from server_process import TIMEOUT_S
from wire import Failure, expect

KEEP = ("--history-seconds", 3600)
SMALL_LOG = ("--group-journal-size", "16kb")
WRITERS = 3


class Single(Member):
    """A single server, with the helpers of a member."""

    def command(self):
        return [str(word) for word in (self.program, "--port", 0, "--bind", self.host, "--unixsocket", self.socket,
                                       "--dir", self.data, *self.arguments)]

    def state(self):
        return self.attempt(lambda: self.info("persistence")["loading"] == "0")


@contextlib.contextmanager
def single(program, *arguments, data=None):
    server = Single(program, *arguments)
    server.data = data or server.data
    try:
        server.start()
        yield server
        server.end()
    finally:
        server.discard()


def cli(server, *words, status=0):
    """Returns all that blitzdb-cli prints. If `status` is None, a failure returns an empty text."""
    command = [str(word) for word in (Path(server.program).with_name("blitzdb-cli"), *words)]
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S)
    expect(status in (None, done.returncode), "%s: %d, %s" % (command, done.returncode, done.stdout))
    return "" if status is None and done.returncode != 0 else done.stdout


def listing(server, event, *options):
    """Waits until the history shows an event with its time, and returns the listing."""
    def probe():
        text = cli(server, "history", "--dir", server.data, *options, status=None)
        return re.search(r"(?m)^\d.*Z +\d+  " + re.escape(event), text) and text
    return until(probe, "the history of %s shows %s" % (server, event))


def undo(server, text):
    """Runs the command with which a listing ends, and returns the new directory."""
    words = shlex.split(text.splitlines()[-1])
    cli(server, *words[1:])
    return words[-1]


def save(server):
    """Writes a snapshot that covers all earlier writes."""
    def is_saved():
        info = server.info("persistence")
        return info["rdb_bgsave_in_progress"] == "0" and int(info["rdb_saves"]) > before
    before = int(server.info("persistence")["rdb_saves"])
    until(lambda: not isinstance(server.ask("BGSAVE"), Failure), "BGSAVE starts")
    until(is_saved, "the snapshot is written")


class Writers(contextlib.AbstractContextManager):
    """Each writer counts up a key and appends to a list in one transaction, and notes the counts that it gets."""

    def __init__(self, server):
        self.counts = [[] for _ in range(WRITERS)]
        self.is_over = False
        self.threads = [threading.Thread(target=self.write, args=(server.client(), i)) for i in range(WRITERS)]
        for thread in self.threads:
            thread.start()

    def write(self, client, number):
        while not self.is_over:
            replies = ask_all(client, [("MULTI",), ("INCR", "{w}n%d" % number), ("RPUSH", "{w}l%d" % number, "x"),
                                       ("EXEC",)])
            self.counts[number].append(replies[-1][0])
        client.close()

    def advance(self):
        goals = [len(counts) + 30 for counts in self.counts]
        until(lambda: all(len(counts) >= goal for counts, goal in zip(self.counts, goals)), "the writers advance")

    def __exit__(self, *_):
        self.is_over = True
        for thread in self.threads:
            thread.join()


def flush_under_writers(leader, keepers):
    """Returns the last count of each writer before a FLUSHALL, which has snapshots before and after it."""
    ask_all(leader.client(), [("FT.CREATE", "index", "SCHEMA", "a", "TAG"), ("FT.ALIASADD", "alias", "index")])
    with Writers(leader) as writers:
        for step in range(4):
            writers.advance()
            if step == 2:
                leader.ask("FLUSHALL")
                writers.advance()
            for server in keepers:
                save(server)
    return [counts[counts.index(1, 1) - 1] for counts in writers.counts]


def expect_counts(server, counts):
    expect(server.ask("FT.SEARCH", "alias", "*") == [0], "the index and its alias are back")
    for number, count in enumerate(counts):
        found = int(server.ask("GET", "{w}n%d" % number)), server.ask("LLEN", "{w}l%d" % number)
        expect(found == (count, count), "writer %d has %r instead of %d" % (number, found, count))


def check_by_time(leader, server):
    """A time brings back the writes that were marked by then, and no later one."""
    ask_all(leader.client(), [("SET", "state", "good"), ("SET", "sign", 1), ("DEL", "sign")])
    listing(server, 'deletion of 1 key, "sign"', "--deletions", 1)
    moment_ms = time.time_ns() // 1000000
    until(lambda: time.time_ns() // 1000000 > moment_ms, "the clock advances")
    leader.ask("SET", "state", "bad")
    save(server)
    output = server.folder + "/by time"
    cli(server, "recover", "--dir", server.data, "--time", moment_ms, "-o", output)
    with single(server.program, data=output) as restored:
        expect(restored.ask("GET", "state") == b"good", "the earlier value is back")
    for when in ("2 days ago", "2999-01-01"):
        said = cli(server, "recover", "--dir", server.data, "--time", when, "-o", output + "2", status=1)
        expect("outside the history" in said and "reaches from 2" in said, said)
    expect(not list(Path(server.folder).glob("by time2*")), "a failure leaves no directory")


def check_pruning(server, old_files):
    """An idle server removes what has aged, and its current files can still be restored."""
    def kept():
        return int(server.info("persistence")["blitzdb_history_bytes"])
    until(kept, "INFO counts the history")
    expect(0 < int(server.info("persistence")["blitzdb_history_since"]) <= time.time() + 1, "INFO has its time")
    server.ask("CONFIG", "SET", "history-seconds", 1)
    until(lambda: kept() == 0 and old_files(), "the old files are removed")
    expect("outside the history" in cli(server, "recover", "--dir", server.data, "--position", 40, "-o",
                                        server.folder + "/early", status=1), "the early position is gone")
    cli(server, "recover", "--dir", server.data, "--time", "now", "-o", server.folder + "/now")


def case_server(program):
    with single(program, *KEEP) as server:
        counts = flush_under_writers(server, [server])
        server.kill()
        cli(server, "--dir", server.data, "--write", "save")  # A tool leaves the history in place.
        before = {path: path.read_bytes() for path in Path(server.data).iterdir()}
        output = undo(server, cli(server, "history", "--dir", server.data))
        expect(before == {path: path.read_bytes() for path in Path(server.data).iterdir()}, "the source is unchanged")
        expect("is not empty" in cli(server, "recover", "--dir", server.data, "--position", 0, "-o", output, status=1),
               "a directory with data is refused")
        expect("point-in-time" in cli(server, "check", server.data), "the check knows the history")
        with single(program, data=output) as restored:
            expect_counts(restored, counts)
        server.start()
        check_by_time(server, server)
        check_pruning(server, lambda: len(list(Path(server.data).glob("snapshot-*"))) == 1)
    with single(program, *KEEP) as server:
        server.ask("SET", "key", 1)
        server.end()
        server.start()
        expect("history is discarded" not in server.said(), "a restart with the settings keeps the history")
        server.end()
        server.arguments.clear()
        server.start()
        expect("history is discarded" in server.said(), "a start without the settings says what it does")


def case_events(program):
    """Without any setting, the current log tells what happened. A key keeps its deadline."""
    with single(program) as server:
        keys = ["key%d" % i for i in range(1500)]
        ask_all(server.client(), [*(("SET", key, 1) for key in keys), ("RPUSH", "list", *keys),
                                  ("SET", "brief", 1, "PXAT", 4000000000000), ("LTRIM", "list", 0, 9), ("DEL", *keys),
                                  ("SWAPDB", 0, 3), ("SELECT", 3), ("FLUSHDB",)])
        text = listing(server, "FLUSHDB of database 3", "--around", "1m ago")
        for event in ('removal of 1490 elements from "list"', "deletion of 1500 keys", "SWAPDB 0 3"):
            expect(event in text, text)
        with single(program, data=undo(server, text)) as restored:
            found = restored.ask("DBSIZE"), restored.ask("LLEN", "list"), restored.ask("PEXPIRETIME", "brief")
            expect(found == (1502, 1500, 4000000000000), found)
        expect("keeps the effects of earlier events" in cli(server, "history", "--dir", server.data), "the last is chosen")
        expect("other times: 4" in cli(server, "history", "--dir", server.data, "--around", "1d ago"), "none is near")
        for words in (["history"], ["history", "--dir", server.data, "--around", "teatime"],
                      ["recover", "--dir", server.data, "-o", "unused"]):
            cli(server, *words, status=2)
        expect("no database" in cli(server, "history", "--dir", server.folder, status=1), "a wrong directory")
    with single(program, "--appendonly", "no") as server:
        expect("needs a WAL" in str(server.ask("CONFIG", "SET", "history-size", "1gb")), "CONFIG SET is refused")
        done = subprocess.run([*server.command(), "--history-size", "1gb"], capture_output=True, timeout=TIMEOUT_S)
        expect(done.returncode != 0 and b"need a WAL" in done.stderr + done.stdout, done)


def case_member(program):
    shared_users = ("--group-replicate-users-and-scripts", "yes")
    with Group(program, *KEEP, *SMALL_LOG, *shared_users, size=2) as group:
        leader, (follower,) = group.leader(), group.followers()
        until(lambda: leader.ask("ACL", "SETUSER", "old", "on", ">secret") == b"OK", "the group has a user")
        large = ["%040d" % i for i in range(20000)]
        ask_all(leader.client(), [("SADD", "{w}set", *large), ("SUNIONSTORE", "{w}union", "{w}set")])
        counts = flush_under_writers(leader, group.members)
        with single(program, data=undo(leader, listing(leader, "FLUSHALL"))) as restored:
            expect_counts(restored, counts)
        follower.restart()
        output = undo(follower, listing(follower, "FLUSHALL"))
        founders = Group(program, *shared_users, size=1, election_ms=100)
        founders.members[0].data = output
        with founders:
            expect_counts(founders.leader(), counts)
            expect(founders.leader().ask("SCARD", "{w}union") == len(large), "the large change is whole")
            until(lambda: founders.leader().ask("ACL", "SETUSER", "new") == b"OK", "the new group stores its users")
            expect(founders.leader().ask("ACL", "USERS") == [b"default", b"new"], "the old group's users are not restored")
        leader = group.settle()
        check_by_time(leader, follower)
        check_pruning(follower, lambda: not list(Path(follower.data).glob("group/image-*")))


def case_shard(program):
    """The hidden copies of a slot migration are not restored, on either side of it."""
    def rest():
        until(lambda: all(b"move_state:none" in member.ask("CLUSTER", "INFO") for member in pair), "the move is over")

    first, second = (Group(program, *KEEP, size=1, election_ms=300) for _ in range(2))
    with first, second:
        source, target = pair = first.leader(), second.leader()
        ask_all(source.client(), [("SET", "a", 1), *(("SET", "{b}%d" % i, "x" * 10000) for i in range(600)),
                                  ("CLUSTER", "MEET", target.host, target.port)])
        for memory in ("4mb", 0):  # The first migration fails halfway, and the second one succeeds.
            target.ask("CONFIG", "SET", "maxmemory", memory)
            ask_all(source.client(), [("CLUSTER", "MOVE", 0, 8191, target.address)])
            rest()
        for member, own_keys in ((target, []), (source, ["a"])):
            text = listing(member, "deletion of", "--deletions", 10)  # The member has deleted its copies.
            position = re.search(r"Z +(\d+)  deletion of", text)[1]
            output = member.folder + "/recovered"
            said = cli(member, "recover", "--dir", member.data, "--position", position, "-o", output)
            keys = cli(member, "--dir", output, "--raw", "keys", "*").split()
            expect(keys == own_keys, "%d keys are restored" % len(keys))
            expect("Keys left out: " in said, said)
        founders = Group(program, size=1, election_ms=100)
        founders.members[0].data = output
        with founders:
            expect(ask_all(founders.leader().client(), [("MGET", "a", "{b}1")]) == [[b"1", None]], "it has all slots")


def case_uncommitted(program):
    """A write that a leader logged without a quorum is never restored, even after a snapshot has replaced its log."""
    def holds_lost():
        return any(b"never committed" in path.read_bytes() for path in Path(old.data).glob("group/*.journal"))

    def restored_value(name, key):
        cli(old, "recover", "--dir", old.data, "--time", "now", "-o", old.folder + name)
        return cli(old, "--dir", old.folder + name, "--raw", "get", key).strip()

    with Group(program, *KEEP, *SMALL_LOG, election_ms=1000) as group:
        def lose_write():
            """The leader may step down before the write arrives, so the caller repeats this."""
            nonlocal old
            old = group.settle()
            until(lambda: old.info("persistence")["blitzdb_history_since"] != "0", "the leader has a time mark")
            others = [member for member in group.members if member is not old]
            with contextlib.closing(old.client()) as client:
                for member in others:
                    member.kill()
                client.connection.sendall(b"MULTI\r\nSET lost 'never committed'\r\nDEL lost\r\nSET lost 1\r\nEXEC\r\n")
                until(lambda: holds_lost() or old.state() != "leader", "the leader logs the write")
            old.kill()
            for member in others:
                member.start()
            if not holds_lost():
                old.start()
            return holds_lost()

        old = None
        until(lose_write, "a write is logged without a quorum")
        expect(restored_value("/before", "lost") == "", "the write is not restored")
        for _ in range(3):
            until(lambda: fill(group.leader()), "the new leader takes writes")
            for member in group.awake():
                save(member)
        old.start()
        group.digest()  # The flush must reach the old leader as an entry, and not inside a snapshot.
        until(lambda: flush(group.leader()), "the flush is done")
        text = listing(old, "FLUSHDB", "--deletions", 1, "--around", "1h ago", "--within", "2h")  # It picks the first.
        expect('"lost"' not in text, text)
        found = cli(old, "--dir", undo(old, text), "--raw", "mget", "lost", "filler").split()
        expect(found == ["x" * 20000], "only the committed write is restored")


def flush(member):
    return member.attempt(lambda: not isinstance(member.ask("FLUSHDB"), Failure))


def fill(member):
    return member.attempt(lambda: not any(isinstance(member.ask("SET", "filler", "x" * 20000), Failure)
                                          for _ in range(5)))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="+")
    options = parser.parse_args()
    for case in options.cases:
        print(case, flush=True)
        globals()["case_" + case](options.server)


if __name__ == "__main__":
    main()
