"""The workloads of the sweep. Each function yields those of one subject."""

import hashlib
import json
import random
import struct
from functools import partial
from typing import Any, Callable, Iterator

from .model import Command, Fill, Step, Workload

LONG = "x" * 400  # An element of this size is stored outside its page.
URL = "https://example.org/gardens/furniture/tables/folding?colour=green&material=wood&page="
VALUE = "v" * 32
# The settings for commands that take long or move many bytes.
HEAVY: dict[str, Any] = {"pipeline": 2, "clients": 2}


def in_chunks(head: str, element: Callable[[int], str], first: int = 0) -> Fill:
    """Returns a fill that adds the elements with commands that begin with `head`."""
    def fill(size: int) -> Iterator[Command]:
        numbers = range(first, first + size)
        for at in range(0, size, 200):
            yield f"{head} {' '.join(map(element, numbers[at:at + 200]))}"
    return fill


def chain(*fills: Fill) -> Fill:
    return lambda size: (command for fill in fills for command in fill(size))


def once(*commands: Command) -> Fill:
    return lambda size: commands


def each(command: Callable[[int], Command]) -> Fill:
    return lambda size: map(command, range(size))


def noise(size: int) -> bytes:
    """Returns bytes that cannot be compressed."""
    return random.Random(size).randbytes(size)


def mixed(step: Step) -> bytes:
    """Returns a value whose size is random, and at most the size of the row."""
    return step.dice.randbytes(1 + step.any)


def several(step: Step, count: int, pattern: str) -> str:
    """Returns `count` arguments, in each of which a random number replaces the braces of the pattern."""
    return " ".join(pattern.format(step.any) for _ in range(count))


def ten_new(step: Step, pattern: str) -> str:
    """Returns ten arguments with numbers that are not in use."""
    return " ".join(pattern.format(10 * step.beyond + at) for at in range(10))


KEYS = in_chunks("MSET", lambda n: f"key:{n} {VALUE}")


def strings() -> Iterator[Workload]:
    row = partial(Workload, "string", size=5000, unit="keys", fill=KEYS)
    yield row("get", lambda s: f"GET key:{s.any}")
    yield row("get-unpipelined", lambda s: f"GET key:{s.any}", pipeline=1, clients=1)
    yield row("set", lambda s: f"SET key:{s.any} {VALUE}")
    yield row("set-unpipelined", lambda s: f"SET key:{s.any} {VALUE}", pipeline=1, clients=1)
    yield row("set-ex", lambda s: f"SET key:{s.any} {VALUE} EX 900")
    yield row("getex", lambda s: f"GETEX key:{s.any} EX 900")
    yield row("incr", lambda s: f"INCR count:{s.any}")
    yield row("incrbyfloat", lambda s: f"INCRBYFLOAT sum:{s.any} 1.5")
    yield row("set-nx-getdel", lambda s: [f"SET lock:{s.number} owner NX PX 9000", f"GETDEL lock:{s.number}"])
    yield row("mget-20", lambda s: f"MGET {several(s, 20, 'key:{}')}", pipeline=4)
    yield row("mset-20", lambda s: f"MSET {several(s, 20, 'key:{} ' + VALUE)}", pipeline=4)
    row = partial(Workload, "string", size=400, unit="bytes")
    yield row("set-mixed", lambda s: ("SET", f"key:{s.number % 50}", mixed(s)))
    yield row("mset-mixed", lambda s: ("MSET", "text", mixed(s), f"key:{s.number % 50}", mixed(s)))
    yield row("set-mixed-large", lambda s: ("SET", f"key:{s.number % 50}", mixed(s)), size=30000, **HEAVY)
    row = partial(Workload, "string", size=20000, unit="bytes", fill=lambda size: [("SET", "text", noise(size))])
    yield row("get-large", lambda s: "GET text", **HEAVY)
    yield row("set-large", lambda s: ("SET", "text", s.dice.randbytes(s.size)), **HEAVY)
    yield row("mset-large", lambda s: ("MSET", "text", noise(s.size), "other", noise(s.size)), **HEAVY)
    yield row("set-getdel-large", lambda s: [("SET", "other", noise(s.size)), "GETDEL other"], **HEAVY)
    yield row("append-del-large", lambda s: [("APPEND", "upload", noise(s.size))] * 4 + ["DEL upload"], pipeline=2, clients=1)
    yield row("upload", lambda s: [("APPEND", "upload", noise(s.size // 2))] * 25 + ["DEL upload"], pipeline=1, clients=1)
    yield row("getrange", lambda s: f"GETRANGE text {s.number % 5000} {s.number % 5000 + 63}")
    yield row("setrange", lambda s: f"SETRANGE text {s.any // 2} {s.number:016}")
    yield row("append", lambda s: "APPEND text 12345678")


def keyspace() -> Iterator[Workload]:
    row = partial(Workload, "generic", size=5000, unit="keys", fill=KEYS)
    yield row("exists", lambda s: f"EXISTS key:{s.any}")
    yield row("ttl", lambda s: f"TTL key:{s.any}")
    yield row("expire", lambda s: f"EXPIRE key:{s.any} 900")
    yield row("set-del", lambda s: [f"SET new:{s.number} {VALUE}", f"DEL new:{s.number}"])
    yield row("rename", lambda s: [f"SET new:{s.number} {VALUE}", f"RENAME new:{s.number} key:{s.any}"])
    yield row("copy", lambda s: f"COPY key:{s.any} twin REPLACE")
    yield row("scan", lambda s: "SCAN 0 COUNT 100", pipeline=4)
    yield row("keys", lambda s: "KEYS key:12?", pipeline=1, clients=1)
    yield row("randomkey", lambda s: "RANDOMKEY")
    row = partial(Workload, "generic", size=100, unit="elements", fill=in_chunks("RPUSH list", lambda n: str(n * 7919 % 1009)))
    yield row("sort", lambda s: "SORT list LIMIT 0 20", **HEAVY)
    yield row("sort-get", lambda s: "SORT list BY nosort LIMIT 0 10 GET # GET object:*", **HEAVY)
    yield row("dump", lambda s: "DUMP list", **HEAVY)


def bitmaps() -> Iterator[Workload]:
    row = partial(Workload, "bitmap", size=20000, unit="bytes",
                  fill=lambda size: [("MSET", "bits", noise(size), "mask", noise(size + 1)), f"SETBIT last {8 * size} 1"])
    yield row("setbit", lambda s: f"SETBIT bits {8 * s.any} {s.number % 2}")
    yield row("getbit", lambda s: f"GETBIT bits {8 * s.any}")
    yield row("bitfield", lambda s: f"BITFIELD bits INCRBY u16 #{s.any // 2} 3")
    yield row("bitcount", lambda s: "BITCOUNT bits", **HEAVY)
    yield row("bitpos", lambda s: "BITPOS last 1", **HEAVY)
    yield row("bitop", lambda s: "BITOP XOR result bits mask", **HEAVY)


def hyperloglogs() -> Iterator[Workload]:
    row = partial(Workload, "hyperloglog", size=1000, unit="elements",
                  fill=chain(in_chunks("PFADD monday", str), in_chunks("PFADD tuesday", str, first=500)))
    yield row("pfadd", lambda s: f"PFADD monday {s.any + s.size // 2}")
    yield row("pfcount", lambda s: "PFCOUNT monday")
    yield row("pfadd-pfcount", lambda s: ["COPY monday page REPLACE", f"PFADD page {s.beyond}", "PFCOUNT page"], size=100, clients=1)
    yield row("pfcount-in-multi", lambda s: ["MULTI", "PFCOUNT monday", "PFCOUNT tuesday", "EXEC"], pipeline=4)
    yield row("pfcount-union", lambda s: "PFCOUNT monday tuesday", **HEAVY)
    yield row("pfmerge", lambda s: "PFMERGE week monday tuesday", **HEAVY)


def hashes() -> Iterator[Workload]:
    fill = in_chunks("HSET hash", lambda n: f"field:{n} {n}")
    for size in 10, 5000:
        row = partial(Workload, "hash", size=size, unit="fields", fill=fill)
        yield row("hget", lambda s: f"HGET hash field:{s.any}")
        yield row("hset", lambda s: f"HSET hash field:{s.any} {s.number}")
        yield row("hincrby", lambda s: f"HINCRBY hash field:{s.any} 2")
        yield row("hset-hdel", lambda s: [f"HSET hash field:{s.beyond} 1", f"HDEL hash field:{s.beyond}"])
    yield row("hset-10-large", lambda s: "HSET hash " + " ".join(f"field:{s.any} {s.any}" for _ in range(10)), pipeline=4)
    row = partial(Workload, "hash", size=1000, unit="fields", fill=in_chunks("HSET hash", lambda n: f"field:{n} {LONG}"), pipeline=4)
    yield row("hset-3-long", lambda s: "HSET hash " + " ".join(f"field:{s.any} {LONG}" for _ in range(3)))
    yield row("hexpire-3-long", lambda s: f"HEXPIRE hash 900 FIELDS 3 field:{s.any} field:{s.any} field:{s.any}")
    row = partial(Workload, "hash", size=100, unit="fields", fill=fill)
    yield row("hmget-10", lambda s: f"HMGET hash {several(s, 10, 'field:{}')}")
    yield row("hset-10", lambda s: f"HSET hash {several(s, 10, 'field:{} ' + str(s.number))}", pipeline=4)
    yield row("dump", lambda s: "DUMP hash", **HEAVY)
    yield row("hgetall", lambda s: "HGETALL hash", **HEAVY)
    yield row("hexpire", lambda s: f"HEXPIRE hash 900 FIELDS 1 field:{s.any}")
    yield Workload("hash", "grow", lambda s: [*(f"HSET hash field:{n} {URL}{n}" for n in range(s.size)), "DEL hash"],
                   100, "fields", **HEAVY)
    yield Workload("hash", "rebuild", lambda s: [*(("HSET", "hash", str(n), noise(s.size + n)) for n in range(300)), "DEL hash"],
                   2000, "bytes", pipeline=1, clients=1)


def sets() -> Iterator[Workload]:
    fill = in_chunks("SADD set", lambda n: f"member:{n}")
    for size in 10, 5000:
        row = partial(Workload, "set", size=size, unit="members", fill=fill)
        yield row("sismember", lambda s: f"SISMEMBER set member:{s.any}")
        yield row("sadd-srem", lambda s: [f"SADD set member:{s.beyond}", f"SREM set member:{s.beyond}"])
        yield row("sadd-spop-10", lambda s: [f"SADD set {ten_new(s, 'member:{}')}", "SPOP set 10"], pipeline=4)
    row = partial(Workload, "set", size=200, unit="members",
                  fill=chain(fill, in_chunks("SADD other", lambda n: f"member:{2 * n}")))
    yield row("smove", lambda s: [f"SMOVE set spare member:{s.number % s.size}", f"SMOVE spare set member:{s.number % s.size}"])
    yield row("smembers", lambda s: "SMEMBERS set", **HEAVY)
    yield row("sinter", lambda s: "SINTER set other", **HEAVY)
    yield row("sdiff", lambda s: "SDIFF set other", **HEAVY)
    yield row("sintercard-limit", lambda s: "SINTERCARD 2 set other LIMIT 1")
    yield row("sunionstore", lambda s: "SUNIONSTORE result set other", **HEAVY)
    yield row("sintercard-limit", lambda s: "SINTERCARD 2 set other LIMIT 10", size=20000)
    yield Workload("set", "sinter-with-large", lambda s: "SINTER few set", 20000, "members",
                   chain(fill, lambda size: in_chunks("SADD few", lambda n: f"member:{200 * n}")(200)), pipeline=4)
    yield Workload("set", "integers", lambda s: [f"SADD ids {s.beyond}", f"SREM ids {s.number}"], 40, "members",
                   in_chunks("SADD ids", str))
    row = partial(Workload, "set", size=40, unit="members", pipeline=4,
                  fill=chain(in_chunks("SADD ids", str), in_chunks("SADD even", lambda n: str(2 * n))))
    yield row("sdiffstore-integers", lambda s: "SDIFFSTORE result ids even")
    yield row("sunionstore-integers", lambda s: "SUNIONSTORE result ids even")
    yield row("sinter-integers", lambda s: "SINTER ids even")
    row = partial(Workload, "set", unit="members", pipeline=4, fill=in_chunks("SADD ids", lambda n: str(n * 7654321 % 9999991)))
    yield row("smembers-integers", lambda s: "SMEMBERS ids", 10)
    yield row("sscan-integers", lambda s: "SSCAN ids 0", 40)
    yield Workload("set", "grow", lambda s: [*(f"SADD pages {URL}{n}" for n in range(s.size)), "DEL pages"],
                   100, "members", **HEAVY)


def sorted_sets() -> Iterator[Workload]:
    fill = in_chunks("ZADD board", lambda n: f"{n} player:{n}")
    for size in 10, 5000:
        row = partial(Workload, "sorted-set", size=size, unit="members", fill=fill)
        yield row("zadd", lambda s: f"ZADD board {s.any} player:{s.any}")
        yield row("zincrby", lambda s: f"ZINCRBY board 5 player:{s.any}")
        yield row("zrank", lambda s: f"ZRANK board player:{s.any}")
        yield row("zrange-10", lambda s: "ZRANGE board 0 9 REV WITHSCORES")
        yield row("zadd-zpopmin", lambda s: [f"ZADD board {s.beyond} player:{s.beyond}", "ZPOPMIN board"])
    yield row("zadd-zrem-3", lambda s: [f"ZADD board {s.any} a {s.any} b {s.any} c", "ZREM board a b c"], pipeline=4)
    yield row("zadd-10", lambda s: "ZADD board " + " ".join(f"{s.any} player:{s.any}" for _ in range(10)), pipeline=4)
    row = partial(Workload, "sorted-set", size=1000, unit="members", fill=in_chunks("ZADD board", lambda n: f"{n} {n}{LONG}"))
    yield row("zadd-3-long", lambda s: "ZADD board " + " ".join(f"{s.any} {s.any}{LONG}" for _ in range(3)), pipeline=4)
    yield row("zscan-long", lambda s: "ZSCAN board 0 COUNT 1000 MATCH job:*", **HEAVY)
    row = partial(Workload, "sorted-set", size=10000, unit="members", fill=in_chunks("ZADD pages", lambda n: f"0 {URL}{n}"))
    yield row("zscore-tied", lambda s: f"ZSCORE pages {URL}{s.any}")
    yield row("zscan-tied", lambda s: "ZSCAN pages 0 COUNT 1000 MATCH ftp:*", **HEAVY)
    row = partial(Workload, "sorted-set", size=200, unit="members",
                  fill=chain(fill, in_chunks("ZADD other", lambda n: f"{n} player:{2 * n}")))
    yield row("zscore", lambda s: f"ZSCORE board player:{s.any}")
    yield row("zrange-byscore", lambda s: f"ZRANGE board {s.any} +inf BYSCORE LIMIT 0 20")
    yield row("zintercard", lambda s: "ZINTERCARD 2 board other", **HEAVY)
    yield row("zunionstore", lambda s: "ZUNIONSTORE result 2 board other", **HEAVY)
    yield row("zinterstore", lambda s: "ZINTERSTORE result 2 board other", **HEAVY)
    yield row("zinterstore-4", lambda s: "ZINTERSTORE result 4 day:0 day:1 day:2 day:3", **HEAVY,
              fill=chain(*(in_chunks(f"ZADD day:{day}", lambda n: f"{n % 97} player:{n}", first=10 * day) for day in range(4))))


def lists() -> Iterator[Workload]:
    fill = in_chunks("RPUSH list", lambda n: f"job:{n}")
    for size in 10, 5000:
        row = partial(Workload, "list", size=size, unit="elements", fill=fill)
        yield row("rpush-lpop", lambda s: [f"RPUSH list job:{s.beyond}", "LPOP list"])
        yield row("lpush-ltrim", lambda s: [f"LPUSH list job:{s.beyond}", f"LTRIM list 0 {s.size - 1}"])
        yield row("lmove", lambda s: ["LMOVE list active LEFT RIGHT", "LMOVE active list LEFT RIGHT"])
        yield row("lindex", lambda s: f"LINDEX list {s.any}")
    row = partial(Workload, "list", size=200, unit="elements", fill=fill)
    empty_queues = " ".join(f"queue:{n}" for n in range(19))
    yield row("rpush-lpop-10", lambda s: [f"RPUSH list {ten_new(s, 'job:{}')}", "LPOP list 10"], pipeline=4)
    yield row("rpush-blpop", lambda s: [f"RPUSH list job:{s.beyond}", "BLPOP list 5"])
    yield row("rpush-blpop-20-keys", lambda s: [f"RPUSH list job:{s.beyond}", f"BLPOP {empty_queues} list 5"])
    yield row("lrange", lambda s: "LRANGE list 0 -1", **HEAVY)
    yield row("lpos", lambda s: f"LPOS list job:{s.any}", pipeline=4)
    row = partial(Workload, "list", size=20000, unit="bytes", fill=lambda size: [("RPUSH", "list", noise(size))] * 10)
    yield row("rpush-lpop-large", lambda s: [("RPUSH", "list", noise(s.size)), "LPOP list"], **HEAVY)


def batches() -> Iterator[Workload]:
    """Commands with at least 100 elements, in which the cost of each element counts for more than that of the command."""
    def new(step: Step, pattern: str) -> str:
        return " ".join(pattern.format(name=f"new:{at}", number=step.any) for at in range(100))

    row = partial(Workload, size=1000, unit="elements", pipeline=4)
    members = in_chunks("ZADD board", lambda n: f"{n} player:{n}")
    yield row("hash", "hset-hdel-100", lambda s: [f"HSET hash {new(s, '{name} 1')}", f"HDEL hash {new(s, '{name}')}"],
              fill=in_chunks("HSET hash", lambda n: f"field:{n} {n}"))
    yield row("set", "sadd-srem-100", lambda s: [f"SADD set {new(s, '{name}')}", f"SREM set {new(s, '{name}')}"],
              fill=in_chunks("SADD set", lambda n: f"member:{n}"))
    yield row("sorted-set", "zadd-zrem-100",
              lambda s: [f"ZADD board {new(s, '{number}.5 {name}')}", f"ZREM board {new(s, '{name}')}"], fill=members)
    yield row("sorted-set", "zadd-100", lambda s: "ZADD board " + " ".join(f"{s.any} player:{s.any}" for _ in range(100)),
              fill=members)
    yield row("sorted-set", "zadd-all",
              lambda s: "ZADD board " + " ".join(f"{1.7e9 + s.any / 7} player:{n}" for n in range(s.size)),
              fill=members, pipeline=1, clients=1)
    yield row("hash", "load", lambda s: ["HSET hash " + " ".join(f"field:{n} {n}" for n in range(s.size)), "DEL hash"],
              pipeline=1, clients=1)


def tiny_collections() -> Iterator[Workload]:
    """Commands on a few elements, in which the fixed cost of a command counts most."""
    def elements(step: Step, pattern: str) -> str:
        return " ".join(pattern.format(at=at, number=step.number) for at in range(step.size))

    row = partial(Workload, size=4, unit="elements")
    yield row("hash", "hset-all", lambda s: f"HSET user:{s.number % 100} {elements(s, 'field:{at} {number}')}")
    yield row("set", "create-del", lambda s: [f"SADD tags {elements(s, 'tag:{at}')}", "DEL tags"])
    yield row("list", "create-del", lambda s: [f"RPUSH jobs {elements(s, 'job:{at}')}", "DEL jobs"])
    yield row("set", "sinterstore-tiny", lambda s: "SINTERSTORE result tags other", pipeline=4,
              fill=chain(in_chunks("SADD tags", lambda n: f"tag:{n}"), in_chunks("SADD other", lambda n: f"tag:{2 * n}")))
    yield row("sorted-set", "zrangestore", lambda s: "ZRANGESTORE result board 0 -1", pipeline=4,
              fill=in_chunks("ZADD board", lambda n: f"{n} player:{n}"))
    yield row("generic", "sort-store", lambda s: "SORT list STORE result", pipeline=4,
              fill=in_chunks("RPUSH list", lambda n: str(n * 7919 % 1009)))


def streams() -> Iterator[Workload]:
    entries = each(lambda n: f"XADD events 1-{n + 1} kind click user {n}")
    row = partial(Workload, "stream", size=500, unit="entries", fill=entries)
    yield row("xadd-maxlen", lambda s: f"XADD events MAXLEN ~ {s.size} * kind click user {s.number}")
    yield row("xrange-20", lambda s: f"XRANGE events 1-{s.any} + COUNT 20", pipeline=4)
    yield row("xread-1", lambda s: f"XREAD COUNT 1 STREAMS events 1-{s.any}")
    yield row("consume", lambda s: [f"XADD events 2-{s.number} kind click user {s.number}",
                                    "XREADGROUP GROUP workers one COUNT 1 STREAMS events >",
                                    f"XACK events workers 2-{s.number}", f"XDEL events 2-{s.number}"],
              fill=chain(entries, once("XGROUP CREATE events workers $")), clients=1)
    row = partial(row, fill=chain(entries, once("XGROUP CREATE events workers 0", "XREADGROUP GROUP workers one STREAMS events >")))
    yield row("xpending-20", lambda s: "XPENDING events workers - + 20", pipeline=4)
    yield row("xinfo-groups", lambda s: "XINFO GROUPS events")
    yield row("xgroup-create-destroy", lambda s: ["XGROUP CREATE events auditors $", "XGROUP DESTROY events auditors"], clients=1)
    yield row("xclaim", lambda s: f"XCLAIM events workers worker:{s.number % 3} 0 1-{s.any + 1}")
    yield Workload("stream", "poll-idle",
                   lambda s: ("XREADGROUP", "GROUP", "workers", "one", "COUNT", 10, "STREAMS", *range(s.size), *">" * s.size),
                   3, "streams", chain(each(lambda n: f"XADD {n} * kind click"), each(lambda n: f"XGROUP CREATE {n} workers $")))


def places() -> Iterator[Workload]:
    def position(number: int) -> str:
        return f"{2 + number * 7919 % 10007 / 10007:.5f} {48 + number * 6007 % 9973 / 9973:.5f}"

    row = partial(Workload, "geo", size=1000, unit="places", fill=in_chunks("GEOADD shops", lambda n: f"{position(n)} shop:{n}"))
    yield row("geoadd", lambda s: f"GEOADD shops {position(s.beyond)} shop:{s.any}")
    yield row("geodist", lambda s: f"GEODIST shops shop:{s.any} shop:{s.any}")
    yield row("geosearch", lambda s: f"GEOSEARCH shops FROMLONLAT {position(s.any)} BYRADIUS 3 km ASC COUNT 10", pipeline=4)


def transactions() -> Iterator[Workload]:
    row = partial(Workload, "transactions", size=5000, unit="keys", fill=KEYS)
    yield row("incr-expire", lambda s: ["MULTI", f"INCR rate:{s.number % s.size}", f"EXPIRE rate:{s.number % s.size} 60", "EXEC"])
    yield row("watch", lambda s: [f"WATCH key:{s.number % s.size}", f"GET key:{s.number % s.size}", "MULTI",
                                  f"SET key:{s.number % s.size} {VALUE}", "EXEC"], pipeline=4)
    yield Workload("transactions", "sets", lambda s: ["MULTI", *(f"SET key:{n} {s.number}" for n in range(s.size)), "EXEC"],
                   5, "commands", **HEAVY)
    yield Workload("transactions", "get-set-large", lambda s: ["MULTI", "GET text", ("SET", "text", noise(s.size)), "EXEC"],
                   20000, "bytes", **HEAVY)


def script(name: str, source: str, call: Callable[[Step], str], size: int, unit: str, fill: Fill = once(),
           pipeline: int = 8, clients: int = 4) -> Workload:
    digest = hashlib.sha1(source.encode()).hexdigest()
    return Workload("scripting", name, lambda s: f"EVALSHA {digest} {call(s)}", size, unit,
                    chain(fill, once(("SCRIPT", "LOAD", source))), pipeline, clients)


def scripts() -> Iterator[Workload]:
    yield script("counter", """local count = redis.call('INCR', KEYS[1])
                 if count == 1 then redis.call('EXPIRE', KEYS[1], ARGV[1]) end return count""",
                 lambda s: f"1 rate:{s.any} 900", 1000, "keys")
    yield script("renew-lock", """if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
                 return redis.call('PEXPIRE', KEYS[1], 900000)""", lambda s: f"1 key:{s.any} {VALUE}", 1000, "keys", KEYS)
    yield script("many-calls", "for i = 1, ARGV[1] do redis.call('HINCRBY', KEYS[1], i, 1) end",
                 lambda s: f"1 hash {s.size}", 5, "calls")
    for name, clients in ("many-keys", 1), ("many-keys-contended", 2):
        yield script(name, "for i = 1, ARGV[1] do redis.call('SET', 'page:' .. i, ARGV[2], 'EX', 900) end",
                     lambda s: f"0 {s.size} {VALUE}", 500, "keys", pipeline=1, clients=clients)
    yield script("fan-out", """for i = 1, ARGV[1] do
                 redis.call('LPUSH', 'feed:' .. i, ARGV[2]) redis.call('LTRIM', 'feed:' .. i, 0, 4) end""",
                 lambda s: f"0 {s.size} {VALUE}", 500, "keys", pipeline=1, clients=1)
    yield script("zadd-2", "return redis.call('ZADD', KEYS[1], unpack(ARGV))", lambda s: f"1 board {s.any} {s.any} {s.any} {s.any}",
                 5000, "members", in_chunks("ZADD board", lambda n: f"{n} {n}"))
    yield script("cjson", "return cjson.encode(cjson.decode(redis.call('GET', KEYS[1])))", lambda s: "1 text", 5, "objects",
                 lambda size: [("SET", "text", document(size))])
    library = "#!lua name=sweep\nredis.register_function('read', function(keys) return redis.call('GET', keys[1]) end)"
    yield Workload("scripting", "fcall", lambda s: f"FCALL read 1 key:{s.any}", 1000, "keys",
                   chain(KEYS, once(("FUNCTION", "LOAD", "REPLACE", library))))


def messages() -> Iterator[Workload]:
    row = partial(Workload, "pubsub", size=5, unit="subscribers", pipeline=4)
    yield row("broadcast", lambda s: f"PUBLISH all {VALUE}", subscriptions=each(lambda n: "SUBSCRIBE all"))
    yield row("broadcast-burst", lambda s: f"PUBLISH all {VALUE}", subscriptions=each(lambda n: "SUBSCRIBE all"), pipeline=32)
    yield row("broadcast-large", lambda s: f"PUBLISH all {'m' * 4000}", subscriptions=each(lambda n: "SUBSCRIBE all"))
    yield row("channels", lambda s: f"PUBLISH user:{s.any} {VALUE}", subscriptions=each(lambda n: f"SUBSCRIBE user:{n}"))
    yield row("patterns", lambda s: f"PUBLISH user:{s.any}:mail {VALUE}", subscriptions=each(lambda n: f"PSUBSCRIBE user:{n}:*"))


def administration() -> Iterator[Workload]:
    yield Workload("connection", "echo", lambda s: f"ECHO {'e' * s.size}", 100, "bytes")
    yield Workload("connection", "client-list", lambda s: "CLIENT LIST", 5, "clients",
                   subscriptions=each(lambda n: "SUBSCRIBE quiet"), **HEAVY)
    row = partial(Workload, "server", size=1000, unit="keys", fill=KEYS, pipeline=4)
    yield row("dbsize", lambda s: "DBSIZE")
    yield row("swapdb", lambda s: "SWAPDB 1 2")
    yield row("info", lambda s: "INFO")
    yield row("config-get", lambda s: "CONFIG GET maxclients")
    yield row("memory-usage", lambda s: f"MEMORY USAGE key:{s.any}", pipeline=16)
    yield Workload("cluster", "keyslot", lambda s: f"CLUSTER KEYSLOT {s.number:0{s.size}}", 10, "bytes")


def document(size: int) -> str:
    return json.dumps({"views": 0, "items": [{"id": n, "name": f"item {n}", "price": n + 0.5} for n in range(size)]})


def documents() -> Iterator[Workload]:
    row = partial(Workload, "json", size=10, unit="objects", fill=lambda size: [("JSON.SET", "cart", "$", document(size))])
    yield row("get-path", lambda s: f"JSON.GET cart $.items[{s.any}].name")
    yield row("set-path", lambda s: f"JSON.SET cart $.items[{s.any}].price {s.number}")
    yield row("numincrby", lambda s: "JSON.NUMINCRBY cart $.views 1")
    yield row("get-whole", lambda s: "JSON.GET cart", pipeline=4)


def searches() -> Iterator[Workload]:
    def product(number: int) -> Command:
        return ("HSET", f"product:{number}", "title", f"model{number // 5} series{number % 50} lamp",
                "price", number, "color", f"color{number % 10}")

    def vector(number: int) -> bytes:
        dice = random.Random(number)
        return struct.pack("32f", *(dice.random() for _ in range(32)))

    row = partial(Workload, "search", size=500, unit="documents", pipeline=4, fill=chain(
        once("FT.CREATE products PREFIX 1 product: SCHEMA title TEXT price NUMERIC color TAG"), each(product)))
    yield row("indexed-hset", lambda s: f"HSET product:{s.any} price {s.any}")
    yield row("word", lambda s: f"FT.SEARCH products model{s.any // 5}")
    yield row("range", lambda s: ("FT.SEARCH", "products", f"@price:[{s.number % s.size} {s.number % s.size + 9}]"))
    yield row("aggregate", lambda s: "FT.AGGREGATE products * GROUPBY 1 @color REDUCE COUNT 0", **HEAVY)
    yield row("nearest", lambda s: ("FT.SEARCH", "points", "*=>[KNN 5 @at $at]", "PARAMS", 2, "at", vector(s.beyond),
                                    "NOCONTENT", "DIALECT", 2),
              fill=chain(once("FT.CREATE points PREFIX 1 point: SCHEMA at VECTOR FLAT 6 TYPE FLOAT32 DIM 32 DISTANCE_METRIC L2"),
                         each(lambda n: ("HSET", f"point:{n}", "at", vector(n)))), **HEAVY)


SUBJECTS = (strings, keyspace, bitmaps, hyperloglogs, hashes, sets, sorted_sets, lists, batches, tiny_collections,
            streams, places, transactions, scripts, messages, administration, documents, searches)
WORKLOADS = [workload for subject in SUBJECTS for workload in subject()]
