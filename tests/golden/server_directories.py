#!/usr/bin/python3
"""Checks that the directories of a released server open whole, or writes them with that server.

    server_directories.py server|group SERVER FOLDER [--write]

`server` is FOLDER/server, the directory of a single server. `group` is FOLDER/group, which has the directories of the
three members of a Raft group. Each has a snapshot and a log after it. FOLDER/expected.txt has the replies that the
released server gave to QUERIES. The check works on a copy, and also writes to it and restarts.
"""

import argparse
import contextlib
import shlex
import shutil
import signal
import socket
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "integration/support"))
from group_process import Group, Member, ask_all, until  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import client_of, expect  # noqa: E402

YEAR_2200_MS = 7258118400000
LIBRARY = "#!lua name=golden\nredis.register_function('answer', function() return 42 end)"

BEFORE_SNAPSHOT = f"""
    SET string first
    SET expiring value PXAT {YEAR_2200_MS}
    SET deleted value
    SETBIT bits 9999 1
    PFADD distinct a b c
    RPUSH list a b c
    HSET pet:1 kind cat age 3
    HPEXPIREAT pet:1 {YEAR_2200_MS} FIELDS 1 age
    HSET wide {" ".join(f"field{number} {number}" for number in range(200))}
    SADD set {" ".join(map(str, range(600)))}
    ZADD sorted 1 a 2.5 b
    GEOADD places 13.4 52.5 berlin
    XADD stream 1-1 job one
    XGROUP CREATE stream workers 0
    XREADGROUP GROUP workers ann STREAMS stream >
    FT.CREATE pets PREFIX 1 pet: SCHEMA kind TAG age NUMERIC
    FUNCTION LOAD "{LIBRARY}"
"""
AFTER_SNAPSHOT = """
    APPEND string +second
    DEL deleted
    LPOP list
    HSET pet:2 kind cat age 7
    HDEL wide field7
    COPY wide wider
    ZINCRBY sorted 5 a
    XADD stream 2-1 job two
    SELECT 5
    SET elsewhere value
    SWAPDB 5 6
"""
QUERIES = """
    KEYS *
    GET string
    PEXPIRETIME expiring
    BITPOS bits 1
    PFCOUNT distinct
    LRANGE list 0 -1
    HMGET pet:1 kind age
    HPEXPIRETIME pet:1 FIELDS 2 kind age
    HKEYS wide
    HVALS wider
    HMGET wide field0 field7 field199
    SMEMBERS set
    ZRANGE sorted 0 -1 WITHSCORES
    GEOHASH places berlin
    XRANGE stream - +
    XPENDING stream workers
    FT.SEARCH pets "@kind:{cat}" NOCONTENT SORTBY age
    FCALL answer 0
    SELECT 6
    GET elsewhere
"""
UNORDERED = ("KEYS", "HKEYS", "HVALS", "SMEMBERS")


def run(client, script):
    """Sends the commands of a script, and returns a line for each with its reply."""
    commands = [shlex.split(line) for line in script.strip().split("\n    ")]
    with contextlib.closing(client):
        replies = ask_all(client, commands)
    return "".join(
        "%s -> %r\n" % (" ".join(command), sorted(reply) if command[0] in UNORDERED else reply)
        for command, reply in zip(commands, replies)
    )


def compare(connect, folder):
    wanted = (folder / "expected.txt").read_text().splitlines()
    for got, line in zip(run(connect(), QUERIES).splitlines(), wanted, strict=True):
        expect(got == line, "got    %.300s\nwanted %.300s" % (got, line))


def write_server(program, folder):
    with stopped_at_end(ServerProcess(program, "--dir", "DATA")) as server:
        for script in (BEFORE_SNAPSHOT, "SAVE", AFTER_SNAPSHOT):
            run(client_of(server), script)
        (folder / "expected.txt").write_text(run(client_of(server), QUERIES))
        shutil.copytree(server.data, folder / "server")


def check_server(program, folder):
    class Copy(ServerProcess):
        def start(self):
            if not Path(self.data).exists():
                shutil.copytree(folder / "server", self.data)
            super().start()

    with stopped_at_end(Copy(program, "--dir", "DATA")) as server:
        compare(lambda: client_of(server), folder)
        run(client_of(server), "SAVE")
        server.signal(signal.SIGTERM)
        expect(server.wait() == 0, "the server ends in order")
        server.start()
        compare(lambda: client_of(server), folder)


def claim_addresses(claim):
    """Returns false while another run of this test uses the addresses of the members."""
    with contextlib.suppress(OSError):
        claim.bind("\0blitzdb-test-golden-group")
        return True
    return False


def fixed_group(program):
    """The files of a member contain the addresses of all members, so these are the same in every run."""
    hosts = iter(("127.0.25.1", "127.0.25.2", "127.0.25.3"))

    class FixedMember(Member):
        def __init__(self, *arguments):
            super().__init__(*arguments)
            self.host, self.port = next(hosts), 1125
            self.address = "%s:%d" % (self.host, self.port)

    return Group(program, "--group-secret", "the-secret-of-the-golden-group", election_ms=1000, member=FixedMember)


def write_group(program, folder):
    with fixed_group(program) as group:
        run(group.leader().client(), BEFORE_SNAPSHOT)
        # The members differ: one has no snapshot, and one lacks the last changes.
        for member in (group.leader(), group.followers()[0]):
            group.digest()
            run(member.client(), "SAVE")
        group.followers()[0].end()
        run(group.leader().client(), AFTER_SNAPSHOT)
        compare(group.leader().client, folder)
        for number, member in enumerate(group.members, 1):
            member.kill()
            shutil.copytree(member.data, folder / "group" / str(number))


def check_group(program, folder):
    group = fixed_group(program)
    for number, member in enumerate(group.members, 1):
        shutil.copytree(folder / "group" / str(number), member.data)
    with group:
        for member in group.members:
            until(lambda: group.settle().ask("CLUSTER", "HANDOVER", member.address) == b"OK", "%s leads" % member)
            compare(member.client, folder)
            run(member.client(), "SELECT 9\n    INCR restarts\n    SAVE")
            member.restart()
        group.settle()
        expect(run(group.leader().client(), "SELECT 9\n    GET restarts").endswith("b'3'\n"), "no new write is lost")
        group.digest()


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("kind", choices=("server", "group"))
    parser.add_argument("program")
    parser.add_argument("folder", type=lambda name: Path(name).resolve())
    parser.add_argument("--write", action="store_true")
    options = parser.parse_args()
    if options.kind == "server":
        (write_server if options.write else check_server)(options.program, options.folder)
        return
    with socket.socket(socket.AF_UNIX) as claim:
        until(lambda: claim_addresses(claim), "the addresses are free")
        (write_group if options.write else check_group)(options.program, options.folder)


if __name__ == "__main__":
    main()
