#!/usr/bin/python3
"""Checks the sweep of tests/bench: it covers every command family, and the server runs all its workloads."""

import argparse
import contextlib
import sys
import tempfile
from pathlib import Path

from server_process import free_port
from wire import Client, expect

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "bench"))
import server_peers  # noqa: E402
from server_peers import Failure  # noqa: E402
from sweep import contest, report  # noqa: E402
from sweep.model import arguments  # noqa: E402
from sweep.session import Session, started  # noqa: E402
from sweep.workloads import WORKLOADS  # noqa: E402


def check_families(server):
    """Each family of COMMAND DOCS has a workload that sends one of the family's commands."""
    with contextlib.closing(Client(server)) as client:
        families = {name.decode(): client.as_map(docs)[b"group"].decode()
                    for name, docs in client.ask_map("COMMAND", "DOCS").items()}
    covered = set()
    for workload in WORKLOADS:
        names = [arguments(command)[0].lower() for command in contest.Requests(workload, workload.size).sample]
        if workload.family in map(families.get, names):
            covered.add(workload.family)
    expect(covered >= set(families.values()), f"these families have no workload: {set(families.values()) - covered}")


def check_workload(server, workload):
    with contextlib.closing(Session(server, workload.clients)) as session:
        session.ask(["FLUSHALL", "FT.DROPINDEX products", "FT.DROPINDEX points", "CONFIG RESETSTAT"])
        size = min(workload.size, 100)
        contest.prepare(session, workload, size)
        session.play(contest.Requests(workload, size).next_waves(2))
        try:
            session.check_errors()
        except Failure as failure:
            raise AssertionError(f"{workload.title}: {failure}") from None


def check_errors_are_noticed(server):
    with contextlib.closing(Session(server, 1)) as session:
        session.ask(["SET text a", "INCR text"])
        with contextlib.suppress(Failure):
            session.check_errors()
            raise AssertionError("an error reply was not noticed")


def check_row(program):
    """Measures a row with the server as its own peer, and reads the result back from a CSV file."""
    workload = next(workload for workload in WORKLOADS if workload.title == "hash/hget")
    result = contest.measure(contest.Setup(program, program, rounds=1), workload, workload.size, has_log=True)
    with tempfile.TemporaryDirectory() as folder:
        report.write_csv(Path(folder, "sweep.csv"), [result])
        (read,) = report.read_csv(Path(folder, "sweep.csv"))
    expect(read.title == result.title and read.ratio == round(result.ratio, 4), f"{result} was read as {read}")
    expect("| CPU with the log | 1 |" in "".join(report.summary([read])), "the summary counts the row")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True, type=lambda path: str(Path(path).absolute()))
    parser.add_argument("--without", action="append", default=[], help="a family that this build cannot run")
    options = parser.parse_args()
    server_peers.free_port = free_port  # This one reserves its ports against the tests that run in parallel.
    workloads = [workload for workload in WORKLOADS if workload.family not in options.without]
    with started(options.server, is_own=True, has_log=True, is_cluster=False, parent=None) as server:
        check_errors_are_noticed(server)
        check_families(server)
        for workload in workloads:
            if workload.family != "cluster":
                check_workload(server, workload)
    for workload in workloads:
        if workload.family == "cluster":
            with started(options.server, is_own=True, has_log=True, is_cluster=True, parent=None) as server:
                check_workload(server, workload)
    check_row(options.server)


if __name__ == "__main__":
    main()
