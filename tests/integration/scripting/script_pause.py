"""Checks which scripts and functions run during CLIENT PAUSE WRITE. Redis must pass the same steps.

    script_pause.py --server PROGRAM --redis PROGRAM
"""

import argparse
import re
import select
import time

from redis_process import RedisProcess, need_redis
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from wire import Failure, client_of, encode, expect

READER = "#!lua flags=allow-stale,no-writes\nreturn 7"
LIBRARY = """#!lua name=library
redis.register_function{function_name = 'reader', callback = function() return 7 end, flags = {'no-writes'}}
redis.register_function('writer', function() return 7 end)
"""


def is_postponed(admin, client, words):
    """Sends a command. Returns true when the server has postponed it, and false when it has replied."""
    client.connection.sendall(encode(*words))
    deadline = time.monotonic() + TIMEOUT_S
    while not select.select([client.connection], [], [], 0)[0]:
        if re.search(rb" flags=\w*b", admin.ask("CLIENT", "LIST")):
            return True
        expect(time.monotonic() < deadline, "%r is neither answered nor postponed" % (words,))
    return False


def check(admin, client, words, waits):
    """Runs a command during a pause: alone, in a transaction begun before it, and in one begun during it."""
    for before, during in (([], [words]), ([("MULTI",), words], [("EXEC",)]), ([], [("MULTI",), words, ("EXEC",)])):
        for step in before:
            client.ask(*step)
        admin.ask("CLIENT", "PAUSE", 1000000, "WRITE")
        waited = False
        for step in during:
            if is_postponed(admin, client, step):
                waited = True
                admin.ask("CLIENT", "UNPAUSE")
            reply = client.read()
        admin.ask("CLIENT", "UNPAUSE")
        expect(waited == waits, "%r %s" % (before + during, "waited" if waited else "did not wait"))
        expect(waits or reply in (7, [7]), "%r returned %r" % (words, reply))


def check_server(server):
    admin, client = client_of(server), client_of(server)
    admin.ask("FUNCTION", "LOAD", LIBRARY)
    reader, writer = (admin.ask("SCRIPT", "LOAD", text) for text in (READER, "#!lua\nreturn 7"))
    for name, what in (("EVAL", READER), ("EVAL", READER + " -- not in the cache"), ("EVALSHA", reader), ("EVAL_RO", "return 7"),
                       ("EVALSHA_RO", reader), ("FCALL", "reader"), ("FCALL", "READER"), ("FCALL_RO", "reader")):
        check(admin, client, (name, what, 0), waits=False)
    for name, what in (("EVAL", "return 7"), ("EVAL", "#!lua flags=allow-oom\nreturn 7"), ("EVAL", "#!lua flags=x\nreturn 7"),
                       ("EVALSHA", writer), ("EVALSHA", "0" * 40), ("EVALSHA", "0"), ("FCALL", "writer"), ("FCALL", "absent")):
        check(admin, client, (name, what, 0), waits=True)
    for command in ("'set', 'k', 1", "'publish', 'channel', 1"):
        reply = client.ask("EVAL", "#!lua flags=no-writes\nreturn redis.call(%s)" % command, 0)
        expect(isinstance(reply, Failure), "a no-writes script called " + command)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", required=True, type=need_redis)
    options = parser.parse_args()
    with stopped_at_end(RedisProcess(program=options.redis)) as redis:
        check_server(redis)
    with stopped_at_end(ServerProcess(options.server, "--threads", "2")) as server:
        check_server(server)


if __name__ == "__main__":
    main()
