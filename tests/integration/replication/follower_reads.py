#!/usr/bin/python3
"""Tests what a client can read from a member that does not lead.

    follower_reads.py --server build/dev/bin/blitzdb-server [--scripts 0] [CASE ...]
"""

import argparse
import concurrent.futures
import contextlib
import sys

sys.dont_write_bytecode = True
from group_process import Group, ask_all, until  # noqa: E402
from wire import Failure, expect  # noqa: E402

READ = "return redis.call('get', KEYS[1])"
GET_OR_SET = "return redis.call('get', KEYS[1]) or redis.call('set', KEYS[1], 'made')"
SPIN = "for i = 1, 3000000 do end "  # This takes so long that the script moves to the job pool.
LIBRARY = "#!lua name=lib\nredis.register_function('fetch', function(KEYS) %s end)" % GET_OR_SET


def equal(got, wanted):
    expect(got == wanted, "got %r, wanted %r" % (got, wanted))


def reader_of(member):
    client = member.client()
    client.ask("READONLY")
    return contextlib.closing(client)


def transact(client, *commands):
    ask_all(client, [("MULTI",), *commands])
    return client.ask("EXEC")


def scripts_run_until_they_write(options):
    with Group(options.server) as group, reader_of(group.followers()[0]) as reader, \
            contextlib.closing(group.followers()[0].client()) as subscriber:
        leader, follower = group.leader(), group.followers()[0]
        leader.ask("FUNCTION", "LOAD", LIBRARY)
        leader.ask("SET", "k", "kept")
        until(lambda: reader.ask("FCALL", "fetch", 1, "k") == b"kept", "the follower runs the function")
        moved = follower.ask("GET", "absent")
        expect(isinstance(moved, Failure) and moved.endswith(leader.address), "the follower redirects: %r" % moved)
        equal(follower.ask("EVAL", READ, 1, "absent"), moved)

        subscriber.ask("SUBSCRIBE", "news")
        announce = "redis.call('publish', 'news', 'rolled back') "
        hidden = "pcall(redis.call, 'set', KEYS[1], 1) redis.pcall('set', KEYS[1], 1) "
        for script in (GET_OR_SET, "#!lua\n" + GET_OR_SET, SPIN + GET_OR_SET):
            equal(reader.ask("EVAL", script, 1, "k"), b"kept")
            equal(reader.ask("EVAL", script, 1, "absent"), moved)
            equal(transact(reader, ("GET", "k"), ("EVAL", script, 1, "k")), [b"kept", b"kept"])
            equal(transact(reader, ("PUBLISH", "news", "rolled back"), ("EVAL", script, 1, "absent")), moved)
        equal(reader.ask("EVALSHA", leader.ask("EVAL", "return redis.sha1hex(ARGV[1])", 0, GET_OR_SET), 1, "k"), b"kept")
        equal(reader.ask("FCALL", "fetch", 1, "absent"), moved)
        equal(reader.ask("EVAL", announce + hidden + "return 'done'", 1, "absent"), moved)
        equal(reader.ask("EVAL", "while true do " + hidden + "end", 1, "absent"), moved)
        equal(reader.ask("EVAL", "return redis.call('flushall')", 0), "ASK 0 " + leader.address)
        expect("read-only scripts" in reader.ask("EVAL_RO", GET_OR_SET, 1, "absent"), "EVAL_RO keeps its error")
        equal(transact(reader, ("EVAL", READ, 1, "absent"), ("CLIENT", "SETNAME", "irreversible")), moved)

        equal(reader.ask("EVAL", "return redis.call('publish', 'news', 'sent')", 0), 1)
        equal(subscriber.read(), [b"message", b"news", b"sent"])
        equal([member.ask("DBSIZE") for member in (leader, follower)], [1, 1])
        with reader_of(leader) as writer:
            equal(writer.ask("EVAL", GET_OR_SET, 1, "absent"), b"OK")


CASES = []


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    cases = CASES + [scripts_run_until_they_write] * options.scripts
    chosen = [case for case in cases if not options.cases or case.__name__ in options.cases]
    with concurrent.futures.ThreadPoolExecutor() as pool:  # the cases mostly wait for timers
        for case, outcome in [(case, pool.submit(case, options)) for case in chosen]:
            outcome.result()
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
