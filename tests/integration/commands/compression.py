#!/usr/bin/python3
"""With `value-compression`, a server takes less memory and shows it, and no client can tell otherwise.

    compression.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli [CASE ...]
"""

import argparse
import json
import os
import re
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from group_process import until  # noqa: E402
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import Client, client_of, encode, expect  # noqa: E402

KEYS = 2000

# Each command runs on a server that has just compressed the string s, the long string l and the document j, and on
# one that compresses nothing.
COMMANDS = """
GET s; MGET s absent l j; GETRANGE s 5 30; STRLEN l; GETEX s EX 1000; GETDEL l; GETSET s new; SET l new GET
APPEND s more; SETRANGE l 9 over; SETBIT s 3 1; BITCOUNT l; BITOP XOR t s l; BITFIELD_RO s GET u16 4; INCR s
EXPIRE s 1000; RENAME s t; COPY l t; MOVE j 1; LCS s l LEN; DUMP s; DUMP j; OBJECT ENCODING s; TYPE j; PFADD s a
SORT list BY nosort GET *; LPUSH s a; KEYS [s]; JSON.GET j $.id; JSON.NUMINCRBY j $.id 1; JSON.DEL j $.permissions
JSON.OBJLEN j; JSON.MGET j s $.language; RENAME j t
"""


def record(number):
    return json.dumps({"id": number, "browser": "Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox",
                       "permissions": ["read", "write", "export"], "language": "en-GB", "basket": number * 7919,
                       "landing_page": "https://example.org/catalog/kitchen?utm_source=newsletter"}).encode()


def fill(client, count, command="SET", *path):
    for first in range(0, count, 500):
        numbers = range(first, min(count, first + 500))
        client.connection.sendall(b"".join(encode(command, "key:%d" % i, *path, record(i)) for i in numbers))
        expect(all(client.read() == b"OK" for _ in numbers), "every write succeeds")


def figure(client, name):
    return int(client.info("memory")[name])


def until_compressed(client, count):
    until(lambda: figure(client, "blitzdb_compressed_values") == count, "%d values are compressed" % count)


def the_setting_changes_while_the_server_runs(options):
    with stopped_at_end(ServerProcess(options.server)) as server:
        client = Client(server)
        fill(client, KEYS)
        plain = figure(client, "used_memory_dataset"), client.ask("MEMORY", "USAGE", "key:1")
        for name in ("lz4", "zstd"):
            expect(client.ask("CONFIG", "SET", "value-compression", name) == b"OK", name)
            until(lambda: figure(client, "blitzdb_compression_running") == 0, "compression rests")
            until_compressed(client, KEYS)
            expect(figure(client, "used_memory_dataset") < plain[0] / 3, "the data shrinks")
            expect(client.ask("MEMORY", "USAGE", "key:1") < plain[1] / 2, "MEMORY USAGE shows it")
        expect(figure(client, "blitzdb_compressed_bytes") < KEYS * len(record(1)) / 3, "INFO shows it")
        client.ask("CONFIG", "SET", "value-compression", "no")
        until_compressed(client, 0)
        expect(figure(client, "used_memory_dataset") == plain[0], "all is as before")
        expect(client.ask("GET", "key:1") == record(1), "the value is intact")


def commands_see_plain_values(options):
    def run(client, words):
        replies = [client.ask(*words)]
        for key in "sljt":
            replies += [client.ask("DUMP", key), client.ask("PTTL", key) > 0]
        return repr(replies)

    with stopped_at_end(ServerProcess(options.server)) as plain_server, \
            stopped_at_end(ServerProcess(options.server, "--value-compression", "lz4")) as server:
        plain, client = Client(plain_server), Client(server)
        for each in (plain, client):
            each.ask("SELECT", 2)
            fill(each, KEYS)
        until_compressed(client, KEYS)
        for line in re.split(r"; |\n", COMMANDS.strip()):
            for each in (plain, client):
                for words in (("SELECT", 1), ("FLUSHDB",), ("SELECT", 0), ("FLUSHDB",), ("RPUSH", "list", "s", "l"),
                              ("MSET", "s", record(1), "l", record(2) * 40), ("JSON.SET", "j", "$", record(3))):
                    each.ask(*words)
            until_compressed(client, KEYS + 3)
            expect(run(client, line.split()) == run(plain, line.split()), line)


def an_index_finds_documents_that_were_compressed(options):
    with stopped_at_end(ServerProcess(options.server, "--value-compression", "zstd")) as server:
        client = Client(server)
        fill(client, KEYS, "JSON.SET", "$")
        until_compressed(client, KEYS)
        client.ask(*"FT.CREATE i ON JSON PREFIX 1 key:1 SCHEMA $.id AS id NUMERIC".split())
        until(lambda: client.ask("FT.SEARCH", "i", "@id:[0 199]", "LIMIT", 0, 0) == [111], "the index is complete")
        until_compressed(client, KEYS - 1111)


def data_that_fits_only_compressed_survives_a_restart(options):
    count, limit = 40000, 6 << 20
    settings = ("--dir", "DATA", "--value-compression", "lz4", "--maxmemory", str(limit), "--maxmemory-policy", "allkeys-lru")
    with stopped_at_end(ServerProcess(options.server, *settings)) as server:
        expect(count * len(record(1)) > 1.5 * limit, "the plain data would not fit")
        fill(Client(server), count)
        expect(Client(server).ask("SAVE") == b"OK", "a snapshot is written")
        server.signal(15)
        server.start()
        client = Client(server)
        expect(client.ask("SET", "more", record(0)) == b"OK", "a write succeeds")
        expect(client.ask("DBSIZE") == count + 1, "nothing was evicted")
        expect(client.ask("GET", "key:39999") == record(39999), "the values are intact")


def a_missing_library_is_refused_with_its_package(options):
    with tempfile.TemporaryDirectory() as folder:
        with open(os.path.join(folder, "liblz4.so.1"), "w") as library:
            library.write("This is not a library, so it hides the installed one." * 10)
        environment = dict(os.environ, LD_LIBRARY_PATH=folder)
        with stopped_at_end(ServerProcess(options.server, env=environment)) as server:
            client = Client(server)
            expect("liblz4-1" in repr(client.ask("CONFIG", "SET", "value-compression", "lz4")), "CONFIG SET names it")
            expect(client.ask("CONFIG", "GET", "value-compression")[1] == b"no", "the setting is unchanged")
        done = subprocess.run([options.server, "--port", "0", "--value-compression", "lz4"], env=environment,
                              capture_output=True, text=True, timeout=120)
        expect(done.returncode != 0 and "install the package liblz4-1" in done.stdout + done.stderr, done.stderr)


def the_estimate_for_redis_is_what_the_server_saves(options):
    count = 10 * KEYS
    with stopped_at_end(RedisProcess(program=need_redis("redis-server"))) as redis, \
            stopped_at_end(ServerProcess(options.server, "--value-compression", "lz4")) as server:
        for client in (client_of(redis), Client(server)):
            client.ask("RPUSH", "list", "a")
            fill(client, count)
        until_compressed(client, count)
        said = subprocess.run([options.cli, "-s", redis.socket, "--estimate-compression"], capture_output=True, text=True,
                              check=True).stdout
        estimate = float(re.search(r"lz4 +saves about ([\d.]+) MiB", said)[1]) * 2 ** 20
        expect("Of 20001 sampled keys, 20000 hold" in said and "zstd  saves about" in said, said)
        expect(0.8 < estimate / figure(client, "blitzdb_compression_saved_bytes") < 1.25, said)


CASES = [the_setting_changes_while_the_server_runs, commands_see_plain_values, an_index_finds_documents_that_were_compressed,
         data_that_fits_only_compressed_survives_a_restart, a_missing_library_is_refused_with_its_package,
         the_estimate_for_redis_is_what_the_server_saves]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for case in CASES:
        if not options.cases or case.__name__ in options.cases:
            case(options)
            print("ok", case.__name__, flush=True)


if __name__ == "__main__":
    main()
