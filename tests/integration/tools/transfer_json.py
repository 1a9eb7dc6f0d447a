#!/usr/bin/python3
"""Moves JSON documents between BlitzDB, files, and Redis with a stand-in for its JSON module (support/json_module.c).

    transfer_json.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli --builds build \\
        --module build/dev/lib/libjson_module.so [CASE...]
"""

import csv
import json
import sys

sys.dont_write_bytecode = True
from import_follow import Import, await_target, run  # noqa: E402
from import_sources import expect_said, start_redis  # noqa: E402
from rdb_out import loaded, main, passes_check  # noqa: E402
from transfer_data import same  # noqa: E402
from transfer_rdb import LATER, commands_of, payload_of  # noqa: E402
from transfer_whole import write_log  # noqa: E402
from wire import client_of, expect  # noqa: E402

RELEASE = "redis-8.8"
DOCUMENTS = {
    "mixed": r'{"z":[1,1.0,-9223372036854775808,18446744073709551615,true,null],"a":{"é\"":"x\n\u0000\\"},"e":{}}'.encode(),
    "null": b"null",
    "number": b"12",  # RDB stores this text as an integer.
    "empty": b"[]",
    "deep": b"[" * 128 + b"]" * 128,
    "large": json.dumps([{"id": number, "text": "word " * 20} for number in range(3000)], separators=",:").encode(),
}


def module(place):
    return "--loadmodule", place.options.module


def write_documents(server):
    client = client_of(server)
    for key, text in DOCUMENTS.items():
        same(key, client.ask("JSON.SET", key, "$", text), b"OK")
    client.ask("PEXPIREAT", "mixed", LATER)


def expect_documents(what, server):
    """Checks the documents, and then deletes them."""
    client = client_of(server)
    for key, text in DOCUMENTS.items():
        expect(client.ask("JSON.GET", key) == text, "%s: %s differs" % (what, key))
    same(what, (client.ask("PEXPIRETIME", "mixed"), client.ask("DBSIZE")), (LATER, len(DOCUMENTS)))
    client.ask("FLUSHALL")


def payloads(place):
    ours, peer = place.blitzdb(), start_redis(place, RELEASE, *module(place))
    for source, target in ((ours, peer), (peer, ours)):
        write_documents(source)
        giver, taker = client_of(source), client_of(target)
        for key in DOCUMENTS:
            same(key, taker.ask("RESTORE", key, LATER if key == "mixed" else 0, giver.ask("DUMP", key), "ABSTTL"), b"OK")
        expect_documents("RESTORE", target)
        giver.ask("FLUSHALL")
    payload = payload_of(b"\x07\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03\x05\x02[,\x00")
    same("invalid text", client_of(ours).ask("RESTORE", "k", 0, payload), "ERR Bad data format")


def from_redis(place):
    source, target = start_redis(place, RELEASE, *module(place), "--appendonly", "yes", "--appendfsync", "always"), place.blitzdb()
    write_documents(source)
    source.client.ask("SAVE")
    for way in (("--rdb", source.folder + "/dump.rdb"), ("--aof", source.folder + "/appendonlydir"),
                ("--from", source.url)):
        place.run(0, "import", *way, "-s", target.socket)
        expect("ReJSON" not in place.said, place.said)
        expect_documents(way, target)

    tool = Import(place, source.url, "-s", target.socket).hear("caught up")
    run(source, "JSON.SET counter $ [1]", "JSON.NUMINCRBY counter $[0] 2")
    await_target(source)
    tool.finish()
    client = client_of(target)
    same("the followed commands", (client.ask("JSON.GET", "counter"), client.ask("DEL", "counter")), (b"[3]", 1))
    expect_documents("--follow", target)


def verification(place):
    """The comparison ignores how a document is printed, but not what it holds."""
    source, target = start_redis(place, RELEASE, *module(place)), place.blitzdb()
    source.client.ask("JSON.SET", "k", "$", '{ "a": 1e2, "b": "\\u0041" }')
    for options in ((), ("--verify",)):
        place.run(0, "import", "--from", source.url, "-s", target.socket, *options)
    client_of(target).ask("JSON.SET", "k", "$.b", '"B"')
    said = place.run(5, "import", "--from", source.url, "--verify", "-s", target.socket).decode() + place.said
    expect("ReJSON-RL with other contents" in said, said)


def newer_encodings(place):
    """Version 4 holds CBOR. A value that cannot be converted is named, and the others arrive."""
    source, target = start_redis(place, RELEASE, *module(place), "4"), place.blitzdb()
    source.client.ask("JSON.SET", "known", "$", b"\xa1\x61a\x82\x01\xf9\x3e\x00")
    source.client.ask("JSON.SET", "unknown", "$", b"\xc1\x00")
    source.client.ask("SAVE")
    for way in (("--rdb", source.folder + "/dump.rdb"), ("--from", source.url)):
        place.run(3, "import", *way, "-s", target.socket, "--replace")
        expect_said(place, '"key":"unknown"', "imported 1 key")
        same(way, client_of(target).ask("JSON.GET", "known"), b'{"a":[1,1.5]}')


def to_redis(place):
    source, target, plain = place.blitzdb(), start_redis(place, RELEASE, *module(place)), start_redis(place, RELEASE)
    write_documents(source)
    place.run(0, "export", "-s", source.socket, "-o", "all.rdb")
    expect_said(place, "only with their JSON module, because it has 6 JSON documents")
    expect(passes_check(place, RELEASE, "all.rdb"), "redis-check-rdb accepts the file")
    with loaded(place, RELEASE, "all.rdb", *module(place)) as server:
        expect_documents("an RDB file", server)
    place.run(0, "import", "--from", "unix://" + source.socket, "-s", target.socket)
    expect_documents("a running server", target)
    place.run(3, "import", "--from", "unix://" + source.socket, "-s", plain.socket)
    expect_said(place, "6 x document that needs a JSON module")


def through_files(place):
    server = place.blitzdb()
    write_documents(server)
    expect(b'bytes    average' in place.run(0, "-s", server.socket, "--bigkeys"), "--bigkeys measures documents")
    place.run(0, "dump", "-s", server.socket, "-o", "first.dump")
    client_of(server).ask("FLUSHALL")
    place.run(0, "restore", "first.dump", "--dir", "data")
    place.run(0, "dump", "--dir", "data", "-o", "all.dump")
    for form in ("jsonl", "resp", "csv"):
        place.run(0, "export", "--dump", "all.dump", "--format", form, "-o", "all." + form)
    for way in (("restore", "all.dump"), ("import", "--jsonl", "all.jsonl"), ("import", "--aof", "all.resp")):
        place.run(0, *way, "-s", server.socket)
        expect_documents(way, server)
    csv.field_size_limit(1 << 20)
    with open(place.path("all.csv"), newline="", encoding="utf-8") as file:
        rows = {row["key"]: (row["value"].encode(), row["value_encoding"]) for row in csv.DictReader(file)}
    expect(rows == {key: (text, "json") for key, text in DOCUMENTS.items()}, "CSV holds the texts")


def odd_lines(place):
    def put(status, line):
        place.run(status, "import", "--jsonl", "-", "--no-state", "--replace", "--dir", "data", stdin=None, input=line)

    put(0, b'{"json": { "a" : [ 1e2, "\\u0041:" , {} ] }, "key": "k"}\n{"key":"s","value":"v","json":null}')
    same("the lines", sorted(place.run(0, "export", "--dir", "data").splitlines()),
         [b'{"keyspace":0,"key":"k","json":{"a":[100.0,"A:",{}]}}', b'{"keyspace":0,"key":"s","value":"v"}'])
    for value, reason in ((b"[1,]", "at column 22"), (b"[01]", 'repeated "json"'), (b'1,"value":""', 'repeated "value"'),
                          (b"[" * 129 + b"]" * 129, "at column 147")):
        put(4, b'{"key":"k","json":%s}' % value)
        expect_said(place, "line 1", reason)


def commands_in_a_log(place):
    target = place.blitzdb()
    write_log(place, commands_of('JSON.MSET a $ {"n":1,"l":[]} b $ true|JSON.NUMINCRBY a .n 2|JSON.ARRAPPEND a $.l 1 2 3|'
                                 'JSON.ARRPOP a $.l|JSON.MERGE a $ {"m":0}|JSON.TOGGLE b $|'
                                 'JSON.SET c $ [0.5] FPHA FP16 NX|JSON.DEL c'))
    place.run(0, "import", "--aof", "log.aof", "-s", target.socket)
    same("the outcome", client_of(target).ask("JSON.MGET", "a", "b", "c", "."), [b'{"n":3,"l":[1,2],"m":0}', b"false", None])


if __name__ == "__main__":
    main([payloads, from_redis, verification, newer_encodings, to_redis, through_files, odd_lines, commands_in_a_log],
         "--module")
