#!/usr/bin/python3
"""Tests the replication link of `import --follow` against real servers, through the program link_probe.

    replica_link.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/link_probe --builds build [CASE...]

The case `tls` runs only if it is named.
"""

import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
from certificates import Certificates  # noqa: E402
from group_process import until  # noqa: E402
from import_sources import Cluster, Sentinel, start_redis  # noqa: E402
from rdb_out import main  # noqa: E402
from server_process import TIMEOUT_S, free_port  # noqa: E402
from transfer_data import same  # noqa: E402
from wire import client_of, expect  # noqa: E402

CASES = []
FAILED_PROBES = []
DEBUG = ("--enable-debug-command", "yes")
LATER = 4000000000000


def case(function):
    CASES.append(function)
    return function


class Probe:
    """A running link_probe. Its attributes describe the first link as of the last request."""

    def __init__(self, place, *arguments):
        self.process = subprocess.Popen(place.command(*arguments), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        bufsize=0)
        self.watchdog = threading.Timer(TIMEOUT_S, self.process.kill)
        self.watchdog.start()
        place.servers.insert(0, self)

    def ask(self, request="read"):
        """Returns the lines of the events. After a failure the last line describes it."""
        try:
            self.process.stdin.write(request.encode() + b"\n")
        except BrokenPipeError:
            pass  # It has failed already, and has printed why.
        events = []
        for line in self.process.stdout:
            words = line.decode().split()
            if words[0] == "status":
                self.syncs, self.received = (int(words[1]), int(words[2])), int(words[3])
                self.master, self.id = words[4], words[5:]
                break
            events.append(" ".join(words))
        return events

    def refreshed(self):
        same("the events without reading", self.ask("status"), [])
        return self

    def expect_failure(self, *parts):
        last = self.ask()[-1]
        expect(last.startswith("failed") and all(part in last for part in parts), last)

    def stop(self):
        self.process.stdin.close()
        status = self.process.wait()
        self.watchdog.cancel()
        self.process.stdout.close()
        if status != 0:
            FAILED_PROBES.append(status)


def drop_replicas(server):
    server.client.ask("CLIENT", "KILL", "TYPE", "replica")


def sync_and_resync(place, release, diskless):
    source = start_redis(place, release, "--repl-diskless-sync", diskless, *(() if release == "redis-6.2" else DEBUG))
    client = source.client
    client.ask("DEBUG", "SET-ACTIVE-EXPIRE", 0)
    client.ask("CONFIG", "SET", "rdbcompression", "no")
    client.ask("SET", "expired", "", "PX", 1)
    client.ask("SET", "large", "x" * 1000000)
    wanted = {"key 0 large 1000005 0"}
    if release != "redis-6.2":
        client.ask("HSET", "h", "f", "v")
        client.ask("HPEXPIREAT", "h", LATER, "FIELDS", 1, "f")
        wanted.add("key 0 h 3 %d" % LATER)
    probe = Probe(place, "-u", source.url)
    first, *keys = probe.ask()
    same("the first event", first, "sync")
    same("the other keys", [key.split()[2] for key in keys if key not in wanted], ["expired"])
    expect(wanted < set(keys), keys)

    client.ask("SELECT", 3)
    client.ask("SET", "a", "1")
    same("WAIT before the command is applied", client.ask("WAIT", 1, 10), 0)
    same("the stream", probe.ask(), ["command 3 a 1"])
    same("WAIT afterwards", client.ask("WAIT", 1, 1000 * TIMEOUT_S), 1)

    drop_replicas(source)
    client.ask("SET", "b", "22")
    same("the continued stream", (probe.ask(), probe.syncs), (["command 3 b 2"], (1, 1)))

    client.ask("FLUSHALL")
    client.ask("SET", "c", "333")
    client.ask("DEBUG", "CHANGE-REPL-ID")
    drop_replicas(source)
    same("the second full sync", probe.ask()[-2:], ["sync", "key 3 c 4 0"])


@case
def every_release(place):
    for release in ("redis-6.2", "redis-8.8", "valkey-9.1"):
        for diskless in ("yes", "no"):
            sync_and_resync(place, release, diskless)


@case
def slow_consumer(place):
    """The link keeps reading beyond its memory, so the master's buffer for it stays small."""
    source = start_redis(place, "redis-7.4", "--client-output-buffer-limit", "replica 4mb 0 0")
    probe = Probe(place, "-u", source.url)
    probe.ask()
    for number in range(40):
        source.client.ask("SET", number, b"x" * (1 << 20))
        offset = int(source.client.info("replication")["master_repl_offset"])
        until(lambda offset=offset: probe.refreshed().received >= offset, "the link has read it")
    same("the commands", probe.ask(), ["command 0 %d %d" % (number, 1 << 20) for number in range(40)])
    same("the syncs", probe.syncs, (1, 0))


@case
def cut_rdb(place):
    source = start_redis(place, "redis-8.8", "--repl-diskless-sync", "no", "--rdb-key-save-delay", "1000000000")
    source.client.ask("SET", "a", "1")
    probe = Probe(place, "-u", source.url)
    until(lambda: probe.refreshed().syncs == (1, 0), "the full sync has begun")
    source.client.ask("CONFIG", "SET", "rdb-key-save-delay", 0)
    drop_replicas(source)
    same("the events", probe.ask(), ["sync", "cut", "sync", "key 0 a 2 0"])


@case
def silent_master(place):
    source = start_redis(place, "redis-8.8", "--repl-ping-replica-period", "3600")
    probe = Probe(place, "-u", source.url, "--read-timeout", "1")
    until(lambda: sum(probe.refreshed().syncs) > 1, "the link has reconnected")


def start_replica(place, release, master):
    replica = start_redis(place, release, "--replicaof", "127.0.0.1", str(master.port))
    until(lambda: "state=online" in master.client.info("replication").get("slave0", ""), "the replica is online")
    return replica


@case
def from_a_replica(place):
    """A replica passes on its master's stream without a new SELECT, so the RDB names the database."""
    master = start_redis(place, "redis-7.4")
    replica = start_replica(place, "redis-7.4", master)
    master.client.ask("SELECT", 5)

    def write(key):
        master.client.ask("SET", key, "1")
        same("WAIT", master.client.ask("WAIT", 1, 1000 * TIMEOUT_S), 1)

    write("a")
    probe = Probe(place, "-u", replica.url)
    same("the RDB", probe.ask(), ["sync", "key 5 a 2 0"])
    write("b")
    same("the stream", probe.ask(), ["command 5 b 1"])


@case
def refusals(place):
    source = start_redis(place, "redis-8.8")
    for number, rule in enumerate(("-psync", "-replconf")):
        source.client.ask("ACL", "SETUSER", "u%d" % number, "on", ">word", "+@all", rule)
        probe = Probe(place, "-u", source.url, "--user", "u%d" % number, "-a", "word")
        probe.expect_failure("NOPERM", "+psync +replconf", "without --follow")
    source.client.ask("ACL", "SETUSER", "least", "on", ">word", "+psync", "+replconf", "+info")
    same("the least rights", Probe(place, "-u", source.url, "--user", "least", "-a", "word").ask(), ["sync"])
    hosted = start_redis(place, "redis-6.2", "--rename-command", "PSYNC", "")
    Probe(place, "-u", hosted.url).expect_failure("unknown command", "hosted", "--rdb")
    Probe(place, "-s", place.blitzdb().socket).expect_failure("is BlitzDB", "without --follow")


@case
def sentinel_failover(place):
    """The old master keeps running, so only the Sentinel knows that it was replaced."""
    master = start_redis(place, "redis-8.8")
    replica = start_replica(place, "redis-8.8", master)
    sentinel = Sentinel(place, "redis-8.8", {"main": master})
    until(lambda: sentinel.client.ask("SENTINEL", "REPLICAS", "main"), "the Sentinel knows the replica")
    probe = Probe(place, "-p", sentinel.port)
    probe.ask()
    until(lambda: sentinel.client.ask("SENTINEL", "FAILOVER", "main") == b"OK", "the failover has begun")
    until(lambda: int(sentinel.client.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")[1]) == replica.port,
          "the replica is the master")
    same("a write", client_of(replica).ask("SET", "after", "1"), b"OK")  # The promotion has closed its clients.
    events = probe.ask()
    expect("command 0 after 1" in events or "key 0 after 6 0" in events, events)
    same("the master", probe.master, "127.0.0.1:%d" % replica.port)


@case
def cluster_failover_and_migration(place):
    cluster = Cluster(place, "valkey-9.1")
    cluster.write("SET", "a", "1")
    cluster.write("SET", "b", "1")
    until(lambda: cluster.replica.client.info("replication")["master_link_status"] == "up", "the replica is online")
    until(lambda: all(b"slave " + cluster.masters[0].id in node.client.ask("CLUSTER", "NODES") for node in cluster.nodes),
          "all nodes know the replica")
    probe = Probe(place, "-u", cluster.replica.url)
    same("the shards", probe.ask(), ["sync", "key 0 b 2 0", "sync", "sync", "key 0 a 2 0"])

    retry_at = 0

    def has_failed_over():
        nonlocal retry_at
        if cluster.replica.client.ask("ROLE")[0] == b"master":
            return True
        if time.monotonic() >= retry_at:  # A manual failover is abandoned after five seconds.
            cluster.replica.client.ask("CLUSTER", "FAILOVER")
            retry_at = time.monotonic() + 6
        return False

    until(has_failed_over, "the replica is the master")
    until(lambda: cluster.masters[0].client.ask("ROLE")[0] == b"slave", "the old master has stepped down")
    same("a write", cluster.replica.client.ask("SET", "b", "22"), b"OK")
    same("the continued stream", probe.ask(), ["command 0 b 2"])
    same("the new id", probe.id, [cluster.replica.client.info("replication")["master_replid"]])

    source, target = cluster.masters[2], cluster.masters[1]
    slot = cluster.begin_migration("a")
    probe.expect_failure("migrated slots")
    for master in (source, target):
        master.client.ask("CLUSTER", "SETSLOT", slot, "STABLE")
    Probe(place, "-u", source.url).expect_failure("does not own", "--cluster fix")

    target.client.ask("FLUSHALL")
    probe = Probe(place, "-u", source.url)
    probe.ask()
    same("an atomic migration", source.client.ask("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.id), b"OK")
    until(lambda: b"success" in source.client.ask("CLUSTER", "GETSLOTMIGRATIONS")[0], "the slot has moved")
    probe.expect_failure("migrated slots")


def tls(place):
    with Certificates() as files:
        port = free_port()
        source = start_redis(place, "redis-8.8", *files.server_arguments(port))
        source.client.ask("SET", "a", "x" * 100000)
        probe = Probe(place, "-u", "rediss://127.0.0.1:%d" % port, "--cacert", files.ca, "--cert", files.client[0],
                      "--key", files.client[1])
        same("the RDB", probe.ask(), ["sync", "key 0 a 100001 0"])
        drop_replicas(source)
        source.client.ask("SET", "b", "x" * 100000)
        same("the stream", (probe.ask(), probe.syncs), (["command 0 b 100000"], (1, 1)))


if __name__ == "__main__":
    main([*CASES, tls] if "tls" in sys.argv else CASES)
    same("the exit statuses of probes that failed", FAILED_PROBES, [])
