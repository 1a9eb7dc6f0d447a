#!/usr/bin/python3
"""Compares a Raft group of three with etcd and Redis: 100-byte writes, and the time from kill -9 to the next write.

    bench_group.py --bin build/bench/bin --redis PROGRAM [--parts writes,failover,forwarding] [--peers etcd,Redis]
    bench_group.py --bin build/bench/bin --parts reads --peers ""

BlitzDB and etcd have three members, their default settings, and sync. Redis has one replica and no disk, and WAIT 1
follows each SET; three Sentinels wait a second before they fail over, as etcd does. etcd is written through gRPC by
h2load, which can send only one key; the others get 100,000 keys from bench_writers. Processor time is that of all
servers. They take turns; figures are medians of the rounds, and so are ratios, each taken within its round.

The part `forwarding` has its own table. It compares 50 clients of a follower that forwards with 50 of its leader.
The part `reads` needs the target sync_gate. It makes each sync 20 ms slower, and times a GET of a key that nobody writes.
The part `slow-disk` needs it too. It makes the syncs of one leader 300 ms slower, and counts writes before and after.
"""

import argparse
import concurrent.futures
import contextlib
import http.client
import json
import os
import random
import re
import select
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "integration/support"))
from gated_member import gated_member  # noqa: E402
from group_process import LINK_OFFSET, Group, Member, until  # noqa: E402
from wire import expect  # noqa: E402

GOALS = {
    "writes/s, 50 clients": {"etcd": ">= 4", "Redis": ">= 0.6"},
    "writes/s, 500 clients": {"etcd": ">= 6", "Redis": ">= 1"},
    "processor µs a write, 50 clients": {"Redis": "<= 0.8"},
    "processor µs a write, 500 clients": {"Redis": "<= 0.8"},
    "SET/s, 50 clients": {"direct": ">= 0.6"},
    "GET/s, 50 clients": {"direct": ">= 0.6"},
    "failover, s": {"etcd": "<= 0.85", "Redis": "<= 0.5"},
}


class EtcdMember(Member):
    def link(self):
        return f"http://{self.host}:{self.port + LINK_OFFSET}"

    def command(self):
        return [
            *(self.program, f"--name={self.port}", f"--data-dir={self.data}", *self.arguments),
            *(f"--{option}-client-urls=http://{self}" for option in ("listen", "advertise")),
            *(f"--{option}-peer-urls={self.link()}" for option in ("listen", "initial-advertise")),
        ]

    def post(self, path, **request):
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=0.3)) as connection:
            with contextlib.suppress(OSError):
                connection.request("POST", "/v3/" + path, json.dumps(request))
                return json.load(connection.getresponse())
        return {}

    def state(self):
        status = self.post("maintenance/status")
        if "leader" not in status:
            return "electing"
        return "leader" if status["leader"] == status["header"]["member_id"] else "follower"

    def revision(self):
        return int(until(lambda: self.post("maintenance/status"), "etcd answers")["header"]["revision"])


class RedisMember(Member):
    def command(self):
        configuration = Path(self.folder, "redis.conf")
        lines = [f"bind {self.host}", f"port {self.port}", f"unixsocket {self.socket}", f"dir {self.folder}"]
        configuration.write_text("\n".join(lines + self.arguments))
        return [self.program, configuration]

    def state(self):
        return self.attempt(lambda: self.ask("PING"))


class Sentinel(RedisMember):
    def command(self):
        return [*super().command(), "--sentinel"]

    def knows_all(self):
        return self.info("sentinel")["master0"].endswith("slaves=1,sentinels=3")


class Contestant(contextlib.ExitStack):
    """A set of servers that is ready after start(), and is stopped at the end of its `with` block."""

    manner = ()  # for bench_writers

    def __init__(self, options):
        super().__init__()
        self.options = options
        self.members = []

    def launch(self, *members):
        for member in members:
            self.members.append(member)
            self.callback(member.discard)
            member.start()

    def leader(self):
        return until(lambda: [member for member in self.members if member.state() == "leader"], "one leads")[0]

    def prepare_failover(self):
        pass

    def takes_write(self, member):
        return member.ask("SET", "key", "value") == b"OK"

    def write(self, clients, seconds):
        """Returns the latency of each write in microseconds."""
        words = [self.options.bin / "bench_writers", self.leader().port, clients, seconds, *self.manner]
        with tempfile.TemporaryFile(dir="/dev/shm") as output:
            subprocess.run(list(map(str, words)), stdout=output, check=True)
            output.seek(0)
            return list(map(int, output))

    def processor_us(self):
        """Returns the processor time of the servers, including that of threads that have ended."""
        stats = [Path(f"/proc/{member.process.pid}/stat").read_text().rpartition(")")[2].split() for member in self.members]
        return sum(int(stat[11]) + int(stat[12]) for stat in stats) * 1e6 / os.sysconf("SC_CLK_TCK")


class BlitzDB(Contestant):
    def start(self):
        group = Group(self.options.bin / "blitzdb-server", *self.options.settings.split(), election_ms=500)
        self.manner = ("wait",) * self.options.wait
        self.launch(*group.members)
        group.settle()


class Etcd(Contestant):
    def start(self):
        members = [EtcdMember("etcd") for _ in range(3)]
        for member in members:
            member.arguments.append("--initial-cluster=" + ",".join(f"{each.port}={each.link()}" for each in members))
        self.launch(*members)
        until(lambda: all(member.state() != "electing" for member in members), "etcd is whole")

    def takes_write(self, member):
        """A follower would forward the write to the dead leader, and wait."""
        return member.state() == "leader" and "header" in member.post("kv/put", key="a2V5", value="a2V5")

    def write(self, clients, seconds):
        leader = self.leader()
        put = b"\x0a\x10key:000000000000\x12\x64" + b"0" * 100  # fields 1 and 2 of a PutRequest
        before = leader.revision()
        with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
            Path(folder, "put").write_bytes(struct.pack(">BI", 0, len(put)) + put)
            words = ["h2load", f"-c{clients}", f"-D{round(seconds * 1000)}ms", "--data=put", "--log-file=log"]
            words += ["-Hcontent-type: application/grpc", "-Hte: trailers", f"http://{leader}/etcdserverpb.KV/Put"]
            subprocess.run(words, cwd=folder, check=True, stdout=subprocess.DEVNULL)
            calls = [line.split() for line in Path(folder, "log").read_text().splitlines()]
        times = [int(duration) for _, status, duration in calls if status == "200"]
        expect(leader.revision() - before >= len(times), "etcd has done what h2load counts")
        return times


class Redis(Contestant):
    manner = ("wait",)

    def start(self):
        settings = (self.options.redis, 'save ""', "repl-diskless-sync-delay 0")
        master = RedisMember(*settings)
        self.launch(master, RedisMember(*settings, f"replicaof {master.host} {master.port}"))
        until(lambda: self.members[1].info()["master_link_status"] == "up", "the replica follows")

    def leader(self):
        return self.members[0]

    def prepare_failover(self):
        master = self.leader()
        settings = f"monitor it {master.host} {master.port} 2", "down-after-milliseconds it 1000", "failover-timeout it 3000"
        sentinels = [Sentinel(self.options.redis, *("sentinel " + line for line in settings)) for _ in range(3)]
        self.launch(*sentinels)
        until(lambda: all(sentinel.knows_all() for sentinel in sentinels), "the Sentinels know each other")

    def takes_write(self, member):
        """Clients find the new master only when a Sentinel names it."""
        heir = self.members[1]
        command = ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "it")
        return member is not heir and int(member.ask(*command)[1]) == heir.port and super().takes_write(heir)


@contextlib.contextmanager
def running(options):
    kinds = [BlitzDB, *({"etcd": Etcd, "Redis": Redis}[name] for name in options.peers)]
    with contextlib.ExitStack() as stack:
        contestants = [stack.enter_context(kind(options)) for kind in kinds]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda contestant: contestant.start(), contestants))
        yield contestants


def print_row(peers, title, rounds):
    """Prints one row of the table. Each round holds one figure for each contestant."""
    cells = [f"{figure:,.{0 if figure >= 100 else 2}f}" for figure in map(statistics.median, zip(*rounds))]
    for index, peer in enumerate(peers, 1):
        ratios = [figures[0] / figures[index] for figures in rounds]
        goal = GOALS.get(title, {}).get(peer)
        cells.append(f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})")
        cells[-1] += f", goal {goal}" if goal else ""
    print(f"| {title} | {' | '.join(cells)} |", flush=True)


def measure_writes(contestant, clients, seconds):
    before = contestant.processor_us()
    times = sorted(contestant.write(clients, seconds))
    return {
        "writes/s": len(times) / seconds,
        "p50 ms": times[len(times) // 2] / 1000,
        "p99 ms": times[len(times) * 99 // 100] / 1000,
        "processor µs a write": (contestant.processor_us() - before) / len(times),
    }


def writes(options):
    with running(options) as contestants:
        for contestant in contestants:
            contestant.write(50, 1)
        for clients in options.clients:
            rounds = [[measure_writes(each, clients, options.seconds) for each in contestants] for _ in range(options.rounds)]
            for name in rounds[0][0]:
                title = f"{name}, {clients} client{'s' * (clients != '1')}"
                print_row(options.peers, title, [[figures[name] for figures in turns] for turns in rounds])


def measure_failover(contestant):
    contestant.prepare_failover()
    leader = contestant.leader()
    others = [member for member in contestant.members if member is not leader]
    contestant.write(1, random.uniform(0.1, 1.1))  # up to any moment between two heartbeats
    begin = time.monotonic()
    leader.kill()
    until(lambda: any(map(contestant.takes_write, others)), "another one takes over", pause_max_s=0.01)
    return time.monotonic() - begin


def failover(options):
    rounds = []
    for _ in range(options.rounds):
        with running(options) as contestants:
            rounds.append([measure_failover(contestant) for contestant in contestants])
    print_row(options.peers, "failover, s", rounds)


def measure_commands(options, member, command):
    """Returns the commands per second of 50 clients."""
    words = [options.bin / "blitzdb-benchmark", "-p", member.port, "-c", 50, "-d", 100, "-r", 100000, "-q"]
    words += ["--ratio", "1:0" if command == "SET" else "0:1", "--warm-up", 0.2, "--duration", options.seconds]
    report = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=True).stdout
    return float(re.search(r"(\d+) per second", report)[1])


def forwarding(options):
    print("\n| | forwarded | direct | ratio |\n|---|---|---|---|")
    settings = "--group-forward", "yes", "--group-secret", "for-the-benchmark-only", *options.settings.split()
    with Group(options.bin / "blitzdb-server", *settings) as group:
        members = group.followers()[0], group.leader()
        for command in ("SET", "GET"):
            rounds = [[measure_commands(options, member, command) for member in members] for _ in range(options.rounds)]
            print_row(["direct"], f"{command}/s, 50 clients", rounds)


def median_get_us(client, seconds):
    times = []
    for _ in range(max(1, round(seconds * 200))):
        select.select([client.connection], [], [], random.random() / 200)  # an idle client, up to any moment of a sync
        begin = time.perf_counter()
        client.ask("GET", "untouched")
        times.append(time.perf_counter() - begin)
    return statistics.median(times) * 1e6


def measure_reads(options, leader, clients):
    """Returns the time of a GET on an idle group, and beside writers."""
    with contextlib.closing(leader.client()) as client:
        idle = median_get_us(client, options.seconds)
        words = [options.bin / "bench_writers", leader.port, clients, options.seconds]
        with subprocess.Popen(list(map(str, words)), stdout=subprocess.DEVNULL) as writers:
            beside = median_get_us(client, options.seconds)
        expect(writers.returncode == 0, "the writers have succeeded")
    return idle, beside


def reads(options):
    member = gated_member(options.bin.parent / "lib/libsync_gate.so")
    with Group(options.bin / "blitzdb-server", *options.settings.split(), member=member) as group:
        with contextlib.ExitStack() as stack:
            for each in group.members:
                stack.enter_context(each.syncs_delayed(0.02))
            group.leader().ask("SET", "untouched", "value")
            for clients in options.clients:
                rounds = [measure_reads(options, group.leader(), clients) for _ in range(options.rounds)]
                idle, beside = map(statistics.median, zip(*rounds))
                title = f"GET µs with 20 ms syncs, {clients} writer{'s' * (clients != '1')} of other keys"
                print(f"| {title} | {beside:,.0f}, {beside / idle:.2f} of idle, goal <= 2 |", flush=True)


def count_writes(options, group, clients, seconds):
    words = [options.bin / "bench_writers", group.leader().port, clients, seconds]
    with tempfile.TemporaryFile(dir="/dev/shm") as output:
        subprocess.run(list(map(str, words)), stdout=output, check=True)
        output.seek(0)
        return sum(1 for _ in output) / seconds


def measure_slow_disk(options, clients):
    """Returns the writes a second as a part of the usual ones: while the slow member leads, and after 5 seconds."""
    member = gated_member(options.bin.parent / "lib/libsync_gate.so")
    with Group(options.bin / "blitzdb-server", *options.settings.split(), election_ms=500, member=member) as group:
        usual = count_writes(options, group, clients, options.seconds)
        slow = group.leader()
        with slow.syncs_delayed(0.3):
            end = time.monotonic() + 5
            first = count_writes(options, group, clients, 2)
            while time.monotonic() < end:  # bench_writers would end at the hand-over
                leader = group.leader()
                leader.attempt(lambda: leader.ask("INCR", "writes"))
            return first / usual, count_writes(options, group, clients, options.seconds) / usual


def slow_disk(options):
    for clients in options.clients:
        rounds = [measure_slow_disk(options, clients) for _ in range(options.rounds)]
        first, later = map(statistics.median, zip(*rounds))
        title = f"writes/s with 300 ms syncs on the leader, {clients} client{'s' * (clients != '1')}"
        print(f"| {title}, first 2 s | {first:.2f} of usual |")
        print(f"| {title}, after 5 s | {later:.2f} of usual, goal >= 0.8 |", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=Path, required=True, help="has blitzdb-server, blitzdb-benchmark and bench_writers")
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("--dir", type=os.path.abspath, help="on the disk that is to be measured")
    parser.add_argument("--wait", action="store_true", help="send WAIT 1 after each SET to BlitzDB too")
    parser.add_argument("--settings", default="", help="more options for blitzdb-server")
    for name, default in (("--parts", "writes,failover,forwarding"), ("--peers", "etcd,Redis"), ("--clients", "1,50,500")):
        parser.add_argument(name, default=default, type=lambda text: text.replace(",", " ").split())
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=2, help="of writes, for each in each round")
    options = parser.parse_args()
    tempfile.tempdir = options.dir
    heads = ["BlitzDB", *options.peers, *("to " + peer for peer in options.peers)]
    if options.parts != ["forwarding"]:
        print(f"| | {' | '.join(heads)} |\n|---|{'---|' * len(heads)}")
    for part in options.parts:
        parts = {"writes": writes, "failover": failover, "forwarding": forwarding, "reads": reads, "slow-disk": slow_disk}
        parts[part](options)


if __name__ == "__main__":
    main()
