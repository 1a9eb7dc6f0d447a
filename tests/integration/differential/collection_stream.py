"""The random stream of commands on collections. As in command_stream.py, it depends on nothing but its seed.

A line of the tables is a weight and a form. In a form
    word       stands for itself, in random case       NAME   is an argument of CollectionGenerator.arguments()
    (a | b c)  is one of these                         [a | b c]  is one of these, or nothing
    {a b}      is repeated a few times, seldom often   {{a b}}    up to some hundred times, with elements from far
    <a b>      is repeated, behind the number of times ;      ends a command; SAME is the first key of the form
A form of one command is spoilt now and then, unless its weight is followed by "!".

Ranges by bytes are defined only if the names are in order, and places only for scores that GEOADD has made; so LEX and
GEO are keys that nothing else writes to. The same holds for HLL, whose bytes are not compared.
"""

import functools
import re

from command_stream import EXACT_MS, FLOATS, ODD_NUMBERS, Generator

HASHES = """
2 del HASH ; hset SAME {{MEMBER VALUE}}
8 (hset | hset | hmset) HASH {MEMBER VALUE}
3 hsetnx HASH MEMBER VALUE
6 (hget | hexists | hstrlen) HASH MEMBER
7 (hdel | hmget) HASH {MEMBER}
1 hdel HASH {{MEMBER}}
4 (hlen | hgetall | hkeys | hvals) HASH
4 hincrby HASH MEMBER NUMBER
4 hincrbyfloat HASH MEMBER FINITE
2 hrandfield HASH [DRAWS [withvalues]]
1 hscan HASH CURSOR [match PATTERN] [count COUNT]
"""

SETS = """
2 del SET ; sadd SAME ({{MEMBER}} | {{INTEGER}})
8 sadd SET ({MEMBER} | {INTEGER})
6 (srem | smismember) SET {MEMBER}
1 srem SET {{MEMBER}}
2 sismember SET MEMBER
3 (scard | smembers) SET
4 smove SET SET MEMBER
4 (sinter | sunion | sdiff) {SET}
4 (sinterstore | sunionstore | sdiffstore) SET {SET}
3 sintercard <SET> [limit COUNT]
3 (spop | srandmember) SET [DRAWS]
1 sscan SET CURSOR [match PATTERN] [count COUNT]
"""

SORTED_SETS = """
3 del ZSET ; zadd SAME {{QUARTER MEMBER}}
8 zadd ZSET {SCORE MEMBER}
5 zadd ZSET [nx | xx | xx | nx xx] [gt | lt | gt | lt | gt lt] [ch] ({SCORE MEMBER} | incr SCORE MEMBER)
3 zincrby ZSET SCORE MEMBER
5 (zrem | zmscore) ZSET {MEMBER}
1 zrem ZSET {{MEMBER}}
2 zscore ZSET MEMBER
3! (zrank | zrevrank) ZSET MEMBER
1 zcard ZSET
4 (zcount | zremrangebyscore) ZSET BOUND BOUND
2 zremrangebyrank ZSET INDEX INDEX
2 zrevrange ZSET INDEX INDEX [withscores]
4 (zrangebyscore | zrevrangebyscore) ZSET BOUND BOUND [withscores] [limit INDEX INDEX]
6 zrange ZSET (INDEX INDEX [[[limit INDEX INDEX]]] | BOUND BOUND byscore [limit INDEX INDEX]) [rev] [withscores]
3 zrangestore ZSET ZSET (INDEX INDEX | BOUND BOUND byscore [limit INDEX INDEX]) [rev]
3 (zpopmin | zpopmax) ZSET [COUNT]
2 zmpop <ZSET> (min | max) [count COUNT]
2 (bzpopmin | bzpopmax) {ZSET} TIMEOUT
1 bzmpop TIMEOUT <ZSET> (min | max) [count COUNT]
1 zadd ZSET 1 MEMBER ; ((bzpopmin | bzpopmax) ZSET SAME 0.01 | bzmpop 0.01 2 ZSET SAME (min | max) [count COUNT])
4 (zunion | zinter) <SOURCE> [weights WEIGHTS] [aggregate (sum | min | max)] [withscores]
4 (zunionstore | zinterstore) ZSET <SOURCE> [weights WEIGHTS] [aggregate (sum | min | max)]
3 (zdiff <SOURCE> [withscores] | zdiffstore ZSET <SOURCE>)
2 zintercard <SOURCE> [limit COUNT]
2 zrandmember ZSET [DRAWS [withscores]]
1 zscan ZSET CURSOR [match PATTERN] [count COUNT]
3! zadd LEX ({RANKED} | {RANKED} | {{RANKED}})
3 (zlexcount | zremrangebylex) LEX EDGE EDGE
3 (zrangebylex | zrevrangebylex) LEX EDGE EDGE [limit INDEX INDEX]
3 (zrange | zrangestore ZSET) LEX EDGE EDGE bylex [rev] [limit INDEX INDEX]
"""

LISTS = """
2 del LIST ; rpush SAME {{MEMBER}}
10 (lpush | rpush | lpush | rpush | lpushx | rpushx) LIST {MEMBER}
5 (lpop | rpop) LIST [COUNT]
1 llen LIST
3 lindex LIST INDEX
6 (lrange | lrange | ltrim) LIST INDEX INDEX
6! (lset | lrem) LIST POSITION MEMBER
3 linsert LIST (before | after) MEMBER MEMBER
4 lpos LIST MEMBER [rank RANK] [count COUNT] [maxlen COUNT]
4 (rpoplpush LIST LIST | lmove LIST LIST (left | right) (left | right))
2 lmpop <LIST> (left | right) [count COUNT]
2 (blpop | brpop) {LIST} TIMEOUT
2 (brpoplpush LIST LIST | blmove LIST LIST (left | right) (left | right)) TIMEOUT
1 blmpop TIMEOUT <LIST> (left | right) [count COUNT]
1 rpush LIST MEMBER ; ((blpop | brpop) LIST SAME 0.01 | blmpop 0.01 2 LIST SAME (left | right) [count COUNT])
1 rpush LIST MEMBER ; (brpoplpush SAME LIST | blmove SAME LIST (left | right) (left | right)) 0.01
"""

AROUND = "RADIUS UNIT [asc | desc] [count COUNT [[any]]]"
SEARCH = "(frommember MEMBER | fromlonlat PLACE) (byradius | bybox RADIUS) " + AROUND
WITH = "[withcoord] [withdist] [withhash]"
PLACES = f"""
1 del GEO ; geoadd SAME {{{{NEARBY MEMBER}}}}
4 geoadd GEO [[nx | xx | nx xx]] [ch] {{SITE MEMBER}}
3 (geopos | geohash) GEO {{MEMBER}}
2 geodist GEO MEMBER MEMBER [UNIT]
4 geosearch GEO {SEARCH} {WITH}
1 geosearchstore ZSET GEO {SEARCH} [storedist]
3 ((georadius | georadius_ro) GEO PLACE | (georadiusbymember | georadiusbymember_ro) GEO MEMBER) {AROUND} {WITH}
1 (georadius GEO PLACE | georadiusbymember GEO MEMBER) {AROUND} (store | storedist) ZSET
"""

COUNTERS = """
4 pfadd HLL ([{MEMBER}] | {MEMBER} | {{UNIQUE}})
4! (pfcount | pfcount | pfcount | pfmerge) {HLL}
1! (del | type | exists) HLL
"""

# If the value has no defined order, or weights are equal, the order of SORT ALPHA BY is undefined. Such commands are
# not sent.
SORTING = """
2 del NUMBERS ; ((rpush | sadd) SAME ({INTEGER} | {QUARTER} | {{INTEGER}}) | zadd SAME {QUARTER INTEGER})
2! (mset {WEIGHT QUARTER} | hset RECORD FIELD QUARTER | del WEIGHT RECORD)
3 (sort | sort_ro) NUMBERS [limit INDEX INDEX] [{get LOOKUP}] [asc | desc] [[store LIST]]
2 sort NUMBERS alpha [limit INDEX INDEX] [asc | desc] [[store LIST]]
3! sort NUMBERS by BY [limit INDEX INDEX] [{get LOOKUP}] [asc | desc] [[store LIST]]
1 del LIST ; rpush SAME {INTEGER} ; sort SAME by nosort [limit INDEX INDEX] [get LOOKUP] [desc] [store LIST]
1! sort SET by nosort [limit INDEX INDEX] [desc] store LIST
1! sort LEX by nosort [limit INDEX INDEX] [desc] [store LIST]
"""

KEYS = """
5! (type | exists | touch | pexpiretime | persist) ANY
3! (del | unlink) ANY
3! pexpireat ANY (LATER | LATER | LATER | 1)
3! (rename | renamenx | copy) (HASH HASH | SET SET | ZSET ZSET | LIST LIST)
3! copy (HASH HASH | SET SET | ZSET ZSET | LIST LIST) [[db 1]] replace
1! (move ANY 1 | dbsize | keys PATTERN)
2! dump (ANY | HASH | GEO | HLL | NUMBERS)
1! scan 0 type (hash | set | zset | list | string)
1 swapdb 0 1 ; move ANY 1 ; swapdb 1 0
2! ((get | getdel | getex | strlen | incr | bitcount) ANY | (mget | lcs) ANY ANY | getrange ANY 0 1 | bitfield ANY)
1! ((append | getset | setnx | msetnx | incrbyfloat | getbit | bitpos) ANY 1 | (setrange | setbit) ANY 1 1)
1! (set ANY INTEGER [nx | xx] [get] [keepttl] | mset ANY 1 | bitop or ANY ANY | pfcount ANY)
"""

# Redis 8 does not accept an empty element as a number.
BEFORE_8_0 = """
2 sort ANY [limit INDEX INDEX] [desc] [[store LIST]]
"""

SINCE_7_2 = """
3 (zrank | zrevrank) ZSET MEMBER [withscore]
1 hincrbyfloat HASH MEMBER FLOAT
1 del ANY ; (hset SAME {MEMBER 1} | sadd SAME ({MEMBER} | {INTEGER}) | zadd SAME {1 MEMBER}) ; object encoding SAME
"""

EXPIRY = "ex SECONDS | px MILLISECONDS | exat SECOND | pxat MILLISECOND"
SINCE_8_0 = f"""
6 (hexpire HASH SECONDS | hpexpire HASH MILLISECONDS) [nx | xx] fields <MEMBER>
8 (hexpireat HASH SECOND | hpexpireat HASH MILLISECOND) [nx | xx | gt | lt] fields <MEMBER>
12 (httl | hpttl | hexpiretime | hpexpiretime | hpersist | hgetdel) HASH fields <MEMBER>
5 hgetex HASH ([persist] | {EXPIRY}) fields <MEMBER>
3 (zunion | zinter) <SOURCE> [weights WEIGHTS] aggregate count [withscores]
3 (zunionstore | zinterstore) ZSET <SOURCE> [weights WEIGHTS] aggregate count
4 (bitcount BITS | bitpos BITS (0 | 1 | 1 | 2)) [(INDEX | a) [(INDEX | INDEX | b) [byte | bit | foo]]]
8 hsetex HASH [fnx | fxx] ([keepttl] | {EXPIRY}) fields <MEMBER VALUE>
1! hscan HASH 0 [match PATTERN] novalues
"""

# These forms need a server with Lua.
SCRIPTED = """
2! del SET ; sadd SAME ({MEMBER} | {{INTEGER}}) ; eval SORT_SCRIPT 1 SAME [limit INDEX INDEX] [desc] [alpha]
"""
SORT_SCRIPT = b"return redis.call('sort', KEYS[1], 'by', 'nosort', unpack(ARGV))"

# Commands that block on absent keys, and commands that may unblock them. A key that is listed before another one, or
# that is a destination, never has a wrong type, because the servers differ there on purpose.
WAITING = """(blpop | brpop) (l4 LIST | l5 l4) 0 | blmpop 0 1 LIST (left | right) [count 2] | blmove LIST n1 left right 0
    | (bzpopmin | bzpopmax) (z4 ZSET | z5 z4) 0 | bzmpop 0 1 ZSET (min | max) [count 2]"""
ARRIVING = """(lpush | rpush) (LIST | l4 | l5) {MEMBER} | zadd (ZSET | z4 | z5) {QUARTER MEMBER}
    | multi ; rpush LIST a b ; (lpop | del) LIST ; exec
    | rpush n2 {INTEGER} ; ((rename | copy | rpoplpush) n2 LIST | sort n2 alpha store l4)
    | zadd x1 {RANKED} ; (rename x1 ZSET | zunionstore z4 1 x1 | zrangestore z5 x1 0 1)"""

POOLS = {"HASH": b"h1 h2 h3", "SET": b"s1 s2 s3", "ZSET": b"z1 z2 z3", "LIST": b"l1 l2 l3"}
RESERVED = {"LEX": b"x1 x2", "GEO": b"g1 g2", "HLL": b"p1 p2 p3", "NUMBERS": b"n1 n2"}
TEXT = b"text"  # the wrong type for these; it is set before each use
ANY = b" ".join(POOLS.values()).split()
ALL_KEYS = ANY + b" ".join(RESERVED.values()).split()

BLOCKING = set(b"blpop brpop blmove brpoplpush blmpop bzpopmin bzpopmax bzmpop".split())
DRAWING = set(b"spop srandmember hrandfield zrandmember".split())
PROBED = DRAWING | set(b"scan hscan sscan zscan dump".split())
DOUBTFUL = {b"ltrim", b"hsetex"}  # may change nothing, but Redis still fires WATCH
# may change the key, but Redis does not fire WATCH
UNWATCHED = set(b"xgroup xreadgroup xack xclaim xautoclaim xsetid xackdel xdelex".split())
TIMED = set(b"hexpire hpexpire hexpireat hpexpireat hgetex hsetex".split())

MEMBERS = b"a b c ab 1 2 3 -7".split()
ODD_MEMBERS = [b"", b"\xff\x00\r\n", b"01", b"1.0", b"9223372036854775807", b"-9223372036854775808", b"65536"]
ODD_MEMBERS += [b"9223372036854775808"] + [b"x" * size for size in (64, 65, 127, 128, 255, 256, 257, 9000)]
ODD_SCORES = b"inf -inf +inf nan 0.1 -0.1 1e-5 1e17 1e21 1e308 1e400 3.14159 9007199254740993 .5 5. +1.5 1x".split()
NO_PLACES = [b"181 0", b"0 86", b"x 0", b"0 nan"]
ODD_PLACES = NO_PLACES + [b"0 0", b"180 85.05112878", b"-180 -85.05112878"]
SPOILERS = b"foo nx ch limit withscores withvalues rev weights left min match store asc".split()
BRACKETS = {"(": ")", "[": "]", "{": "}", "{{": "}}", "<": ">"}


def read(tokens, closing):
    """Parses the choices up to a closing bracket. Each is a list of tokens and of pairs (opening bracket, choices)."""
    choices = [[]]
    for token in tokens:
        if token == closing:
            break
        if token == "|":
            choices.append([])
        else:
            choices[-1].append((token, read(tokens, BRACKETS[token])) if token in BRACKETS else token)
    return choices


@functools.cache
def choices_of(form):
    return read(iter(re.findall(r"{{|}}|[\w.]+|\S", form)), None)


class Key(bytes):
    """An argument that is never corrupted, so that every key is used as its name says."""


class CollectionGenerator(Generator):
    """Makes the commands that a version of Redis has."""

    def __init__(self, seed, version=(8, 0), has_scripts=False):
        self.version = version
        self.has_scripts = has_scripts
        self.made = []  # the commands of the form at hand
        self.is_far = False  # within {{ }}
        self.counted = 0  # the last < >
        super().__init__(seed)

    # Arguments

    def arguments(self):
        """Returns, for each NAME, a function that makes a word or a list of words."""
        between = lambda low, high, form=b"%d": lambda: form % self.between(low, high)
        among = lambda text: lambda: self.pick(text.split())
        mostly = lambda make, others: lambda: self.pick(others) if self.chance(6) else make()
        key = lambda make: lambda: Key(make())
        return {
            **{name: key(mostly(among(pool), ANY + [b"absent"])) for name, pool in POOLS.items()},
            **{name: key(mostly(among(pool), [TEXT])) for name, pool in RESERVED.items()},
            "ANY": key(lambda: self.pick(ANY)),
            "SOURCE": key(mostly(among(POOLS["ZSET"] + b" s1"), ANY)),
            "SAME": lambda: self.made[0][1],
            "MEMBER": self.member,
            "RANKED": self.ranked,
            "BITS": key(mostly(among(b"absent " + TEXT), ANY)),
            "SORT_SCRIPT": lambda: SORT_SCRIPT,
            "UNIQUE": between(0, 10**12),
            "INTEGER": lambda: b"%d" % (self.between(-500, 500) if self.is_far else self.between(0, 9)),
            "VALUE": lambda: self.member() if self.is_far else self.value(),
            "NUMBER": self.number,
            "FLOAT": self.float,
            "FINITE": lambda: self.pick([each for each in FLOATS if b"inf" not in each]),
            "INDEX": mostly(lambda: b"%d" % self.small_or_large(), ODD_NUMBERS),
            "POSITION": mostly(lambda: b"%d" % self.small_or_large(), [b"x", b"2147483647"]),
            "RANK": mostly(between(-3, 3), [b"x", b"9223372036854775807", b"-9223372036854775807"]),
            "COUNT": mostly(lambda: b"%d" % abs(self.small_or_large()), ODD_NUMBERS),
            "DRAWS": mostly(lambda: b"%d" % self.small_or_large(), [b"x", b"", b"2147483648", b"9223372036854775807"]),
            "CURSOR": mostly(among(b"0"), [b"x", b"7", b"18446744073709551616"]),
            "PATTERN": self.pattern,
            "TIMEOUT": mostly(among(b"0 1 0.01 1e3"), [b"-1", b"-0.5", b"x", b"", b"nan"]),
            "QUARTER": self.quarter,
            "SCORE": mostly(self.quarter, ODD_SCORES + [b"", b" 1"]),
            "WEIGHTS": lambda: [mostly(among(b"1 2 0.5 -1"), b"0 inf -inf x".split())() for _ in range(self.counted)],
            "BOUND": mostly(self.bound, ODD_SCORES + [b"[1", b"((1"]),
            "EDGE": mostly(self.edge, [b"a", b"", b"+a", b"-a"]),
            "NEARBY": lambda: self.nearby().split(),
            "SITE": lambda: mostly(self.nearby, NO_PLACES)().split(),  # no two at the same distance
            "PLACE": lambda: mostly(self.nearby, ODD_PLACES)().split(),
            "RADIUS": mostly(lambda: b"%.3f" % 10 ** self.random.uniform(1, 4.5), [b"0", b"-1", b"x"]),
            "UNIT": mostly(among(b"km km KM mi m ft"), [b"yd"]),
            "WEIGHT": between(0, 9, b"w_%d"),
            "RECORD": between(0, 9, b"r_%d"),
            "FIELD": among(b"f g"),
            "BY": among(b"w_* w_* r_*->f r_* none_*"),
            "LOOKUP": among(b"# w_* r_*->f r_*->g r_* w_*->f r_*-> w_1"),
            "LATER": between(EXACT_MS, 2**46),
            "SECONDS": lambda: self.field_time(10**6, 10**9, b"0"),
            "MILLISECONDS": lambda: self.field_time(10**9, 10**12, b"0"),
            "SECOND": lambda: self.field_time(EXACT_MS // 1000, EXACT_MS // 1000 + 5, b"1"),
            "MILLISECOND": lambda: self.field_time(EXACT_MS, 2**46 - 1, b"1"),
        }

    def between(self, low, high):
        return self.pick(range(low, high + 1))

    def small_or_large(self):
        return self.between(-4, 5) if self.chance(80) else self.between(-200, 200)

    def key(self):
        return self.pick(ALL_KEYS)

    def member(self):
        if self.chance(90 if self.is_far else 15):
            return b"m%d" % self.between(0, 700)
        return self.pick(ODD_MEMBERS if self.chance(8) else MEMBERS)

    def ranked(self):
        """Returns a score and a member. The scores ascend with the names, and many are equal."""
        member = self.member()
        return [b"%d" % int.from_bytes(member[:2].ljust(2, b"\0"), "big"), member]

    def quarter(self):
        """Returns one of a few numbers, so that scores are often equal."""
        return b"%g" % (self.between(-20, 40) / 4)

    def bound(self):
        return self.pick((b"", b"", b"(")) + (self.pick((b"-inf", b"+inf")) if self.chance(30) else self.quarter())

    def edge(self):
        return self.pick((b"-", b"+")) if self.chance(35) else self.pick((b"[", b"(")) + self.member()

    def nearby(self):
        """Returns a position in Sicily, at the date line, or near a pole."""
        longitude, latitude = self.pick(((14, 38), (14, 38), (178, 0), (-178, 0), (60, 83)))
        return b"%.6f %.6f" % (longitude + self.random.uniform(-2, 2), latitude + self.random.uniform(-2, 2))

    def field_time(self, low, high, past):
        if self.chance(80):
            return b"%d" % self.between(low, high)
        return past if self.chance(60) else self.pick((b"0", b"-1", b"x", b"1.5", b"%d" % 2**48, b"%d" % (2**63 - 1)))

    # Forms

    def forms(self):
        text = HASHES + SETS + SORTED_SETS + LISTS + PLACES + COUNTERS + SORTING + KEYS
        text += SCRIPTED * (self.has_scripts and self.version >= (8, 0))
        return text + SINCE_7_2 * (self.version >= (7, 2)) + (SINCE_8_0 if self.version >= (8, 0) else BEFORE_8_0)

    def table(self):
        self.names = self.arguments()
        rows = re.findall(r"(?m)^(\d+)(!?) (.*)", self.forms())
        return [(int(weight), (form, not mark)) for weight, mark, form in rows]

    def make(self, form):
        self.made = [[]]
        self.expand(choices_of(form))
        return self.made

    def expand(self, choices):
        for part in self.pick(choices):
            if isinstance(part, tuple):
                self.repeat(*part)
            elif part == ";":
                self.made.append([])
            elif part.isupper():
                made = self.names[part]()
                self.made[-1] += made if isinstance(made, list) else [made]
            else:
                self.made[-1].append(self.word(part.encode()) if part.isalpha() and self.chance(20) else part.encode())

    def repeat(self, bracket, choices):
        if bracket in "([":
            times = int(bracket == "(" or self.chance(50))
        elif bracket == "{{":
            times = self.between(10, self.pick((40, 40, 200, 200, 900)))
        else:
            times = self.between(15, 70) if self.chance(1) else self.between(1, 4)
        if bracket == "<":
            self.counted = times
            self.made[-1].append(b"%d" % times if self.chance(96) else self.pick((b"0", b"-1", b"1", b"x", b"1000")))
        self.is_far = bracket == "{{"
        for _ in range(times):
            self.expand(choices)
        self.is_far = False

    # Commands

    def spoil(self, command):
        """Truncates the command, or drops, adds or replaces an argument after its keys."""
        if self.chance(25):
            del command[self.between(1, len(command) - 1) :]
            return
        first = 1 + max(at for at, word in enumerate(command) if isinstance(word, Key))
        at = self.between(first, len(command))
        words = SPOILERS if command[0].lower() in TIMED | PROBED | BLOCKING or self.chance(70) else ODD_NUMBERS
        if command[0].lower() == b"lpos" and self.version < (7, 2):  # Older versions do not refuse this rank.
            words = [word for word in words if word != b"%d" % -(2**63)]
        command[at : at + self.between(0, 1)] = [self.pick(words)] * self.between(0, 1)

    def form(self):
        """Returns the commands of one form."""
        form, may_spoil = self.pick(self.makers)
        self.make(form)
        if may_spoil and len(self.made) == 1 and self.chance(8):
            self.spoil(self.made[0])
        if self.made[-1][0].lower().startswith(b"sort"):
            # SORT in Redis mistakes the overflow of an earlier command for its own, until another number has been
            # parsed.
            self.made.insert(0, [b"incrbyfloat", b"zero", b"0"])
        if any(TEXT in command for command in self.made):
            self.made.insert(0, [b"set", TEXT, b"v"])
        return self.made

    def step(self):
        """Returns the commands of one form. A command that might block is put into a transaction, where it cannot."""
        commands = self.form()
        return [[b"multi"], *commands, [b"exec"]] if commands[0][0].lower() in BLOCKING else commands

    def plain(self, make, without=frozenset()):
        """Returns commands from `make`, without probes and without SWAPDB, which WATCH treats as a change."""
        without = without | PROBED | {b"swapdb"}
        while True:
            commands = make()
            if not any(command[0].lower() in without for command in commands):
                return commands

    def transaction(self):
        commands = []
        if self.chance(30):
            commands = [[b"watch", self.key(), self.key()], *self.plain(self.step, DOUBTFUL | UNWATCHED)]
        commands.append([b"multi"])
        for _ in range(self.between(1, 60 if self.chance(5) else 8)):
            commands += self.plain(self.form, {b"multi"})
        return commands + [[b"discard"] if self.chance(5) else [b"exec"]]

    def next(self):
        if self.chance(0.5):
            return [[b"hello", self.pick((b"2", b"3"))]]
        return self.transaction() if self.chance(3) else self.step()
