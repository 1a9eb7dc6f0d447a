#!/usr/bin/python3
"""Commands on a part of a large string give the replies of Redis, and cost log bytes and memory for that part only.

    partial_writes.py --server build/dev/bin/blitzdb-server [--redis PROGRAM] [--scripts 0] [CASE ...]
"""

import argparse
import contextlib
import random
import sys

sys.dont_write_bytecode = True
from group_process import ask_all  # noqa: E402
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import Client, Failure, connect, expect  # noqa: E402

SIZE = 1200000
OVERHEAD = 48  # log bytes that a partial write may take beside its key and the changed bytes
SET_BITS = "for i = 1, #ARGV do redis.call('SETBIT', KEYS[1], ARGV[i], 1) end"


@contextlib.contextmanager
def logging_server(options):
    with stopped_at_end(ServerProcess(options.server, "--dir", "DATA", "--appendfsync", "always")) as server:
        yield server, Client(server)


def logged_by(client, *commands):
    before = int(client.info("persistence")["aof_current_size"])
    ask_all(client, commands)
    return int(client.info("persistence")["aof_current_size"]) - before


def the_log_gets_what_changed(options):
    key, counter = "k" * 100, "c" * 100
    with logging_server(options) as (_, client):
        client.ask("SET", key, b"." * SIZE)
        client.ask("HSET", "hash", "field", b"." * SIZE)
        client.ask("PFADD", counter, *range(5000))
        client.ask("PFCOUNT", counter)
        for changed, *command in (
            (1, "SETBIT", key, 8 * 1000, 1),
            (4, "BITFIELD", key, "INCRBY", "u16", "#7", 300, "SET", "u16", "#500000", 1),
            (3, "SETRANGE", key, 5000, "abc"),
            (3, "APPEND", key, "abc"),
            (1, "SETBIT", "n" * 100, 8 * SIZE, 1),
            (3, "PFADD", counter, "new element"),
            (0, "EXPIRE", key, 1000),
            (0, "GETEX", key, "EX", 2000),
            (0, "PERSIST", key),
            (5, "COPY", key, "copy"),
            (0, "HEXPIRE", "hash", 1000, "FIELDS", 1, "field"),
            (0, "HPERSIST", "hash", "FIELDS", 1, "field"),
            (0, "RENAME", "copy", "renamed"),
            (0, "MOVE", "renamed", 1),
        ):
            size = logged_by(client, command)
            expect(0 < size <= len(key) + changed + OVERHEAD, "%s logs %d bytes" % (command[0], size))


def many_bits_take_little_memory(options):
    bits = list(range(0, 8 * SIZE, 8 * SIZE // 700))
    commands = [[("MULTI",), *[("SETBIT", "k", bit + 1, 1) for bit in bits], ("EXEC",)]]
    commands += [[("EVAL", SET_BITS, 1, "k", *bits)]] if options.scripts else []
    with logging_server(options) as (_, client):
        client.ask("SETBIT", "k", 8 * SIZE, 0)
        client.ask("CONFIG", "SET", "maxmemory", int(client.info("memory")["used_memory"]) + (2 << 20))
        for number, together in enumerate(commands, 1):
            size = logged_by(client, *together)
            expect(size <= len(bits) * (2 + OVERHEAD), "%s logs %d bytes" % (together[0][0], size))
            expect(client.ask("BITCOUNT", "k") == number * len(bits), "all bits are set")


def a_reply_keeps_the_bytes_that_were_read(options):
    """The replies are sent from the stored string, after the commands that follow them have changed it."""
    with logging_server(options) as (_, client):
        client.ask("SET", "k", b"." * SIZE)
        reads = (("GET", "k"), ("MGET", "k", "none", "k"), ("GETEX", "k", "EX", 1000), ("GETDEL", "k"))
        commands = [command for i, read in enumerate(reads) for command in (read, ("SETRANGE", "k", i, "x"))]
        replies = ask_all(client, commands)
        values = [(b"x" * i).ljust(SIZE, b".") for i in range(len(reads))]
        expect(replies[::2] == [values[0], [values[1], None, values[1]], *values[2:]], "a reply has changed")


def bad_offsets_change_nothing(options):
    with logging_server(options) as (_, client):
        client.ask("SET", "k", "text")
        for command in (
            ("SETRANGE", "k", 1 << 29, "x"),
            ("SETBIT", "k", 1 << 32, 1),
            ("BITFIELD", "k", "SET", "u8", 0, 1, "SET", "u16", (1 << 32) - 8, 1),
        ):
            reply = client.ask(*command)
            expect(isinstance(reply, Failure), "%r answers %r" % (command, reply))
        expect(client.ask("GET", "k") == b"text", "the value is unchanged")


def a_transaction_caches_an_estimate_once(options):
    """Otherwise each transaction that only reads would compute the estimate again."""
    transaction = ("MULTI",), ("PFCOUNT", "counter"), ("EXEC",)
    with logging_server(options) as (_, client):
        client.ask("PFADD", "counter", "a", "b")
        expect(logged_by(client, *transaction) > 0, "the first transaction has not stored the estimate")
        expect(logged_by(client, *transaction) == 0, "the second transaction has stored the estimate again")
        expect(ask_all(client, transaction)[-1] == [2], "the estimate is wrong")


def random_command(dice):
    """The values are near the size at which they begin to be stored apart from their keys."""
    key, other = dice.sample(("a", "b", "c"), 2)
    offset = dice.choice((dice.randrange(60), dice.randrange(4000, 4200), dice.randrange(9000)))
    kind = dice.choice("iu") + str(dice.randrange(1, 64))
    return dice.choice((
        ("SETBIT", key, 8 * offset + dice.randrange(8), dice.randrange(2)),
        ("SETRANGE", key, offset, dice.randbytes(dice.randrange(9))),
        ("APPEND", key, dice.randbytes(dice.randrange(200))),
        ("BITFIELD", key, "OVERFLOW", dice.choice(("WRAP", "SAT", "FAIL")), "INCRBY", kind, 8 * offset + 3, 99,
         "SET", kind, dice.randrange(64), 1, "GET", kind, 8 * offset),
        ("GETRANGE", key, offset, offset + 20),
        ("PFADD", "counter", *[dice.random() for _ in range(8)]),
        ("PFCOUNT", "counter"),
        dice.choice((("COPY", key, other, "REPLACE"), ("RENAME", key, other), ("DEL", key), ("PERSIST", key),
                     ("EXPIRE", key, 100000), ("SET", key, dice.randbytes(offset)))),
    ))


def replies_are_those_of_redis(options):
    dice = random.Random(1)
    values = [("GET", key) for key in ("a", "b", "c")] + [("PFDEBUG", "GETREG", "counter")]
    peer = RedisProcess(program=need_redis(options.redis))
    with stopped_at_end(peer), logging_server(options) as (server, client):
        reference = Client(peer, connection=connect(peer, unix=True))
        client.ask("CONFIG", "SET", "appendfsync", "everysec")
        for command in [random_command(dice) for _ in range(4000)] + values:
            reply, wanted = client.ask(*command), reference.ask(*command)
            expect(reply == wanted, "%.200r answers %.200r, not %.200r" % (command, reply, wanted))
        server.signal(15)
        server.start()
        expect(ask_all(Client(server), values) == ask_all(reference, values), "the log has the same values")


CASES = [the_log_gets_what_changed, many_bits_take_little_memory, bad_offsets_change_nothing,
         a_reply_keeps_the_bytes_that_were_read, a_transaction_caches_an_estimate_once, replies_are_those_of_redis]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for case in CASES:
        if not options.cases or case.__name__ in options.cases:
            case(options)
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
