#!/usr/bin/python3
"""Everything that reaches a client unasked: publications, keyspace events, invalidations, what MONITOR shows.

    pushes.py --server build/dev/bin/blitzdb-server [--redis redis-server] [case...]

The same steps are taken at redis-server and at our server, with several threads, and every reply and every push must be
the same, in the same order for each connection. Nothing is waited for by time: a connection that has to have got
everything asks for a PONG and reads until it comes. Cases on many connections at once follow, for our server alone.
"""

import argparse
import re
import shutil
import socket
import sys
import threading

from attack_tools import wait_until
from redis_process import RedisProcess, redis_version
from server_process import ServerProcess
from wire import connect, encode, expect, receive_rest

THREADS = 3


class Push(tuple):
    """A message of RESP3 that is no reply."""


class Connection:
    """One connection that tells replies and pushes apart. A subscriber in RESP2 gets its pushes as replies."""

    def __init__(self, server, protocol=2, unix=False):
        self.socket = connect(server, unix=unix)
        self.reader = self.socket.makefile("rb")
        self.fence, self.answers = ("PING", "fence"), (b"fence", [b"pong", b"fence"])
        self.number = None
        if protocol == 3:
            self.ask("HELLO", 3)
        self.number = self.ask("CLIENT", "ID")[0]

    def send(self, *words):
        self.socket.sendall(encode(*words))

    def read(self):
        line = self.reader.readline()
        if not line.endswith(b"\r\n"):
            raise EOFError
        kind, rest = line[:1], line[1:-2]
        if kind in b"+-":
            return kind + rest
        if kind == b":":
            return int(rest)
        if kind == b"_" or rest == b"-1":
            return None
        if kind == b"%":
            return [self.read() for _ in range(2 * int(rest))]
        if kind in b"*~":
            return [self.read() for _ in range(int(rest))]
        if kind == b">":
            return Push(self.read() for _ in range(int(rest)))
        expect(kind in b"$=", "an unknown kind of reply: %r" % line)
        return self.reader.read(int(rest) + 2)[:-2]

    def choose_fence(self, words):
        """What will be answered, whatever the session has become: a queue answers nothing but what it refuses, and
        who wants no replies gets the confirmations of subscriptions all the same."""
        if words[0] == "MULTI":
            self.fence, self.answers = ("MULTI",), (b"-ERR MULTI calls can not be nested",)
        elif words[:2] == ("CLIENT", "REPLY") and words[2] in ("OFF", "SKIP"):
            self.fence, self.answers = ("UNSUBSCRIBE", "fence"), None
        elif words[0] in ("EXEC", "DISCARD", "RESET") or words == ("CLIENT", "REPLY", "ON"):
            self.fence, self.answers = ("PING", "fence"), (b"fence", [b"pong", b"fence"])

    def is_fence(self, thing):
        if self.answers is not None:
            return thing in self.answers
        return isinstance(thing, (list, Push)) and tuple(thing[:2]) == (b"unsubscribe", b"fence")

    def drain(self):
        """Everything that was on its way, up to the answer to something asked for now."""
        self.send(*self.fence)
        got = []
        while not got or not self.is_fence(got[-1]):
            got.append(self.read())
        return got[:-1]

    def ask(self, *words):
        """All that comes for a command: its replies, if there are any, and pushes."""
        self.send(*words)
        first = [self.read()] if words[0] == "MULTI" else []
        if first in ([], [b"+OK"]):
            self.choose_fence(words)
        return first + self.drain()

    def close(self):
        self.reader.close()
        self.socket.close()


# Who takes part in a scenario: name -> protocol.
PEOPLE = {"a": 2, "b": 3, "s": 2, "t": 3, "u": 2}

# name: steps, each "who COMMAND ... + COMMAND ...", sent at once; #x is the number of x's connection.
SCENARIOS = {
    "subscriptions": """
        s SUBSCRIBE c1 c2 c1|t SUBSCRIBE c1|t PSUBSCRIBE c* p?|s PSUBSCRIBE [a-c]1|a PUBLISH c1 hello|a PUBLISH nobody x
        a PUBSUB NUMSUB c1 c2 c3|a PUBSUB NUMPAT|a PUBSUB CHANNELS c1|a PUBSUB CHANNELS x*|s GET k|s PING|s PING there
        s CLIENT LIST|s SSUBSCRIBE sh|a SPUBLISH sh one|a PUBSUB SHARDNUMSUB sh|a PUBSUB SHARDCHANNELS|t GET k|t PING
        s UNSUBSCRIBE c1|a PUBLISH c1 again|s UNSUBSCRIBE nothing|s PUNSUBSCRIBE|s UNSUBSCRIBE c2|s SUNSUBSCRIBE|s GET k
        t UNSUBSCRIBE c1|t PUNSUBSCRIBE c*|a PUBLISH c1 x|a PUBLISH p1 y|t PUNSUBSCRIBE|t UNSUBSCRIBE|s SUBSCRIBE q|s RESET
        a PUBLISH q x|s GET k|a PUBLISH|a PUBLISH x|s SUBSCRIBE|a PUBSUB NOSUCH|a PUBSUB CHANNELS a b|a PUBSUB NUMPAT x
        s SUBSCRIBE r|s MULTI|t MULTI|t SUBSCRIBE m1|t PUBLISH m2 x|t EXEC|a PUBLISH m1 x|t UNSUBSCRIBE""",
    "events": """
        a CONFIG SET notify-keyspace-events KEAm|a CONFIG GET notify-keyspace-events|t PSUBSCRIBE __key*__:*|a SET k v
        a SET k v EX 100|a SET k v KEEPTTL|a SET k v2 GET|a SET k v NX|a SET n1 v GET|a SETEX k 10 v|a PSETEX k 10000 v
        a SETNX k v|a SETNX k2 v|a GETSET k v|a GET none|a MGET k none none2|a EXISTS none k none|a TYPE none|a TTL none
        a TOUCH none k|a STRLEN none|a GETRANGE none 0 1|a GETDEL none|a GETEX none|a GETDEL k2|a GETEX k EX 100
        a GETEX k PERSIST|a GETEX k PERSIST|a GETEX k PXAT 1|a MSET a 1 b 2|a MSETNX a 1 c 2|a MSETNX d 1 c 2|a INCR a
        a DECR a|a INCRBY a 4|a DECRBY a 4|a INCRBYFLOAT a 1.5|a APPEND a xx|a APPEND newa xx|a SETRANGE a 1 yy
        a SETRANGE none 5 x|a SETBIT bb 3 1|a SETBIT bb 3 1|a SETBIT bb 3 0|a GETBIT none1 0|a BITCOUNT none1|a BITPOS none1 1
        a BITOP AND dest a bb|a BITOP AND dest n1x n2x|a BITOP AND dest n1x n2x|a BITFIELD bf SET u8 0 200|a BITFIELD bf GET u8 0
        a BITFIELD none1 GET u8 0|a DEL a b a|a DEL a|a UNLINK c d|a EXPIRE bb 100|a EXPIRE bb 200 NX|a PEXPIREAT bb 1|a SET x 1
        a EXPIRE x 0|a EXPIRE none1 10|a SET x 1|a PERSIST x|a EXPIRE x 100|a PERSIST x|a RENAME x y|a SET x 2|a RENAME x y
        a RENAME y y|a RENAMENX y z|a RENAME none1 z|a COPY z w|a COPY z w|a COPY z w REPLACE|a COPY none1 w|a COPY z w2 DB 3
        a MOVE w 4|a MOVE none1 4|a LCS none1 none2|a SORT none1|a EXPIRETIME none1|a DUMP none1|a SET m 1|a MULTI|a SET m 2
        a INCR m|a DEL m|a EXEC|a INCR z|a SELECT 5|a SET five 5|a SELECT 0|a FLUSHDB|a CONFIG SET notify-keyspace-events Eg$
        a SET k v|a DEL k|a CONFIG SET notify-keyspace-events Kx|a SET k v|a CONFIG SET notify-keyspace-events KEn|a SET fresh 1
        a SET fresh 2|a INCR fresh2|a RENAME fresh fresh2|a CONFIG SET notify-keyspace-events KQ
        a CONFIG SET notify-keyspace-events ""|a SET k v|t PUNSUBSCRIBE""",
    "tracking": """
        b CLIENT TRACKING ON|b CLIENT TRACKINGINFO|b CLIENT GETREDIR|b MGET k1 k2|a SET k1 1|a SET k1 2|b GET k1|a DEL k1
        a MSET k2 a k3 b|b GET k1|b SET k1 mine|b GET none|a SET none 1|b GET k2|a FLUSHDB|a FLUSHALL|b CLIENT CACHING YES
        b CLIENT CACHING NO|b CLIENT TRACKING ON BCAST|b CLIENT TRACKING OFF|b GET k1|a SET k1 x|b CLIENT TRACKING ON NOLOOP
        b GET k1|b SET k1 mine|b GET k1|a APPEND k1 x|b CLIENT TRACKING OFF|b CLIENT TRACKING ON OPTIN|b GET k1|a SET k1 y
        b CLIENT CACHING YES|b CLIENT TRACKINGINFO|b GET k1|a SET k1 z|b CLIENT TRACKING ON OPTOUT|b CLIENT TRACKING OFF
        b CLIENT TRACKING ON OPTOUT|b CLIENT CACHING NO|b GET k1|a SET k1 z|b GET k1|a SET k1 z|b CLIENT TRACKING OFF
        b CLIENT TRACKING ON BCAST PREFIX a PREFIX b|b CLIENT TRACKINGINFO|a SET a1 1|a SET c1 1|a INCR b1|b SET a1 own
        b CLIENT TRACKING ON BCAST PREFIX abc|b CLIENT TRACKING ON|b CLIENT TRACKING OFF|b CLIENT TRACKING ON PREFIX x
        b CLIENT TRACKING ON OPTIN OPTOUT|b CLIENT TRACKING ON OPTIN BCAST|b CLIENT TRACKING ON REDIRECT 999999
        b CLIENT TRACKING FOO|b CLIENT TRACKING ON BCAST NOLOOP|b SET a1 own|a SET zz 1|b CLIENT TRACKING OFF
        b CLIENT TRACKING ON BCAST PREFIX foo|b CLIENT TRACKING ON BCAST|a SET bar 1|b CLIENT TRACKING OFF
        u SUBSCRIBE __redis__:invalidate|a CLIENT TRACKING ON REDIRECT #u|a CLIENT GETREDIR|a GET k1|b SET k1 1|a GET k1
        b FLUSHALL|a CLIENT TRACKINGINFO|a CLIENT TRACKING OFF|a GET k1|b SET k1 1|b CLIENT TRACKING ON REDIRECT #u|b GET k1
        a EXPIRE k1 100|u RESET|b GET k1|a SET k1 nobody_listens|b RESET|b CLIENT TRACKINGINFO""",
    "broadcast": """
        b CLIENT TRACKING ON BCAST PREFIX x PREFIX y|t CLIENT TRACKING ON BCAST NOLOOP|a MSET x3 1 x1 1 z 1 x2 1 x1 2 x 1
        a DEL x1 x2 absent|t MSET x1 1 x2 2|a MULTI + SET y2 1 + INCR y1 + INCR y1 + EXEC|a RENAME y2 y0""",
    "caching": """
        b CLIENT TRACKING ON OPTIN|b CLIENT CACHING YES + GET k1|a SET k1 1|b CLIENT CACHING YES + CLIENT ID + GET k1
        a SET k1 2|b CLIENT CACHING YES + PING + GET k1|a SET k1 3|b CLIENT CACHING YES + GET + GET k1|a SET k1 4
        b CLIENT CACHING YES + NOSUCH + GET k1|a SET k1 5|b CLIENT CACHING YES + WAIT 0 0 + GET k1|a SET k1 6
        b CLIENT CACHING YES + MULTI + GET k1 + GET k2 + GET k3 + EXEC|a MSET k1 a k2 b k3 c|b GET k1|a SET k1 7
        b MULTI + GET k1 + CLIENT CACHING YES + GET k2 + GET k3 + EXEC + GET k4|a MSET k1 a k2 b k3 c k4 d
        b CLIENT CACHING YES + MULTI + DISCARD + GET k1|a SET k1 8|b CLIENT CACHING YES + MULTI + GET + EXEC + GET k1
        a SET k1 9|b CLIENT TRACKING OFF|b CLIENT TRACKING ON OPTOUT|b CLIENT CACHING NO + GET k1 + GET k2|a MSET k1 a k2 b
        b CLIENT CACHING NO + MULTI + GET k1 + GET k2 + EXEC + GET k3|a MSET k1 a k2 b k3 c|b CLIENT TRACKING OFF""",
    "sessions": """
        a CLIENT REPLY OFF|a PING|a CLIENT REPLY ON|a CLIENT REPLY FOO|a CLIENT KILL foo
        t CLIENT REPLY OFF|t SUBSCRIBE c|a PUBLISH c x|t UNSUBSCRIBE c|t CLIENT REPLY ON|u CLIENT REPLY OFF|u RESET|u GET x
        t CLIENT REPLY OFF + SUBSCRIBE + MULTI + SUBSCRIBE c + DISCARD + CLIENT REPLY ON
        a MULTI|a SSUBSCRIBE c|a EXEC|a PING|t CLIENT REPLY SKIP + RESET + PING
        a WATCH k|a SUBSCRIBE c|a EXEC|a UNSUBSCRIBE c|b SET k 1|a MULTI|a PING|a EXEC
        a CLIENT KILL ID x|a CLIENT KILL ID 99999|a CLIENT KILL ID 0|a CLIENT KILL TYPE foo|a CLIENT KILL TYPE replica
        a CLIENT KILL USER nouser|a CLIENT KILL SKIPME foo|a CLIENT KILL ADDR 1.2.3.4:5 ID|a CLIENT KILL FOO bar
        a CLIENT KILL ID #a|a CLIENT PAUSE x|a CLIENT PAUSE -1|a CLIENT PAUSE 1 FOO|a CLIENT PAUSE 0|a CLIENT UNPAUSE
        a CLIENT UNBLOCK x|a CLIENT UNBLOCK 9999|a CLIENT UNBLOCK 9999 foo|a CLIENT NO-EVICT foo|a CLIENT LIST TYPE foo
        a CLIENT LIST ID|a CLIENT LIST ID 1 x|a CLIENT LIST FOO|s SUBSCRIBE c|a CLIENT KILL TYPE pubsub|a PUBSUB NUMSUB c
        a CONFIG SET client-output-buffer-limit foo|a CONFIG GET client-output-buffer-limit|a MULTI|a MONITOR|a EXEC""",
    "monitor": """
        u MONITOR|a SET k """ + 99 * "x\\\t\a\x01\x7f\u00e9" + """|a SET k "v|a AUTH secret|a HELLO 2|a CLIENT SETNAME foo|a MULTI|a SET a b|a INCR nonum|a EXEC|a PUBLISH x y
        a nosuch x|a GET|a CONFIG GET port|a SELECT 1|a GET k|a SELECT 0|u GET k|u PUBLISH x y|u RESET|a SET k v|u GET k""",
}


def words_of(step, people):
    who, *words = step.split(" ")
    words = ["" if word == '""' else word for word in words]
    return who, [str(people[word[1]].number) if re.fullmatch("#[a-z]", word) else word for word in words]


def normal(thing, people):
    """What may differ between the servers: numbers of connections, time and address in the lines of MONITOR, and the
    list of modules at the end of HELLO's reply.
    """
    if isinstance(thing, list):
        thing = thing[:-1] if thing[-2:-1] == [b"modules"] else thing
        return [normal(each, people) for each in thing]
    if isinstance(thing, Push):
        return Push(normal(each, people) for each in thing)
    if isinstance(thing, int):
        return next(("#" + name for name, who in people.items() if who.number == thing and thing > 1), thing)
    if isinstance(thing, bytes):
        return re.sub(rb"^\+\d+\.\d{6} \[(\d+) [^\]]*\]", rb"+TIME [\1 ADDRESS]", thing)
    return thing


def play(server, steps, unix):
    """What everybody gets in each step."""
    people = {name: Connection(server, protocol, unix) for name, protocol in PEOPLE.items()}
    people["a"].ask("FLUSHALL")
    # Numbers are told apart from counts by being large.
    story = []
    for step in re.split(r"[|\n]", steps.strip()):
        *firsts, last = step.strip().split(" + ")
        who = ""
        for first in firsts:
            who, words = words_of(first if first is firsts[0] else who + " " + first, people)
            people[who].send(*words)
        who, words = words_of(who + " " + last if firsts else last, people)
        heard = {who: people[who].ask(*words)}
        for name, other in list(people.items()):
            if name != who:
                try:
                    heard[name] = other.drain()
                except (EOFError, ConnectionError):
                    heard[name] = ["closed"]
                    del people[name]
        if who in people:  # Redis broadcasts at the end of a turn, which may be behind the first answer
            heard[who] += people[who].drain()
        for name in heard:
            heard[name] = normal(heard[name], people)
        story.append((step.strip(), heard))
    for connection in people.values():
        connection.close()
    return story


def fill_numbers(server, unix):
    """Lets the numbers of connections begin where no count reaches."""
    for _ in range(200):
        connect(server, unix=unix).close()


def compare(server, redis, name):
    ours = play(server, SCENARIOS[name], False)
    theirs = play(redis, SCENARIOS[name], True)
    differences = 0
    for (step, heard), (_, expected) in zip(ours, theirs):
        for who in sorted(set(heard) | set(expected)):
            if heard.get(who) != expected.get(who):
                differences += 1
                print("%s: after %r %s got %r, with redis %r" % (name, step, who, heard.get(who), expected.get(who)))
    print("%s: %d steps, %d differences" % (name, len(ours), differences))
    return differences


# ---- Our server alone, many connections at once ----


def in_threads(functions):
    """Runs them all; the first failure is raised here."""
    failures = []

    def guarded(function):
        try:
            function()
        except BaseException as error:  # told by the main thread
            failures.append(error)

    threads = [threading.Thread(target=guarded, args=(function,)) for function in functions]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failures:
        raise failures[0]


def order_of_messages(server, rounds=40, messages=150, publishers=3, subscribers=5):
    """Subscribers come and go while others publish: what one publisher says is heard in order and without gaps, from
    the confirmation of a subscription on and never behind that of its end."""
    done = threading.Event()

    def publish(number):
        connection = Connection(server)
        count = 0
        while not done.is_set():
            batch = b"".join(encode("PUBLISH", "news", "%d:%d" % (number, count + i)) for i in range(messages))
            count += messages
            connection.socket.sendall(batch)
            for _ in range(messages):
                connection.read()
        connection.close()

    def check(got, last):
        expect(got[0] in (b"message", b"pmessage"), "a push is %r" % (got,))
        publisher, number = got[-1].split(b":")
        number = int(number)
        expect(number == last.get(publisher, number - 1) + 1, "%d came behind %r" % (number, last.get(publisher)))
        last[publisher] = number

    def listen(protocol, pattern):
        connection = Connection(server, protocol)
        begin, end = ("PSUBSCRIBE", "PUNSUBSCRIBE") if pattern else ("SUBSCRIBE", "UNSUBSCRIBE")
        topic = "ne?s" if pattern else "news"
        for _ in range(rounds):
            last = {}
            connection.send(begin, topic)
            expect(connection.read()[0] == begin.lower().encode(), "the subscription is confirmed first")
            for _ in range(20):
                check(connection.read(), last)
            connection.send(end, topic)
            while True:
                got = connection.read()
                if got[0] == end.lower().encode():
                    break
                check(got, last)
            expect(connection.drain() == [], "nothing comes behind the end")
        connection.close()

    def listen_all():
        in_threads([lambda i=i: listen(2 + i % 2, i % 3 == 2) for i in range(subscribers)])
        done.set()

    def guarded_listen():
        try:
            listen_all()
        finally:
            done.set()

    in_threads([guarded_listen] + [lambda i=i: publish(i) for i in range(publishers)])


def caches_stay_true(server, rounds=60, keys=400, readers=2, how=()):
    """Readers walk through the keys while a writer does, so that reads and writes of the same key meet again and again.
    Each value is kept until it is told to be invalid; after each round everything that is kept must be true."""
    names = ["key%d" % i for i in range(keys)]
    writer, judge = Connection(server), Connection(server)
    connections = [Connection(server, 3) for _ in range(readers)]
    caches = [{} for _ in range(readers)]
    for connection in connections:
        expect(connection.ask("CLIENT", "TRACKING", "ON", *how) == [b"+OK"], "tracking is on")
    increments = b"".join(encode("INCR", key) for key in names)
    start = threading.Barrier(readers + 1)

    def write():
        start.wait()
        writer.socket.sendall(increments)
        for _ in names:
            writer.read()

    def take(cache, thing):
        """Takes an invalidation; False for what is none."""
        if not isinstance(thing, Push):
            return False
        expect(thing[0] == b"invalidate", "a push is %r" % (thing,))
        for key in thing[1] if thing[1] is not None else list(cache):
            cache.pop(key.decode() if isinstance(key, bytes) else key, None)
        return True

    def read(connection, cache):
        wanted = [key for key in names if key not in cache]
        batch = b"".join(encode("GET", key) for key in wanted)
        start.wait()
        connection.socket.sendall(batch)
        for key in wanted:
            value = connection.read()
            while take(cache, value):
                value = connection.read()
            cache[key] = value

    for _ in range(rounds):
        in_threads([write] + [lambda i=i: read(connections[i], caches[i]) for i in range(readers)])
        truth = {}
        for begin in range(0, keys, 40):  # few locks at once: ThreadSanitizer follows 64
            some = names[begin : begin + 40]
            truth.update(zip(some, judge.ask("MGET", *some)[0]))
        for connection, cache in zip(connections, caches):
            for thing in connection.drain():
                take(cache, thing)
            for key, value in cache.items():
                expect(truth[key] == value, "%s is %r, a client believes that it is %r" % (key, truth[key], value))
    for connection in (writer, judge, *connections):
        connection.close()


def broadcast_caches_stay_true(server):
    """The same with the invalidations of everything, whoever has read it."""
    caches_stay_true(server, rounds=20, how=("BCAST",))


def small_table(server):
    """A table too small for what is read forgets keys, and says so."""
    connection = Connection(server)
    connection.ask("CONFIG", "SET", "tracking-table-max-keys", "3")
    caches_stay_true(server, rounds=20)
    expect(tracked_keys(connection) <= 3, "the bound")
    connection.ask("CONFIG", "SET", "tracking-table-max-keys", "1000000")
    connection.close()


def tracked_keys(connection):
    return int(re.search(rb"tracking_total_keys:(\d+)", connection.ask("INFO", "stats")[0]).group(1))


def long_broadcast(server):
    """A command that runs in a background thread also sends all its keys in one push."""
    listener, writer = Connection(server, 3), Connection(server)
    keys = sorted(b"many:%d" % i for i in range(20000))
    listener.ask("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX", "many:")
    for words in (("MSET", *(word for key in keys for word in (key, 1))), ("DEL", *keys)):
        writer.ask(*words)
        pushes = listener.drain()
        expect(pushes == [(b"invalidate", keys)], "%s is announced in %d pushes" % (words[0], len(pushes)))
    listener.close()
    writer.close()


def lowered_table_limit(server):
    """A lowered limit takes effect without another read, and the reader is told each key that is forgotten."""
    reader, admin = Connection(server, 3), Connection(server)
    admin.ask("FLUSHALL")
    reader.ask("CLIENT", "TRACKING", "ON")
    for begin in range(0, 5000, 40):
        reader.ask("MGET", *range(begin, begin + 40))
    admin.ask("CONFIG", "SET", "tracking-table-max-keys", 10)
    forgotten = set()
    while len(forgotten) < 4990:
        forgotten.update(reader.read()[1])
    expect(0 < tracked_keys(admin) <= 10, "the table keeps as many keys as it may")
    admin.ask("CONFIG", "SET", "tracking-table-max-keys", 1000000)
    reader.close()
    admin.close()


def flush_empties_table(server):
    """A flush also forgets the keys of clients that no longer track."""
    reader = Connection(server, 3)
    for flush in ("FLUSHALL", "FLUSHDB"):
        reader.ask("CLIENT", "TRACKING", "ON")
        reader.ask("MGET", "a", "b")
        reader.ask("CLIENT", "TRACKING", "OFF")
        expect(tracked_keys(reader) >= 2, "the keys are remembered")
        reader.ask(flush)
        expect(tracked_keys(reader) == 0, flush + " forgets them")
    reader.close()


def never_reading_subscriber(server):
    """Who does not read is closed at the limit; the others go on, and nothing is left of it."""
    publisher = Connection(server)
    publisher.ask("CONFIG", "SET", "client-output-buffer-limit", "pubsub 1mb 0 0")
    deaf = [Connection(server, 2 + i % 2) for i in range(4)]
    for connection in deaf:
        connection.send("SUBSCRIBE", "flood")
        connection.read()
    reader = Connection(server)
    reader.ask("SUBSCRIBE", "flood")
    payload, receivers = "x" * 100000, 5
    while receivers > 1:
        (receivers,) = publisher.ask("PUBLISH", "flood", payload)
        expect(reader.read()[2] == payload.encode(), "the one that reads gets everything")
    for connection in deaf:
        try:
            while connection.socket.recv(1 << 20):
                pass
        except ConnectionResetError:
            pass
        connection.close()
    publisher.ask("CONFIG", "SET", "client-output-buffer-limit", "pubsub 32mb 8mb 60")
    publisher.close()
    reader.close()


def soft_limit(server, limit=100000):
    """A client that stays above the soft limit for too long is closed, although nothing more is sent to it."""
    publisher, deaf = Connection(server), Connection(server)
    publisher.ask("CONFIG", "SET", "client-output-buffer-limit", "pubsub 0 %d 1" % limit)
    deaf.ask("SUBSCRIBE", "flood")

    def is_closed():
        # The kernel decides how much the socket takes, and when, so any number of bytes can be left unsent.
        unsent = re.search(rb" omem=(\d+) ", publisher.ask("CLIENT", "LIST", "ID", deaf.number)[0])
        if unsent and int(unsent[1]) <= limit:
            publisher.ask("PUBLISH", "flood", "x" * (10 * limit))
        return publisher.ask("PUBSUB", "NUMSUB", "flood") == [[b"flood", 0]]

    wait_until(is_closed, "the client above the soft limit is closed")
    publisher.ask("CONFIG", "SET", "client-output-buffer-limit", "pubsub 32mb 8mb 60")
    publisher.close()
    deaf.close()


def blocked_readers_get_invalidations(server):
    """An invalidation does not wait for the end of a blocked XREAD, and the reply is not cached unnoticed."""
    reader, writer = Connection(server, 3), Connection(server)
    reader.ask("CLIENT", "TRACKING", "ON", "OPTIN")
    for command, replies in ((("GET", "cached"), 2), (("XREAD", "BLOCK", 0, "STREAMS", "awaited", "5-0"), 1)):
        reader.send("CLIENT", "CACHING", "YES")
        reader.send(*command)
        for _ in range(replies):
            reader.read()
    wait_until(lambda: b" flags=bt " in writer.ask("CLIENT", "LIST", "ID", reader.number)[0], "the reader is blocked")
    for key, command in ((b"cached", ("SET", "cached", 1)), (b"awaited", ("XADD", "awaited", "1-0", "f", "v"))):
        writer.ask(*command)
        expect(reader.read() == (b"invalidate", [key]), "the blocked client is told about %r" % key)
    writer.ask("XADD", "awaited", "6-0", "f", "v")
    got = [reader.read(), reader.read()]
    expect(got[1] == (b"invalidate", [b"awaited"]), "an invalidation follows the reply: %r" % got)
    reader.close()
    writer.close()


def held_invalidations_count_as_output(server):
    """Invalidations wait for the reply of a long script, but only up to the output limit."""
    reader, writer = Connection(server, 3), Connection(server)
    if writer.ask("EVAL", "return 1", 0) == [1]:  # The server may have been built without scripts.
        writer.ask("CONFIG", "SET", "client-output-buffer-limit", "normal 1mb 0 0")
        reader.ask("CLIENT", "TRACKING", "ON", "BCAST")
        reader.send("EVAL_RO", "while redis.call('pubsub', 'numsub', 'end')[2] == 0 do end", 0)
        wait_until(lambda: b"cmd=eval_ro" in writer.ask("CLIENT", "LIST", "ID", reader.number)[0], "the script runs")
        for _ in range(100):
            writer.ask("SET", "k" * 60000, 1)
        wait_until(lambda: writer.ask("CLIENT", "LIST", "ID", reader.number) == [b""], "the reader is dropped")
        writer.ask("CONFIG", "SET", "client-output-buffer-limit", "normal 0 0 0")
        writer.ask("SCRIPT", "KILL")
    reader.close()
    writer.close()


def many_subscriptions(server, channels=20000):
    """Tens of thousands of channels on one connection, and their end at once."""
    subscriber, publisher = Connection(server), Connection(server)
    batch = 1000
    for begin in range(0, channels, batch):
        subscriber.send("SUBSCRIBE", *("channel%d" % i for i in range(begin, begin + batch)))
        for i in range(begin, begin + batch):
            expect(subscriber.read()[2] == i + 1, "the subscriptions are counted")
    expect(publisher.ask("PUBLISH", "channel%d" % (channels - 1), "x") == [1], "one receiver")
    subscriber.read()
    subscriber.send("UNSUBSCRIBE")
    counts = [subscriber.read()[2] for _ in range(channels)]
    expect(counts == list(range(channels - 1, -1, -1)), "all of them end")
    expect(publisher.ask("PUBSUB", "CHANNELS") == [[]], "no channel is left")
    subscriber.close()
    publisher.close()


def expired_keys(server):
    """Keys that expire are told, to subscribers and to caches, without anybody asking for them."""
    listener, reader, writer = Connection(server, 3), Connection(server, 3), Connection(server)
    writer.ask("CONFIG", "SET", "notify-keyspace-events", "Ex")
    listener.ask("SUBSCRIBE", "__keyevent@0__:expired")
    reader.ask("CLIENT", "TRACKING", "ON")
    writer.ask("SET", "soon", "gone", "PX", "60")
    reader.send("GET", "soon")
    if reader.read() is not None:
        expect(reader.read() == Push((b"invalidate", [b"soon"])), "the cache is told")
    expect(listener.read() == Push((b"message", b"__keyevent@0__:expired", b"soon")), "the event is told")
    # The key stays locked until its event has reached all patterns, which must not include those of a later case.
    expect(writer.ask("EXISTS", "soon") == [0], "the key is gone")
    writer.ask("CONFIG", "SET", "notify-keyspace-events", "Eg")
    listener.ask("SUBSCRIBE", "__keyevent@0__:restore", "__keyevent@0__:del")
    writer.ask("SET", "late", "old")
    (packed,) = writer.ask("DUMP", "late")
    for _ in range(2):
        expect(writer.ask("RESTORE", "late", "1000", packed, "REPLACE", "ABSTTL") == [b"+OK"], "its time has passed")
    writer.ask("DEL", "late", "last")
    writer.ask("SET", "last", "x")
    writer.ask("DEL", "last")
    told = [listener.read()[2] for _ in range(2)]
    expect(told == [b"late", b"last"], "only the old value has gone: %r" % told)
    writer.ask("CONFIG", "SET", "notify-keyspace-events", "")
    for connection in (listener, reader, writer):
        connection.close()


def misses_precede_a_new_key(server):
    """A command that reads some keys and creates one reports its misses first, as Redis does."""
    listener, writer = Connection(server, 3), Connection(server)
    writer.ask("CONFIG", "SET", "notify-keyspace-events", "Emn")
    writer.ask("SET", "bits:source", "x")
    writer.ask("SADD", "bits:members", "x")
    listener.ask("PSUBSCRIBE", "__keyevent@0__:*")
    writer.ask("BITOP", "OR", "bits:target", "bits:source", "bits:absent")
    writer.ask("PFMERGE", "bits:union")
    writer.ask("SET", "bits:compared", "v", "IFNE", "x", "GET")
    writer.ask("SUNIONSTORE", "bits:set", "bits:members", "bits:absent")
    writer.ask("ZDIFFSTORE", "bits:sorted", 2, "bits:members", "bits:absent")
    events = [listener.read()[2].split(b":")[1] for _ in range(10)]
    expect(events == [b"keymiss", b"new"] * 5, "the order of the events: %r" % events)
    writer.ask("CONFIG", "SET", "notify-keyspace-events", "")
    for connection in (listener, writer):
        connection.close()


def pauses(server):
    """While the server pauses, commands wait in order; UNPAUSE or the end of the time lets them run."""
    one, other = Connection(server), Connection(server)
    one.ask("SET", "k", "0")
    one.ask("CLIENT", "PAUSE", "60000", "WRITE")
    other.send("INCR", "k")
    other.send("GET", "k")
    one.send("GET", "k")
    expect(one.read() == b"0", "reads go on, writes wait")
    expect(one.ask("CLIENT", "UNPAUSE") == [b"+OK"], "the pause ends")
    expect([other.read(), other.read()] == [1, b"1"], "what waited runs in its order")
    other.send("MULTI")
    other.send("PUBLISH", "a", "b")
    expect([other.read(), other.read()] == [b"+OK", b"+QUEUED"], "queued")
    one.ask("CLIENT", "PAUSE", "60000", "WRITE")
    other.send("EXEC")
    leaving = Connection(server)
    leaving.send("INCR", "k")
    while b"blocked_clients:2" not in one.ask("INFO", "clients")[0]:
        pass
    leaving.close()
    while b"blocked_clients:1" not in one.ask("INFO", "clients")[0]:
        pass
    expect(b" flags=xb " in one.ask("CLIENT", "LIST", "ID", other.number)[0], "a transaction that publishes waits, too")
    expect(one.ask("CLIENT", "UNPAUSE") == [b"+OK"] and other.read() == [0], "until the end of the pause")
    expect(one.ask("GET", "k") == [b"1"], "who has gone writes nothing")
    one.ask("CLIENT", "PAUSE", "50")
    expect(other.ask("GET", "k") == [b"1"], "a pause of all ends by itself")
    other.send("WAIT", "1", "0")
    while one.ask("CLIENT", "UNBLOCK", other.number) != [1]:
        pass
    expect(other.read() == 0, "WAIT was ended")
    other.send("WAIT", "1", "0")
    while one.ask("CLIENT", "UNBLOCK", other.number, "ERROR") != [1]:
        pass
    expect(other.read() == b"-UNBLOCKED client unblocked via CLIENT UNBLOCK", "WAIT was ended by an error")
    expect(one.ask("CLIENT", "KILL", "ID", other.number) == [1], "it is there")
    expect(one.ask("CLIENT", "LIST", "ID", other.number)[0] == b"", "it is gone at once")
    expect(other.reader.read() == b"", "its connection is closed")
    one.close()


def broken_redirection(server, rounds=4):
    """Who redirects to a client that has gone is told so with the first change, though nothing else happens."""
    writers = [Connection(server) for _ in range(THREADS)]
    reader = Connection(server, 3)
    for writer in writers * rounds:
        other = Connection(server)
        reader.ask("CLIENT", "TRACKING", "ON", "REDIRECT", other.number)
        reader.ask("GET", "k")
        other.close()
        while writer.ask("CLIENT", "LIST", "ID", other.number) != [b""]:
            pass
        writer.send("SET", "k", "1")  # and nothing else, which would be one more reason to wake up
        expect(writer.read() == b"+OK", "the change is made")
        expect(reader.read() == Push((b"tracking-redir-broken", other.number)), "nobody takes the invalidations")
        reader.ask("CLIENT", "TRACKING", "OFF")
    for connection in (reader, *writers):
        connection.close()


def line_of_a_subscriber(server):
    """CLIENT LIST has the fields of Redis in their order, and counts each kind of subscription."""
    subscriber, observer = Connection(server), Connection(server)
    for command in (("SELECT", 5), ("CLIENT", "SETNAME", "ann"), ("CLIENT", "SETINFO", "LIB-NAME", "n" * 70),
                    ("CLIENT", "SETINFO", "LIB-VER", "1.2"), ("SUBSCRIBE", "a"), ("PSUBSCRIBE", "b", "c"),
                    ("SSUBSCRIBE", "{d}1", "{d}2", "{d}3")):
        subscriber.ask(*command)
    line = observer.ask("CLIENT", "LIST", "ID", subscriber.number)[0]
    wanted = (rb"id=%d addr=[\d.:]+ laddr=[\d.:]+ fd=\d+ name=ann age=\d+ idle=\d+ flags=P db=5 sub=1 psub=2 ssub=3 multi=-1 "
              rb"watch=0 qbuf=\d+ qbuf-free=\d+ argv-mem=0 multi-mem=0 rbs=\d+ rbp=\d+ obl=0 oll=0 omem=\d+ tot-mem=\d+ "
              rb"events=rw? cmd=\w+ user=default redir=-1 resp=2 lib-name=n{64} lib-ver=1\.2\n" % subscriber.number)
    expect(re.fullmatch(wanted, line), "the line is %r" % line)
    subscriber.close()
    observer.close()


def kill_of_a_closing_client(server, size=1 << 25):
    """CLIENT KILL drops also a client that sends no more and only waits for its output to be read."""
    judges = [Connection(server) for _ in range(2 * THREADS)]
    judges[0].ask("SET", "large", "x" * size)
    deaf = Connection(server)
    deaf.send("GET", "large")
    deaf.socket.shutdown(socket.SHUT_WR)
    for judge in judges:  # what a thread answers now it does behind what came to it before
        judge.ask("PING")
    expect(judges[0].ask("CLIENT", "KILL", "ID", deaf.number) == [1], "it is there")
    got = len(receive_rest(deaf.socket))
    expect(got < size, "it has got all of its output")
    deaf.close()
    judges[0].ask("DEL", "large")
    for judge in judges:
        judge.close()


CASES = [
    order_of_messages,
    caches_stay_true,
    broadcast_caches_stay_true,
    small_table,
    long_broadcast,
    lowered_table_limit,
    flush_empties_table,
    never_reading_subscriber,
    soft_limit,
    blocked_readers_get_invalidations,
    held_invalidations_count_as_output,
    many_subscriptions,
    expired_keys,
    misses_precede_a_new_key,
    pauses,
    broken_redirection,
    line_of_a_subscriber,
    kill_of_a_closing_client,
]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    scenarios = [name for name in SCENARIOS if not options.cases or name in options.cases]
    compares = len(scenarios) > 0 and shutil.which(options.redis) is not None
    reported = ["--reported-version", redis_version(options.redis)] if compares else []
    server = ServerProcess(options.server, "--threads", str(THREADS), *reported)
    differences = 0
    if compares:
        redis = RedisProcess(program=options.redis)
        fill_numbers(server, False)
        fill_numbers(redis, True)
        differences = sum(compare(server, redis, name) for name in scenarios)
        redis.stop()
    for case in CASES:
        if not options.cases or case.__name__ in options.cases:
            case(server)
            print("%s: passed" % case.__name__)
    sys.exit(server.stop() or (1 if differences else 0))


if __name__ == "__main__":
    main()
