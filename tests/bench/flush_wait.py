#!/usr/bin/python3
"""Measures the longest wait of another client while a large database is flushed, in BlitzDB and in Redis.

    flush_wait.py --server build/release/bin/blitzdb-server --redis build/redis-8.8/bin/redis-server [--keys 10000000]
                  [--mode SYNC|ASYNC]

The other client sends GET, SET and DEL to database 1, from just before FLUSHDB until the memory is free. The column
"without a flush" is its longest wait during an equally long time afterwards, which shows the noise of the machine.
The figures in parentheses leave out the stalls of the machine (client_wait.py). Either server may be left out.
"""

import argparse
import gc
import select
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "integration/support"))
from client_wait import longest_wait  # noqa: E402
from expiry_delay import EVERY, add_server_options, fill, servers  # noqa: E402
from wire import client_of, encode  # noqa: E402

MODES = ("SYNC", "ASYNC")


def measure(name, server, keys, mode):
    flusher, other = client_of(server), client_of(server)
    fill(name, flusher, keys, EVERY["tenth"])
    other.ask("SELECT", 1)

    def is_freed():
        has_replied = bool(select.select([flusher.connection], [], [], 0)[0])
        return has_replied and int(other.info("memory")["lazyfree_pending_objects"]) == 0

    began = time.perf_counter()
    during = longest_wait(other, is_freed, lambda: flusher.connection.sendall(encode("FLUSHDB", mode)))
    took_s = time.perf_counter() - began
    quiet = longest_wait(other, lambda: time.perf_counter() > began + 2 * took_s)
    print("| %s | %s | %s | %s | %.1f |" % (name, mode, during, quiet, took_s), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    add_server_options(parser)
    parser.add_argument("--mode", choices=MODES, action="append", help="runs only this case")
    options = parser.parse_args()
    gc.disable()
    print("| server | FLUSHDB | longest wait, ms | without a flush, ms | until all is freed, s |\n|---|---|---|---|---|")
    for mode in options.mode or MODES:
        for name, server in servers(options):
            measure(name, server, options.keys, mode)


if __name__ == "__main__":
    main()
