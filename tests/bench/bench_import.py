#!/usr/bin/python3
"""Imports an RDB file of small strings into a server, a Raft group and two groups, and verifies each copy.

    bench_import.py --bin build/bench/bin [--redis build/redis-8.8/bin/redis-server] [--keys 1000000]

For comparison, a Redis replica makes a full sync of the same keys, with no delay before the transfer.
"""

import argparse
import contextlib
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "integration/support"))
from group_process import Group, until  # noqa: E402
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import ServerProcess, free_port  # noqa: E402
from wire import client_of  # noqa: E402

PATIENCE_S = 3600
STEP = 1000


def seconds_of(*words):
    begin = time.monotonic()
    subprocess.run([str(word) for word in words], check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - begin


def full_sync(source, replica):
    client, begin = client_of(replica), time.monotonic()
    client.ask("REPLICAOF", "127.0.0.1", source.port)
    until(lambda: client.info("replication").get("master_link_status") == "up", "the replica is up", PATIENCE_S, 0.01)
    return time.monotonic() - begin


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, type=Path)
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("--keys", type=int, default=1000000)
    options = parser.parse_args()
    redis, server, cli = need_redis(options.redis), str(options.bin.resolve() / "blitzdb-server"), options.bin / "blitzdb-cli"
    with contextlib.ExitStack() as stack:

        def running(process):
            stack.callback(process.stop)
            return process

        def measure(name, target):
            at = ("-s", target.socket, "--quiet")
            copy_s = seconds_of(cli, "import", "--rdb", source.folder + "/dump.rdb", "--no-state", *at)
            verify_s = seconds_of(cli, "import", "--from", "unix://" + source.socket, "--verify", *at)
            print("%-24s import %6.2f s, verify %6.2f s" % (name, copy_s, verify_s), flush=True)

        source = running(RedisProcess("--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0", program=redis, port=free_port()))
        client = client_of(source)
        for first in range(0, options.keys, STEP):
            numbers = range(first, min(first + STEP, options.keys))
            client.ask("MSET", *(word for number in numbers for word in (b"key:%d" % number, b"value:%026d" % number)))
        client.ask("SAVE")
        print("%-24s sync   %6.2f s" % ("Redis replica", full_sync(source, running(RedisProcess(program=redis)))))
        measure("server", running(ServerProcess(server, "--dir", "DATA")))
        with Group(server) as group:
            measure("group of three", group.leader())
        with Group(server, size=1) as one, Group(server, size=1) as two:
            seconds_of(cli, "cluster", "move", 0, 8191, two.leader().address, "-p", one.leader().port)
            measure("two groups of one", one.leader())


if __name__ == "__main__":
    main()
