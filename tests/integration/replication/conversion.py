#!/usr/bin/python3
"""Tests how a single server becomes the first member of a Raft group in its own directory.

    conversion.py --server build/dev/bin/blitzdb-server [--old build/released-0.1.1/bin/blitzdb-server] [CASE ...]

tests/simulation/role_scenarios.c crashes a conversion at every file operation.
"""

import argparse
import concurrent.futures
import contextlib
import pathlib
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True
GOLDEN = pathlib.Path(__file__).resolve().parents[2] / "golden"
sys.path.append(str(GOLDEN))
from group_process import Group, Member, ask_all, until  # noqa: E402
from server_directories import compare  # noqa: E402
from server_process import TIMEOUT_S  # noqa: E402
from wire import expect  # noqa: E402

RELEASED = GOLDEN / "0.1.1"
ELECTION_MS = 1000
LONE_ELECTION_MS = 100  # A lone founder listens for three timeouts, and nobody can depose it.


class Single(Member):
    """A single server, with the helpers of a member."""

    def command(self):
        return [str(word) for word in (self.program, "--port", 0, "--bind", self.host, "--unixsocket", self.socket,
                                       "--dir", self.data, *self.arguments)]

    def state(self):
        return self.attempt(lambda: self.info("persistence")["loading"] == "0")


@contextlib.contextmanager
def single_server(program, folder, *arguments):
    server = Single(program, *arguments)
    server.data = folder
    try:
        server.start()
        yield server
        server.end()
    finally:
        server.discard()


@contextlib.contextmanager
def unstarted(group):
    """Cleans up like `with group`, but leaves the starts to the caller. The members are sorted by address."""
    group.members.sort(key=lambda member: member.address)
    with contextlib.ExitStack() as stack:
        stack.push(group)
        yield group


def single_files(folder):
    return {path.name: path.read_bytes() for path in pathlib.Path(folder).iterdir()
            if path.is_file() and path.name != "LOCK"}


def expect_refusal(command, words):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S)
    expect(done.returncode > 0 and words in done.stdout, "status %d: %s" % (done.returncode, done.stdout))


def expect_unconverted(member):
    expect(single_files(member.data) == single_files(RELEASED / "server"), "the single server's files have changed")
    expect(not list(pathlib.Path(member.data).glob("group/image*")), "a Raft snapshot is left behind")
    with single_server(member.program, member.data) as server:
        compare(server.client, RELEASED)


def have_all_joined(converted):
    """`cluster status` relies on the count of missing founders, because it sees a healthy group without them."""
    info = converted.info()
    listed, missing = int(info["group_members"]), int(info["group_missing_founders"])
    expect(listed == 0 or listed + missing == 3, "%d founders are listed and %d are missing" % (listed, missing))
    return listed == 3


def found_with_data(options, place, starts_first, peer_program):
    with unstarted(Group(options.server, election_ms=ELECTION_MS)) as group:
        converted = group.members[place]
        others = [member for member in group.members if member is not converted]
        shutil.copytree(RELEASED / "server", converted.data)
        for member in others:
            member.program = peer_program
        for member in [converted, *others] if starts_first else [*others, converted]:
            member.start()
        until(lambda: have_all_joined(converted), "the other founders have joined", pause_max_s=0.005)
        group.settle()
        expect(not single_files(converted.data), "the single server's files are still there")
        compare(group.leader().client, RELEASED)
        expect(group.leader().ask("RENAME", "string", "later") == b"OK", "the group takes writes")
        group.leader().ask("RENAME", "later", "string")
        group.digest()
        converted.wipe()
        converted.start()
        until(lambda: group.settle().ask("CLUSTER", "HANDOVER", converted.address) == b"OK", "it is refilled and leads")
        compare(converted.client, RELEASED)


def the_data_wins_from_the_lowest_address(options):
    found_with_data(options, 0, False, options.server)


def the_data_wins_from_the_highest_address(options):
    found_with_data(options, 2, True, options.server)


def the_data_wins_among_old_founders(options):
    found_with_data(options, 1, False, options.old)


def founders_stay_missing_after_restarts(options):
    """A lone founder writes the same files as a founder that is killed before the others have joined."""
    with unstarted(Group(options.server, election_ms=ELECTION_MS)) as group:
        converted, *others = group.members
        shutil.copytree(RELEASED / "server", converted.data)
        arguments = converted.arguments
        converted.arguments = ["--group", converted.address, "--group-election-timeout", LONE_ELECTION_MS]
        converted.start()
        group.leader()
        converted.arguments = arguments
        for _ in range(3):
            converted.kill()
            converted.start()
            expect(group.leader().info()["group_missing_founders"] == "2", "the group looks complete")
        for member in others:
            member.start()
        removed = others[0]
        group.settle()
        removed.end()
        ask_all(group.leader().client(), [("CLUSTER", "MEMBER", "REMOVE", removed.address)])
        converted.restart()
        expect(converted.info()["group_missing_founders"] == "0", "a removed founder counts as missing")


def every_released_format_is_converted(options):
    for folder in sorted(GOLDEN.glob("v*/*")):
        with unstarted(Group(options.server, "--databases", 1024, size=1, election_ms=LONE_ELECTION_MS)) as group:
            [member] = group.members
            for copy in (member.data, member.data + "-single"):
                shutil.copytree(folder, copy)
            member.start()
            with single_server(options.server, member.data + "-single", "--databases", 1024) as server:
                expect(group.leader().digest() == server.digest(), "%s has changed" % folder)
            expect(list(single_files(member.data)) == ["expected.txt"], "only foreign files stay")


def a_lone_founder_serves_at_once_and_stays_a_member(options):
    with unstarted(Group(options.server, size=1, election_ms=LONE_ELECTION_MS)) as group:
        [member] = group.members
        with single_server(options.server, member.data, "--databases", 32) as server:
            with contextlib.closing(server.client()) as client:
                ask_all(client, [("SELECT", 20), ("SET", "high", "kept")])
            expect_refusal(member.command(), "open in another process")
        command = member.command()
        expect_refusal(command, "at least 21")
        member.arguments += ["--databases", 32]
        member.start()
        group.leader().ask("SET", "later", "kept")
        member.kill()
        for program in filter(None, (options.server, options.old)):
            expect_refusal([program, "--port", "0", "--dir", member.data], "belongs to a member")
        if options.old:
            expect_refusal([options.old, *command[1:]], "newer")
        shutil.copy(RELEASED / "server/MANIFEST", member.data)
        expect_refusal(member.command(), "holds both")
        pathlib.Path(member.data, "MANIFEST").unlink()
        member.start()
        with contextlib.closing(group.leader().client()) as client:
            replies = ask_all(client, [("GET", "later"), ("SELECT", 20), ("GET", "high")])
        expect(replies == [b"kept", b"OK", b"kept"], "the member has %r" % replies)


def a_damaged_snapshot_replaces_nothing(options):
    """The directory is as after a crash just after the commit of the conversion."""
    with unstarted(Group(options.server, size=1, election_ms=LONE_ELECTION_MS)) as group:
        [member] = group.members
        data = pathlib.Path(member.data)
        shutil.copytree(RELEASED / "server", data)
        member.start()
        group.leader()
        member.kill()
        image = bytearray((data / "group/image").read_bytes())
        image[-1] ^= 1
        shutil.rmtree(data)
        shutil.copytree(RELEASED / "server", data)
        (data / "MANIFEST").rename(data / "MANIFEST.converted")
        (data / "group").mkdir()
        (data / "group/image.staged").write_bytes(image)
        expect_refusal(member.command(), "rename MANIFEST.converted")
        shutil.rmtree(data / "group")
        (data / "MANIFEST.converted").rename(data / "MANIFEST")
        expect_unconverted(member)


def two_founders_with_data_found_nothing(options):
    with unstarted(Group(options.server, election_ms=ELECTION_MS)) as group:
        empty, first, second = group.members
        empty.start()
        for member in (first, second):
            shutil.copytree(RELEASED / "server", member.data)
        first.start()
        with open(second.log, "ab") as log:
            second.process = subprocess.Popen(second.command(), stdout=log, stderr=log)
        until(lambda: any(member.process.poll() for member in (first, second)), "a founder gives up")
        for member in (first, second):
            member.process.terminate()
            member.wait()
            expect_unconverted(member)
        expect("has data too" in first.said() + second.said(), "the log gives the reason")
        expect(empty.state() == "waiting", "the empty founder has founded a group")
        shutil.rmtree(first.data)
        for member in (first, second):
            member.start()
        compare(group.settle().client, RELEASED)


def data_never_enters_a_group_that_exists(options):
    with Group(options.server, election_ms=ELECTION_MS) as group:
        group.leader().ask("SET", "own", 1)
        before = group.digest()
        replaced, stranger = group.followers()[0], group.new_member()
        replaced.wipe()
        group.members.append(stranger)
        for member in (replaced, stranger):
            shutil.copytree(RELEASED / "server", member.data)
        contact = group.leader().address
        expect_refusal(replaced.command(), "belongs to a group that exists")
        expect_refusal(stranger.command() + ["--group", contact + "," + stranger.address], "a group that exists")
        expect_refusal(stranger.command() + ["--group-join", contact], "can only found a new group")
        expect_refusal(stranger.command(), "can only found a new group")
        for member in (replaced, stranger):
            expect_unconverted(member)
        expect(group.digest() == before, "the group's data has changed")


def a_partial_import_marks_all_members(options):
    def marks():
        return {member.info("persistence")["import_partial"] for member in group.members}

    group = Group(options.server, size=2, election_ms=ELECTION_MS)
    converted, other = group.members
    shutil.copytree(RELEASED / "server", converted.data)
    pathlib.Path(converted.data, "import-partial").touch()
    with group:
        until(lambda: group.settle().ask("CLUSTER", "HANDOVER", other.address) == b"OK", "the other member leads")
        expect(marks() == {"1"}, "a member lacks the mark")
        compare(other.client, RELEASED)
        ask_all(other.client(), [("IMPORT", "ABORT"), ("WAIT", 1, 0)])
        expect(marks() == {"0"}, "a member keeps the mark")


CASES = [every_released_format_is_converted, a_partial_import_marks_all_members, the_data_wins_from_the_lowest_address,
         the_data_wins_from_the_highest_address, a_lone_founder_serves_at_once_and_stays_a_member,
         a_damaged_snapshot_replaces_nothing, two_founders_with_data_found_nothing, data_never_enters_a_group_that_exists,
         founders_stay_missing_after_restarts]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--old", help="the server of release 0.1.1")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    cases = CASES + [the_data_wins_among_old_founders] * bool(options.old)
    chosen = [case for case in cases if not options.cases or case.__name__ in options.cases]
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:  # the cases mostly wait for timers
        for case, outcome in [(case, pool.submit(case, options)) for case in chosen]:
            outcome.result()
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
