#!/usr/bin/python3
"""The target of import and restore: several groups, failovers, the checks before a run, and --verify.

    transfer_target.py --server build/dev/bin/blitzdb-server [CASE...]
"""

import argparse
import concurrent.futures
import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from certificates import Certificates  # noqa: E402
from group_process import Group, Member, ask_all, reserve_port, until  # noqa: E402
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import TIMEOUT_S, ServerProcess  # noqa: E402
from transfer_data import digest, fill, same  # noqa: E402
from wire import client_of, expect  # noqa: E402

LATER_MS = 4000000000000
LIBRARY = "#!lua name=%s\nredis.register_function('%s_f', function() return %d end)"


class Scene(contextlib.ExitStack):
    """The servers and the folder of one case."""

    def __init__(self, options):
        super().__init__()
        self.options = options
        self.cli = Path(options.server).with_name("blitzdb-cli")
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="blitzdb-test-")))

    def stopped_later(self, server):
        self.callback(server.stop)
        return server

    def blitzdb(self, *arguments):
        return self.stopped_later(ServerProcess(self.options.server, *arguments))

    def redis(self, *arguments, **more):
        return self.stopped_later(RedisProcess(*arguments, program=self.options.redis, **more))

    def groups(self, sizes, *arguments, **more):
        """Starts the groups at the same time, because each spends an election timeout on its start."""
        groups = [Group(self.options.server, *arguments, size=size, election_ms=1000, **more) for size in sizes]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(self.enter_context, groups))

    def command(self, *words):
        return [str(word) for word in (self.cli, *words)]

    def run(self, *words, status=0, says=""):
        """Returns the finished process, whose standard error must contain `says`."""
        done = subprocess.run(
            self.command(*words), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT_S, cwd=self.folder
        )
        expect(done.returncode == status and says in done.stderr, "%r: %r" % (words, done))
        return done

    def piped_import(self, *words):
        """Starts an import of the JSON lines that the test writes to it."""
        command = self.command("import", "--jsonl", "-", "--no-state", *words)
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE}
        process = self.enter_context(subprocess.Popen(command, text=True, **pipes))
        self.callback(process.kill)
        return process

    def move(self, first, last, old, new):
        self.run("cluster", "move", first, last, new.address, "-p", old.port, "--connect-timeout", TIMEOUT_S)


def ask(server, *commands):
    with contextlib.closing(client_of(server)) as client:
        return ask_all(client, commands)


def uri(server):
    return "unix://" + server.socket


def lines(numbers, size=100):
    return "".join(json.dumps({"keyspace": 0, "key": "key%d" % i, "value": str(i).ljust(size, "x")}) + "\n" for i in numbers)


def strings(count, size=100):
    return [("SET", "key%d" % i, str(i).ljust(size, "x")) for i in range(count)]


def differences(done):
    """Returns the description of each key or library that --verify has named."""
    found = [line.removeprefix("differs: ").split(": ", 1) for line in done.stdout.splitlines()]
    names = [json.loads(name) for _, name in found]
    described = {name.get("key", name.get("library")): text for name, (text, _) in zip(names, found)}
    same("each is named once", len(described), len(found))
    return described


def case_groups(scene):
    """Keys go to the owners of their slots, libraries go everywhere, and other databases are refused beforehand."""
    source, (one, two) = scene.redis(), (group.leader() for group in scene.groups([1, 1]))
    scene.move(8192, 16383, one, two)
    ask(source, *strings(500), ("SET", "huge", "x" * (2 << 20)), ("FUNCTION", "LOAD", LIBRARY % ("lib", "lib", 1)))
    for key in ("large", "{tag}large", "odd}{", ""):
        ask(source, ("RPUSH", key, *["%1000d" % i for i in range(300)]), ("PEXPIREAT", key, LATER_MS))
    ask(source, ("SELECT", 3), ("SET", "elsewhere", 1))
    between = ("--from", uri(source), "-s", two.socket)
    scene.run("import", *between, status=1, says="only database 0")
    same("nothing was written", (one.ask("DBSIZE"), two.ask("DBSIZE")), (0, 0))
    scene.run("import", *between, "--pattern", "key1?", says="imported 10 keys")
    scene.run("import", *between, "-n", 0, status=1, says="holds 10 keys")
    ask(source, ("SELECT", 3), ("FLUSHDB",))
    scene.run("import", *between, "--replace", says="1 library")
    same("the groups share the keys", one.ask("DBSIZE") + two.ask("DBSIZE"), 505)
    same("both have the library", [member.ask("FCALL", "lib_f", 0) for member in (one, two)], [1, 1])
    scene.run("import", *between, "--verify", says="verified 505 keys")
    one.ask("FUNCTION", "FLUSH")
    same("a library", differences(scene.run("import", *between, "--verify", status=5)),
         {"lib": "function library missing in a group of the target"})


def case_changes(scene):
    """While the import waits for its input, the leader dies, and then the group joins a cluster and gives away slots."""
    first, second = scene.groups([3, 1])
    leader, other, part = first.leader(), second.leader(), 3000
    process = scene.piped_import("-p", first.followers()[0].port, "--connect-timeout", TIMEOUT_S)

    def feed(number, is_there):
        process.stdin.write(lines(range(number * part, (number + 1) * part)))
        process.stdin.flush()
        until(is_there, "part %d arrives" % number)

    feed(0, lambda: first.leader().ask("EXISTS", "key0") == 1)
    leader.kill()
    feed(1, lambda: first.leader().ask("EXISTS", "key%d" % part) == 1)
    scene.move(0, 8191, first.leader(), other)
    said = process.communicate(lines(range(2 * part, 3 * part)), TIMEOUT_S)[1]
    expect(process.returncode == 0 and "imported %d keys" % (3 * part) in said, said)
    wanted = scene.blitzdb()
    ask(wanted, *strings(3 * part))
    scene.run("import", "--verify", "--from", uri(wanted), "-p", other.port)


def case_tls(scene):
    """The login and the TLS settings reach a group that the user has not named."""

    class Guarded(Member):
        login = ("secret",)

        def command(self):
            return [*super().command(), "--port", "0", *files.server_arguments(self.port, "no")]

    files, source = scene.enter_context(Certificates()), scene.blitzdb()
    guards = ("--requirepass", "secret", "--group-secret", "x" * 16)
    one, two = (group.leader() for group in scene.groups([1, 1], *guards, member=Guarded))
    at = ("-p", one.port, "--cacert", files.ca, "-a", "secret")
    scene.run("cluster", "move", 0, 8191, two.address, *at)
    ask(source, *strings(100))
    scene.run("import", "--from", uri(source), *at)
    scene.run("import", "--from", uri(source), *at, "--verify", says="verified 100 keys")


def case_checks(scene):
    """Every kind of source is checked for databases and room before the target changes."""
    source = scene.redis("--appendonly", "yes")
    ask(source, *strings(800, 10000), ("SELECT", 9), ("SET", "high", 1), ("SAVE",))
    scene.run("dump", "-s", source.socket, "-o", "all.dump")
    scene.run("export", "-s", source.socket, "-o", "all.jsonl")
    runs = [("import", "--from", uri(source)), ("import", "--rdb", source.folder + "/dump.rdb"), ("restore", "all.dump"),
            ("import", "--aof", source.folder + "/appendonlydir"), ("import", "--jsonl", "all.jsonl")]
    narrow, small = scene.blitzdb("--databases", "4"), scene.blitzdb("--maxmemory", "4mb")
    for run in runs:
        scene.run(*run, "-s", narrow.socket, status=1, says="`databases 10`")
        for policy, effect in (("noeviction", "refuse"), ("allkeys-lru", "evict")):
            ask(small, ("CONFIG", "SET", "maxmemory-policy", policy))
            scene.run(*run, "-s", small.socket, status=1, says="maxmemory of 4.0 MiB and would %s keys" % effect)
        same("nothing was written", ask(narrow, ("DBSIZE",)) + ask(small, ("DBSIZE",)), [0, 0])
        for target in (narrow, small):
            scene.run(*run, "-s", target.socket, "--pattern", "key1?", says=" 10 keys")
            ask(target, ("FLUSHALL",))
    (scene.folder / "bad.jsonl").write_text(lines(range(5000)) + "{}\n")
    scene.run("import", "--jsonl", "bad.jsonl", "-s", narrow.socket, status=4, says="line 5001")
    same("a damaged file writes nothing", ask(narrow, ("DBSIZE",)), [0])
    (scene.folder / "repeats.jsonl").write_text(lines([1] * 800, 10000))
    scene.run("import", "--jsonl", "repeats.jsonl", "-s", small.socket, says="warning: ")


def case_evictions(scene):
    """Keys that expire need not fit, so the run is only warned of, and reports what the target has evicted."""
    source, target = scene.redis(), scene.redis("--maxmemory", "4mb", "--maxmemory-policy", "allkeys-lru")
    ask(source, *[(*command, "PXAT", LATER_MS) for command in strings(800, 10000)])
    said = scene.run("import", "--from", uri(source), "-s", target.socket, status=3, says="it may evict keys").stderr
    expect("key that the target evicted" in said and "raise its maxmemory" in said, said)


def case_plain_user(scene):
    """A user who may not run MSET can import, and a key that the target cannot hold is named."""
    source, target = scene.blitzdb(), scene.redis()
    ask(source, *strings(1000), ("HSET", "fields", "f", 1), ("HPEXPIREAT", "fields", LATER_MS, "FIELDS", 1, "f"))
    ask(target, ("ACL", "SETUSER", "default", "-mset"))
    is_old = "unknown command" in client_of(target).ask("HPTTL")
    says = 'left out: hash with fields that expire: {"keyspace":0,"key":"fields"}' if is_old else ""
    scene.run("import", "--from", uri(source), "-s", target.socket, status=3 if is_old else 0, says=says)
    same("the strings arrive", ask(target, ("DBSIZE",)), [1000 + (not is_old)])


def case_interrupted(scene):
    """Ctrl-C ends both programs of a pipe, and the end of the input must not be taken for the end of the data."""
    target = scene.blitzdb()
    target.process.send_signal(signal.SIGSTOP)  # SIGINT then arrives before the tool reads, and interrupts no read.
    os.waitid(os.P_PID, target.process.pid, os.WSTOPPED | os.WNOWAIT)
    try:
        process = scene.piped_import("-s", target.socket, "--connect-timeout", TIMEOUT_S)
        files = Path("/proc/%d/fd" % process.pid)
        until(lambda: any(file.is_socket() for file in files.iterdir()), "the tool connects")
        process.send_signal(signal.SIGINT)
        process.stdin.close()
    finally:
        target.process.send_signal(signal.SIGCONT)
    same("the status", process.wait(TIMEOUT_S), 130)


def stream(key):
    claim = ("XCLAIM", key, "g", "c", 0, "1-1", "FORCE", "RETRYCOUNT", 1, "JUSTID")
    return [("XADD", key, "1-1", "f", 1), ("XADD", key, "2-1", "f", 2), ("XGROUP", "CREATE", key, "g", "1-1"), claim]


# For each key: how it is made, how the target is then changed, and what --verify says. KEY stands for the key.
CHANGES = {
    "missing": ("SET KEY a", "DEL KEY", "string missing in the target"),
    "extra": ("PING", "SADD KEY a", "set only in the target"),
    "type": ("SET KEY a", "DEL KEY; RPUSH KEY a", "string in the source, list in the target"),
    "string": ("SET KEY a", "SET KEY b", "string with other contents"),
    "length": ("SADD KEY a", "SADD KEY b", "set of length 1 in the source, 2 in the target"),
    "order": ("RPUSH KEY a b", "LMOVE KEY KEY LEFT RIGHT", "list with other contents"),
    "swapped": ("HSET KEY a 1 b 2", "HSET KEY a 2 b 1", "hash with other contents"),
    "score": ("ZADD KEY 1 a", "ZADD KEY 1.0000001 a", "zset with other scores"),
    "counted": ("PFADD KEY a", "PFADD KEY b", "string with other contents"),
    "expiry": ("SET KEY a PXAT 4000000000000", "PEXPIREAT KEY 4000000000001", "expiry 1 ms later in the target"),
    "persistent": ("SET KEY a PXAT 4000000000000", "PERSIST KEY", "expiry only in the source"),
    "field": ("HSET KEY a 1", "HPEXPIREAT KEY 4000000000000 FIELDS 1 a", "hash with other field expiries"),
    "last id": (None, "XSETID KEY 9-9", "stream with other last id"),
    "group": (None, "XGROUP SETID KEY g 2-1", "stream with other consumer groups"),
    "owner": (None, "XCLAIM KEY g d 0 1-1 JUSTID", "stream with other pending entries"),
    "deliveries": (None, "XCLAIM KEY g c 0 1-1", "stream with other delivery counts"),
    "same times": (None, "XCLAIM KEY g c 0 1-1 TIME 5 JUSTID; XGROUP CREATECONSUMER KEY g idle", None),
    "same members": ("HSET KEY a 1 b 2", "HDEL KEY a; HSET KEY a 1", None),
    "same registers": ("PFADD KEY a b", "PFDEBUG TODENSE KEY; PFCOUNT KEY", None),
}


def commands_of(text, key):
    return [[key if word == "KEY" else word for word in command.split()] for command in text.split(";")]


def case_verify(scene):
    source, target = scene.redis(), scene.blitzdb()
    fill(source, 1500, 1, collections=0.2)
    for key, (making, _, _) in CHANGES.items():
        ask(source, ("SELECT", 7), *(commands_of(making, key) if making else stream(key)))
    ask(source, *[("FUNCTION", "LOAD", LIBRARY % (name, name, 1)) for name in ("lost", "edited", "kept")])
    between = ("import", "--from", uri(source), "-s", target.socket)
    scene.run(*between)
    scene.run(*between, "--verify", says="source and target are equal")
    scene.run("import", "--from", uri(source), "--dir", "copy")
    scene.run("import", "--from", uri(source), "--dir", "copy", "--verify", says="are equal")

    for key, (_, change, _) in CHANGES.items():
        ask(target, ("SELECT", 7), *commands_of(change, key))
    ask(target, ("FUNCTION", "DELETE", "lost"), ("FUNCTION", "LOAD", "REPLACE", LIBRARY % ("edited", "edited", 2)))
    ask(target, ("SELECT", 11), ("SET", "stray", 1))
    wanted = {key: text for key, (_, _, text) in CHANGES.items() if text}
    wanted.update(stray="string only in the target", lost="function library missing in the target",
                  edited="function library with other code")
    before = digest(target)
    same("the differences", differences(scene.run(*between, "--verify", status=5)), wanted)
    same("the target is unchanged", digest(target), before)
    scene.run(*between, "--verify", "-n", 7, "--pattern", "same*", says="verified 3 keys")
    ask(source, ("SELECT", 7), ("DEL", "missing"))
    same("in a directory", differences(scene.run(*between[:3], "--dir", "copy", "--verify", "-n", 7, status=5)),
         {"missing": "string only in the target"})
    scene.run(*between, "--verify", "--replace", status=2)
    scene.run("import", "--rdb", "x", "--verify", "-s", target.socket, status=2)
    scene.run("import", "--from", uri(target), "--verify", "-s", target.socket, status=2, says="same server")


def case_in_flight(scene):
    """A write that reaches the target after the first comparison is no difference."""
    source, target = scene.redis(), scene.redis()
    ask(source, ("SET", "late", 1))
    with contextlib.closing(client_of(target)) as monitor:
        monitor.ask("MONITOR")
        command = scene.command("import", "--verify", "--from", uri(source), "-s", target.socket)
        with subprocess.Popen(command) as process:
            while b'"DUMP"' not in monitor.read():
                pass
            process.send_signal(signal.SIGSTOP)
            rounds = int(client_of(target).info("commandstats")["cmdstat_dump"].split(",")[0].removeprefix("calls="))
            ask(target, ("SET", "late", 1))
            process.send_signal(signal.SIGCONT)
            status = process.wait(TIMEOUT_S)
    # If this test was held up for all rounds, the tool was right to report the key.
    expect(status == 0 or (status == 5 and rounds >= 4), "status %d after %d reads" % (status, rounds))


def case_cluster(scene):
    """All masters of a Redis Cluster are checked and compared."""
    masters, target = [], scene.blitzdb()
    for first, last in ((0, 8191), (8192, 16383)):
        port, claim = reserve_port()
        scene.callback(claim.close)
        masters.append(scene.redis("--cluster-enabled", "yes", "--bind", "127.0.0.1", port=port))
        ask(masters[-1], ("CLUSTER", "ADDSLOTSRANGE", first, last), ("CLUSTER", "SET-CONFIG-EPOCH", len(masters)))
    ask(masters[0], ("CLUSTER", "MEET", "127.0.0.1", masters[1].port))
    until(lambda: all(b"cluster_state:ok" in ask(each, ("CLUSTER", "INFO"))[0] for each in masters), "the cluster is up")
    ask(masters[0], ("SET", "bar", 1))
    ask(masters[1], ("SET", "foo", 1))
    ask(target, ("MSET", "bar", 1, "foo", 1))
    between = ("import", "--verify", "--from", "redis://127.0.0.1:%d" % masters[0].port, "-s", target.socket)
    scene.run(*between, says="verified 2 keys")
    for master, tag in zip(masters, ("{bar}", "{foo}")):
        ask(master, *[("SET", tag + key, value) for _, key, value in strings(300, 10000)])
    small = scene.blitzdb("--maxmemory", "4mb")
    scene.run("import", *between[2:4], "-s", small.socket, status=1, says="at least 5.7 MiB")
    for master, tag in zip(masters, ("{bar}", "{foo}")):
        ask(master, ("DEL", *[tag + key for _, key, _ in strings(300)]))
    ask(target, ("SET", "foo", 2), ("SELECT", 1), ("SET", "bar", 1))
    same("the differences", differences(scene.run(*between, status=5)),
         {"foo": "string with other contents", "bar": "string only in the target"})


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", default="redis-server", help="Redis 7.0 or later")
    parser.add_argument("cases", nargs="*", default="checks evictions plain_user interrupted verify in_flight cluster".split())
    options = parser.parse_args()
    options.server, options.redis = os.path.abspath(options.server), need_redis(options.redis)
    for case in options.cases:
        print(case, flush=True)
        with Scene(options) as scene:
            globals()["case_" + case](scene)


if __name__ == "__main__":
    main()
