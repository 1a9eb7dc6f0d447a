#!/usr/bin/python3
"""JSON documents survive restarts, failovers, Raft snapshots, rollbacks and slot migrations, and can be evicted.

    json_documents.py --server build/dev/bin/blitzdb-server [--scripts 0] [CASE ...]
"""

import argparse
import concurrent.futures
import json
import sys

sys.dont_write_bytecode = True
from group_process import Group, ask_all, until  # noqa: E402
from point_in_time import listing, single, undo  # noqa: E402
from sharding import ALL, Load, meet, move, same  # noqa: E402
from wire import Failure, expect  # noqa: E402

ELECTION_MS = 1000


class Document:
    """A document of many pieces in a server, and its model."""

    def __init__(self, count=1000):
        self.model = {"count": 0, "text": "x" * 20000, "items": [{"id": id, "name": "item " * 20} for id in range(count)]}

    def store(self, server):
        """A new Raft group refuses documents until its leader has heard from every member."""
        until(lambda: server.ask("JSON.SET", "doc", "$", json.dumps(self.model)) == b"OK", "the document is stored")

    def edit(self, step):
        """Changes the model, and returns the command that does the same."""
        items, index = self.model["items"], step * 37 % len(self.model["items"])
        if step % 5 == 0:
            self.model["count"] += step
            return "JSON.NUMINCRBY", "doc", "$.count", step
        if step % 5 == 1:
            self.model["text"] += str(step)
            return "JSON.STRAPPEND", "doc", "$.text", '"%d"' % step
        if step % 5 == 2:
            items.insert(index, {"id": -step})
            return "JSON.ARRINSERT", "doc", "$.items", index, json.dumps(items[index])
        if step % 5 == 3:
            del items[index]
            return "JSON.DEL", "doc", "$.items[%d]" % index
        items[index]["name"] = ["long name" * 500] * (step % 3)
        return "JSON.SET", "doc", "$.items[%d].name" % index, json.dumps(items[index]["name"])

    def edit_some(self, server):
        ask_all(server.client(), [self.edit(step) for step in range(30)])

    def check(self, server, key="doc"):
        expect(server.ask("JSON.GET", key) == json.dumps(self.model, separators=",:").encode(), "the document differs")


def restarts(options):
    document = Document()
    with single(options.server, "--appendfsync", "always") as server:
        document.store(server)
        for saves in (False, True):
            if saves:
                same(server.ask("SAVE"), b"OK")
            document.edit_some(server)
            same(server.ask("COPY", "doc", "copy", "REPLACE"), 1)
            server.kill()
            server.start()
            document.check(server)
            document.check(server, "copy")


def point_in_time(options):
    document = Document()
    with single(options.server, "--history-seconds", 3600) as server:
        document.store(server)
        document.edit_some(server)
        same(server.ask("SAVE"), b"OK")
        document.edit_some(server)
        ask_all(server.client(), [("FLUSHALL",), ("SAVE",)])
        with single(options.server, data=undo(server, listing(server, "FLUSHALL"))) as recovered:
            document.check(recovered)


def eviction(options):
    text = json.dumps(Document(300).model)
    with single(options.server, "--maxmemory", "8mb", "--maxmemory-policy", "allkeys-lru") as server:
        ask_all(server.client(), [("JSON.SET", number, "$", text) for number in range(300)])
        keys = server.ask("KEYS", "*")
        expect(0 < len(keys) < 300, "some documents were evicted")
        same(json.loads(server.ask("JSON.GET", 299)), json.loads(text))
        server.restart()
        expect(set(server.ask("KEYS", "*")) <= set(keys), "evicted documents stay away")
        ask_all(server.client(), [("CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", 1)])
        expect(server.ask("JSON.SET", 299, "$.text", '"y"').startswith("OOM"), "a write needs memory")
        same(server.ask("JSON.DEL", 299), 1)


def scripts(options):
    edits = """redis.call('JSON.ARRPOP', 'doc', '$.items', 0) redis.call('JSON.NUMINCRBY', 'doc', '$.count', 1)
               redis.call('JSON.SET', 'new', '$', '[1]')"""
    document = Document()
    with single(options.server, "--script-memory-limit", "4mb") as server:
        document.store(server)
        reply = server.ask("EVAL", edits + """ local text = '"' .. string.rep('y', 100000) .. '"'
            for i = 1, 1000 do redis.call('JSON.SET', 'doc', '$.text', text) end""", 0)
        expect(isinstance(reply, Failure) and reply.startswith("OOM"), "the script exceeds its limit: %r" % reply)
        document.check(server)
        same(server.ask("EXISTS", "new"), 0)
        same(server.ask("EVAL", edits + " return cjson.decode(redis.call('JSON.GET', 'doc')).items[1].id", 0), 1)
        del document.model["items"][0]
        document.model["count"] += 1
        server.restart()
        document.check(server)


def failover_and_snapshot(options):
    document = Document()
    with Group(options.server, election_ms=ELECTION_MS) as group:
        first = group.settle()
        document.store(first)
        document.edit_some(first)
        group.digest()
        for member in group.members:
            same(member.ask("SAVE"), b"OK")
        first.wipe()
        leader = group.settle()
        document.edit_some(leader)  # A raised group accepts documents while a member is down.
        first.start()
        group.settle()
        group.digest()
        until(lambda: group.settle().ask("CLUSTER", "HANDOVER", first.address) == b"OK", "the new member leads")
        document.check(group.settle())


def migration(options):
    document = Document(8000)
    with Group(options.server, size=1) as first, Group(options.server, size=1) as second:
        one, two = first.leader(), second.leader()
        same(meet(one, two), b"OK")
        document.store(one)
        same(one.ask("JSON.SET", "small", "$", "[1]"), b"OK")
        clients = [one.client(), two.client()]

        def write(step):
            command = document.edit(step)
            while isinstance(reply := clients[0].ask(*command), Failure):
                expect(reply.startswith("MOVED"), reply)
                clients.reverse()

        with Load(write) as load:
            for source, target in [(one, two), (two, one), (one, two)]:
                load.go_on()
                same(move(source, ALL, target), "")
        document.check(two)
        same(two.ask("JSON.GET", "small"), b"[1]")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    cases = [restarts, point_in_time, eviction, *[scripts] * options.scripts, failover_and_snapshot, migration]
    chosen = [case for case in cases if not options.cases or case.__name__ in options.cases]
    with concurrent.futures.ThreadPoolExecutor(2) as pool:  # the groups mostly wait for timers
        for case, outcome in [(case, pool.submit(case, options)) for case in chosen]:
            outcome.result()
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
