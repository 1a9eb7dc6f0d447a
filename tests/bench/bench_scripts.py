#!/usr/bin/python3
"""Compares scripts with Redis and Valkey: processor time, scaling to two threads, and the cost of an endless script.

    bench_scripts.py --server BLITZDB_SERVER --redis PROGRAM [--valkey PROGRAM] [--floor NETWORK_FLOOR]
                     [--work-floor WORK_FLOOR] [--parts cpu,threads,endless]

cpu      processor time of the server for an EVALSHA; the servers take turns, medians of the rounds. The floors get
         the same requests, and the ratio leaves them out.
threads  scripts a second on different keys. The requests are made beforehand and not answered (CLIENT REPLY OFF),
         so that the client leaves two processors to the server.
endless  p99 of the SETs of another client, which sends one every 0.2 ms, before and while a script loops

Needs redis-benchmark and the module redis.
"""

import argparse
import contextlib
import hashlib
import socket
import statistics
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event
from time import monotonic

import redis
from bench_collections import ANY, cpu_us, print_head, print_row, running
from server_peers import RESP_PEERS, known_commands

KEYS = 10000
# A script, the arguments after its SHA, and Lua code that creates the data for a number `n`.
SCRIPTS = {
    "counter": ("""local n = redis.call('incr', KEYS[1])
        if n == 1 then redis.call('pexpire', KEYS[1], ARGV[1]) end return n""", f"1 count:{ANY} 600000", ""),
    "lock's release": ("""if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end
        return 0""", f"1 lock:{ANY} token", "redis.call('set', 'lock:' .. n, 'token')"),
    "queue's move": ("""local id = redis.call('rpoplpush', KEYS[1], KEYS[1] .. ':active')
        if not id then return end
        redis.call('set', 'job:' .. id .. ':lock', ARGV[1], 'px', 600000)
        redis.call('hincrby', 'job:' .. id, 'attempts', 1)
        return redis.call('hgetall', 'job:' .. id)""", f"1 wait:{ANY} token",
                     """redis.call('lpush', string.format('wait:%012d', n % 100), n)
        redis.call('hset', 'job:' .. n, 'name', 'mail', 'data', string.rep('d', 40))"""),
}
# The range of the random numbers: few locks are released twice, and no queue runs dry.
SPANS = {"counter": KEYS, "lock's release": 100000, "queue's move": 100}
ENDLESS = {
    "computes": "while true do end",
    "reads": "while true do redis.call('get', 'k') end",
    "writes": "while true do redis.call('incr', 'k') end",
}


def prepare(server, title, count):
    """Creates the data for `count` calls, and returns the command."""
    text, arguments, making = SCRIPTS[title]
    if server.name.endswith("floor"):
        with redis.Redis(port=server.port) as client:
            client.script_load(text)
        return f"EVALSHA {hashlib.sha1(text.encode()).hexdigest()} {arguments}"
    with redis.Redis(port=server.port) as client:
        client.flushall()
        pipeline = client.pipeline(transaction=False)
        for first in range(0, max(SPANS[title], count * 5 // 4), 50):
            pipeline.eval(f"for i = 0, 49 do local n = string.format('%012d', ARGV[1] + i) {making} end", 0, first)
        pipeline.execute()
        return f"EVALSHA {client.script_load(text)} {arguments}"


def measure_cpu(options, names):
    print_head("us for a script", names)
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(running(options, name, 0)) for name in names]
        for title, span in SPANS.items():
            for pipeline, count in (1, 16000), (16, 32000):
                rounds = [[cpu_us(server, f"-P {pipeline} {prepare(server, title, count)}", span, count)
                           for server in servers]
                          for _ in range(options.rounds)]
                times = [statistics.median(column) for column in zip(*rounds)]
                best_peer = min(time for name, time in zip(names, times) if name in RESP_PEERS)
                print_row(f"{title}, pipeline {pipeline}", times, times[0] / best_peer)


def pour(link, requests, times):
    link.sendall(b"CLIENT REPLY OFF\r\n")
    for _ in range(times):
        link.sendall(requests)
    link.sendall(b"CLIENT REPLY ON\r\n")
    link.recv(100)


def thousands_a_second(options, threads, times=30):
    with running(options, "BlitzDB", "0,1", "--threads", str(threads)) as server, contextlib.ExitStack() as stack:
        command, packer = prepare(server, "counter", 0), redis.Connection()
        loads = [b"".join(packer.pack_commands(command.replace(ANY, f"{own}:{n}").split() for n in range(KEYS)))
                 for own in range(2)]
        links = [stack.enter_context(socket.create_connection(("127.0.0.1", server.port))) for _ in loads]
        start = monotonic()
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(pour, links, loads, (times, times)))
        return 2 * times * KEYS / (monotonic() - start) / 1000


def measure_threads(options, _names):
    print_head("thousand scripts a second", ["two threads", "one"])
    rounds = [[thousands_a_second(options, threads) for threads in (2, 1)] for _ in range(options.rounds)]
    print_row("counter", [statistics.median(column) for column in zip(*rounds)])


def p99_us(server):
    taken = []
    with socket.create_connection(("127.0.0.1", server.port)) as link:
        for number in range(1500):
            Event().wait(0.0002)
            start = monotonic()
            link.sendall(b"SET other%d 1\r\n" % number)
            link.recv(100)
            taken.append(monotonic() - start)
    return statistics.quantiles(taken, n=100)[98] * 1e6


def beside_and_alone(options, text):
    with running(options, "BlitzDB", "0,1") as server, socket.create_connection(("127.0.0.1", server.port)) as link:
        alone = p99_us(server)
        link.sendall(f'EVAL "{text}" 0\r\n'.encode())
        return p99_us(server), alone


def measure_endless(options, _names):
    print_head("p99 of others in us, while a script", ["beside it", "alone"])
    for title, text in ENDLESS.items():
        rounds = [beside_and_alone(options, text) for _ in range(options.rounds)]
        print_row(title, [statistics.median(column) for column in zip(*rounds)])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in "server", "redis", "valkey", "floor", "work-floor":
        parser.add_argument(f"--{name}", required=name in ("server", "redis"), type=lambda path: str(Path(path).absolute()))
    parser.add_argument("--parts", default="cpu,threads,endless")
    parser.add_argument("--rounds", type=int, default=5)
    parser.set_defaults(memcached=None, dir=None)
    options = parser.parse_args()
    parts = {"cpu": measure_cpu, "threads": measure_threads, "endless": measure_endless}
    for part in options.parts.split(","):
        parts[part](options, list(known_commands(options)))


if __name__ == "__main__":
    main()
