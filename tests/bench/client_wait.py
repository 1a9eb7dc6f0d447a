"""Measures the longest wait of a client, and how much of it the machine has caused.

The host of a virtual machine stops its processors for 10 ms or more from time to time, which hides a shorter wait
that the server causes. So one watcher on each processor wakes up every half millisecond, with a real-time priority
that no thread of the server can delay. When a watcher wakes up late, its processor was not available to any process.
Without the right to use that priority, only the plain wait is reported.
"""

import multiprocessing
import os
import select
import sys
import time
from collections.abc import Callable
from multiprocessing.connection import Connection
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "integration/support"))
from wire import Client  # noqa: E402

PERIOD_S = 0.0005
# There are enough keys to meet a lock that is held in any shard.
COMMANDS = [words for key in map("k{}".format, range(1000)) for words in (("GET", key), ("SET", key, "v"), ("DEL", key))]
Interval = tuple[float, float]


def watch_processor(processor: int, pipe: Connection) -> None:
    """Sends whether it can watch, and then the stalls of the processor until a message arrives."""
    stalls: list[Interval] = []
    try:
        os.sched_setaffinity(0, {processor})
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
        pipe.send(True)
    except PermissionError:
        pipe.send(False)
    due = time.monotonic() + PERIOD_S
    while not select.select([pipe], [], [], PERIOD_S)[0]:
        now = time.monotonic()
        if now - due > PERIOD_S:
            stalls.append((due, now))
        due = now + PERIOD_S
    pipe.send(stalls)


def seconds_outside(wait: Interval, stalls: list[Interval]) -> float:
    """Returns the part of a wait that overlaps none of the sorted stalls."""
    (at, end), total = wait, 0.0
    for stall_begin, stall_end in stalls:
        if stall_end > at and stall_begin < end:
            total, at = total + max(0.0, stall_begin - at), stall_end
    return total + max(0.0, end - at)


def longest_wait(client: Client, is_over: Callable[[], bool], begin: Callable[[], object] = lambda: None) -> str:
    """Calls `begin`, and sends commands until `is_over`. Returns milliseconds as "plain (without stalls)"."""
    pipes = []
    for processor in os.sched_getaffinity(0):
        ours, theirs = multiprocessing.Pipe()
        multiprocessing.Process(target=watch_processor, args=(processor, theirs), daemon=True).start()
        pipes.append(ours)
    is_watched = all([pipe.recv() for pipe in pipes])
    waits: list[Interval] = []
    begin()
    while not waits or not is_over():
        for words in COMMANDS:
            sent = time.monotonic()
            client.ask(*words)
            if (answered := time.monotonic()) - sent > PERIOD_S or not waits:
                waits.append((sent, answered))
    for pipe in pipes:
        pipe.send(None)
    stalls = sorted(stall for pipe in pipes for stall in pipe.recv())
    plain, own = (1000 * max(seconds_outside(wait, left_out) for wait in waits) for left_out in ([], stalls))
    return "%.1f (%.1f)" % (plain, own) if is_watched else "%.1f" % plain
