#!/usr/bin/python3
"""Measures how late the `expired` event comes among many other keys, in BlitzDB and in Redis.

    expiry_delay.py --server build/release/bin/blitzdb-server --redis build/redis-8.8/bin/redis-server [--keys 10000000]
                    [--deadlines none|tenth|all]

The other keys are loaded first; none, a tenth or all of them have a distant deadline. Then 200 keys expire within two
seconds, and nobody reads them. An event that has not come after --patience seconds counts with that delay. Either
server may be left out.
"""

import argparse
import socket
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "integration/support"))
from redis_process import RedisProcess  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import client_of, expect  # noqa: E402

PROBES = 200
KEYS_PER_SCRIPT = 10000
FILL = """for i = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[4]) do
    if ARGV[3] ~= '0' and i % ARGV[3] == 0 then redis.call('SET', 'k' .. i, 'value', 'EX', 100000 + i % 1000)
    else redis.call('SET', 'k' .. i, 'value') end
end"""
EVERY = {"none": 0, "tenth": 10, "all": 1}


def add_server_options(parser):
    parser.add_argument("--server")
    parser.add_argument("--redis")
    parser.add_argument("--keys", type=int, default=10_000_000)


def servers(options):
    """Yields the name and a fresh process of each server that the options name."""
    if options.server is None and options.redis is None:
        sys.exit("give --server, --redis or both")
    if options.server is not None:
        with stopped_at_end(ServerProcess(options.server)) as server:
            yield "BlitzDB", server
    if options.redis is not None:
        program = str(Path(options.redis).resolve())
        with stopped_at_end(RedisProcess("--enable-debug-command", "local", program=program)) as server:
            yield "Redis", server


def fill(name, client, keys, every):
    """Writes `keys` keys. Each `every`-th has a distant deadline, or none has if `every` is 0."""
    step = 1
    if name == "Redis" and every != 1:  # DEBUG POPULATE is faster than a script, but cannot set deadlines.
        step, lasting = every, keys - keys // every if every > 0 else keys
        client.connection.settimeout(None)
        expect(client.ask("DEBUG", "POPULATE", lasting, "", len("value")) == b"OK", "Redis has made the keys")
    for first in range(0, keys if step > 0 else 0, KEYS_PER_SCRIPT):
        client.ask("EVAL", FILL, 0, first, first + KEYS_PER_SCRIPT - 1, every, step)


def delays_ms(server, patience_s):
    client, listener = client_of(server), client_of(server)
    client.ask("CONFIG", "SET", "notify-keyspace-events", "Ex")
    listener.ask("SUBSCRIBE", "__keyevent@0__:expired")
    first_ms = int(time.time() * 1000) + 500
    for number in range(PROBES):
        client.ask("SET", first_ms + 10 * number, "", "PXAT", first_ms + 10 * number)
    end, delays = time.time() + 2.5 + patience_s, []
    try:
        while len(delays) < PROBES:
            listener.connection.settimeout(max(end - time.time(), 0.001))
            deadline_ms = int(listener.read()[2])
            delays.append(time.time() * 1000 - deadline_ms)
    except socket.timeout:
        delays += [patience_s * 1000] * (PROBES - len(delays))
    return sorted(delays)


def measure(name, server, options, share):
    client = client_of(server)
    fill(name, client, options.keys, EVERY[share])
    per_key = int(client.info("memory")["used_memory"]) / client.ask("DBSIZE")
    delays = delays_ms(server, options.patience)
    median, p99 = delays[PROBES // 2], delays[PROBES * 99 // 100 - 1]
    print("| %s | %s | %.0f | %.0f | %.1f |" % (name, share, median, p99, per_key), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    add_server_options(parser)
    parser.add_argument("--deadlines", choices=EVERY, action="append", help="runs only this case")
    parser.add_argument("--patience", type=float, default=5)
    options = parser.parse_args()
    print("| server | distant deadlines | median ms | p99 ms | bytes per key |\n|---|---|---|---|---|")
    for share in options.deadlines or EVERY:
        for name, server in servers(options):
            measure(name, server, options, share)


if __name__ == "__main__":
    main()
