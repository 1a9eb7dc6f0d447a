#!/usr/bin/python3
"""Moves a slot with one large key between two Raft groups of three, while other keys are written in both groups.

    bench_slot_move.py --bin build/bench/bin [--elements 10000000] [--types zset,hash,set,list,stream,string] [--busy]

A string gets 20 bytes for each element. With --busy, a client also writes the large key all the time. The wait is the
longest time of a write to another key. Extra memory is the most that a leader has had beyond its size with the key at rest.
"""

import argparse
import concurrent.futures
import contextlib
import os
import random
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "integration/support"))
from group_process import Group, ask_all, until  # noqa: E402
from wire import Failure, expect  # noqa: E402

KEY = "{b}large"
STEP = 1000
PATIENCE_S = 3600


def adding(kind, numbers):
    """Returns the commands that add these elements."""
    if kind == "stream":
        return [("XADD", KEY, "*", "field", number) for number in numbers]
    if kind == "string":
        return [("SETRANGE", KEY, 20 * numbers[0], b"%020d" * len(numbers) % tuple(numbers))]
    names = [b"element:%d" % number for number in numbers]
    if kind == "hash":
        pairs = (word for name in names for word in (name, b"value"))
        return [("HSET", KEY, *pairs), ("HEXPIRE", KEY, 86400, "FIELDS", 1, names[0])]
    if kind == "zset":
        return [("ZADD", KEY, *(word for name in names for word in (random.randrange(1 << 30), name)))]
    return [("SADD" if kind == "set" else "RPUSH", KEY, *names)]


def fill(member, kind, elements):
    with contextlib.closing(member.client()) as client:
        for begin in range(0, elements, STEP):
            ask_all(client, adding(kind, range(begin, min(begin + STEP, elements))))
        if kind == "stream":
            read = ("XREADGROUP", "GROUP", "group", "consumer", "COUNT", 10000, "STREAMS", KEY, ">")
            ask_all(client, [("XGROUP", "CREATE", KEY, "group", 0), read])


def cluster_info(member, name):
    return dict(line.split(":", 1) for line in member.ask("CLUSTER", "INFO").decode().splitlines())["cluster_" + name]


def move(source, slots, target):
    expect(source.leader().ask("CLUSTER", "MOVE", *slots, target.leader().address) == b"OK", "the move begins")
    groups = (source, target)
    until(lambda: all(cluster_info(group.leader(), "move_state") == "none" for group in groups), "it ends", PATIENCE_S)
    error = cluster_info(source.leader(), "move_error")
    expect(error == "", error)


def longest_wait_ms(member, commands_for, is_over):
    """Writes until the move is over or the member refuses, and returns the longest time of a write."""
    longest = 0
    with contextlib.closing(member.client()) as client, contextlib.suppress(OSError, AssertionError):
        while not is_over.wait(0.001):
            begin = time.monotonic()
            replies = [client.ask(*command) for command in commands_for()]
            longest = max(longest, time.monotonic() - begin)
            if isinstance(replies[0], Failure):
                break
    return longest * 1000


def other_keys(tag):
    """Each write has 32 keys, so that some writes need the same lock as the large key."""
    return lambda: [("MSET", *(word for _ in range(32) for word in ("{%s}%d" % (tag, random.randrange(10000)), 1)))]


def memory_mb(member, field):
    lines = Path(f"/proc/{member.process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(field + ":")) / 1024


def terms(*groups):
    return sum(int(group.leader().info()["group_term"]) for group in groups)


def measure(options, kind, source, target):
    giver, taker = source.leader(), target.leader()
    expect(giver.ask("CLUSTER", "MEET", taker.host, taker.port) == b"OK", "the groups meet")
    move(source, (8192, 16383), target)  # The tag "a" is in these slots, and "b" and "c" are not.
    fill(giver, kind, options.elements)
    at_rest_mb = memory_mb(giver, "VmRSS")
    for member in (giver, taker):
        Path(f"/proc/{member.process.pid}/clear_refs").write_text("5")  # This resets the peak.
    writers = [(giver, other_keys("c")), (taker, other_keys("a"))]
    writers += [(giver, lambda: adding(kind, [random.randrange(options.elements)]))] * options.busy
    terms_before, is_over, begin = terms(source, target), threading.Event(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(writers)) as pool:
        futures = [pool.submit(longest_wait_ms, *writer, is_over) for writer in writers]
        try:
            move(source, [giver.ask("CLUSTER", "KEYSLOT", KEY)] * 2, target)
        finally:
            is_over.set()
    seconds = time.monotonic() - begin
    expect(target.leader().ask("EXISTS", KEY) == 1, "the key has arrived")
    waits = [f"{future.result():.0f}" for future in futures] + ["-"]
    extra_mb = [f"{memory_mb(member, 'VmHWM') - at_rest_mb:.0f}" for member in (giver, taker)]
    cells = [kind, f"{at_rest_mb:.0f}", f"{seconds:.1f}", str(terms(source, target) - terms_before), *waits[:3], *extra_mb]
    print(f"| {' | '.join(cells)} |", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="has blitzdb-server")
    parser.add_argument("--elements", type=int, default=10_000_000)
    parser.add_argument("--types", default="zset,hash,set,list,stream,string")
    parser.add_argument("--busy", action="store_true")
    parser.add_argument("--members", type=int, default=3, help="in each group")
    parser.add_argument("--election-ms", type=int, default=500)
    parser.add_argument("--dir", type=os.path.abspath, help="on the disk that is to be measured")
    options = parser.parse_args()
    tempfile.tempdir = options.dir
    heads = ["type", "MB at rest", "seconds", "elections", "wait in the source, ms", "wait in the target, ms"]
    heads += ["wait of the key's writer, ms", "extra MB in the source", "extra MB in the target"]
    print(f"| {' | '.join(heads)} |\n|{'---|' * len(heads)}")
    for kind in options.types.split(","):
        settings = {"size": options.members, "election_ms": options.election_ms}
        with Group(options.bin / "blitzdb-server", **settings) as source:
            with Group(options.bin / "blitzdb-server", **settings) as target:
                measure(options, kind, source, target)


if __name__ == "__main__":
    main()
