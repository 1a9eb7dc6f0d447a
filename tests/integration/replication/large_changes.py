#!/usr/bin/python3
"""Large changes reach the followers in pieces, and stay atomic beside other writers and failovers.

    large_changes.py --server build/dev/bin/blitzdb-server --gate build/dev/lib/libsync_gate.so [CASE ...]
"""

import argparse
import concurrent.futures
import contextlib
import os
import select
import struct
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from gated_member import gated_member  # noqa: E402
from group_process import Group, ask_all, until  # noqa: E402
from server_process import TIMEOUT_S  # noqa: E402
from wire import Failure, encode, expect  # noqa: E402

VALUE = os.urandom(4 << 20)
PART_OF_FRAME = 4  # the kind of a Raft log entry that continues in the next one
MEMBERS = 30000
FILL_SCRIPT = "for i = 1, 60 do redis.call('RPUSH', KEYS[1], ('x'):rep(100000)) end return redis.call('LLEN', KEYS[1])"


def add_members(member, key):
    with contextlib.closing(member.client()) as client:
        for first in range(0, MEMBERS, 5000):
            ask_all(client, [("ZADD", key, *[word for i in range(first, first + 5000) for word in (i, "%060d" % i)])])


def large_writes(options):
    """Returns the commands of each kind of large change, and the reply to the last of them."""
    half = VALUE[: len(VALUE) // 2]
    yield [("SET", "large", VALUE, "EX", 1000)], b"OK"
    yield [("APPEND", "large", VALUE)], len(VALUE)
    yield [("BITOP", "NOT", "large", "APPEND")], len(VALUE)
    yield [("HSET", "large", "a", half, "b", half)], 2
    yield [("MULTI",), ("RPUSH", "large", half), ("RPUSH", "large", half), ("EXEC",)], [1, 2]
    union = "ZUNIONSTORE", "large", 1, "members", "WEIGHTS", 2
    yield [union], MEMBERS
    yield [("MULTI",), union, ("ZPOPMIN", "large"), ("ZREMRANGEBYRANK", "large", 0, -2),
           ("EXEC",)], [MEMBERS, [b"0" * 60, b"0"], MEMBERS - 2]
    if options.scripts:
        yield [("EVAL", FILL_SCRIPT, 1, "large")], 60


def entry_kinds(member):
    """Returns the kinds of the entries in a member's Raft log, as docs/file-formats.md describes them."""
    kinds = set()
    for segment in Path(member.data).rglob("*.journal"):
        records, offset = segment.read_bytes(), 0
        while any(records[offset:offset + 48]):
            size, kind = struct.unpack_from("<II", records, offset + 8)
            kinds.add(kind)
            offset += 48 + size
    return kinds


def settle_format(group):
    """Returns the leader once it logs format 7, which it allows when it has heard that all members can apply it."""
    leader = group.settle()
    leader.ask("SET", "probe", "x" * 10000)

    def logs_partial_writes():
        leader.ask("SETRANGE", "probe", 0, "y")
        return "logs partial writes" in leader.said()

    until(logs_partial_writes, "the leader logs format 7")
    return leader


def each_kind_travels_in_pieces(options):
    with Group(options.server) as group, contextlib.closing(settle_format(group).client()) as client:
        leader = group.leader()
        add_members(leader, "members")
        for commands, reply in large_writes(options):
            name = commands[-1][0]
            expect(ask_all(client, [("DEL", "large"), *commands])[-1] == reply, "%s gives its usual reply" % name)
            expect(PART_OF_FRAME not in entry_kinds(leader), "%s was logged as one large frame" % name)
            client.ask("RENAME", "large", name)
        client.ask("DEL", "members", "ZUNIONSTORE")  # Comparing them would take most of the test's time.
        group.digest()
        leader.kill()
        expect(group.leader().ask("GET", "SET") == VALUE, "the next leader has the large string")


def refusals_change_nothing(options):
    with Group(options.server) as group, contextlib.closing(settle_format(group).client()) as client:
        client.ask("SET", "key", "old")
        expect(client.ask("SET", "key", VALUE, "NX") is None, "NX keeps the key")
        expect("WRONGTYPE" in str(client.ask("RPUSH", "key", VALUE)), "a wrong type is refused")
        ask_all(client, [("WATCH", "key"), ("MULTI",), ("SET", "key", VALUE)])
        group.leader().ask("APPEND", "key", "er")
        expect(client.ask("EXEC") is None, "a watched key stops a large transaction")
        client.ask("CONFIG", "SET", "maxmemory", "3mb")
        for command in ("SET", "new", VALUE), ("RPUSH", "new", VALUE):
            reply = client.ask(*command)
            expect(isinstance(reply, Failure) and "OOM" in str(reply), "%s passed the memory limit" % command[0])
        expect(client.ask("MGET", "key", "new") == [b"older", None], "nothing has changed")
        expect("calls=2," in client.info("commandstats")["cmdstat_rpush"], "each command is counted once")
        group.digest()


def run_all(member, commands, is_transaction):
    with contextlib.closing(member.client()) as client:
        return ask_all(client, [("MULTI",), *commands, ("EXEC",)])[-1] if is_transaction else ask_all(client, commands)


def writers_beside_a_transaction_lose_nothing(options):
    writers_of_the_same_key_lose_nothing(options, is_transaction=True)


def writers_of_the_same_key_lose_nothing(options, is_transaction=False):
    """A large change is computed again if one of its keys is written meanwhile, and those writers then wait."""
    with Group(options.server) as group, concurrent.futures.ThreadPoolExecutor() as pool:
        leader = settle_format(group)
        add_members(leader, "members")
        commands = [("ZUNIONSTORE", "copy", 1, "members", "WEIGHTS", 2), ("ZREMRANGEBYSCORE", "members", 10, "+inf")]
        large = pool.submit(run_all, leader, commands, is_transaction)
        added = 0
        with contextlib.closing(leader.client()) as client:
            while not large.done():
                added += ask_all(client, [("ZADD", "members", -1, "new:%d" % added)])[0]
        copied, removed = large.result()
        expect(MEMBERS <= copied <= MEMBERS + added and removed == MEMBERS - 10, "wrong replies: %s" % large.result())
        expect(leader.ask("ZCARD", "members") == 10 + added, "a write beside the removal was lost")
        leader.ask("ZREMRANGEBYRANK", "copy", 0, -200)
        ask_all(leader.client(), [("ZADD", "few", 1, "one"), ("ZUNIONSTORE", "copy", 2, "copy", "few")])
        group.digest()


def losing_the_quorum_ends_the_change(options):
    """The command waits for a commit that never comes. It must end, and take effect as a whole or not at all."""
    with Group(options.server) as group, contextlib.closing(settle_format(group).client()) as client:
        leader, followers = group.leader(), group.followers()
        client.ask("SET", "key", "old")
        client.connection.sendall(encode("SET", "key", VALUE)[:-1])
        for follower in followers:
            follower.pause()
        client.connection.sendall(b"\n")
        until(lambda: leader.state() != "leader", "the leader steps down")
        for follower in followers:
            follower.resume()
        expect(group.settle().ask("GET", "key") in (b"old", VALUE), "the key has a part of the value")
        expect(settle_format(group).ask("SET", "key", VALUE[::-1]) == b"OK", "the next large change succeeds")
        group.digest()


def a_failed_leader_exits_during_the_change(options):
    """The followers cannot commit the first pieces, and the leader's own sync of them fails."""
    with Group(options.server, member=gated_member(options.gate)) as group, contextlib.ExitStack() as held:
        leader = settle_format(group)
        for member in group.members:
            held.enter_context(member.syncs_held())
        client = held.enter_context(contextlib.closing(leader.client()))
        client.connection.sendall(encode("SET", "key", VALUE))
        expect(select.select([leader.pipes["begun"]], [], [], TIMEOUT_S)[0], "the leader syncs the first piece")
        os.write(leader.pipes["verdicts"], b"e")
        expect(leader.wait() != 0, "the leader reports its failure")


def a_write_ends_with_its_leadership(options):
    """A script must not commit after its member has led again, because its messages would not be published."""
    if not options.scripts:
        return
    script = "while redis.call('EXISTS', 'go') == 0 do end redis.call('SET', 'key', 'late')"
    with Group(options.server) as group, contextlib.closing(group.leader().client()) as client:
        first, second = group.leader(), group.followers()[0]
        client.connection.sendall(encode("EVAL", script, 0))
        until(lambda: "NOTBUSY" not in str(first.ask("FUNCTION", "KILL")), "the script runs in the job pool")
        for old, new in (first, second), (second, first):
            expect(old.ask("CLUSTER", "HANDOVER", new.address) == b"OK", "the leadership is handed over")
            until(lambda: group.settle() is new, "%s leads" % new)
        first.ask("SET", "go", 1)
        until(lambda: "NOTBUSY" in str(first.ask("FUNCTION", "KILL")), "the script has ended")
        expect(first.ask("GET", "key") is None, "the script has written in a later term")


def frame_buffers_are_freed_in_a_pause(options):
    def has_large_buffer(member):
        return int(member.info("memory")["mem_aof_buffer"]) > 2 << 20

    def write_large_frame():
        """The writes that arrive during one slow sync share the next frame."""
        for key, client in enumerate(clients):
            client.connection.sendall(encode("SET", key, VALUE[:200000]))
        expect(all(client.read() == b"OK" for client in clients), "the writes succeed")
        return all(map(has_large_buffer, group.members))

    with Group(options.server, "--group-secret", "large frames are encrypted too", member=gated_member(options.gate)) as group:
        leader = group.settle()
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(contextlib.closing(leader.client())) for _ in range(30)]
            for member in group.members:
                stack.enter_context(member.syncs_delayed(0.1))
            for _ in range(2):
                until(write_large_frame, "all members keep a large buffer")
        until(lambda: not any(map(has_large_buffer, group.members)), "all members have freed their buffers")
        group.digest()


CASES = [each_kind_travels_in_pieces, refusals_change_nothing, writers_of_the_same_key_lose_nothing,
         writers_beside_a_transaction_lose_nothing, losing_the_quorum_ends_the_change,
         a_failed_leader_exits_during_the_change, a_write_ends_with_its_leadership, frame_buffers_are_freed_in_a_pause]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True)
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for case in CASES:
        if not options.cases or case.__name__ in options.cases:
            case(options)
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
