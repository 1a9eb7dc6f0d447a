"""What transfer.py moves: mixed keys for a server, and digests of what servers hold."""

import hashlib
import random
import time

from wire import client_of, encode, expect

KEYSPACES = (0, 1, 5, 15)


def same(what, found, wanted):
    expect(found == wanted, "%s: %s, and it should be %s" % (what, found, wanted))


def has_field_expiry(server):
    return "unknown command" not in client_of(server).ask("HPEXPIRETIME")


class Pipeline:
    """Commands of which a thousand are under way; none may fail."""

    def __init__(self, server):
        self.client = client_of(server)
        self.waiting = []
        self.size = 0

    def send(self, *words):
        self.waiting.append(encode(*words))
        self.size += len(self.waiting[-1])
        if len(self.waiting) == 1000 or self.size > 1 << 20:
            self.flush()

    def flush(self):
        self.client.connection.sendall(b"".join(self.waiting))
        for _ in self.waiting:
            reply = self.client.read()
            expect(not isinstance(reply, str), reply)
        self.waiting, self.size = [], 0


def random_key(chance, number):
    """Unique by its number; binary, text, and one that is empty."""
    if number == 7:
        return b""
    kind = chance.randrange(3)
    if kind == 0:
        return chance.randbytes(chance.randrange(20)) + b":%d" % number  # A random digit must not extend the number.
    if kind == 1:
        return ('ключ:%d:\r\n"é' % number).encode()
    return b"key:%d" % number


def random_value(chance, number):
    """Empty ones, small ones, a number, and now and then one of up to three MiB."""
    if number % 5000 == 4999:
        return chance.randbytes(chance.randrange(1 << 20, 3 << 20))
    kind = chance.randrange(10)
    if kind == 0:
        return b""
    if kind == 1:
        return b"%d" % chance.randrange(-(10**6), 10**6)
    if kind < 8:
        return chance.randbytes(chance.randrange(1, 100))
    return b"text " * chance.randrange(10, 200)


def random_collection(chance, key, expire_at_ms, with_field_expiry):
    """The commands that make one; mostly of a few elements."""
    count = 600 if chance.random() < 0.002 else chance.randrange(1, 8)
    names = [chance.choice((chance.randbytes(8), chance.randrange(-(10**6), 10**6))) for _ in range(count)]
    command = chance.choice(("HSET", "SADD", "ZADD", "RPUSH"))
    if command == "HSET":
        yield command, key, *(word for name in names for word in (name, random_value(chance, 0)))
        if with_field_expiry and chance.random() < 0.3:
            yield "HPEXPIREAT", key, expire_at_ms + 1, "FIELDS", 1, names[0]
    elif command == "ZADD":
        yield command, key, *(word for name in names for word in (chance.uniform(-1e9, 1e9), name))
    else:
        yield command, key, *names
    if chance.random() < 0.3:
        yield "PEXPIREAT", key, expire_at_ms


def fill(server, count, seed, collections=0.0):
    """Sets so many keys in several keyspaces, this share of them collections; nearly a third expires, far from now."""
    with_field_expiry = collections > 0 and has_field_expiry(server)
    chance = random.Random(seed)
    now_ms = int(time.time() * 1000)
    pipeline = Pipeline(server)
    for keyspace in KEYSPACES:
        pipeline.send("SELECT", keyspace)
        for number in range(count // len(KEYSPACES)):
            if chance.random() < collections:
                key = random_key(chance, number) + b"#%d" % number
                for command in random_collection(chance, key, now_ms + chance.randrange(10**7, 10**11), with_field_expiry):
                    pipeline.send(*command)
                continue
            words = ["SET", random_key(chance, number), random_value(chance, number)]
            if chance.random() < 0.3:
                words += ["PXAT", now_ms + chance.randrange(10**7, 10**11)]
            pipeline.send(*words)
    pipeline.flush()


def write_history(server, count, seed):
    """Random commands, as applications send them; what fails here is not in the log."""
    chance = random.Random(seed)
    client = client_of(server)
    now = int(time.time())

    def key():
        return "k%d" % chance.randrange(100)

    def number():
        return chance.randrange(-100, 100)

    makers = [
        lambda: ("SET", key(), chance.randbytes(10)),
        lambda: ("SET", key(), number(), "EX", chance.randrange(1000, 9999)),
        lambda: ("SET", key(), "x", "KEEPTTL"),
        lambda: ("SET", key(), "x", "NX", "GET"),
        lambda: ("SETEX", key(), 5000, "v"),
        lambda: ("PSETEX", key(), 5000000, "v"),
        lambda: ("SETNX", key(), "v"),
        lambda: ("MSET", key(), "1", key(), "2"),
        lambda: ("MSETNX", key(), "1", key(), "2"),
        lambda: ("GETSET", key(), "v"),
        lambda: ("GETDEL", key()),
        lambda: ("GETEX", key(), "PERSIST"),
        lambda: ("GETEX", key(), "EX", 7000),
        lambda: ("DEL", key(), key()),
        lambda: ("UNLINK", key()),
        lambda: ("EXPIRE", key(), chance.randrange(1000, 9999)),
        lambda: ("PEXPIRE", key(), 7654321),
        lambda: ("EXPIREAT", key(), now + 5000),
        lambda: ("PEXPIREAT", key(), now * 1000 + 5000123),
        lambda: ("EXPIRE", key(), -1),
        lambda: ("PERSIST", key()),
        lambda: ("INCR", key()),
        lambda: ("DECRBY", key(), number()),
        lambda: ("INCRBYFLOAT", key(), "0.5"),
        lambda: ("APPEND", key(), "tail"),
        lambda: ("SETRANGE", key(), 3, "range"),
        lambda: ("SETBIT", key(), chance.randrange(100), 1),
        lambda: ("BITOP", "OR", key(), key(), key()),
        lambda: ("HINCRBYFLOAT", key(), number(), "0.5"),
        lambda: ("SADD", key(), number(), number(), number()),
        lambda: ("SPOP", key()),
        lambda: ("ZUNIONSTORE", key(), 2, key(), key()),
        lambda: ("ZINCRBY", key(), 0.1, number()),
        lambda: ("LPUSH", key(), number(), number()),
        lambda: ("LMOVE", key(), key(), "LEFT", "RIGHT"),
        lambda: ("RENAME", key(), key()),
        lambda: ("COPY", key(), key(), "REPLACE"),
        lambda: ("MOVE", key(), chance.choice((0, 3))),
        lambda: ("SELECT", chance.choice((0, 0, 3, 9))),
    ]
    for step in range(count):
        if step % 100 == 50:
            client.ask("MULTI")
            for _ in range(3):
                client.ask(*chance.choice(makers)())
            client.ask("EXEC")
        elif step == count // 4:
            client.ask("FLUSHALL")
        elif step == count // 3:
            client.ask("SWAPDB", 0, 3)
        elif step == count // 2:
            client.ask("FLUSHDB")
        else:
            client.ask(*chance.choice(makers)())


def ask_all(client, commands):
    client.connection.sendall(b"".join(encode(*words) for words in commands))
    return [client.read() for _ in commands]


def read_collections(client, keys, with_field_expiry):
    """For each key a text that says all about its collection, whichever server has it."""
    readers = {b"hash": ["HGETALL"], b"set": ["SMEMBERS"], b"zset": ["ZRANGE", 0, -1, "WITHSCORES"], b"list": ["LRANGE", 0, -1]}
    readers[b"stream"] = ["XRANGE", "-", "+"]
    types = ask_all(client, [("TYPE", key) for key in keys])
    replies = ask_all(client, [(readers[kind][0], key, *readers[kind][1:]) for key, kind in zip(keys, types)])
    hashes = [(key, items[::2]) for key, kind, items in zip(keys, types, replies) if kind == b"hash" and with_field_expiry]
    expiries = iter(ask_all(client, [("HPEXPIRETIME", key, "FIELDS", len(fields), *fields) for key, fields in hashes]))
    for key, kind, items in zip(keys, types, replies):
        if kind == b"hash":
            items = zip(items[::2], items[1::2], next(expiries, [-1] * len(items)))
        elif kind == b"zset":
            items = zip(items[::2], map(float, items[1::2]))
        yield key, b"%s %r" % (kind, items if kind == b"list" else sorted(items))


def walk(server):
    """Every key with its keyspace, value and expiry in Unix milliseconds (0: none)."""
    client = client_of(server)
    with_field_expiry = has_field_expiry(server)
    for keyspace in sorted(int(name[2:]) for name in client.info("keyspace")):
        client.ask("SELECT", keyspace)
        seen = set()
        cursor = b"0"
        while True:
            cursor, keys = client.ask("SCAN", cursor, "COUNT", 500)
            keys = [key for key in dict.fromkeys(keys) if key not in seen]
            seen.update(keys)
            replies = ask_all(client, [(command, key) for key in keys for command in ("GET", "PEXPIRETIME")])
            values = dict(zip(keys, replies[::2]))
            values.update(read_collections(client, [key for key in keys if isinstance(values[key], str)], with_field_expiry))
            for (key, value), expire_at_ms in zip(values.items(), replies[1::2]):
                if value is not None:
                    yield keyspace, key, value, max(expire_at_ms, 0)
            if cursor == b"0":
                break


def contents(server):
    return {(keyspace, key): (value, expiry) for keyspace, key, value, expiry in walk(server)}


def digest(server):
    """The number of keys and a sum of hashes of all there is to know about each: the same in any order."""
    count = total = 0
    for keyspace, key, value, expiry in walk(server):
        header = b"%d %d %d " % (keyspace, expiry, len(key))
        total += int.from_bytes(hashlib.sha256(header + key + value).digest()[:16], "big")
        count += 1
    return "%d keys, digest %032x" % (count, total % 2**128)
