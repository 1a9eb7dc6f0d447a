#!/usr/bin/python3
"""Measures how late the `expired` event comes among many other keys, in BlitzDB and in Redis.

    expiry_delay.py --server build/release/bin/blitzdb-server --redis build/redis-8.8/bin/redis-server [--keys 10000000]

The other keys are loaded first; none, a tenth or all of them have a distant deadline. Then 200 keys expire within two
seconds, and nobody reads them. An event that has not come after --patience seconds counts with that delay.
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
from wire import client_of  # noqa: E402

PROBES = 200
KEYS_PER_SCRIPT = 10000
FILL = """for i = tonumber(ARGV[1]), tonumber(ARGV[2]) do
    if ARGV[3] ~= '0' and i % ARGV[3] == 0 then redis.call('SET', 'k' .. i, 'value', 'EX', 100000 + i % 1000)
    else redis.call('SET', 'k' .. i, 'value') end
end"""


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


def measure(name, server, options, every):
    client = client_of(server)
    for first in range(0, options.keys, KEYS_PER_SCRIPT):
        client.ask("EVAL", FILL, 0, first, first + KEYS_PER_SCRIPT - 1, every)
    per_key = int(client.info("memory")["used_memory"]) / client.ask("DBSIZE")
    delays = delays_ms(server, options.patience)
    share = {0: "none", 10: "a tenth", 1: "all"}[every]
    median, p99 = delays[PROBES // 2], delays[PROBES * 99 // 100 - 1]
    print("| %s | %s | %.0f | %.0f | %.1f |" % (name, share, median, p99, per_key), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", required=True)
    parser.add_argument("--keys", type=int, default=10_000_000)
    parser.add_argument("--patience", type=float, default=5)
    options = parser.parse_args()
    print("| server | distant deadlines | median ms | p99 ms | bytes per key |\n|---|---|---|---|---|")
    for every in (0, 10, 1):
        with stopped_at_end(ServerProcess(options.server)) as server:
            measure("BlitzDB", server, options, every)
        with stopped_at_end(RedisProcess(program=str(Path(options.redis).resolve()))) as server:
            measure("Redis", server, options, every)


if __name__ == "__main__":
    main()
