#!/usr/bin/python3
"""Tests background commands, which another thread runs for a client: blocked commands and long commands.

    background_commands.py --server build/dev/bin/blitzdb-server --gate build/dev/lib/libsync_gate.so [case...]

The cases run with one server thread and with three. Cases about the order of events run with one thread, which is
stopped while the events happen, so that it finds them all in one event loop iteration.
"""

import argparse
import contextlib
import os
import signal
import socket
from concurrent.futures import ThreadPoolExecutor

from attack_tools import wait_until
from durability_cases import GatedServer, is_silent
from large_elements import few_large_elements, restarted_reads
from server_process import ServerProcess, stopped_at_end
from wire import client_of, encode, expect

LONG = [b"%060d" % i for i in range(5000)]  # long enough to be offloaded, and for a reply that is not copied


def same(got, wanted):
    expect(got == wanted, "got %.300r, not %.300r" % (got, wanted))


def send(client, *lines):
    client.connection.sendall(b"".join(encode(*line.split()) for line in lines))
    return client


def read(client, count):
    return [client.read() for _ in range(count)]


class Stage:
    """A server, and the clients of one case."""

    def __init__(self, server):
        self.server = server
        self.clients = []
        self.ids = {}
        self.own = self.client("FLUSHALL", "CONFIG RESETSTAT")

    def client(self, *lines):
        client = client_of(self.server)
        self.clients.append(client)
        self.ids[client] = client.ask("CLIENT", "ID")
        read(send(client, *lines), len(lines))
        return client

    def run(self, *lines):
        """Sends a pipeline, and returns its last reply."""
        return read(send(self.own, *lines), len(lines))[-1]

    def blocked(self, *lines, after=()):
        client = send(self.client(*after), *lines)
        wait_until(lambda: b" flags=b" in self.run("CLIENT LIST ID %d" % self.ids[client]), "it is blocked")
        return client

    def fill(self):
        self.own.ask("RPUSH", "long", *LONG)

    @contextlib.contextmanager
    def one_iteration(self):
        self.client()  # This makes epoll forget which sockets were ready before.
        self.server.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.server.process.pid, os.WUNTRACED)
        try:
            yield
        finally:
            self.server.process.send_signal(signal.SIGCONT)

    def start_again(self):
        same(self.server.wait(), 0)
        self.server.start()
        self.own = client_of(self.server)

    @contextlib.contextmanager
    def pool_held(self):
        """Starts a new server whose two pool threads take no job. Each byte written to the pipe releases one of them."""
        same(self.run("SAVE"), b"OK")  # The new server then need not replay the writes of all earlier cases.
        send(self.own, "SHUTDOWN")
        self.start_again()
        path = os.path.join(self.server.gate, "pool")
        os.mkfifo(path)
        pipe = self.server.pipes[self] = os.open(path, os.O_RDWR)  # stays open for a thread that is late
        try:
            yield pipe
        finally:
            os.unlink(path)
            os.write(pipe, b"go")

    def abandon(self, *lines):
        """Queues each long command for a client, and then kills that client."""
        for line in lines:
            client = self.client()
            with self.one_iteration():
                send(client, line, "SET behind 1")
                send(self.own, "CLIENT KILL ID %d" % self.ids[client])
            same((self.own.read(), client.reader.read()), (1, b""))

    def close(self):
        for client in self.clients[1:]:
            client.close()
        wait_until(lambda: self.own.info("clients")["connected_clients"] == "1", "all have gone")
        info = self.own.info("clients")
        same((info["blocked_clients"], info["total_blocking_keys"]), ("0", "0"))
        self.own.close()


# ---- Blocked commands ----


def first_come_first_served(stage):
    waiters = [stage.blocked("BLPOP other k k 0", "ECHO behind") for _ in range(6)]
    same(stage.own.info("clients")["blocked_clients"], "6")
    same(stage.run("RPUSH k 0 1 2 3", "LPOP k"), None)
    same(stage.own.info("clients")["blocked_clients"], "2")
    same(stage.run("RPUSH k 4 5 6", "LPOP k"), b"6")
    for number, waiter in enumerate(waiters):
        same(read(waiter, 2), [[b"k", b"%d" % number], b"behind"])
    same(stage.own.info("commandstats")["cmdstat_blpop"].split(",")[0], "calls=6")


def first_key_first(stage):
    """If one transaction fills several keys, a client takes from the one that it names first, as in Redis 8.8."""
    lists, sorted_sets = ["RPUSH low l", "RPUSH high h"], ["ZADD low 1 l", "ZADD high 1 h"]
    high, low, entries = [b"high", b"h"], [b"low", b"l"], [[b"1-1", [b"f", b"v"]]]
    for lines, writes, replies in (
        (["BLPOP none high low 0"], lists, [high]),
        (["BRPOP high low 0"] * 2, lists, [high, low]),
        (["BLPOP high low 0", "BLPOP low 0"], lists, [high, low]),
        (["BLPOP high 0", "BLPOP high low 0"], lists[::-1], [high, low]),
        (["BLPOP high 0", "BLPOP high low 0"], ["DEL low", *lists[::-1]], [high, low]),
        (["BLPOP high 0", "BLPOP high low 0"], ["DEL low", "RPUSH high h h", "RPUSH low l"], [high, high]),
        (["BLPOP high low 0", "BLPOP low high 0"], lists, [high, low]),
        (["BLMPOP 0 2 high low LEFT"], lists, [[b"high", [b"h"]]]),
        (["BZPOPMIN high low 0", "BZPOPMAX high low 0"], sorted_sets, [high + [b"1"], low + [b"1"]]),
        (["BZMPOP 0 2 high low MIN"], sorted_sets, [[b"high", [[b"h", b"1"]]]]),
        (["BLMOVE low high LEFT LEFT 0", "BLPOP high low 0"], ["RPUSH low h l"], [b"h", high]),
        (
            ["XREAD BLOCK 0 STREAMS high low $ $"],
            ["XADD low 1-1 f v", "XADD high 1-1 f v"],
            [[[b"high", entries], [b"low", entries]]],
        ),
        (["BLPOP high low 0"], ["RPUSH low l", "SET high text"], [low]),  # Redis replies with WRONGTYPE.
    ):
        waiters = [stage.blocked(line, after=["FLUSHALL"]) for line in lines]
        stage.run("MULTI", *writes, "EXEC")
        same((lines, [waiter.read() for waiter in waiters]), (lines, replies))


def new_client_beside_blocked_clients(stage):
    stage.blocked("BLPOP k 0")
    same(stage.run("RPUSH a 1", "RPUSH b 2", "BLPOP k b a 0"), [b"b", b"2"])
    same(stage.run("SET k text", "BLPOP k a 0")[:9], "WRONGTYPE")


def every_way_to_a_key(stage):
    payload = stage.run("RPUSH from v", "DUMP from")
    for way in (
        ["RENAME from k"],
        ["SET k text", "RENAME from k"],
        ["COPY from k"],
        ["SORT from ALPHA STORE k"],
        ["LMOVE from k LEFT LEFT"],
        ["SELECT 1", "RPUSH k v", "MOVE k 0"],
        ["SELECT 1", "RPUSH from v", "COPY from k DB 0"],
        ["SELECT 1", "RPUSH k v", "SWAPDB 0 1"],
        ["MULTI", "RPUSH k gone", "DEL k", "EXEC", "MULTI", "LPUSH k last", "LPUSH k v", "EXEC"],
    ):
        waiter = stage.blocked("BLPOP k 0", after=["FLUSHALL", "RPUSH from v"])
        stage.client(*way)
        same((way, waiter.read()), (way, [b"k", b"v"]))
    waiter = stage.blocked("BLPOP restored 0")
    same(stage.own.ask("RESTORE", "restored", 0, payload), b"OK")
    same(waiter.read(), [b"restored", b"v"])


def each_its_type(stage):
    of_list, of_sorted = stage.blocked("BLMPOP 0 1 k RIGHT COUNT 2"), stage.blocked("BZPOPMIN k 0")
    stage.run("ZADD k 1 m", "RPUSH k a b c")
    same((of_sorted.read(), of_list.read()), ([b"k", b"m", b"1"], [b"k", [b"c", b"b"]]))


def key_spelled_like_option(stage):
    waiter = stage.blocked("BZPOPMIN k 0", after=["GEOADD g 1 1 m"])
    stage.run("GEORADIUS g 1 1 9 km STORE storedist STOREDIST k")
    same(waiter.read()[:2], [b"k", b"m"])


def chain_of_moves(stage):
    refused = stage.blocked("BRPOPLPUSH a text 0", after=["SET text 1"])
    movers = [stage.blocked("BLMOVE %s %s LEFT LEFT 0" % (pair[0], pair[1])) for pair in ("cd", "bb", "bc", "ab")]
    same(stage.run("RPUSH a v", "LPOP d"), b"v")
    same([mover.read() for mover in movers], [b"v"] * 4)
    same(refused.read()[:9], "WRONGTYPE")


def ends_without_element(stage):
    same(stage.run("BLPOP k 0.0001"), None)
    same(stage.run("MULTI", "BLPOP k 0", "BLMOVE k k LEFT LEFT 0", "EXEC"), [None, None])
    same(send(stage.own, "CLIENT REPLY SKIP", "BLPOP k 0.001", "PING").read(), b"PONG")
    for how, answer in (("TIMEOUT", None), ("ERROR", "UNBLOCKED client unblocked via CLIENT UNBLOCK")):
        waiter = stage.blocked("BLPOP k 0", "PING")
        same(stage.run("CLIENT UNBLOCK %d %s" % (stage.ids[waiter], how), "RPUSH k v", "LPOP k"), b"v")
        same(read(waiter, 2), [answer, b"PONG"])
    waiter = stage.blocked("BLPOP k 0")
    same(stage.run("CLIENT KILL ID %d" % stage.ids[waiter], "RPUSH k v", "LPOP k"), b"v")
    same(waiter.reader.read(), b"")
    waiter = stage.blocked("BLPOP k 0")
    same(stage.run("RPUSH k v", "CLIENT UNBLOCK %d" % stage.ids[waiter]), 0)


def paused(stage):
    early = stage.blocked("BLPOP k 0")
    stage.run("CLIENT PAUSE 1000000 WRITE")
    late, pusher = stage.blocked("BLPOP k 0"), stage.blocked("RPUSH k 1 2")
    stage.run("CLIENT UNPAUSE")
    same((pusher.read(), early.read(), late.read()), (2, [b"k", b"1"], [b"k", b"2"]))


def paused_after_an_offloaded_write(stage):
    stage.fill()
    writer, pauser = stage.client(), stage.client()
    with stage.one_iteration():
        send(writer, "SORT long ALPHA STORE sorted")
        send(pauser, "CLIENT PAUSE 1000000 WRITE", "EXISTS sorted", "CLIENT UNPAUSE")
    same((read(pauser, 3), writer.read()), ([b"OK", 1, b"OK"], len(LONG)))


def each_element_once(stage):
    """Timeouts and moves race with the pushes. A client without a timeout would hang if a wake-up were lost."""
    count = 300

    def repeat(client, line):
        answers = []
        while len(answers) < count:
            answer = client.ask(*line.replace("#", str(len(answers))).split())
            answers += [answer] if answer is not None else []
        return answers

    lines = ["BLPOP k 0", "BRPOP none k 0.001", "BLPOP k 0", "BLMOVE via k LEFT LEFT 0"]
    lines += ["RPUSH k a#", "LPUSH k b#", "RPUSH via c#"]
    with ThreadPoolExecutor(len(lines)) as pool:
        results = list(pool.map(repeat, [stage.client() for _ in lines], lines))
    taken = sorted(element for answers in results[:3] for _, element in answers)
    same(taken, sorted(b"%c%d" % (letter, i) for letter in b"abc" for i in range(count)))


def gone_unnoticed(stage):
    gone, waiter = stage.blocked("BLPOP k 0"), stage.blocked("BLPOP k 0")
    with stage.one_iteration():
        send(stage.own, "RPUSH k 1 2")
        gone.close()
    same((stage.own.read(), waiter.read()), (2, [b"k", b"1"]))


def not_idle(stage):
    waiter = stage.blocked("BLPOP k 0")
    stage.run("CONFIG SET timeout 1")
    same(stage.own.reader.read(), b"")
    stage.own = client_of(stage.server)
    stage.run("RPUSH k v", "CONFIG SET timeout 0")
    same(waiter.read(), [b"k", b"v"])


# ---- Long commands ----


def answers_in_order(stage):
    stage.fill()
    client = send(stage.client(), "PING", "LRANGE long 0 -1", "LPOS long x RANK", "RPOP long 4500", "LLEN long")
    client.connection.shutdown(socket.SHUT_WR)
    same(read(client, 5), [b"PONG", LONG, "ERR syntax error", LONG[:499:-1], 500])
    stage.fill()
    same(stage.run("MULTI", "LRANGE long 500 -1", "EXEC"), [LONG])
    same(send(stage.own, "CLIENT REPLY SKIP", "LRANGE long 0 -1", "PING").read(), b"PONG")


def told_and_counted(stage):
    stage.run("SELECT 2")
    stage.fill()
    monitor, listener = stage.client(), stage.client("SUBSCRIBE __keyevent@2__:linsert")
    stage.run("CONFIG SET notify-keyspace-events El slowlog-log-slower-than 0")
    same(monitor.ask("MONITOR"), b"OK")
    stage.run("LPOS long x", "LPOS long x RANK", "LINSERT long AFTER %s x" % LONG[-9].decode())
    same(stage.run("SLOWLOG GET 1")[0][3], [b"LINSERT", b"long", b"AFTER", LONG[-9], b"x"])
    same([line.split(b'"')[1] for line in read(monitor, 3)], [b"LPOS", b"LPOS", b"LINSERT"])
    same(listener.read()[2], b"long")
    info = stage.own.info("all")
    numbers = info["cmdstat_lpos"].split(",")
    same((numbers[0], numbers[-1]), ("calls=2", "failed_calls=1"))
    same((info["keyspace_hits"], info["total_error_replies"]), ("1", "1"))
    stage.own.ask("CONFIG", "SET", "notify-keyspace-events", "", "slowlog-log-slower-than", 10000)


def huge_arguments(stage):
    """Huge arguments stay in the input buffer, where more commands follow. A long command also wakes blocked clients."""
    stage.fill()
    huge = os.urandom(600_000)
    insert = encode("LINSERT", "long", "AFTER", LONG[-1], huge)
    stage.own.connection.sendall(encode("PING") + insert * 3 + encode("LRANGE", "long", -4, -1))
    same(read(stage.own, 5), [b"PONG", 5001, 5002, 5003, LONG[-1:] + [huge] * 3])
    waiter = stage.blocked("BRPOP k 0")
    same(stage.own.ask("RESTORE", "k", 0, stage.run("DUMP long")), b"OK")
    same(waiter.read(), [b"k", huge])
    stage.own.ask("SET", "text", huge)
    stage.own.ask("RESTORE", "again", 0, stage.run("DUMP text"))
    same(stage.run("GET again"), huge)


def huge_stream_key(stage):
    """The arguments of this command cannot stay in the input, because its `$` is replaced."""
    key = b"k" * (1 << 20)
    same(stage.own.ask("XADD", key, "1-1", "f", "old"), b"1-1")
    waiter = stage.client()
    waiter.connection.sendall(encode("XREAD", "BLOCK", 0, "STREAMS", key, "$"))
    wait_until(lambda: stage.own.info("clients")["blocked_clients"] == "1", "it is blocked")
    same(stage.own.ask("XADD", key, "1-2", "f", "new"), b"1-2")
    same(waiter.read(), [[key, [[b"1-2", [b"f", b"new"]]]]])


def others_continue(stage):
    stage.fill()
    stage.run("SETRANGE text 300000 x")
    stage.own.ask("SADD", "set", *LONG)
    stage.own.ask("HSET", "hash", *LONG, *LONG[::-1])
    for line in ("LPOS long x", "HGETALL hash", "SUNIONSTORE a set", "SORT set STORE b", "DUMP set", "DUMP text"):
        slow, other = stage.client(), stage.client()
        with stage.one_iteration():
            send(slow, "SET state begun", line, "SET state done")
            send(other, "GET state", "CLIENT UNBLOCK %d" % stage.ids[slow])
        same((line, read(other, 2)), (line, [b"begun", 0]))
        same(read(slow, 3)[2], b"OK")


def invalidated_after_reply(stage):
    stage.fill()
    reader, writer = stage.client("HELLO 3", "CLIENT TRACKING ON"), stage.client()
    with stage.one_iteration():
        send(reader, "LPOS long x")
        send(writer, "RPUSH long y")
    wanted = b"_\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$4\r\nlong\r\n"
    same(reader.reader.read(len(wanted)), wanted)


def tracked_after_reply(stage):
    """A write that overtakes the read makes the server forget the key, which the client caches afterwards."""
    stage.fill()
    listener = stage.client("SUBSCRIBE __redis__:invalidate")
    reader, writer = stage.client("CLIENT TRACKING ON REDIRECT %d" % stage.ids[listener]), stage.client()
    with stage.one_iteration():
        send(reader, "LPOS long x")
        send(writer, "RPUSH long y")
    same((reader.read(), listener.read()[2]), (None, [b"long"]))
    same(stage.own.info("stats")["tracking_total_keys"], "1")


def gone_meanwhile(stage):
    stage.fill()
    killed, gone, killer = stage.client(), stage.client(), stage.client()
    with stage.one_iteration():
        send(killed, "LRANGE long 0 -1")
        send(gone, "LRANGE long 0 -1").close()
        send(killer, "CLIENT KILL ID %d" % stage.ids[killed])
    same((killer.read(), killed.reader.read()), (1, b""))


# ---- With a log ----


def answered_after_sync(stage):
    """The durability setting of the requesting client applies, not that of the client that caused the command to run."""
    stage.fill()
    waiter = stage.blocked("BLPOP k 0", after=["CLIENT DURABILITY always", "SET synced 1"])
    for client, line, answer in ((stage.client(), "RPUSH k v", [b"k", b"v"]), (waiter, "LPOP long 5000", LONG)):
        stage.server.shut()
        send(client, line)
        stage.server.await_sync()
        stage.run("PING")
        expect(is_silent(waiter), "no answer before the sync")
        stage.server.open()
        same(waiter.read(), answer)


def shutdown(stage):
    stage.fill()
    waiter, slow, ender = stage.blocked("BLPOP k 0", "SET behind 1"), stage.client(), stage.client()
    with stage.one_iteration():
        send(slow, "LPOP long 4999")
        send(ender, "SHUTDOWN")
    same((slow.read(), waiter.reader.read()), (LONG[:-1], b""))
    stage.start_again()
    same((stage.run("LLEN long"), stage.run("GET behind")), (1, None))


def gone_while_queued(stage):
    """The queued writes of closed clients are executed. Their reads are not, or they would count a miss of the key."""
    stage.fill()
    stage.run("COPY long unread")
    with stage.pool_held() as pipe:
        listener = stage.client("CONFIG SET notify-keyspace-events Em", "SUBSCRIBE __keyevent@0__:keymiss")
        stage.abandon("DUMP unread", "LRANGE unread 0 -1", "SORT long STORE sorted")
        stage.run("DEL unread")
        os.write(pipe, b"1")  # one thread keeps the order
        same(stage.run("LPOS long x", "LLEN sorted"), len(LONG))
        same((stage.run("GET behind"), listener.read()[2]), (None, b"behind"))


def little_work_on_large_keys(stage):
    """An intersection or a difference that looks up only a few members needs no pool thread."""
    stage.own.ask("SADD", "large", *LONG)
    stage.own.ask("SADD", "small", LONG[0], "own")
    with stage.pool_held():
        waiting = [send(stage.client(), line) for line in ("SINTERCARD 2 large large", "SDIFFSTORE rest large small")]
        for line in "SINTER large small", "ZINTER 2 small large":
            same(stage.run(line), [LONG[0]])
        for line in "SDIFF small large", "ZDIFF 2 small large":
            same(stage.run(line), [b"own"])
        for line in "SINTERSTORE to large small", "ZDIFFSTORE to 2 small large", "SINTERCARD 2 large small":
            same(stage.run(line), 1)
        expect(all(is_silent(client) for client in waiting), "long commands wait for the pool")
    same([client.read() for client in waiting], [len(LONG), len(LONG) - 1])


def members_with_long_names(stage):
    """A command that names a few members needs a pool thread only if the names take a mebibyte in total."""
    name, huge = b"n" * 200000, b"h" * (1 << 20)
    with stage.pool_held():
        waiting = stage.client()
        waiting.connection.sendall(encode("ZADD", "huge", 1, huge))
        for words in ("ZADD", "z", 1, name), ("GEOADD", "places", 1, 2, name), ("PFADD", "count", name), ("ZREM", "z", name):
            same(stage.own.ask(*words), 1)
        expect(is_silent(waiting), "a huge name waits for the pool")
    same(waiting.read(), 1)


def dumps_of_few_large_elements(stage):
    """DUMP of a large value needs a pool thread, even if it has only one element. A list of short elements does not."""
    stage.run("HSET small field value")
    stage.own.ask("RPUSH", "numbers", *range(len(LONG)), "last")
    stage.own.ask("RPUSH", "long", *LONG)
    stage.own.ask("HSET", "wide", "field", b"".join(LONG))
    stage.own.ask("JSON.SET", "nested", "$", '{"a":%s}' % ([[123456, 0.37]] * 50000))
    with stage.pool_held():
        waiting = [send(stage.client(), "DUMP " + key) for key in ("wide", "nested", "long")]
        expect(b"value" in stage.run("DUMP small"), "a small value is dumped at once")
        expect(b"last" in stage.run("DUMP numbers"), "a list that takes little memory is dumped at once")
        expect(all(is_silent(client) for client in waiting), "large dumps wait for the pool")
    expect(all(len(client.read()) > 300000 for client in waiting), "the payloads arrive")


def small_limits_on_large_keys(stage):
    """A command needs no pool thread if its limit, or the number of pending entries, keeps it short."""
    stage.own.ask("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM")
    stage.own.ask("RPUSH", "list", *LONG)
    stage.own.ask("SADD", "set", *LONG)
    with stage.pool_held():
        waiting = [send(stage.client(), line) for line in (
            "LPOS list x MAXLEN 0", "SORT list BY w* LIMIT 0 1", "SORT list BY nosort LIMIT 0 -1",
            "SORT set BY nosort LIMIT 0 1 STORE first", "SORT list BY nosort GET limit LIMIT 0 4000")]
        same(stage.run("LPOS list x MAXLEN 10"), None)
        same(stage.run("SORT list BY nosort GET # LIMIT 7 2"), LONG[7:9])
        same(stage.run("XPENDING stream group - + 100000"), [])
        same(stage.run("XAUTOCLAIM stream group consumer 0 0 COUNT 100000"), [b"0-0", [], []])
        expect(all(is_silent(client) for client in waiting), "long commands wait for the pool")
    same([client.read() for client in waiting], [None, LONG[:1], LONG, 1, [None] * 4000])


def polls_of_a_long_stream(stage):
    """XREADGROUP needs a pool thread only if many entries are new, even if the group's lag is unknown or wrong."""
    for key in "whole", "holed":
        stage.run(*("XADD %s %d f v" % (key, 1 + i) for i in range(len(LONG))))
        stage.run("XGROUP CREATE %s behind 0" % key, "XGROUP CREATE %s current %d" % (key, len(LONG) - 1))
    stage.run("XDEL holed 7", "XGROUP CREATE whole idle $", "XGROUP SETID whole behind 1 ENTRIESREAD %d" % len(LONG))
    with stage.pool_held():
        waiting = [send(stage.client(), "XREADGROUP GROUP behind c STREAMS %s >" % key) for key in ("whole", "holed")]
        same(stage.run("XREADGROUP GROUP idle c STREAMS whole >"), None)
        same(len(stage.run("XREADGROUP GROUP current c STREAMS holed >")[0][1]), 1)
        expect(all(is_silent(client) for client in waiting), "long deliveries wait for the pool")
    same([len(client.read()[0][1]) for client in waiting], [len(LONG) - 1] * 2)


def near_list_matches(stage):
    """LPOS needs no pool thread if the last match that it returns is near the end at which it starts."""
    stage.own.ask("RPUSH", "list", "x", "x", *LONG, "x")
    last = len(LONG) + 2
    with stage.pool_held():
        waiting = [send(stage.client(), "LPOS list x " + options)
                   for options in ("COUNT 0", "RANK 2 COUNT 2", "RANK -1 COUNT 2", "RANK 2 COUNT %d" % (2**63 - 1))]
        for options, wanted in ("RANK 2", 1), ("RANK -1", last), ("COUNT 2", [0, 1]), ("MAXLEN 0", 0):
            same(stage.run("LPOS list x " + options), wanted)
        expect(all(is_silent(client) for client in waiting), "long searches wait for the pool")
    same([client.read() for client in waiting], [[0, 1, last], [1, last], [last, 1], [1, last]])


def many_elements_in_a_small_list(stage):
    """A list that takes little memory is read and searched at once. Removing many elements still needs a pool thread."""
    numbers = [b"%d" % i for i in range(len(LONG))]
    stage.own.ask("RPUSH", "numbers", *numbers)
    stage.own.ask("RPUSH", "repeats", *["x"] * len(LONG) * 2, "y")
    with stage.pool_held():
        waiting = [send(stage.client(), "LREM repeats %d x" % count) for count in (-4096, 0)]
        same(stage.run("LRANGE numbers 0 -1"), numbers)
        same(stage.run("LPOS numbers 4999"), 4999)
        same(stage.run("LINSERT numbers BEFORE 4999 new"), len(LONG) + 1)
        same(stage.run("LREM numbers 0 new"), 1)
        same(stage.run("LREM repeats 0 y"), 1)
        same(stage.run("LREM repeats 10 x"), 10)
        expect(all(is_silent(client) for client in waiting), "long removals wait for the pool")
    same(sum(client.read() for client in waiting), 2 * len(LONG) - 10)


def many_elements_in_other_small_keys(stage):
    """The same holds for the other types. The same reads of a larger key need a pool thread."""
    reads = "HGETALL %sh", "HKEYS %sh", "HVALS %sh", "SMEMBERS %ss", "ZRANGE %sz 0 -1", "ZREVRANGE %sz 0 -1", "XRANGE %sx - +"
    for size, names in ("small", range(len(LONG))), ("large", LONG):
        stage.own.ask("HSET", size + "h", *(word for name in names for word in (name, 1)))
        stage.own.ask("SADD", size + "s", *names)
        stage.own.ask("ZADD", size + "z", *(word for pair in enumerate(names) for word in pair))
        stage.own.ask("EVAL", "for _, name in ipairs(ARGV) do redis.call('XADD', KEYS[1], '*', 'f', name) end",
                      1, size + "x", *names)
    with stage.pool_held():
        waiting = [send(stage.client(), line % "large") for line in reads]
        removal = send(stage.client(), "ZREMRANGEBYRANK smallz 0 -2")
        lengths = [len(stage.run(line % "small")) for line in reads]
        expect(all(is_silent(client) for client in waiting + [removal]), "large reads and removals wait for the pool")
    same(([len(client.read()) for client in waiting], removal.read()), (lengths, len(LONG) - 1))


def pipeline_above_the_input_limit(stage):
    """The server reads only a little ahead of an offloaded command, so a fast sender is not dropped."""
    for _ in range(10):
        stage.own.ask("RPUSH", "list", *LONG)
    client, count = stage.client("CONFIG SET client-query-buffer-limit 1mb"), 50
    client.connection.sendall((encode("LPOS", "list", "x") + encode("EXISTS", "k" * 200000)) * count)
    same(read(client, 2 * count), [None, 0] * count)
    stage.run("CONFIG SET client-query-buffer-limit 1gb")


def limited_intersections(stage):
    """Counting up to a limit needs no pool thread if common members are frequent."""
    for key in ("set", "twin"):
        stage.own.ask("SADD", key, *LONG)
    stage.own.ask("SADD", "apart", *range(len(LONG)))
    stage.own.ask("RPUSH", "list", *LONG)
    stage.own.ask("ZUNIONSTORE", "sorted", 1, "set")
    script = ("EVAL", "return redis.call('SINTERCARD', 2, KEYS[1], KEYS[2], 'LIMIT', 5)", 2, "set")
    with stage.pool_held():
        waiting = [send(stage.client(), line) for line in (
            "SINTERCARD 3 set twin apart LIMIT 1", "SINTERCARD 2 set twin LIMIT 4000", "ZINTERCARD 2 set sorted LIMIT 0")]
        same(stage.run("SINTERCARD 2 set twin LIMIT 5"), 5)
        same(stage.run("ZINTERCARD 3 sorted set twin LIMIT 100"), 100)
        same(stage.own.ask(*script, "twin"), 5)
        expect(all(is_silent(client) for client in waiting), "long counts wait for the pool")
    same([client.read() for client in waiting], [0, 4000, len(LONG)])
    for keys in ("set list", "list set", "set sorted"):
        expect("WRONGTYPE" in str(stage.run("SINTERCARD 2 %s LIMIT 1" % keys)), "a limit hides no wrong type")
    stage.run("CONFIG RESETSTAT", "SUNIONSTORE new set new twin")  # It starts on the worker, and is then offloaded.
    same([stage.own.info("stats")["keyspace_" + name] for name in ("hits", "misses")], ["2", "1"])


def limited_geo_searches(stage):
    """A search of a crowded area needs no pool thread if its COUNT lets it end early."""
    stage.own.ask("GEOADD", "shops", *(word for i in range(10000) for word in (10 + i // 100 / 100, 50 + i % 100 / 100, i)))
    area = "shops FROMMEMBER 5050 BYRADIUS 200 km"
    script = ("EVAL", "return #redis.call('GEOSEARCH', KEYS[1], unpack(ARGV))", 1, *area.split())
    with stage.pool_held() as pipe:
        lists = [send(stage.client(), "GEOSEARCH %s %s" % (area, count)) for count in ("", "COUNT 9000 ANY", "COUNT 1 DESC")]
        counts = [send(stage.client(), "GEOSEARCHSTORE all " + area), stage.client()]
        counts[1].connection.sendall(encode(*script))
        same(stage.run("GEOSEARCH %s COUNT 1" % area), [b"5050"])
        same(len(stage.run("GEORADIUS shops 10.5 50.5 200 km COUNT 5 ANY")), 5)
        same(stage.run("GEOSEARCHSTORE near %s COUNT 5" % area), 5)
        same(stage.own.ask(*script, "COUNT", 5), 5)
        expect(all(is_silent(client) for client in lists + counts), "long searches wait for the pool")
        os.write(pipe, b"!")  # The script has a third thread.
    same([len(client.read()) for client in lists], [10000, 9000, 1])
    same([client.read() for client in counts], [10000, 10000])
    stage.run("CONFIG RESETSTAT")
    stage.run("GEOSEARCH " + area)
    same(stage.own.info("stats")["keyspace_hits"], "1")


def queued_at_shutdown(stage):
    """Writes that have not begun when the last worker ends are still executed and stored."""
    stage.fill()
    with stage.pool_held():
        stage.abandon("SORT long STORE a", "LRANGE long 0 -1", "SORT long STORE b", "SORT long DESC STORE c")
        same(stage.run("EXISTS a b c"), 0)
        tasks = "/proc/%d/task" % stage.server.process.pid
        before = len(os.listdir(tasks))
        send(stage.own, "SHUTDOWN")
        wait_until(lambda: len(os.listdir(tasks)) < before, "the worker has ended")
    stage.start_again()
    same([stage.run("LRANGE %s 0 -1" % key) for key in ("a", "b", "c", "behind")], [LONG, LONG, LONG[::-1], []])


EVERYWHERE = [
    first_come_first_served,
    first_key_first,
    new_client_beside_blocked_clients,
    every_way_to_a_key,
    each_its_type,
    key_spelled_like_option,
    chain_of_moves,
    ends_without_element,
    paused,
    each_element_once,
    answers_in_order,
    told_and_counted,
    huge_arguments,
    huge_stream_key,
]
IN_ONE_THREAD = [
    paused_after_an_offloaded_write,
    gone_unnoticed,
    not_idle,
    others_continue,
    invalidated_after_reply,
    tracked_after_reply,
    gone_meanwhile,
    answered_after_sync,
    shutdown,
    gone_while_queued,
    little_work_on_large_keys,
    dumps_of_few_large_elements,
    few_large_elements,
    restarted_reads,
    members_with_long_names,
    small_limits_on_large_keys,
    polls_of_a_long_stream,
    near_list_matches, many_elements_in_a_small_list, many_elements_in_other_small_keys,
    pipeline_above_the_input_limit,
    limited_intersections,
    limited_geo_searches,
    queued_at_shutdown,
]


def run(server, cases, chosen):
    with stopped_at_end(server):
        for case in cases:
            if not chosen or case.__name__ in chosen:
                stage = Stage(server)
                case(stage)
                stage.close()
                print("%s: passed" % case.__name__, flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    run(GatedServer(options.server, options.gate, "no"), EVERYWHERE + IN_ONE_THREAD, options.cases)
    run(ServerProcess(options.server, "--threads", "3"), EVERYWHERE, options.cases)


if __name__ == "__main__":
    main()
