#!/usr/bin/python3
"""Compares the string commands that Redis 8 added. Random commands must get the same replies and leave the same data.

    newer_strings.py --server build/dev/bin/blitzdb-server --redis build/redis-8.8/bin/redis-server [--seed N]
"""

import argparse
import re
import sys
import tempfile
from itertools import zip_longest

sys.dont_write_bytecode = True
from command_stream import Generator  # noqa: E402
from redis_process import need_redis  # noqa: E402
from side_by_side import Run, start_servers  # noqa: E402
from wire import expect  # noqa: E402

# A word in angle brackets is replaced by one of its choices.
CHOICES = {
    "command": "set <key> <value> <comparison> <expiry> <get>|set <key> <value> <get> <expiry> <comparison> <comparison>"
    "|set <key> <value> <expiry>|set <key> <value> <expiry> <bad>|delex <key> <comparison>|delex <key> <bad>|digest <key>"
    "|msetex <pairs> <presence> <expiry>|msetex <pairs> <expiry> <presence> <bad>|pexpiretime <key>|get <key>"
    "|rpush <key> x|bitop <operator> <key> <keys>|bitop <operator> <key> <keys>",
    "key": "a|b|c|d",
    "keys": "<key>|<key> <key>|<key> <key> <keys>",
    "value": "v|v|V|17|Zz~0123|" + "long" * 70,
    "digest": "f7042be43fb80714|F7042BE43FB80714|0000000000000000|zzzzzzzzzzzzzzzz",  # the first is that of v
    "comparison": "ifeq <value>|IFNE <value>|ifdeq <digest>|ifdne <digest>",
    "get": "|get",
    "presence": "||nx|xx",
    "expiry": "||keepttl|exat 4000000000|pxat 4000000000123|ex 0|px x",
    "bad": "|ifeq|ifdeq 12|ifdne 12|nx ifeq v|what v|persist|ex",
    "pairs": "1 <key> <value>|2 <key> <value> <key> <value>|2 <key> <value> <key> <value>|<count> a v",
    "count": "0|-1|x|9|2147483648",
    "operator": "and|or|xor|not|diff|DIFF1|andor|one|none",
}


class NewerGenerator(Generator):
    def expand(self, text):
        return re.sub(r"<(\w+)>", lambda word: self.expand(self.pick(CHOICES[word[1]].split("|"))), text)

    def next(self):
        command = self.expand("<command>").encode().split()
        return [[b"multi"], command, [b"exec"]] if self.chance(10) else [command]


def check_times(connection):
    """Checks the results that depend on the clock, which cannot be compared with Redis."""
    for command in ("set t v ifne w", "msetex 1 t v"):
        connection.ask(*command.split(), "ex", "9000")
        expect(8000 < int(connection.ask("ttl", "t")[1:]) <= 9000, command + " with a time to live")
        connection.ask(*command.split(), "pxat", "1")
        expect(connection.ask("exists", "t") == b":0\r\n", command + " with a time that is past")


def compare(run):
    listeners = run.open_session()
    for listener in listeners:
        listener.ask("hello", "3")
        listener.ask("config", "set", "notify-keyspace-events", "KA")
        listener.exchange(b"psubscribe *\r\nping\r\n", 1)
    run.sessions = [listeners]
    run.commands(6000)
    run.batch(listeners, [[b"ping"]])
    for ours, theirs in zip_longest(*(sorted(each.pushes) for each in listeners)):  # MSETEX has another order
        expect(ours == theirs, "the event %r, not %r" % (ours, theirs))
    run.contents()
    check_times(listeners[0])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", required=True, type=need_redis)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as directory:
        servers = start_servers(options, directory)
        try:
            compare(Run(*servers, NewerGenerator(options.seed)))
        finally:
            ended_well = [server.stop() for server in servers]
    return int(not all(ended_well))


if __name__ == "__main__":
    sys.exit(main())
