#!/usr/bin/python3
"""Runs the work from which the compiler learns which paths of the server are common (server/pgo.cmake).

    pgo_training.py SERVER [--waves N] [--short-requests]

The work consists of the workloads of the sweep, job queues and unpipelined commands, with and without the WAL, a snapshot
and a restart, and small commands in a Raft group. All servers use temporary folders, listen on loopback only, and get no
BLITZDB_ variables. They are stopped gracefully, because a process writes its profile when it exits. The compiler treats the
functions that never run here as if there were no profile.
"""

import argparse
import contextlib
import dataclasses
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any, Iterable, Iterator

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parent.parent / "integration/support"))
from group_process import Group, Member  # noqa: E402
from pgo_job_queue import busy_queues  # noqa: E402
from pgo_round_trips import play_round_trips  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from sweep import contest  # noqa: E402
from sweep.model import Workload  # noqa: E402
from sweep.session import Session  # noqa: E402
from sweep.workloads import WORKLOADS  # noqa: E402

GROUP_WORKLOADS = ("string/get", "string/set", "hash/hset", "list/rpush-lpop", "transactions/incr-expire")
GROUP_CLIENTS = 50
# An error unwinds the server's stack, so this workload also shows that a reordered server has valid unwind tables.
SCRIPT_ERROR = Workload("scripting", "error", lambda step: ("EVAL", "return redis.call('INCRBY', 'key', 'x')", 0), 1, "calls",
                        pipeline=1)


class Started:
    """Lets a session of the sweep use a server of the tests, which is ready as soon as it has been started."""

    name = "BlitzDB"

    def wait_until_ready(self) -> None:
        pass


class SingleServer(Started, ServerProcess):
    pass


class GroupMember(Started, Member):
    pass


def play(server: Any, workloads: Iterable[Workload], waves: int) -> None:
    """Runs each workload at both sizes. Error replies are ignored, because a build may lack features such as scripts."""
    for workload in workloads:
        for size in workload.sizes:
            with contextlib.closing(Session(server, workload.clients)) as session:
                requests = contest.Requests(workload, size)
                session.ask(["FLUSHALL", "FT.DROPINDEX products", "FT.DROPINDEX points"])
                contest.prepare(session, workload, size)
                session.play(requests.next_waves(waves))


def train_single_server(program: str, workloads: Iterable[Workload], waves: int, *settings: str) -> None:
    with stopped_at_end(SingleServer(program, "--bind", "127.0.0.1", *settings)) as server:
        play(server, workloads, waves)
        play(server, busy_queues(), waves)
        play_round_trips(server, waves)


def train_restart(program: str) -> None:
    """Loads data of every type from a snapshot and from the WAL."""
    with stopped_at_end(SingleServer(program, "--bind", "127.0.0.1", "--dir", "DATA")) as server:
        with contextlib.closing(Session(server, 1)) as session:
            for commands in ["SAVE"], []:
                for workload in WORKLOADS:
                    session.load(workload.fill(workload.size))
                session.ask(commands)
        server.process.terminate()
        server.wait()
        server.start()


def group_workloads() -> Iterator[Workload]:
    for workload in WORKLOADS:
        if workload.title in GROUP_WORKLOADS:
            yield dataclasses.replace(workload, pipeline=1, clients=GROUP_CLIENTS)


def train_group(program: str, waves: int) -> None:
    with Group(program, "--group-forward", "yes", member=GroupMember) as group:
        play(group.leader(), group_workloads(), waves)
        play(group.followers()[0], group_workloads(), max(1, waves // 4))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server", type=lambda path: str(Path(path).absolute()))
    parser.add_argument("--waves", type=int, default=30, help="the length of each workload, in requests of a pipelining client")
    parser.add_argument("--short-requests", action="store_true", help="run only the job queues and the unpipelined commands")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # The exception stops the servers.
    workloads = [] if options.short_requests else [*(each for each in WORKLOADS if each.family != "cluster"), SCRIPT_ERROR]
    train_single_server(options.server, workloads, options.waves)
    train_single_server(options.server, workloads, max(1, options.waves // 2), "--dir", "DATA")
    if options.short_requests:
        return
    train_restart(options.server)
    if "+groups" in subprocess.check_output([options.server, "--version"], text=True):
        train_group(options.server, options.waves)


if __name__ == "__main__":
    main()
