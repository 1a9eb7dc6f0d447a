#!/usr/bin/python3
"""Compares the JSON commands with those of Kvrocks, on random documents, paths and commands.

    json_kvrocks.py --server PROGRAM --kvrocks PROGRAM [--seed N] [--count N]

Both the reply and the document after the command must agree. Kvrocks is an independent implementation, and it is not
Redis. In the following places it differs from Redis, so the test avoids them or converts the reply, and
commands/json_commands.py checks the behavior of Redis.

- Kvrocks sorts the members of objects, and formats numbers differently. Documents are compared as values.
- Its legacy paths, error texts and RESP3 replies are its own, and it has no NUMPOWBY.
- A change goes through its matches in another order, and drops the repeats that two `..` produce.
- A filter matches nothing in a scalar. Redis tests the scalar itself.
- SET, MSET and MERGE create missing parents, and reply OK although they have no place for the value.
- MERGE with the patch null removes an element of an array, or the key. RFC 7396 makes the value null.
- DEL also counts the values inside other deleted values.
- ARRINSERT skips an array that is too short. Redis returns an error.
- ARRINDEX closes the connection if a match is an empty array. Redis returns -1.
"""

import argparse
import contextlib
import json
import random
import re
import subprocess
import tempfile
import types

from group_process import until
from redis_process import need_redis
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end
from wire import Client, Failure, expect

NAMES = ["a", "b", "c", "d"]
CHANGES = "SET MSET MERGE DEL CLEAR TOGGLE NUMINCRBY NUMMULTBY STRAPPEND ARRAPPEND ARRINSERT ARRPOP ARRTRIM".split()


@contextlib.contextmanager
def kvrocks_client(program):
    address = types.SimpleNamespace(port=free_port())

    def connected():
        expect(process.poll() is None, "Kvrocks has ended")
        with contextlib.suppress(ConnectionError):
            return Client(address)

    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
        command = [program, "--bind", "127.0.0.1", "--port", str(address.port), "--dir", folder, "--workers", "1"]
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, cwd=folder)
        try:
            yield until(connected, "Kvrocks accepts a connection")
        finally:
            process.kill()
            process.wait(TIMEOUT_S)


class Generator(random.Random):
    def scalar(self):
        return self.choice([None, True, False, 0, 1, 2, -3, 2**40, 0.5, -1.25, "", "a", "ab", "é\n\"", "ba"])

    def value(self, depth):
        kind = self.randrange(5) if depth > 0 else 0
        if kind == 0:
            return self.scalar() if self.randrange(60) else "long " * self.choice([300, 2000])
        if kind <= 2:
            return [self.value(depth - 1) for _ in range(self.randrange(5))]
        return {name: self.value(depth - 1) for name in NAMES if self.randrange(4)}

    def document(self):
        """Some documents are large enough to be stored in pieces."""
        if self.randrange(10) == 0:
            return {"a": [self.value(2) for _ in range(150)], "b": self.value(3)}
        return {name: self.value(self.randint(1, 3)) for name in NAMES}

    def condition(self, depth):
        if depth > 0 and self.randrange(3) == 0:
            return "(%s %s %s)" % (self.condition(depth - 1), self.choice(["&&", "||"]), self.condition(depth - 1))
        operand = self.choice(["@", "@.a", "@.b", "@[0]", "@.c.a"])
        if self.randrange(2):
            return "%s %s %s" % (operand, self.choice(["<", "<=", ">", ">="]), self.choice(["1", "0.5", "-1", '"ab"']))
        return "%s %s %s" % (operand, self.choice(["==", "!="]), self.choice(["1", "2.0", "true", '"a"', '""']))

    def step(self):
        def bound():
            return self.choice(["", "", "0", "1", "2", "-1", "-2", "9"])

        first, second = self.sample(NAMES, 2)
        return self.choice([
            "." + first, "." + first, "." + first, '["%s"]' % first, "['%s','%s']" % (first, second), ".*", "[*]", ".*",
            "[%d]" % self.randint(-3, 3), "[%d,%d]" % tuple(self.sample(range(4), 2)), "[%s:%s]" % (bound(), bound()),
            "[%s:%s:%d]" % (bound(), bound(), self.randint(1, 3)), ".." + first, "..*", "..[0]", "[?(%s)]" % self.condition(2),
        ])

    def steps(self):
        return ["$"] + [self.step() for _ in range(self.choice([0, 1, 1, 2, 2, 2, 3]))]

    def command(self):
        def text():
            return json.dumps(self.value(self.randrange(3)))

        def index():
            return self.randint(-4, 4)

        return self.choice([
            ["GET"], ["GET"], ["GET"], ["TYPE"], ["STRLEN"], ["ARRLEN"], ["OBJLEN"], ["OBJKEYS"], ["RESP"], ["MGET"],
            ["ARRINDEX", json.dumps(self.scalar())], ["SET", text()], ["MSET", text()], ["MERGE", text()], ["DEL"],
            ["CLEAR"], ["TOGGLE"], ["NUMINCRBY", self.choice([1, -7, 0.25])], ["NUMMULTBY", self.choice([2, -1, 0.5])],
            ["STRAPPEND", '"é"'], ["ARRAPPEND", text(), text()], ["ARRINSERT", self.choice([0, 0, -1, 1]), text()],
            ["ARRPOP", index()], ["ARRTRIM", index(), index()],
        ])


def kinds(kvrocks, path):
    return set(kvrocks.ask("JSON.TYPE", "k", path))


def is_comparable(kvrocks, name, steps, arguments):
    """Returns false where Kvrocks is known to differ from Redis for the document that it holds."""
    path = "".join(steps)
    for count, step in enumerate(steps):
        if step.startswith("[?") and not kinds(kvrocks, "".join(steps[:count])) <= {b"array", b"object"}:
            return False
    if name in CHANGES and path.count("..") > 1:
        return False
    if name == "MERGE" and arguments == ["null"] and steps[-1].lstrip(".") not in NAMES:
        return False
    if name in ("SET", "MSET", "MERGE") and not kinds(kvrocks, path):
        return re.fullmatch(r"\$(\.\w)+", path) and kinds(kvrocks, "".join(steps[:-1])) == {b"object"}
    if name == "ARRINDEX" or (name == "ARRINSERT" and arguments[0] != 0):
        return 0 not in kvrocks.ask("JSON.ARRLEN", "k", path)
    return True


def outcome(client, name, path, arguments):
    """Returns the reply of a command and the document after it, without what depends on formatting."""
    reply = client.ask("JSON." + name, "k", path, *arguments)
    if isinstance(reply, Failure):
        reply = "error"
    elif name == "DEL" and ".." in path:
        reply = reply > 0
    elif name in ("GET", "NUMINCRBY", "NUMMULTBY"):
        reply = json.loads(reply)
    elif name in ("ARRPOP", "MGET"):
        reply = [text and json.loads(text) for text in reply]
    if name in CHANGES and isinstance(reply, list):
        reply.sort(key=lambda result: (0, result) if isinstance(result, (int, float)) else (1, repr(result)))
    return reply, json.loads(client.ask("JSON.GET", "k", "$") or "null")


def compare(client, kvrocks, generator):
    """Runs one command on both servers, if it can be compared. Returns true if its path had a match."""
    document, (name, *arguments), steps = json.dumps(generator.document()), generator.command(), generator.steps()
    for each in (client, kvrocks):
        expect(each.ask("JSON.SET", "k", "$", document) == b"OK", "the document is stored")
    if not is_comparable(kvrocks, name, steps, arguments):
        return False
    command = (name, "".join(steps), arguments)
    has_match = bool(kinds(kvrocks, command[1]))
    ours, theirs = outcome(client, *command), outcome(kvrocks, *command)
    expect(ours == theirs, "%r\non %s\nBlitzDB: %r\nKvrocks: %r" % (command, document, ours, theirs))
    return has_match


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--kvrocks", required=True)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=1500)
    options = parser.parse_args()
    program, generator = need_redis(options.kvrocks), Generator(options.seed)
    with stopped_at_end(ServerProcess(options.server)) as server, kvrocks_client(program) as kvrocks:
        client = Client(server)
        matched = sum(compare(client, kvrocks, generator) for _ in range(options.count))
    print("%d commands agreed on paths with matches" % matched)
    expect(matched > options.count // 4, "most commands were not compared")


if __name__ == "__main__":
    main()
