#!/usr/bin/python3
"""Large keys migrate in pieces, while they are written and while leaders fail.

    sharding_large_keys.py --server build/dev/bin/blitzdb-server [--old build/released-0.1.1/bin/blitzdb-server]
"""

import argparse
import contextlib
import random
import sys

sys.dont_write_bytecode = True
from group_process import Group, ask_all, fingerprints, until  # noqa: E402
from sharding import ALL, Load, begin_move, info, meet, move, ranges, rest, same  # noqa: E402
from wire import Failure, expect  # noqa: E402

COUNT = 20000  # Several pieces are needed for so many elements.
LATER_MS = 4102444800000
KEYS = ["sorted", "hash", "set", "list", "stream", "text"]


def fill(member, count=COUNT):
    client = member.client()
    for begin in range(0, count, 1000):
        names = ["element:%08d" % number for number in range(begin, begin + 1000)]
        writes = [
            ("ZADD", "sorted", *(word for name in names for word in (int(name[-3:]), name))),
            ("HSET", "hash", *(word for name in names for word in (name, name[::-1]))),
            ("HPEXPIREAT", "hash", LATER_MS + begin, "FIELDS", 10, *names[:10]),
            ("SADD", "set", *names),
            ("RPUSH", "list", *names),
            ("APPEND", "text", "".join(names) * 20),
            *(("XADD", "stream", "*", "field", name * 8) for name in names[:250]),
        ]
        ask_all(client, writes)
    groups = [("XGROUP", "CREATE", "stream", "g", 0), ("XREADGROUP", "GROUP", "g", "c", "COUNT", 3000, "STREAMS", "stream", ">")]
    ask_all(client, groups + [("PEXPIREAT", key, LATER_MS) for key in ("sorted", "text")])


def contents(member):
    with contextlib.closing(member.client()) as client:
        ask_all(client, [("READONLY",)])
        deadlines = client.ask("HPEXPIRETIME", "hash", "FIELDS", 2, "element:00003009", "element:00003010")
        return [*fingerprints(client, KEYS), deadlines]


def random_write(step):
    name = "element:%08d" % random.randrange(2 * COUNT)
    return random.choice([
        ("ZINCRBY", "sorted", 1.5, name), ("ZREM", "sorted", name), ("HSET", "hash", name, step), ("HDEL", "hash", name),
        ("SADD", "set", name), ("SREM", "set", name), ("LPOP", "list"), ("RPUSH", "list", step),
        ("LSET", "list", random.randrange(COUNT // 2), step), ("SETRANGE", "text", random.randrange(COUNT * 320), name),
        ("APPEND", "text", name), ("PEXPIREAT", random.choice(KEYS), LATER_MS + step), ("PERSIST", random.choice(KEYS)),
    ])  # fmt: skip


def quiet_keys(one, two):
    fill(one)
    before = contents(one)
    same(move(one, ALL, two), "")
    same((contents(two), one.ask("DBSIZE")), (before, 0))
    same(move(two, ALL, one), "")
    same(contents(one), before)


def busy_keys(one, two, model):
    """Every acknowledged write is also made on `model`. The stream stays out of it, because its ids follow the clock."""
    fill(model)
    clients = [one.client(), two.client()]
    model_client = model.client()

    def write(step):
        command = random_write(step)
        while isinstance(reply := clients[0].ask(*command), Failure):
            expect(reply.startswith("MOVED"), reply)
            clients.reverse()
        same(reply, model_client.ask(*command))

    with Load(write) as load:
        for source, target in [(one, two), (two, one), (one, two)]:
            load.go_on()
            same(move(source, ALL, target), "")
    moved, wanted = (contents(member) for member in (two, model))
    del moved[KEYS.index("stream")], wanted[KEYS.index("stream")]
    same(moved, wanted)


def failover_within_a_key(source, target):
    """A leader is killed as soon as the first piece has arrived. tests/unit/server/sharding tries every moment."""
    same(meet(source.leader(), target.leader()), b"OK")
    fill(source.leader())
    before = contents(source.leader())
    for kills_source in (True, False):
        giver, taker = source.settle(), target.settle()
        begin_move(giver, ALL, taker)
        until(lambda: taker.ask("DBSIZE") > 0, "a piece has arrived", pause_max_s=0.001)
        victim = giver if kills_source else taker
        victim.kill()
        until(lambda: ranges(source.leader()) == [(*ALL, target.leader().port)], "the slots have moved")
        victim.start()
        rest(source.settle(), target.settle())
        for member in target.members:  # A follower returns MOVED until it has applied the new slot map.
            until(lambda: member.attempt(lambda: contents(member)) == before, "%s has the keys" % member)
        same((source.leader().ask("DBSIZE"), info(source.leader(), "move_error")), (0, ""))
        source, target = target, source


def old_target(one, old):
    same(meet(one, old), b"OK")
    fill(one)
    before = contents(one)
    same(move(one, ALL, old), "")
    same(move(old, ALL, one), "")
    same(contents(one), before)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--old", help="a server of version 0.1.1; only the case that needs it is run")
    options = parser.parse_args()
    server = (options.server, "--threads", 2)
    if options.old:
        with Group(*server, size=1) as first, Group(options.old, size=1) as second:
            old_target(first.leader(), second.leader())
        return
    with Group(*server, size=1) as first, Group(*server, size=1) as second, Group(*server, size=1) as model:
        same(meet(first.leader(), second.leader()), b"OK")
        quiet_keys(first.leader(), second.leader())
        busy_keys(first.leader(), second.leader(), model.leader())
    with Group(*server) as first, Group(*server) as second:
        failover_within_a_key(first, second)


if __name__ == "__main__":
    main()
