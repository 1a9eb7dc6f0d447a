#!/usr/bin/python3
"""What a backup costs the writers: `blitzdb-cli dump` of BlitzDB beside BGSAVE of Redis, under full write load.

    bench_backup.py --bin FOLDER [--redis REDIS_SERVER] [--keys N] [--rounds N] [--seconds N] [--pipelines 1,16]
                    [--connections N] [--threads N] [--dir FOLDER]

FOLDER holds blitzdb-server, blitzdb-cli and blitzdb-benchmark. A server without a WAL is filled with the keys (16
bytes, with values of 64). A round runs SETs of uniform keys for some seconds, then during a backup, and then for the
same seconds again. The load, the server and the tool share all processors, and both backups go to a file on this
machine. The loss compares the throughput during the backup with that before and after it.

The extra memory is the growth of the server's resident size, plus the pages that the child of Redis has copied
(rdb_last_cow_size), or plus the peak size of the tool. It is also given as a share of the server's size.
"""

import argparse
import contextlib
import os
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from bench_snapshot import SAMPLE_SECONDS, Unpinned, run_window, watch_memory, write
from server_peers import Failure

Figures = dict[str, float]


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
    """Runs one backup to its end. The result stays empty if it fails."""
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
        other_mib = 0.0
        while not has_ended(tool):
            other_mib = max(other_mib, peak_mib(tool.pid))
        is_done = tool.returncode == 0
    if is_done:
        result.update(seconds=time.monotonic() - begin, other_mib=other_mib)


def measure(options: argparse.Namespace, server: Unpinned, pipeline: int, seed: int) -> Figures:
    """Runs one round."""
    quiet = [write(options, server, pipeline, seed + i) for i in range(options.seconds)]
    before_mib = server.resident_mib()
    peak, stop = [before_mib], threading.Event()
    result: Figures = {}
    watcher = threading.Thread(target=watch_memory, args=(server, stop, peak), daemon=True)
    backup = threading.Thread(target=take_backup, args=(options, server, result), daemon=True)
    watcher.start()
    backup.start()
    beside: list[Figures] = []
    while backup.is_alive() or not beside:
        beside.append(write(options, server, pipeline, seed + 1000 + len(beside)))
    stop.set()
    backup.join()
    if not result:
        raise Failure(f"{server.name}: the backup failed")
    beside = beside[:-1] or beside  # The backup has ended in the last window.
    quiet += [write(options, server, pipeline, seed + 2000 + i) for i in range(options.seconds)]
    before, during = (statistics.mean(one["operations_per_second"] for one in part) for part in (quiet, beside))
    p99_before, p99_during = (statistics.median(one["latency_p99_us"] for one in part) for part in (quiet, beside))
    extra_mib = peak[0] - before_mib + result["other_mib"]
    return {"before": before, "during": during, "loss": 100 * (1 - during / before), "p99_before": p99_before,
            "p99_during": p99_during, "seconds": result["seconds"], "extra": extra_mib, "share": 100 * extra_mib / before_mib}


def report(name: str, pipeline: int, rounds: list[Figures]) -> None:
    """Prints the medians of the rounds."""
    medians = {figure: statistics.median(one[figure] for one in rounds) for figure in rounds[0]}
    line = ("{before:.0f} -> {during:.0f} SET/s (loss {loss:.1f} %), p99 {p99_before:.0f} -> {p99_during:.0f} us, "
            "{seconds:.1f} s, {extra:.0f} MiB more ({share:.1f} %)")
    print(f"{name} pipeline {pipeline}: {line.format(**medians)}", flush=True)


def run(options: argparse.Namespace) -> None:
    common = ["--port", "{port}", "--bind", "127.0.0.1", "--loglevel", "warning", "--dir", "{dir}"]
    common += ["--save", "", "--appendonly", "no"]
    commands = {"BlitzDB": [options.server, *common, "--threads", str(options.threads)]}
    if options.redis:
        commands["Redis"] = [os.path.abspath(options.redis), *common]
    for name, command in commands.items():
        with contextlib.ExitStack() as stack:
            folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="blitzdb-bench-", dir=options.dir))
            server = Unpinned(name, "none", command, folder)
            stack.callback(server.stop)
            server.wait_until_ready()
            run_window(options, server, 64, "--fill", "-n", 0)
            for pipeline in options.pipelines:
                report(name, pipeline, [measure(options, server, pipeline, 10000 * i) for i in range(options.rounds)])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--redis")
    parser.add_argument("--keys", type=int, default=10000000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=4)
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
