#!/usr/bin/python3
"""Writes RDB files with `blitzdb-cli export`, loads them into real servers, and compares all data.

    rdb_out.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli --builds build [CASE...]

The folder of --builds holds the installations of Redis and Valkey that tests/run.sh makes.
"""

import argparse
import os
import resource
import shutil
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import TIMEOUT_S, stopped_at_end  # noqa: E402
from transfer import Place  # noqa: E402
from transfer_data import Pipeline, contents, fill, same  # noqa: E402
from transfer_rdb import LATER, commands_of, write_sample  # noqa: E402
from transfer_streams import same_streams, write_streams  # noqa: E402
from wire import client_of, expect  # noqa: E402

CURRENT = ("redis-7.4", "redis-8.8", "valkey-9.1")
LIBRARY = "#!lua name=sample\nredis.register_function('one', function() return 1 end)"
CASES = []


def case(function):
    CASES.append(function)
    return function


def program(place, release, name):
    """Returns the path of a program, such as `server`, of a release of Redis or Valkey."""
    return need_redis(os.path.join(place.options.builds, release, "bin", release.split("-")[0] + "-" + name))


def loaded(place, release, name, *arguments):
    """Starts a server of that release on a file of the place."""
    arguments += ("--dir", place.folder, "--dbfilename", name, "--sanitize-dump-payload", "yes")
    return stopped_at_end(RedisProcess(*arguments, program=program(place, release, "server")))


def passes_check(place, release, name):
    command = [program(place, release, "check-rdb"), place.path(name)]
    return subprocess.run(command, capture_output=True, timeout=TIMEOUT_S, check=False).returncode == 0


def is_refused(place, release, name):
    try:
        with loaded(place, release, name):
            return False
    except SystemExit as refusal:
        return "did not start" in str(refusal)


def run_all(server, text):
    pipeline = Pipeline(server)
    for words in commands_of(text):
        pipeline.send(*words)
    pipeline.flush()


def write_common_data(server):
    """Writes every kind of data that all current servers can hold."""
    fill(server, 400, 1)
    write_sample(server, False)
    write_streams(server)
    client = client_of(server)
    client.ask("XDEL", "long", "24-0")  # The servers disagree about the encoding of this entry's size.
    client.ask("SET", "large", b"\xff" * 700000)
    client.ask("RPUSH", "large list", *range(20000))
    client.ask("FUNCTION", "LOAD", LIBRARY)


def check_copy(what, copy, source):
    expect(contents(copy) == contents(source), what + ": the data differs")
    same_streams(what, copy, source)
    same(what, client_of(copy).ask("FCALL", "one", 0), 1)


def check_loads(place, name, source, releases=CURRENT):
    for release in releases:
        expect(passes_check(place, release, name), "%s finds a fault in %s" % (release, name))
        with loaded(place, release, name) as copy:
            check_copy("%s in %s" % (name, release), copy, source)


def check_import(place, status, name, source):
    copy = place.blitzdb()
    place.run(status, "import", "--rdb", name, "-s", copy.socket)
    check_copy(name + " imported", copy, source)


def header(place, name):
    with open(place.path(name), "rb") as file:
        return file.read(9)


def expect_said(place, *texts):
    for text in texts:
        expect(text in place.said, "%r is missing in %r" % (text, place.said))


@case
def one_file_loads_everywhere(place):
    source = place.blitzdb("--dir", place.path("data"))
    write_common_data(source)
    place.run(0, "export", "-s", source.socket, "-o", "server.rdb")
    expect("notice" not in place.said, place.said)
    check_loads(place, "server.rdb", source)
    check_import(place, 0, "server.rdb", source)

    place.run(0, "dump", "-s", source.socket, "-o", "all.dump")
    with open(place.path("dump.rdb"), "wb") as file:
        place.run(0, "export", "--dump", "all.dump", "--format", "rdb", stdout=file)
    check_loads(place, "dump.rdb", source, ["redis-8.8"])

    source.signal(signal.SIGTERM)
    place.run(0, "export", "--dir", "data", "-o", "directory.rdb")
    source.start()
    check_loads(place, "directory.rdb", source, ["valkey-9.1"])


@case
def field_expiries_follow_the_target(place):
    source = place.blitzdb()
    write_sample(source, True)
    wanted = contents(source)
    place.run(0, "export", "-s", source.socket, "-o", "auto.rdb")
    expect_said(place, "Valkey cannot load", "2 hashes", "--rdb-target valkey-9")
    expect(is_refused(place, "valkey-9.1", "auto.rdb"), "Valkey has loaded the encoding of Redis")
    for target, release, begin in (
        ("auto", "redis-7.4", b"REDIS0009"),
        ("auto", "redis-8.8", b"REDIS0009"),
        ("redis-7.4", "redis-7.4", b"REDIS0012"),
        ("redis-8.8", "redis-8.8", b"REDIS0014"),
        ("valkey-9", "valkey-9.1", b"VALKEY080"),
    ):
        place.run(0, "export", "-s", source.socket, "-o", "x.rdb", "--rdb-target", target)
        same(target, header(place, "x.rdb"), begin)
        with loaded(place, release, "x.rdb") as copy:
            expect(contents(copy) == wanted, "the data differs in " + release)

    place.run(3, "export", "-s", source.socket, "-o", "x.rdb", "--rdb-target", "redis-7.2")
    expect_said(place, 'left out: field expiries of a hash: {"keyspace":0,"key":"small expiring"}', "2 x field expiries")
    with loaded(place, "valkey-9.1", "x.rdb") as copy:
        same("expiries", client_of(copy).ask("HPEXPIRETIME", "small expiring", "FIELDS", 2, "a", "b"), [-1, -1])
    place.run(3, "import", "--rdb", "x.rdb", "--dir", "copy")
    expect_said(place, "field expiries of a hash")


@case
def a_late_field_expiry_is_lowered(place):
    with stopped_at_end(RedisProcess(program=program(place, "valkey-9.1", "server"))) as source:
        run_all(source, "HSET h a 1 b 2|HPEXPIREAT h %d FIELDS 1 a|HPEXPIREAT h %d FIELDS 1 b" % (1 << 60, LATER))
        place.run(3, "export", "-s", source.socket, "-o", "x.rdb")
    expect_said(place, 'field expiries after the year 10889: {"keyspace":0,"key":"h"}')
    for release in ("redis-7.4", "redis-8.8"):
        with loaded(place, release, "x.rdb") as copy:
            same(release, client_of(copy).ask("HPEXPIRETIME", "h", "FIELDS", 2, "a", "b"), [(1 << 48) - 1, LATER])


@case
def streams_follow_the_target(place):
    source = place.blitzdb()
    write_streams(source)
    place.run(0, "export", "-s", source.socket, "-o", "x.rdb")
    expect_said(place, "only Redis 8.8", "1 stream ")
    expect(is_refused(place, "redis-7.4", "x.rdb"), "Redis 7.4 has loaded a size that it misreads")
    for target, release in (("auto", "redis-8.8"), ("redis-7.4", "redis-7.4"), ("valkey-9", "valkey-9.1")):
        place.run(0, "export", "-s", source.socket, "-o", "x.rdb", "--rdb-target", target)
        with loaded(place, release, "x.rdb") as copy:
            same_streams(release, copy, source)

    with stopped_at_end(RedisProcess(program=program(place, "redis-8.8", "server"))) as redis:
        write_streams(redis)
        run_all(redis, "XNACK queue g FAIL IDS 1 3-0|XDEL long 24-0")
        place.run(0, "import", "--from", "unix://" + redis.socket, "-s", source.socket, "--replace")
    place.run(0, "export", "-s", source.socket, "-o", "x.rdb")
    with loaded(place, "redis-8.8", "x.rdb") as copy:
        same_streams("with an unowned entry", copy, source)
    for target, release in (("redis-7.4", "redis-7.4"), ("valkey-9", "valkey-9.1")):
        place.run(3, "export", "-s", source.socket, "-o", "x.rdb", "--rdb-target", target)
        expect_said(place, 'unowned state of pending entries: {"keyspace":0,"key":"queue"}')
        with loaded(place, release, "x.rdb") as copy:
            same("pending entries", client_of(copy).ask("XPENDING", "queue", "g")[0], 3)

    client_of(source).ask("FUNCTION", "LOAD", LIBRARY)
    place.run(3, "export", "-s", source.socket, "-o", "x.rdb", "--rdb-target", "redis-6.2")
    expect_said(place, "x counters of a stream", "x active times", "1 x library of functions")
    with loaded(place, "redis-6.2", "x.rdb") as copy:
        same("entries", client_of(copy).ask("XRANGE", "long", "-", "+"), client_of(source).ask("XRANGE", "long", "-", "+"))


@case
def indexes_and_databases_are_named(place):
    source = place.blitzdb("--databases", "32")
    run_all(source, "SELECT 20|SET a 1")
    place.run(3, "export", "-s", source.socket, "-o", "x.rdb", "--quiet")
    expect_said(place, "'databases 21'")
    with loaded(place, "redis-7.4", "x.rdb", "--databases", "21") as copy:
        same("the data", contents(copy), contents(source))
    place.run(0, "export", "-s", source.socket, "--format", "resp", "--quiet")
    expect_said(place, "'databases 21'")

    run_all(source, "FLUSHALL|FT.CREATE users SCHEMA age NUMERIC")
    place.run(3, "export", "-s", source.socket, "-o", "x.rdb")
    expect_said(place, "left out: 1 x index users")
    expect(passes_check(place, "redis-7.4", "x.rdb"), "the file without keys is damaged")
    place.run(3, "import", "--rdb", "x.rdb", "--dir", "copy")
    expect_said(place, "index users")


@case
def every_format_names_indexes_and_aliases(place):
    source = place.blitzdb()
    run_all(source, "SET a 1|FT.CREATE users SCHEMA age NUMERIC|FT.ALIASADD people users")
    place.run(3, "export", "-s", source.socket, "-o", "x.rdb")
    expect_said(place, "left out: 1 x index users", "left out: 1 x alias people")
    for form in ("jsonl", "csv", "resp"):
        expect(b"users" not in place.run(0, "export", "-s", source.socket, "--format", form), "the output has only keys")
        expect_said(place, "lacks index users", "lacks alias people")
    place.run(0, "export", "-s", source.socket, "--scan")
    expect_said(place, "lacks index users")
    place.run(0, "export", "-s", source.socket, "--pattern", "a")
    expect("notice" not in place.said, place.said)


@case
def a_failed_export_leaves_no_file(place):
    source = place.blitzdb()
    client_of(source).ask("SET", "large", "x" * 1000000)
    place.run(0, "export", "-s", source.socket, "-o", "x.rdb")
    shutil.copy(place.path("x.rdb"), place.path("old"))

    def limit_files():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (500000, 500000))

    place.run(1, "export", "-s", source.socket, "-o", "x.rdb", preexec_fn=limit_files)
    expect_said(place, "cannot write", "x.rdb was not written")
    same("the files", sorted(os.listdir(place.folder)), ["old", "x.rdb"])
    same("the old file", os.path.getsize(place.path("x.rdb")), os.path.getsize(place.path("old")))

    cut = place.run(0, "dump", "-s", source.socket)[:-1]
    with open(place.path("piped.rdb"), "wb") as file:
        place.run(4, "export", "--dump", "-", "--format", "rdb", stdout=file, stdin=None, input=cut)
    expect(not passes_check(place, "redis-8.8", "piped.rdb"), "the output of a failed export looks complete")
    place.run(2, "export", "-s", source.socket, "--rdb-target", "valkey-9")
    expect(place.run(0, "export", "-s", source.socket, "--format", "jsonl", "-o", "x.rdb") == b"", "no output")
    same("--format wins", header(place, "x.rdb"), b'{"keyspac')


def main(cases, *more_paths):
    parser = argparse.ArgumentParser()
    for name in ("--server", "--cli", "--builds", *more_paths):
        parser.add_argument(name, required=True, type=os.path.abspath)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for function in cases:
        if function.__name__ in options.cases or not options.cases:
            print(function.__name__, flush=True)
            place = Place(options)
            try:
                function(place)
            finally:
                place.close()


if __name__ == "__main__":
    main(CASES)
