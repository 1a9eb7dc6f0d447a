#!/usr/bin/python3
"""Differential test: blitzdb-server must answer like Redis, byte for byte.

Both servers get the same stream of random commands, made from a seed: all data commands and the commands of
the connection, with valid and invalid arguments, wrong arity, names in random case, numbers at the limits,
binary keys, few keys so that they collide, several databases, several connections, RESP2 and RESP3, in
pipelines of random size. Every reply is compared; the hit counters and, at the end, the contents of every
database are too.

    differential.py --server build/release/bin/blitzdb-server [--redis redis-server] [--commands N] [--seed N]

Equal parts of the commands are about collections (collection_run.py), about streams (stream_run.py) and, beside
Redis 7.0 only, about strings. Beside a later one they include the commands that 7.0 lacks.

Replies with an undefined order or value are compared by the rules of replies.py. DELIBERATE lists the intended
differences, which are checked too. The first difference is printed with the seed, and the exit status is 1.
"""

import argparse
import re
import shutil
import sys
import tempfile

sys.dont_write_bytecode = True  # nothing of a run stays in the source tree
from collection_run import CollectionRun  # noqa: E402
from collection_stream import CollectionGenerator  # noqa: E402
from command_stream import Generator, encode, fixed_commands  # noqa: E402
from redis_process import need_redis, redis_release  # noqa: E402
from seed import default_seed  # noqa: E402
from side_by_side import Difference, Run, start_servers  # noqa: E402
from stream_run import StreamGenerator, StreamRun  # noqa: E402

# Each deliberate difference has a reason, the commands, the last reply of Redis, and the last reply of BlitzDB. The
# random stream avoids these cases. docs/compatibility.md repeats this list.
EXPIRY = "An expiry more than 2^47 ms after 1970 (the year 6429) is refused, not kept."
DELIBERATE = [
    (
        EXPIRY,
        ["SET k v PXAT 140737488355329"],
        b"+OK\r\n",
        b"-ERR invalid expire time in 'set' command\r\n",
    ),
    (
        EXPIRY,
        ["SET k v", "GETEX k EXAT 9223372036854775"],
        b"$1\r\nv\r\n",
        b"-ERR invalid expire time in 'getex' command\r\n",
    ),
    (
        EXPIRY,
        ["SET k v", "EXPIRE k 140737488356"],
        b":1\r\n",
        b"-ERR invalid expire time in 'expire' command\r\n",
    ),
    (
        EXPIRY,
        ["PEXPIREAT absent 9223372036854775807"],
        b":0\r\n",
        b"-ERR invalid expire time in 'pexpireat' command\r\n",
    ),
    (
        "BITFIELD SET under OVERFLOW SAT with a number far below the range of its type: the lowest one, not the "
        "highest; Redis computes the distance in 64 bits, where it does not fit.",
        ["BITFIELD k OVERFLOW SAT SET i57 0 -9223372036854775808", "BITFIELD k GET i57 0"],
        b"*1\r\n:72057594037927935\r\n",
        b"*1\r\n:-72057594037927936\r\n",
    ),
    (
        "A SET of an absent key with an expiry that is past changes nothing, so whoever watches the key goes on.",
        ["WATCH absent", "SET absent v EXAT 1", "MULTI", "PING", "EXEC"],
        b"*-1\r\n",
        b"*1\r\n+PONG\r\n",
    ),
    (
        "A BITFIELD whose number does not fit, but for which the value got longer, has changed a watched key; Redis "
        "writes the zeros and tells nobody.",
        ["SET k v", "WATCH k", "BITFIELD k OVERFLOW FAIL INCRBY u8 80 300", "MULTI", "PING", "EXEC"],
        b"*1\r\n+PONG\r\n",
        b"*-1\r\n",
    ),
    (
        "BITCOUNT and BITPOS check their arguments before they look at the key, as in Redis 8.",
        ["BITCOUNT absent a b"],
        b":0\r\n",
        b"-ERR value is not an integer or out of range\r\n",
    ),
    (
        "A HELLO that fails changes nothing; in Redis the name set before the wrong option stays.",
        ["HELLO 2 SETNAME tester wrong", "CLIENT GETNAME"],
        b"$6\r\ntester\r\n",
        b"$-1\r\n",
    ),
]

# Each row has a setup command, the watched keys, and a command that another connection sends between WATCH and EXEC.
WATCHED = """
| k | get k
| k | set k v
| k | del k
| k | flushall
set k v | k | get k
set k v | k | set k v
set k v | k | set k longer
set k v | other k | append k v
set k v | k | append k
set k v | k | del k
set k v | k | getdel k
set k v | k | getset k v
set k v | k | getex k
set k v | k | getex k persist
set k v | k | getex k ex 1000
set k v ex 1000 | k | getex k persist
set k v ex 1000 | k | persist k
set k v | k | persist k
set k v | k | expire k 1000
set k v | k | expire k 1000 xx
set k v | k | expire k -1
set k v | k | setnx k v
set k v | k | set k v nx
set k v | k | set k v xx get
set k v | k | setrange k 0 v
set k v | k | setrange k 0
set k v | k | getrange k 0 1
set k 1 | k | incr k
set k 1 | k | incrby k 0
set k 1 | k | incrbyfloat k 0
set k x | k | incr k
set k v | k | rename k other
set k v | other | rename k other
set k v | k | rename k k
set k v | k | renamenx k k
set k v | k | copy k other
set k v | other | copy k other
set k v | k | move k 1
set k v | k | mset other v
set k v | k | mset other v k v
set k v | k | msetnx other v k v
set k v | k | flushall
set k v | k | flushdb
set k v | k | swapdb 0 1
set k v | other | set k w
set k v | k | touch k
set k v | k | setbit k 1 1
set k v | k | setbit k 0 1
set k v | k | setbit k 20 0
set k v | k | getbit k 0
| k | setbit k 0 0
set k v | k | bitfield k get u8 0
set k v | k | bitfield k incrby u8 0 0
set k v | k | bitfield k set u8 8 0
set k v | k | bitfield k overflow fail incrby u8 0 255
set k v | k | bitop not other k
set k v | k | bitop or k k
| k | bitop or k absent
"""


class StringRun(Run):
    """Strings, keys, transactions and the connection."""

    def everything(self, count):
        self.deliberate(DELIBERATE)
        self.batch(self.sessions[0], [[b"config", b"resetstat"]])  # Only Redis counts a refused BITCOUNT as a miss.
        self.fixed()
        self.commands(count // 4, with_probes=False)
        self.counters()
        self.watches()
        self.travel()
        self.many_keys()
        self.commands(count)
        self.contents()

    def fixed(self):
        """Sends the fixed commands one by one, so that an extra reply would be noticed. The last command is QUIT."""
        for protocol in (b"2", b"3"):
            session = self.open_session()
            self.batch(session, [[b"hello", protocol]])
            for command in fixed_commands():
                self.note(session, command, *(each.exchange(encode(command), 1)[0] for each in session))
        for connection in self.open_session():  # The limit that they have set would disconnect a client in a long run.
            connection.ask("config", "set", "client-output-buffer-limit", "normal 0 0 0")

    def counters(self):
        """Compares the hits and misses that INFO reports, before any SCAN: Redis counts hits in SCAN TYPE."""
        session = self.open_session()
        for pattern in (rb"keyspace_hits:\d+", rb"keyspace_misses:\d+"):
            ours, theirs = (re.findall(pattern, connection.ask("info", "stats")) for connection in session)
            if ours != theirs:
                self.fail([b"info", b"stats"], b"".join(ours), b"".join(theirs))

    def watches(self):
        """Changes a watched key from another connection, and compares whether EXEC succeeds."""
        self.batch(self.sessions[0], [[b"hello", b"2"], [b"flushall"]])
        watching, other = self.open_session(), self.open_session()
        for line in WATCHED.strip().split("\n"):
            setup, key, change = (part.split() for part in line.split("|"))
            words = lambda texts: [text.encode() for text in texts]
            for session, commands in (
                (other, [[b"select", b"0"], [b"flushall"]] + ([words(setup)] if setup else [])),
                (watching, [[b"watch"] + words(key)]),
                (other, [words(change)]),
                (watching, [[b"multi"], [b"dbsize"], [b"exec"], [b"multi"], [b"exec"]]),
            ):
                try:
                    self.batch(session, commands)
                except Difference as problem:
                    raise Difference("%s\n  watching: %s" % (problem, line)) from None

    def travel(self):
        """Each server restores the values that the other one dumps. Short values must have identical dumps."""
        ours, theirs = self.open_session()
        pick = self.generator.random
        values = [b"%d" % (sign * (2**bits + more)) for bits in (3, 7, 8, 15, 16, 31, 32, 63) for sign in (1, -1)
                  for more in (-1, 0)]
        values += [self.generator.value() for _ in range(100)] + [b"007", b"-0", b" 1", b"x" * 63, b"x" * 64]
        values += [b"ab" * 5000, b"x" * 16383, b"x" * 16384, pick.randbytes(20000), pick.randbytes(50) * 1000]
        values += [bytes(pick.choices(b"ab", k=size)) for size in (30, 300, 3000, 300_000)]
        for value in values:
            dumps = []
            for source, target in ((ours, theirs), (theirs, ours)):
                source.exchange(encode([b"set", b"k", value]), 1)
                dump = source.exchange(encode([b"dump", b"k"]), 1)[0].split(b"\r\n", 1)[1][:-2]
                restored, got = target.exchange(
                    encode([b"restore", b"k", b"0", dump, b"replace"]) + encode([b"get", b"k"]), 2
                )
                if restored != b"+OK\r\n" or got != b"$%d\r\n%s\r\n" % (len(value), value):
                    self.fail([b"restore", value], restored, got)
                dumps.append(dump)
            if len(value) <= 20 and dumps[0][:-10] != dumps[1][:-10]:  # without version and checksum
                self.fail([b"dump", value], *dumps)
            self.compared += 1

    def many_keys(self):
        """Uses more keys than one step of KEYS or SCAN covers, which the random stream never does."""
        session = self.sessions[0]
        keys = [b"many:%d" % i for i in range(5000)]
        pairs = [part for key in keys for part in (key, key)]
        self.batch(session, [[b"hello", b"2"], [b"select", b"0"], [b"flushall"], [b"mset"] + pairs])
        self.batch(session, [[b"dbsize"], [b"keys", b"*"], [b"keys", b"*[1-3]*7"], [b"exists"] + keys])
        for options in ([], [b"count", b"7"], [b"match", b"*9?", b"count", b"100"], [b"count", b"5001"]):
            self.scan(session, [b"scan", b"0"] + options)
        self.batch(session, [[b"del"] + keys[1:], [b"dbsize"], [b"randomkey"]])


def compare(ours, theirs, options):
    """Runs all comparisons in order. Returns true if no difference was found."""
    version = redis_release(options.redis)
    has_scripts = ours.connect().ask("eval", "return 1", "0") == b":1\r\n"
    runs = [CollectionRun(ours, theirs, CollectionGenerator(options.seed, version, has_scripts))]
    runs.append(StreamRun(ours, theirs, StreamGenerator(options.seed, version)))
    if version == (7, 0):
        runs.insert(0, StringRun(ours, theirs, Generator(options.seed)))
    runs = [run for run in runs if options.only in (None, type(run).__name__)]
    try:
        for run in runs:
            run.everything(options.commands // len(runs))
    except (Difference, ConnectionError) as problem:
        print("%s\nseed %d: 1 difference after %d commands" % (problem, options.seed, sum(run.compared for run in runs)))
        return False
    print("seed %d: %d commands compared, 0 differences" % (options.seed, sum(run.compared for run in runs)))
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--server", required=True, help="path of blitzdb-server")
    parser.add_argument("--redis", default="redis-server", type=need_redis, help="the reference, Redis 7.0 or 8.8")
    parser.add_argument("--commands", type=int, default=100_000)
    parser.add_argument("--seed", type=int, default=default_seed())
    parser.add_argument("--only", choices=("StringRun", "CollectionRun", "StreamRun"))
    options = parser.parse_args()

    directory = tempfile.mkdtemp(prefix="blitzdb-differential-")
    try:
        ours, theirs = start_servers(options, directory)
        try:
            equal = compare(ours, theirs, options)
        finally:
            ended_well = [server.stop() for server in (ours, theirs)]
        return 0 if equal and all(ended_well) else 1
    finally:
        shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
