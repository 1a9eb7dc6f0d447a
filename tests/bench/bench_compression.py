#!/usr/bin/python3
"""Measures what `value-compression` saves and costs, on Debian's package records.

    apt-cache dumpavail | bench_compression.py --server build/release/bin/blitzdb-server [--rounds 5] [--gigabytes 1]

Each figure compares servers that hold the same data and differ only in the setting. They take turns in short rounds.
Memory is `used_memory` after compression and compaction have come to rest. CPU is that of all the server's threads.
A wait in parentheses leaves out the stalls of the machine (client_wait.py).
"""

import argparse
import contextlib
import gc
import itertools
import json
import os
import random
import socket
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "integration/support"))
from client_wait import longest_wait  # noqa: E402
from group_process import until  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import Client, client_of, connect, encode  # noqa: E402

CONNECTIONS, PIPELINE, GETS_PER_ROUND = 16, 16, 200000
END = encode("ECHO", "end of the batch")
ROOM = bytearray(1 << 20)


def read_batch(connection: socket.socket) -> None:
    tail = b""
    while not tail.endswith(b"end of the batch\r\n"):
        size = connection.recv_into(ROOM)
        tail = tail[-20:] + ROOM[max(0, size - 20):size]


def memory(client: Client) -> dict[str, int]:
    return {name: int(value) for name, value in client.info("memory").items() if value.isdigit()}


def memory_at_rest(server: ServerProcess) -> int:
    """Returns `used_memory` once it has not changed for two seconds."""
    client, used, since = client_of(server), 0, time.monotonic()

    def rests() -> bool:
        nonlocal used, since
        now = memory(client)
        if now["blitzdb_compression_running"] or now["used_memory"] != used:
            used, since = now["used_memory"], time.monotonic()
        return time.monotonic() - since > 2

    until(rests, "the memory comes to rest")
    return used


@contextlib.contextmanager
def filled(program: str, codecs: list[str], values: list[bytes], count: int,
           command: tuple[str, ...] = ("SET",)) -> Iterator[list[ServerProcess]]:
    """Starts one server for each codec. Each has `count` keys, which repeat the values if they are too few."""
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(stopped_at_end(ServerProcess(program, "--threads", "1", "--value-compression", codec)))
                   for codec in codecs]
        connections = [connect(server) for server in servers]
        for first in range(0, count, 1000):
            batch = b"".join(encode(command[0], "package:%d" % i, *command[1:], values[i % len(values)])
                             for i in range(first, min(count, first + 1000)))
            for connection in connections:
                connection.sendall(batch + END)
                read_batch(connection)
        yield servers


def cpu_ns(server: ServerProcess) -> int:
    tasks = "/proc/%d/task/" % server.process.pid
    return sum(int(Path(tasks + task + "/schedstat").read_text().split()[0]) for task in os.listdir(tasks))


def play(server: ServerProcess, batches: list[bytes]) -> float:
    """Returns the server's microseconds of CPU time for each command."""
    connections, before = [connect(server) for _ in range(CONNECTIONS)], cpu_ns(server)
    for first in range(0, len(batches) - CONNECTIONS + 1, CONNECTIONS):
        for connection, batch in zip(connections, batches[first:first + CONNECTIONS]):
            connection.sendall(batch)
        for connection in connections:
            read_batch(connection)
    return (cpu_ns(server) - before) / 1000 / (len(batches) * PIPELINE)


def compare_cpu(name: str, servers: list[ServerProcess], command: Callable[[], bytes], rounds: int) -> None:
    """Prints the CPU time of each server as a multiple of the first one's. Three rounds warm the servers up."""
    times = []
    for _ in range(3 + rounds):
        batches = [b"".join(command() for _ in range(PIPELINE)) + END for _ in range(GETS_PER_ROUND // PIPELINE)]
        times.append([play(server, batches) for server in servers])
    ratios = [statistics.median(turn[i] / turn[0] for turn in times[3:]) for i in range(1, len(servers))]
    print("| %s | %.2f µs | %s |" % (name, statistics.median(turn[0] for turn in times[3:]),
                                     " | ".join("%.2f" % ratio for ratio in ratios)), flush=True)


def compare_memory(name: str, servers: list[ServerProcess]) -> None:
    used = [memory_at_rest(server) for server in servers]
    print("| %s | %.0f MiB | %s |" % (name, used[0] / 2 ** 20, " | ".join("%.3f" % (each / used[0]) for each in used[1:])),
          flush=True)


def measure_wait(program: str, records: list[bytes], count: int) -> None:
    with filled(program, ["no"], records, count) as (server,):
        client, other = client_of(server), client_of(server)
        for codec in ("lz4", "zstd"):
            began = time.perf_counter()
            during = longest_wait(other, lambda: memory(client)["blitzdb_compression_running"] == 0,
                                  lambda: client.ask("CONFIG", "SET", "value-compression", codec))
            took_s = time.perf_counter() - began
            memory_at_rest(server)
            end = time.perf_counter() + took_s
            quiet = longest_wait(other, lambda: time.perf_counter() > end)
            print("%s converts %d values in %.1f s. A client waits at most %s ms, and %s ms in as long a time afterwards."
                  % (codec, count, took_s, during, quiet), flush=True)


def as_json(record: bytes) -> bytes:
    fields = (line.partition(": ") for line in record.decode(errors="replace").replace("\n ", " ").split("\n"))
    return json.dumps({name: value for name, _, value in fields}).encode()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--gigabytes", type=float, default=1, help="the data that is compressed while a client waits")
    options = parser.parse_args()
    records = [record for record in sys.stdin.buffer.read().split(b"\n\n") if record]
    if len(records) < 1000:
        sys.exit("The input has fewer than 1,000 packages. Run apt-get update first.")
    gc.disable()
    dice, count, codecs = random.Random(1), len(records), ["no", "lz4", "zstd"]
    weights = list(itertools.accumulate(1 / rank for rank in range(1, count + 1)))
    by_rank = dice.sample(range(count), count)
    print("| | no | lz4 / no | zstd / no |\n|---|---|---|---|")
    with filled(options.server, codecs, records, count) as servers:
        compare_memory("memory, %d records" % count, servers)
        compare_cpu("GET, uniform", servers, lambda: encode("GET", "package:%d" % dice.randrange(count)), options.rounds)
        compare_cpu("GET, Zipf 1.0", servers,
                    lambda: encode("GET", "package:%d" % dice.choices(by_rank, cum_weights=weights)[0]), options.rounds)
        compare_memory("memory after these GETs", servers)
        compare_cpu("SET, uniform", servers,
                    lambda: encode("SET", "package:%d" % dice.randrange(count), dice.choice(records)), options.rounds)
    with filled(options.server, codecs, records, count) as servers:
        for server in servers:
            memory_at_rest(server)
        compare_cpu("GETEX, uniform", servers,
                    lambda: encode("GETEX", "package:%d" % dice.randrange(count), "EX", 3600), options.rounds)
    with filled(options.server, codecs, [record[:250] for record in records], count) as servers:
        compare_memory("memory, their first 250 bytes", servers)
    with filled(options.server, codecs, [as_json(record) for record in records], count, ("JSON.SET", "$")) as servers:
        compare_memory("memory, as JSON documents", servers)
    noise = [dice.randbytes(len(record)) for record in records]
    with filled(options.server, codecs, noise, count) as servers:
        compare_memory("memory, random bytes", servers)
        compare_cpu("GET, random bytes", servers, lambda: encode("GET", "package:%d" % dice.randrange(count)), options.rounds)
    if options.gigabytes > 0:
        measure_wait(options.server, records, int(options.gigabytes * 1e9 * count / sum(map(len, records))))


if __name__ == "__main__":
    main()
