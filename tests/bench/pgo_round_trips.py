"""The work of clients without a pipeline for pgo_training.py.

Every request of the sweep ends with a PING, and none of its clients ever blocks. Most applications instead send one
command and wait for its reply, and the workers of a job queue block until a job arrives.
"""

import contextlib
import dataclasses
import selectors
from typing import Any, Iterator, Optional

from pgo_job_queue import idle_queues
from sweep import contest
from sweep.model import Command, Workload, encode
from sweep.session import Session
from sweep.workloads import WORKLOADS

COMMON_WORKLOADS = ("string/get", "string/set", "string/set-ex", "string/incr", "hash/hget", "hash/hset",
                    "scripting/counter", "scripting/renew-lock")
CLIENT_COUNTS = (1, 20)
BLOCKED_WORKERS = 5
STEPS_PER_WAVE = 20


def common_workloads() -> Iterator[Workload]:
    for workload in WORKLOADS:
        if workload.title in COMMON_WORKLOADS:
            yield from (dataclasses.replace(workload, clients=count) for count in CLIENT_COUNTS)


def play(server: Any, workload: Workload, steps: int, pop: Optional[Command] = None) -> None:
    """Sends each step as a request of its own. Meanwhile, further clients block in `pop` again and again.

    The replies are short, so one receive takes all replies to a request. Any rest is received with the next ones.
    """
    requests = map(encode, contest.Requests(workload, workload.size).steps)
    with contextlib.ExitStack() as stack:
        session = stack.enter_context(contextlib.closing(Session(server, workload.clients)))
        workers = stack.enter_context(selectors.DefaultSelector())
        session.ask(["FLUSHALL"])
        contest.prepare(session, workload, workload.size)
        if pop is not None:
            for _ in range(BLOCKED_WORKERS):
                worker = stack.enter_context(session.connect())
                workers.register(worker, selectors.EVENT_READ, worker)
                worker.sendall(encode([pop]))
        for _ in range(0, steps, workload.clients):
            for client in session.clients:
                client.sendall(next(requests))
            for client in session.clients:
                session.receive(client)
            for key, _ in workers.select(0):
                session.receive(key.data)
                key.data.sendall(encode([pop]))


def play_round_trips(server: Any, waves: int) -> None:
    for workload in common_workloads():
        play(server, workload, waves * STEPS_PER_WAVE)
    for producer, pop in idle_queues():
        play(server, producer, waves * STEPS_PER_WAVE * BLOCKED_WORKERS, pop)
