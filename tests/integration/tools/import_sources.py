#!/usr/bin/python3
"""Imports from a Redis Cluster and through a Sentinel, and from a source that is written to meanwhile.

    import_sources.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli --builds build [CASE...]

The folder of --builds holds the installations of Redis and Valkey that tests/run.sh makes.
"""

import contextlib
import os
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
from group_process import until  # noqa: E402
from rdb_out import LIBRARY, loaded, main, program  # noqa: E402
from redis_process import RedisProcess  # noqa: E402
from server_process import TIMEOUT_S, free_port  # noqa: E402
from transfer_data import contents, same  # noqa: E402
from wire import Failure, client_of, expect  # noqa: E402

CASES = []


def case(function):
    CASES.append(function)
    return function


def expect_said(place, *parts):
    for part in parts:
        expect(part in place.said, "%r is missing from: %s" % (part, place.said))


def start_redis(place, release, *arguments):
    """Starts a server with a TCP port. Its `client` is connected to the Unix socket."""
    arguments += ("--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0")
    server = RedisProcess(*arguments, program=program(place, release, "server"), port=free_port())
    place.servers.append(server)
    server.client = client_of(server)
    server.url = "redis://127.0.0.1:%d" % server.port
    return server


def calls(server, command):
    line = server.client.info("commandstats").get("cmdstat_" + command, "calls=0,")
    return int(line.split(",")[0].removeprefix("calls="))


class Cluster:
    """Three masters, and a replica of the first."""

    def __init__(self, place, release):
        buses = [free_port() for _ in range(4)]
        self.nodes = [start_redis(place, release, "--cluster-enabled", "yes", "--cluster-port", str(bus),
                                  "--cluster-node-timeout", "600000") for bus in buses]
        self.masters, self.replica = self.nodes[:3], self.nodes[3]
        self.ranges = [(0, 4999), (5000, 9999), (10000, 16383)]
        for number, node in enumerate(self.nodes):
            node.id = node.client.ask("CLUSTER", "MYID")
            node.client.ask("CLUSTER", "SET-CONFIG-EPOCH", number + 1)
        for master, slots in zip(self.masters, self.ranges):
            master.client.ask("CLUSTER", "ADDSLOTSRANGE", *slots)
        for number, node in enumerate(self.nodes):
            for other, bus in zip(self.nodes[:number], buses):
                node.client.ask("CLUSTER", "MEET", "127.0.0.1", other.port, bus)
        until(lambda: all(b"cluster_state:ok" in node.client.ask("CLUSTER", "INFO") for node in self.nodes),
              "the cluster is up")
        until(lambda: self.replica.client.ask("CLUSTER", "REPLICATE", self.masters[0].id) == b"OK", "it replicates")

    def write(self, command, key, *words):
        slot = self.masters[0].client.ask("CLUSTER", "KEYSLOT", key)
        master = next(master for master, slots in zip(self.masters, self.ranges) if slot <= slots[1])
        reply = master.client.ask(command, key, *words)
        expect(not isinstance(reply, Failure), reply)

    def fill(self):
        """Writes keys of many slots, and runs of keys that share one. Returns what a copy must contain."""
        wanted = {}
        for number in range(150):
            key = b"{%d}:%d" % (number % 60, number)
            self.write("SET", key, number, "PXAT", 4000000000000 + number)
            wanted[key] = (b"%d" % number, 4000000000000 + number)
        return wanted

    def begin_migration(self, key):
        """Moves a key of the last master to the second. Returns its slot."""
        source, target = self.masters[2], self.masters[1]
        slot = source.client.ask("CLUSTER", "KEYSLOT", key)
        same("SETSLOT", target.client.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id), b"OK")
        same("SETSLOT", source.client.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id), b"OK")
        same("MIGRATE", source.client.ask("MIGRATE", "127.0.0.1", target.port, key, 0, 1000 * TIMEOUT_S), b"OK")
        return slot


def strings(server):
    client = client_of(server)
    return {key: (client.ask("GET", key), client.ask("PEXPIRETIME", key)) for key in client.ask("KEYS", "{*")}


@contextlib.contextmanager
def held_import(place, source, url):
    """Runs an import into a new server. The block runs after it has opened `source` and before it reads a key."""
    target = place.blitzdb()
    probes = source.client.info("commandstats").get("cmdstat_pexpiretime")

    def is_open():
        if source.client.info("commandstats").get("cmdstat_pexpiretime") == probes:
            return False
        return b"cmd=pexpiretime" not in source.client.ask("CLIENT", "LIST")

    target.process.send_signal(signal.SIGSTOP)
    process = place.start("import", "--from", url, "-s", target.socket, "--no-state", "--connect-timeout", TIMEOUT_S)
    try:
        until(is_open, "the source is open")
        yield
    finally:
        target.process.send_signal(signal.SIGCONT)
        place.said = process.communicate(timeout=TIMEOUT_S)[1].decode()
    same("the status after " + place.said, process.returncode, 0)


def resume_from_the_last_master(place, cluster, wanted):
    target = place.blitzdb()
    command = ("import", "--from", cluster.masters[1].url, "-s", target.socket)
    cluster.masters[2].client.ask("ACL", "SETUSER", "default", "-get")
    place.run(1, *command)
    expect_said(place, "NOPERM", "the same command continues")
    cluster.masters[2].client.ask("ACL", "SETUSER", "default", "+get")
    scans = calls(cluster.masters[0], "scan")
    place.run(0, *command)
    same("the scans of a finished master", calls(cluster.masters[0], "scan"), scans)
    same("the resumed copy", strings(target), wanted)


def start_again_after_slots_have_moved(place, cluster, wanted):
    """The saved position is void, even though the slots are as before when the command is repeated."""
    first, last, target = cluster.masters[0], cluster.masters[2], place.blitzdb()
    command = ("import", "--from", first.url, "-s", target.socket)
    same("the pause", client_of(target).ask("CLIENT", "PAUSE", 1000 * TIMEOUT_S, "WRITE"), b"OK")
    process = place.start(*command)
    until(lambda: client_of(target).info("clients")["blocked_clients"] == "1", "the import waits for its first write")
    same("SETSLOT", last.client.ask("CLUSTER", "SETSLOT", 7, "IMPORTING", first.id), b"OK")
    client_of(target).ask("CLIENT", "UNPAUSE")
    place.said = process.communicate(timeout=TIMEOUT_S)[1].decode()
    expect_said(place, "migrated slots")
    same("SETSLOT", last.client.ask("CLUSTER", "SETSLOT", 7, "STABLE"), b"OK")
    client_of(target).ask("DEL", *wanted)  # These keys stand for those that a migration has hidden from the scan.
    place.run(0, *command)
    same("the second copy", strings(target), wanted)


def export_differing_libraries(place, cluster):
    cluster.masters[1].client.ask("FUNCTION", "LOAD", "REPLACE", LIBRARY + " -- changed")
    place.run(3, "export", "-p", cluster.masters[0].port, "-o", "cluster.rdb")
    expect_said(place, "different versions of the library sample")
    with loaded(place, "redis-8.8", "cluster.rdb") as copy:
        same("the function", client_of(copy).ask("FCALL", "one", 0), 1)
    cluster.masters[1].client.ask("FUNCTION", "LOAD", "REPLACE", LIBRARY)


def refuse_moving_slots(place, cluster):
    url = cluster.masters[0].url
    cluster.write("SET", "a", "moves")
    cluster.write("SET", "d", "moves later")
    cluster.write("SET", "b", "x" * (4 << 20))  # It is on the first master, and fills the pipe.
    with subprocess.Popen(place.command("export", "-u", url), stdout=subprocess.PIPE, stderr=subprocess.PIPE) as export:
        export.stdout.read(1)
        slot = cluster.begin_migration("a")
        for master in cluster.masters[1:]:
            master.client.ask("CLUSTER", "SETSLOT", slot, "NODE", cluster.masters[1].id)
        place.said = export.communicate(timeout=TIMEOUT_S)[1].decode()
    same("the status of the export", export.returncode, 1)
    expect_said(place, "migrated slots", "may lack keys")

    slot = cluster.begin_migration("d")
    place.run(1, "import", "--from", url, "--dir", "migrating")
    expect_said(place, "are migrating", "wait until")

    for master in cluster.masters[1:]:
        master.client.ask("CLUSTER", "SETSLOT", slot, "STABLE")
    cluster.masters[0].client.ask("CLUSTER", "DELSLOTS", 7)
    place.run(1, "import", "--from", url, "--dir", "uncovered")
    expect_said(place, "no master for slot 7")


@case
def redis_cluster(place):
    cluster = Cluster(place, "redis-8.8")
    wanted = cluster.fill()
    cluster.write("HSET", "hash", "field", "value")
    for master in cluster.masters:
        master.client.ask("FUNCTION", "LOAD", LIBRARY)

    target = place.blitzdb()
    place.run(0, "import", "--from", cluster.replica.url, "-s", target.socket)
    expect("changed" not in place.said, place.said)
    expect_said(place, "1 library of functions")
    same("the strings", strings(target), wanted)
    same("the hash", client_of(target).ask("HGETALL", "hash"), [b"field", b"value"])

    lines = place.run(0, "export", "-p", cluster.masters[2].port).splitlines()
    same("the exported keys", len(lines), len(wanted) + 1)
    place.run(0, "dump", "-p", cluster.masters[2].port, "-o", "cluster.dump")
    restored = place.blitzdb()
    place.run(0, "restore", "-i", "cluster.dump", "-s", restored.socket)
    same("the restored dump", contents(restored), contents(target))

    with held_import(place, cluster.masters[2], cluster.masters[0].url):
        cluster.write("HSET", "hash", "field", "other")
    expect_said(place, "the source changed", "--follow")
    resume_from_the_last_master(place, cluster, wanted)
    start_again_after_slots_have_moved(place, cluster, wanted)
    export_differing_libraries(place, cluster)
    refuse_moving_slots(place, cluster)


class Sentinel:
    """A Sentinel that monitors the given masters."""

    def __init__(self, place, release, masters, *settings):
        self.port, self.socket = free_port(), place.path("sentinel%d" % len(place.servers))
        lines = ["port %d" % self.port, "bind 127.0.0.1", "unixsocket " + self.socket, "dir " + place.folder]
        lines += ["sentinel monitor %s 127.0.0.1 %d 1" % (name, master.port) for name, master in masters.items()]
        with open(self.socket + ".conf", "w") as file:
            file.write("\n".join([*lines, *settings, ""]))
        command = [program(place, release, "server"), self.socket + ".conf", "--sentinel"]
        self.process = subprocess.Popen(command, stdout=subprocess.DEVNULL)
        place.servers.append(self)
        until(self.connect, "the Sentinel listens")

    def connect(self):
        with contextlib.suppress(OSError):
            self.client = client_of(self)
            return True
        return False

    def stop(self):
        self.process.kill()
        self.process.wait(TIMEOUT_S)


@case
def sentinel(place):
    masters = {name: start_redis(place, "redis-6.2") for name in ("one", "two")}
    for name, master in masters.items():
        master.client.ask("SET", "name", name)
        master.client.ask("CONFIG", "SET", "requirepass", "of-masters")

    def imported(status, server, *words, **variables):
        target = place.blitzdb()
        place.run(status, "import", "--from", "redis://:of-masters@127.0.0.1:%d" % server.port, "-s", target.socket,
                  *words, env={**os.environ, **variables})
        return client_of(target).ask("GET", "name")

    same("without a password", imported(0, Sentinel(place, "redis-6.2", {"one": masters["one"]})), b"one")
    same("the same password", imported(0, Sentinel(place, "redis-8.8", {"two": masters["two"]},
                                                   "requirepass of-masters")), b"two")
    both = Sentinel(place, "valkey-9.1", masters, "requirepass own")
    imported(1, both)
    expect_said(place, "BLITZDBCLI_FROM_SENTINEL_AUTH")
    imported(2, both, BLITZDBCLI_FROM_SENTINEL_AUTH="own")
    expect_said(place, "one", "two", "--from-master")
    same("a named master", imported(0, both, "--from-master", "two", BLITZDBCLI_FROM_SENTINEL_AUTH="own"), b"two")
    imported(2, masters["one"], "--from-master", "one")
    expect_said(place, "needs a Sentinel")


@case
def changed_source(place):
    """A write is reported even if a save has reset the source's count of changes. A save alone is not."""
    source = start_redis(place, "redis-7.4")
    for _ in range(5):
        source.client.ask("INCR", "counter")
    for commands, is_changed in (["INCR counter"], True), (["SAVE", "INCR counter"], True), (["SAVE"], False):
        with held_import(place, source, source.url):
            for command in commands:
                source.client.ask(*command.split())
        same("the notice after %s in %s" % (commands, place.said), "use --follow" in place.said, is_changed)


if __name__ == "__main__":
    main(CASES)
