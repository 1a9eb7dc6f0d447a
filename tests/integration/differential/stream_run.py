"""The part of differential.py about streams. The forms are written as in collection_stream.py."""

import re

from collection_run import CollectionRun, each, head, is_nested
from collection_stream import ANY, CollectionGenerator, Key
from replies import TOLERANCE_MS, elements, kind_of, pairs, text_of

# An entry is idle either very briefly or for days, and the idle limits lie in between.
STREAMS = """
4 del STREAM ; xgroup create SAME g 0 mkstream ; xgroup create SAME h 0 {; xadd SAME NEW f v}
1 xlen STREAM {{; xadd SAME NEW f INTEGER}}
20 xadd STREAM [[nomkstream]] (NEW | NEW | NEW | ID) {MEMBER VALUE}
3 xadd STREAM POLICY (maxlen [=] COUNT | minid [=] ID) [[[limit COUNT]]] NEW f v
2 xtrim STREAM (maxlen [=] COUNT | minid [=] ID) [[[limit COUNT | minid ID]]] POLICY
1! xtrim STREAM (maxlen ~ (0 | 100000) | minid ~ 0) [limit 0]
1 del STREAM {; xadd SAME [maxlen ~ COUNT | minid ~ ID] NEW f LARGE} ; xtrim SAME (maxlen ~ COUNT | minid ~ ID) [limit COUNT]
4 xdel STREAM {ID}
1 xlen STREAM
8 (xrange STREAM FIRST LAST | xrevrange STREAM LAST FIRST) [count COUNT]
8 xread [count COUNT] [[[[noack | group g c]]]] streams (STREAM AFTER | STREAM STREAM AFTER AFTER)
14 xreadgroup group GROUP CONSUMER [count COUNT] [[noack]] streams (STREAM NEXT | STREAM STREAM NEXT NEXT)
1 multi ; (xread block (0 | 7 | x) streams STREAM AFTER | xreadgroup group GROUP c block 0 streams STREAM NEXT) ; exec
5 xack STREAM GROUP {ID}
6 xgroup create STREAM GROUP (ID | 0 | $) [mkstream] [[entriesread READ]]
3 xgroup setid STREAM GROUP (ID | 0 | $) [[entriesread READ]]
1 xgroup destroy STREAM GROUP
3 xgroup (createconsumer | delconsumer) STREAM GROUP CONSUMER
8 xpending STREAM GROUP [[idle IDLE] FIRST LAST COUNT [CONSUMER]]
6! xclaim STREAM GROUP CONSUMER IDLE {ID} [idle AGE | time AGE] [retrycount COUNT] [force] [justid] [[lastid ID]]
5! xautoclaim STREAM GROUP CONSUMER IDLE FIRST [count COUNT] [justid] [[[[foo]]]]
8 xinfo (stream STREAM [full [count COUNT]] | groups STREAM | consumers STREAM GROUP)
2! (type | exists | object encoding | llen | get | sort | sunion | zunion 1 | hlen) STREAM
1! (copy STREAM STREAM replace | rename STREAM STREAM | pexpireat STREAM LATER | scan 0 type stream)
1! (set h1 v | del h1 ; sadd h1 1)
"""
# Redis 7.0 rejects a payload with the active time of a consumer, and accepts any timeout however long.
SINCE_7_2 = """
1 multi ; xread block COUNT streams STREAM AFTER ; exec
1! dump STREAM
2 xsetid STREAM (ID | ID | 18446744073709551615) [entriesadded (1000 | 0 | x)] [maxdeletedid ID]
"""
SINCE_8_2 = """
8 (xdelex STREAM | xackdel STREAM GROUP) POLICY ids <ID>
"""

KEYS = [b"s1", b"s2", b"s3"]
GREATEST = b"18446744073709551615"
ODD_IDS = [b"", b"1- 2", GREATEST + b"-" + GREATEST, b"3-" + GREATEST, *b"0 0-0 - x 1- -1 1-2-3 01-02 +1 (1".split()]
ODD_IDS += [b"18446744073709551616"]

FILL = ["XADD k %d f v" % ms for ms in (1, 2, 3, 4, 5)]
DELIBERATE = [
    (
        "An id does not end at a zero byte.",
        [*FILL, "XDEL k 1\x00"],
        b":1\r\n",
        b"-ERR Invalid stream ID specified as stream command argument\r\n",
    ),
    (
        "A change of groups or of the last id is a change for who watches the key.",
        [*FILL, "WATCH k", "XGROUP CREATE k g 0", "MULTI", "EXEC"],
        b"*0\r\n",
        b"*-1\r\n",
    ),
    (
        "The steps of trimming with ~ begin at the first entry that is left, not at a stored node.",
        [*("XADD k %d f v" % ms for ms in range(1, 151)), "XTRIM k MAXLEN 100", "XTRIM k MAXLEN ~ 10"],
        b":50\r\n",
        b":0\r\n",
    ),
]


class StreamGenerator(CollectionGenerator):
    """Uses explicit ids that grow slowly, so that most recent ids exist in some stream."""

    clock = 0
    spoilt = None

    def forms(self):
        return STREAMS + SINCE_7_2 * (self.version >= (7, 2)) + SINCE_8_2 * (self.version >= (8, 2))

    def arguments(self):
        among = lambda text: lambda: self.pick(text.split())
        often = lambda text, percent: lambda: among(text)() if self.chance(percent) else self.recent()
        bound = lambda end: lambda: end if self.chance(50) else self.pick((b"", b"(")) + self.recent()
        is_new = self.version >= (8, 2)
        return {
            **super().arguments(),
            "STREAM": lambda: Key(self.pick(ANY[:2]) if self.chance(5) else self.key()),
            "NEW": self.new,
            "ID": self.recent,
            "FIRST": bound(b"-"),
            "LAST": bound(b"+"),
            "AFTER": often(b"0 0 $ $ >" + b" + +" * is_new, 40),
            "NEXT": often(b"> " * 12 + b"0 0 $" + b" +" * is_new, 85),
            "GROUP": lambda: self.pick((b"g", b"g", b"g", b"g", b"h", b"h", b"")),
            "CONSUMER": lambda: self.pick((b"c", b"c", b"cc", b"d", b"", b"\xff\x00")),
            "READ": among(b"0 0 -1 -2 x" + b" 1 7 1000" * is_new),
            "LARGE": lambda: b"v" * 5000,  # a node of Redis holds one such entry
            "IDLE": among(b"0 0 0 0 -5 100000000 100000000 x"),
            "AGE": among(b"0 200000000 200000000 -1 9000000000000 x"),
            "POLICY": lambda: self.pick((b"", b"keepref", b"delref", b"acked")).split() * is_new,
        }

    def key(self):
        return self.pick(KEYS)

    def new(self):
        self.clock += self.chance(5 if self.is_far else 25)
        return b"%d-*" % self.clock

    def recent(self):
        if self.chance(3):
            return self.pick(ODD_IDS)
        return b"%d" % max(0, self.clock - self.between(0, 5)) + self.pick((b"", b"-0", b"-1", b"-1", b"-2"))

    def spoil(self, command):
        self.spoilt = command
        super().spoil(command)
        command[:] = [b"x" if word == b"1\x00" else word for word in command]

    def form(self):
        """Redis 7.0 creates a consumer only when it gets an entry, so for that version the consumer is created first."""
        commands = super().form()
        for command in commands.copy() if self.version < (7, 2) else []:
            if command[0].lower() in (b"xclaim", b"xautoclaim", b"xreadgroup"):
                keys = [word for word in command if isinstance(word, Key)]
                commands[:0] = [[b"xgroup", b"createconsumer", key, *command[2:4]] for key in keys]
        return commands


def same_time(_, ours, theirs):
    times = [int(text_of(raw)) for raw in (ours, theirs)]
    return min(times) >= 0 and abs(times[0] - times[1]) <= TOLERANCE_MS


def same_pending(_, ours, theirs):
    """The second-to-last field of each row is a time."""
    if head(ours) != head(theirs) or not all(map(is_nested, elements(ours))):
        return False
    rows = zip(map(elements, elements(ours)), map(elements, elements(theirs)))
    return all(a[:-2] + a[-1:] == b[:-2] + b[-1:] and same_time(_, a[-2], b[-2]) for a, b in rows)


def same_info(version):
    """Compares XINFO on the fields of Redis 7.2 that the other server has. Redis 7.0 defines idle differently, and
    miscounts the entries that a consumer group has read once they are trimmed.
    """
    unshared = rb"radix-|idmp-|[pi]ids-|nacked-"
    unshared += rb"|inactive|active-time|idle|seen-time|lag|entries-read" * (version < (7, 2))
    fields = lambda raw: [pair for pair in pairs(elements(raw)) if not re.match(unshared, text_of(pair[0]))]

    def compare(name, ours, theirs):
        if name in (b"idle", b"inactive", b"seen-time", b"active-time"):
            return each(same_time)(name, ours, theirs)
        if name == b"lag" and theirs == b":-1\r\n":  # The library reserves -1 for a lag that is not known.
            return ours in (b"_\r\n", b"$-1\r\n")
        if name == b"recorded-first-entry-id" and text_of(theirs) == b"%d-%d" % (2 ** 64 - 1, 2 ** 64 - 1):
            return text_of(ours) in (b"0-0", text_of(theirs))  # Redis 8.8 sometimes reports this ID for an empty stream.
        if ours == theirs or not is_nested(ours) or kind_of(ours) != kind_of(theirs):
            return ours == theirs
        if name in (b"groups", b"consumers"):
            parts = zip(elements(ours), elements(theirs))
            return head(ours) == head(theirs) and all(compare(b"stream", *both) for both in parts)
        if name == b"stream":
            mine, other = dict(fields(ours)), dict(fields(theirs))
            return list(mine) == list(other) and all(compare(text_of(key), mine[key], other[key]) for key in mine)
        return name == b"pending" and same_pending(name, ours, theirs)

    return lambda command, ours, theirs: compare(command[1].lower(), ours, theirs)


class StreamRun(CollectionRun):
    def __init__(self, ours, theirs, generator):
        super().__init__(ours, theirs, generator)
        self.rules.update({b"xinfo": same_info(generator.version), b"xpending": same_pending})

    def everything(self, count):
        self.batch(self.sessions[0], [[b"hello", b"3"], [b"flushall"]])
        self.deliberate(DELIBERATE)
        self.effects(count // 5)
        self.commands(count)
        self.contents()

    def check(self, command, ours, theirs):
        """Each version has a different error text for a missing id."""
        is_reworded = self.generator.version != (7, 2) and ours[:15] == theirs[:15] == b"-ERR Unbalanced"
        super().check(command, ours, ours if is_reworded else theirs)

    def effects_of(self, commands, actor, observer):
        """The keys of a malformed XREAD count as read in BlitzDB, but not in Redis."""
        if commands[0] is not self.generator.spoilt or commands[0][0].lower() != b"xread":
            super().effects_of(commands, actor, observer)

    def whole(self, session, key):
        self.batch(session, [[b"type", key], [b"pexpiretime", key], [b"xinfo", b"stream", key, b"full", b"count", b"0"]])
