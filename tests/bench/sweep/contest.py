"""Measures one row on new servers, which get the same requests in alternating rounds."""

import contextlib
import itertools
import random
import statistics
import time
from dataclasses import dataclass, replace
from typing import Optional

from .model import Result, Step, Workload
from .session import Session, request_of, started

ROUND_S = 0.02  # The time that the slower server should take for a round.
WARM_UP_WAVES = 2
FLOOR_WAVES_MAX = 16


@dataclass(frozen=True)
class Setup:
    """The programs that are compared, and the folder in which they keep their files."""

    server: str
    peer: str
    rounds: int
    folder: Optional[str] = None


class Requests:
    """Makes the requests of a row. A wave has one request for each client."""

    def __init__(self, workload: Workload, size: int) -> None:
        dice = random.Random(size)
        self.workload = workload
        self.steps = (workload.commands(Step(size, number, dice)) for number in itertools.count())
        self.sample = workload.commands(Step(size, 0, dice))
        self.commands_per_request = len(self.sample) * workload.pipeline

    def next_waves(self, count: int) -> list[bytes]:
        return [request_of(itertools.chain.from_iterable(itertools.islice(self.steps, self.workload.pipeline)))
                for _ in range(count * self.workload.clients)]

    def floor_waves(self, count: int) -> list[bytes]:
        return [request_of(["PING"] * self.commands_per_request)] * (count * self.workload.clients)


def prepare(session: Session, workload: Workload, size: int) -> None:
    session.load(workload.fill(size))
    for command in workload.subscriptions(size):
        session.subscribe(command)


def warm_up(sessions: list[Session], requests: Requests) -> int:
    """Returns the number of waves for a round."""
    wave_s = []
    for _ in range(WARM_UP_WAVES):
        wave, taken_s = requests.next_waves(1), []
        for session in sessions:
            begin = time.perf_counter()
            session.play(wave)
            taken_s.append(time.perf_counter() - begin)
        wave_s.append(max(taken_s))
    return max(2, round(ROUND_S / min(wave_s)))


def run_rounds(sessions: list[Session], requests: Requests, rounds: int) -> list[list[float]]:
    """Returns the CPU time for a command in each round: of the floor, and then of each server."""
    waves = warm_up(sessions, requests)
    floor = requests.floor_waves(min(waves, FLOOR_WAVES_MAX))
    times: list[list[float]] = [[] for _ in range(1 + len(sessions))]
    for number in range(rounds):
        work = requests.next_waves(waves)
        turns = list(zip(times, [sessions[0], *sessions], [floor, work, work]))
        for column, session, sent in reversed(turns) if number % 2 else turns:
            column.append(session.cpu_us(sent) / (len(sent) * requests.commands_per_request))
    return times


def median_ratio(times: list[float], peer_times: list[float]) -> float:
    return statistics.median(one / other for one, other in zip(times, peer_times))


def measure(setup: Setup, workload: Workload, size: int, has_log: bool) -> Result:
    requests = Requests(workload, size)
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(started(program, is_own, has_log, workload.family == "cluster", setup.folder))
                   for program, is_own in ((setup.server, True), (setup.peer, False))]
        sessions = [stack.enter_context(contextlib.closing(Session(server, workload.clients))) for server in servers]
        if not sessions[1].knows([*requests.sample, *itertools.islice(workload.fill(size), 1)]):
            sessions.pop()
        for session in sessions:
            prepare(session, workload, size)
        floor, own, *peers = run_rounds(sessions, requests, setup.rounds)
        for session in sessions:
            session.check_errors()
        own_mib, peer_mib = (server.resident_mib() for server in servers)
    result = Result(workload.title, size, workload.unit, has_log, statistics.median(own), statistics.median(floor), own_mib)
    if not peers:
        return result
    return replace(result, peer_us=statistics.median(peers[0]), peer_mib=peer_mib,
                   ratio=median_ratio(own, peers[0]), floor_ratio=median_ratio(floor, peers[0]))
