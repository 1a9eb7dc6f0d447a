"""Cases of transfer.py about streams. They hold with any peer from Redis 6.2 on."""

import json
import os

from transfer_data import Pipeline, same
from transfer_rdb import LATER, NUMBERS, commands_of, payload_of
from wire import client_of, expect

KEYS = ("plain", "long", "empty", "emptied", "queue")
HISTORY = """XADD plain 1-5 a b|XADD plain 18446744073709551615-2 a c a d|XGROUP CREATE empty g $ MKSTREAM
    XADD emptied MAXLEN 0 7-7 a b|XGROUP CREATE long g 0|XREADGROUP GROUP g c COUNT 120 STREAMS long >|XDEL long 150-0
    XADD queue 1 a 1|XADD queue 2 a 2|XADD queue 3 b 3|XADD queue 4 a 4|XGROUP CREATE queue g 0|XGROUP CREATE queue 5 $
    XREADGROUP GROUP g one COUNT 3 STREAMS queue >|XCLAIM queue g 2 0 2 TIME 1234567 RETRYCOUNT 9
    XGROUP CREATECONSUMER queue g idle|XDEL queue 1"""
# XINFO fields that describe the layout instead of the data, and fields that the log of Redis does not keep.
LAYOUT = ("radix-", "idmp-", "pids-", "iids-", "nacked-", "lag", "recorded-")
NOT_LOGGED = ("seen-time", "active-time", "entries-read")


def write_streams(server):
    """Writes items of each size at which a listpack changes its encoding, and an entry with many fields."""
    pipeline = Pipeline(server)
    items = NUMBERS + ["x" * size for size in (63, 64, 125, 126, 4095, 4096, 16377, 16378, 16379)]
    for number, item in enumerate(items + list(range(200))):
        pipeline.send("XADD", "long", number + 1, "f", item, items[number // 20], b"\xff")
    pipeline.send("XADD", "long", "*", *range(600))
    for words in commands_of(HISTORY):
        pipeline.send(*words)
    pipeline.send("PEXPIREAT", "queue", LATER)
    pipeline.flush()


def facts(reply, path):
    for name, value in zip(map(bytes.decode, reply[::2]), reply[1::2]):
        if name in ("groups", "consumers"):
            yield (*path, name), len(value)
            for number, part in enumerate(value):
                yield from facts(part, (*path, number))
        else:
            yield (*path, name), value


def same_streams(what, server, source, ignored=()):
    """Compares the streams in all fields that both servers report."""
    clients = client_of(server), client_of(source)
    for key in KEYS:
        found, wanted = (dict(facts(client.ask("XINFO", "STREAM", key, "FULL", "COUNT", 0), [key])) for client in clients)
        for path in found.keys() & wanted.keys():
            if not path[-1].startswith(LAYOUT + ignored):
                same((what, path), found[path], wanted[path])
        same(what, *(client.ask("XREVRANGE", key, "+", "-") for client in clients))
    expect(clients[0].ask("TTL", "queue") > 0, "the expiry is kept")


def stream_payloads(place):
    """RESTORE on each server accepts the output of DUMP on the other, with deep validation."""
    peer = place.redis("--sanitize-dump-payload", "yes")
    write_streams(peer)
    client_of(peer).ask(*"XNACK queue g FAIL IDS 1 3-0".split())  # if the peer has this command
    ours = place.blitzdb("--dump-stream-version", str(min(14, client_of(peer).ask("DUMP", "plain")[-10])))
    for source, target in ((peer, ours), (ours, peer)):
        giver, taker = client_of(source), client_of(target)
        for key in KEYS:
            same(key, taker.ask("RESTORE", key, LATER, giver.ask("DUMP", key), "ABSTTL", "REPLACE"), b"OK")
        same_streams("RESTORE", target, source)
    for client in giver, taker:
        client.ask("XACK", "queue", "g", "1-0", "2-0")
    same("only an entry without an owner is pending", *(client.ask("XPENDING", "queue", "g") for client in (giver, taker)))


def streams_along_every_way(place):
    peer, ours = place.redis("--appendonly", "yes", "--appendfsync", "always"), place.blitzdb()
    write_streams(peer)
    client_of(peer).ask("SAVE")
    place.run(0, "dump", "-s", peer.socket, "-o", "all.dump")
    place.run(0, "restore", "all.dump", "--dir", "copy")
    place.run(0, "export", "--dir", "copy", "-o", "all.jsonl")
    place.run(0, "export", "--dump", "all.dump", "--format", "resp", "-o", "all.resp")
    (log,) = (os.path.join(peer.folder, name) for name in os.listdir(peer.folder) if name.startswith("appendonly"))
    for option, path in (("--aof", log), ("--aof", "all.resp"), ("--jsonl", "all.jsonl"), ("--rdb", peer.folder + "/dump.rdb")):
        client_of(ours).ask("FLUSHALL")
        place.run(0, "import", option, path, "-s", ours.socket)
        same_streams(path, ours, peer, NOT_LOGGED if path == log else ())
        expect(client_of(ours).ask("XINFO", "CONSUMERS", "queue", "g")[0][5] < 10**11, "a consumer was seen in our time")
    client_of(peer).ask("FLUSHALL")
    place.run(0, "import", "--from", "unix://" + ours.socket, "-s", peer.socket)
    same_streams("back in the peer", peer, ours)
    expect(b'largest 225: "long"' in place.run(0, "-s", ours.socket, "--bigkeys"), "--bigkeys counts entries")


def streams_as_text(place):
    """Checks the text line shown in the manual. A pending entry without a consumer gets one where that is required."""
    entry, ids, group, consumer, pending = parts = [
        {"id": "5-0", "fields": [{"field": "f", "value": "v"}]},
        {"last_id": "5-0", "max_removed_id": "0-0", "added": 1},
        {"group": "g", "last_id": "5-0", "entries_read": 1},
        {"consumer": "c", "seen_ms": 1700000000000, "active_ms": 1700000000000},
        {"id": "5-0", "consumer": "c", "delivered_ms": 1700000000000, "deliveries": 1},
    ]

    def put(status, stream, *target):
        line = json.dumps({"key": "x", "stream": stream}).encode()
        place.run(status, "import", "--jsonl", "-", "--no-state", "--replace", *target, stdin=None, input=line)

    put(0, parts, "--dir", "data")
    same("JSON lines", json.loads(place.run(0, "export", "--dir", "data"))["stream"], parts)
    expect(place.run(0, "export", "--dir", "data", "--format", "csv").endswith(b':1}]",stream,\n'), "CSV")
    for stream in ([], [entry, entry], [consumer], [group, pending], [entry, ids | {"added": 0}], [entry | {"id": "x"}], [entry | ids]):
        put(4, stream, "--dir", "data")
    peer = place.redis()
    for consumers in ([], [consumer]):
        put(0, [entry, group, *consumers, pending | {"consumer": None}], "-s", peer.socket)
        same("it can be claimed", client_of(peer).ask("XCLAIM", "x", "g", "d", 0, "5-0", "JUSTID"), [b"5-0"])


def odd_streams(place):
    """Streams with inconsistent parts are refused, and reach no server."""
    def counted(*parts):
        return bytes([len(parts)]) + b"".join(parts)

    def node(items=(1, 0, 1, 7, 0, 2, 0, 0, 8, 4)):
        pack = bytes([7 + 2 * len(items), 0, 0, 0, len(items), 0, *(byte for item in items for byte in (item, 1)), 255])
        return b"\x10" + first + bytes([len(pack)]) + pack

    def group(pending, *owned):
        consumers = (b"\1%d" % number + bytes(8) + counted(*ids) for number, ids in enumerate(owned))
        return b"\1g\0\1" + counted(*(one + bytes(9) for one in pending)) + counted(*consumers)

    def stream(nodes, *groups, last=1):
        return counted(*nodes) + bytes([len(nodes), 0, last]) + counted(*groups)

    first, second, server = bytes(15) + b"\1", bytes(15) + b"\2", place.blitzdb()
    client = client_of(server)
    same("a good one", client.ask("RESTORE", "k", 0, payload_of(b"\x0f" + stream([node()], group([first], [first])))), b"OK")
    unsorted = payload_of(b"\x0f" + stream([], group([second, first], [second], [first])))
    same("pending ids out of order", client.ask("RESTORE", "u", 0, unsorted), b"OK")
    same("their owners", [row[:2] for row in client.ask("XPENDING", "u", "g", "-", "+", 9)], [[b"0-1", b"1"], [b"0-2", b"0"]])
    for body in (
        stream([], group([], [first])), stream([], group([first, first], [first], [first])),
        stream([node(), node()]), stream([node()], last=0), stream([]) + b"\0", stream([], group([]), group([])),
        stream([node((1, 0, 1, 7, 0, 2, 0, 0, 8, 5))]), stream([node((1, 1, 1, 7, 0, 2, 0, 0, 8, 4))]),
        stream([node((1, 0, 0, 0, 2, 0, 0, 3))]), stream([], group([first])), stream([], group([first], [second])),
        stream([], group([first, second], [first], [first])),
    ):
        same(body, client.ask("RESTORE", "k", 0, payload_of(b"\x0f" + body), "REPLACE"), "ERR Bad data format")
    for target in (("-s", server.socket), ("--dir", "target")):
        place.run(4, "import", "--rdb", "-", "--no-state", "--replace", *target, stdin=None, input=b"REDIS0004\x0f\1k" + body + b"\xff")
        expect("are inconsistent" in place.said, place.said)
    same("the key", client.ask("XRANGE", "k", "-", "+"), [[b"0-1", [b"7", b"8"]]])


CASES = [stream_payloads, streams_along_every_way, streams_as_text, odd_streams]
