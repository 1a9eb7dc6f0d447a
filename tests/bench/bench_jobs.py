#!/usr/bin/python3
"""Runs real job queues on BlitzDB and on Redis, and compares the servers' CPU time for a job.

    bench_jobs.py --server BLITZDB_SERVER --redis PROGRAM [--queue-floor QUEUE_FLOOR] [--rounds N]

The applications are in jobs/. Each run has a new server, and the servers take turns. Times and ratios are medians of
the rounds. The queue floor is a server that does the least possible work for Sidekiq.
BullMQ and Sidekiq are installed as in tests/applications.
"""

import argparse
import os
import statistics
import subprocess
import sys
from pathlib import Path

from bench_collections import print_head, print_row, running
from server_peers import known_commands

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "applications"))
from run import MODULES, install  # noqa: E402

JOBS = 3000
APPLICATIONS = {
    "BullMQ": ["node", str(HERE / "jobs/bullmq.cjs")],
    "Sidekiq": ["sidekiq", "--concurrency", "10", "--require", str(HERE / "jobs/sidekiq.rb")],
}
SETTINGS = {"BlitzDB": ["--threads", "0"]}
WAL_SETTINGS = {"BlitzDB": ["--threads", "0", "--dir", "{dir}/data", "--appendonly", "yes"], "Redis": ["--appendonly", "yes"]}


def cpu_time_us(server):
    """Returns the CPU time of all threads of a server so far."""
    threads = Path(f"/proc/{server.process.pid}/task").iterdir()
    return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads) / 1000


def us_per_job(options, name, application, settings):
    processors = ",".join(map(str, os.sched_getaffinity(0)))
    with running(options, name, processors, *settings.get(name, ())) as server:
        variables = {"JOBS": str(JOBS), "PORT": str(server.port), "REDIS_URL": f"redis://127.0.0.1:{server.port}",
                     "NODE_PATH": str(MODULES / "node_modules")}
        before = cpu_time_us(server)
        subprocess.run(APPLICATIONS[application], env={**os.environ, **variables}, stdout=subprocess.DEVNULL, timeout=120,
                       check=True)
        return (cpu_time_us(server) - before) / JOBS


def compare(options, title, application, names, settings):
    """Prints the times, and the ratio of each server to the second one, which is Redis."""
    rounds = [[us_per_job(options, name, application, settings) for name in names] for _ in range(options.rounds)]
    print_head(f"{title}, us per job", ["server", "Redis"])
    for column, name in enumerate(names):
        if name != "Redis":
            times = [statistics.median(row[index] for row in rounds) for index in (column, 1)]
            print_row(name, times, statistics.median(row[column] / row[1] for row in rounds))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in "server", "redis", "queue-floor":
        parser.add_argument(f"--{name}", required=name != "queue-floor", type=lambda path: str(Path(path).absolute()))
    parser.add_argument("--rounds", type=int, default=15)
    parser.set_defaults(valkey=None, memcached=None, floor=None, dir=None)
    options = parser.parse_args()
    install("npm", "bullmq ioredis")
    install("Debian", "ruby-sidekiq")
    names = list(known_commands(options))
    for application in APPLICATIONS:
        compare(options, application, application, names if application == "Sidekiq" else names[:2], SETTINGS)
        compare(options, f"{application} with the WAL", application, names[:2], WAL_SETTINGS)


if __name__ == "__main__":
    main()
