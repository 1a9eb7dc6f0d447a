#!/usr/bin/python3
"""Measures the CPU time of a durable SET for several value sizes, in one server and in a Raft group.

    bench_value_sizes.py --redis build/redis-8.8/bin/redis-server build/release/bin/blitzdb-server...

Every server syncs each write. The peer of a group of three is Redis with two replicas, which does less work, because
it neither waits for its replicas nor encrypts. The CPU time covers all servers and their child processes, so it includes
snapshots and AOF rewrites. Figures and ratios to Redis are medians of the rounds.
"""

import argparse
import contextlib
import os
import statistics
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "integration/support"))
from bench_group import RedisMember  # noqa: E402
from group_process import Group, Member, until  # noqa: E402

DATA_BYTES = 50_000_000
ROUND_BYTES = 300_000_000
ROUND_WRITES_MAX = 30_000
DURABLE = "appendonly yes", "appendfsync always", 'save ""'
REDIS_ONLY = "auto-aof-rewrite-min-size 256mb", "repl-diskless-sync-delay 0", "client-output-buffer-limit replica 0 0 0"
GROUP_SETTINGS = {"group": (), "encrypted": ("--group-secret", "for-the-benchmark-only")}


def start_server(stack: contextlib.ExitStack, program: str, *settings: str) -> Member:
    server = RedisMember(program, *DURABLE, *settings)
    stack.callback(server.discard)
    server.start()
    return server


def start_blitzdb(stack: contextlib.ExitStack, program: str, setup: str) -> list[Member]:
    """Returns the servers of a setup. The first one accepts writes."""
    if setup == "single":
        return [start_server(stack, program)]
    group = stack.enter_context(Group(program, *GROUP_SETTINGS[setup]))
    return [group.leader(), *group.followers()]


def start_redis(stack: contextlib.ExitStack, program: str, setup: str) -> list[Member]:
    primary = start_server(stack, program, *REDIS_ONLY)
    source = f"replicaof {primary.host} {primary.port}"
    replicas = [start_server(stack, program, *REDIS_ONLY, source) for _ in range(0 if setup == "single" else 2)]
    until(lambda: all(replica.info()["master_link_status"] == "up" for replica in replicas), "the replicas follow")
    return [primary, *replicas]


def cpu_us(servers: list[Member]) -> float:
    stats = [Path(f"/proc/{server.process.pid}/stat").read_text().rpartition(")")[2].split() for server in servers]
    return sum(int(ticks) for stat in stats for ticks in stat[11:15]) * 1e6 / os.sysconf("SC_CLK_TCK")


def measure(options: argparse.Namespace, servers: list[Member], size: int) -> float:
    """Returns the CPU time of one SET of random bytes, in microseconds."""
    writes, before = min(ROUND_BYTES // size, ROUND_WRITES_MAX), cpu_us(servers)
    words = [Path(options.redis).with_name("redis-benchmark"), "-p", servers[0].port, "-c", options.clients, "-n", writes]
    words += ["-r", DATA_BYTES // size, "-x", "SET", "key:__rand_int__"]
    subprocess.run(list(map(str, words)), input=os.urandom(size), stdout=subprocess.DEVNULL, check=True)
    with contextlib.closing(servers[0].client()) as client:
        client.ask("INCR", "rounds")
        client.ask("WAIT", len(servers) - 1, 0)
    until(lambda: all(server.info("persistence")["aof_rewrite_in_progress"] == "0" for server in servers), "rewrites end")
    return (cpu_us(servers) - before) / writes


def compare(options: argparse.Namespace, setup: str, size: int) -> None:
    with contextlib.ExitStack() as stack:
        competitors = [start_blitzdb(stack, program, setup) for program in options.servers]
        competitors.append(start_redis(stack, options.redis, setup))
        warm_up, *rounds = [[measure(options, each, size) for each in competitors] for _ in range(1 + options.rounds)]
    cells = []
    for costs in zip(*rounds):
        ratio = statistics.median(cost / figures[-1] for cost, figures in zip(costs, rounds))
        cells.append(f"{statistics.median(costs):,.0f} µs ({ratio:.2f})")
    print(f"| {setup}, {size:,} bytes | {' | '.join(cells)} |", flush=True)


def main() -> None:
    setups = ["single", *GROUP_SETTINGS]
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("servers", nargs="+")
    parser.add_argument("--redis", required=True, help="redis-server, with redis-benchmark in the same folder")
    parser.add_argument("--setups", nargs="+", choices=setups, default=setups)
    parser.add_argument("--sizes", nargs="+", type=int, default=[1000, 10_000, 100_000, 1_000_000])
    parser.add_argument("--clients", type=int, default=50)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    print("| | %s | Redis |\n|---|---|%s" % (" | ".join(options.servers), "---|" * len(options.servers)))
    for setup in options.setups:
        for size in options.sizes:
            compare(options, setup, size)


if __name__ == "__main__":
    main()
