#!/usr/bin/python3
"""Fetches RDB files with SYNC, as `redis-cli --rdb` does, and checks that replicas of Redis are refused.

It takes the same options as rdb_out.py.
"""

import contextlib
import os
import resource
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
import rdb_out  # noqa: E402
from group_process import Group, until  # noqa: E402
from rdb_out import check_import, check_loads, expect_said, header, loaded, program, run_all  # noqa: E402
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end  # noqa: E402
from transfer_data import contents, same  # noqa: E402
from transfer_rdb import write_sample  # noqa: E402
from wire import Failure, client_of, encode, expect  # noqa: E402


def run_cli(place, cli, server, *words):
    command = [cli, "-s", server.socket, *words]
    return subprocess.run(command, capture_output=True, cwd=place.folder, timeout=TIMEOUT_S, check=False)


def fetch(place, server, name, release="redis-8.8", option="--rdb"):
    done = run_cli(place, program(place, release, "cli"), server, option, name)
    expect(done.returncode == 0, "%s %s: %r" % (release, option, done.stderr))
    return done.stdout


def save(place, name, data):
    with open(place.path(name), "wb") as file:
        file.write(data)


def expect_logged(server, *texts):
    until(lambda: all(text in server.output for text in texts), "the server has logged %r" % (texts,))


def each_cli_gets_a_file(place):
    source = place.blitzdb()
    rdb_out.write_common_data(source)
    for release in rdb_out.CURRENT:
        fetch(place, source, "x.rdb", release)
        check_loads(place, "x.rdb", source, [release])
        save(place, "piped.rdb", fetch(place, source, "-", release))
        expect(rdb_out.passes_check(place, release, "piped.rdb"), "the output of %s is damaged" % release)
        fetch(place, source, "functions.rdb", release, "--functions-rdb")
        with loaded(place, release, "functions.rdb") as copy:
            same(release, (client_of(copy).ask("FCALL", "one", 0), contents(copy)), (1, {}))
    for cli in (need_redis("redis-cli"), program(place, "redis-6.2", "cli")):
        os.unlink(place.path("x.rdb"))
        same(cli, run_cli(place, cli, source, "--rdb", "x.rdb").returncode, 0)
        check_import(place, 0, "x.rdb", source)


def a_plain_sync_gets_the_size_first(place):
    source = place.blitzdb("--dir", "DATA")
    rdb_out.write_common_data(source)
    for options, has_error in (((), True), (("capa", "eof"), True), (("rdb-only", 1), False)):
        with contextlib.closing(client_of(source)) as client:
            same("REPLCONF", client.ask("REPLCONF", *options), b"OK")
            client.connection.sendall(encode("SYNC"))
            save(place, "x.rdb", client.reader.read(int(client.reader.readline()[1:])))
            same("what follows", client.reader.read()[:23], b"-ERR no commands follow" if has_error else b"")
        expect(rdb_out.passes_check(place, "redis-7.4", "x.rdb"), "the file is damaged")
    check_loads(place, "x.rdb", source, ["redis-7.4"])
    same("temporary files", [name for name in os.listdir(source.data) if name.startswith("sync")], [])


def a_full_disk_is_an_error_reply(place):
    def limit_files():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (500000, 500000))

    with stopped_at_end(ServerProcess(place.options.server, preexec_fn=limit_files)) as source:
        client = client_of(source)
        client.ask("SET", "large", "x" * 1000000)
        reply = client.ask("SYNC")
        expect(isinstance(reply, Failure) and "temporary file" in reply, reply[:200])
        fetch(place, source, "x.rdb")


def a_cut_transfer_fails(place):
    source = place.blitzdb("--backup-timeout", "1")
    client_of(source).ask("SETRANGE", "large", 32 << 20, "x")
    command = [program(place, "redis-8.8", "cli"), "-s", source.socket, "--rdb", "-"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as cli:
        expect_logged(source, "has stopped reading")
        save(place, "x.rdb", cli.communicate(timeout=TIMEOUT_S)[0])
    expect(cli.returncode != 0, "redis-cli has reported success")
    expect(not rdb_out.passes_check(place, "redis-8.8", "x.rdb"), "the file looks complete")


def replicas_are_refused(place):
    source = place.blitzdb()
    run_all(source, "SET a 1")
    for release in ("redis-6.2", "redis-8.8", "valkey-9.1"):
        with stopped_at_end(RedisProcess(program=program(place, release, "server"))) as replica:
            client = client_of(replica)
            before = refusals_of_sync(source)
            client.ask("REPLICAOF", "127.0.0.1", source.port)
            until(lambda: refusals_of_sync(source) > before, release + " has tried SYNC")
            same(release, (client.info("replication")["master_link_status"], client.ask("DBSIZE")), ("down", 0))
    done = run_cli(place, program(place, "redis-7.4", "cli"), source, "--replica")
    expect(done.returncode != 0 and b"sends no stream of commands" in done.stderr, done.stderr)


def refusals_of_sync(server):
    with contextlib.closing(client_of(server)) as client:
        return int(client.info("commandstats").get("cmdstat_sync", "0").rpartition("failed_calls=")[2])


def losses_are_recorded(place):
    source = place.blitzdb("--databases", "32")
    write_sample(source, True)
    fetch(place, source, "x.rdb")
    expect_logged(source, "Valkey cannot load", "'sync-rdb-target valkey-9'")
    run_all(source, "CONFIG SET sync-rdb-target valkey-9")
    fetch(place, source, "x.rdb")
    same("the header", header(place, "x.rdb"), b"VALKEY080")
    with loaded(place, "valkey-9.1", "x.rdb") as copy:
        expect(contents(copy) == contents(source), "the data differs in Valkey")

    run_all(source, "CONFIG SET sync-rdb-target redis-7.2|FT.CREATE users SCHEMA age NUMERIC|SELECT 20|SET a 1")
    fetch(place, source, "x.rdb")
    expect_logged(source, "SYNC: index users", "2 x field expiries of a hash", "'databases 21'")
    place.run(3, "import", "--rdb", "x.rdb", "--dir", "copy")
    expect_said(place, "index users", "field expiries of a hash")


def a_user_needs_all_keys(place):
    source = place.blitzdb()
    run_all(source, "SET a 1|ACL SETUSER some on >word ~b* +@all")
    cli = program(place, "redis-8.8", "cli")
    done = run_cli(place, cli, source, "--user", "some", "--pass", "word", "--rdb", "x.rdb")
    expect(done.returncode != 0 and b"NOPERM" in done.stderr, done.stderr)


def each_member_sends_the_data(place):
    with Group(place.options.server) as group:
        leader = group.leader()
        run_all(leader, "SET a 1 EX 100000|RPUSH list a b|HSET hash f v|ZADD zset 1 a|XADD stream 1-1 a b")
        wanted = contents(leader)
        for member in group.members:
            cli = program(place, "redis-7.4", "cli")
            until(lambda: run_cli(place, cli, member, "--rdb", "x.rdb").returncode == 0, "%s sends a file" % member)
            with loaded(place, "redis-7.4", "x.rdb") as copy:
                same(member, contents(copy), wanted)
        place.run(0, "export", "-s", group.followers()[0].socket, "-o", "x.rdb")
        with loaded(place, "valkey-9.1", "x.rdb") as copy:
            same("the export", contents(copy), wanted)


def single_member_group(place):
    """A member without peers cannot be deposed, so a short election timeout only makes it start sooner."""
    return Group(place.options.server, size=1, election_ms=500)


def several_groups_give_one_export(place):
    with single_member_group(place) as first, single_member_group(place) as second:
        one, two = first.leader(), second.leader()
        run_all(one, "|".join("SET key%d %d" % (i, i) for i in range(100)))
        one.ask("FUNCTION", "LOAD", rdb_out.LIBRARY)
        wanted = contents(one)
        place.run(0, "cluster", "move", 8192, 16383, two.address, "-p", one.port, "--connect-timeout", TIMEOUT_S)
        place.run(0, "export", "-p", two.port, "-o", "all.rdb", "--connect-timeout", TIMEOUT_S)
        with loaded(place, "redis-8.8", "all.rdb") as copy:
            same("the export", (contents(copy), client_of(copy).ask("FCALL", "one", 0)), (wanted, 1))
        parts = []
        for member in (one, two):
            fetch(place, member, "part.rdb")
            with loaded(place, "redis-8.8", "part.rdb") as copy:
                parts += contents(copy).items()
        same("the parts", sorted(parts), sorted(wanted.items()))
        place.run(3, "import", "--rdb", "part.rdb", "--dir", "copy")
        expect_said(place, "keys of the other groups")


CASES = [
    each_cli_gets_a_file,
    a_plain_sync_gets_the_size_first,
    a_full_disk_is_an_error_reply,
    a_cut_transfer_fails,
    replicas_are_refused,
    losses_are_recorded,
    a_user_needs_all_keys,
    each_member_sends_the_data,
    several_groups_give_one_export,
]

if __name__ == "__main__":
    rdb_out.main(CASES)
