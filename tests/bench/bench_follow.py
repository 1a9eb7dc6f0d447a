#!/usr/bin/python3
"""Measures `import --follow` beside a replica of Redis 8.8: the first copy, and the lag at the full write rate.

    bench_follow.py --bin build/release/bin [--keys 1000000] [--writes 5000000] [--rounds 3]

The copy lasts from the start of the replication until the master's WAIT returns. Then redis-benchmark sends pipelined
SETs, and the time from its end until WAIT returns is the lag. The target and the replica keep their data in memory only.
"""

import argparse
import contextlib
import os
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[:0] = [str(ROOT / "tests/integration" / name) for name in ("support", "tools")]
from import_follow import Import, run  # noqa: E402
from import_sources import start_redis  # noqa: E402
from rdb_out import Place, program  # noqa: E402
from wire import client_of, expect  # noqa: E402


def await_replica(source):
    """Returns the time at which the replica has applied a new write.

    A write from before the replica connected has no offset, so the first WAIT can return while the replica is loading.
    """
    for _ in range(2):
        run(source, "SET marker 1")
        while source.client.ask("WAIT", 1, 1000) != 1:
            pass
    return time.monotonic()


def measure(options, follower):
    with contextlib.closing(Place(options)) as place:
        source = start_redis(place, "redis-8.8", "--enable-debug-command", "yes",
                             "--client-output-buffer-limit", "replica 0 0 0")
        run(source, ("DEBUG", "POPULATE", options.keys, "key", 32))
        target = place.blitzdb() if follower == "BlitzDB" else start_redis(place, "redis-8.8")
        begin = time.monotonic()
        if follower == "BlitzDB":
            Import(place, source.url, "-p", target.port)
        else:
            run(target, ("REPLICAOF", "127.0.0.1", source.port))
        copied = await_replica(source)
        load = [program(place, "redis-8.8", "benchmark"), "-p", source.port, "-t", "set", "-P", 100, "-c", 8, "-d", 32,
                "-r", options.keys, "-n", options.writes]
        subprocess.run([str(word) for word in load], stdout=subprocess.DEVNULL, check=True)
        written = time.monotonic()
        lag_s = await_replica(source) - written
        expect(client_of(target).ask("DBSIZE") == source.client.ask("DBSIZE"), "the numbers of keys differ")
        print("%-8s first copy %6.2f s, %9.0f writes/s, lag at their end %6.0f ms" % (
            follower, copied - begin, options.writes / (written - copied), lag_s * 1000), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True, type=os.path.abspath)
    for name, default in (("--keys", 1000000), ("--writes", 5000000), ("--rounds", 3)):
        parser.add_argument(name, type=int, default=default)
    options = parser.parse_args()
    options.server, options.cli = (os.path.join(options.bin, name) for name in ("blitzdb-server", "blitzdb-cli"))
    options.builds = ROOT / "build"
    for _ in range(options.rounds):
        for follower in ("Redis", "BlitzDB"):
            measure(options, follower)


if __name__ == "__main__":
    main()
