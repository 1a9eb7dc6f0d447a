#!/usr/bin/python3
"""What a backup costs the writers: `blitzdb-cli dump` of BlitzDB beside BGSAVE of Redis, under full write load.

    bench_backup.py --bin FOLDER [--redis REDIS_SERVER] [--keys N] [--rounds N] [--pipelines 1,16]
                    [--connections N] [--threads N] [--dir FOLDER]

FOLDER holds blitzdb-server, blitzdb-cli and blitzdb-benchmark. A server without a WAL is filled with the keys (16
bytes, with values of 64). A round runs SETs of uniform keys during a backup. The load, the server and the tool share
all processors, and both backups go to a file on this machine.

The speed of a shared machine drifts during a backup. The loss is therefore measured against a control, which is an
equal server without a backup. The two take turns, and the backup's processes are suspended during the control's turns.

The extra memory is the growth of the server's resident size, plus the pages that the child of Redis has copied
(rdb_last_cow_size), or plus the peak size of the tool. It is also given as a share of the server's size.
"""

import argparse
import contextlib
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from bench_snapshot import SAMPLE_SECONDS, Unpinned, run_window, watch_memory, write
from server_peers import Failure

Figures = dict[str, float]
WINDOWS_PER_TURN = 2


def peak_mib(pid: int) -> float:
    """Returns the peak resident size of a process, or 0 if it has ended."""
    with contextlib.suppress(OSError), open(f"/proc/{pid}/status", encoding="ascii") as status:
        return next((int(line.split()[1]) / 1024 for line in status if line.startswith("VmHWM:")), 0.0)
    return 0.0


def has_ended(process: subprocess.Popen[bytes]) -> bool:
    """Waits for the end of a process until the next sample is due."""
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(SAMPLE_SECONDS)
    return process.returncode is not None


def take_backup(options: argparse.Namespace, server: Unpinned, result: Figures) -> None:
    """Runs one backup to its end. The result has no "seconds" if it fails."""
    begin = time.monotonic()
    if server.name == "Redis":
        server.save(b"BGSAVE")
        while server.is_saving():
            has_ended(server.process)
        fields = server.fields()
        is_done, other_mib = fields["rdb_last_bgsave_status"] == "ok", int(fields["rdb_last_cow_size"]) / (1 << 20)
    else:
        output = os.path.join(os.path.dirname(server.output), "backup.dump")
        tool = subprocess.Popen([options.cli, "dump", "--quiet", "-p", str(server.port), "-o", output])
        result["tool_pid"], other_mib = tool.pid, 0.0
        while not has_ended(tool):
            other_mib = max(other_mib, peak_mib(tool.pid))
        is_done = tool.returncode == 0
    if is_done:
        result.update(seconds=time.monotonic() - begin, other_mib=other_mib)


def send_signal(pids: list[int], number: int) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


@contextlib.contextmanager
def suspended(server: Unpinned, result: Figures) -> Iterator[None]:
    """Stops the server, its children and the tool for the duration of the block, and adds up that time."""
    pid, begin = server.process.pid, time.monotonic()
    pids = [pid, *map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text(encoding="ascii").split())]
    pids += [int(result["tool_pid"])] if "tool_pid" in result else []
    send_signal(pids, signal.SIGSTOP)
    try:
        yield
    finally:
        result["suspended_seconds"] += time.monotonic() - begin
        send_signal(pids, signal.SIGCONT)


def measure(options: argparse.Namespace, server: Unpinned, control: Unpinned, pipeline: int, seed: int) -> Figures:
    """Runs one round."""
    quiet = [write(options, control, pipeline, seed)]
    before_mib = server.resident_mib()
    peak, stop = [before_mib], threading.Event()
    result: Figures = {"suspended_seconds": 0}
    watcher = threading.Thread(target=watch_memory, args=(server, stop, peak), daemon=True)
    backup = threading.Thread(target=take_backup, args=(options, server, result), daemon=True)
    watcher.start()
    backup.start()
    beside: list[Figures] = []
    while backup.is_alive() or not beside:
        beside.append(write(options, server, pipeline, seed + 1000 + len(beside)))
        if len(beside) % WINDOWS_PER_TURN == 0 and backup.is_alive():
            with suspended(server, result):
                quiet.append(write(options, control, pipeline, seed + len(quiet)))
    stop.set()
    backup.join()
    if "seconds" not in result:
        raise Failure(f"{server.name}: the backup failed")
    beside = beside[:-1] or beside  # The backup has ended in the last window.
    before, during = (statistics.mean(one["operations_per_second"] for one in part) for part in (quiet, beside))
    p99_before, p99_during = (statistics.median(one["latency_p99_us"] for one in part) for part in (quiet, beside))
    extra_mib = peak[0] - before_mib + result["other_mib"]
    return {"before": before, "during": during, "loss": 100 * (1 - during / before), "p99_before": p99_before,
            "p99_during": p99_during, "seconds": result["seconds"] - result["suspended_seconds"], "extra": extra_mib,
            "share": 100 * extra_mib / before_mib}


def report(name: str, pipeline: int, rounds: list[Figures]) -> None:
    """Prints the medians of the rounds."""
    medians = {figure: statistics.median(one[figure] for one in rounds) for figure in rounds[0]}
    line = ("{before:.0f} -> {during:.0f} SET/s (loss {loss:.1f} %), p99 {p99_before:.0f} -> {p99_during:.0f} us, "
            "{seconds:.1f} s, {extra:.0f} MiB more ({share:.1f} %)")
    print(f"{name} pipeline {pipeline}: {line.format(**medians)}", flush=True)


@contextlib.contextmanager
def filled_server(options: argparse.Namespace, name: str, command: list[str]) -> Iterator[Unpinned]:
    with tempfile.TemporaryDirectory(prefix="blitzdb-bench-", dir=options.dir) as folder:
        server = Unpinned(name, "none", command, folder)
        try:
            server.wait_until_ready()
            run_window(options, server, 64, "--fill", "-n", 0)
            yield server
        finally:
            server.stop()


def run(options: argparse.Namespace) -> None:
    common = ["--port", "{port}", "--bind", "127.0.0.1", "--loglevel", "warning", "--dir", "{dir}"]
    common += ["--save", "", "--appendonly", "no"]
    commands = {"BlitzDB": [options.server, *common, "--threads", str(options.threads)]}
    if options.redis:
        commands["Redis"] = [os.path.abspath(options.redis), *common]
    for name, command in commands.items():
        with contextlib.ExitStack() as stack:
            server, control = (stack.enter_context(filled_server(options, name, command)) for _ in range(2))
            for pipeline in options.pipelines:
                rounds = [measure(options, server, control, pipeline, 10000 * i) for i in range(options.rounds)]
                report(name, pipeline, rounds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--redis")
    parser.add_argument("--keys", type=int, default=10000000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--pipelines", type=lambda text: [int(word) for word in text.split(",")], default=[1, 16])
    parser.add_argument("--connections", type=int, default=50)
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--dir")
    options = parser.parse_args()
    for program in ("server", "cli", "benchmark"):
        setattr(options, program, os.path.abspath(os.path.join(options.bin, "blitzdb-" + program)))
    try:
        run(options)
    except Failure as failure:
        sys.exit(str(failure))


if __name__ == "__main__":
    main()
