"""Measures every workload at two sizes beside Redis, without a log and with a log that is synced each second.

    PYTHONPATH=tests/bench python3 -m sweep FOLDER --server BLITZDB_SERVER --redis PROGRAM

It prints a table and a summary, and leaves sweep.csv and sweep.svg in FOLDER. A row shows the CPU time of all threads
of a server for one command, and the resident memory at the end. The floor is BlitzDB's time when every command of the
same batches is replaced by PING. It is mostly the kernel's work for the sockets, which no command can avoid. Rows
whose commands this Redis lacks are measured too, but are left out of the ratios.
"""

import argparse
import fnmatch
import sys
from pathlib import Path
from typing import Iterator

from server_peers import Failure

from . import picture, report
from .contest import Setup, measure
from .model import Result, Workload
from .workloads import WORKLOADS


def measure_all(setup: Setup, workloads: list[Workload]) -> Iterator[Result]:
    print(report.HEADING)
    for workload in workloads:
        for size in workload.sizes:
            for has_log in (True,) if workload.family == "cluster" else (False, True):  # A member always has a log.
                try:
                    result = measure(setup, workload, size, has_log)
                except (Failure, OSError) as error:
                    sys.exit(f"{workload.title} at size {size} has failed: {error}")
                print(report.line_of(result), flush=True)
                yield result


def main() -> None:
    parser = argparse.ArgumentParser(prog="sweep", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--server", type=Path)
    parser.add_argument("--redis", type=Path)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", default="*", metavar="PATTERN,...", help="selects workloads, such as 'hash/*'")
    parser.add_argument("--dir", help="the folder for the files of the servers, which should be on a disk")
    parser.add_argument("--redraw", action="store_true", help="reads FOLDER/sweep.csv instead of measuring")
    options = parser.parse_args()
    workloads = [workload for workload in WORKLOADS
                 if any(fnmatch.fnmatchcase(workload.title, pattern) for pattern in options.only.split(","))]
    if options.redraw:
        results = report.read_csv(options.folder / "sweep.csv")
    elif options.server and options.redis and workloads and options.rounds > 0:
        options.folder.mkdir(parents=True, exist_ok=True)
        setup = Setup(str(options.server.absolute()), str(options.redis.absolute()), options.rounds, options.dir)
        results = list(measure_all(setup, workloads))
        report.write_csv(options.folder / "sweep.csv", results)
    else:
        parser.error("--server, --redis, at least one workload and at least one round are needed")
    if report.ratios(results):
        print(*report.summary(results), sep="\n")
        picture.draw(options.folder / "sweep.svg", results)


main()
