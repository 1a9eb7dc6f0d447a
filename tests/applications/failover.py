#!/usr/bin/python3
"""Programs of others, with their default options, work through a hand-over, a rolling restart and kill -9 of the leader.

    failover.py --server build/release/bin/blitzdb-server [--way WAY]... [NAME...]

All programs run at once against one group of three, each in its own database. There is one round for each way:

    follower       The programs know the address of one member only, and the group has `group-forward yes`.
    activated      As `follower`, but the test holds the client ports during a restart, as systemd's socket unit does.
    sentinel       The programs know the three Sentinel ports of such a group.
    sentinel-only  Nothing is forwarded. This cannot work for Django's cache, which reads from replicas.

At the end of a round, the group is without a quorum until it refuses commands.

A file of failover/ has the same first line as those of programs/. It gets $DB, and either $PORT or $SENTINELS. It submits
numbered jobs for ever, and prints "sent N" when a job is acknowledged and "done N" when a worker has run it. For a plain
client, a job is a key that is written and then read. Like a web application, the program survives an error of one request.
Nothing restarts its workers.

The exit status is 1 if a program stops working or an acknowledged job is lost. The table shows the longest time without a
finished job during each fault, which is only reported.

Celery pops a job and records it in a second step. If the connection closes in between, Celery drops the job. Its worker
therefore also prints "fetched N" when a job arrives. The table counts the jobs that Celery has received and then dropped, or
deferred for an hour. That is a failure in a hand-over or a restart, but no server can prevent it in a crash. A job also
counts as lost if the leader is killed after it has replicated a worker's BRPOP and before it has replied. That is likely if the
worker is busy at that moment.
"""

import argparse
import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
from run import HERE, INTERPRETERS, MODULES, install, read_header  # noqa: E402
from activation import ActivatedMember  # noqa: E402
from group_process import Group, SentinelMember, until  # noqa: E402
from wire import Failure  # noqa: E402

WAYS = {"follower": "yes", "activated": "yes", "sentinel": "yes", "sentinel-only": "no"}  # the value of group-forward
ELECTION_MS = 500  # the server's default
GOAL_S = 3
START_S = 120
RESUME_S = 40
DRAIN_S = 70  # BullMQ takes up to a minute to notice a job whose reply to the worker was lost.
STEADY_JOBS = 10


class Program:
    """A running program, and what it has printed."""

    def __init__(self, path, interpreter, folder, environment):
        self.name, self.database = path.stem, environment["DB"]
        self.sent, self.done, self.messages, self.pauses = {}, [], [], {}
        self.fetched, self.deferred, self.dropped = set(), set(), set()
        self.failure = None
        work = Path(folder, self.name)
        work.mkdir()
        command = [*interpreter, shutil.copy(path, work / ("program" + path.suffix))]
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        self.process = subprocess.Popen(command, cwd=work, env=environment, start_new_session=True, **streams)
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self):
        for line in self.process.stdout:
            text = line.decode(errors="replace").rstrip()
            event = re.fullmatch(r"(sent|fetched|done) (\d+)", text)
            if not event:
                self.messages.append(text)
            elif event[1] == "sent":
                self.sent[int(event[2])] = time.monotonic()
            elif event[1] == "fetched":
                self.fetched.add(int(event[2]))
            else:
                self.done.append((time.monotonic(), int(event[2])))

    def is_steady(self, since):
        """Returns true once several jobs that were acknowledged after that time are done, and there is no backlog."""
        recent = [number for _, number in self.done[:] if self.sent.get(number, 0) > since]
        return len(recent) >= STEADY_JOBS and sum(number > max(recent) for number in self.sent.copy()) <= 1

    def note_pause(self, fault, begin):
        times = [begin, *(at for at, _ in self.done[:] if at > begin)]
        longest = max((later - earlier for earlier, later in zip(times, times[1:])), default=0)
        self.pauses[fault] = max(longest, self.pauses.get(fault, 0))

    def missing(self, before):
        """Returns the jobs that were acknowledged before that time and are not done."""
        return sorted({number for number, at in self.sent.copy().items() if at < before} - {number for _, number in self.done[:]})

    def lost(self, before, leader):
        """Returns the missing jobs, except for those that Celery has received."""
        with contextlib.closing(leader.client()) as client:
            client.ask("SELECT", self.database)
            kept = client.ask("HVALS", "unacked")
        missing = set(self.missing(before))
        self.deferred = missing & {int(number) for number in re.findall(r'"argsrepr": "\((\d+),', repr(kept))}
        self.dropped = (missing & self.fetched.copy()) - self.deferred
        return sorted(missing - self.deferred - self.dropped)

    def describe_losses(self, numbers, history):
        """Names for each job the last fault before the worker had run the next few jobs."""

        def fault_of(lost):
            passed = min((at for at, number in self.done[:] if number > lost + 3), default=time.monotonic())
            return max(event for event in history if event[0] < passed)[1]

        return "lost " + ", ".join("%d (%s)" % (number, fault_of(number)) for number in numbers)

    def close(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)  # with the workers that it has started
        self.process.wait()


def prepare(path, python):
    """Installs what a program needs, and returns the command that runs it."""
    title, source, packages, _ = read_header(path)
    if path.suffix == ".py" and python:
        print(title, "of", python, flush=True)
    elif source == "conda-forge":
        python = install_from_conda_forge(packages.split(), MODULES.with_name("applications-" + path.stem))
        print(title, "from", packages, flush=True)
    else:
        print(title, install(source, packages), flush=True)
        return INTERPRETERS[path.suffix]
    return [python, "-B"]


def install_from_conda_forge(packages, folder):
    """Creates an environment unless it exists, and returns its interpreter."""
    if not (folder / "bin/python").exists():
        command = ["micromamba", "create", "-y", "-q", "-p", folder, "-c", "conda-forge", *packages]
        subprocess.run(command, stdin=subprocess.DEVNULL, check=True)
    return folder / "bin/python"


def await_all(programs, is_ready, timeout_s, explain):
    """Waits for the programs that have not failed yet. Those that are not ready in time have failed."""
    waiting = [program for program in programs if not program.failure]

    def none_to_wait_for():
        waiting[:] = [program for program in waiting if not is_ready(program)]
        return all(program.process.poll() is not None for program in waiting)

    with contextlib.suppress(AssertionError):
        until(none_to_wait_for, "the programs are ready", timeout_s)
    for program in waiting:
        program.failure = explain(program)


def await_work(programs, fault, timeout_s=RESUME_S):
    now = time.monotonic()
    await_all(programs, lambda program: program.is_steady(now), timeout_s, lambda _: "no work after the " + fault)


def await_every_job(programs, history):
    """Fails the programs that do not finish all jobs that have been acknowledged so far."""
    now = time.monotonic()
    await_all(programs, lambda each: not each.missing(now), DRAIN_S, lambda each: each.describe_losses(each.missing(now), history))


def hand_over(group, member):
    def leads():
        group.settle().ask("CLUSTER", "HANDOVER", member.address)
        return group.settle() is member

    until(leads, "%s leads" % member)


def lose_quorum(group, killed):
    """Stops the other survivor until the remaining member has refused a command, and then restores the group."""
    remaining, other = group.awake()
    other.kill()
    until(lambda: isinstance(remaining.attempt(lambda: remaining.ask("SET", "probe", 1)), Failure), "a write is refused")
    until(lambda: isinstance(remaining.ask("SENTINEL", "CKQUORUM", "mymaster"), Failure), "the quorum is lost")
    killed.start()
    other.start()


def faults(group, home):
    """Yields the name and the action of each fault. `home` is a follower whenever another member is hit."""
    first, second = (member for member in group.members if member is not home)
    yield "hand-over", lambda: hand_over(group, second)
    for member in (home, first, second):  # The leader is the last.
        yield "rolling restart", member.restart
    if group.leader() is home:
        yield "hand-over", lambda: hand_over(group, first)
    leader = group.leader()
    yield "kill -9", leader.kill
    yield "no quorum", lambda: lose_quorum(group, leader)


@contextlib.contextmanager
def started(interpreters, place):
    MODULES.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=MODULES) as folder, contextlib.ExitStack() as stack:
        for helper in HERE.glob("failover/support/*.*"):
            shutil.copy(helper, folder)
        environment = {name: value for name, value in os.environ.items() if name not in ("PORT", "SENTINELS")}
        environment.update(place, PYTHONPATH=folder)
        yield [
            stack.enter_context(contextlib.closing(Program(path, interpreter, folder, {**environment, "DB": str(database)})))
            for database, (path, interpreter) in enumerate(interpreters.items())
        ]


def run_round(server, way, interpreters):
    kind = ActivatedMember if way == "activated" else SentinelMember
    with Group(server, "--threads", 2, "--group-forward", WAYS[way], election_ms=ELECTION_MS, member=kind) as group:
        home = group.members[0]
        hand_over(group, group.members[1])
        sentinels = ",".join(str(member.sentinel_port) for member in group.members)
        with started(interpreters, {"SENTINELS": sentinels} if "sentinel" in way else {"PORT": str(home.port)}) as programs:
            history = [(0, "start")]
            await_work(programs, "start", START_S)
            for fault, act in faults(group, home):
                if fault == "kill -9":
                    await_every_job(programs, history)
                begin = time.monotonic()
                history.append((begin, fault))
                act()
                group.settle()
                await_work(programs, fault)
                for program in programs:
                    if not program.failure:
                        program.note_pause(fault, begin)
            end = time.monotonic()
            await_work(programs, "end")  # A job that is merely under way must not count as dropped.
            leader = group.leader()
            await_all(
                programs,
                lambda each: not each.lost(end, leader),
                DRAIN_S,
                lambda each: each.describe_losses(each.lost(end, leader), history),
            )
    return programs


def report(way, programs, is_verbose):
    failovers = ("hand-over", "rolling restart", "kill -9")
    columns = (way, *failovers, "no quorum", "jobs", "done twice", "deferred", "dropped", "result")
    print("\n| %s |\n%s|" % (" | ".join(columns), "|---" * len(columns)))
    for program in programs:
        pauses = ["%.1f s" % program.pauses[fault] if fault in program.pauses else "-" for fault in (*failovers, "no quorum")]
        twice = len(program.done) - len({number for _, number in program.done})
        is_slow = any(program.pauses.get(fault, 0) > GOAL_S for fault in failovers)
        outcome = "not all run" if program.dropped or program.deferred else "none lost"
        result = program.failure or outcome + (", above %d s" % GOAL_S if is_slow else "")
        cells = (program.name, *pauses, len(program.sent), twice, len(program.deferred), len(program.dropped), result)
        print("| %s |" % " | ".join(map(str, cells)), flush=True)
    for program in programs:
        if program.failure or is_verbose:
            print("\n%s said:\n%s" % (program.name, "\n".join(program.messages[None if is_verbose else -40:])), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--way", action="append", choices=WAYS, help="the default is follower and sentinel")
    parser.add_argument("--python", type=os.path.abspath, help="an interpreter that has all packages of the Python programs")
    parser.add_argument("--verbose", action="store_true", help="shows the messages of all programs")
    parser.add_argument("names", nargs="*", help="of files in failover/, without the ending")
    options = parser.parse_args()
    known = {path.stem: path for path in sorted(HERE.glob("failover/*.*"))}
    if not set(options.names) <= set(known):
        parser.error("the programs are " + ", ".join(known))
    interpreters = {known[name]: prepare(known[name], options.python) for name in options.names or known}
    has_failed = False
    for way in options.way or ("follower", "sentinel"):
        programs = run_round(options.server, way, interpreters)
        report(way, programs, options.verbose)
        has_failed |= any(program.failure for program in programs)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
