"""Cases of transfer.py: a key arrives whole or is left out and named, and an expiry beyond the limit is clamped."""

import glob
import json
import random
import re
from pathlib import Path

from transfer_data import contents, same
from transfer_rdb import SAMPLES, commands_of
from wire import client_of, encode, expect

KEY_MAX_MS, FIELD_MAX_MS = 1 << 47, (1 << 46) - 1
YEAR_9999_MS = 253402300799000

# Each row has a log, the keys that arrive, and the keys that are reported. A key of keyspace 1 is written as 1:key.
# Each log begins with BEGINNING, which leaves `bad` damaged and `good` intact.
BEGINNING = "SADD bad 1|SFUTURE bad 2|SADD good 1"
LOGS = (
    ("SADD bad 3|PEXPIREAT bad 4000000000000", "good", "bad"),
    ("RENAME bad new|SADD bad 1", "good bad", "new"),
    ("RENAMENX bad new|RENAME new good", "", "good"),
    ("COPY bad new|COPY bad good DB 1 REPLACE|COPY good copy", "good copy", "bad new 1:good"),
    ("COPY bad new DB 2 DB 1|SELECT 1|SADD new 3", "good", "bad 1:new"),
    ("COPY good bad DB 0 REPLACE DB 1|SADD bad 3", "good 1:bad", "bad"),
    ("MOVE bad 1|SELECT 1|SADD bad 3|SADD good 1", "good 1:good", "1:bad"),
    ("SWAPDB 0 1|SADD bad 1", "bad 1:good", "1:bad"),
    ("SUNIONSTORE new good bad|ZUNIONSTORE newer 2 good new|SORT newer STORE newest", "good", "bad new newer newest"),
    ("SMOVE bad good 2", "", "bad good"),
    ("SUNIONSTORE bad bad good", "good", "bad"),
    ("SET w1 1|FUTURE w1|SORT good BY w* STORE new|SORT good STORE plain", "good plain", "bad w1 new"),
    ("SET s 1|FUTURE s|BITOP NOT t s|PFMERGE u s|APPEND s x|SET s 2 KEEPTTL", "good", "bad s t u"),
    *((log, "good bad", "") for log in (
        "SET bad 1", "SET bad 1 XX", "SET bad 1 NX", "SET bad 1 IFEQ 2", "SETNX bad 1", "MSET bad 1", "GETSET bad 1",
        "DEL bad|SADD bad 1", "SUNIONSTORE bad good", "COPY good bad", "COPY good bad REPLACE", "FLUSHALL|MSET good 1 bad 1")),
    ("RENAME good bad", "bad", ""),
    ("UNLINK bad", "good", ""),
    ("MULTI|SADD new 1|SELECT 1|HSET h f 1|HFUTURE h f|EXEC|HSET h g 1|MULTI|EXEC", "good new", "bad 1:h"),
    ("MULTI|DEL bad|SADD bad 1|SFUTURE good|EXEC", "bad", "good"),
    ("RPUSH list 1|LPOP list 1 FUTURE|XADD x 1-1 f v|XGROUP CREATE x g 0 FUTURE|XADD x 2-1 f v", "good", "bad list x"),
    ("MOVE good 9999", "", "bad good"),
    ("JSON.SET doc $ 1|JSON.FUTURE doc|BF.ADD filter good|TS.MADD t1 1 1 t2 1 1|FT.CREATE good SCHEMA f TEXT", "good", "bad doc filter t1 t2"),
    ("FUTURE.MOVE from good to unused|RPUSH to 1", "", "bad good from to"),
    ("EVAL script 1 good|PUBLISH other 1|SET other 1", "other", "bad good"),
    ("XADD x NOMKSTREAM 1-1 f v|XADD x MAXLEN = 9 IDMP p i 1-1 f v|XADD x IDMPAUTO p 2-1 IDMP v|XCFGSET x IDMP-DURATION 9",
     "good x", "bad"),
    ("XADD x 5 idmpauto v|XADD x MAXLEN 9 6 IDMP v f v|XADD x 7 idmpauto v * v", "good x", "bad"),
    ("XADD duplicate IDMP p i * f v|XADD duplicate IDMPAUTO p MINID 1-1 * f v", "good", "bad"),
)


def write_log(place, commands, preamble=b""):
    Path(place.path("log.aof")).write_bytes(preamble + b"".join(encode(*words) for words in commands))


def named_keys(place):
    lines = map(json.loads, re.findall(r"^left out: key .*?: (\{.*)$", place.said, re.MULTILINE))
    return {(line["keyspace"], line["key"].encode()) for line in lines}


def keys_of(text):
    return {(int(word.rpartition(":")[0] or 0), word.rpartition(":")[2].encode()) for word in text.split()}


def import_log(place, target, *options):
    client_of(target).ask("FLUSHALL")
    place.run(3, "import", "--aof", "log.aof", "-s", target.socket, *options)
    return contents(target)


def damaged_keys(place):
    """A key that depends on a command which was left out is named, until it is overwritten or deleted."""
    target = place.blitzdb()
    for log, arriving, named in LOGS:
        write_log(place, commands_of(BEGINNING + "|" + log))
        same("what arrives after " + log, set(import_log(place, target)), keys_of(arriving))
        same("what is named after " + log, named_keys(place), keys_of(named))
    write_log(place, [("FUTURE", "chosen\n"), ("FUTURE", "chosen"), ("FUTURE", "other")])
    import_log(place, target, "--pattern", "chosen?", "--quiet")
    same("only chosen keys are named", named_keys(place), {(0, b"chosen\n")})
    write_log(place, commands_of("SET a 1|SWAPDB 0 9999"))
    place.run(1, "import", "--aof", "log.aof", "--dir", "target")


def foreign_keys_in_preamble(place):
    """A key of an unknown type in the base file is followed through the log like any other damaged key."""
    preamble = next(SAMPLES.glob("redis*8.8*")).read_bytes()
    write_log(place, commands_of("SET new 1|COPY vectors new REPLACE|RENAME array renamed"), preamble)
    found = import_log(place, place.blitzdb())
    same("what is named", named_keys(place), keys_of("vectors new renamed"))
    expect(not named_keys(place) & set(found), "a named key does not arrive")


def randomly_damaged_logs(place):
    """Redis writes a log, and some of its commands are made unknown. Each key then is as in Redis, or is named."""
    chance = random.Random(place.options.seed)
    source, target = place.redis("--appendonly", "yes", "--appendfsync", "always"), place.blitzdb()
    client = client_of(source)
    patterns = commands_of("""SADD K N|SADD K N|SREM K N|RPUSH K N|LPOP K|APPEND K N|HSET K N N|ZADD K N N|SET K N|SET K N NX
        SET K N XX KEEPTTL|SETNX K N|DEL K|RENAME K K|RENAMENX K K|COPY K K|COPY K K DB D REPLACE|MOVE K D|SWAPDB D D|SELECT D
        SUNIONSTORE K K K|ZUNIONSTORE K 2 K K|SMOVE K K N|LMOVE K K LEFT RIGHT|BITOP OR K K K|EXPIREAT K 4000000000|PERSIST K""")
    choices = {"K": ["key%d" % i for i in range(12)], "N": "123", "D": "01"}
    for _ in range(1500):
        client.ask(*(chance.choice(choices.get(word, [word])) for word in chance.choice(patterns)))
    log = Path(glob.glob(source.folder + "/appendonlydir/*.incr.aof")[0]).read_bytes()
    wanted = contents(source)
    for share in (0.02, 0.1, 0.3):
        spoil = lambda found: b"\nX" + found[1][1:] + b"\r" if chance.random() < share else found[0]
        spoiled = re.sub(rb"\n(SADD|SREM|RPUSH|LPOP|APPEND|HSET|ZADD)\r", spoil, log)
        Path(place.path("log.aof")).write_bytes(spoiled + encode("FUTURE"))
        found, named = import_log(place, target), named_keys(place)
        same("the keys that were not named", found, {key: value for key, value in wanted.items() if key not in named})


def expect_clamped(place, server, count, key_ms, field_ms=None):
    expect("notice: %d expiries were clamped" % count in place.said, place.said)
    client = client_of(server)
    same("the expiries of the keys", {client.ask("PEXPIRETIME", key) for key in client.ask("KEYS", "*")}, {key_ms})
    same("the number of keys", client.ask("DBSIZE"), 3)
    for key in ("small", "large") if field_ms else ():
        same("the expiries of the fields", client.ask("HPEXPIRETIME", key, "FIELDS", 2, "late", "plain"), [field_ms, -1])
    client.ask("FLUSHALL")


def late_expiries(place):
    """An expiry in the year 9999 is clamped with a notice, from every source and into both kinds of target."""
    source, target = place.redis("--appendonly", "yes", "--appendfsync", "always"), place.blitzdb()
    client = client_of(source)
    client.ask("SET", "string", 1, "PXAT", YEAR_9999_MS)
    for key, size in (("small", 1), ("large", 1 << 19)):
        client.ask("HSET", key, "plain", "x" * size)
        client.ask("EXPIREAT", key, YEAR_9999_MS // 1000)
    client.ask("SAVE")
    place.run(0, "dump", "-s", source.socket, "-o", "all.dump")
    place.run(0, "export", "-s", source.socket, "-o", "all.jsonl")
    sources = (("import", "--from", "unix://" + source.socket), ("import", "--rdb", source.folder + "/dump.rdb"),
               ("import", "--aof", source.folder + "/appendonlydir"), ("import", "--aof", source.folder + "/dump.rdb"),
               ("import", "--jsonl", "all.jsonl"), ("restore", "-i", "all.dump"))
    for number, words in enumerate(sources):
        place.run(0, *words, "-s", target.socket, "--quiet")
        expect_clamped(place, target, 3, KEY_MAX_MS)
        place.run(0, *words, "--dir", number)
        expect_clamped(place, place.blitzdb("--dir", place.path(str(number))), 3, KEY_MAX_MS)
    other = place.redis()
    place.run(0, "restore", "-i", "all.dump", "-s", other.socket)
    expect("notice" not in place.said and contents(other) == contents(source), "Redis keeps the expiries as they are")


def late_field_expiries(place):
    """The same for the fields of hashes, which Valkey lets expire at any time."""
    target = place.blitzdb()
    lines, log = [{"key": "string", "value": "1"}], [("SET", "string", 1)]
    for key, value in (("small", "x"), ("large", "x" * (1 << 19))):
        lines.append({"key": key, "hash": [{"field": "late", "value": "1", "expire_at_ms": YEAR_9999_MS},
                                           {"field": "plain", "value": value}]})
        log.append(("HSET", key, "late", 1, "plain", value))
    log += [("HPEXPIREAT", "small", YEAR_9999_MS, "FIELDS", 1, "late"),
            ("HSETEX", "large", "EX", YEAR_9999_MS // 1000, "FIELDS", 1, "late", 1)]
    Path(place.path("all.jsonl")).write_text("".join(json.dumps(line) + "\n" for line in lines))
    write_log(place, log)
    for option, path in (("--jsonl", "all.jsonl"), ("--aof", "log.aof")):
        place.run(0, "import", option, path, "-s", target.socket)
        expect_clamped(place, target, 2, -1, FIELD_MAX_MS)
        place.run(0, "import", option, path, "--dir", option[2:])
        expect_clamped(place, place.blitzdb("--dir", place.path(option[2:])), 2, -1, FIELD_MAX_MS)


CASES = [damaged_keys, foreign_keys_in_preamble, randomly_damaged_logs, late_expiries, late_field_expiries]
