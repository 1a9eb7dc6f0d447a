#!/usr/bin/python3
"""Tests that followers forward ordinary clients to the leader, and that a former leader closes its writers.

    forwarding.py --server build/dev/bin/blitzdb-server [--scripts 1] [--tls 1] [--old PROGRAM] [CASE ...]
"""

import argparse
import concurrent.futures
import contextlib
import hashlib
import itertools
import os
import socket
import struct
import sys

sys.dont_write_bytecode = True
from certificates import Certificates  # noqa: E402
from group_process import LINK_OFFSET, Group, ask_all, reserve_port, until  # noqa: E402
from server_process import TIMEOUT_S  # noqa: E402
from wire import Client, Failure, connect, encode, expect, receive, receive_rest  # noqa: E402

FORWARD = ("--group-forward", "yes", "--threads", "2")
SECRET = ("--group-secret", "what-only-members-know")
USERS = ("--user", "reader", "on", ">word", "~open:*", "+@read", "+@connection", "+acl|whoami")
ELECTION_MS = 1000
OK = b"OK"


def same(got, wanted):
    expect(got == wanted, "got %.200r instead of %.200r" % (got, wanted))


def fails(reply, beginning):
    expect(isinstance(reply, Failure) and reply.startswith(beginning), "got %r instead of %s" % (reply, beginning))


def tunneled(member, protocol=2):
    """Returns a client of a follower that has a tunnel."""
    client = Client(member, protocol)
    same(client.ask("EXISTS", "nothing"), 0)
    return client


def send(client, *commands):
    client.connection.sendall(b"".join(encode(*command) for command in commands))


def read_push(client):
    head = client.reader.readline()
    expect(head.startswith(b">"), "%r begins a push" % head)
    return [client.read() for _ in range(int(head[1:]))]


def expect_closed(client):
    with contextlib.suppress(ConnectionResetError):
        same(client.reader.read(), b"")


def describe(member, client_id):
    """Returns the fields of a client in the member's CLIENT LIST."""
    return dict(field.split("=", 1) for field in member.ask("CLIENT", "LIST", "ID", client_id).decode().split())


def block(leader, client, *command):
    """Sends a blocking command, waits until it blocks, and returns the client's id."""
    client_id = client.ask("CLIENT", "ID")
    send(client, command)
    until(lambda: "b" in describe(leader, client_id)["flags"], "the client is blocked")
    return client_id


def hand_over(leader, heir):
    until(lambda: heir.state() == "leader" or leader.ask("CLUSTER", "HANDOVER", heir.address) == OK, "it hands over")
    until(lambda: heir.state() == "leader", "the heir leads")


# ---- Cases for one group that keeps its leader ----


def the_session_moves_to_the_leader(leader, follower, _):
    client = Client(follower, 3)
    ask_all(client, [("SELECT", 3), ("CLIENT", "SETNAME", "mover"), ("CLIENT", "SETINFO", "LIB-NAME", "tests")])
    client_id = client.ask("HELLO", 3)[b"id"]
    same(client.ask("HSET", "moved", "a", 1), 1)
    same(client.ask("HGETALL", "moved"), {b"a": b"1"})
    same(client.ask("CLIENT", "ID"), client_id)
    wanted = {"addr": "%s:%d" % client.connection.getsockname(), "name": "mover", "db": "3", "lib-name": "tests"}
    same({name: describe(leader, client_id)[name] for name in wanted}, wanted)
    same(ask_all(leader.client(), [("SELECT", 3), ("EXISTS", "moved")]), [OK, 1])

    same(ask_all(client, [("SELECT", 4), ("CLIENT", "SETNAME", "other"), ("DBSIZE",)]), [OK, OK, 0])
    same([describe(follower, client_id)[name] for name in ("db", "name")], ["4", "other"])
    client.ask("HELLO", 2)
    same(ask_all(client, [("SELECT", 3), ("HGETALL", "moved")]), [OK, [b"a", b"1"]])
    same(ask_all(client, [("RESET",), ("EXISTS", "moved")]), [b"RESET", 0])
    expect(int(follower.info()["group_forwarded_commands"]) >= 10, "the follower counts the commands")
    same(client.ask("QUIT"), OK)
    expect_closed(client)
    until(lambda: not describe(leader, client_id), "the leader closes the session")


def a_pause_of_the_follower_holds_writes(leader, follower, _):
    writer, in_multi = tunneled(follower), tunneled(follower)
    ids = [client.ask("CLIENT", "ID") for client in (writer, in_multi)]
    ask_all(in_multi, [("MULTI",), ("SET", "paused", 1)])
    same(follower.ask("CLIENT", "PAUSE", 600000, "WRITE"), OK)
    send(writer, ("GET", "paused"), ("SET", "paused", 1))
    send(in_multi, ("EXEC",))
    same(writer.read(), None)
    until(lambda: all("b" in describe(follower, each)["flags"] for each in ids), "both clients wait")
    same(leader.ask("EXISTS", "paused"), 0)
    same(follower.ask("CLIENT", "UNPAUSE"), OK)
    same((writer.read(), in_multi.read()), (OK, [OK]))


def a_paused_client_that_leaves_takes_no_job(leader, follower, _):
    for command in ("BLPOP", "held", 0), ("DEL", "held"):
        client = tunneled(follower)
        same(ask_all(client, [("DEL", "held"), ("RPUSH", "held", "job")])[1], 1)
        same(follower.ask("CLIENT", "PAUSE", 600000, "WRITE"), OK)
        send(client, ("LLEN", "held"), command, ("PING",))
        client.connection.shutdown(socket.SHUT_WR)
        same(client.read(), 1)
        expect_closed(client)
        same(follower.ask("CLIENT", "UNPAUSE"), OK)
        same(leader.ask("LLEN", "held"), 1)


def a_local_command_uses_up_client_caching(leader, follower, _):
    client = tunneled(follower, 3)
    ask_all(client, [("CLIENT", "TRACKING", "ON", "OPTOUT"), ("CLIENT", "CACHING", "NO"), ("ROLE",), ("GET", "opted")])
    leader.ask("SET", "opted", 1)
    same(read_push(client), [b"invalidate", [b"opted"]])


def transactions(leader, follower, _):
    client = Client(follower)
    commands = [("MULTI",), ("SELECT", 1), ("ECHO", "first"), ("INCR", "count"), ("EXEC",), ("GET", "count")]
    same(ask_all(client, commands), [OK, b"QUEUED", b"QUEUED", b"QUEUED", [OK, b"first", 1], b"1"])
    for interferes in (False, True):
        same(client.ask("WATCH", "count"), OK)
        if interferes:
            ask_all(leader.client(), [("SELECT", 1), ("SET", "count", 10)])
        same(ask_all(client, [("MULTI",), ("INCR", "count"), ("EXEC",)])[2], None if interferes else [2])

    spoiled = Client(follower)
    send(spoiled, ("MULTI",), ("NONSENSE",), ("SET", "spoiled", 1), ("EXEC",))
    fails([spoiled.read() for _ in range(4)][3], "EXECABORT")
    same(spoiled.ask("EXISTS", "spoiled"), 0)


def blocking(leader, follower, other):
    client = Client(follower)
    block(leader, client, "BLPOP", "jobs", 0)
    send(client, ("ROLE",))
    same(other.ask("RPUSH", "jobs", "one"), 1)
    same([client.read(), client.read()[0]], [[b"jobs", b"one"], b"slave"])
    same(other.ask("CLIENT", "UNBLOCK", block(leader, client, "BLPOP", "jobs", 0)), 1)
    same(client.read(), None)
    for killer in (follower, other):
        client = Client(follower)
        client_id = block(leader, client, "BLPOP", "jobs", 0)
        same(killer.ask("CLIENT", "KILL", "ID", client_id), 1)
        expect_closed(client)
    client = Client(follower)
    client_id = block(leader, client, "BLPOP", "jobs", 0)
    send(client, ("INFO",))
    client.close()
    until(lambda: not describe(leader, client_id), "the leader forgets a blocked client that has gone")
    same(ask_all(tunneled(other), [("RPUSH", "jobs", "kept"), ("LLEN", "jobs")]), [1, 1])


def scripts(_, follower, other):
    digest = follower.ask("SCRIPT", "LOAD", "return redis.call('INCRBY', KEYS[1], ARGV[1])")
    same(other.ask("EVALSHA", digest, 1, "scripted", 5), 5)
    same(follower.ask("EVAL", "return redis.call('GET', 'scripted')", 0), b"5")


def messages(leader, follower, other):
    subscriber, cache, invalidated = Client(follower), Client(other), Client(follower)
    same(subscriber.ask("SUBSCRIBE", "news"), [b"subscribe", b"news", 1])
    same(other.ask("PUBLISH", "news", "hello"), 1)
    same(subscriber.read(), [b"message", b"news", b"hello"])
    same(subscriber.ask("PING"), [b"pong", b""])
    fails(subscriber.ask("INFO"), "ERR Can't execute")

    leader.ask("CONFIG", "SET", "notify-keyspace-events", "K$")
    subscriber.ask("SUBSCRIBE", "__keyspace@0__:cached")
    same(cache.ask("CLIENT", "TRACKING", "ON", "REDIRECT", invalidated.ask("CLIENT", "ID")), OK)
    invalidated.ask("SUBSCRIBE", "__redis__:invalidate")
    modern = Client(follower, 3)
    same(ask_all(modern, [("CLIENT", "TRACKING", "ON"), ("GET", "cached")]), [OK, None])
    same(cache.ask("GET", "cached"), None)
    other.ask("SET", "cached", 1)
    same(subscriber.read(), [b"message", b"__keyspace@0__:cached", b"set"])
    same(invalidated.read(), [b"message", b"__redis__:invalidate", [b"cached"]])
    same(read_push(modern), [b"invalidate", [b"cached"]])
    leader.ask("CONFIG", "SET", "notify-keyspace-events", "")


def any_member_turns_notifications_on(leader, follower, other):
    def await_everywhere(letters):
        wanted = [[b"notify-keyspace-events", letters]] * 3
        members = (leader, follower, other)
        until(lambda: [each.ask("CONFIG", "GET", "notify-keyspace-events") for each in members] == wanted, "all agree")

    await_everywhere(b"")
    subscriber = Client(other)
    subscriber.ask("SUBSCRIBE", "__keyevent@0__:set")
    ask_all(Client(follower), [("CONFIG", "SET", "notify-keyspace-events", "$E"), ("SET", "noticed", 1)])
    same(subscriber.read(), [b"message", b"__keyevent@0__:set", b"noticed"])
    await_everywhere(b"$E")
    fails(follower.ask("CONFIG", "SET", "notify-keyspace-events", "?"), "ERR CONFIG SET failed")
    same(follower.ask("CONFIG", "SET", "timeout", 1000, "notify-keyspace-events", ""), OK)
    await_everywhere(b"")
    same(leader.ask("CONFIG", "GET", "timeout")[1], b"0")


def notifications_are_on_at_the_reply(leader, follower, _):
    name, subscriber = "notify-keyspace-events", Client(follower)
    subscriber.ask("SUBSCRIBE", "__keyevent@0__:set")
    for create, before, after in [*itertools.product((Client, tunneled), ((), ("slowlog-max-len", 128)), ((), ("timeout", 900)))] * 3:
        client = create(follower)
        commands = [("CONFIG", "SET", *before, name, "$E", *after), ("SET", "at once", 1), ("PUBLISH", "__keyevent@0__:set", 1)]
        same(ask_all(client, commands), [OK, OK, 1])
        same([subscriber.read()[2], subscriber.read()[2]], [b"at once", b"1"])
        leader.ask("CONFIG", "SET", name, "K")
        until(lambda: follower.ask("CONFIG", "GET", name)[1] == b"K", "the follower has all messages of the leader")
        same(ask_all(client, [("CONFIG", "SET", *before, name, "", *after), ("CONFIG", "GET", name)])[1][1], b"")
    same([each.ask("CONFIG", "GET", "timeout")[1] for each in (leader, follower)], [b"0", b"900"])

    for wrong in (name, "E", "timeout", "x"), (name, "?", "timeout", 5), (name, "E", name, "E"), (name, "E", "timeout"):
        fails(client.ask("CONFIG", "SET", *wrong), "ERR")
    same((leader.ask("CONFIG", "GET", name)[1], follower.ask("CONFIG", "GET", "timeout")[1]), (b"", b"900"))
    send(client, ("CLIENT", "REPLY", "SKIP"), ("CONFIG", "SET", name, "", "timeout", 0), ("ECHO", "heard"))
    same(client.read(), b"heard")
    for each in (client, Client(follower)):
        same(ask_all(each, [("MULTI",), ("CONFIG", "SET", name, ""), ("EXEC",)])[2], [OK])
    client.ask("MULTI")
    fails(client.ask("CONFIG", "SET", name, "", "timeout", 5), "ERR 'config|set' would run on the leader")


def local_replies_never_split_a_push(leader, follower, _):
    client, message = Client(follower, 3), os.urandom(400 << 10)
    send(client, ("SUBSCRIBE", "large"))
    read_push(client)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        publishing = pool.submit(ask_all, leader.client(), [("PUBLISH", "large", message)] * 20)
        pushes = 0
        while pushes < 20:
            send(client, ("CONFIG", "GET", "port"))
            while client.reader.peek(1).startswith(b">"):
                same(read_push(client), [b"message", b"large", message])
                pushes += 1
            same(client.read(), {b"port": b"%d" % follower.port})
        same(publishing.result(), [1] * 20)


def rights(leader, follower, _):
    before, after = Client(follower), tunneled(follower)
    for client in (before, after):
        same(client.ask("AUTH", "reader", "word"), OK)
        same(client.ask("GET", "open:door"), None)
        fails(client.ask("GET", "closed"), "NOPERM")
        fails(client.ask("SET", "open:door", 1), "NOPERM")
        fails(client.ask("CONFIG", "GET", "port"), "NOPERM")
        fails(client.ask("AUTH", "reader", "wrong"), "WRONGPASS")
        same(client.ask("ACL", "WHOAMI"), b"reader")
        address = b"addr=%s:%d " % (b"127.0.0.1", client.connection.getsockname()[1])
        expect(address in b"".join(each for each in leader.ask("ACL", "LOG", 1)[0] if isinstance(each, bytes)), "ACL LOG")
    same(ask_all(after, [("RESET",), ("ACL", "WHOAMI"), ("SET", "closed", 1)]), [b"RESET", b"default", OK])

    follower.ask("ACL", "SETUSER", "stranger", "on", ">word", "~*", "+@all")
    same(after.ask("AUTH", "stranger", "word"), OK)
    expect_closed(after)
    until(lambda: "give all members the same users" in leader.said(), "the leader says why it closed the client")
    stranger = Client(follower)
    same(stranger.ask("AUTH", "stranger", "word"), OK)
    fails(stranger.ask("SET", "closed", 2), "MOVED")
    expect("give all members the same users" in leader.said(), "the leader names the cause")


def administration_stays_on_the_member(leader, follower, _):
    client = tunneled(follower)
    replies = ask_all(client, [("INCR", "order"), ("CONFIG", "GET", "port"), ("INCR", "order"), ("ROLE",), ("PING",)] * 20)
    same(replies[0::5] + replies[2::5], [*range(1, 41, 2), *range(2, 41, 2)])
    same(replies[1::5], [[b"port", b"%d" % follower.port]] * 20)
    same(client.info("replication")["group_state"], "follower")
    same(client.ask("CONFIG", "SET", "slowlog-max-len", 7), OK)

    for each in (client, Client(follower)):
        send(each, ("MULTI",), ("CONFIG", "SET", "slowlog-max-len", 8), ("SET", "mixed", 1), ("EXEC",))
        fails([each.read() for _ in range(4)][3], "EXECABORT")
    same([each.ask("CONFIG", "GET", "slowlog-max-len")[1] for each in (leader, follower)], [b"128", b"7"])
    same(ask_all(Client(follower), [("MULTI",), ("CONFIG", "GET", "port"), ("EXEC",)])[2], [[b"port", b"%d" % follower.port]])

    send(client, ("CLIENT", "REPLY", "SKIP"), ("ROLE",), ("ECHO", "heard"))
    same(client.read(), b"heard")


def clients_that_find_the_leader_are_redirected(_, follower, __):
    for greeting in (("READONLY",), ("CLUSTER", "SLOTS"), ("CLUSTER", "SHARDS"), ("CLUSTER", "NODES")):
        client = Client(follower)
        client.ask(*greeting)
        fails(client.ask("SET", "a", 1), "MOVED")
    client = Client(follower)
    client.ask("CLUSTER", "INFO")
    same(client.ask("SET", "a", 1), OK)


def the_end_of_the_input(leader, follower, _):
    with connect(follower) as connection:
        connection.sendall(b"SET last 'a b'\r\nCONFIG GET nothing\r\nGET last\r\n")
        connection.shutdown(socket.SHUT_WR)
        same(receive_rest(connection), b"+OK\r\n*0\r\n$3\r\na b\r\n")
    client = tunneled(follower)
    client.connection.sendall(encode("BLPOP", "nothing", 0.05) + encode("GET", "last") + b"*1\r\n?\r\n")
    same([client.read(), client.read()], [None, b"a b"])
    fails(client.read(), "ERR Protocol error")
    expect_closed(client)

    # A client that has gone must not take a job, even after a protocol error, or with much input after a local command.
    for rest in b"*1\r\n?\r\n", encode("INFO") + encode("EXISTS", "k" * 300000):
        client = tunneled(follower)
        client_id = block(leader, client, "BLPOP", "abandoned", 0)
        client.connection.sendall(rest)
        client.connection.shutdown(socket.SHUT_WR)
        until(lambda: not describe(leader, client_id), "the leader closes the session")
        same(ask_all(leader.client(), [("RPUSH", "abandoned", "job"), ("LPOP", "abandoned")]), [1, b"job"])


def a_client_that_leaves_without_reading(leader, follower, _):
    """Every command before one that blocks runs exactly once, although the replies cannot be delivered."""
    count = ("INCR", "unread")
    pipelines = [[count], [("PING",), count], [count, ("INFO",), count], [count, ("ROLE",)] * 50]
    endings = [[], [("BLPOP", "nothing", 0), ("INFO",), count]]
    for create, pipeline, ending, resets in itertools.product((Client, tunneled), pipelines, endings, (False, True)):
        leader.ask("DEL", "unread")
        client = create(follower)
        client_id = client.ask("HELLO", 3)[b"id"]
        client.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
        send(client, *pipeline, *ending)
        client.close()
        until(lambda: not describe(follower, client_id) and not describe(leader, client_id), "both sessions end")
        case = (create.__name__, pipeline[:3], ending, resets)
        same((leader.ask("GET", "unread"), case), (b"%d" % pipeline.count(count), case))


def large_values_and_slow_clients(leader, follower, _):
    value = os.urandom(3 << 20)
    slow, quick = tunneled(follower), [tunneled(follower) for _ in range(4)]
    slow_id = slow.ask("CLIENT", "ID")
    same(slow.ask("SET", "large", value), OK)
    send(slow, *[("GET", "large")] * 12)
    until(lambda: int(describe(follower, slow_id)["omem"]) > 0, "the client's socket is full")
    for client in quick:
        same(client.ask("GET", "large"), value)
    expect(int(describe(follower, slow_id)["omem"]) <= 256 << 10, "the follower buffers one window")
    expect(int(describe(leader, slow_id)["omem"]) <= len(value) + (1 << 20), "the leader waits for the client")
    same([slow.read() for _ in range(12)], [value] * 12)

    def pipeline(client):
        key = "pipeline:%d" % id(client)
        return ask_all(client, [("RPUSH", key, "x" * 200)] * 3000)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        same(list(pool.map(pipeline, quick)), [list(range(1, 3001))] * len(quick))


def a_pipeline_above_the_input_limit(leader, follower, _):
    """Each LPOS is offloaded, and the leader takes only a little input meanwhile."""
    admin = leader.client()
    admin.ask("RPUSH", "searched", *range(200000))
    admin.ask("CONFIG", "SET", "client-query-buffer-limit", "1mb")
    pipeline = [("LPOS", "searched", "x")] * 100 + [("EXISTS", "k" * 200000)] * 10
    same(ask_all(tunneled(follower), pipeline), [None] * 100 + [0] * 10)
    admin.ask("CONFIG", "SET", "client-query-buffer-limit", "1gb")
    admin.ask("DEL", "searched")


def the_leader_limits_its_clients(leader, follower, _):
    admin = leader.client()
    limit = admin.ask("CONFIG", "GET", "maxclients")[1]
    admin.ask("CONFIG", "SET", "maxclients", 1)
    client = Client(follower)
    fails(client.ask("SET", "refused", 1), "ERR max number of clients")
    expect_closed(client)
    admin.ask("CONFIG", "SET", "maxclients", limit)
    same(follower.ask("EXISTS", "refused"), 0)


def commands(options):
    with Group(options.server, *FORWARD, *SECRET, *USERS) as group:
        for case in (
            the_session_moves_to_the_leader,
            a_pause_of_the_follower_holds_writes,
            a_paused_client_that_leaves_takes_no_job,
            a_local_command_uses_up_client_caching,
            transactions,
            blocking,
            *[scripts] * options.scripts,
            messages,
            any_member_turns_notifications_on,
            notifications_are_on_at_the_reply,
            local_replies_never_split_a_push,
            rights,
            administration_stays_on_the_member,
            clients_that_find_the_leader_are_redirected,
            the_end_of_the_input,
            a_client_that_leaves_without_reading,
            large_values_and_slow_clients,
            a_pipeline_above_the_input_limit,
            the_leader_limits_its_clients,
        ):
            case(group.leader(), *group.followers())
        leader, follower = group.leader(), group.followers()[0]
        client = tunneled(follower)
        send(client, ("SET", "farewell", 1), ("SHUTDOWN",))
        same(client.read(), OK)
        same(follower.wait(), 0)
        same(leader.ask("GET", "farewell"), b"1")


# ---- Changes of the leader ----


def count_until_closed(member, key):
    """Increments a key through one connection until that is closed, and returns the last acknowledged value."""
    client, count = Client(member), 0
    with contextlib.suppress(ConnectionError):
        while True:
            send(client, ("INCR", key))
            line = client.reader.readline()
            if not line.endswith(b"\n"):
                break
            count += 1
            same(line, b":%d\r\n" % count)
    return count


def count_through(group, name, fault):
    """Makes a fault while clients count through all followers. Each write must happen at most once."""
    leader, followers = group.settle(), group.followers()
    keys = {"%s:%d" % (name, i): followers[i % 2] for i in range(4)}
    blocked = Client(followers[0])
    block(leader, blocked, "BLPOP", "nothing", 0)
    with concurrent.futures.ThreadPoolExecutor(len(keys)) as pool:
        counts = [pool.submit(count_until_closed, member, key) for key, member in keys.items()]
        until(lambda: leader.ask("EXISTS", *keys) == len(keys), "all clients count")
        fault(leader, followers[0])
        counts = [count.result(TIMEOUT_S) for count in counts]
    expect_closed(blocked)
    group.leader(but=leader)
    for (key, member), count in zip(keys.items(), counts):
        stored = until(lambda: isinstance(reply := member.ask("GET", key), bytes) and reply, "the member serves again")
        expect(int(stored) - count in (0, 1), "%s is %r after %d replies" % (key, stored, count))
    return leader


def failovers(options):
    with Group(options.server, *FORWARD, election_ms=ELECTION_MS) as group:
        leader = group.leader()
        reader, subscriber, sentinel = Client(leader), Client(leader), Client(group.followers()[1])
        same(reader.ask("GET", "a"), None)
        queueing, watching = Client(leader), Client(leader)
        ask_all(queueing, [("MULTI",), ("INCR", "queued")])
        ask_all(watching, [("WATCH", "queued"), ("MULTI",), ("INCR", "queued")])
        subscriber.ask("SUBSCRIBE", "news")
        sentinel.ask("SUBSCRIBE", "+switch-master")
        count_through(group, "hand-over", hand_over)
        same(reader.ask("SET", "a", 1), OK)
        same([watching.ask("EXEC"), queueing.ask("EXEC")], [None, [1]])
        expect_closed(subscriber)
        send(sentinel, ("PING",))
        until(lambda: sentinel.read() == [b"pong", b""], "a Sentinel client stays connected")

        leader = group.settle()
        follower = group.followers()[0]
        client = Client(follower)
        client_id = block(leader, client, "BLPOP", "jobs", 0)
        follower.kill()
        until(lambda: not describe(leader, client_id), "the leader drops the clients of a dead follower")
        follower.start()
        count_through(group, "pause", lambda leader, _: leader.pause()).resume()

        def kill(leader, follower):
            leader.kill()
            reply = follower.ask("SET", "waited", 1)
            # On a busy machine, the election may take longer than a client waits.
            expect(reply == OK or reply.startswith("LOADING"), "a new client waits for a leader: %r" % reply)

        count_through(group, "kill", kill)
        until(lambda: group.leader().info()["group_tunneled_clients"] == "0", "no session is left on the leader")
        until(lambda: group.followers()[0].info()["group_forwarded_clients"] == "0", "none is left on the follower")


def settings_change_without_a_leader(options):
    with Group(options.server, *FORWARD, size=2) as group:
        leader, follower = group.settle(), group.followers()[0]
        leader.kill()
        follower.restart()
        same(follower.ask("CONFIG", "SET", "timeout", 900, "notify-keyspace-events", "K"), OK)
        same(follower.ask("CONFIG", "GET", "timeout")[1], b"900")
        leader.start()


def a_former_leader_closes_its_writers(options):
    with Group(options.server) as group:
        leader, heir = group.leader(), group.followers()[0]
        fails(heir.ask("SET", "a", 1), "MOVED")
        idle, busy, reader, clustered = (Client(leader) for _ in range(4))
        clustered.ask("CLUSTER", "SLOTS")
        for client in (idle, busy, clustered):
            same(client.ask("SET", "a", 1), OK)
        same(reader.ask("GET", "a"), b"1")
        hand_over(leader, heir)

        def is_closed():
            with contextlib.suppress(ConnectionError):
                send(busy, ("SET", "a", 2))
                return not busy.reader.readline()
            return True

        until(is_closed, "a busy writer is closed")
        expect_closed(idle)
        fails(reader.ask("GET", "a"), "MOVED")
        fails(clustered.ask("SET", "a", 3), "MOVED")


def scans_survive_a_change_of_leader(options):
    names = {b"n%d" % number for number in range(2000)}
    scans = [("SCAN",), ("HSCAN", "h"), ("SSCAN", "s"), ("ZSCAN", "z")]
    with Group(options.server, *FORWARD) as group:
        leader = group.leader()
        pairs = [word for name in names for word in (name, 1)]
        ask_all(Client(leader), [("MSET", *pairs), ("HSET", "h", *pairs), ("SADD", "s", *names), ("ZADD", "z", *pairs[::-1])])
        client = Client(leader)
        halves = [client.ask(*scan, 0, "COUNT", 1000) for scan in scans]
        readers = {member: Client(member) for member in group.followers()}
        for reader in readers.values():
            reader.ask("READONLY")
            until(lambda: reader.ask("EXISTS", "z") == 1, "the follower has the data")
        # Two processes have the same tag in one case of thousands.
        heir = next(member for member, reader in readers.items()
                    if int(reader.ask("SCAN", 0)[0]) >> 32 != int(halves[0][0]) >> 32)

        cursor = 0
        for each in client, readers[heir], client:
            cursor = each.ask("SSCAN", "s", cursor)[0]
            expect(0 < int(cursor) < 10**14, "Lua can print the cursor")
        fails(readers[heir].ask("SSCAN", "s", cursor), "ERR invalid cursor: the scan has changed servers too often")

        hand_over(leader, heir)
        client = Client(heir)
        for scan, (cursor, found) in zip(scans, halves):
            while cursor != b"0":
                cursor, more = client.ask(*scan, cursor, "COUNT", 500)
                found += more
            same(names - set(found), set())


# ---- Tunnel links ----

OPEN, DATA, CREDIT, PAUSE, PAUSED, RESUME, STATE, HANGUP, CLOSE = range(1, 10)
DENIED = b"\3"


def record(kind, payload=b"", tunnel=7):
    return struct.pack("<BQH", kind, tunnel, len(payload)) + payload


def texts(*values):
    return b"".join(struct.pack("<H", len(value)) + value for value in values)


def opening(group_id, user=b"default", protocol=2, name=b"", tunnel=7):
    state = struct.pack("<HBBBB", 0, protocol, 0, 0, 1) + texts(user, name, b"", b"")
    return record(OPEN, struct.pack("<Q", group_id) + texts(b"192.0.2.1:1", b"192.0.2.2:2") + state, tunnel)


class Link(contextlib.closing):
    """The follower's side of a tunnel link in a group without a secret."""

    def __init__(self, leader, port):
        self.connection = socket.create_connection((leader.host, leader.port + LINK_OFFSET), TIMEOUT_S)
        super().__init__(self.connection)
        address = b"%s:%d@%d" % (leader.host.encode(), port, port + LINK_OFFSET)
        hello = b"BlitzDB\0\1\2\0" + os.urandom(32) + address.ljust(272, b"\0")
        self.connection.sendall(hello)
        hellos = hello + receive(self.connection, len(hello))
        key = hashlib.blake2b(digest_size=32).digest()
        self.connection.sendall(hashlib.blake2b(b"\1" + hellos, digest_size=32, key=key).digest())
        receive(self.connection, 32)
        self.send(b"")
        self.is_accepted = self.connection.recv(4, socket.MSG_WAITALL) == b"\0\0\0\x7f"

    def __enter__(self):
        return self

    def send(self, *frames):
        self.connection.sendall(b"".join(struct.pack("<I", len(frame) | 0x7F << 24) + frame for frame in frames))

    def receive(self):
        return receive(self.connection, struct.unpack("<I", receive(self.connection, 4))[0] & 0xFFFFFF)


def a_paused_tunnel_is_silent(link, group_id):
    def receive_until(wanted):
        received = b""
        while wanted not in received:
            received += link.receive()
        return received

    link.send(opening(group_id) + record(DATA, b"SUBSCRIBE news\r\n") + record(PAUSE))
    receive_until(record(PAUSED)[:-2])
    link.send(opening(group_id, tunnel=8) + record(DATA, b"PUBLISH news kept\r\n", tunnel=8))
    received = receive_until(b":1\r\n")
    link.send(record(DATA, b"PING\r\n", tunnel=8))
    expect(b"kept" not in received + receive_until(b"PONG"), "the message waits")
    link.send(record(RESUME, opening(group_id)[-21:]))
    receive_until(b"kept")


def invalid_links(options):
    with Group(options.server, *FORWARD, "--loglevel", "verbose", size=2) as group:
        leader, follower = group.leader(), group.followers()[0]
        group_id, client = int(leader.info()["group_id"], 16), tunneled(follower)
        valid = opening(group_id)
        with Link(leader, follower.port) as link:
            link.send(valid + record(DATA, b"PING\r\n", tunnel=8) + record(DATA, b"SHUTDOWN\r\n"))
            expect(b"would run on the leader" in link.receive(), "the leader cannot be administered through a tunnel")
        with Link(leader, follower.port) as link:
            a_paused_tunnel_is_silent(link, group_id)
        with Link(leader, 1) as link:
            expect(not link.is_accepted and "it is not a member" in leader.said(), "a stranger is refused")
        for refused in (opening(group_id ^ 1), opening(group_id, user=b"unknown")):
            with Link(leader, follower.port) as link:
                link.send(refused)
                same(link.receive(), record(CLOSE, DENIED))
        for frames in (
            [valid[:5]],
            [valid[:-1]],
            [record(OPEN, valid[11:-1])],
            [opening(group_id, protocol=4)],
            [opening(group_id, name=b"two\nlines")],
            [valid + valid],
            [valid + record(99)],
            [valid + record(PAUSED)],
            [valid + record(RESUME, valid[-21:])],
            [valid + record(CREDIT, struct.pack("<I", (4 << 20) - (256 << 10) + 1))],
            [valid + record(PAUSE) + record(DATA, b"PING\r\n")],
            [bytes(40000)],
        ):
            with Link(leader, follower.port) as link, contextlib.suppress(ConnectionError):
                expect(link.is_accepted, "a member's link is accepted")
                link.send(*frames)
                receive_rest(link.connection)
        same(client.ask("SET", "a", 1), OK)
        until(lambda: leader.info()["group_tunneled_clients"] == "1", "only the real client is left")

        admin = leader.client()
        same(admin.ask("ACL", "SETUSER", "default", "resetpass", ">word"), OK)
        with Link(leader, follower.port) as link:
            link.send(valid)
            same(link.receive(), record(CLOSE, DENIED))


def tls(options):
    with Certificates() as certificates:
        arguments = certificates.server_arguments(0, auth_clients="no")
        group = Group(options.server, *FORWARD, "--group-tls", "yes", *arguments, size=2)
        ports = {member: reserve_port() for member in group.members}
        for member, (port, _) in ports.items():
            member.arguments += ["--tls-port", port]
        with group:
            follower, value = group.followers()[0], os.urandom(1 << 20)
            connection = socket.create_connection((follower.host, ports[follower][0]), TIMEOUT_S)
            client = Client(follower, connection=certificates.context().wrap_socket(connection, server_hostname="localhost"))
            same(ask_all(client, [("SET", "a", value), ("GET", "a"), ("GET", "a")]), [OK, value, value])
            client_id = client.ask("CLIENT", "ID")
            send(client, *[("INCR", "unread"), ("ROLE",)] * 50)
            client.close()
            until(lambda: not describe(follower, client_id), "the session of a client that does not read ends")
            same(follower.ask("GET", "unread"), b"50")


def an_old_leader_redirects(options):
    with Group(options.old, size=1) as group:
        leader = group.leader()
        follower = group.new_member("--group-join", leader.address, *FORWARD)
        follower.program = options.server
        group.members.append(follower)
        follower.start()
        group.settle()
        client = Client(follower)
        for _ in range(2):
            fails(client.ask("SET", "a", 1), "MOVED")
        same(client.ask("PUBLISH", "news", "hello"), 0)
        expect("accepts no forwarded clients" in follower.said(), "the follower names the cause")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--scripts", type=int, default=1, help="0 if the server has no Lua")
    parser.add_argument("--tls", type=int, default=1, help="0 if the server has no TLS")
    parser.add_argument("--old", help="the server of release 0.1.1")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    cases = [commands, failovers, a_former_leader_closes_its_writers, scans_survive_a_change_of_leader, invalid_links]
    cases += [settings_change_without_a_leader] + [tls] * options.tls + [an_old_leader_redirects] * bool(options.old)
    chosen = [case for case in cases if not options.cases or case.__name__ in options.cases]
    with concurrent.futures.ThreadPoolExecutor(3) as pool:  # The cases mostly wait for elections.
        for case, outcome in [(case, pool.submit(case, options)) for case in chosen]:
            outcome.result()
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
