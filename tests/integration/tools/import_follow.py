#!/usr/bin/python3
"""Follows Redis and Valkey with `import --follow` while links are cut, servers crash and slots move.

    import_follow.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli --builds build [CASE...]
"""

import itertools
import random
import re
import signal
import sys
import threading

sys.dont_write_bytecode = True
from group_process import Group, ask_all  # noqa: E402
from import_sources import Cluster, Sentinel, start_redis, until  # noqa: E402
from rdb_out import main  # noqa: E402
from server_process import TIMEOUT_S  # noqa: E402
from transfer_data import same  # noqa: E402
from wire import Failure, client_of, encode, expect  # noqa: E402

CASES = []
LIBRARY = "#!lua name=%s\nredis.register_function('%s', function() return 1 end)"
BACKLOG = ("--repl-backlog-size", "64mb")


def case(function):
    CASES.append(function)
    return function


class Import:
    """A running `import --follow`. `said` holds its standard error so far."""

    def __init__(self, place, url, *words):
        self.process = place.start("import", "--from", url, "--follow", *words)
        self.said = ""
        self.listener = threading.Thread(target=self.listen, daemon=True)
        self.listener.start()
        place.servers.insert(0, self)

    def listen(self):
        for line in self.process.stderr:
            self.said += line.decode(errors="replace")
            print("    " + line.decode(errors="replace"), end="", flush=True)

    def hear(self, text, times=1):
        until(lambda: self.said.count(text) >= times or not self.listener.is_alive(), "it says " + text)
        expect(self.said.count(text) >= times, "%r is missing from: %s" % (text, self.said))
        return self

    def wait(self, status):
        self.listener.join(TIMEOUT_S)
        expect(not self.listener.is_alive(), "the import does not end: " + self.said)
        self.process.wait(TIMEOUT_S)
        same("the status after " + self.said, self.process.returncode, status)
        return self

    def finish(self, status=0):
        self.process.send_signal(signal.SIGINT)
        return self.wait(status)

    def stop(self):
        self.process.kill()
        self.process.wait(TIMEOUT_S)


def run(server, *commands):
    """Runs commands that are given as texts or tuples."""
    for command in commands:
        reply = server.client.ask(*(command.split() if isinstance(command, str) else command))
        expect(not isinstance(reply, Failure), "%r: %r" % (command, reply))


def await_target(source):
    until(lambda: source.client.ask("WAIT", 1, 100) == 1, "the target has applied the writes")


def unfinished(server):
    return client_of(server).info("persistence")["import_unfinished"]


def write_everything(source, tag):
    run(source, *[text.replace("@", tag) for text in (
        "SET @s 1 PXAT 4000000000000", "INCR @s", "APPEND @a x", "MSET @m 1 @n 2", "RENAME @m @o", "DEL @n @absent",
        "RPUSH @l a b c", "LMOVE @l @k LEFT RIGHT", "SADD @t a b c", "SPOP @t", "SUNIONSTORE @u @t @absent",
        "ZADD @z 1 a 2 b", "ZPOPMIN @z", "HSET @h a 1 b 2", "HINCRBYFLOAT @h a 0.5", "PFADD @p a b", "PFCOUNT @p",
        "XGROUP CREATE @x g 0 MKSTREAM", "XADD @x * a 1", "XADD @x MAXLEN ~ 100 * a 2", "XADD @x * a 3",
        "XREADGROUP GROUP g c COUNT 2 STREAMS @x >", "XAUTOCLAIM @x g d 0 0 COUNT 1", "XTRIM @x MAXLEN ~ 100",
        "XREADGROUP GROUP g c STREAMS @x 0", "SADD @t d", "SMOVE @t @v d",
        "MULTI", "INCR @c", "PUBLISH channel message", "INCR @c", "EXEC")])
    run(source, ("EVAL", "redis.call('RPUSH', KEYS[1], redis.call('TIME')[2])", 1, tag + "script"))


@case
def releases(place):
    for release in ("redis-6.2", "redis-8.8", "valkey-9.1"):
        source, target = start_redis(place, release, *BACKLOG), place.blitzdb()
        write_everything(source, "before")
        run(source, ("SET", "large", "x" * (3 << 20)), ("RPUSH", "long", *range(2000)))
        tool = Import(place, source.url, "-s", target.socket, "--verify").hear("caught up")
        same("the mark of the target", unfinished(target), "1")
        write_everything(source, "after")
        run(source, "CLIENT KILL TYPE replica", "SELECT 3", "SET gone 1", "FLUSHDB", "SET a 1", "MOVE a 4", "SWAPDB 4 5")
        write_everything(source, "cut")
        if release != "redis-6.2":
            run(source, "HSETEX hash EX 9000 FIELDS 2 a 1 b 2", "HEXPIRE hash 8000 FIELDS 1 a", "SET e 1 EX 9000",
                "HGETEX hash PERSIST FIELDS 1 b", "SET e 2 IFEQ 1 KEEPTTL", "MSETEX 2 f 1 g 2 EX 9000",
                ("FUNCTION", "LOAD", LIBRARY % ("kept", "kept")), ("FUNCTION", "LOAD", LIBRARY % ("gone", "gone")),
                "FUNCTION DELETE gone")
        if release == "redis-8.8":
            run(source, *2 * ["XADD once IDMP p 1 * a 1", "XADD once IDMPAUTO p MAXLEN 9 * a *"])
            run(source, "XADD plain 5 idmpauto 1 b 2", "XADD plain MAXLEN 9 6 a idmp b 2 c idmp d 4")
        tool.finish().hear("verified")
        same("the mark of the target", unfinished(target), "0")
        expect("still being written" not in tool.said, tool.said)


@case
def prepared_indexes(place):
    source, target = start_redis(place, "redis-8.8"), place.blitzdb()
    client = client_of(target)
    same("FT.CREATE", client.ask("FT.CREATE", "prepared", "SCHEMA", "a", "TAG"), b"OK")
    tool = Import(place, source.url, "-s", target.socket).hear("caught up")
    run(source, "HSET old a x", "FLUSHDB", "FLUSHALL", "HSET new a x")
    tool.finish()
    same("the matches", client.ask("FT.SEARCH", "prepared", "@a:{x}", "NOCONTENT"), [1, b"new"])


@case
def forgotten_writer(place):
    """A cut link is reported, and so is a writer that goes on after the end of the import."""
    source, target = start_redis(place, "redis-8.8", *BACKLOG), place.blitzdb()

    def warns(write):
        client_of(target).ask("FLUSHALL")
        run(source, ("MSET", *range(40000)), ("HSET", "hash", *range(40000)))
        numbers = itertools.count(0, 2)
        tool = Import(place, source.url, "-s", target.socket).hear("caught up")
        run(source, "INCR counter")
        await_target(source)
        run(source, "CLIENT KILL TYPE replica")
        tool.hear("source: reconnected").process.send_signal(signal.SIGINT)
        until(lambda: run(source, write % next(numbers)) or not tool.listener.is_alive(), "the import ends")
        has_warned = "still being written" in tool.said
        tool.wait(3 if has_warned else 0)
        return has_warned

    # The import watches only briefly, and a loaded machine may not run the writer meanwhile.
    for write in ("INCRBY counter %d", "DEL %d", "HDEL hash %d"):
        until(lambda: warns(write), "the import warns of the writer")


@case
def replica_without_master(place):
    """A source that is a replica lacks its master's writes while its link is down."""
    master, source = (start_redis(place, "redis-8.8", *BACKLOG) for _ in range(2))
    target = place.blitzdb()
    run(master, "SET early 1")
    run(source, ("REPLICAOF", "127.0.0.1", master.port))
    until(lambda: source.client.ask("EXISTS", "early") == 1, "the replica has synchronized")
    tool = Import(place, source.url, "-s", target.socket).hear("caught up")
    run(master, "ACL SETUSER default -psync -sync", "CLIENT KILL TYPE replica", "SET late 1")
    until(lambda: source.client.info("replication")["master_link_status"] == "down", "the link is down")
    place.run(0, "import", "--from", source.url, "-s", place.blitzdb().socket)
    expect("has lost its master" in place.said, place.said)
    tool.process.send_signal(signal.SIGINT)
    tool.hear("has lost its master").process.send_signal(signal.SIGSTOP)
    # SYNC stays forbidden. A replica that falls back to it has no replication offset, so it cannot be followed.
    run(master, "ACL SETUSER default +psync")
    until(lambda: source.client.ask("EXISTS", "late") == 1, "the replica has caught up")
    tool.process.send_signal(signal.SIGCONT)
    tool.wait(0)
    same("the keys", client_of(target).ask("EXISTS", "early", "late"), 2)


@case
def flushed_target(place):
    """The import copies all keys again after a client has flushed the target, or swapped its databases."""
    source, target = start_redis(place, "redis-8.8"), place.blitzdb()
    client = client_of(target)
    run(source, "SET a 1", "PFADD p a")
    tool = Import(place, source.url, "-s", target.socket, "--verify").hear("caught up")
    same("FLUSHDB", client.ask("FLUSHDB"), b"OK")
    run(source, "SET b 1")
    tool.hear("the target has lost writes").hear("caught up", 2)
    run(source, "PFDEBUG TODENSE p")
    await_target(source)
    same("FLUSHALL", client.ask("FLUSHALL"), b"OK")
    run(source, "SET b 2")
    tool.hear("the target has lost writes", 2).hear("caught up", 3)
    same("SWAPDB", client.ask("SWAPDB", 0, 1), b"OK")
    tool.finish().hear("the target has lost writes", 3).hear("verified")
    same("the keys", client.ask("DBSIZE"), 3)


@case
def expiry(place):
    """Deadlines pass in the target while their renewals are in transit, and the target restarts meanwhile."""
    source, target = start_redis(place, "redis-8.8"), place.blitzdb("--dir", place.path("data"))
    tool = Import(place, source.url, "-s", target.socket, "--verify").hear("caught up")
    run(source, "SET lock 1 PX 1000", "SET counter 1 PX 1000", "HSET h a 1 b 2", "HPEXPIRE h 1000 FIELDS 1 a",
        "XADD x 1-1 a 1", "PEXPIRE x 1000", "SET last 1 PX 1000")
    await_target(source)
    tool.process.send_signal(signal.SIGSTOP)
    run(source, "PEXPIRE lock 9000000", "INCR counter", "PERSIST counter", "HPERSIST h FIELDS 1 a", "XADD x 2-1 a 2",
        "PERSIST x")
    client = client_of(target)
    until(lambda: client.ask("EXISTS", "last") == 0, "the deadlines have passed")
    target.signal(signal.SIGKILL)
    target.wait()
    target.start()
    tool.process.send_signal(signal.SIGCONT)
    tool.finish().hear("verified")
    expect("starts again" not in tool.said, tool.said)
    client = client_of(target)
    keys = client.ask("DBSIZE")
    client.ask("SET", "brief", 1, "PX", 1)
    until(lambda: client.ask("DBSIZE") <= keys, "expired keys are removed again")


@case
def resyncs(place):
    source, target = start_redis(place, "redis-8.8", "--enable-debug-command", "yes"), place.blitzdb()
    run(source, "SET old 1", "RPUSH list a", "SELECT 2", "SET old 1")
    tool = Import(place, source.url, "-s", target.socket, "--verify").hear("caught up")
    tool.process.send_signal(signal.SIGSTOP)
    run(source, "DEBUG CHANGE-REPL-ID", "CLIENT KILL TYPE replica", "DEL old", "SELECT 0", "RPUSH list b")
    tool.process.send_signal(signal.SIGCONT)
    tool.hear("copying its keys again").hear("caught up", 2)
    target.signal(signal.SIGKILL)
    target.wait()
    target.start()
    run(source, "RPUSH list c")
    tool.finish().hear("the target has lost writes").hear("verified")


@case
def lost_library(place):
    """The import notices a target that has lost nothing but a library."""
    source = start_redis(place, "redis-8.8")
    target = place.blitzdb("--dir", "DATA", "--appendonly", "no", "--save", "")
    run(source, "SET a 1")
    tool = Import(place, source.url, "-s", target.socket).hear("caught up")
    same("SAVE", client_of(target).ask("SAVE"), b"OK")
    run(source, ("FUNCTION", "LOAD", LIBRARY % ("late", "late")))
    await_target(source)
    target.signal(signal.SIGKILL)
    target.wait()
    target.start()
    tool.finish()
    same("the function", client_of(target).ask("FCALL", "late", 0), 1)


@case
def failures(place):
    source, target = start_redis(place, "redis-8.8"), place.blitzdb("--databases", "2")
    command = ("import", "--from", source.url, "--follow", "-s", target.socket)
    place.run(2, *command, "-n", 0)
    place.run(2, "import", "--from", source.url + "/0", "--follow", "-s", target.socket)
    expect("remove the database number" in place.said, place.said)
    run(source, "SET a 1", "ARSET array 0 x")
    tool = Import(place, source.url, "-s", target.socket).hear("caught up")
    source.process.send_signal(signal.SIGSTOP)
    tool.process.send_signal(signal.SIGINT)
    tool.process.send_signal(signal.SIGTERM)
    tool.wait(130).hear("the target is incomplete")
    source.process.send_signal(signal.SIGCONT)
    same("the mark of the target", unfinished(target), "1")
    place.run(0, "dump", "-s", target.socket, "-o", "partial.dump")
    expect("has not finished, so its data may be incomplete" in place.said, place.said)
    place.run(0, "import", "--from", source.url, "-s", target.socket, "--pattern", "a", "--replace")
    expect("IMPORT ABORT" in place.said, place.said)
    place.run(1, *command[:-1], start_redis(place, "redis-6.2").socket)
    expect("needs BlitzDB 0.1.2" in place.said, place.said)

    run(source, "DEL a")
    place.run(1, *command)
    expect("add --replace" in place.said, place.said)
    tool = Import(place, source.url, "-s", target.socket, "--replace").hear("caught up")
    run(source, ("FUNCTION", "LOAD", LIBRARY % ("stale", "stale")), "SELECT 5", "SET far 1")
    tool.wait(1).hear("DB index is out of range").hear("`databases`").hear("the target is incomplete")

    run(source, "DEL far", "SELECT 0", "SET taken 1", "FUNCTION FLUSH")
    tool = Import(place, source.url, "-s", target.socket, "--replace").hear("caught up")
    run(source, "RENAME array taken", "ARSET healed 0 x", "SET healed 1", "ARSET other 0 x")
    run(source, ("RESTORE", "restored", 0, source.client.ask("DUMP", "other")), "ARSET kept 0 x", "SET kept 1 XX",
        "RPUSH list 1", "SORT list BY nosort GET # STORE list")
    tool.finish(3).hear('"key":"taken"').hear('"key":"other"').hear('"key":"restored"').hear('"key":"kept"')
    same("the keys", sorted(client_of(target).ask("KEYS", "*")), [b"healed", b"list"])
    same("the libraries", client_of(target).ask("FUNCTION", "LIST"), [])
    place.run(1, *command)
    expect("needs an empty one" in place.said, place.said)


@case
def partial_copy(place):
    """An import without --follow marks its target until it has succeeded."""
    source, target = start_redis(place, "redis-8.8"), place.blitzdb()
    client = client_of(target)
    command = ("import", "--from", source.url, "-s", target.socket, "--replace", "--no-state")

    def mark_after(status, *rules):
        same("the new rules", client.ask("ACL", "SETUSER", "default", "+@all", *rules), b"OK")
        place.run(status, *command)
        return client.info("persistence")["import_partial"]

    run(source, "SET a 1", "HSET h a 1")
    same("the mark after a failure", mark_after(1, "-restore"), "1")
    place.run(0, "dump", "-s", target.socket, "-o", "partial.dump")
    expect("has not finished, so its data may be incomplete" in place.said, place.said)
    same("the mark after a success", mark_after(0), "0")
    same("the mark of a user without IMPORT", mark_after(0, "-import"), "0")
    expect("warning" not in place.said, place.said)
    mark_after(1, "-restore")
    same("ABORT", (client.ask("IMPORT", "ABORT"), client.info("persistence")["import_partial"]), (b"OK", "0"))


@case
def steps(place):
    """The server applies each step of IMPORT once and in order."""
    client = client_of(place.blitzdb())

    def apply(sequence, *commands, identity=7):
        return client.ask("IMPORT", "APPLY", identity, sequence, b"".join(encode(*each.split()) for each in commands))

    def refused(reply, text):
        expect(isinstance(reply, Failure) and text in repr(reply), "%r lacks %r" % (reply, text))

    refused(apply(1, "INCR a"), "IMPORTGAP")
    same("BEGIN", client.ask("IMPORT", "BEGIN", 7, 0), 0)
    same("a batch and its repetition", [apply(1, "INCR a", "SET b 1 PXAT 5", "INCR b") for _ in range(2)], [0, 0])
    same("the keys", (client.ask("MGET", "a", "b"), client.ask("IMPORT", "READ", "GET", "b")), ([b"1", None], b"2"))
    refused(apply(3, "INCR a"), "IMPORTGAP")
    refused(apply(2, "INCR a", identity=8), "another import")
    refused(client.ask("IMPORT", "READ", "DEL", "a"), "cannot run")
    for _ in range(2):
        refused(apply(2, "LPUSH a 1"), "WRONGTYPE")
    refused(client.ask("IMPORT", "END", 7, 3), "WRONGTYPE")
    for sequence, batch in ((10, b"PING\r\n"), (20, b"*2\r\n$3\r\nGET"), (30, encode("SHUTDOWN"))):
        client.ask("IMPORT", "BEGIN", 7, sequence)
        refused(client.ask("IMPORT", "APPLY", 7, sequence + 1, batch), "ERR")
    same("ABORT", client.ask("IMPORT", "ABORT"), b"OK")
    until(lambda: client.ask("DBSIZE") == 1, "the expired key is removed")


@case
def logins(place):
    """The source is found through a Sentinel, and a source that forbids PSYNC leaves the target unchanged."""
    source, target = start_redis(place, "redis-8.8"), place.blitzdb("--requirepass", "new")
    run(source, "SET a 1", "CONFIG SET requirepass old", "ACL SETUSER default -psync")
    url = "redis://:old@127.0.0.1:%d" % Sentinel(place, "redis-8.8", {"main": source}).port
    words = ("-s", target.socket, "-a", "new", "--verify")
    expect("incomplete" not in Import(place, url, *words).wait(1).hear("PSYNC").said, "the target is unchanged")
    run(source, "ACL SETUSER default +psync")
    tool = Import(place, url, *words).hear("caught up")
    run(source, "INCR a")
    tool.finish().hear("verified 1 key")


@case
def cluster(place):
    source, target = Cluster(place, "redis-8.8"), place.blitzdb()
    source.fill()
    tool = Import(place, source.masters[0].url, "-s", target.socket, "--verify").hear("caught up")
    run(source.masters[1], "FLUSHALL")
    source.write("SET", "foo", 1)
    await_target(source.masters[1])
    await_target(source.masters[2])
    same("the keys after a flush", client_of(target).ask("DBSIZE"), sum(m.client.ask("DBSIZE") for m in source.masters))
    slot = source.masters[2].client.ask("CLUSTER", "KEYSLOT", "foo")
    source.begin_migration("foo")
    for node in (source.masters[1], source.masters[2], source.masters[0]):
        run(node, ("CLUSTER", "SETSLOT", slot, "NODE", source.masters[1].id))
    run(source.masters[1], "INCR foo")
    tool.finish().hear("slots of the source have moved").hear("verified")
    same("the key that moved", client_of(target).ask("GET", "foo"), b"2")


@case
def open_slot_and_differing_libraries(place):
    source, target = Cluster(place, "redis-8.8"), place.blitzdb()
    for master, function in zip(source.masters, ("one", "one", "two")):
        run(master, ("FUNCTION", "LOAD", LIBRARY % ("shared", function)))
    tool = Import(place, source.masters[0].url, "-s", target.socket).hear("caught up")
    run(source.masters[1], ("CLUSTER", "SETSLOT", 7, "IMPORTING", source.masters[0].id))
    tool.hear("waiting for the source").process.send_signal(signal.SIGINT)
    tool.hear("can finish only after that wait")
    run(source.masters[1], "CLUSTER SETSLOT 7 STABLE")
    tool.wait(3).hear("different versions of the library shared").hear("1 library of functions")


@case
def failover(place):
    """The leader crashes with batches in flight."""
    source = start_redis(place, "redis-8.8", *BACKLOG)
    with Group(place.options.server) as group:
        tool = Import(place, source.url, "-p", group.followers()[0].port, "--verify").hear("caught up")
        for number in range(600):
            run(source, "INCR counter", ("RPUSH", "list", number))
            if number == 300:
                until(lambda: group.leader().ask("EXISTS", "list") == 1, "the first writes have arrived")
            if number == 350:
                group.leader().kill()
        tool.finish().hear("reconnecting").hear("verified")
        expect("starts again" not in tool.said, tool.said)


@case
def evictions(place):
    """Evictions count although the leader changes, and although the target had the keys of an unfinished import."""
    source = start_redis(place, "redis-8.8", *BACKLOG)
    with Group(place.options.server, "--maxmemory", "2mb", "--maxmemory-policy", "allkeys-lru") as group:
        def follow(keys):
            run(source, "FLUSHALL")
            leader = group.settle()
            ask_all(leader.client(), [("FLUSHALL",), ("IMPORT", "BEGIN", 1, 0), ("SET", "unfinished", 1)])
            tool = Import(place, source.url, "-p", leader.port, "--replace").hear("caught up")
            run(source, *[("SET", number, "x" * 10000) for number in range(keys)], ("DEL", *range(keys - 20, keys)))
            await_target(source)
            return tool

        def hand_over(heir):
            until(lambda: group.settle().ask("CLUSTER", "HANDOVER", heir.address) and group.settle() is heir, "it leads")

        first = group.settle()
        tool = follow(400)
        hand_over(group.followers()[0])
        tool.finish(3).hear("key that the target evicted")
        tool = follow(30)
        hand_over(first)
        tool.finish(0)
        tool = follow(400)
        group.settle().kill()
        tool.finish(3).hear("evicted")


@case
def dead_seed(place):
    """The node of a cluster that the user has named dies, and the import has to discover the cluster again."""
    source, target = Cluster(place, "redis-8.8"), place.blitzdb()
    source.fill()
    until(lambda: source.replica.client.ask("CLUSTER", "NODES").count(b"master") == 3, "the replica knows the masters")
    for loses_writes in (False, True):
        client_of(target).ask("FLUSHALL")
        tool = Import(place, source.replica.url, "-s", target.socket, "--verify").hear("caught up")
        run(source.replica, "CONFIG SET bind 127.0.0.2")
        if loses_writes:
            target.signal(signal.SIGKILL)
            target.wait()
            target.start()
        tool.finish().hear("verified 150 keys")
        run(source.replica, "CONFIG SET bind 127.0.0.1")


def refuse_unnamed_keys(place, source, one, two):
    """A command across slots may read keys through a pattern, or write into another database."""
    def start_over():
        for server in (source.client, one, two):
            until(lambda server=server: server.ask("FLUSHALL") == b"OK", "the server is empty")
        return Import(place, source.url, "-p", one.port).hear("caught up")

    tool = start_over()
    run(source, "RPUSH foo 1 2", "SORT foo BY nosort GET # STORE bar", "MSET weight1 2 weight2 1",
        "SORT foo BY weight* STORE sorted")
    tool.finish(3).hear('"key":"sorted"')
    same("the result without a pattern", one.ask("LRANGE", "bar", 0, -1), [b"1", b"2"])
    tool = start_over()
    run(source, "RPUSH {a}list 1 2", "MSET w1 2 w2 1 {a}w1 2 {a}w2 1", "SORT {a}list GET w* STORE {a}got",
        "COPY {a}list alone", "SORT alone BY w* STORE alone", "RPUSH {a}after 1")
    tool.finish(3).hear('"key":"{a}got"').hear('"key":"alone"').hear("import into a single group")
    same("the write after the SORT", two.ask("LRANGE", "{a}after", 0, -1), [b"1"])
    tool = start_over()
    run(source, "RPUSH {a}list 1 2", "MSET {a}w1 2 {a}w2 1", "SORT {a}list BY {a}w* GET {a}w* STORE {a}tagged",
        "SORT {a}list GET constant GET # STORE {a}fixed")
    tool.finish()
    for key in "{a}tagged", "{a}fixed":
        same(key, two.ask("LRANGE", key, 0, -1), source.client.ask("LRANGE", key, 0, -1))
    tool = start_over()
    run(source, "MSET foo 1 bar 2", "COPY foo bar DB 1")
    tool.wait(1).hear("only database 0")


def move_between_lists(source, one, two):
    """Moves across slots fetch their list once, and stay right whatever else changes the lists."""
    def reads():
        await_target(source)
        stats = [leader.info("commandstats").get("cmdstat_import|read", "calls=0") for leader in (one, two)]
        return sum(int(re.match(r"calls=(\d+)", text)[1]) for text in stats)

    before = reads()
    for number in range(50):
        run(source, ("RPUSH", "queue", number or ""), "EXPIRE queue 9000", "RPOPLPUSH queue queue",
            "LMOVE queue working LEFT RIGHT", ("SADD", "set", number), ("SMOVE", "set", "other", number))
    same("the reads of the target", reads() - before, 2)
    run(source, "RPUSH queue last", "EXPIRE queue 9000", "RPOPLPUSH queue queue")
    dice, keys = random.Random(1), ("{foo}1", "{foo}2", "{bar}1")
    forms = 3 * ["RPUSH {0} {2} x", "LPUSH {0} {2}", "RPOPLPUSH {0} {1}", "RPOPLPUSH {0} log", "LMOVE {0} log LEFT RIGHT"] + [
        "LMOVE {0} {1} LEFT LEFT", "LMPOP 2 {0} {1} RIGHT", "LREM {0} 1 x", "LSET {0} 0 {2}", "LTRIM {0} 1 5", "DEL {0} {1}",
        "LINSERT {0} AFTER x {2}", "RENAME {0} {1}", "COPY {0} {1} REPLACE", "SORT {0} ALPHA STORE {1}"]
    for number in range(600):
        source.client.ask(*dice.choice(forms).format(dice.choice(keys), dice.choice(keys), number).split())


def leave_out_mirrored_list(place, source, one, two):
    """The copy that the import keeps of a list is dropped when the list is replaced by a key that is left out."""
    for server in (source.client, one, two):
        until(lambda server=server: server.ask("FLUSHALL") == b"OK", "the server is empty")
    tool = Import(place, source.url, "-p", one.port, "--replace").hear("caught up")
    run(source, "RPUSH foo a b c", "RPOPLPUSH foo bar", "ARSET array 0 x", "RENAME array foo", "RENAME foo array",
        "LPUSH foo z", "RPOPLPUSH foo bar")
    tool.finish(3).hear('"key":"array"')
    same("the moved elements", one.ask("LRANGE", "bar", 0, -1), [b"z", b"c"])


@case
def groups(place):
    source = start_redis(place, "redis-8.8", "--enable-debug-command", "yes")
    with Group(place.options.server, size=1) as first, Group(place.options.server, size=1) as second:
        one, two = first.leader(), second.leader()
        until(lambda: one.ask("CLUSTER", "MEET", "127.0.0.1", two.port) == b"OK", "the groups meet")
        until(lambda: one.ask("CLUSTER", "MOVE", 8192, 16383, "127.0.0.1:%d" % two.port) == b"OK", "the slots move")
        until(lambda: two.ask("EXISTS", "foo") == 0 and b"cluster_move_state:none" in one.ask("CLUSTER", "INFO"),
              "the slots have moved")
        write_everything(source, "before")
        tool = Import(place, source.url, "-p", one.port, "--verify").hear("caught up")
        run(source, "RPUSH jobs a b", "RPOPLPUSH jobs done")
        await_target(source)
        run(source, "DEBUG CHANGE-REPL-ID", "MULTI", "CLIENT KILL TYPE replica", "RPUSH jobs c", "EXEC")
        tool.hear("copying its keys again").hear("caught up", 2)
        run(source, "RPOPLPUSH jobs {foo}done")
        await_target(source)
        same("the element after a full sync", two.ask("LINDEX", "{foo}done", 0), b"c")
        run(source, "FLUSHALL", ("FUNCTION", "LOAD", LIBRARY % ("kept", "kept")), "SET foo 1 EX 9000", "RENAME foo bar")
        write_everything(source, "after")
        run(source, "LPUSH jobs flushed", "RPOPLPUSH jobs done")
        move_between_lists(source, one, two)
        tool.finish().hear("verified")
        refuse_unnamed_keys(place, source, one, two)
        leave_out_mirrored_list(place, source, one, two)


if __name__ == "__main__":
    main(CASES)
