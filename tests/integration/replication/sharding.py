"""Tests CLUSTER, and slot migration between groups under load: sharding.py SERVER [--rounds N]."""

import argparse
import binascii
import collections
import concurrent.futures
import contextlib
import itertools
import logging
import shutil
import subprocess
import threading

import redis
from group_process import Group, ask_all, fingerprints, until
from redis_process import need_redis
from wire import Failure, encode, expect, receive_rest

ALL, LOWER, UPPER = (0, 16383), (0, 8191), (8192, 16383)  # "b" and "c" are in the lower half, "a" in the upper
LIBRARY = "#!lua name=%s\nredis.register_function('%s', function(keys) return redis.call('INCR', keys[1]) end)"


def slot_of(tag):
    return binascii.crc_hqx(tag.encode(), 0) % 16384


def same(got, wanted):
    expect(got == wanted, "got %.300r, not %.300r" % (got, wanted))


def refused(reply, text):
    expect(isinstance(reply, Failure) and text in reply, "got %r, not the error %r" % (reply, text))


def moved(tag, member):
    return "MOVED %d %s" % (slot_of(tag), member.address)


def has_scripts(member):
    return member.ask("EVAL_RO", "return 1", 0) == 1


def info(member, name):
    return dict(line.split(":", 1) for line in member.ask("CLUSTER", "INFO").decode().splitlines())["cluster_" + name]


def ranges(member):
    return [(first, last, leader[1]) for first, last, leader, *_ in member.ask("CLUSTER", "SLOTS")]


def flags(member, other):
    lines = [line.split() for line in member.ask("CLUSTER", "NODES").decode().splitlines()]
    return next((words[2] for words in lines if words[1].startswith(other.address + "@")), None)


def meet(member, other):
    return member.ask("CLUSTER", "MEET", other.host, other.port)


def begin_move(source, slots, target):
    same(source.ask("CLUSTER", "MOVE", *slots, target.address), b"OK")


def rest(*members):
    until(lambda: all(info(member, "move_state") == "none" for member in members), "the move is over")


def move(source, slots, target):
    """Migrates slots. Returns the reason if the migration fails."""
    begin_move(source, slots, target)
    rest(source, target)
    return info(source, "move_error")


def fill(member, count):
    ask_all(member.client(), [("SET", "filler%d" % number, "x" * 500) for number in range(count)])


def one_group(group):
    leader, (follower, other) = group.leader(), group.followers()
    name = leader.ask("CLUSTER", "MYID")
    [(*slots, first, _, _)] = follower.ask("CLUSTER", "SLOTS")
    same((tuple(slots), first), (ALL, [b"127.0.0.1", leader.port, name, []]))
    [shard] = follower.client(3).ask("CLUSTER", "SHARDS")
    same([node[b"role"] for node in shard[b"nodes"]], [b"master", b"replica", b"replica"])
    same((flags(follower, follower), flags(follower, leader)), ("myself,slave", "master"))
    same([line.split()[3] for line in other.ask("CLUSTER", "REPLICAS", name)], [name, name])
    same(leader.ask("CLUSTER", "MYSHARDID"), other.ask("CLUSTER", "MYSHARDID"))
    same((info(other, "state"), info(other, "known_nodes")), ("ok", "3"))
    same(other.ask("CONFIG", "GET", "cluster-enabled")[1], b"yes")
    for key, tag in (("", ""), ("x{ä}{b}", "ä"), ("{}{b}", "{}{b}"), ("{{b}}", "{b"), ("}{", "}{")):
        same(other.ask("CLUSTER", "KEYSLOT", key), slot_of(tag))
    same(leader.ask("MSET", "a", 1, "{a}2", 2, "b", 3), b"OK")
    same(leader.ask("CLUSTER", "GETKEYSINSLOT", slot_of("b"), 9), [b"b"])
    same(len(leader.ask("CLUSTER", "GETKEYSINSLOT", slot_of("a"), 1)), 1)
    queue = [("GET", "b"), ("CLUSTER", "COUNTKEYSINSLOT", slot_of("a")), ("CLUSTER", "HANDOVER")]
    *_, (_, count, order) = ask_all(leader.client(), [("MULTI",), *queue, ("EXEC",)])
    same(count, 2)
    refused(order, "transaction")
    refused(follower.ask("CLUSTER", "HANDOVER"), leader.address)
    for words, error in (
        (("COUNTKEYSINSLOT", 16384), "Invalid slot"),
        (("GETKEYSINSLOT", 1, -1), "number of keys"),
        (("REPLICAS", other.ask("CLUSTER", "MYID")), "not a master"),
        (("FORGET", "f" * 40), "Unknown node"),
        (("MEMBER", "DROP", other.address), "syntax"),
        (("MEET", other.host, 65536), "Invalid base port"),
        (("MEET", other.host, other.port), "of this group"),
        (("MOVE", 2, 1, other.address), "out of range"),
        (("MOVE", 1, 2, other.address), "no member of another"),
        (("ADDSLOTS", 1), "not available"),
    ):
        refused(leader.ask("CLUSTER", *words), error)
    same(leader.ask("FLUSHALL"), b"OK")
    same(leader.ask("CLUSTER", "HANDOVER", other.ask("CLUSTER", "MYID")), b"OK")
    same(group.settle(), other)


def meeting(one, two):
    two.ask("SET", "a", 1)
    refused(meet(one, two), "not empty")
    two.ask("FLUSHALL")
    early = one.client()
    ask_all(early, [("SELECT", 1), ("SET", "a", 1)])
    refused(meet(one, two), "database 0 only")
    one.ask("FLUSHALL")
    same([meet(one, two), meet(one, two)], [b"OK", b"OK"])
    refused(early.ask("SET", "a", 1), "only database 0")
    same(two.ask("GET", "a"), moved("a", one))
    one.restart()
    until(lambda: one.state() == "leader", "it leads again")
    same(move(one, UPPER, two), "")
    same(one.ask("GET", "a"), moved("a", two))


def blocked_before_meeting(one, two):
    """A client that blocked on keys of two slots is woken when either of them moves."""
    lines = ["BLPOP a b 0", "BLPOP b a 0", "BLMOVE b a LEFT LEFT 0", "XREAD BLOCK 0 STREAMS b a $ $", "BLPOP b c 0"]
    *woken, patient = clients = [one.client() for _ in lines]
    for client, line in zip(clients, lines):
        client.connection.sendall(encode(*line.split()))
    until(lambda: one.info("clients")["blocked_clients"] == str(len(lines)), "all wait")
    same(meet(one, two), b"OK")
    same(move(one, UPPER, two), "")
    until(lambda: one.info("clients")["blocked_clients"] == "1", "only the client whose keys stay is blocked")
    for client in woken:
        refused(client.read(), "CROSSSLOT")
    patient.close()


def late_meeting(server):
    """A key that is written to database 1 after a MEET was sent stays reachable, and defers the MEET."""
    for times_out, election_ms in ((False, 2000), (True, 500)):
        first, second = (Group(*server, size=1, election_ms=election_ms) for _ in range(2))
        with first, second:
            one, two = first.leader(), second.leader()
            operator, writer = one.client(), one.client()
            writer.ask("SELECT", 1)
            one.ask("SET", "b", 1)
            refused(meet(two, one), "not empty")  # This connects the groups, so a request can outlast its timeout.
            two.pause()
            operator.connection.sendall(encode("CLUSTER", "MEET", two.host, two.port))
            until(lambda: info(one, "my_epoch") == "1", "the MEET has passed its first check")
            if times_out:
                refused(operator.read(), "may still take effect")
            same(writer.ask("SET", "a", 1), b"OK")
            two.resume()
            if not times_out:
                refused(operator.read(), "will take effect once")
            until(lambda: "cannot join this cluster until" in one.said(), "the late response arrives")
            refused(meet(two, one), "keys outside database 0")
            same((writer.ask("GET", "a"), flags(one, two)), (b"1", None))
            same(writer.ask("MOVE", "a", 0), 1)
            until(lambda: flags(one, two), "the MEET takes effect")
            refused(writer.ask("SET", "a", 1), "only database 0")


def rules(one, two):
    client = one.client()
    for words, error in (
        (("MGET", "b", "c"), "CROSSSLOT"),
        (("SELECT", 1), "SELECT is not allowed"),
        (("MOVE", "b", 1), "MOVE is not allowed"),
        (("SWAPDB", 0, 1), "SWAPDB is not allowed"),
        (("COPY", "b", "{b}2", "DB", 1), "out of range"),
        (("SORT", "b", "BY", "*{b}"), "BY option"),
        (("SORT", "b", "GET", "{c}*"), "GET option"),
        (("SSUBSCRIBE", "a"), moved("a", two)),
        (("SPUBLISH", "a", "b"), moved("a", two)),
        (("CLUSTER", "MOVE", *ALL, two.address), "not all of these"),
        (("CLUSTER", "FORGET", two.address), "has slots"),
    ):
        refused(client.ask(*words), error)
    ask_all(client, [("SELECT", 0), ("SORT", "b", "BY", "{b}*", "GET", "#"), ("MULTI",), ("GET", "b"), ("GET", "c")])
    refused(client.ask("EXEC"), "CROSSSLOT")
    for last in [("PING",)] + [("EVAL", "return 1", 0)] * has_scripts(one):  # The keys after a refused SELECT stay in database 0.
        ask_all(client, [("MULTI",), ("SELECT", 1), ("SET", "{b}after", 1), ("DEL", "{b}after"), last])
        same(client.ask("EXEC")[1:3], [b"OK", 1])
    if has_scripts(one):
        same(client.ask("EVAL", "return redis.call('EXISTS', 'c')", 1, "b"), 0)
        refused(client.ask("EVAL", "return redis.call('SET', 'a', 1)", 0), "non local key")
    client.ask("SUBSCRIBE", "news")
    two.ask("PUBLISH", "news", "good")
    same(client.read(), [b"message", b"news", b"good"])


def all_types(one, two):
    later_ms = 4102444800000
    writes = [
        ("SET", "", ""),
        ("SET", "{b}text", "x" * 600000, "PXAT", later_ms),
        ("RPUSH", "{b}list", *range(1000)),
        ("PEXPIREAT", "{b}list", later_ms),
        ("HSET", "{b}hash", "f", 1, "g", 2),
        ("HPEXPIREAT", "{b}hash", later_ms, "FIELDS", 1, "f"),
        ("SADD", "{b}set", 1, "two"),
        ("ZADD", "{b}sorted", "-inf", "low", 0.1, "high"),
        ("XADD", "{b}stream", "1-1", "f", "v"),
        ("XGROUP", "CREATE", "{b}stream", "g", 0),
        ("XREADGROUP", "GROUP", "g", "reader", "STREAMS", "{b}stream", ">"),
        ("XGROUP", "CREATE", "{b}empty", "g", 0, "MKSTREAM"),
    ]
    ask_all(one.client(), writes)
    keys = one.ask("KEYS", "*")
    before = list(fingerprints(one.client(), keys))
    listeners = {member: member.client() for member in (one, two)}
    for listener in listeners.values():
        ask_all(listener, [("CONFIG", "SET", "notify-keyspace-events", "EAn"), ("PSUBSCRIBE", "*")])
    same(move(one, LOWER, two), "")
    same(list(fingerprints(two.client(), keys)), before)
    same(two.ask("HPEXPIRETIME", "{b}hash", "FIELDS", 2, "f", "g"), [later_ms, -1])
    same((one.ask("DBSIZE"), two.ask("DBSIZE")), (0, len(keys)))
    for member, listener in listeners.items():
        ask_all(member.client(), [("CONFIG", "SET", "notify-keyspace-events", ""), ("PUBLISH", "no event", "")])
        same(listener.read()[2], b"no event")
    same(move(two, LOWER, one), "")


def sessions(one, two):
    blocked, patient, watcher, queuer, subscriber, cacher = (one.client(3 if at == 5 else 2) for at in range(6))
    blocked.connection.sendall(encode("BLPOP", "b", 0))
    patient.connection.sendall(encode("BLPOP", "c", 0))
    until(lambda: one.info("clients")["blocked_clients"] == "2", "both wait")
    ask_all(watcher, [("WATCH", "b"), ("MULTI",), ("SET", "c", 1)])
    ask_all(queuer, [("MULTI",), ("SET", "b", 1)])
    ask_all(cacher, [("CLIENT", "TRACKING", "ON"), ("GET", "b")])
    subscriber.ask("SSUBSCRIBE", "b")
    same(move(one, [slot_of("b")] * 2, two), "")
    same((blocked.read(), queuer.ask("EXEC"), watcher.ask("EXEC")), (moved("b", two), moved("b", two), None))
    same((cacher.reader.readline(), cacher.read(), cacher.read()), (b">2\r\n", b"invalidate", None))
    same(receive_rest(subscriber.connection), b"")
    one.ask("RPUSH", "c", "x")
    same(patient.read(), [b"c", b"x"])
    same(move(two, [slot_of("b")] * 2, one), "")


def refusals(one, two):
    fill_lower = [("SET", "{b}%d" % number, "x" * 100000) for number in range(60)]
    ask_all(one.client(), [("FLUSHALL",), *fill_lower])
    for policy in ("allkeys-lru", "noeviction"):
        same(two.ask("CONFIG", "SET", "maxmemory", "3mb", "maxmemory-policy", policy), b"OK")
        expect("memory" in move(one, LOWER, two), "a full group takes no slots")
        same((one.ask("DBSIZE"), two.ask("DBSIZE"), one.ask("STRLEN", "{b}1")), (60, 0, 100000))
    two.ask("CONFIG", "SET", "maxmemory", 0)
    one.ask("FLUSHALL")
    if has_scripts(one):
        one.ask("FUNCTION", "LOAD", LIBRARY % ("first", "first"))
        two.ask("FUNCTION", "LOAD", LIBRARY % ("second", "second"))
        expect("other functions" in move(one, LOWER, two), "functions are not mixed")
        one.ask("FUNCTION", "LOAD", LIBRARY % ("second", "second"))
        same((move(one, LOWER, two), two.ask("FCALL", "first", 1, "b")), ("", 1))
        same(move(two, LOWER, one), "")


class Load(contextlib.ExitStack):
    """Threads that each repeat a step."""

    def __init__(self, *steps):
        super().__init__()
        self.counts = collections.Counter()
        self.is_over = threading.Event()
        self.callback(lambda: [future.result() for future in self.futures.values()])
        pool = self.enter_context(concurrent.futures.ThreadPoolExecutor(len(steps)))
        self.callback(self.is_over.set)
        self.futures = {step: pool.submit(self.repeat, step) for step in steps}

    def repeat(self, step):
        while not self.is_over.wait(0.001):  # spares the processor
            step(self.counts[step])
            self.counts[step] += 1

    def go_on(self):
        before = self.counts.copy()
        steps = self.futures.items()
        until(lambda: all(self.counts[step] > before[step] or future.done() for step, future in steps), "all work")


def under_load(one, two, rounds):
    """An unmodified redis-py sees no error, and each reply is the only possible one."""
    logging.getLogger("redis").setLevel(logging.CRITICAL)  # it logs each redirection
    cluster = redis.RedisCluster(one.host, one.port, reinitialize_steps=1000)

    def count(step):
        same(cluster.incr("count%d" % (step % 20)), step // 20 + 1)

    def create_and_delete(step):
        same(cluster.delete("gone") if step % 2 else cluster.setnx("gone", 1), 1)

    def produce(step):
        cluster.rpush("{q}in", step)

    def consume(step):
        if cluster.execute_command("BLMOVE", "{q}in", "{q}out%d" % len(consumed), "LEFT", "RIGHT", 0.05):
            same(cluster.lrange("{q}out%d" % len(consumed), 0, -1), [b"%d" % len(consumed)])
            consumed.append("{q}out%d" % len(consumed))

    def run_long_script(step):
        script = "local n = redis.call('INCR', '{s}undeclared'); for _ = 1, 3000 do redis.call('PING') end; return n"
        same(cluster.eval(script, 1, "s"), step + 1)

    consumed = []
    same(move(two, UPPER, one), "")
    fill(one, 500)
    with Load(count, create_and_delete, produce, consume, *[run_long_script] * has_scripts(one)) as load:
        for source, target in [(one, two), (two, one)] * 2 * rounds:
            load.go_on()
            same(move(source, ALL, target), "")
        load.go_on()
    same((one.ask("EXISTS", "{q}none", *consumed), two.ask("DBSIZE")), (len(consumed), 0))


def functions_during_moves(one, two):
    """Loading or restoring a stored library again, as applications do when they connect, does not disturb a migration.
    A new library that is loaded during a migration reaches the target.
    """
    client, stored = one.client(), LIBRARY % ("first", "first")
    dump = client.ask("FUNCTION", "DUMP")

    def load_again(_):
        same(client.ask("FUNCTION", "RESTORE", dump, "REPLACE"), b"OK")
        same(client.ask("FUNCTION", "LOAD", "REPLACE", stored), b"first")
        refused(client.ask("FUNCTION", "LOAD", stored), "already exists")

    fill(one, 3000)
    interruptions = [member.said().count("interrupted the migration") for member in (one, two)]
    with Load(load_again) as load:
        for source, target in (one, two), (two, one):
            load.go_on()
            same(move(source, ALL, target), "")
    same([member.said().count("interrupted the migration") for member in (one, two)], interruptions)

    for name in ("late%d" % number for number in itertools.count()):
        begin_move(one, ALL, two)
        until(lambda: info(one, "move_keys") != "0" or info(one, "move_state") == "none", "keys are sent")
        same(one.ask("FUNCTION", "LOAD", LIBRARY % (name, name)), name.encode())
        was_in_time = ranges(one) == [(*ALL, one.port)]
        rest(one, two)
        if was_in_time:
            same(two.ask("FCALL", name, 1, name), 1)
        same(move(two, ALL, one), "")
        if was_in_time:
            return


def keyless_writes_during_moves(one, two):
    """Refused commands do not disturb a migration. Keys that are flushed during a migration do not come back."""
    client = one.client()

    def send_refused(_):
        refused(client.ask("FT.CREATE", "i", "SCHEMA", "f", "TAG"), "several groups")
        refused(client.ask("SWAPDB", 0, 1), "not allowed")
        refused(client.ask("FLUSHALL", "NOW"), "syntax")

    fill(one, 3000)
    with Load(send_refused) as load:
        for source, target in (one, two), (two, one):
            load.go_on()
            same(move(source, ALL, target), "")

    was_in_time = False
    while not was_in_time:
        begin_move(one, ALL, two)
        until(lambda: info(one, "move_keys") != "0" or info(one, "move_state") == "none", "keys are sent")
        same(client.ask("FLUSHALL"), b"OK")
        was_in_time = ranges(one) == [(*ALL, one.port)]
        rest(one, two)
        expect(not was_in_time or two.ask("DBSIZE") == 0, "the target has no flushed key")
        same(move(two, ALL, one), "")
        fill(one, 3000)


def recover(member):
    subprocess.run([*member.command(), "--group-recover", "yes"], check=True, capture_output=True)
    member.start()
    until(lambda: member.state() == "leader", "it leads again")


def recovery(group, two):
    """A group that is recovered in place is recognized at once. A copy at another address is recognized only after it
    is met.
    """
    one, copy = group.leader(), group.new_member()
    group.members.append(copy)
    name = one.ask("CLUSTER", "MYSHARDID")
    one.end()
    shutil.copytree(one.data, copy.data)
    recover(one)
    recover(copy)
    until(lambda: "claims the place" in two.said(), "the copy is heard")
    refused(meet(copy, two), "elsewhere")
    same((meet(one, two), ranges(two)), (b"OK", [(*ALL, one.port)]))
    for member in (copy, one):
        same((meet(two, member), ranges(two)), (b"OK", [(*ALL, member.port)]))
    same((move(one, (1, 16383), two), one.ask("CLUSTER", "MYSHARDID")), ("", name))
    one.wipe()
    one.start()
    until(lambda: meet(two, one) == b"OK", "an empty group inherits", pause_max_s=0.5)
    same(ranges(one), [(0, 0, one.port), (1, 16383, two.port)])
    same(move(one, (0, 0), two), "")
    same(two.ask("CLUSTER", "FORGET", one.ask("CLUSTER", "MYID")), b"OK")
    same((flags(two, one), two.ask("EXISTS", "filler1", "filler2")), (None, 2))
    refused(meet(two, one), "forgotten")


class Ledger:
    """Increments counters at any member that accepts, and tracks a lower and an upper bound for each counter."""

    def __init__(self, members):
        self.members = itertools.cycle(members)
        self.client = None
        self.least, self.most = collections.Counter(), collections.Counter()

    def increment(self, key):
        try:
            self.client = self.client or next(self.members).client()
            self.most[key] += 1
            reply = self.client.ask("INCR", key)
        except (OSError, AssertionError):
            reply = None
        if isinstance(reply, int):
            expect(self.least[key] < reply <= self.most[key], "%s went from %d to %d" % (key, self.least[key], reply))
            self.least[key] = self.most[key] = reply
            return True
        self.most[key] -= isinstance(reply, Failure)
        self.client = None
        return False

    def __call__(self, step):
        until(lambda: self.increment("count%d" % (step % 20)), "somebody counts")


def lost_leaders(source, target, rounds):
    """The migration continues whenever a leader is killed. tests/unit/server/sharding tries every moment."""
    same(meet(source.leader(), target.followers()[0]), b"OK")
    fill(source.leader(), 1000)
    ledger = Ledger(source.members + target.members)
    with Load(ledger) as load:
        for turn in range(2 * rounds):
            giver, taker = source.settle(), target.settle()
            victim = (giver, taker)[turn % 2]
            begin_move(giver, ALL, taker)
            keys = (600, 1001)[turn // 2 % 2]
            until(lambda: int(info(giver, "move_keys")) >= keys, "keys are on their way", pause_max_s=0.001)
            victim.kill()
            if victim is giver:
                expect(not taker.ask("KEYS", "*") or ranges(taker) == [(*ALL, taker.port)], "copies are hidden")
            until(lambda: ranges(source.leader()) == [(*ALL, target.leader().port)], "the slots have moved")
            rest(source.leader(), target.leader())
            if turn == 0:
                until(lambda: flags(taker, victim) == "slave,fail", "the other group knows who is silent")
            victim.start()
            load.go_on()
            source, target = target, source
    for step in range(20):
        ledger(step)
    same((source.settle().ask("DBSIZE"), target.settle().ask("DBSIZE")), (1020, 0))
    reader = source.followers()[0].client()
    reader.ask("READONLY")
    until(lambda: reader.ask("STRLEN", "filler1") == 500, "a follower reads")
    same(move(source.leader(), [slot_of("filler1")] * 2, target.leader()), "")
    rest(*source.members)
    same(reader.ask("STRLEN", "filler1"), moved("filler1", target.leader()))


def restarted_member(group):
    """A restarted member waits for its slot map instead of reporting that its group has all slots."""
    member = group.followers()[0]
    before = ranges(member)
    expect(len(before) > 1, "both groups have slots")
    member.restart()
    same(ranges(member), before)


def channels_without_leader(server):
    """A member without a quorum accepts only the shard channels of its own group."""
    with Group(*server, size=2, election_ms=500) as first, Group(*server, size=1, election_ms=500) as second:
        until(lambda: meet(first.leader(), second.leader()) == b"OK", "the groups meet")
        until(lambda: move(first.leader(), UPPER, second.leader()) == "", "the slots move")
        follower = first.followers()[0]
        follower.restart()
        expect(isinstance(follower.ask("SSUBSCRIBE", "a"), Failure), "a restarted member refuses another group's channel")
        member, follower = first.settle(), first.followers()[0]
        follower.kill()
        until(lambda: member.state() != "leader", "it steps down")
        for words in (("SSUBSCRIBE", "a"), ("SSUBSCRIBE", "b", "a"), ("SPUBLISH", "a", "lost")):
            refused(member.ask(*words), "CLUSTERDOWN")
        same(member.ask("SSUBSCRIBE", "b"), [b"ssubscribe", b"b", 1])
        member.restart()  # It cannot read its slot map without a quorum.
        refused(member.ask("SSUBSCRIBE", "a"), "CLUSTERDOWN")
        follower.start()


def lone_member(server):
    """Without a quorum, an empty, a running and a restarted member all report no slots."""
    group = Group(*server, size=2, election_ms=400)
    member, other = group.members
    with contextlib.ExitStack() as stack:
        stack.push(group)
        member.start()
        refused(member.ask("CLUSTER", "SLOTS"), "LOADING")  # It cannot tell a new group from a replaced disk.
        refused(member.ask("SSUBSCRIBE", "a"), "CLUSTERDOWN")
        other.start()
        group.settle()
        until(lambda: not isinstance(member.ask("CLUSTER", "SLOTS"), Failure), "the member has read its slot map")
        other.kill()
        until(lambda: isinstance(member.ask("CLUSTER", "SLOTS"), Failure), "the member stops listing itself as the master")
        same(member.ask("CLUSTER", "NODES").count(b"myself"), 1)
        member.restart()
        for subcommand in ("SLOTS", "SHARDS", "NODES"):
            refused(member.ask("CLUSTER", subcommand), "LOADING")
        client = member.client()
        ask_all(client, [("MULTI",), ("CLUSTER", "SLOTS")])
        refused(client.ask("EXEC")[0], "LOADING")
        same(info(member, "state"), "fail")
        other.start()
        until(lambda: not isinstance(member.ask("CLUSTER", "SLOTS"), Failure), "the member knows its slots")


def check_by_redis(members):
    until(lambda: len({repr(member.ask("CLUSTER", "SLOTS")) for member in members}) == 1, "all know the same")
    said = subprocess.run(["redis-cli", "--cluster", "check", members[0].address], capture_output=True, text=True)
    expect(said.returncode == 0 and "All nodes agree" in said.stdout, said.stdout + said.stderr)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("server")
    parser.add_argument("--rounds", type=int, default=1)
    options = parser.parse_args()
    need_redis("redis-cli")
    server = (options.server, "--threads", 2)
    with Group(*server, size=1) as first, Group(*server, size=1) as second:
        pair = first.leader(), second.leader()
        for case in (meeting, rules, all_types, sessions, refusals):
            case(*pair)
        under_load(*pair, options.rounds)
        if has_scripts(pair[0]):
            functions_during_moves(*pair)
        keyless_writes_during_moves(*pair)
        recovery(first, pair[1])
    with Group(*server, size=1) as first, Group(*server, size=1) as second:
        blocked_before_meeting(first.leader(), second.leader())
    late_meeting(server)
    with Group(*server) as first, Group(*server) as second:
        one_group(first)
        lost_leaders(first, second, options.rounds)
        check_by_redis(first.members + second.members)
        restarted_member(first)
    channels_without_leader(server)
    lone_member(server)


if __name__ == "__main__":
    main()
