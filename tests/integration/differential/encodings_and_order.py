#!/usr/bin/python3
"""Collections that report a compact encoding have the order of Redis, and a scan returns them in one reply.

    encodings_and_order.py --server build/dev/bin/blitzdb-server --redis build/redis-8.8/bin/redis-server
"""

import argparse
import random
import sys

sys.dont_write_bytecode = True
from group_process import Group  # noqa: E402
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import Client, client_of, expect  # noqa: E402

RAISED = ("--hash-max-listpack-entries", "900", "--set-max-listpack-entries", "900")
NAMES = [b"name:%d" % (number * 7919 % 1000) for number in range(800)]

# It takes so long that the server rolls it back and runs it again in another thread.
LONG_SCRIPT = """
local fields = redis.call('hkeys', KEYS[1])
redis.call('hdel', KEYS[1], fields[3])
for i = 1, 50000 do redis.call('ping') end
return fields
"""

# Each row has the setting, the commands that add, remove, read and scan, and the arguments that add a numbered element.
KINDS = (
    ("hash-max-listpack-entries", "HSET HDEL HGETALL HSCAN", lambda n: ("f%d" % n, "v" * (n % 60))),
    ("set-max-listpack-entries", "SADD SREM SMEMBERS SSCAN", lambda n: ("m%d" % n,)),
    ("set-max-intset-entries", "SADD - SMEMBERS SSCAN", lambda n: (n,)),
    ("zset-max-listpack-entries", "ZADD - ZCARD ZSCAN", lambda n: (n % 17, "m%d" % n)),
)


def same(clients, *command):
    ours, theirs = (client.ask(*command) for client in clients)
    expect(ours == theirs, "%.200r answered %.300r, not %.300r" % (command, ours, theirs))
    return ours


def compare_key(clients, read, scan):
    if same(clients, "OBJECT", "ENCODING", "k") in (b"listpack", b"intset"):
        same(clients, read, "k")
        same(clients, scan, "k", 0, "COUNT", 1)
        same(clients, scan, "k", 0, "MATCH", "*1*")


def grow_and_shrink(clients, chance, kind, limit):
    """The key grows past the limit and shrinks below it again."""
    setting, commands, element = kind
    add, remove, read, scan = commands.split()
    same(clients, "FLUSHALL")
    same(clients, "CONFIG", "SET", "set-max-listpack-entries", 128)
    same(clients, "CONFIG", "SET", setting, limit)
    numbers = range(2 * limit + 200)
    for command in [add, add, add, remove] * 7 + [remove] * 20:
        chosen = [element(number) for number in chance.sample(numbers, limit // 12 + 1)]
        if command != "-":
            same(clients, command, "k", *(word for words in chosen for word in words[: None if command == add else 1]))
            compare_key(clients, read, scan)


def compare_conversions(clients):
    """A conversion is final, and happens at a write."""
    for commands in (
        "HSET k b 1 a 2 c %s|HDEL k c" % ("x" * 65),
        "CONFIG SET hash-max-listpack-value 300|HSET k b 1 c %s a 2" % ("x" * 300),
        "CONFIG SET hash-max-listpack-entries 2|HSET k b 1 a 2 c 3|CONFIG SET hash-max-listpack-entries 512",
        "HSET k b 1 a 2 c 3|CONFIG SET hash-max-listpack-entries 2|HSET k a 4|CONFIG SET hash-max-listpack-entries 512",
        "SADD k 31 11 21|SADD k a 10",
        "SADD k a 31 11 21",
    ):
        same(clients, "CONFIG", "SET", "set-max-intset-entries", 512, "set-max-listpack-entries", 128)
        same(clients, "FLUSHALL")
        for command in commands.split("|"):
            same(clients, *command.split())
        compare_key(clients, *(("HGETALL", "HSCAN") if "HSET" in commands else ("SMEMBERS", "SSCAN")))


def beside_redis(options):
    with stopped_at_end(ServerProcess(options.server)) as ours, stopped_at_end(RedisProcess(program=options.redis)) as theirs:
        clients = Client(ours), client_of(theirs)
        chance = random.Random(1)
        for kind in KINDS:
            for limit in (200, 1500, 512) if "intset" in kind[0] else (0, 12, 128, 1500, 512):
                grow_and_shrink(clients, chance, kind, limit)
        compare_conversions(clients)


def fill(client):
    client.ask("HSET", "h", *(word for name in NAMES for word in (name, name * 4)))
    client.ask("SADD", "s", *NAMES)


def check_order(client, when, hash_key="h", set_key="s"):
    expect(client.ask("HKEYS", hash_key) == NAMES, "the order of the hash " + when)
    expect(client.ask("SSCAN", set_key, 0) == [b"0", NAMES], "the order of the set " + when)
    for key in (hash_key, set_key):
        expect(client.ask("OBJECT", "ENCODING", key) == b"listpack", "the encoding " + when)


def order_is_kept(options):
    with stopped_at_end(ServerProcess(options.server, "--dir", "DATA", *RAISED)) as server:
        client = Client(server)
        fill(client)
        client.ask("FT.CREATE", "index", "PREFIX", 1, "hcopy", "SCHEMA", NAMES[0], "AS", "first", "TAG")
        for key in "hs":
            client.ask("COPY", key, key + "copy")
            client.ask("RESTORE", key + "restored", 0, client.ask("DUMP", key))
        expect(client.ask("FT.TAGVALS", "index", "first") == [NAMES[0] * 4], "an index finds a field of the first page")
        if options.scripts:
            client.ask("COPY", "h", "scripted")
            expect(client.ask("EVAL", LONG_SCRIPT, 1, "scripted") == NAMES, "the order after a rollback")
        for when in ("at first", "after a replay of the log", "after a snapshot"):
            for suffix in ("", "copy", "restored"):
                check_order(client, "%s, %s" % (when, suffix), "h" + suffix, "s" + suffix)
            if "replay" in when:
                client.ask("SAVE")
            server.process.kill()
            server.wait()
            server.start()
            client = Client(server)


def order_in_a_group(options):
    with Group(options.server, *RAISED) as group:
        fill(group.leader().client())
        follower = next(member for member in group.members if member is not group.leader())
        follower.kill()
        follower.start()
        group.digest()
        for member in group.members:
            client = member.client()
            client.ask("READONLY")
            check_order(client, "on %r" % member)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", required=True, type=need_redis)
    parser.add_argument("--scripts", type=int, default=1, help="0 for a server without Lua")
    parser.add_argument("--group", type=int, default=1, help="0 for a server without Raft")
    options = parser.parse_args()
    beside_redis(options)
    order_is_kept(options)
    if options.group:
        order_in_a_group(options)


if __name__ == "__main__":
    main()
