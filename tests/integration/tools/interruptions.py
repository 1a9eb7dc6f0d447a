#!/usr/bin/python3
"""Kills a program several times at each of its system calls of some kind, and then lets the same command finish.

    interruptions.py --server build/dev/bin/blitzdb-server [CASE...]
"""

import argparse
import contextlib
import fcntl
import itertools
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from transfer_data import same
from wire import Client, expect

SKIPPED = 77
REPEATS = 3
CASES = []


def case(function):
    CASES.append(function)
    return function


def run(status, *command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
    expect(done.returncode == status, repr(done))
    return done.stdout + done.stderr


def is_killed(call, number, *command):
    """Kills a command before one of its system calls. Returns false if the command succeeds with fewer calls."""
    tracer = "strace", "-qq", "-o", os.devnull, "-e", "inject=/^%s:signal=KILL:when=%d" % (call, number)
    done = subprocess.run([*tracer, *command], capture_output=True, text=True, timeout=TIMEOUT_S)
    expect(done.returncode in (0, -signal.SIGKILL), repr(done))
    return done.returncode != 0


@contextlib.contextmanager
def running(*arguments):
    with stopped_at_end(ServerProcess("blitzdb-server", *arguments)) as server:
        yield server.socket, Client(server)


def make_directory_commands():
    """Creates the database `data`, and returns the commands that copy it to `out`."""
    with running("--dir", "data") as (_, client):
        client.ask("SET", "key", "value")
    position = re.findall(r"position (\d+)", run(0, "blitzdb-cli", "history", "--dir", "data"))[1]
    return [("blitzdb-check", "data", "--salvage", "out"),
            ("blitzdb-cli", "recover", "--dir", "data", "--position", position, "-o", "out")]


def sweep_directory(command, call, exists):
    for number in itertools.count(1):
        if exists:
            os.mkdir("out")
        kills = 0
        while kills < REPEATS and not os.path.exists("out/MANIFEST"):
            same("whether the unfinished output exists", os.path.exists("out"), exists)
            kills += is_killed(call, number, *command)
        if not os.path.exists("out/MANIFEST"):
            run(0, *command)
        same("the directories", sorted(os.listdir()), ["data", "out"])
        same("the files", sorted(os.listdir("out")), ["LOCK", "MANIFEST", "import-partial", "snapshot-%016x" % 1])
        expect("value" in run(0, "blitzdb-cli", "--dir", "out", "get", "key"), "the key is missing")
        shutil.rmtree("out")
        if kills == 0:
            return


@case
def new_directories():
    commands = make_directory_commands()
    Path("data/import-partial").touch()
    for command in commands:
        sweep_directory(command, "fsync", exists=False)
        sweep_directory(command, "pwrite", exists=True)


@case
def unfinished_output_is_no_empty_database():
    for command in make_directory_commands():
        os.mkdir("out")
        expect(is_killed("fsync", 1, *command), "the run has ended")
        expect("unfinished" in run(1, "blitzdb-server", "--dir", "out", "--port", "0", "--unixsocket", "socket"), "no reason")
        run(0, *command)
        shutil.rmtree("out")


@case
def staging_directory_in_use():
    salvage, _ = make_directory_commands()
    staging = shutil.copytree("data", "out.partial-blitzdb")
    expect("File exists" in run(2, "blitzdb-check", staging, "--salvage", "out"), "the source is reused")
    with running("--dir", staging):
        expect("in use" in run(2, *salvage), "the directory of a server is reused")
    other_run = os.open(staging, os.O_RDONLY)
    fcntl.flock(other_run, fcntl.LOCK_EX)
    expect("in use" in run(2, *salvage), "the directory of another run is reused")
    os.close(other_run)
    expect("value" in run(0, "blitzdb-cli", "--dir", staging, "get", "key"), "the key is missing")


@case
def temporary_files_of_killed_servers():
    """The name of such a file contains a process id. A file of another process that still runs is kept."""
    with subprocess.Popen(["true"]) as ended:
        pass
    kept = ["users", "users.rewrite-%d" % os.getpid(), "users.rewrite-%d.saved" % ended.pid]
    for name in kept:
        Path(name).touch()
    with running("--aclfile", "users") as (_, client):
        for pid in ended.pid, client.info("server")["process_id"]:
            Path("users.rewrite-%s" % pid).touch()
        same("the reply", client.ask("ACL", "SAVE"), b"OK")
    same("the files", sorted(os.listdir()), sorted(kept))


@case
def import_of_one_point_in_time():
    """A repeated run must not fall back to a scan, which leaves out the indexes and the other groups of a cluster."""
    with running() as (source, source_client), running() as (target, client):
        source_client.ask("HSET", "key", "number", 1)
        source_client.ask("FT.CREATE", "index", "SCHEMA", "number", "NUMERIC")
        command = "blitzdb-cli", "import", "--from", "unix://" + source, "-s", target
        for _ in range(REPEATS):
            expect(is_killed("fsync", 2, *command) and os.listdir() == ["blitzdb-import.state"], "no run has begun")
        run(0, *command)
        same("the target", (client.ask("FT._LIST"), client.ask("DBSIZE")), ([b"index"], 1))


def write_lines(count):
    Path("lines").write_text("".join('{"key":"%d","value":""}\n' % number for number in range(count)))
    return "blitzdb-cli", "import", "--jsonl", "lines"


@case
def every_request_of_an_import():
    with running() as (target, client):
        command = *write_lines(3), "-s", target
        for number in itertools.count(1):
            client.ask("FLUSHALL")
            if not is_killed("send", number, *command):
                break
            if all(is_killed("send", number, *command) for _ in range(REPEATS - 1)):
                run(0, *command)
            same("the target", (client.ask("DBSIZE"), client.info("all")["import_partial"]), (3, "0"))
            same("the files", os.listdir(), ["lines"])


@case
def skipped_keys_are_missed():
    """A run skips the keys that a killed run has written. The next run must still notice that those keys are gone."""
    with running() as (server, client):
        for target, empty in (("-s", server), lambda: client.ask("FLUSHALL")), (("--dir", "out"), lambda: shutil.rmtree("out")):
            command = *write_lines(9), *target, "--skip-existing"
            run(0, *command, "--no-state")
            expect(is_killed("rename", 7, *command, "--state-every", "0"), "the run has ended")
            empty()
            expect("holds none of the keys" in run(1, *command), "the loss is not reported")
            os.remove("blitzdb-import.state")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    if shutil.which("strace") is None or subprocess.run(["strace", "-qq", "-o", os.devnull, "true"]).returncode != 0:
        print("strace is not installed or may not trace")
        sys.exit(SKIPPED)
    os.environ["PATH"] = str(Path(options.server).resolve().parent) + os.pathsep + os.environ["PATH"]
    os.environ["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":detect_leaks=0"  # It fails under a tracer.
    for function in CASES:
        if not options.cases or function.__name__ in options.cases:
            print(function.__name__, flush=True)
            with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
                os.chdir(folder)
                function()


if __name__ == "__main__":
    main()
