#!/usr/bin/python3
"""Tests what clients see of a Raft group: the behavior of a single server, redirections, and only committed data.

    group.py --server build/dev/bin/blitzdb-server [--scripts 0] [--http 0] [CASE ...]
"""

import argparse
import binascii
import contextlib
import http.client
import re
import select
import socket
import subprocess
import sys
import threading

sys.dont_write_bytecode = True
from collection_run import CollectionRun  # noqa: E402
from collection_stream import CollectionGenerator  # noqa: E402
from group_process import LINK_OFFSET, PATIENT_MS, Group, Member, ask_all, reserve_port, until  # noqa: E402
from redis_process import RedisProcess, need_redis, redis_release  # noqa: E402
from server_process import TIMEOUT_S, stopped_at_end  # noqa: E402
from side_by_side import Connection  # noqa: E402
from stream_run import StreamGenerator, StreamRun  # noqa: E402
from wire import Failure, encode, expect  # noqa: E402

LIBRARY = "#!lua name=lib\nredis.register_function{function_name='f', callback=function() return %d end, flags={'no-writes'}}"
EVERY_TYPE = """SET string v EX 9999; INCRBYFLOAT number 0.1; SETBIT bits 99 1; PFADD distinct a b; RPUSH list a b c
    HSET hash a 1 b 2; HEXPIRE hash 9999 FIELDS 1 a; SADD set a b c d; SPOP set; ZADD sorted 1 a; GEOADD places 1 2 a
    XADD stream * a 1; XGROUP CREATE stream g 0; XREADGROUP GROUP g c STREAMS stream >; SORT list ALPHA STORE copy
    MULTI; INCR a; SELECT 3; INCR b; EXEC; SWAPDB 3 4"""


class WatchedMember(Member):
    """A member with an HTTP port."""

    def __init__(self, *arguments):
        self.http_port, self.http_claim = reserve_port()
        super().__init__(*arguments, "--http-port", self.http_port)

    def status_of(self, path):
        with contextlib.closing(http.client.HTTPConnection(self.host, self.http_port, TIMEOUT_S)) as connection:
            connection.request("GET", path)
            return connection.getresponse().status


def equal(got, wanted):
    expect(got == wanted, "%.300r is not %.300r" % (got, wanted))


def fails(reply, beginning):
    expect(isinstance(reply, Failure) and reply.startswith(beginning), "%r is not %s" % (reply, beginning))


def commands(text):
    return [command.split() for command in text.replace("\n", ";").split(";")]


def send(client, text):
    client.connection.sendall(b"".join(encode(*command) for command in commands(text)))
    return client


def talk(client, text):
    send(client, text)
    return [client.read() for _ in commands(text)]


def after(member, text):
    """Returns a new client that has run these commands."""
    client = member.client()
    ask_all(client, commands(text))
    return client


def moved(key, member):
    return "MOVED %d %s" % (binascii.crc_hqx(key.encode(), 0) % 16384, member.address)


def await_blocked(member, count):
    until(lambda: member.info("clients")["blocked_clients"] == str(count), "%d are blocked" % count)


def await_call(member, name):
    until(lambda: "cmdstat_" + name in member.info("commandstats"), name + " has run")


def is_silent(*clients):
    return not select.select([client.connection for client in clients], [], [], 0)[0]


def ends_unanswered(client):
    equal(client.reader.read(1), b"")


def hand_over(group, successor):
    equal(group.leader().ask("CLUSTER", "HANDOVER", successor.address), b"OK")
    equal(group.settle(), successor)


@contextlib.contextmanager
def paused(*members):
    for member in members:
        member.pause()
    yield
    for member in members:
        member.resume()


def followers_redirect(group, leader, follower):
    there = moved("k", leader)
    client = follower.client()
    equal(talk(client, "SET k v; GET k; GET k; BLPOP k 0; WATCH k; EVAL x 1 k"), [there] * 6)
    fails(client.ask("EVAL_RO", "return redis.call('get','k')", 0), "ASK 0 ")
    equal(talk(client, "MULTI; SET k v")[1], there)
    fails(client.ask("EXEC"), "EXECABORT")
    for reply in talk(client, "FLUSHALL; SWAPDB 0 1; FUNCTION FLUSH"):
        fails(reply, "READONLY")
    for reply in talk(client, "WAIT 0 0; REPLICAOF NO ONE; FAILOVER; CLIENT TRACKING ON BCAST"):
        fails(reply, "ERR")
    after(leader, "SET k v; PFADD distinct a b")
    until(lambda: client.ask("KEYS", "d*"), "it has the keys")
    equal(talk(client, "ASKING; READONLY; GET k; PFCOUNT distinct; DEL k"), [b"OK", b"OK", b"v", 2, there])
    equal(talk(client, "MULTI; GET k; EXEC")[2], [b"v"])
    equal(talk(client, "MULTI; PFCOUNT distinct; EXEC")[2], [2])
    equal(talk(client, "XREAD STREAMS s 0; XREAD BLOCK 0 STREAMS k 0; WATCH k"), [None, there, there])
    equal(talk(client, "MULTI; CLIENT TRACKING ON; GET k; EXEC")[3], there)
    for way_back in ("READWRITE", "RESET", "CLIENT TRACKING ON"):
        equal(talk(client, "READONLY; %s; GET k" % way_back)[2], there)


def members_tell_their_roles(group, leader, follower):
    role, _, others = leader.ask("ROLE")
    equal((role, {int(port) for _, port, _ in others}), (b"master", {each.port for each in group.followers()}))
    equal(follower.ask("ROLE")[:4], [b"slave", b"127.0.0.1", leader.port, b"connected"])
    for member, word, fields in (
        (leader, b"master", {"role": "master", "connected_slaves": "2"}),
        (follower, b"replica", {"role": "slave", "master_port": str(leader.port), "master_link_status": "up"}),
    ):
        hello, info = member.client().ask_map("HELLO"), member.info("default")
        equal((hello[b"mode"], hello[b"role"]), (b"cluster", word))
        fields.update(cluster_enabled="1", aof_enabled="1", group_leader=leader.address, group_max_lag_ms="2000")
        equal({name: info[name] for name in fields}, fields)


def proxies_find_the_leader(group, leader, follower):
    equal([each.status_of(path) for path in ("/leaderz", "/readyz") for each in (leader, follower)], [200, 503, 200, 200])


def saving_writes_raft_snapshots(group, leader, follower):
    for member in (leader, follower):
        before = int(member.info()["group_images"])
        equal(talk(member.client(), "SAVE; BGSAVE"), [b"OK", b"Background saving started"])
        until(lambda: member.info("persistence")["rdb_saves"] == str(before + 2), "both are written")


def waits_count_members(group, leader, follower):
    client = leader.client()
    equal(talk(client, "SET k 1; WAIT 2 0; WAITAOF 1 2 0; WAIT 3 1"), [b"OK", 2, [1, 2], 2])
    with paused(follower):
        equal(talk(client, "SET k 2; WAIT 1 0; WAIT 2 20; WAITAOF 1 2 20"), [b"OK", 1, 1, [1, 1]])
        send(client, "WAIT 2 0")
        await_blocked(leader, 1)
    equal(client.read(), 2)


def messages_reach_all_members(group, leader, follower):
    listeners = [after(member, "SUBSCRIBE c; SSUBSCRIBE s") for member in group.members]
    for publisher in group.members:
        equal(talk(publisher.client(), "PUBLISH c 1; MULTI; SPUBLISH s 2; EXEC")[::3], [1, [1]])
        for listener in listeners:
            equal([listener.read(), listener.read()], [[b"message", b"c", b"1"], [b"smessage", b"s", b"2"]])


def subscriptions_change_after_earlier_messages(group, leader, follower):
    client = leader.client(3)
    send(client, "SET k v; PUBLISH own early; SUBSCRIBE own; SET k w; PUBLISH own late; UNSUBSCRIBE own; QUIT")
    words = [word for word in client.reader.read().split() if word.isalpha() and word != b"own"]
    equal(words, [b"subscribe", b"message", b"late", b"unsubscribe"])
    for ending in ("MULTI; UNSUBSCRIBE own; EXEC; QUIT", "RESET; QUIT", "QUIT"):
        client = leader.client(3)
        send(client, "SUBSCRIBE own; SET k v; PUBLISH own last; " + ending)
        equal((ending, client.reader.read().count(b"last")), (ending, 1))


def keys_expire_and_are_evicted(group, leader, follower):
    listener = after(leader, "PSUBSCRIBE __keyspace@0__:brief")
    client = after(leader, "SET brief v PX 20")
    equal([listener.read()[3] for _ in range(3)], [b"set", b"expire", b"expired"])
    limit = int(client.info("memory")["used_memory"]) + (1 << 20)
    client.ask("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", "allkeys-random")
    ask_all(client, [("SETRANGE", number, 100_000, "x") for number in range(limit // 100_000 + 20)])
    expect(client.info("stats")["evicted_keys"] != "0", "keys were evicted")
    client.ask("CONFIG", "SET", "maxmemory", 0)
    group.digest()


def replies_wait_for_commit(group, leader, follower):
    listeners = [after(leader, "SUBSCRIBE " + channel) for channel in ("c", "__keyevent@0__:set")]
    blocked = send(leader.client(), "BLPOP list 0")
    await_blocked(leader, 1)
    writer = after(leader, "CLIENT DURABILITY no; MULTI; PUBLISH c m; SET k v; RPUSH list a")
    reads = {"get k": b"v", "keys *": [b"k"], "dbsize": 1, "scan 0 count 9999": [b"0", [b"k"]]}
    readers = [leader.client() for _ in reads]
    with paused(*group.followers()):
        for client, command in zip([writer, *readers], ["exec", *reads]):
            send(client, command)
            await_call(leader, command.split()[0])
        equal(leader.ask("PING"), b"PONG")
        expect(is_silent(writer, blocked, *readers, *listeners), "nobody hears of it")
    equal([writer.read(), blocked.read()], [[1, b"OK", 1], [b"list", b"a"]])
    equal([reader.read() for reader in readers], list(reads.values()))
    equal([listener.read()[2] for listener in listeners], [b"m", b"k"])


def uncommitted_writes_are_bounded(group, leader, follower):
    client = leader.client()
    flood = encode("CLIENT", "REPLY", "OFF") + (encode("SET", "k", b"x" * (1 << 20)) + encode("INCR", "n")) * 20
    sender = threading.Thread(target=client.connection.sendall, args=(flood,), daemon=True)
    with paused(*group.followers()):
        sender.start()
        await_blocked(leader, 1)
        expect(int(leader.info("persistence")["blitzdb_log_unsynced_bytes"]) < 18 << 20, "the writer waits")
    sender.join()
    equal(talk(client, "CLIENT REPLY ON; GET n"), [b"OK", b"20"])


def nobody_is_left_behind(group, leader, follower):
    blocked = [send(leader.client(), command) for command in ("BLPOP k 0", "XREAD BLOCK 0 STREAMS k $")]
    waiting = send(leader.client(), "WAIT 5 0")
    await_blocked(leader, 3)
    deaf = [after(leader, text) for text in ("SUBSCRIBE __keyevent@0__:set", "PSUBSCRIBE *", "CLIENT TRACKING ON")]
    deaf.append(after(leader, "HELLO 3"))
    deaf.append(after(leader, "CLIENT TRACKING ON REDIRECT %d" % deaf[-1].ask("CLIENT", "ID")))
    listener, queuing, watching = (after(leader, text) for text in ("SSUBSCRIBE s", "MULTI; SET k v", "WATCH k"))
    hand_over(group, follower)
    equal([client.read() for client in blocked], [moved("k", follower)] * 2)
    equal(waiting.read(), 0)
    equal(talk(queuing, "EXEC; PING"), [moved("k", follower), b"PONG"])
    for client in deaf:
        ends_unanswered(client)
    after(follower, "SET k other; SPUBLISH s m")
    equal(listener.read()[2], b"m")
    hand_over(group, leader)
    equal(talk(watching, "MULTI; SET k v; EXEC; GET k")[2:], [None, b"other"])


def errors_mean_not_done(group, leader, follower):
    """Each writer pushes numbers. An acknowledged number must be in the list once, and a refused number must be absent."""
    done, unknown, is_over = set(), set(), threading.Event()

    def write(member, numbers):
        client = member.client()
        for number in numbers:
            reply = member.attempt(lambda: client.ask("RPUSH", "k", number))
            if reply is None:
                unknown.add(number)
                client = member.client()
            elif not isinstance(reply, Failure):
                done.add(number)
            if is_over.is_set():
                return

    writers = [
        threading.Thread(target=write, args=(member, range(first, sys.maxsize, 4)), daemon=True)
        for first, member in enumerate((leader, follower) * 2)
    ]
    for writer in writers:
        writer.start()
    for successor in (follower, leader) * 2:
        before = len(done)
        until(lambda: len(done) > before + 10, "they write")
        hand_over(group, successor)
    is_over.set()
    for writer in writers:
        writer.join()
    there = [int(number) for number in leader.ask("LRANGE", "k", 0, -1)]
    equal(sorted(number for number in there if number not in unknown), sorted(done))


def scripts_and_functions_follow(group, leader, follower):
    listener, reader = after(follower, "SUBSCRIBE c"), after(follower, "READONLY")
    for rounds in (1, 3_000_000):  # The second script is offloaded from its worker.
        script = "for i=1,%d do end local t=redis.call('time')[2] redis.call('publish','c',t) redis.call('set','k',t) return t"
        written = leader.ask("EVAL", script % rounds, 0)
        equal(listener.read()[2], written)
        until(lambda: reader.ask("EVAL_RO", "return redis.call('get','k')", 1, "k") == written, "it has the write")
    for version in (1, 2):
        leader.ask("FUNCTION", "LOAD", "REPLACE", LIBRARY % version)
        until(lambda: reader.ask("FCALL_RO", "f", 1, "k") == version, "it has the function")
    leader.ask("FUNCTION", "LOAD", "REPLACE", LIBRARY % 3)
    endless = after(leader, "PING")
    endless.connection.sendall(encode("EVAL", "while true do end", 0))
    until(lambda: b"cmd=eval " in leader.ask("CLIENT", "LIST"), "it runs")
    hand_over(group, follower)
    ends_unanswered(endless)
    leader.ask("SCRIPT", "KILL")
    equal(follower.ask("FCALL", "f", 0), 3)


class Unnamed(Connection):
    """Hides mode and version in the answer to HELLO."""

    def exchange(self, data, count):
        return [re.sub(rb"\$\d\r\n(mode|version)\r\n.*\n.*\n", b"+\r\n+\r\n", raw) for raw in super().exchange(data, count)]


class Side:
    """A server of a differential run."""

    def __init__(self, name, server):
        self.name, self.address = name, server.socket

    def connect(self):
        return Unnamed(self)


def the_leader_answers_like_redis(group, leader, follower):
    program = need_redis("redis-server")
    with stopped_at_end(RedisProcess(program=program)) as redis:
        for kind, generator in ((CollectionRun, CollectionGenerator), (StreamRun, StreamGenerator)):
            run = kind(Side("the leader", leader), Side("Redis", redis), generator(17, redis_release(program)))
            run.everything(1000)
            group.digest()


def shut_down(member):
    ends_unanswered(send(member.client(), "SHUTDOWN"))
    equal(member.wait(), 0)


def data_outlive_their_leaders(group, leader, follower):
    after(leader, EVERY_TYPE)
    digest = group.digest()
    for end in (Member.end, shut_down):
        before = len(leader.said())
        end(leader)
        expect("no longer the leader" in leader.said()[before:], "it has handed over")
        leader.start()
        leader = group.settle()
    leader.kill()
    group.leader()
    leader.start()
    equal(group.digest(), digest)


def an_isolated_leader_reveals_nothing(group, leader, follower):
    """The followers die before they receive a write, and elect another leader while the old one is paused."""
    others = group.followers()
    listener, writer, reader = after(leader, "SUBSCRIBE c"), after(leader, "SET k old"), leader.client()
    for member in others:
        member.kill()
    send(writer, "MULTI; PUBLISH c lost; SET k lost; EXEC")
    await_call(leader, "exec")
    send(reader, "GET k")
    ends_unanswered(writer)
    ends_unanswered(reader)
    for reply in talk(after(leader, "READONLY"), "GET k; SET k v; DBSIZE; FUNCTION DUMP"):
        fails(reply, "CLUSTERDOWN")
    for command in ("SAVE", "BGSAVE", "BGREWRITEAOF"):
        fails(leader.ask(command), "ERR this member cannot write a Raft snapshot")
    with paused(leader):
        for member in others:
            member.start()
        equal(group.leader().ask("GET", "k"), b"old")
    group.digest()
    group.leader().ask("PUBLISH", "c", "later")
    equal(listener.read()[2], b"later")


def a_taken_port_ends_the_start(group, leader, follower):
    follower.end()
    with socket.create_server((follower.host, follower.port + LINK_OFFSET)):
        equal(subprocess.run(follower.command(), capture_output=True, timeout=TIMEOUT_S).returncode, 2)
    follower.start()


CASES = [
    followers_redirect,
    members_tell_their_roles,
    proxies_find_the_leader,
    saving_writes_raft_snapshots,
    waits_count_members,
    messages_reach_all_members,
    subscriptions_change_after_earlier_messages,
    replies_wait_for_commit,
    nobody_is_left_behind,
    errors_mean_not_done,
    scripts_and_functions_follow,
    the_leader_answers_like_redis,
    keys_expire_and_are_evicted,
    uncommitted_writes_are_bounded,
]
WITH_ELECTIONS = [data_outlive_their_leaders, an_isolated_leader_reveals_nothing, a_taken_port_ends_the_start]
LONG_LEASE_MS = 6000  # longer than any case keeps both followers paused


def run_cases(options, cases, election_ms):
    is_built = {scripts_and_functions_follow: options.scripts, proxies_find_the_leader: options.http}
    member = WatchedMember if options.http else Member
    with Group(options.server, "--threads", 2, election_ms=election_ms, member=member) as group:
        for case in cases:
            if is_built.get(case, True) and (not options.cases or case.__name__ in options.cases):
                leader = group.settle()
                after(leader, "FLUSHALL; WAIT 2 0; CONFIG RESETSTAT; CONFIG SET notify-keyspace-events KEA")
                case(group, leader, group.followers()[0])
                print("%s: passed" % case.__name__, flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("--http", type=int, default=1)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    run_cases(options, CASES, LONG_LEASE_MS)
    run_cases(options, WITH_ELECTIONS, PATIENT_MS)


if __name__ == "__main__":
    main()
