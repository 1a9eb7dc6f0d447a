#!/usr/bin/python3
"""dump, restore, import, export, check and info of blitzdb-cli, between blitzdb-server, redis-server, directories
and files. What arrives is compared with what was there: every key, its value, and its expiry to the millisecond.

    transfer.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli [--keys N] [--seed N] [CASE...]

By hand with a million keys: --keys 1000000 --collections 0.5. It prints how long each run took and the digests compared.
"""

import argparse
import fcntl
import os
import random
import resource
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import termios
import time

sys.dont_write_bytecode = True  # nothing of a run stays in the source tree
from group_process import ask_all, until  # noqa: E402
from redis_process import RedisProcess, redis_release  # noqa: E402
from seed import default_seed  # noqa: E402
from server_process import ServerProcess  # noqa: E402
import transfer_costs  # noqa: E402
import transfer_distant  # noqa: E402
import transfer_hard  # noqa: E402
import transfer_rdb  # noqa: E402
import transfer_resume  # noqa: E402
import transfer_streams  # noqa: E402
import transfer_whole  # noqa: E402
from transfer_data import contents, digest, fill, same, write_history  # noqa: E402
from wire import client_of, encode, expect  # noqa: E402

TIMEOUT_S = 900  # a watchdog for a million keys
CASES = []


def case(function):
    CASES.append(function)
    return function


class Place:
    """A folder for one case, the servers in it, and the program under test."""

    def __init__(self, options):
        self.options = options
        self.folder = tempfile.mkdtemp(prefix="blitzdb-transfer-")
        self.servers = []
        self.said = ""

    def path(self, name):
        return os.path.join(self.folder, name)

    def blitzdb(self, *arguments):
        server = ServerProcess(self.options.server, *arguments)
        self.servers.append(server)
        return server

    def redis(self, *arguments):
        server = RedisProcess(*arguments, program=self.options.redis)
        self.servers.append(server)
        return server

    def close(self):
        for server in self.servers:
            server.stop()
        shutil.rmtree(self.folder, ignore_errors=True)

    def command(self, *words):
        return [self.options.cli, *[str(word) for word in words]]

    def run(self, status, *words, **more):
        """Runs a subcommand; its standard output. What it said on standard error stays in `said`."""
        begin = time.monotonic()
        done = subprocess.run(
            self.command(*words),
            stdin=more.pop("stdin", subprocess.DEVNULL),
            stdout=more.pop("stdout", subprocess.PIPE),
            stderr=subprocess.PIPE,
            timeout=TIMEOUT_S,
            cwd=self.folder,
            check=False,
            **more,
        )
        self.said = done.stderr.decode(errors="replace")
        self.took = time.monotonic() - begin
        expect(done.returncode == status, "%r ended with %d: %s" % (words, done.returncode, self.said))
        return done.stdout

    def start(self, *words):
        """Runs a subcommand for which signals are as a terminal leaves them."""
        return subprocess.Popen(
            self.command(*words),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            cwd=self.folder,
            preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL),
        )

    def digest_of_directory(self, name):
        """What a server finds in a directory."""
        server = ServerProcess(self.options.server, "--dir", self.path(name))
        found = digest(server)
        server.stop()
        return found


def report(place, what, found):
    if place.options.is_loud:
        print("%-44s %7.1f s  %s" % (what, place.took, found), flush=True)


@case
def round_trips(place):
    """Redis to a server, to a file, to a directory, through a pipe to Redis, and as lines: always the same."""
    source = place.redis()
    fill(source, place.options.keys, place.options.seed, place.options.collections)
    wanted = digest(source)
    if place.options.is_loud:
        print("%-44s            %s" % ("redis-server", wanted))

    server = place.blitzdb("--dir", "DATA")
    place.run(0, "import", "--from", "unix://" + source.socket, "-s", server.socket)
    same("import into a server", digest(server), wanted)
    report(place, "import --from redis, into a server", wanted)

    place.run(0, "dump", "-s", server.socket, "-o", "all.dump")
    report(place, "dump of the server", os.path.getsize(place.path("all.dump")))
    place.run(0, "restore", "-i", "all.dump", "--dir", "copy")
    same("restore into a directory", place.digest_of_directory("copy"), wanted)
    report(place, "restore into a directory", wanted)

    place.run(0, "import", "--from", "unix://" + source.socket, "--dir", "direct")
    same("import into a directory", place.digest_of_directory("direct"), wanted)
    report(place, "import --from redis, into a directory", wanted)

    target = place.redis()
    begin = time.monotonic()
    dump = subprocess.Popen(place.command("dump", "--dir", "copy", "--quiet"), stdout=subprocess.PIPE, cwd=place.folder)
    place.run(0, "restore", "-s", target.socket, "--quiet", stdin=dump.stdout)
    place.took = time.monotonic() - begin
    expect(dump.wait(TIMEOUT_S) == 0 and place.said == "", place.said)
    same("dump of a directory through a pipe to Redis", digest(target), wanted)
    report(place, "dump of a directory | restore into redis", wanted)

    place.run(0, "export", "--dir", "copy", "--format", "jsonl", "-o", "all.jsonl")
    report(place, "export as JSON lines", os.path.getsize(place.path("all.jsonl")))
    place.run(0, "import", "--jsonl", "all.jsonl", "--dir", "lines")
    same("JSON lines", place.digest_of_directory("lines"), wanted)
    report(place, "import of JSON lines into a directory", wanted)

    commands = place.run(0, "export", "--dump", "all.dump", "--format", "resp")
    client_of(target).ask("FLUSHALL")
    subprocess.run(
        ["redis-cli", "-s", target.socket, "--pipe"], input=commands, stdout=subprocess.DEVNULL, check=True, timeout=TIMEOUT_S
    )
    same("commands through redis-cli --pipe", digest(target), wanted)


def position_of(place, name):
    """The position in a state file, as text; empty if there is none."""
    try:
        with open(place.path(name)) as file:
            return file.read().split("position ")[1].split("\n")[0]
    except (FileNotFoundError, IndexError):
        return ""


def remover(place, name):
    return lambda: shutil.rmtree(place.path(name))


def has_come_far(position):
    """Whether the state of an import or a restore is behind the beginning."""
    return position != "" and not position.endswith(("keyspace 0 cursor 0", "block 0", "record 0"))


def signal_midway(place, number, state, reset, *words):
    """Sends a signal to a run whose state says that it has come some way, and returns its status and its messages. If
    the run was done before the signal arrived, `reset` takes it back and it is made to write its state more often."""
    for period_ms in (2, 0):
        process = place.start(*words, "--state-every", period_ms)
        deadline = time.monotonic() + TIMEOUT_S
        while not has_come_far(position_of(place, state)) and process.poll() is None:
            expect(time.monotonic() < deadline, "%r does not come forward" % (words,))
        process.send_signal(number)
        place.said = process.communicate(timeout=TIMEOUT_S)[1].decode()
        if os.path.exists(place.path(state)):
            return process.returncode, place.said
        expect(process.returncode in (0, -number), "%r ended with %d and left no state" % (words, process.returncode))
        reset()
    raise AssertionError("%r ended before the signal arrived" % (words,))


def kill_at_position(place, state, reset, *words):
    same("the status", signal_midway(place, signal.SIGKILL, state, reset, *words)[0], -signal.SIGKILL)


def kill_at_random(place, chance, count, longest_s, state, *words):
    """Kills runs at random moments; how many there were before one was done."""
    for kills in range(count):
        if not os.path.exists(place.path(state)):
            return kills  # the one before was done when it was killed
        process = place.start(*words, "--state-every", 20)
        try:
            place.said = process.communicate(timeout=chance.random() * longest_s)[1].decode()
            expect(process.returncode == 0, "%r ended with %d: %s" % (words, process.returncode, place.said))
            return kills
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
    if os.path.exists(place.path(state)):
        place.run(0, *words)
    return count


@case
def killed(place):
    """An import and restores that are killed again and again arrive at the same."""
    chance = random.Random(place.options.seed)
    source = place.redis()
    fill(source, place.options.keys, place.options.seed, place.options.collections)
    wanted = digest(source)
    from_redis = ("import", "--from", "unix://" + source.socket)
    place.run(0, *from_redis, "--dir", "whole", "--no-state")
    longest_s = place.took

    kill_at_position(place, "blitzdb-import.state", remover(place, "import"), *from_redis, "--dir", "import")
    kills = kill_at_random(place, chance, 5, longest_s, "blitzdb-import.state", *from_redis, "--dir", "import")
    same("a killed import", place.digest_of_directory("import"), wanted)
    expect(not os.path.exists(place.path("blitzdb-import.state")), "the state is left over")
    report(place, "import killed %d times, last run" % (kills + 1), wanted)

    place.run(0, "dump", "--dir", "import", "-o", "all.dump")
    to_directory = ("restore", "-i", "all.dump", "--dir", "restore")
    kill_at_position(place, "blitzdb-restore.state", remover(place, "restore"), *to_directory)
    kills = kill_at_random(place, chance, 5, longest_s, "blitzdb-restore.state", *to_directory)
    same("a killed restore", place.digest_of_directory("restore"), wanted)
    report(place, "restore killed %d times, last run" % (kills + 1), wanted)

    client_of(source).ask("SAVE")
    from_file = ("import", "--rdb", os.path.join(source.folder, "dump.rdb"), "--dir", "rdb")
    kill_at_position(place, "blitzdb-import.state", remover(place, "rdb"), *from_file)
    kills = kill_at_random(place, chance, 2, longest_s, "blitzdb-import.state", *from_file)
    same("a killed import of dump.rdb", place.digest_of_directory("rdb"), wanted)
    report(place, "import --rdb killed %d times, last run" % (kills + 1), wanted)

    server = place.blitzdb()
    to_server = ("restore", "-i", "all.dump", "-s", server.socket)
    kill_at_position(place, "blitzdb-restore.state", lambda: client_of(server).ask("FLUSHALL"), *to_server)
    kill_at_random(place, chance, 5, longest_s, "blitzdb-restore.state", *to_server)
    same("a killed restore into a server", digest(server), wanted)
    expect(not os.path.exists(place.path("blitzdb-restore.state")), "the state is left over")


def expect_partial_directory(place, name):
    """The tools and a server say that the directory holds an unfinished import, until IMPORT ABORT accepts it."""
    warning = "has not finished, so its data may be incomplete"
    place.run(0, "dump", "--dir", name, "-o", "partial.dump")
    expect(warning in place.said, place.said)
    place.run(2, "export", "--dump", "partial.dump", "-o", "./partial.dump")
    expect("would replace its dump" in place.said, place.said)
    place.run(2, "dump", "--dir", name, "-o", os.path.join(name, "MANIFEST"))
    expect("is part of a database" in place.said, place.said)
    for words in ("--dir", name, "dbsize"), ("recover", "--dir", name, "--position", "0", "-o", "recovered"):
        place.run(0, *words)
        expect(warning in place.said, place.said)
    os.mkdir(place.path("existing"))
    place.run(0, "recover", "--dir", name, "--position", "0", "-o", "existing")
    for output in "recovered", "existing":
        place.run(0, "--dir", output, "dbsize")
        expect(warning in place.said, "%s is not marked: %s" % (output, place.said))
    place.run(0, "check", name, "--salvage", "partial")
    expect(warning in place.said, place.said)
    server = place.blitzdb("--dir", place.path("partial"))
    expect(warning in server.output, server.output)
    client = client_of(server)
    same("the mark", client.info("persistence")["import_partial"], "1")
    same("ABORT", (client.ask("IMPORT", "ABORT"), client.info("persistence")["import_partial"]), (b"OK", "0"))


@case
def flushed_target(place):
    """A restore does not report success if its keys were flushed or swapped away while it ran."""
    server = place.blitzdb()
    client = client_of(server)
    for batch in range(50):
        ask_all(client, [("SET", "%d:%d" % (batch, i), os.urandom(1000)) for i in range(100)])
    dump = place.run(0, "dump", "-s", server.socket, "-o", "-")
    command = place.command("restore", "-i", "-", "-s", server.socket, "--no-state")
    other = "IMPORT PARTIAL 1|IMPORT PARTIAL 0"  # An overlapping import sends these commands.
    for lines, status in (("FLUSHALL", 3), ("FLUSHDB", 3), ("SWAPDB 0 1", 3), ("PING", 0), (other, 0),
                          ("FLUSHALL|" + other, 3), (other + "|SWAPDB 0 1|CONFIG RESETSTAT", 3)):
        client.ask("FLUSHALL")
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, cwd=place.folder) as tool:
            tool.stdin.write(dump[:-1000])
            until(lambda: client.ask("DBSIZE"), "keys have arrived")
            ask_all(client, [line.split() for line in lines.split("|")])
            said = tool.communicate(dump[-1000:], TIMEOUT_S)[1]
        same("the status with %d keys, after %r" % (client.ask("DBSIZE"), said), tool.returncode, status)
        same("the mark", client.info("persistence")["import_partial"], "1" if status else "0")


def edit_state(place, name, old, new):
    with open(place.path(name), "rb") as state:
        text = state.read().rpartition(b"crc32c ")[0].replace(old, new)
    with open(place.path(name), "wb") as state:
        state.write(text + b"crc32c %08x\n" % transfer_hard.crc32c(text))


@case
def interrupted(place):
    """SIGINT ends a run in order: status 130, the state is there, and the same command goes on."""
    source = place.redis()
    fill(source, 20000, place.options.seed)
    words = ("import", "--from", "unix://" + source.socket, "--dir", "target")
    status, said = signal_midway(place, signal.SIGINT, "blitzdb-import.state", remover(place, "target"), *words)
    same("the status", status, 130)
    expect("interrupted" in said and "continues from there, with blitzdb-import.state" in said, said)
    expect_partial_directory(place, "target")
    begun = position_of(place, "blitzdb-import.state")
    place.run(1, "import", "--from", "unix://" + source.socket, "--dir", "another")
    expect("belongs to unfinished work from server" in place.said, place.said)
    same("the position", position_of(place, "blitzdb-import.state"), begun)
    os.rename(place.path("target"), place.path("moved"))
    place.run(1, *words)
    expect("holds none of the keys that an earlier run has put there" in place.said, place.said)
    shutil.rmtree(place.path("target"))
    os.rename(place.path("moved"), place.path("target"))
    edit_state(place, "blitzdb-import.state", b"\nleft-out 0\n", b"\nleft-out 1\n")  # as if the first run had left a key out
    edit_state(place, "blitzdb-import.state", b"\nput ", b"\nput 9")  # and had put many more keys
    place.run(3, *words)
    expect("1 x left out before the interruption" in place.said, place.said)
    expect("resumes an earlier one" in place.said and "holds only" in place.said, place.said)
    same("an interrupted import", place.digest_of_directory("target"), digest(source))
    place.run(0, "dump", "--dir", "target", "-o", "whole.rdb")
    expect("has not finished" not in place.said and "for an RDB file, use export" in place.said, place.said)

    words = ("restore", "-i", "whole.rdb", "--dir", "copy")
    signal_midway(place, signal.SIGINT, "blitzdb-restore.state", remover(place, "copy"), *words)
    edit_state(place, "blitzdb-restore.state", b"\nput ", b"\nput 9")  # as if the target had lost most keys
    place.run(1, *words)
    expect("holds only" in place.said and "start over with --skip-existing" in place.said, place.said)


@case
def restarted_target(place):
    """A server that was started again may have lost keys: an empty one gets everything, another one what is asked for."""
    source, target = place.redis(), place.blitzdb()
    fill(source, 20000, place.options.seed)
    words = ("import", "--from", "unix://" + source.socket, "-s", target.socket)
    kill_at_position(place, "blitzdb-import.state", lambda: client_of(target).ask("FLUSHALL"), *words)
    target.signal(signal.SIGKILL)
    target.start()
    changed = client_of(source).ask("RANDOMKEY")
    client_of(target).ask("SET", changed, "changed since")
    place.run(1, *words)
    expect("was started again since the earlier run" in place.said, place.said)
    client_of(target).ask("DEL", changed)
    place.run(0, *words)
    same("what arrived", digest(target), digest(source))


@case
def interrupted_while_waiting(place):
    """Who waits for a server that does not answer can be interrupted."""
    with socket.socket(socket.AF_UNIX) as door:
        door.bind(place.path("silent"))
        door.listen()
        for wish in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            process = place.start("dump", "-s", "silent", "-o", "all.dump")
            with door.accept()[0] as connection:
                connection.recv(1)
                process.send_signal(wish)
                same("the status", process.wait(TIMEOUT_S), 130)


@case
def append_only(place):
    """The log of a Redis that went through all kinds of commands, as one file and as a folder with a manifest."""
    place.redis_log = place.redis("--appendonly", "yes", "--aof-use-rdb-preamble", "no", "--appendfsync", "always")
    write_history(place.redis_log, 4000, place.options.seed)
    wanted = digest(place.redis_log)
    folder = os.path.join(place.redis_log.folder, "appendonlydir")
    place.run(0, "import", "--aof", folder, "--dir", "target")
    same("a log in a folder", place.digest_of_directory("target"), wanted)
    manifest = os.path.join(folder, "appendonly.aof.manifest")
    place.run(0, "import", "--aof", manifest, "--dir", "target2", "--quiet")
    same("a log by its manifest", place.digest_of_directory("target2"), wanted)

    client = client_of(place.redis_log)
    client.ask("CONFIG", "SET", "aof-use-rdb-preamble", "yes")
    client.ask("XADD", "stream", "*", "a", "1")
    client.ask("SET", "last", "value")
    client.ask("BGREWRITEAOF")
    while client.info("persistence")["aof_rewrite_in_progress"] != "0":
        pass
    client.ask("XADD", "stream", "*", "a", "2")
    client.ask("SET", "later", "value")
    # The older one is removed in the background.
    log = os.path.join(folder, max(name for name in os.listdir(folder) if name.endswith(".incr.aof")))
    place.run(0, "import", "--aof", folder, "--dir", "target3")
    same("a log that was rewritten", place.digest_of_directory("target3"), digest(place.redis_log))

    with open(log, "rb") as file:
        commands = file.read()
    cut = place.path("cut.aof")
    with open(cut, "wb") as file:
        file.write(commands[: commands.rindex(b"$5") + 3])
    place.run(3, "import", "--aof", cut, "--dir", "target4")
    expect("cut off: its last" in place.said, place.said)
    with open(cut, "wb") as file:
        file.write(commands + b"garbage")
    place.run(4, "import", "--aof", cut, "--dir", "target5")
    expect("offset %d: not a command" % len(commands) in place.said, place.said)
    expect(not os.path.exists(place.path("target5")), "something was done with a damaged log")
    with open(cut, "wb") as file:
        file.write(b"REDIS0009\xfa")
    place.run(4, "import", "--aof", cut, "--dir", "target5")
    expect("the RDB is cut off" in place.said, place.said)


@case
def log_in_the_past(place):
    """What had expired for a while counts again if a later command of the log says so, and what has expired is left
    out."""
    server = place.blitzdb()
    client_of(server).ask("SET", "k", "1")
    dumped = client_of(server).ask("DUMP", "k")
    client_of(server).ask("DEL", "k")
    with open(place.path("past.aof"), "wb") as file:
        file.write(encode(b"SELECT", b"2") + encode(b"SET", b"kept", b"1", b"PXAT", b"1000000000000"))
        file.write(encode(b"APPEND", b"kept", b"2") + encode(b"PERSIST", b"kept"))
        file.write(encode(b"SET", b"gone", b"1", b"PXAT", b"1000000000000"))
        file.write(encode(b"SET", b"renewed", b"1") + encode(b"PEXPIREAT", b"renewed", b"1000000000000"))
        file.write(encode(b"EXPIRE", b"renewed", b"1000") + encode(b"SETEX", b"relative", b"1000", b"1"))
        file.write(encode(b"RESTORE", b"restored", b"1000000", dumped))
        file.write(encode(b"SET", b"got", b"1") + encode(b"GETEX", b"got", b"EX", b"1000"))
        file.write(encode(b"MULTI") + encode(b"SET", b"open", b"1"))
    place.run(3, "import", "--aof", "past.aof", "-s", server.socket)
    expect("1 expired and left out" in place.said and "unfinished command at the end" in place.said, place.said)
    found = contents(server)
    same("the keys", sorted(key for _, key in found), [b"got", b"kept", b"relative", b"renewed", b"restored"])
    same("the value", found[2, b"kept"], (b"12", 0))
    for key in (b"got", b"relative", b"renewed", b"restored"):
        expect(0 <= time.time() * 1000 + 1000000 - found[2, key][1] < 60000, "%r counts from now" % key)


@case
def targets_with_keys(place):
    """A target with keys is refused, or its keys are replaced, or left alone."""
    source, server = place.redis(), place.blitzdb()
    for name in ("a", "b"):
        client_of(source).ask("SET", name, "new")
    client_of(server).ask("SET", "a", "old", "PXAT", 1900000000000)
    client_of(server).ask("SET", "c", "old")
    both = ("--from", "unix://" + source.socket, "-s", server.socket)
    place.run(1, "import", *both)
    expect("holds 2 keys already; choose --replace or --skip-existing" in place.said, place.said)
    same("after the refusal", sorted(contents(server)), [(0, b"a"), (0, b"c")])
    place.run(0, "import", *both, "--skip-existing")
    expect("imported 1 key," in place.said and "1 there already and left alone" in place.said, place.said)
    same("after --skip-existing", contents(server)[0, b"a"], (b"old", 1900000000000))
    place.run(0, "import", *both, "--replace")
    wanted = {(0, b"a"): (b"new", 0), (0, b"b"): (b"new", 0), (0, b"c"): (b"old", 0)}
    same("after --replace", contents(server), wanted)
    place.run(0, "dump", "-s", server.socket, "-o", "all.dump")
    place.run(0, "restore", "-i", "all.dump", "--dir", "target")
    place.run(1, "restore", "-i", "all.dump", "--dir", "target")
    expect("target: holds 3 keys already" in place.said, place.said)
    place.run(0, "restore", "-i", "all.dump", "--dir", "target", "--skip-existing")
    expect("restored 0 keys," in place.said and "3 there already" in place.said, place.said)
    for name in ("unix://" + server.socket, "redis://127.0.0.1:%d" % server.port):
        place.run(2, "import", "--from", name, "-s", server.socket, "--replace")
        expect("the same server" in place.said, place.said)


@case
def log_of_replaced_keys(place):
    """A string that gave way to a type that is left out is gone, whichever command did it."""
    log = transfer_rdb.commands_of("""SELECT 1|MSET h 1 vectors 1|SELECT 0|MSET a 1 d 1 e 1 h 1 kept 1|VADD vectors VALUES 1 1 e
        MULTI|COPY vectors d REPLACE|RESTORE e 0 foreign REPLACE|COPY vectors h DB 1 REPLACE|RENAME vectors a|EXEC
        COPY kept copy REPLACE|RENAME kept renamed""")
    with open(place.path("replacing.aof"), "wb") as file:
        file.writelines(encode(*words) for words in log)
    place.run(3, "import", "--aof", "replacing.aof", "--dir", "target")
    expect("1 x command VADD" in place.said, place.said)
    lines = place.run(0, "export", "--dir", "target", "--format", "csv", "--quiet").decode().splitlines()
    wanted = ["0,copy,text,1,text,", "0,h,text,1,text,", "0,renamed,text,1,text,", "1,vectors,text,1,text,"]
    same("the strings", sorted(lines[1:]), wanted)


@case
def log_of_newer_servers(place):
    """Commands as Redis 8.8 and Valkey 9.1 log them: those on strings are done, and what cannot be known is left out."""
    log = """SELECT 0|SET a 1|SET a 2 IFEQ 1|SET a 3 PXAT 4000000000000 IFNE 1 GET|SET b 1|DELEX b|SET c 1|DELIFEQ c 1
        MSETEX 2 d 1 e 2 PXAT 4000000000000 NX|MSETEX 1 d 3 KEEPTTL|SET h old|PFADD h 1|SET i old|PFMERGE i h|SET j 1
        SET f 1|BITOP DIFF f a d|MULTI|SET g 1|SET g 2 IFEQ 1|PFADD j 1|EXEC|SET k old|PFADD k 1|SET k new
        SADD l 1|ZUNIONSTORE l 1 l AGGREGATE OTHER"""
    with open(place.path("newer.aof"), "wb") as file:
        for line in log.replace("\n", "|").split("|"):
            file.write(encode(*line.encode().split()))
    place.run(3, "import", "--aof", "newer.aof", "--dir", "target")
    for left_out in ("3 x command PFADD", "1 x command PFMERGE", "1 x command ZUNIONSTORE"):
        expect("left out: " + left_out + " (refused)" in place.said, place.said)
    lines = place.run(0, "export", "--dir", "target", "--format", "csv", "--quiet").decode().splitlines()
    wanted = ["0,%s,text,%s,text,%s" % words for words in (
        ("a", 3, 4000000000000), ("d", 3, 4000000000000), ("e", 2, 4000000000000), ("g", 2, ""), ("k", "new", ""))]
    same("the strings", sorted(lines[1:]), sorted(wanted + ["0,f,text,AA==,base64,"]))


@case
def chosen_keys(place):
    """-n and --pattern choose; other types and expired keys are named."""
    source = place.redis()
    client = client_of(source)
    for keyspace in (0, 3):
        client.ask("SELECT", keyspace)
        client.ask("MSET", "user:1", "x", "user:2", "y", "other", "z")
    place.run(0, "dump", "-s", source.socket, "-o", "all.dump")
    place.run(0, "dump", "-s", source.socket, "-n", 0, "--pattern", "user:*", "-o", "few.dump")
    lines = place.run(0, "export", "--dump", "few.dump", "--quiet").decode().splitlines()
    same("one keyspace and a pattern", sorted(lines)[1], '{"keyspace":0,"key":"user:2","value":"y"}')
    same("their number", len(lines), 2)
    place.run(0, "restore", "-i", "all.dump", "--dir", "target", "-n", 3, "--pattern", "o*")
    same("chosen from a dump", place.run(0, "export", "--dir", "target", "--format", "csv", "--quiet").decode().splitlines()[1:], ["3,other,text,z,text,"])
    with open(place.path("old.jsonl"), "w") as file:
        file.write('{"key":"gone","value":"","expire_at_ms":1000000000000}\n\n{"key":"k","value_base64":"/wA="}\n')
    place.run(0, "import", "--jsonl", "old.jsonl", "--dir", "lines")
    expect("1 expired and left out" in place.said, place.said)
    same("base64", place.run(0, "export", "--dir", "lines", "--quiet"), b'{"keyspace":0,"key":"k","value_base64":"/wA="}\n')
    with open(place.path("bad.jsonl"), "w") as file:
        file.write('{"key":"k","value":""}\n{"key":"k","ttl":1}\n')
    place.run(4, "import", "--jsonl", "bad.jsonl", "--dir", "bad", "--no-state")
    expect("bad.jsonl: line 2 is not an entry" in place.said and 'unknown member "ttl"' in place.said, place.said)
    place.run(1, "import", "--jsonl", "old.jsonl", "--dir", "unbegun", "--state", "nowhere/state")
    expect("nowhere/state: cannot create" in place.said and "--no-state" in place.said, place.said)
    expect(not os.path.exists(place.path("unbegun")), "a database was made for nothing")
    with open(place.path("worse.jsonl"), "w") as file:
        file.write('{"key":"k"}\n')
    place.run(4, "import", "--jsonl", "worse.jsonl", "--dir", "worse")
    expect('there is no "value"' in place.said and "--replace" not in place.said, place.said)
    expect(not os.path.exists(place.path("blitzdb-import.state")), "a state of nothing blocks the next import")
    # Only a pipe is imported up to its damage, which leaves a state file.
    place.run(4, "import", "--jsonl", "-", "--dir", "bad2", stdin=None, input=b'{"key":"k","value":""}\n{}\n')
    place.run(1, "import", "--jsonl", "old.jsonl", "--dir", "worse")
    expect("all keyspaces" in place.said and "blitzdb-import.state" in place.said, place.said)
    os.remove(place.path("blitzdb-import.state"))
    place.run(0, "import", "--jsonl", "old.jsonl", "--dir", "worse")


@case
def database_of_a_uri(place):
    """The database in the URI of a source chooses as -n does; in that of a target it can only agree."""
    source, target = place.redis(), place.blitzdb()
    client = client_of(source)
    for keyspace in (0, 3):
        client.ask("SELECT", keyspace)
        client.ask("SET", "key%d" % keyspace, "value")
    only = b'{"keyspace":3,"key":"key3","value":"value"}\n'
    third = "unix://%s?db=3" % source.socket
    same("export -u", place.run(0, "export", "--quiet", "-u", third), only)
    place.run(0, "import", "--from", third, "--to", "unix://%s?db=3" % target.socket)
    same("import --from", sorted(contents(target)), [(3, b"key3")])
    place.run(2, "export", "-u", third, "-n", 0)
    place.run(2, "import", "--jsonl", "none", "--to", third)
    expect("leave the database out of the target's URI" in place.said, place.said)


@case
def changing_source(place):
    """Keys that nobody touches arrive although others change, come and go meanwhile."""
    source, server = place.redis(), place.blitzdb()
    fill(source, 5000, place.options.seed)
    before = contents(source)
    process = place.start("import", "--from", "unix://" + source.socket, "-s", server.socket)
    client = client_of(source)
    number = 0
    while process.poll() is None:
        client.ask("SET", "new%d" % number, number)
        client.ask("DEL", "new%d" % (number // 2))
        client.ask("SET", "changing", number)
        number += 1
    same("the status", process.returncode, 0)
    found = contents(server)
    for key, entry in before.items():
        same("a key that was there all the time", found.get(key), entry)
    for _, key in set(found) - set(before):
        expect(key.startswith((b"new", b"changing")), "a key from nowhere: %r" % key)


@case
def damaged_dumps(place):
    """A damaged or cut dump in a file changes nothing; in a pipe what comes before is told."""
    server = place.redis()
    fill(server, 3000, place.options.seed)
    place.run(0, "dump", "-s", server.socket, "-o", "all.dump")
    with open(place.path("all.dump"), "rb") as file:
        dump = file.read()
    chance = random.Random(place.options.seed)
    for number in range(20):
        at = chance.randrange(len(dump))
        bad = dump[:at] if number % 2 else dump[:at] + bytes([dump[at] ^ 1 << chance.randrange(8)]) + dump[at + 1 :]
        with open(place.path("bad.dump"), "wb") as file:
            file.write(bad)
        place.run(4, "restore", "-i", "bad.dump", "--dir", "target")
        expect(not os.path.exists(place.path("target")), "a damaged dump made a database")
        expect("bad.dump: " in place.said, place.said)
    with open(place.path("cut.dump"), "wb") as file:
        file.write(dump[:-1])
    with open(place.path("cut.dump"), "rb") as file:
        place.run(4, "restore", "--dir", "target", stdin=file)
    expect("standard input: offset %d: the dump is cut off here" % (len(dump) - 1) in place.said, place.said)
    same("a cut pipe", place.digest_of_directory("target"), digest(server))


def limit_files():
    resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 18, 1 << 18))


@case
def no_room(place):
    """A file that cannot be written is told, with the reason, and not left half done."""
    server = place.redis()
    fill(server, 5000, place.options.seed)
    place.run(1, "dump", "-s", server.socket, "-o", "all.dump", preexec_fn=limit_files)
    expect("all.dump: cannot write: File too large" in place.said, place.said)
    expect("all.dump was not written" in place.said, place.said)
    same("what is left", [name for name in os.listdir(place.folder) if "dump" in name], [])
    with open("/dev/full", "wb") as full:
        place.run(1, "dump", "-s", server.socket, stdout=full)
        expect("standard output: cannot write: No space left on device" in place.said, place.said)
        place.run(1, "export", "-s", server.socket, stdout=full)
    with open(place.path("all.dump"), "wb") as file:
        file.write(b"the one before")
    place.run(1, "dump", "-s", server.socket, "-o", "all.dump", preexec_fn=limit_files)
    with open(place.path("all.dump"), "rb") as file:
        same("the file that was there", file.read(), b"the one before")
    place.run(0, "dump", "-s", server.socket, "-o", "all.dump")
    place.run(1, "restore", "-i", "all.dump", "--dir", "target", preexec_fn=limit_files)
    expect("target: " in place.said and "continues from there" in place.said, place.said)
    place.run(0, "restore", "-i", "all.dump", "--dir", "target")
    same("after there was room", place.digest_of_directory("target"), digest(server))
    place.run(1, "dump", "-s", server.socket, "-o", "nowhere/all.dump")
    expect("nowhere/all.dump: cannot create: No such file or directory" in place.said, place.said)


@case
def refusals(place):
    """Wrong usage, a server that is not there, a password, a directory in use."""
    for words in (
        ("dump", "--nonsense"),
        ("dump", "-o"),
        ("dump", "--dir", "a", "-p", "1"),
        ("dump", "--replace"),
        ("import", "--dir", "a"),
        ("import", "--from", "redis://127.0.0.1:1", "--aof", "x", "--dir", "a"),
        ("import", "--from", "nonsense", "--dir", "a"),
        ("import", "--dir", "a", "--from"),
        ("restore", "-i", "x", "--state", os.devnull),
        ("restore", "--replace", "--skip-existing", "-i", "x"),
        ("restore", "-n", "-1"),
        ("export", "--format", "xml"),
        ("check",),
        ("info", "a", "--dir", "b"),
        ("export", "word"),
        ("restore", "a", "b"),
    ):
        place.run(2, *words)
        expect("unknown option: " not in place.said or words[-1].startswith("-"), place.said)
        expect(place.said.startswith("blitzdb-cli " + words[0]), place.said)
    expect(b"DATABASE" not in place.run(0, "dump", "--help"), "-n is explained once")
    place.run(1, "dump", "-s", "nowhere", "-o", "x")
    place.run(1, "dump", "--dir", "nowhere", "-o", "x")
    expect("nowhere: there is no database" in place.said, place.said)
    place.run(1, "restore", "-i", "nowhere", "--dir", "target")
    expect("nowhere: No such file or directory" in place.said, place.said)
    server = place.blitzdb("--dir", "DATA", "--requirepass", "secret")
    place.run(1, "dump", "-s", server.socket, "-o", "x")
    expect("NOAUTH" in place.said or "password" in place.said, place.said)
    place.run(0, "dump", "-s", server.socket, "-o", "x", env={**os.environ, "REDISCLI_AUTH": "secret"})
    place.run(1, "dump", "--dir", server.data, "-o", "y")
    expect("open in another process; if that is a server, name it with -p or -s" in place.said, place.said)
    place.run(1, "restore", "-i", "x", "--dir", server.data)
    expect("open in another process" in place.said, place.said)


@case
def progress(place):
    """A bar on a terminal, plain lines now and then elsewhere, nothing with --quiet; while the work goes on."""
    source = place.redis()
    fill(source, 10000, place.options.seed)
    place.run(0, "dump", "-s", source.socket, "-o", "all.dump")
    with open(place.path("all.dump"), "rb") as file:
        dump = file.read()
    for name, is_terminal, words, wanted, seconds in (
        ("bar", True, (), b"\r\x1b[Krestoring ", 0.3),
        ("lines", False, (), b"restoring ", 5.1),
        ("nothing", True, ("--quiet",), b"", 0.3),
    ):
        ours, theirs = os.openpty() if is_terminal else os.pipe()
        command = place.command("restore", "--dir", name, "--no-state", *words)
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stderr=theirs, cwd=place.folder)
        os.close(theirs)
        process.stdin.write(dump[:-100])
        process.stdin.flush()
        deadline = time.monotonic() + TIMEOUT_S
        while fcntl.ioctl(process.stdin, termios.FIONREAD, b"\0\0\0\0") != b"\0\0\0\0":
            expect(time.monotonic() < deadline, "the dump is not read")
        select.select([], [], [], seconds)  # time that passes is what a bar and a line are about
        process.stdin.write(dump[-100:])
        process.stdin.close()
        said = b""
        while piece := read_some(ours):
            said += piece
        os.close(ours)
        same("the status", process.wait(TIMEOUT_S), 0)
        expect(wanted in said if wanted else said == b"", "%s: %r" % (name, said))
        expect(bool(words) or b"restored 10000 keys" in said, "%r" % said)


def read_some(descriptor):
    """What is there; nothing at the end, which a terminal tells by an error."""
    try:
        return os.read(descriptor, 65536)
    except OSError:
        return b""


@case
def check_and_info(place):
    """check finds what blitzdb-check finds; info shows files and keys and changes nothing."""
    source = place.redis()
    client = client_of(source)
    client.ask("SET", "a", "xyz", "PXAT", 1900000000000)
    client.ask("SELECT", 5)
    client.ask("SET", "b", "x")
    place.run(0, "import", "--from", "unix://" + source.socket, "--dir", "target")
    before = {name: os.stat(place.path("target/" + name)).st_mtime_ns for name in os.listdir(place.path("target"))}
    said = place.run(0, "info", "target").decode()
    for line in (
        "keyspace 0       1 keys, 1 with an expiry, 1 bytes of keys, 3 of values",
        "keyspace 5       1 keys, 0 with an expiry, 1 bytes of keys, 1 of values",
        "closed in order  yes",
        "format version   1",
        "keys together    2",
    ):
        expect(line in said.split("\n"), said)
    after = {name: os.stat(place.path("target/" + name)).st_mtime_ns for name in os.listdir(place.path("target"))}
    same("the files", after, before)
    expect("keyspace" not in place.run(0, "info", "target", "--files").decode(), "--files counts no keys")
    same("--dir", place.run(0, "info", "--dir", "target").decode(), said)
    expect(b"sound\n" in place.run(0, "check", "target"), "it is sound")
    expect(b"sound\n" in place.run(0, "check", "--dir", "target"), "--dir is the same")
    place.run(0, "dump", "target", "-o", "by_word.dump")
    place.run(0, "restore", "by_word.dump", "--dir", "by_word")
    client.ask("RPUSH", "list", "x")
    place.run(0, "import", "--from", "unix://" + source.socket, "--dir", "with_list")
    expect(b"format version   2\n" in place.run(0, "info", "with_list"), "a list makes it format 2")
    same("by words", place.digest_of_directory("by_word"), place.digest_of_directory("target"))
    for command, option in (("dump", "-o"), ("restore", "--state-every"), ("import", "--aof"), ("export", "--format"),
                            ("check", "--salvage"), ("info", "--files")):
        expect(("\n  %s " % option).encode() in place.run(0, command, "--help"), "%s --help explains %s" % (command, option))
    log = next(name for name in before if name.startswith("log-"))
    with open(place.path("target/" + log), "r+b") as file:
        file.seek(100)
        file.write(b"\xff")
    expect(b"damaged in" in place.run(1, "check", "target"), "it is damaged")
    place.run(4, "dump", "--dir", "target", "-o", "x")
    expect("offset" in place.said, place.said)
    place.run(1, "check", "target", "--salvage", "saved")
    place.run(2, "check", "nowhere")
    said = place.run(0, "info", "-s", source.socket).decode()
    expect("redis_version" in said and "db5" in said, said)


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--server", required=True, help="path of blitzdb-server")
    parser.add_argument("--cli", required=True, help="path of blitzdb-cli")
    parser.add_argument("--redis", default="redis-server", help="Redis 7.0 or later")
    parser.add_argument("--keys", type=int, default=20000)
    parser.add_argument("--collections", type=float, default=0.05, help="their share of the keys")
    parser.add_argument("--large-mib", type=int, default=2, help="size of the largest hash")
    parser.add_argument("--seed", type=int, default=default_seed())
    parser.add_argument("cases", nargs="*", help="names of cases; all without")
    options = parser.parse_args()
    options.server, options.cli = os.path.abspath(options.server), os.path.abspath(options.cli)
    options.is_loud = options.keys != 20000
    if shutil.which(options.redis) is None:
        return 77
    cases = CASES + transfer_hard.CASES + transfer_rdb.CASES + transfer_streams.CASES + transfer_whole.CASES
    cases += transfer_costs.CASES + transfer_distant.CASES + transfer_resume.CASES
    if redis_release(options.redis) >= (8, 0):
        cases.append(transfer_hard.unknown_type)
    chosen = [function for function in cases if not options.cases or function.__name__ in options.cases]
    for function in chosen:
        place = Place(options)
        begin = time.monotonic()
        try:
            function(place)
            print("%-24s %6.1f s" % (function.__name__, time.monotonic() - begin), flush=True)
        except BaseException:
            print("%s failed, seed %d; the program said: %s" % (function.__name__, options.seed, place.said))
            raise
        finally:
            place.close()
    print("cases %d/%d, seed %d" % (len(chosen), len(chosen), options.seed))
    return 0


if __name__ == "__main__":
    sys.exit(main())
