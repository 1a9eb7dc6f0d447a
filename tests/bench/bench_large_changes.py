#!/usr/bin/python3
"""Measures how long writes to other keys wait while a Raft group of three makes one large change.

    bench_large_changes.py --server build/release/bin/blitzdb-server [--elements 10000000] [--megabytes 200] [CASE ...]

Another process sets random keys, one at a time. Each row gives the time of the large command, the number of those
writes, their 99.9th percentile and their longest wait until the followers have caught up, and the number of elections.
The first row shows the machine's own noise. The members use their default election timeout.

A third process syncs a small file on the same disk. "disk" is its longest sync, and "without stalls" is the longest
wait after subtracting the time in which that process was stalled too.
"""

import argparse
import contextlib
import multiprocessing
import os
import random
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "integration/support"))
from group_process import Group, ask_all, until  # noqa: E402
from wire import encode  # noqa: E402

PATIENCE_S = 600
STALL_S = 0.02  # A sync that takes longer counts as a stall of the disk.
FILL_SORTED_SET = "for i = ARGV[1] + 1, ARGV[2] + 0 do redis.call('ZADD', KEYS[1], i, 'member:' .. i) end"
FILL_SET = "for i = ARGV[1] + 1, ARGV[2] + 0 do redis.call('SADD', KEYS[1], 'member:' .. i) end"
FILL_KEYS = "for i = ARGV[1] + 1, ARGV[2] + 0 do redis.call('SET', 'key:' .. i, i) end"
PUSH = "for i = 1, ARGV[1] + 0 do redis.call('RPUSH', KEYS[1], 'element:' .. i) end"


def write_others(leader, stop, results):
    waits = []
    results.put("started")
    with contextlib.closing(leader.client()) as client, contextlib.suppress(OSError, AssertionError):
        while not stop.is_set():
            began = time.monotonic()
            ask_all(client, [("SET", "other:%d" % random.randrange(100000), 1)])
            waits.append((began, time.monotonic()))
    results.put(waits)


def probe_disk(stop, results):
    syncs = []
    results.put("started")
    with tempfile.TemporaryFile() as file:
        while not stop.wait(0.005):
            began = time.monotonic()
            os.pwrite(file.fileno(), b"x", 0)
            os.fdatasync(file.fileno())
            syncs.append((began, time.monotonic()))
    results.put(syncs)


@contextlib.contextmanager
def recorded(stop, function, *arguments):
    """Runs a function in another process. The list that is yielded receives its intervals when the block ends."""
    results, intervals = multiprocessing.Queue(), []
    process = multiprocessing.Process(target=function, args=(*arguments, stop, results), daemon=True)
    process.start()
    results.get()
    yield intervals
    stop.set()
    intervals += results.get()
    process.join()


def durations_ms(intervals, excluded=()):
    """Returns the sorted lengths of intervals, without their overlap with the excluded intervals."""
    return sorted(1000 * (end - start - sum(max(0, min(end, last) - max(start, first)) for first, last in excluded))
                  for start, end in intervals)


def catch_up(group):
    leader = group.settle()
    offset = int(leader.info()["master_repl_offset"])
    for member in group.followers():
        until(lambda: int(member.info()["master_repl_offset"]) >= offset, "a follower has caught up", PATIENCE_S)
    return leader


def run(leader, request):
    with contextlib.closing(leader.client()) as client:
        client.connection.settimeout(PATIENCE_S)
        client.connection.sendall(request)
        return client.read()


def fill(group, script, key, count):
    for first in range(0, count, 10000):
        run(group.leader(), encode("EVAL", script, 1, key, first, min(first + 10000, count)))


def measure(group, name, *command):
    leader = catch_up(group)
    term, request = int(leader.info()["group_term"]), encode(*command)
    stop = multiprocessing.Event()
    with recorded(stop, probe_disk) as syncs, recorded(stop, write_others, leader) as writes:
        began = time.monotonic()
        reply = run(leader, request)
        took_s = time.monotonic() - began
        elections = int(catch_up(group).info()["group_term"]) - term
        stop.wait(1)  # The measurement includes the second after the change.
    waits = durations_ms(writes)
    stalls = [(start, end) for start, end in syncs if end - start > STALL_S]
    print(f"{name:20} {took_s:6.1f} s {len(waits):8} writes  p99.9 {waits[len(waits) * 999 // 1000]:5.1f} ms  "
          f"longest {waits[-1]:5.1f} ms  disk {durations_ms(syncs)[-1]:5.1f} ms  "
          f"without stalls {durations_ms(writes, stalls)[-1]:5.1f} ms  {elections} elections  {reply!s:.30}", flush=True)


def sorted_set(group, options):
    fill(group, FILL_SORTED_SET, "source", options.elements)
    # The weight changes every member. Without it, the pages would only be copied.
    measure(group, "ZUNIONSTORE", "ZUNIONSTORE", "result", 1, "source", "WEIGHTS", 2)
    measure(group, "the same in a script", "EVAL", "return redis.call('ZUNIONSTORE', 'result', 1, 'source', 'WEIGHTS', 2)", 0)
    measure(group, "ZREMRANGEBYSCORE", "ZREMRANGEBYSCORE", "source", 0, options.elements * 9 // 10)


def plain_set(group, options):
    fill(group, FILL_SET, "source", options.elements)
    measure(group, "SUNIONSTORE", "SUNIONSTORE", "result", "source")


def flush(group, options):
    fill(group, FILL_KEYS, "unused", options.elements)
    measure(group, "FLUSHALL", "FLUSHALL")


def script(group, options):
    measure(group, "script", "EVAL", PUSH, 1, "result", options.elements)


def string(group, options):
    measure(group, "SET", "SET", "result", random.randbytes(1 << 20) * options.megabytes)


def noise(group, options):
    measure(group, "PING", "PING")


def main():
    cases = {case.__name__: case for case in (noise, sorted_set, plain_set, flush, script, string)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--elements", type=int, default=10_000_000)
    parser.add_argument("--megabytes", type=int, default=200)
    parser.add_argument("cases", nargs="*", help=", ".join(cases))
    options = parser.parse_args()
    for name in options.cases or cases:
        with Group(options.server, "--script-memory-limit", "4gb", election_ms=500) as group:
            cases[name](group, options)
            for member in group.members:
                member.kill()


if __name__ == "__main__":
    main()
