"""Random scripts must return the same bytes and leave the same data as in Redis.

    script_differential.py --server PROGRAM --redis PROGRAM [--redis PROGRAM] [--count N] [--seed N]

Where the releases of Redis disagree, either will do. Each script begins with the same data, so that one which is
printed can be tried alone. KNOWN has the differences that docs/scripts.md names.
"""

import argparse
import collections
import contextlib
import random
import re
import sys
import types

from redis_process import RedisProcess, need_redis
from script_stream import SHOW, random_command
from server_process import ServerProcess, stopped_at_end
from side_by_side import Connection
from wire import encode, expect

BEFORE = """
redis.call('select', 1) redis.call('del', 'a', 'b', 'c', 'undeclared')
redis.call('select', 0) redis.call('del', 'a', 'b', 'c', 'undeclared')
redis.call('set', 'a', 10) redis.call(ARGV[1], 'b', unpack(ARGV, 2))
"""
AFTER = """
local readers = {list = {'lrange', 0, -1}, hash = {'hgetall'}, set = {'scard'}, zset = {'zrange', 0, -1}}
local all = {}
for i, key in ipairs({'a', 'b', 'c', 'undeclared'}) do
    local reader = readers[redis.call('type', key).ok] or {'get'}
    all[i] = redis.call(reader[1], key, unpack(reader, 2))
end
return all
"""

# Each row has a description, and patterns for the script, our reply and the reply of Redis.
KNOWN = (
    ("an element without a name", r"\[9\]", rb"attempt to [a-z ]+ a nil value", rb"field '\?' \(a nil value\)"),
)


def verdict(script, ours, theirs):
    """Classifies two pairs of a reply and data. Returns None for an unknown difference."""
    if ours in theirs:
        return "as every Redis" if len(set(theirs)) == 1 else "as Redis number %d" % (1 + theirs.index(ours))
    reply, data = theirs[-1]
    for what, *patterns in KNOWN:
        if ours[1] == data and all(map(re.search, patterns, (script, ours[0], reply))):
            return what
    return None


def compare(connections, chance):
    command = random_command(chance)
    protocol = chance.choice((2, 3))
    writer = chance.choice(("rpush x y", "zadd 1.5 1", "hset field 1", "sadd member"))
    sent = encode("HELLO", protocol) + encode("EVAL", BEFORE, 0, *writer.split())
    sent += encode(*command) + encode("EVAL", AFTER, 0)
    ours, *theirs = (tuple(connection.exchange(sent, 4)[2:]) for connection in connections)
    script = command[1].replace(SHOW, "")
    expect(all(data.startswith(b"*4") for _, data in (ours, *theirs)), "out of step: %r %r %r" % (script, ours, theirs))
    found = verdict(script, ours, theirs)
    if found is None:
        print("RESP%d after %s: %r" % (protocol, writer, (command[0], script, *command[2:])))
        print("  blitzdb: %.900r\n  redis:   %.900r" % (ours, theirs[-1]))
    return found or "different"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", required=True, action="append", type=need_redis)
    parser.add_argument("--count", type=int, default=2000)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    chance = random.Random(options.seed)
    with contextlib.ExitStack() as stack:
        servers = {"blitzdb": stack.enter_context(stopped_at_end(ServerProcess(options.server)))}
        servers |= {name: stack.enter_context(stopped_at_end(RedisProcess(program=name))) for name in options.redis}
        connections = [Connection(types.SimpleNamespace(name=name, address=one.socket)) for name, one in servers.items()]
        verdicts = collections.Counter(compare(connections, chance) for _ in range(options.count))
    for what, count in verdicts.most_common():
        print("%8d %s" % (count, what))
    sys.exit(verdicts["different"] > 0)


if __name__ == "__main__":
    main()
