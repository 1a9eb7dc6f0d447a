"""The part of differential.py for collections. It compares replies, contents, and the notifications of each command."""

import re
import time

from collection_stream import ALL_KEYS, ARRIVING, DOUBTFUL, DRAWING, PROBED, RESERVED, UNWATCHED, WAITING
from command_stream import encode
from replies import COMPARE, elements, has_word, kind_of, pairs, parse, same_members, text_of
from side_by_side import TIMEOUT_S, Difference, Run

# Deliberate differences, as in differential.py. These apply to every version of Redis.
DELIBERATE = [
    (
        "A write that leaves all as it was is no change for who watches the key.",
        ["RPUSH k a", "WATCH k", "LTRIM k 0 -1", "MULTI", "EXEC"],
        b"*-1\r\n",
        b"*0\r\n",
    ),
    (
        "A score of zero has no sign; Redis keeps it in large sorted sets only.",
        ["ZADD k 1 " + "x" * 65, "ZADD k -0 a", "ZSCORE k a"],
        b"$2\r\n-0\r\n",
        b"$1\r\n0\r\n",
    ),
    (
        "OBJECT ENCODING follows from what the value holds, not from what it once held.",
        ["SADD k 1 " + "x" * 65, "SREM k " + "x" * 65, "OBJECT ENCODING k"],
        b"$9\r\nhashtable\r\n",
        b"$6\r\nintset\r\n",
    ),
]

# The commands that read a whole value. The key is inserted after the first word.
WHOLE = {
    b"hash": [b"hgetall"],
    b"set": [b"smembers"],
    b"zset": [b"zrange", b"0", b"-1", b"withscores"],
    b"list": [b"lrange", b"0", b"-1"],
    b"string": [b"get"],
    b"none": [b"exists"],
}
DRAWN_FROM = {b"h": b"hash", b"s": b"set", b"z": b"zset"}  # by the first letter of the command
WITH_SCORES = b"""zadd zincrby zscore zmscore zrange zrevrange zrangebyscore zrevrangebyscore zpopmin zpopmax zmpop
    bzpopmin bzpopmax bzmpop zunion zinter zdiff zrank zrevrank""".split()
WITH_PLACES = b"geopos geosearch georadius georadius_ro georadiusbymember georadiusbymember_ro".split()


def read_all(kind, key):
    return [WHOLE[kind][0], key, *WHOLE[kind][1:]]


def head(raw):
    return raw[: raw.index(b"\r\n")]


def is_nested(raw):
    return kind_of(raw) in b"*~%"


def leaves(raw):
    return [leaf for part in elements(raw) for leaf in leaves(part)] if is_nested(raw) else [raw]


def each(rule):
    """Returns a rule for replies of the same shape whose strings and numbers are identical or satisfy `rule`."""

    def compare(command, ours, theirs):
        if ours == theirs:
            return True
        if is_nested(ours):
            parts = zip(elements(ours), elements(theirs))
            return head(ours) == head(theirs) and all(compare(command, *both) for both in parts)
        return kind_of(ours) == kind_of(theirs) and rule(command, ours, theirs)

    return compare


def number_of(raw):
    try:
        return float(text_of(raw))
    except ValueError:
        return float("nan")


def same_pairs(_, ours, theirs):
    """Compares replies of HGETALL, whose order is undefined."""
    return head(ours) == head(theirs) and sorted(pairs(elements(ours))) == sorted(pairs(elements(theirs)))


def same_score(_, ours, theirs):
    """Redis 7.0 writes 17 digits. Later versions write as few as needed, except in ZSCAN of a large set."""
    return number_of(ours) == number_of(theirs)


def same_zero(_, ours, theirs):
    return (text_of(ours), text_of(theirs)) == (b"0", b"-0")


def same_coordinate(_, ours, theirs):
    """Redis 7 writes 17 decimals, and Redis 8 writes as few as needed."""
    return text_of(ours) == (b"%.17f" % number_of(theirs)).rstrip(b"0").rstrip(b".")


def same_greeting(command, ours, theirs):
    """Compares replies of HELLO, in which Redis 8 lists a module."""
    return head(ours) == head(theirs) and elements(ours)[:6] == elements(theirs)[:6]


same_shape = each(lambda _, ours, theirs: b"$-1\r\n" not in (ours, theirs))


def rules_for(version):
    rules = {**COMPARE, b"hgetall": same_pairs, b"hello": same_greeting, b"zscan": each(same_score)}
    rules.update(dict.fromkeys(b"hkeys hvals smembers sinter sunion sdiff".split(), same_members))
    rules.update({b"h" + name: each(COMPARE[name]) for name in (b"ttl", b"pttl", b"expiretime", b"pexpiretime")})
    rules.update(dict.fromkeys(DRAWING, same_shape))
    rules.update(dict.fromkeys(WITH_SCORES, each(same_score if version < (7, 2) else same_zero)))
    if version >= (8, 0):
        rules.update(dict.fromkeys(WITH_PLACES, each(same_coordinate)))
    return rules


def told(connection):
    """Turns the pushed messages into one text: the changes in order, missed or created keys, and invalidated keys."""
    pushes = [parse(raw)[0] for raw in connection.pushes]
    connection.pushes.clear()
    events = [text_of(push[2]) + b" " + text_of(push[3]) for push in pushes if text_of(push[0]) == b"pmessage"]
    events.sort(key=lambda event: event if re.search(rb":(keymiss|new) ", event) else b"")
    invalid = {text_of(key) for push in pushes if text_of(push[0]) == b"invalidate" for key in push[1]}
    return b", ".join(events + [b"invalid " + key for key in sorted(invalid)])


def blocked(connection):
    return int(re.search(rb"\nblocked_clients:(\d+)", connection.ask("info", "clients"))[1])


def until_blocked(session, count, story):
    end = time.monotonic() + TIMEOUT_S
    while any(blocked(connection) != count for connection in session):
        if time.monotonic() > end:
            raise Difference("%r clients wait, not %d, after %r" % (list(map(blocked, session)), count, story))


class CollectionRun(Run):
    probed = PROBED

    def __init__(self, ours, theirs, generator):
        super().__init__(ours, theirs, generator)
        self.rules = rules_for(generator.version)

    def everything(self, count):
        self.batch(self.sessions[0], [[b"hello", b"3"], [b"flushall"]])
        self.deliberate(DELIBERATE)
        self.effects(count // 7)
        self.waits(count // 5)
        while self.compared < count:
            self.commands(min(count, self.compared + 5000))
            self.contents()

    def whole(self, session, key):
        kind = text_of(self.batch(session, [[b"type", key], [b"pexpiretime", key]])[0])
        is_counter = key in RESERVED["HLL"].split()
        (content,) = self.batch(session, [[b"pfcount", key] if is_counter else read_all(kind, key)])
        if kind == b"hash" and self.generator.version >= (8, 0):
            fields = [text_of(field) for field in elements(content)[::2]]
            self.batch(session, [[b"hpexpiretime", key, b"fields", b"%d" % len(fields), *fields]])

    def probe(self, session, command):
        if len(command) == 1:
            self.batch(session, [command])
        elif command[0].lower() in DRAWING:
            self.draw(session, command)
        elif command[0].lower() == b"dump":
            self.travel(session, command[1])
        else:
            self.scan(session, command)

    def travel(self, session, key):
        """Each server continues with the value that the other one has dumped."""
        if self.batch(session, [[b"exists", key]]) == [b":0\r\n"]:
            return
        ours, theirs = ([b"restore", key, b"0", text_of(one.send([b"dump", key])), b"replace"] for one in session)
        replies = session[0].send(theirs), session[1].send(ours)
        if set(replies) != {b"+OK\r\n"}:
            self.fail(theirs + ours, *replies)
        self.whole(session, key)

    def draw(self, session, command):
        """Checks random elements. There are as many as from Redis, all are in the value, and none repeats unless the
        command allows it.
        """
        name, key = command[0].lower(), command[1]
        kind = DRAWN_FROM[name[:1]]
        data = encode(read_all(kind, key)) + encode(command)
        (content, ours), (their_content, theirs) = (connection.exchange(data, 2) for connection in session)
        self.check(read_all(kind, key), content, their_content)
        self.check(command, ours, theirs)
        if ours == theirs:
            return
        there, drawn = leaves(content), leaves(ours)
        if has_word(command[3:], b"withvalues", b"withscores"):
            there, drawn = pairs(there), pairs(drawn)
        elif kind != b"set":
            there = there[::2]
        may_repeat = len(command) > 2 and int(command[2]) < 0
        if not set(drawn) <= set(there) or not (may_repeat or len(set(drawn)) == len(drawn)):
            self.fail(command, ours, theirs)
        if name == b"spop":  # Redis must remove the same elements.
            for undo, reply in ((b"sadd", theirs), (b"srem", ours)):
                session[1].send([undo, key, *map(text_of, leaves(reply))])
            self.whole(session, key)

    def waits(self, count):
        """Clients block, elements arrive, and the remaining clients are unblocked. Each must get the same from both
        servers.
        """
        actor, *waiters = (self.open_session() for _ in range(6))
        self.batch(waiters[0], [[b"hello", b"3"]])
        numbers = [[text_of(connection.ask("client", "id")) for connection in waiter] for waiter in waiters]
        while self.compared < count:
            self.batch(actor, [[b"flushall"]])
            story = []
            for waiter in waiters:
                story += self.generator.make(WAITING)
                for connection in waiter:
                    connection.exchange(encode(story[-1]), 0)
                until_blocked(actor, len(story), story)
            for _ in range(4):
                commands = self.generator.make(ARRIVING)
                story += commands
                self.batch(actor, commands)
                until_blocked(actor, blocked(actor[1]), story)
            for waiter, both, command in zip(waiters, numbers, story):
                for connection, number in zip(actor, both):
                    connection.send([b"client", b"unblock", number])
                self.check(command, *(connection.exchange(b"", 1)[0] for connection in waiter))
            self.database(actor)

    def effects(self, count):
        """Compares the effects of each command: keyspace events, hits and misses, whether a WATCH on one of its keys
        fires, and the invalidations for a client that caches all keys and for one that caches what these commands have
        read.
        """
        actor, observer = self.open_session(), self.open_session()
        tracking = [b"client", b"tracking", b"on"]
        self.batch(actor, [[b"hello", b"3"], tracking, [b"config", b"set", b"notify-keyspace-events", b"EAmn"]])
        self.batch(observer, [[b"hello", b"3"], tracking + [b"bcast"]])
        for connection in observer:
            connection.exchange(b"psubscribe *\r\nping\r\n", 1)
            connection.pushes.clear()
        while self.compared < count:
            self.effects_of(self.generator.plain(self.generator.step), actor, observer)
        self.batch(actor, [[b"config", b"set", b"notify-keyspace-events", b""], [b"reset"]])
        self.batch(observer, [[b"reset"]])

    def effects_of(self, commands, actor, observer):
        name = commands[-1][0].lower()
        key = self.generator.pick([word for command in commands for word in command if word in ALL_KEYS] or ALL_KEYS)
        dump = lambda: [connection.send([b"dump", key]) for connection in observer][0]
        before = name in DOUBTFUL and dump()
        self.batch(observer, [[b"watch", key], [b"config", b"resetstat"]])
        # PFCOUNT caches its result in the value, which invalidates the reply at once in BlitzDB but not in Redis.
        self.batch(observer if name == b"pfcount" else actor, commands)
        if name in DOUBTFUL and dump() == before:
            self.batch(observer, [[b"unwatch"]])
            for connection in observer:  # No key was created and removed at once, either.
                connection.pushes = [push for push in connection.pushes if b":new\r\n" not in push]
        if any(command[0].lower() in UNWATCHED for command in commands):
            self.batch(observer, [[b"unwatch"]])
        seen = []
        for acting, observing in zip(actor, observer):
            acting.ask("ping")
            _, watched, stats = observing.exchange(b"multi\r\nexec\r\ninfo stats\r\n", 3)
            counted = b", ".join(re.findall(rb"keyspace_(?:hits|misses):\d+", stats))
            seen.append(b"%s; the reader: %s; %s; EXEC: %s" % (told(observing), told(acting), counted, watched))
        if seen[0] != seen[1]:
            self.fail(commands, *seen)
