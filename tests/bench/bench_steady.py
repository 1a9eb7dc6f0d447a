#!/usr/bin/python3
"""Measures the CPU time and memory of servers under a light, steady load.

    bench_steady.py [--rate 500] build/release/bin/blitzdb-server build/redis-8.8/bin/redis-server

A saturated server hides the cost of its background work, such as expiry and defragmentation. Here one client sends the
same requests to all servers at a fixed rate. The CPU time covers all threads. It is the mean over the whole run, because
background work comes in bursts. The ratios compare each server with the last one.
"""

import argparse
import contextlib
import random
import sys
import time
from collections.abc import Callable, Iterator
from threading import Event

sys.dont_write_bytecode = True
from sweep.session import Session, started  # noqa: E402

WARM_UP_S = 3


def text(size_max: int) -> str:
    return "x" * random.randrange(10, size_max)


def strings(count: int, size_max: int) -> Iterator[str]:
    return (f"SET key:{i} {text(size_max)}" for i in range(count))


def come_and_go(number: int, command: str, value: str) -> list[str]:
    """Creates 2,500 keys in 500 requests, and deletes them in another order in the next 500."""
    if number % 1000 < 500:
        return [f"{command} job:{number * 7 % 500}:{i} {value}" for i in range(5)]
    return [f"DEL job:{number % 500}:{i}" for i in range(5)]


# A workload has the commands that fill the database, and a function that returns the commands of each request.
WORKLOADS: dict[str, tuple[Iterator[str], Callable[[int], list[str]]]] = {
    "idle": (strings(10000, 400), lambda i: []),
    "expiring strings": (strings(10000, 400), lambda i: [f"SET new:{i} {text(400)} PX 500"]),
    "expiring hashes": (strings(10000, 400), lambda i: [f"HSET new:{i} field {text(400)}", f"PEXPIRE new:{i} 500"]),
    "capped stream": (strings(10000, 400), lambda i: [f"XADD events MAXLEN ~ 1000 * field {text(100)}"]),
    "overwritten large strings": (strings(30000, 20000), lambda i: [f"SET key:{random.randrange(30000)} {text(20000)}"]),
    "short-lived strings among many": (strings(1500000, 16), lambda i: come_and_go(i, "SET", text(2000))),
    "short-lived hashes among many": (strings(1500000, 16), lambda i: come_and_go(i, "HSET", "field " + text(2000))),
}


def play(sessions: list[Session], request: Callable[[int], list[str]], numbers: range, rate: int) -> list[float]:
    """Sends the requests with these numbers, and returns each server's CPU time in milliseconds per second."""
    began, before = time.monotonic(), [time.clock_gettime(session.clock) for session in sessions]
    for count, number in enumerate(numbers, 1):
        if commands := request(number):
            for session in random.sample(sessions, len(sessions)):
                session.ask(commands)
        Event().wait(max(0, began + count / rate - time.monotonic()))  # This only sets the rate.
    elapsed_s = time.monotonic() - began
    return [1000 * (time.clock_gettime(session.clock) - cpu_s) / elapsed_s for session, cpu_s in zip(sessions, before)]


def compare(options: argparse.Namespace, name: str) -> None:
    data, request = list(WORKLOADS[name][0]), WORKLOADS[name][1]
    with contextlib.ExitStack() as stack:
        sessions = []
        for program in options.servers:
            server = stack.enter_context(started(program, "blitzdb" in program, False, False, None))
            sessions.append(stack.enter_context(contextlib.closing(Session(server, 1))))
            sessions[-1].load(data)
        first = WARM_UP_S * options.rate
        play(sessions, request, range(first), options.rate)
        costs = play(sessions, request, range(first, first + options.seconds * options.rate), options.rate)
        cells = []
        for session, cost in zip(sessions, costs):
            session.check_errors()
            cells.append(f"{cost:.1f} ms/s ({cost / costs[-1]:.2f}), {session.server.resident_mib():.0f} MiB")
    print("| %s | %s |" % (name, " | ".join(cells)), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("servers", nargs="+")
    parser.add_argument("--rate", type=int, default=500, help="the requests per second")
    parser.add_argument("--seconds", type=int, default=20, help="the duration of each workload")
    options = parser.parse_args()
    print("| | %s |\n|---|%s" % (" | ".join(options.servers), "---|" * len(options.servers)))
    for name in WORKLOADS:
        compare(options, name)


if __name__ == "__main__":
    main()
