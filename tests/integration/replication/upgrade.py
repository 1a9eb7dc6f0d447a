#!/usr/bin/python3
"""Upgrades from the released version 0.1.1, which cannot read format 7: a single server, and a group under load.

    upgrade.py --server build/dev/bin/blitzdb-server --old build/released-0.1.1/bin/blitzdb-server [CASE ...]
"""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
from group_process import Group, until  # noqa: E402
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end  # noqa: E402
from wire import Client, Failure, expect  # noqa: E402

SIZE = 20000
ELECTION_MS = 1000


def contents(folder):
    return {path: path.read_bytes() for path in pathlib.Path(folder).rglob("*") if path.is_file()}


def expect_refusal(command, folder):
    before = contents(folder)
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S)
    expect(done.returncode > 0 and ("version" in done.stdout or "newer" in done.stdout), "0.1.1 said: " + done.stdout)
    expect(contents(folder) == before, "0.1.1 has changed the directory that it refused")


def a_directory_is_raised_when_it_has_to_be(options):
    with stopped_at_end(ServerProcess(options.old, "--dir", "DATA")) as server:

        def switch_to(program):
            expect(server.signal(15) == 0, "the server ends")
            server.program = program
            server.start()
            return Client(server)

        Client(server).ask("SETRANGE", "k", SIZE, "old")
        client = switch_to(options.server)
        client.ask("SET", "other", b"." * SIZE)
        client.ask("EXPIRE", "k", 100000)
        expect(switch_to(options.old).ask("STRLEN", "other") == SIZE, "0.1.1 reads whole values")
        switch_to(options.server).ask("APPEND", "k", "new")
        server.signal(15)
        expect_refusal([options.old, "--port", "0", "--bind", "127.0.0.1", "--dir", server.data], server.data)
        server.start()
        expect(Client(server).ask("GETRANGE", "k", SIZE, -1) == b"oldnew", "both writes are there")


def position(member):
    return int(member.info()["master_repl_offset"])


def logged_for_one_byte(leader):
    """Makes a partial write on a group that has no other load, and returns the size of its record."""
    before = position(leader)
    expect(leader.ask("SETRANGE", "probe", SIZE, "x") == SIZE + 1, "the leader takes a write")
    return until(lambda: position(leader) - before, "the position moves")


def logs_partially(leader):
    return logged_for_one_byte(leader) < SIZE


def is_raised(member):
    return pathlib.Path(member.data, "group", "ballot").read_bytes()[8] == 2


def restart_as(group, member, program):
    member.end()
    member.program = program
    member.start()
    group.settle()


class Load:
    """Makes every kind of write that has a record in format 7, on whichever member leads."""

    def __init__(self, group):
        self.group = group
        self.acknowledged = []  # the bits that must be set
        self.has_to_end = threading.Event()

    def commands(self, number):
        yield "SETBIT", "{k}bits", 8 * SIZE + number, 1
        yield "APPEND", "{k}text", "line %d " % number * 20
        yield "PFADD", "{k}counter", *range(50 * number, 50 * number + 50)
        yield "COPY", "{k}bits", "{k}copy", "REPLACE"
        yield "HSETNX", "{k}hash", "field", b"." * SIZE
        yield "HEXPIRE", "{k}hash", 100000 + number, "FIELDS", 1, "field"

    def run(self):
        number = 0
        while not self.has_to_end.wait(0.002):  # the pause only spares the processor
            number += 1
            member = self.group.members[number % len(self.group.members)]
            with contextlib.suppress(OSError, AssertionError), contextlib.closing(member.client()) as client:
                if not any(isinstance(client.ask(*command), Failure) for command in self.commands(number)):
                    self.acknowledged.append(8 * SIZE + number)

    def await_progress(self):
        wanted = len(self.acknowledged) + 10
        until(lambda: len(self.acknowledged) >= wanted, "the group takes writes")

    @contextlib.contextmanager
    def running(self):
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            future = pool.submit(self.run)
            try:
                yield self
            finally:
                self.has_to_end.set()
            future.result()


def a_rolling_upgrade_under_load(options):
    with Group(options.old, "--group-secret", "old and new members agree on a cipher", election_ms=ELECTION_MS) as group:
        first, second, last = group.members
        with Load(group).running() as load:
            load.await_progress()
            for member in (first, second):
                restart_as(group, member, options.server)
                until(lambda: group.settle().ask("CLUSTER", "HANDOVER", member.address) == b"OK", "a new one leads")
                load.await_progress()

            last.end()  # A member that is down counts as old, even for a leader that has never heard from it.
            until(lambda: group.settle().ask("CLUSTER", "HANDOVER", first.address) == b"OK", "another one leads")
            load.await_progress()
            restart_as(group, last, options.old)
            load.await_progress()
            expect(not any(map(is_raised, group.members)), "the group was raised though a member is old")

            restart_as(group, last, options.server)
            until(lambda: all(map(is_raised, group.members)), "the group is raised")
            load.await_progress()
        group.digest()
        leader = group.leader()
        expect(all(leader.ask("GETBIT", "{k}bits", bit) == 1 for bit in load.acknowledged), "a write is lost")
        until(lambda: logged_for_one_byte(leader) <= len("probe") + 1 + 48, "the group logs only the changed byte")


def a_downgrade_before_the_first_partial_write(options):
    with Group(options.server, election_ms=ELECTION_MS) as group:
        follower = group.followers()[0]
        restart_as(group, follower, options.old)
        group.leader().ask("SET", "{probe}sign", 1)
        group.digest()  # the leader has heard from the old member by the next write at the latest
        group.leader().ask("SET", "{probe}sign", 2)
        group.digest()
        expect(not logs_partially(group.leader()), "the leader logs what a member cannot apply")
        group.digest()


def an_old_member_joins_before_the_first_partial_write(options):
    with Group(options.server, size=1, election_ms=ELECTION_MS) as group:
        newcomer = group.new_member("--group-join", group.leader().address)
        newcomer.program = options.old
        group.members.append(newcomer)
        newcomer.start()
        expect(not logs_partially(group.settle()), "the leader logs what a member cannot apply")
        group.digest()


def indexes_of_the_old_version_keep_their_matches(options):
    """Indexes that are declared while a member runs 0.1.1 are not stemmed, also after the upgrade and FT.ALTER."""
    with Group(options.old, election_ms=ELECTION_MS) as group:
        schema = "SCHEMA t TEXT WEIGHT 1 u TEXT NOSTEM v VECTOR HNSW 4 DIM 1 DISTANCE_METRIC L2".split()
        expect(group.leader().ask("FT.CREATE", "old", *schema) == b"OK", "0.1.1 creates an index")
        expect(group.leader().ask("FT.CREATE", "tags", "SCHEMA", "t", "TAG") == b"OK", "0.1.1 creates an index without text")
        group.leader().ask("HSET", "key", "t", "dogs", "w", "cats")
        group.digest()
        first, second = group.followers()
        last = group.leader()
        restart_as(group, first, options.server)
        restart_as(group, second, options.server)

        def hand_over():
            if group.leader() is last:
                last.ask("CLUSTER", "HANDOVER")
            return group.leader() is not last

        until(hand_over, "a new member leads")
        leader = group.settle()
        expect(leader.ask("FT.CREATE", "mixed", *schema) == b"OK", "an index of 0.1.1 can still be created")
        for line in ("FT.CREATE new SCHEMA t TEXT WEIGHT 2", "FT.ALIASADD alias old"):
            expect("0.1.2 or later" in leader.ask(*line.split()), line + " is refused")
        with contextlib.closing(last.client()) as client:
            client.ask("READONLY")
            until(lambda: client.ask("FT.SEARCH", "mixed", "dogs", "NOCONTENT") == [1, b"key"], "0.1.1 has the index")
        restart_as(group, last, options.server)
        leader = group.leader()
        until(lambda: leader.ask("FT.ALIASADD", "alias", "old") == b"OK", "the upgraded group takes an alias")
        for name in ("old", "mixed", "tags"):
            expect(leader.ask("FT.ALTER", name, "SCHEMA", "ADD", "w", "TEXT") == b"OK", "the index is altered")
            counts = [leader.ask("FT.SEARCH", name, query, "LIMIT", 0, 0) for query in ("cats", "dog | cat")]
            expect(counts == [[1], [0]], "the index %s matches what it matched: %r" % (name, counts))


def a_raised_group_stays_raised(options):
    with Group(options.server, election_ms=ELECTION_MS) as group:
        until(lambda: logs_partially(group.leader()), "the group logs partial writes")
        until(lambda: all(map(is_raised, group.members)), "all members are raised")
        gone = group.leader()
        gone.end()
        for member in group.awake():
            member.restart()
        expect(logs_partially(group.settle()), "a member that is down makes the group log whole values")

        gone.program = options.old
        expect_refusal(gone.command(), gone.data)
        gone.wipe()
        gone.start()
        until(lambda: "cannot apply the log" in group.leader().said(), "the leader refuses the old member")
        expect(gone.state() == "waiting", "the old member was added")
        restart_as(group, gone, options.server)
        group.digest()
        expect(is_raised(gone), "a new member is raised")


def a_stopped_old_member_restricts_nothing(options):
    """A member misses the first record in format 7, and returns as the old version."""
    with Group(options.server, election_ms=ELECTION_MS) as group:
        leader, late = group.leader(), group.followers()[0]

        def misses_the_record():
            late.pause()
            if logs_partially(leader):
                return True
            late.resume()
            group.digest()
            return False

        until(misses_the_record, "the leader writes the record before it notices the pause")
        late.kill()
        late.program = options.old
        expect(subprocess.run(late.command(), capture_output=True, timeout=TIMEOUT_S).returncode == 3, "0.1.1 stops")
        until(lambda: leader.ask("JSON.SET", "doc", "$", "[1]") == b"OK", "JSON is accepted")


def slots_move_to_an_old_group(options):
    with Group(options.server, size=1, election_ms=ELECTION_MS) as new, \
            Group(options.old, size=1, election_ms=ELECTION_MS) as old:
        source, target = new.leader(), old.leader()
        until(lambda: logs_partially(source), "the group logs partial writes")
        value = source.ask("GET", "probe")
        source.ask("CLUSTER", "MEET", target.host, target.port)
        until(lambda: source.ask("CLUSTER", "MOVE", 0, 16383, target.address) == b"OK", "the move begins")
        until(lambda: target.ask("GET", "probe") == value, "the old group has the value")


def json_waits_for_every_member(options):
    with Group(options.server, size=1, election_ms=ELECTION_MS) as group:
        group.members[0].arguments += ["--databases", 32]
        group.members[0].restart()
        leader, old = group.leader(), group.new_member("--group-join", group.leader().address)
        old.program = options.old
        group.members.append(old)
        old.start()
        for text in ("[1]", '"%s"' % ("x" * 5 * SIZE)):
            until(lambda: "0.1.2 or later" in str(group.settle().ask("JSON.SET", "doc", "$", text)), "JSON is refused")
        with contextlib.closing(group.leader().client()) as client:
            client.ask("SELECT", 20)
            refusal = client.ask("FT.CREATE", "i", "SCHEMA", "t", "TAG")
            expect("0.1.2 or later" in str(refusal), "an index in a high database gets %r" % refusal)
        expect(group.leader().ask("EXISTS", "doc") == 0 and not is_raised(leader), "a refused write has an effect")
        restart_as(group, old, options.server)
        until(lambda: group.leader().ask("JSON.SET", "doc", "$", "[1]") == b"OK", "JSON is accepted")
        until(lambda: all(map(is_raised, group.members)), "the group is raised")
        group.digest()


def json_stays_away_from_an_old_version(options):
    with stopped_at_end(ServerProcess(options.server, "--dir", "DATA")) as server:
        for command in (("JSON.SET", "doc", "$", "[1]"), ("SAVE",)):
            expect(Client(server).ask(*command) == b"OK", "the document is written")
            server.signal(15)
            expect_refusal([options.old, "--port", "0", "--bind", "127.0.0.1", "--dir", server.data], server.data)
            server.start()
    with Group(options.server, size=1, election_ms=ELECTION_MS) as new, \
            Group(options.old, size=1, election_ms=ELECTION_MS) as old:
        source, target = new.leader(), old.leader()
        until(lambda: source.ask("JSON.SET", "doc", "$", "[1]") == b"OK", "the document is stored")
        source.ask("CLUSTER", "MEET", target.host, target.port)
        until(lambda: source.ask("CLUSTER", "MOVE", 0, 16383, target.address) == b"OK", "the move begins")
        until(lambda: b"JSON documents can move only" in source.ask("CLUSTER", "INFO"), "the move is refused")
        until(lambda: source.ask("JSON.GET", "doc") == b"[1]", "the document stays")


CASES = [a_directory_is_raised_when_it_has_to_be, a_rolling_upgrade_under_load,
         a_downgrade_before_the_first_partial_write, an_old_member_joins_before_the_first_partial_write,
         indexes_of_the_old_version_keep_their_matches, a_raised_group_stays_raised, a_stopped_old_member_restricts_nothing,
         slots_move_to_an_old_group,
         json_waits_for_every_member, json_stays_away_from_an_old_version]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--old", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    if not os.path.exists(options.old):
        print("%s is missing; tests/run.sh builds it from the history of the repository" % options.old)
        sys.exit(77)
    chosen = [case for case in CASES if not options.cases or case.__name__ in options.cases]
    with concurrent.futures.ThreadPoolExecutor(len(CASES)) as pool:  # the cases mostly wait for timers
        for case, outcome in [(case, pool.submit(case, options)) for case in chosen]:
            outcome.result()
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
