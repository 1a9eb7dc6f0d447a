#!/usr/bin/python3
"""Cases of transfer.py about collections and RDB: payloads, the files of real servers, large values.

Run by itself, it lets each of these servers write its sample, which is also an input of fuzz/rdb_file:

    transfer_rdb.py PATH/redis-server PATH/valkey-server ...
"""

import csv
import json
import os
import random
import shutil
import sys
from pathlib import Path

sys.dont_write_bytecode = True  # nothing of a run stays in the source tree
from redis_process import RedisProcess, redis_version  # noqa: E402
from transfer_data import Pipeline, contents, digest, has_field_expiry, same  # noqa: E402
from wire import client_of, encode, expect  # noqa: E402

SAMPLES = Path(__file__).resolve().parents[2] / "fuzz/corpus/rdb_file"
LATER = 4000000000000
NUMBERS = [0, 12, 13, 127, 128, -1, -4096, 4096, -32769, 1 << 23, -(1 << 31), 1 << 31, -(1 << 63), "007", "-0", ""]
LONG = "long" * 20  # too long for the packed encodings
FOREIGN = """XADD stream 1-1 a b|XADD stream 2-1 a c|XGROUP CREATE stream g 0|XREADGROUP GROUP g c STREAMS stream >
    XNACK stream g FAIL IDS 1 1-1|XADD stream IDMP p i * a d|EXPIREAT stream 4000000000|VADD vectors VALUES 2 1 2 e
    ARSET array 5 short 12 1.5 some-longer-text|ARINSERT array x"""


def commands_of(text):
    return [line.split() for line in text.replace("\n", "|").split("|")]


def write_sample(server, with_field_expiry):
    """Writes a value in each encoding, with each kind of item in the packed encodings."""
    scores = ["-inf", "a", "inf", "b", 0.1, "c", -3, "d", 1e300, 5, 1.25e-300, b"\xff"]
    commands = [("SET", "string", LONG, "PXAT", LATER), ("SET", 70000, -5), ("SADD", "int16", 1, -2),
                ("SADD", "int32", 1, -70000), ("SADD", "int64", -1, 1 << 40)]
    for name, more in (("small", "x"), ("large", LONG)):
        commands += [("SADD", name + " set", more, *NUMBERS), ("ZADD", name + " zset", 2, more, *scores),
                     ("HSET", name + " hash", "f", more, *NUMBERS), ("PEXPIREAT", name + " hash", LATER + 1)]
        if with_field_expiry:
            commands += [("HSET", name + " expiring", "a", more, "b", 2, "c", 3),
                         ("HPEXPIREAT", name + " expiring", LATER, "FIELDS", 1, "b"),
                         ("HPEXPIREAT", name + " expiring", 2 * LATER, "FIELDS", 1, "c")]
    commands += [("SELECT", 3), ("RPUSH", "list", *NUMBERS, LONG, "y" * 300, 1, "z" * 5000, "w" * 16378, 1)]
    pipeline = Pipeline(server)
    for words in commands:
        pipeline.send(*words)
    pipeline.flush()


def save_sample(program):
    """Saves a sample that includes as many of the things that an import skips as this server supports."""
    name = "%s-%s.rdb" % (os.path.basename(program).split("-")[0], redis_version(program))
    server = RedisProcess("--maxmemory-policy", "allkeys-lfu" if "-7" in name else "allkeys-lru", program=program)
    write_sample(server, has_field_expiry(server))
    client = client_of(server)
    for words in commands_of(FOREIGN):
        client.ask(*words)
    client.ask("FUNCTION", "LOAD", "#!lua name=sample\nredis.register_function('one', function() return 1 end)")
    client.ask("SAVE")
    shutil.copy(os.path.join(server.folder, "dump.rdb"), SAMPLES / name)
    server.stop()


def samples_of_servers(place):
    """Importing the dump.rdb of each server gives the same data as running its commands, and skipped items are
    reported.
    """
    server = place.blitzdb()
    write_sample(server, False)
    plain = contents(server)
    client_of(server).ask("FLUSHALL")
    write_sample(server, True)
    expiring = contents(server)
    module = "key of a module"
    for name, wanted, foreign in (
        ("redis-6.2", plain, []),
        ("redis-7.0", plain, []),
        ("redis-7.2", plain, []),
        ("redis-7.4", expiring, []),
        ("redis-8.6", expiring, [module]),
        ("redis-8.8", expiring, [module, "key of type array"]),
        ("valkey-9.1", expiring, []),
    ):
        (path,) = SAMPLES.glob(name + "*")
        for option in ("--rdb", "--aof"):
            client_of(server).ask("FLUSHALL")
            place.run(3 if foreign else 0, "import", option, path, "-s", server.socket)
            same(name, client_of(server).ask("XPENDING", "stream", "g")[:3], [2, b"1-1", b"2-1"])
            client_of(server).ask("DEL", "stream")
            same(name, contents(server), wanted)
            same(name, sorted(place.said.split("left out: 1 x ")[1:]), sorted(what + "\n" for what in foreign))


def odd_rdb_files(place):
    """A damaged file changes nothing. A pipe can be read, and data that were not selected are not reported as missing."""
    whole = next(SAMPLES.glob("redis-6.2*")).read_bytes()
    for status, data, reason in (
        (4, whole[:-1], "cut off"),
        (4, whole.replace(b"int16", b"int17"), "checksum"),
        (4, b"REDIS0015" + whole[9:], "unknown version"),
        (4, b"REDIS0009\x63", "unknown version or record"),
        (4, b"", "not an RDB file"),
        (1, whole + encode("DEL", "list"), "use import --aof"),
    ):
        Path(place.path("bad.rdb")).write_bytes(data)
        place.run(status, "import", "--rdb", "bad.rdb", "--dir", "target")
        expect(reason in place.said and not os.path.exists(place.path("target")), place.said)
    place.run(0, "import", "--rdb", "-", "--dir", "target", "-n", 3, stdin=None, input=whole[:-8] + bytes(8))
    expect("imported 1 key," in place.said, place.said)
    old = b"REDIS0004\xfd\1\0\0\0\0\4past\0" b"\2\5empty\0" b"\xf4\1\1\0" b"\xf7\1\2\2\3abcd\0" b"\0\1k\1v\xff"
    place.run(3, "import", "--rdb", "-", "--dir", "old", stdin=None, input=old)
    expect(all(part in place.said for part in ("imported 1 key,", "1 expired", "1 x state of a module")), place.said)


def log_with_collections(place):
    """The commands after the preamble are applied, including those whose target is also a source, and those on expired
    fields.
    """
    server, target = place.blitzdb(), place.blitzdb()
    write_sample(server, True)
    log = commands_of("SELECT 0|DEL stream|SUNIONSTORE int16 int16 int32|PFADD counter a b|PFCOUNT counter|SELECT 3|LPOP list|HSET h f 1")
    client = client_of(server)
    for words in log:
        client.ask(*words)
    log += commands_of("HSET h g 1|HPEXPIREAT h 1000 FIELDS 2 f g|HPERSIST h FIELDS 1 f|BLPOP none 0|HSETEX i PXAT 9 FIELDS 1 f 1")
    preamble = next(SAMPLES.glob("valkey*")).read_bytes()
    Path(place.path("mixed.aof")).write_bytes(preamble + b"".join(encode(*words) for words in log))
    place.run(0, "import", "--aof", "mixed.aof", "-s", target.socket)
    expect("x command" not in place.said and "1 expired and left out" in place.said, place.said)
    same("the outcome", contents(target), contents(server))


def payloads_there_and_back(place):
    """RESTORE on each server accepts the output of DUMP on the other."""
    peer = place.redis()
    ours = place.blitzdb("--dump-for-valkey", "yes" if "valkey_version" in client_of(peer).info("server") else "no")
    write_sample(peer, has_field_expiry(peer))
    wanted = contents(peer)
    for source, target in ((peer, ours), (ours, peer)):
        giver, taker = client_of(source), client_of(target)
        taker.ask("FLUSHALL")
        for (keyspace, key), (_, expiry) in wanted.items():
            giver.ask("SELECT", keyspace)
            taker.ask("SELECT", keyspace)
            same(key, taker.ask("RESTORE", key, expiry, giver.ask("DUMP", key), "ABSTTL"), b"OK")
        same("what was restored", contents(target), wanted)


def payload_of(body, version=9):
    body += version.to_bytes(2, "little")
    crc = 0
    for byte in body:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x95AC9329AC4BC9B5 if crc & 1 else 0)
    return body + crc.to_bytes(8, "little")


def odd_payloads(place):
    """A refused payload leaves the key unchanged, and fields expire as the payload says."""
    client = client_of(place.blitzdb())
    later = LATER.to_bytes(8, "little")
    for_redis, for_valkey = payload_of(b"\x18" + later + b"\1\1\1f\1v", 12), payload_of(b"\x16\1\1f\1v" + later, 80)
    same("RESTORE", client.ask("RESTORE", "k", 10**9, for_valkey), b"OK")
    expect(10**8 < client.ask("PTTL", "k") <= 10**9, "the time counts from now")
    twice = [b"\2\2\0011\xc0\1", b"\4\2" + b"\1f\1v" * 2, b"\3\2\1m\0011\1m\0012", b"\x18" + later + b"\2" + b"\1\1f\1v" * 2]
    for body in (*twice, b"\1\0", b"\2\0", b"\4\0", b"\5\0", b"\x12\0", b"\1\1\1a\1b", b"\1\2\1a", b"\3\1\1m\xfd", b"\x0f\0"):
        same(body, client.ask("RESTORE", "k", 0, payload_of(body, 12), "REPLACE"), "ERR Bad data format")
    too_late = payload_of(b"\x16\1\1f\1v" + b"\1" * 8, 80)
    same("too late", client.ask("RESTORE", "k", 0, too_late, "REPLACE"), "ERR invalid expire time in 'restore' command")
    same("DUMP", client.ask("DUMP", "k"), for_redis)
    client.ask("CONFIG", "SET", "dump-for-valkey", "yes")
    same("DUMP for Valkey", client.ask("DUMP", "k"), for_valkey)
    client.ask("HPERSIST", "k", "FIELDS", 1, "f")
    same("the oldest version", client.ask("DUMP", "k"), payload_of(b"\4\1\1f\1v"))
    same("all expired", client.ask("RESTORE", "k", 0, payload_of(b"\x16\1\1f\1v" + bytes(8), 80), "REPLACE"), b"OK")
    same("what is left", client.ask("EXISTS", "k"), 0)


def write_large(server, size):
    """Writes a hash of `size` bytes, and a value of each other type that is too large for a single command."""
    chance = random.Random(size)
    pipeline = Pipeline(server)
    for number in range(600):
        item = chance.randbytes(size // 600)
        pipeline.send("HSET", "hash", number, item)
        pipeline.send("ZADD", "zset", chance.random(), item[:500])
        pipeline.send("SADD", "set", item[:500])
        pipeline.send("RPUSH", "list", item[:500])
    pipeline.send("RPUSH", "list", *range(4000))  # so many that DUMP is offloaded
    pipeline.send("HPEXPIREAT", "hash", LATER, "FIELDS", 2, 7, 599)
    pipeline.send("PEXPIREAT", "list", LATER)
    pipeline.flush()


def large_collections(place):
    """Every way of transfer carries values that exceed the target's largest argument, and fields that expire."""
    source, target = place.blitzdb(), place.blitzdb("--proto-max-bulk-len", "1mb")
    write_sample(source, True)
    write_large(source, place.options.large_mib << 20)
    wanted = digest(source)
    place.run(0, "dump", "-s", source.socket, "-o", "all.dump")
    place.run(0, "restore", "all.dump", "--dir", "copy")
    place.run(0, "export", "--dir", "copy", "-o", "all.jsonl")
    place.run(0, "export", "--dump", "all.dump", "--format", "resp", "-o", "all.resp")
    client = client_of(target)
    for words in (("--jsonl", "all.jsonl"), ("--aof", "all.resp")):
        client.ask("FLUSHALL")
        client.ask("MSET", "list", "old", "int16", "old", "list.blitzdb-tmp", "of a killed run")
        place.run(0, "import", *words, "-s", target.socket, "--replace")
        same(words[0], digest(target), wanted)
    client.ask("MSET", "list", "old", "int16", "old")
    kept = digest(target)
    client.ask("DEL", "set", "int32")
    place.run(0, "restore", "all.dump", "-s", target.socket, "--skip-existing")
    expect("restored 2 keys," in place.said, place.said)
    same("--skip-existing", digest(target), kept)

    peer = place.redis()
    place.run(0 if has_field_expiry(peer) else 3, "restore", "all.dump", "-s", peer.socket)
    if not has_field_expiry(peer):
        expect("3 x hash with fields that expire" in place.said, place.said)
        client_of(source).ask("DEL", "hash", "small expiring", "large expiring")
    same("in the peer", digest(peer), digest(source))


def collections_as_text(place):
    """Checks the text lines shown in the manual, CSV, and the output of the tools that count."""
    lines = [
        '{"keyspace":0,"key":"h","hash":[{"field":"f","value_base64":"/w==","expire_at_ms":4000000000000}]}',
        '{"keyspace":0,"key":"l","list":[{"value":"a"},{"value":"a"}],"expire_at_ms":4000000000000}',
        '{"keyspace":0,"key":"s","set":[{"member_base64":"/w=="}]}',
        '{"keyspace":0,"key":"z","zset":[{"member":"a","score":"-inf"},{"member":"b","score":0.1}]}',
    ]
    from_input = ("import", "--jsonl", "-", "--no-state", "--dir")
    place.run(0, *from_input, "data", stdin=None, input="\n".join(lines).encode())
    same("JSON lines", sorted(place.run(0, "export", "--dir", "data").decode().splitlines()), lines)
    rows = sorted(csv.reader(place.run(0, "export", "--dir", "data", "--format", "csv").decode().splitlines()))
    for row, line in zip(rows, lines):
        same("CSV", json.loads(row[3]), json.loads(line)[row[4]])
    expect(b"4 keys, 1 with an expiry, 4 bytes of keys, 7 of values" in place.run(0, "info", "data"), "info counts")
    for value, reason in (
        ('"set":[]', 'repeated "set"'),
        ('"value":"","set":[{"member":"a"}]', 'repeated "set"'),
        ('"set":[{"member":"a"},{"member":"a"}]', "twice"),
        ('"hash":[{"field":"a","list":[]}]', 'unknown member "list"'),
        ('"zset":[{"member":"a"}]', 'there is no "score"'),
        ('"zset":[{"member":"a","score":"nan"}]', 'repeated "score"'),
    ):
        place.run(4, *from_input, "bad", stdin=None, input=b'{"key":"k",%s}' % value.encode())
        expect(reason in place.said, place.said)
    server = place.blitzdb("--dir", place.path("data"))
    twice = json.dumps({"key": "k", "hash": [{"field": name, "value": ""} for name in "aba"]}).encode()
    place.run(4, "import", "--jsonl", "-", "-s", server.socket, "--replace", stdin=None, input=twice)
    expect(b'largest 2: "z"' in place.run(0, "-s", server.socket, "--bigkeys"), "--bigkeys counts members")
    same("types of --memkeys", place.run(0, "-s", server.socket, "--memkeys").count(b"largest"), 4)
    client_of(server).ask("RPUSH", "l", *[b"x" * 1000] * 200)
    client_of(server).ask("SAVE")
    place.servers.pop().stop()
    said = place.run(0, "check", "data", "--salvage", "saved")
    expect(b" 4 entries in the snapshot" in said and b" 4 keys written" in said, said)


CASES = [samples_of_servers, odd_rdb_files, log_with_collections, payloads_there_and_back, odd_payloads,
         large_collections, collections_as_text]

if __name__ == "__main__":
    for argument in sys.argv[1:]:
        save_sample(argument)
