#!/usr/bin/python3
"""Measures how long servers take to start from a snapshot of collections.

    bench_reload.py [--elements 1000000] [--rounds 5] build/release/bin/blitzdb-server build/redis-8.8/bin/redis-server

Each server is filled with the same collections, and saves its own snapshot. The servers then take turns to start from
their files, which are in the page cache. The times are medians, and the CPU time is that of all threads.
"""

import argparse
import contextlib
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "integration/support"))
from wire import Client, expect  # noqa: E402

# These are the arguments of the call that adds the element `name` with the number `i` to the collection `key`.
ADDITIONS = {
    "hash": "'HSET', key, name, i",
    "set": "'SADD', key, name",
    "sorted set": "'ZADD', key, i, name",
    "list": "'RPUSH', key, name",
    "stream": "'XADD', key, '*', 'field', name",
}
SCRIPT = """for i = ARGV[1], ARGV[2] - 1 do
    local key, name = 'key:' .. math.floor(i / ARGV[3]), redis.sha1hex(i):sub(1, 16)
    redis.call(%s)
end"""
BATCH = 10000


@contextlib.contextmanager
def running(program: str, folder: str) -> Iterator[Client]:
    """Starts a server, and connects once it has loaded its files. The server is killed at the end."""
    path = folder + "/socket"
    command = [program, "--port", "0", "--unixsocket", path, "--dir", folder, "--appendonly", "no", "--save", ""]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        try:
            expect(any(b"Ready to accept" in line for line in process.stdout or ()), program + " did not start")
            with socket.socket(socket.AF_UNIX) as connection:
                connection.connect(path)
                yield Client(None, connection=connection)
        finally:
            process.kill()


def fill(client: Client, kind: str, elements: int, size: int) -> None:
    for first in range(0, elements, BATCH):
        reply = client.ask("EVAL", SCRIPT % ADDITIONS[kind], 0, first, min(elements, first + BATCH), size)
        expect(reply is None, "filling has failed: %r" % reply)
    expect(client.ask("SAVE") == b"OK", "SAVE has failed")


def measure(program: str, folder: str, keys: int) -> tuple[float, float, float]:
    """Returns the elapsed seconds and the CPU seconds of one start, and `used_memory` in MiB."""
    began = time.perf_counter()
    with running(program, folder) as client:
        elapsed_s = time.perf_counter() - began
        expect(client.ask("DBSIZE") == keys, "keys are missing")
        info = client.info("cpu", "memory")
        return elapsed_s, float(info["used_cpu_sys"]) + float(info["used_cpu_user"]), int(info["used_memory"]) / 2 ** 20


def compare(options: argparse.Namespace, kind: str, size: int) -> None:
    with contextlib.ExitStack() as stack:
        servers = [(program, stack.enter_context(tempfile.TemporaryDirectory())) for program in options.servers]
        for server in servers:
            with running(*server) as client:
                fill(client, kind, options.elements, size)
        keys = (options.elements + size - 1) // size
        rounds = [[measure(*server, keys) for server in servers] for _ in range(options.rounds)]
    cells = ["%.2f s, %.2f s CPU, %.0f MiB" % tuple(map(statistics.median, zip(*starts))) for starts in zip(*rounds)]
    print("| %s of %d | %s |" % (kind, size, " | ".join(cells)), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("servers", nargs="+")
    parser.add_argument("--elements", type=int, default=1000000, help="the elements of all collections together")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    print("| | %s |\n|---|%s" % (" | ".join(options.servers), "---|" * len(options.servers)))
    for kind in ADDITIONS:
        for size in (10, 100, options.elements):
            compare(options, kind, size)


if __name__ == "__main__":
    main()
