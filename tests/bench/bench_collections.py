#!/usr/bin/python3
"""Compares collections and streams with Redis and Valkey: memory, processor time, and the latency of other clients.

    bench_collections.py --server BLITZDB_SERVER --redis PROGRAM [--valkey PROGRAM] [--parts memory,cpu,waits,streams]

memory  growth of used_memory and of the process for a million elements, in values of each size; payload included
cpu     processor time of the server for a command at pipeline 16; the servers take turns, medians of the rounds
waits   the longest that a SET of another client takes, which sends one every 0.2 ms, with the log on; the lesser of
        two rounds. BlitzDB a second time while it writes one snapshot after the other.
streams memory and cpu for a stream of a million entries

It needs redis-cli, redis-benchmark and the module redis. The last column is the ratio of BlitzDB to the best peer.
"""

import argparse
import contextlib
import functools
import multiprocessing
import socket
import statistics
import subprocess
import tempfile
from pathlib import Path
from threading import Event
from time import monotonic

import redis
from server_peers import Server, known_commands

MILLION = 1000000
ANY = "__rand_int__"
# The command that adds elements, and the arguments for one element.
KINDS = {
    "hash of 10 + 20": ("HSET", "f{0:09} v{0:019}"),
    "set of 16": ("SADD", "m{0:015}"),
    "set of integers": ("SADD", "{0}"),
    "sorted set of 16": ("ZADD", "{0} m{0:015}"),
    "list of 32": ("RPUSH", "e{0:031}"),
}
FIRST = "0" * 12
# A command, the range of its random numbers, and how many are sent.
COMMANDS = {
    "HGET, 100 fields": (f"HGET h{ANY} f000000050", 10000, 100000),
    "HSET, 100 fields": (f"HSET h{ANY} f000000050 {'v' * 20}", 10000, 100000),
    "HGET, 1 M fields": (f"HGET H{FIRST} mem:{ANY}", MILLION, 100000),
    "HSET, 1 M fields": (f"HSET H{FIRST} mem:{ANY} {'v' * 20}", MILLION, 100000),
    "SADD, new members": (f"SADD new mem:{ANY}", 1000 * MILLION, 100000),
    "SISMEMBER, 1 M": (f"SISMEMBER S{FIRST} mem:{ANY}", MILLION, 100000),
    "LPUSH": (f"LPUSH l{FIRST} {'e' * 32}", 1, 100000),
    "RPOP": (f"RPOP l{FIRST}", 1, 100000),
    "ZADD, 1 M": (f"ZADD Z{FIRST} {ANY} mem:{ANY}", MILLION, 50000),
    "ZRANK, 1 M": (f"ZRANK Z{FIRST} mem:{ANY}", MILLION, 50000),
    "ZRANGE, 100 of 1 M": (f"ZRANGE Z{FIRST} 500000 500099", 1, 10000),
    "ZRANGEBYSCORE, 100 of 1 M": (f"ZRANGEBYSCORE Z{FIRST} {ANY} +inf LIMIT 0 100", MILLION, 10000),
    "HGETALL, 100 fields": (f"HGETALL h{ANY}", 10000, 10000),
    "LRANGE, 100": (f"LRANGE l{FIRST} 0 99", 1, 10000),
    "SINTER, 2 x 1,000, 100 shared": (f"SINTER a{FIRST} b{FIRST}", 1, 4000),
}
XADD = f"XADD x * name {'v' * 32}"
XREADGROUP = "XREADGROUP GROUP g c COUNT {} STREAMS x >"
STREAM_COMMANDS = {
    "XADD": (XADD, 1, 100000),
    "XADD, MAXLEN ~ 1000": (XADD.replace("x *", "y MAXLEN ~ 1000 *"), 1, 100000),
    "XRANGE, 100": ("XRANGE x - + COUNT 100", 1, 4000),
    "XREADGROUP, 1": (XREADGROUP.format(1), 1, 50000),
}
# The setup commands, which are not measured, and the command that may delay other clients.
WAITS = {
    "nothing": ("PING", "PING"),
    "COPY of 10 M fields": ("PING", f"COPY B{FIRST} copy"),
    "snapshot": ("PING", "BGSAVE"),
    "SUNIONSTORE, 2 x 500,000": ("PING", f"SUNIONSTORE union s{FIRST} s{1:012}"),
    "SORT ALPHA STORE, 1 M": ("PING", f"SORT l{FIRST} ALPHA STORE sorted"),
    "HGETALL, 1 M fields": ("PING", f"HGETALL h{FIRST}"),
    "DEL of 10 M": ("DEL copy", f"DEL B{FIRST}"),
    "expiry of 10 M": ("PING", f"PEXPIRE C{FIRST} 1"),
    "RENAME over 10 M": ("SET small 1", f"RENAME small D{FIRST}"),
}


def scattered(number):
    return number * 387420489 % (1000 * MILLION)


@functools.lru_cache(maxsize=4)
def rows_of(element, numbers, step):
    return [" ".join(element.format(scattered(n), n, n % 100, scattered(n) % MILLION) for n in numbers[at:at + step])
            for at in range(0, len(numbers), step)]


def fill(server, prefix, kind, size, numbers=range(MILLION)):
    """Creates values of `size` elements. Each element is formatted from a scattered number, its own number, that number
    below 100, and a score.
    """
    command, element, *between = kind
    step = min(size, 100)
    lines = (f"{command} {prefix}{at * step // size:012} {''.join(between)}{row}\r\n"
             for at, row in enumerate(rows_of(element, numbers, step)))
    subprocess.run(["redis-cli", "-p", str(server.port), "--pipe"], input="".join(lines).encode(), check=True,
                   stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def running(options, name, cores, *more):
    with tempfile.TemporaryDirectory(prefix="blitzdb-bench-", dir=options.dir) as folder:
        server = Server(name, "memory", [*known_commands(options)[name][1], *more], cores, folder)
        try:
            server.wait_until_ready()
            yield server
        finally:
            server.process.kill()
            server.process.wait()


def print_row(title, figures, ratio=None):
    ratio = ratio or figures[0] / min(figures[1:])
    print(f"| {title} | {' | '.join(f'{figure:.2f}' for figure in figures)} | {ratio:.2f} |", flush=True)


def print_head(title, names):
    print(f"\n| {title} | {' | '.join(names)} | ratio |\n|{'---|' * (len(names) + 2)}")


def growth(server, work, *arguments):
    """Returns the bytes that `work` adds for each of a million elements, as counted and as resident memory."""
    with redis.Redis(port=server.port) as client:
        used, resident = client.info("memory")["used_memory"], server.resident_mib()
        work(server, *arguments)
        Event().wait(1.5)  # Let the server finish its background cleanup.
        return (client.info("memory")["used_memory"] - used) / MILLION, (server.resident_mib() - resident) * 2**20 / MILLION


def bytes_each(options, name, size, *kinds):
    """Fills the server with each kind in order, and returns the memory that the last kind adds."""
    with running(options, name, 0) as server:
        return [growth(server, fill, "", kind, size) for kind in kinds][-1]


def measure_memory(options, names):
    cases = {f"{title}, {size:,}": (size, kind) for title, kind in KINDS.items()
             for size in ((10, 100, 10000, MILLION) if kind[0] == "HSET" else (10000, MILLION))}
    cases["a field expires: more"] = 10000, KINDS["hash of 10 + 20"], ("HEXPIRE", "f{0:09}", "100000 FIELDS 100 ")
    print_memory(names, {title: [bytes_each(options, name, *case) for name in names] for title, case in cases.items()})


def print_memory(names, rows):
    for column, head in enumerate(("bytes for an element, used_memory", "resident")):
        print_head(head, names)
        for title, figures in rows.items():
            print_row(title, [pair[column] for pair in figures])


def cpu_us(server, command, span, count):
    def spent_ns():
        tasks = Path(f"/proc/{server.process.pid}/task").glob("*/schedstat")
        return sum(int(task.read_text().split()[0]) for task in tasks)

    before = spent_ns()
    load = f"taskset -c 1 redis-benchmark -p {server.port} -P 16 -n {count} -r {span} {command}"
    subprocess.run(load.split(), check=True, capture_output=True)
    return (spent_ns() - before) / count / 1000


def measure_cpu(options, names):
    member = ("SADD", "mem:{1:012}")
    values = [("h", ("HSET", "f{2:09} v{0:019}"), 100), ("H", ("HSET", "mem:{1:012} v{0:019}"), MILLION),
              ("S", member, MILLION), ("Z", ("ZADD", "{3} mem:{1:012}"), MILLION),
              ("l", KINDS["list of 32"], MILLION, range(100000)),
              ("a", member, 1000, range(1000)), ("b", member, 1000, range(900, 1900))]
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(running(options, name, 0)) for name in names]
        for value in values:
            for server in servers:
                fill(server, *value)
        compare_cpu(options, servers, COMMANDS)


def compare_cpu(options, servers, commands):
    print_head("us for a command", [server.name for server in servers])
    for title, case in commands.items():
        rounds = [[cpu_us(server, *case) for server in servers] for _ in range(options.rounds)]
        medians = [statistics.median(column) for column in zip(*rounds)]
        best = medians.index(min(medians[1:]), 1)
        print_row(title, medians, statistics.median(figures[0] / figures[best] for figures in rounds))


def measure_streams(options, names):
    loads = {"stream entry of 4 + 32": (XADD, 1, MILLION), "pending entry": (XREADGROUP.format(10), 1, MILLION // 10)}
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(running(options, name, 0)) for name in names]
        for server in servers:
            ask(server, "XGROUP CREATE x g 0 MKSTREAM")
        print_memory(names, {title: [growth(each, cpu_us, *load) for each in servers] for title, load in loads.items()})
        compare_cpu(options, servers, STREAM_COMMANDS)


def watch(port, has_begun, is_over, longest):
    with socket.create_connection(("127.0.0.1", port)) as link:
        link.sendall(b"PING\r\n")
        link.recv(100)
        has_begun.set()
        while not is_over.wait(0.0002):
            start = monotonic()
            link.sendall(b"SET other%d 1\r\n" % (start * MILLION % 1000))
            link.recv(100)
            longest.value = max(longest.value, monotonic() - start)


def ask(server, command):
    """Sends a command and reads its reply, however long, without parsing it."""
    with socket.create_connection(("127.0.0.1", server.port)) as link:
        link.sendall(f"{command}\r\nQUIT\r\n".encode())
        if link.recv(1) == b"-" and command != "BGSAVE":
            raise SystemExit(f"{server.name} refuses {command}")
        while link.recv(1 << 18):
            pass


def longest_wait_ms(server, before, command, beside_snapshot):
    shared = multiprocessing.Event(), multiprocessing.Event(), multiprocessing.Value("d", 0, lock=False)
    watcher = multiprocessing.Process(target=watch, args=(server.port, *shared))
    ask(server, before)
    watcher.start()
    shared[0].wait()
    ask(server, "BGSAVE" if beside_snapshot else "PING")
    ask(server, command)
    Event().wait(1.5)  # Let the server finish the work that follows the reply.
    shared[1].set()
    watcher.join()
    with redis.Redis(port=server.port) as client:
        while not beside_snapshot and client.info("persistence")["rdb_bgsave_in_progress"]:
            Event().wait(0.2)
    return shared[2].value * 1000


def waits_of(options, name, beside_snapshot=False):
    log = "--dir", "{dir}", "--appendonly", "yes", "--auto-aof-rewrite-percentage", "0"
    with running(options, name, "0,1", *log) as server:
        fill(server, "B", KINDS["hash of 10 + 20"], 10 * MILLION, range(10 * MILLION))
        with redis.Redis(port=server.port) as client:
            payload = client.dump(f"B{FIRST}")  # After a COPY, BlitzDB would have nothing to free.
            for key in "CD":
                client.restore(key + FIRST, 0, payload)
        del payload
        fill(server, "h", KINDS["hash of 10 + 20"], MILLION)
        fill(server, "s", KINDS["set of 16"], MILLION // 2)
        fill(server, "l", KINDS["list of 32"], MILLION)
        Event().wait(2)
        return [longest_wait_ms(server, *case, beside_snapshot) for case in WAITS.values()]


def measure_waits(options, names):
    runs = [(name, False) for name in names] + [("BlitzDB", True)]
    columns = [map(min, zip(*(waits_of(options, *run) for _ in range(options.wait_rounds)))) for run in runs]
    print_head("longest wait, ms", [*names, "BlitzDB beside a snapshot"])
    for title, figures in zip(WAITS, zip(*columns)):
        print_row(title, figures, figures[0] / min(figures[1:-1], default=figures[0]))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in "server", "redis", "valkey":
        parser.add_argument(f"--{name}", required=name == "server", type=lambda path: str(Path(path).absolute()))
    parser.add_argument("--dir", type=lambda path: Path(path).absolute(), help="where the servers' files go")
    parser.add_argument("--parts", default="memory,cpu,waits,streams")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--wait-rounds", type=int, default=2)
    parser.set_defaults(memcached=None, floor=None)
    options = parser.parse_args()
    parts = {"memory": measure_memory, "cpu": measure_cpu, "waits": measure_waits, "streams": measure_streams}
    for part in options.parts.split(","):
        parts[part](options, list(known_commands(options)))


if __name__ == "__main__":
    main()
