#!/usr/bin/python3
"""Backups of one point in time: backup.py --server PROGRAM [--old PROGRAM] [CASE...]"""

import argparse
import contextlib
import hashlib
import json
import os
import signal
import subprocess
from pathlib import Path

from certificates import Certificates
from group_process import Group, Member, SentinelMember, ask_all, until
from redis_process import RedisProcess
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end
from wire import Failure, client_of, encode, expect

LIBRARY = "#!lua name=mine\nredis.register_function('one', function() return 1 end)"
INDEX = "FT.CREATE users PREFIX 1 user: STOPWORDS 1 the SCHEMA name TEXT age NUMERIC SORTABLE tags TAG SEPARATOR ;"
NOT_EXACT = "not of one point in time"
BALLAST_KEYS = 2000  # with values of 4000 bytes, they exceed what the buffers of a stalled backup can hold


class Tools:
    """Starts servers that end with the case, and runs the blitzdb-cli beside them."""

    def __init__(self, options, stack):
        self.options, self.stack = options, stack
        self.cli = Path(options.server).resolve().with_name("blitzdb-cli")
        self.folder = Path(self.server().folder)
        self.said = ""

    def server(self, *arguments, program=None):
        return self.stack.enter_context(stopped_at_end(ServerProcess(program or self.options.server, *arguments)))

    def group(self, *arguments, **options):
        return self.stack.enter_context(Group(self.options.server, *arguments, **options))

    def run(self, *words, status=0, says=""):
        command = [str(word) for word in (self.cli, *words)]
        done = subprocess.run(command, capture_output=True, timeout=TIMEOUT_S, cwd=self.folder)
        self.said = done.stderr.decode(errors="replace")
        expect(done.returncode == status and says in self.said, "%s: %d, %r" % (words, done.returncode, self.said))
        return done.stdout

    def dump(self, server, *words, **wanted):
        self.run("dump", "-s", server.socket, "-o", "dump", *words, **wanted)
        return (self.folder / "dump").read_bytes()

    def exact_dump(self, server, *words):
        dump = self.dump(server, *words)
        expect(NOT_EXACT not in self.said, self.said)
        return dump

    def keys(self, *words):
        lines = self.run("export", *words).splitlines()
        return sorted((entry["keyspace"], entry["key"]) for entry in map(json.loads, lines))

    def stalled_dump(self, server, tool="dump"):
        """Starts a dump to a pipe that nobody reads yet, and returns when its point in time is fixed."""
        process = subprocess.Popen([self.cli, tool, "-s", server.socket], stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        process.first_byte = os.read(process.stdout.fileno(), 1)
        expect(process.first_byte, "the dump has begun")
        return process

    def finish(self, process, status=0, says=""):
        """Reads the rest of a stalled dump into the file `dump`."""
        rest, said = process.communicate(timeout=TIMEOUT_S)
        expect(process.returncode == status and says.encode() in said, "%d, %r" % (process.returncode, said))
        (self.folder / "dump").write_bytes(process.first_byte + rest)


class Single(Member):
    """Lends the methods of a member, such as digest(), to a single server."""

    def __init__(self, server):
        self.socket = server.socket


def ask(server, *words):
    return Single(server).ask(*words)


def digest(server):
    return Single(server).digest()


def backups(server):
    info = Single(server).info("persistence")
    return {name.split("_", 2)[2]: int(value) for name, value in info.items() if name.startswith("blitzdb_backup")}


def await_release(server):
    until(lambda: backups(server)["running"] == 0, "the backup has ended")
    expect(backups(server)["memory_bytes"] == 0, "its memory is released")


def write(server, commands):
    with contextlib.closing(client_of(server)) as client:
        ask_all(client, commands)


def write_ballast(server, value="a"):
    write(server, [("SET", "ballast:%d" % i, value * 4000) for i in range(BALLAST_KEYS)])


def has_functions(server):
    return ask(server, "EVAL_RO", "return 1", 0) == 1


def fill(server):
    """Writes every type, with sizes on both sides of the encoder's limits for values and blocks."""
    commands = [("SET", "", ""), ("SET", "expiring", "v", "PXAT", 4000000000000), ("SET", "k" * 300000, "long key")]
    commands += [("SET", "string:%d" % size, "s" * size) for size in (65536, 262060, 262124, 1200000)]
    for count in (1, 700, 3000):
        items = ["%0100d" % i for i in range(count)]
        commands += [("RPUSH", "list:%d" % count, *items), ("SADD", "set:%d" % count, *items)]
        commands += [("HSET", "hash:%d" % count, *[word for item in items for word in (item, item)])]
        commands += [("ZADD", "zset:%d" % count, *[word for item in items for word in (item + ".5", item)])]
        commands += [("XADD", "stream:%d" % count, "*", "f", item) for item in items]
    commands += [("HPEXPIREAT", "hash:700", 4000000000000, "FIELDS", 1, "%0100d" % 5)]
    commands += [("XGROUP", "CREATE", "stream:700", "g", 0), ("XREADGROUP", "GROUP", "g", "c", "COUNT", 3, "STREAMS", "stream:700", ">")]
    commands += [("FUNCTION", "LOAD", LIBRARY)] * has_functions(server)
    write(server, commands + [("SELECT", 3), ("HSET", "user:1", "name", "the Ann", "age", 30, "tags", "a;b")])


def search(server, keyspace):
    with contextlib.closing(client_of(server)) as client:
        client.ask("SELECT", keyspace)
        return client.ask("FT.SEARCH", "users", "@tags:{b} @age:[30 30]", "NOCONTENT")


def case_contents(tools):
    source, target = tools.server(), tools.server()
    fill(source)
    expect(tools.exact_dump(source)[8] == 4, "a dump without indexes has the version that 0.1.1 reads")
    write(source, [("SELECT", 3), INDEX.split(), ("SWAPDB", 3, 5)])
    expect(tools.exact_dump(source)[8] == 8 and "1 index" in tools.said, "a dump with an index has version 8")
    tools.run("restore", "--dir", "copy", "dump")
    tools.run("dump", "--dir", "copy", "-o", "second")
    tools.run("restore", "-s", target.socket, "second")
    expect(digest(target) == digest(source), "all keys are restored")
    expect(ask(target, "HPEXPIRETIME", "hash:700", "FIELDS", 1, "%0100d" % 5) == [4000000000000], "a field expires")
    expect(search(target, 5) == [1, b"user:1"], "the index is restored in the database that it was swapped to")
    expect(not has_functions(source) or ask(target, "FCALL", "one", 0) == 1, "the function is restored")
    for mode in ("--replace", "--skip-existing"):
        tools.run("restore", "-s", target.socket, "dump", "-n", 5, mode)
    expect(tools.keys("-s", source.socket, "-n", 5) == [(5, "user:1")], "-n selects a database")
    expect(tools.exact_dump(source, "-n", 0, "--pattern", "set:*00")[8] == 4, "a pattern selects no index")
    expect(tools.keys("--dump", "dump") == [(0, "set:3000"), (0, "set:700")], "--pattern selects keys")
    tools.dump(source, "-n", 99, status=1, says="out of range")
    imported = tools.server()
    tools.run("import", "--from", "redis://127.0.0.1:%d" % source.port, "-s", imported.socket)
    expect(digest(imported) == digest(source) and search(imported, 5) == [1, b"user:1"], "an import has the index")


def case_index_options(tools):
    source, target = tools.server(), tools.server()
    write(source, [("FT.CREATE", "posts", "FILTER", "@state == 'on'", "SCHEMA", "title", "TEXT", "WEIGHT", 2.5,
                    "body", "TEXT", "tags", "TAG", "INDEXEMPTY"),
                   ("HSET", "a", "state", "on", "body", "walking home", "tags", ""),
                   ("HSET", "b", "state", "on", "title", "walk home", "tags", ""),
                   ("HSET", "c", "state", "off", "title", "walk home", "tags", "")])
    tools.exact_dump(source)
    tools.run("restore", "--dir", "copy", "dump")
    tools.run("dump", "--dir", "copy", "-o", "second")
    tools.run("restore", "-s", target.socket, "second")
    for query in ("home", "walk", '@tags:{""}'):
        command = ("FT.SEARCH", "posts", query, "NOCONTENT", "WITHSCORES", "DIALECT", 2)
        found = ask(target, *command)
        expect(b"b" in found and b"c" not in found, "the filter and INDEXEMPTY are restored")
        expect(sorted(found[1:]) == sorted(ask(source, *command)[1:]), "the weights and the language are restored")


def case_bad_indexes(tools):
    server = tools.server()
    write(server, [INDEX.split()])
    dump = tools.exact_dump(server)
    payload = dump[52:52 + int.from_bytes(dump[40:44], "little")]
    with contextlib.closing(client_of(server)) as client:
        expect(client.ask("FT._RESTORE", payload) == "Index already exists", "an index is not replaced unasked")
        for size in range(len(payload)):
            expect("not an index" in client.ask("FT._RESTORE", payload[:size]), "a short payload is refused")
        for at in range(len(payload)):
            client.ask("FT._RESTORE", payload[:at] + bytes([payload[at] ^ 3]) + payload[at + 1:], "REPLACE")
            client.ask("FT.INFO", "users")
        unique = payload[:-8] + bytes([payload[-8] | 1]) + payload[-7:]  # This byte has the flags of the last field.
        expect(client.ask("FT._RESTORE", unique, "REPLACE") == b"OK", "an index can be replaced")
        replies = [client.ask("HSET", key, "tags", "a") for key in ("user:1", "user:2")]
        expect("DUPLICATE" in replies[1], "a unique field, which only a program can declare, is restored")
        client.ask("ACL", "SETUSER", "narrow", "on", "nopass", "~other:*", "+@all")
        client.ask("AUTH", "narrow", "x")
        expect("NOPERM" in client.ask("FT._RESTORE", payload, "REPLACE"), "the user needs the keys of the index")
    (tools.folder / "dump").write_bytes(dump[:60] + bytes([dump[60] ^ 1]) + dump[61:])
    tools.run("restore", "--dir", "copy", "dump", status=4, says="checksum")


def case_stalled(tools):
    """Writes go on while the client does not read, and do not show in the backup."""
    source, target = tools.server(), tools.server()
    write_ballast(source)
    write(source, [("RPUSH", "jobs", 1, 2, 3)])
    before = digest(source)
    process = tools.stalled_dump(source)
    write_ballast(source, "b")
    write(source, [("LMOVE", "jobs", "done", "LEFT", "LEFT"), ("FLUSHALL",)])
    until(lambda: backups(source)["memory_bytes"] > 2 << 20, "INFO shows the memory of the view")
    expect(backups(source)["running"] == 1, "INFO shows the backup")
    tools.finish(process)
    await_release(source)
    tools.run("restore", "-s", target.socket, "dump")
    expect(digest(target) == before and backups(source)["completed"] == 1, "the backup shows its first moment")


def case_failures(tools):
    server = tools.server("--backup-max-memory", "1mb")

    def expect_failure(process, says):
        await_release(server)
        tools.finish(process, status=1, says=says)
        tools.run("restore", "--dir", "copy", "dump", status=4, says="cut off")

    write_ballast(server)
    process = tools.stalled_dump(server)
    write_ballast(server, "b")
    expect_failure(process, "backup-max-memory")
    process = tools.stalled_dump(server)
    ask(server, "CONFIG", "SET", "backup-timeout", 1)
    expect_failure(process, "backup-timeout")
    ask(server, "CONFIG", "SET", "backup-timeout", 1000)
    processes = [tools.stalled_dump(server) for _ in range(4)]
    tools.run("dump", "-s", server.socket, "-o", "fifth", status=1, says="4 backups are running")
    expect(not list(tools.folder.glob("fifth*")), "a failed dump leaves no file")
    for process in processes:
        process.kill()
    await_release(server)
    expect(backups(server)["failed"] == 6, "INFO counts the failures")
    process = tools.stalled_dump(server)
    server.process.send_signal(signal.SIGTERM)
    until(lambda: "shutting down; repeat" in server.output, "the server has ended the backup")
    tools.finish(process, status=1)
    expect(server.wait() == 0, "the server shuts down")


def case_failed_export(tools):
    """The JSON lines of an export that has failed cannot be taken for complete ones."""
    server = tools.server("--backup-max-memory", "1mb")
    write_ballast(server)
    process = tools.stalled_dump(server, "export")
    write_ballast(server, "b")
    await_release(server)
    tools.finish(process, status=1, says="backup-max-memory")
    tools.run("import", "--jsonl", "dump", "--dir", "copy", status=4, says="may be cut off")


def case_permissions(tools):
    server = tools.server()
    write(server, [("SET", "public", 1), ("SET", "secret", 2)])
    users = {"reader": "~* +@all -@admin", "narrow": "~public +@all", "only": "%R~* +dumpall"}
    write(server, [("ACL", "SETUSER", name, "on", ">word", *rules.split()) for name, rules in users.items()])
    tools.dump(server, "--user", "reader", "--pass", "word", "--quiet", says=NOT_EXACT)
    expect(len(tools.keys("--dump", "dump")) == 2, "a user without the command still gets a dump")
    tools.exact_dump(server, "--user", "only", "--pass", "word")
    with contextlib.closing(client_of(server)) as client:
        for words in (["DB"], ["DB", -1], ["DB", "x"], ["COUNT", 1]):
            expect(isinstance(client.ask("DUMPALL", *words), Failure), "%r is refused" % words)
        client.connection.sendall(encode("MULTI") + encode("DUMPALL") + encode("DISCARD"))
        expect(isinstance([client.read() for _ in range(3)][1], Failure), "a transaction cannot hold it")
        client.ask("AUTH", "narrow", "word")
        expect("NOPERM" in client.ask("DUMPALL"), "a user must be allowed to read every key")
        expect(client.ask("GET", "public") == b"1", "the connection is still usable")


def case_other_servers(tools):
    redis = tools.stack.enter_context(stopped_at_end(RedisProcess()))
    others = [redis] + ([tools.server(program=tools.options.old)] if tools.options.old else [])
    source = tools.server()
    write(source, [INDEX.split(), ("HSET", "user:1", "age", 1)])
    for other in others:
        tools.exact_dump(source)
        tools.run("restore", "-s", other.socket, "dump", status=3, says="left out: 1 x index users")
        tools.dump(other, says=NOT_EXACT)
        expect(tools.keys("--dump", "dump") == [(0, "user:1")], "the keys arrive without the index")


def case_tls(tools):
    with Certificates() as files:
        port = free_port()
        source, target = tools.server(*map(str, files.server_arguments(port, "no"))), tools.server()
        write_ballast(source)
        tools.run("dump", "-h", "localhost", "-p", port, "--cacert", files.ca, "-o", "dump")
        tools.run("restore", "-s", target.socket, "dump")
        expect(backups(source)["completed"] == 1 and digest(target) == digest(source), "it works over TLS")


def await_backup_from(tools, member):
    """A member that has just joined is not up to date yet, and the tool then turns to the leader."""
    until(lambda: tools.exact_dump(member) and backups(member)["completed"], "the named member sends the backup")


def case_members(tools):
    group = tools.group("--group-forward", "yes", "--group-replicate-users-and-scripts", "yes", "--group-max-lag", 600000,
                        member=SentinelMember)
    leader, (first, second) = group.leader(), group.followers()
    until(lambda: leader.ask("ACL", "SETUSER", "annabel", "on", ">hidden") == b"OK", "a user is replicated")
    write(leader, [("SET", "latest", "none")])
    for number, member in enumerate(group.members):
        await_backup_from(tools, member)
        write(leader, [("SET", "latest", number)])
        dump = tools.exact_dump(member)
        expect(b'"value":"%d"' % number in tools.run("export", "--dump", "dump"), "it has the last acknowledged write")
        secret = hashlib.sha256(b"hidden")
        expect(not any(part in dump for part in (b"annabel", secret.digest(), secret.hexdigest().encode())), "no user")
    with contextlib.closing(first.client()) as client:
        until(lambda: client.ask("SET", "forwarded", 1) == b"OK", "the client has a tunnel")
        expect(isinstance(client.ask("DUMPALL"), bytes), "a client with a tunnel gets a backup")
    write(leader, [INDEX.split()])
    tools.run("dump", "-p", first.sentinel_port, "-o", "dump", says="1 index")
    expect(NOT_EXACT not in tools.said, "a dump through a Sentinel port is exact")
    write_ballast(leader)
    process = tools.stalled_dump(leader)
    tools.run("cluster", "hand-over", "-p", leader.port)
    tools.finish(process)
    write(group.settle(), [("FT.DROPINDEX", "users"), ("FLUSHALL",)])
    tools.run("restore", "-s", second.socket, "dump", says="%d keys" % (BALLAST_KEYS + 2))
    expect(group.leader().ask("FT._LIST") == [b"users"], "a group gets the index")


def case_cut_off(tools):
    """Neither a follower without a leader nor a leader without a quorum sends a backup."""
    group = tools.group("--group-max-lag", 1000, size=2, election_ms=500)
    until(lambda: group.leader().ask("SET", "committed", 1) == b"OK", "the group has data")
    for choose in (lambda: group.followers()[0], group.leader):
        group.settle()
        member = choose()
        other = next(each for each in group.members if each is not member)
        await_backup_from(tools, member)
        with contextlib.closing(member.client()) as writer, contextlib.closing(member.client()) as client:
            other.pause()
            keys = member.info("keyspace")
            writer.connection.sendall(encode("SET", os.urandom(8), "uncommitted"))
            until(lambda: member.state() != "leader" or member.info("keyspace") != keys, "a leader has run the write")
            client.connection.sendall(encode("DUMPALL"))
            expect(client.reader.read(1) in (b"-", b""), "it answers with an error, or closes the connection")
        other.resume()
        await_release(member)


def case_clusters(tools):
    a, b = (tools.group(size=1, election_ms=500).leader() for _ in range(2))
    write(a, [("SET", "key:%d" % i, "v" * 1000) for i in range(6000)] + [("FUNCTION", "LOAD", LIBRARY)] * has_functions(a))
    wanted = [(0, key) for key in sorted("key:%d" % i for i in range(6000))]
    tools.run("cluster", "move", 8192, 16383, b.address, "-p", a.port)
    for source, target in ((a, b), (b, a), (a, b)):
        until(lambda: source.ask("CLUSTER", "MOVE", 0, 4000, target.address) == b"OK", "a migration begins")
        while True:
            is_over = all(b"move_state:none" in member.ask("CLUSTER", "INFO") for member in (a, b))
            tools.exact_dump(target)
            expect(tools.keys("--dump", "dump") == wanted, "each key is in a backup once during a migration")
            if is_over:
                break
    tools.exact_dump(a)
    expect(not has_functions(a) or "1 library" in tools.said, "a library that both groups have is stored once")
    for member in (a, b):
        until(lambda: member.ask("FLUSHALL") == b"OK", "the group is empty")
    for target in (tools.server(), b):
        tools.run("restore", "-s", target.socket, "dump")
        expect(tools.keys("-s", target.socket) == wanted, "it is restored into one server, and into two groups")
    if has_functions(a):
        write(a, [("FUNCTION", "LOAD", "REPLACE", LIBRARY + " -- changed")])
        tools.dump(a, status=3, says="different versions of the library mine")
        tools.run("restore", "-s", tools.server().socket, "dump", status=3, says="different versions")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("--old", help="the server of release 0.1.1")
    parser.add_argument("cases", nargs="*",
                        default="contents index_options bad_indexes stalled failures failed_export permissions".split())
    options = parser.parse_args()
    for case in options.cases:
        print(case, flush=True)
        with contextlib.ExitStack() as stack:
            globals()["case_" + case](Tools(options, stack))


if __name__ == "__main__":
    main()
