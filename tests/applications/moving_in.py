#!/usr/bin/python3
"""Moves Redis 8.8, Valkey 9.1 and a Redis Cluster to a server and to a Raft group while an application runs.

    moving_in.py --bin build/release/bin [--seconds 10] [SOURCE...]

The application (moving_in/load.mjs) uses BullMQ, expiring keys, scripts and streams. The replication link is cut twice,
and the second cut forces a full resync. The exit status is 1 if the data differs after the cut-over, or if a job is lost
or doubled. The pause is only reported. It lasts from the order to stop the application until its first writes to the
target, without the time for the comparison.
"""

import argparse
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
from run import HERE, MODULES, ROOT, install_from_npm  # noqa: E402

sys.path.insert(0, str(ROOT / "tests/integration/tools"))
from group_process import Group  # noqa: E402
from import_follow import Import, run  # noqa: E402
from import_sources import Cluster, start_redis  # noqa: E402
from rdb_out import Place  # noqa: E402
from wire import expect  # noqa: E402

SOURCES = ("redis-8.8", "valkey-9.1", "cluster")


def order(application, line):
    """Returns the number of jobs so far."""
    print(line, file=application.stdin, flush=True)
    answer = application.stdout.readline()
    expect(answer.startswith("done"), "the application failed at %r" % line)
    return int(answer.split()[1])


def cut(masters, backlog_size):
    """Cuts the links. A backlog of 16 KB overflows at once, which makes a partial resync impossible."""
    for master in masters:
        run(master, "MULTI", "CLIENT KILL TYPE replica", ("CONFIG", "SET", "repl-backlog-size", backlog_size))
        if backlog_size == "16kb":
            run(master, ("SET", "{%s}filler" % master.tag, "x" * 100000), "DEL {%s}filler" % master.tag)
        run(master, "EXEC")


def move(place, application, masters, port):
    is_cluster, third_s = len(masters) > 1, place.options.seconds / 3
    for master, tag in zip(masters, "bca"):
        master.tag = tag
        run(master, "CONFIG SET repl-backlog-size 64mb")
    order(application, "start %d%s" % (masters[0].port, " cluster" if is_cluster else ""))
    tool = Import(place, masters[0].url, "-p", port).hear("caught up")
    order(application, "work %f" % third_s)
    cut(masters, "64mb")
    order(application, "work %f" % third_s)
    cut(masters, "16kb")
    tool.hear("copying its keys again", len(masters))
    order(application, "work %f" % third_s)

    begin = time.monotonic()
    order(application, "stop")
    stopped = time.monotonic()
    tool.finish()
    ended = time.monotonic()
    place.run(0, "import", "--from", masters[0].url, "-p", port, "--verify", stdout=None)
    verified = time.monotonic()
    order(application, "start %d" % port)
    pause_s = ended - begin + time.monotonic() - verified
    order(application, "work %f" % third_s)
    return "%d jobs, none lost or doubled; equal data; pause %.0f ms, of which the import took %.0f ms" % (
        order(application, "check"), pause_s * 1000, (ended - stopped) * 1000)


def one_round(options, source, target):
    with contextlib.ExitStack() as stack:
        place = stack.enter_context(contextlib.closing(Place(options)))
        masters = Cluster(place, "redis-8.8").masters if source == "cluster" else [start_redis(place, source)]
        if target == "group":
            port = stack.enter_context(Group(options.server)).leader().port
        else:
            port = place.blitzdb("--dir", place.path("data")).port
        program = shutil.copy(HERE / "moving_in/load.mjs", stack.enter_context(tempfile.TemporaryDirectory(dir=MODULES)))
        application = subprocess.Popen(["node", program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        stack.enter_context(application)
        stack.callback(application.kill)
        print("%-10s to a %-6s %s" % (source, target, move(place, application, masters, port)), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True, type=os.path.abspath)
    parser.add_argument("--seconds", type=float, default=10, help="how long each source is followed")
    parser.add_argument("sources", nargs="*", metavar="SOURCE", help=", ".join(SOURCES))
    options = parser.parse_args()
    options.server, options.cli = (os.path.join(options.bin, name) for name in ("blitzdb-server", "blitzdb-cli"))
    options.builds = ROOT / "build"
    install_from_npm(["bullmq", "ioredis"])
    for source in options.sources or SOURCES:
        for target in ("server", "group"):
            one_round(options, source, target)


if __name__ == "__main__":
    main()
