#!/usr/bin/python3
"""Measures how long an RDB file of small strings takes from BlitzDB, and from Redis for comparison.

    bench_rdb_out.py --bin build/bench/bin [--redis build/redis-8.8/bin] [--keys 1000000]
"""

import argparse
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "integration/support"))
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import client_of  # noqa: E402

STEP = 1000
RUNS = 3


def fill(server, count):
    client = client_of(server)
    for first in range(0, count, STEP):
        numbers = range(first, min(first + STEP, count))
        client.ask("MSET", *(word for i in numbers for word in ("key:%012d" % i, "value %058d" % i)))


def report(name, *words):
    """Prints the best time of a command that writes the file to standard output."""
    times = []
    for _ in range(RUNS):
        begin = time.monotonic()
        subprocess.run(words, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        times.append(time.monotonic() - begin)
    print("%-40s %6.2f s" % (name, min(times)), flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--bin", type=Path, required=True)
    parser.add_argument("--redis", type=Path, default="build/redis-8.8/bin")
    parser.add_argument("--keys", type=int, default=1000000)
    options = parser.parse_args()
    redis_cli, redis_server = (need_redis(str(options.redis / name)) for name in ("redis-cli", "redis-server"))
    with stopped_at_end(ServerProcess(str(options.bin / "blitzdb-server"))) as server:
        fill(server, options.keys)
        report("redis-cli --rdb from BlitzDB", redis_cli, "-s", server.socket, "--rdb", "-")
        report("blitzdb-cli export", options.bin / "blitzdb-cli", "export", "--format", "rdb", "-s", server.socket)
    with stopped_at_end(RedisProcess("--repl-diskless-sync-delay", "0", "--rdbcompression", "no", program=redis_server)) as server:
        fill(server, options.keys)
        report("redis-cli --rdb from Redis, uncompressed", redis_cli, "-s", server.socket, "--rdb", "-")


if __name__ == "__main__":
    main()
