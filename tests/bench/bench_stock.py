#!/usr/bin/python3
"""Measures the server's CPU time for GET and SET under the stock redis-benchmark, beside Redis and Valkey.

    bench_stock.py --server BLITZDB_SERVER --redis PROGRAM [--valkey PROGRAM] [--floor NETWORK_FLOOR]
                   [--work-floor WORK_FLOOR]

redis-benchmark runs with its defaults of 50 clients and values of 3 bytes, on 100,000 keys. It has one processor, and
the server has the other. The servers take turns. A ratio is the median over the rounds, to the better peer of each round.
"""

import argparse
import contextlib
import statistics
import subprocess
from pathlib import Path

from bench_collections import running
from server_peers import RESP_PEERS, Server, known_commands

KEYS = 100000
# The number of requests and the goal for the ratio, by the depth of the pipeline.
LOADS = {16: (400000, 0.45), 1: (50000, 0.85)}


def spent_ns(server: Server) -> int:
    return sum(int(task.read_text().split()[0]) for task in Path(f"/proc/{server.process.pid}/task").glob("*/schedstat"))


def cpu_us(benchmark: str, server: Server, test: str, pipeline: int, count: int) -> float:
    before = spent_ns(server)
    load = f"-p {server.port} -t {test} -P {pipeline} -n {count} -r {KEYS} -q"
    subprocess.run(["taskset", "-c", "1", benchmark, *load.split()], check=True, capture_output=True)
    return (spent_ns(server) - before) / count / 1000


def print_row(title: str, rounds: list[dict[str, float]], goal: float) -> None:
    times = [statistics.median(row[name] for row in rounds) for name in rounds[0]]
    ratios = [statistics.median(row[name] / min(row[peer] for peer in RESP_PEERS if peer in row) for row in rounds)
              for name in rounds[0] if name not in RESP_PEERS]
    print(f"| {title} | {' | '.join(f'{figure:.2f}' for figure in (*times, *ratios, goal))} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in "server", "redis", "valkey", "floor", "work-floor":
        parser.add_argument(f"--{name}", required=name in ("server", "redis"), type=lambda path: str(Path(path).absolute()))
    parser.add_argument("--rounds", type=int, default=5)
    parser.set_defaults(memcached=None, dir=None)
    options = parser.parse_args()
    benchmark = str(Path(options.redis).with_name("redis-benchmark"))
    names = list(known_commands(options))
    columns = ["CPU us for a command", *names, *(f"{name} to the better peer" for name in names if name not in RESP_PEERS), "goal"]
    print(f"| {' | '.join(columns)} |\n|{'---|' * len(columns)}")
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(running(options, name, 0)) for name in names]
        for server in servers:
            cpu_us(benchmark, server, "set", 64, 5 * KEYS)  # This creates nearly all of the keys.
        for pipeline, (count, goal) in LOADS.items():
            for test in "get", "set":
                rounds = [{server.name: cpu_us(benchmark, server, test, pipeline, count) for server in servers}
                          for _ in range(options.rounds)]
                print_row(f"{test.upper()}, pipeline {pipeline}", rounds, goal)


if __name__ == "__main__":
    main()
