#!/usr/bin/python3
"""Members as Sentinels: sentinel.py --server PROGRAM --redis REDIS-SERVER [--tls 1] [CASE...]"""

import argparse
import contextlib
import os
import socket
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

from certificates import Certificates
from group_process import Group, SentinelMember, reserve_port, until
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from wire import Client, Failure, client_of, connect, encode, expect, receive_rest

NAME = "mymaster"
SECRET = ("--group-secret", "sixteen letters!")
EVENT = b"+switch-master"


class PushClient(Client):
    """Also reads the pushes of RESP3."""

    def read(self):
        if self.reader.peek(1)[:1] != b">":
            return super().read()
        return [self.read() for _ in range(int(self.reader.readline()[1:]))]


def at(port, protocol=2, wrap=lambda plain: plain):
    return PushClient(None, protocol, wrap(socket.create_connection(("127.0.0.1", port), TIMEOUT_S)))


def same(got, wanted):
    expect(got == wanted, "got %r instead of %r" % (got, wanted))


def fails(reply, text):
    expect(isinstance(reply, Failure) and text in reply, "got %r instead of an error with %r" % (reply, text))


def address_of(member):
    return [b"127.0.0.1", b"%d" % member.port]


def listed(client, what):
    """Returns the fields of the replicas or the Sentinels, by port."""
    return {int(fields[b"port"]): fields for fields in map(client.as_map, client.ask("SENTINEL", what, NAME))}


def await_switch(subscriber, old_port, new_port):
    """Reads up to this event. An earlier one can only be about the first leader."""
    wanted = b"mymaster 127.0.0.1 %d 127.0.0.1 %d" % (old_port, new_port)
    while (message := subscriber.read())[-1] != wanted:
        same(message[-2:], [EVENT, b"mymaster 127.0.0.1 %d 127.0.0.1 %d" % (old_port, old_port)])


def subscribed(client, command="SUBSCRIBE", name=EVENT):
    same(client.ask(command, name), [command.lower().encode(), name, 1])
    return client


@contextlib.contextmanager
def real_sentinel(program):
    """Yields the port of a Redis Sentinel that knows a master, a replica and another Sentinel."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        ports, claims = zip(*(reserve_port() for _ in range(4)))
        watch = "sentinel monitor %s 127.0.0.1 %d 2\n" % (NAME, ports[0])
        watch += "sentinel known-replica %s 127.0.0.1 %d\n" % (NAME, ports[1])
        watch += "sentinel known-sentinel %s 127.0.0.1 %d %s\n" % (NAME, ports[2], "a" * 40)
        path = os.path.join(folder, "sentinel.conf")
        with open(path, "w") as file:
            file.write("bind 127.0.0.1\nport %d\n%s" % (ports[3], watch))
        for port, claim in zip(ports, claims):
            stack.enter_context(claim)
            if port != ports[3]:  # The servers that it watches are sockets that never reply.
                stack.enter_context(socket.create_server(("127.0.0.1", port)))
        process = stack.enter_context(subprocess.Popen([program, path, "--sentinel"], cwd=folder, stdout=subprocess.PIPE))
        stack.callback(process.kill)
        expect(any(b"+monitor" in line for line in process.stdout), "Redis Sentinel starts")
        yield ports[3]


def shape(reply):
    """Returns a reply without its values. The names of fields remain."""
    if isinstance(reply, dict):
        return [(name, type(value)) for name, value in reply.items()]
    if isinstance(reply, list) and reply and not isinstance(reply[0], bytes):
        return [shape(reply[0])]
    if isinstance(reply, list):
        return reply[::2] if len(reply) > 2 else [type(item) for item in reply]
    return reply if isinstance(reply, Failure) else type(reply)


def check_like_redis(member, program):
    commands = ["ROLE", "HELLO", "PING", "CLIENT SETINFO lib-name a", "CLIENT SETNAME a", "SENTINEL", "SENTINEL masters"]
    commands += ["SENTINEL myid", "SENTINEL nothing", "SENTINEL master", "SENTINEL failover other"]
    for name in ("master", "replicas", "slaves", "sentinels", "get-master-addr-by-name", "ckquorum"):
        commands += ["SENTINEL %s %s" % (name, master) for master in (NAME, NAME.upper())]
    with real_sentinel(program) as port:
        for protocol in (2, 3):
            ours, theirs = at(member.sentinel_port, protocol), at(port, protocol)
            for command in commands:
                same((command, shape(ours.ask(*command.split()))), (command, shape(theirs.ask(*command.split()))))


def check_topology(group):
    leader = group.leader()
    for member in group.members:
        others = [other for other in group.members if other is not member]
        for port in ("port", "sentinel_port"):
            client = at(getattr(member, port))
            same(client.ask("SENTINEL", "get-master-addr-by-name", NAME), address_of(leader))
            until(lambda: set(listed(client, "sentinels")) == {getattr(other, port) for other in others}, "it knows the others")
            same(set(listed(client, "replicas")), {follower.port for follower in group.followers()})
            master = client.ask_map("SENTINEL", "master", NAME)
            same([master[name] for name in b"flags num-slaves num-other-sentinels quorum".split()], [b"master", *[b"2"] * 3])
            same(master[b"runid"], leader.ask("CLUSTER", "MYID"))
        same(client.ask("ROLE"), [b"sentinel", [NAME.encode()]])
        same(client.ask_map("HELLO")[b"mode"], b"sentinel")
        same(client.info()["master0"], "name=mymaster,status=ok,address=%s,slaves=2,sentinels=3" % leader)
        expect(b"MASTERS" in client.ask("SENTINEL", "HELP"), "there is help")


def check_isolation(group):
    """The Sentinel port reaches neither data nor the channels of applications."""
    leader = group.leader()
    leader.ask("SET", "secret", "data")
    client = at(leader.sentinel_port)
    allowed = {"auth", "hello", "ping", "quit", "info", "role", "subscribe", "psubscribe", "unsubscribe", "punsubscribe"}
    allowed |= {"client|id", "client|getname", "client|setname", "client|setinfo"}
    for name in map(bytes.decode, leader.ask("COMMAND", "LIST")):
        if name not in allowed and not name.startswith("sentinel"):
            arity = leader.ask("COMMAND", "INFO", name)[0][1]
            words = name.split("|")
            fails(client.ask(*words, *["1"] * (abs(arity) - len(words))), "ERR unknown")
    client.connection.sendall(encode("GET", "secret") * 20)
    for _ in range(20):
        fails(client.read(), "on the Sentinel port")
    expect("db0" not in client.info("everything"), "INFO does not describe the data")
    listeners = [subscribed(at(leader.sentinel_port), *how) for how in (("SUBSCRIBE", EVENT), ("PSUBSCRIBE", b"*"))]
    applications = [subscribed(follower.client()) for follower in group.followers()]
    same([leader.ask("PUBLISH", channel, "mymaster a 1 b 2") for channel in (EVENT, "news")], [0, 0])
    for application in applications:  # The message must have arrived everywhere before the next check subscribes.
        while application.read()[-1] != b"mymaster a 1 b 2":
            pass
    for listener in listeners:
        same(listener.ask("PING"), [b"pong", b""])
    fails(client.ask("SUBSCRIBE", *range(65)), "64 subscriptions")
    fails(client.ask("PSUBSCRIBE", "*" * 129), "128 bytes")


def check_failover_command(group):
    for asks_leader in (True, False):
        old = group.settle()
        subscribers = [subscribed(at(port)) for member in group.members for port in (member.port, member.sentinel_port)]
        subscribers.append(subscribed(at(old.sentinel_port, 3), "PSUBSCRIBE", b"*"))
        application = subscribed(old.client(), "PSUBSCRIBE", b"*")
        client = at((old if asks_leader else group.followers()[0]).sentinel_port)
        same(client.ask("SENTINEL", "FAILOVER", NAME), b"OK")
        new = group.leader(but=old)
        same(client.ask("SENTINEL", "get-master-addr-by-name", NAME), address_of(new))
        for subscriber in subscribers:
            await_switch(subscriber, old.port, new.port)
        same(application.ask("PING"), [b"pong", b""])


def check_former_leader(group):
    """A former leader closes the clients that Sentinel has sent there, because they do not understand MOVED."""
    old = group.settle()
    reader, blocked, cluster_client = (at(old.port) for _ in range(3))
    same(reader.ask("GET", "nothing"), None)
    cluster_client.ask("CLUSTER", "SLOTS")
    blocked.connection.sendall(encode("BLPOP", "nothing", 0))
    until(lambda: old.info("clients")["blocked_clients"] == "1", "the client is blocked")
    same(at(old.sentinel_port).ask("SENTINEL", "FAILOVER", NAME), b"OK")
    reader.connection.sendall(encode("GET", "nothing"))
    same([receive_rest(client.connection) for client in (reader, blocked)], [b"", b""])
    fails(cluster_client.ask("GET", "nothing"), "MOVED")
    fails(until(lambda: old.attempt(lambda: old.ask("GET", "nothing")), "later clients are redirected"), "MOVED")


def check_failures(group):
    old = group.settle()
    clients = [at(port) for member in group.followers() for port in (member.port, member.sentinel_port)]
    subscribers = [subscribed(at(port)) for member in group.followers() for port in (member.port, member.sentinel_port)]
    old.kill()
    new = group.leader()
    for client, subscriber in zip(clients, subscribers):
        await_switch(subscriber, old.port, new.port)
        same(client.ask("SENTINEL", "get-master-addr-by-name", NAME), address_of(new))
    [last] = group.followers()
    client = at(last.sentinel_port)
    until(lambda: listed(client, "replicas")[old.port][b"flags"] == b"s_down,slave,disconnected", "the old leader is down")
    same(listed(client, "sentinels")[old.sentinel_port][b"flags"], b"s_down,sentinel,disconnected")
    expect(client.ask("SENTINEL", "CKQUORUM", NAME).startswith(b"OK 2 usable"), "two members are a quorum")
    new.kill()
    until(lambda: client.ask("SENTINEL", "get-master-addr-by-name", NAME) is None, "a lone member names no master")
    same(client.ask_map("SENTINEL", "master", NAME)[b"flags"], b"s_down,o_down,master,disconnected")
    until(lambda: isinstance(client.ask("SENTINEL", "CKQUORUM", NAME), Failure), "the quorum is lost")
    fails(client.ask("SENTINEL", "CKQUORUM", NAME), "NOQUORUM 1 usable")
    fails(client.ask("SENTINEL", "FAILOVER", NAME), "NOGOODSLAVE")


def case_group(options):
    with Group(options.server, election_ms=1000, member=SentinelMember) as group:
        check_topology(group)
        check_like_redis(group.leader(), options.redis)
        check_isolation(group)
        check_failover_command(group)
        check_former_leader(group)
        check_failures(group)


def case_election(options):
    """An election does not make dead members look alive."""
    with Group(options.server, size=5, election_ms=1000) as group:
        old, dead = group.leader(), group.followers()[0]
        dead.kill()

        def is_down_for_all():
            return all(b"s_down" in listed(each.client(), "replicas")[dead.port][b"flags"] for each in group.awake())

        until(is_down_for_all, "all members know that the follower is down")
        old.kill()
        new = group.leader()
        connected = [int(port) for _, port, _ in new.ask("ROLE")[2]]
        expect(dead.port not in connected, "the leader counts %r" % connected)
        expect(is_down_for_all(), "the follower stays down")
        until(lambda: listed(new.client(), "replicas").get(old.port, {}).get(b"master-link-status") == b"err",
              "the old leader is down too")


def case_silence(options):
    """The link of a replica is up until the replica has failed, because healthy ones are silent during an election."""
    with Group(options.server, election_ms=1000) as group:
        client, silent = group.leader().client(), group.followers()[0]
        until(lambda: listed(client, "replicas")[silent.port][b"master-link-status"] == b"ok", "the link is up")
        term = client.info("replication")["group_term"]
        silent.pause()

        def has_failed():
            replica, info = listed(client, "replicas")[silent.port], client.info("replication")
            is_down = b"s_down" in replica[b"flags"]
            if (info["group_state"], info["group_term"]) == ("leader", term):  # Without a leader, all links are down.
                same(replica[b"master-link-status"], b"err" if is_down else b"ok")
            return is_down

        until(has_failed, "the replica has failed")


def own_link(client):
    """Returns what ROLE and INFO say about a follower's link, or None if either names no leader."""
    (_, _, port, state, _), info = client.ask("ROLE"), client.info("replication")
    if port == 0 or info["master_port"] == "0":
        return None
    return state, info["master_link_status"], info["master_sync_in_progress"]


def case_joining(options):
    """Clients read from every replica whose link is "ok", so a member that is still joining must not have that status.

    A new group serves no data and promotes no newcomer until all its founders vote. Here the second founder is a read
    replica, so the newcomer keeps joining for as long as the test needs.
    """
    group = Group(options.server, size=0, election_ms=500)
    with contextlib.ExitStack() as stack:
        stack.push(group)
        group.members += [group.new_member() for _ in range(2)]
        founder, replica = sorted(group.members, key=str)  # The lowest address bootstraps the group.
        founder.arguments += ["--group", "%s,%s" % (founder, replica)]
        replica.arguments += ["--group-join", founder.address, "--group-replica", "yes"]
        founder.start()
        replica.start()
        voter = group.newcomer("--group-join", founder.address)
        client = at(voter.port)

        def link_of(member):
            return listed(client, "replicas").get(member.port, {}).get(b"master-link-status")

        same(until(lambda: own_link(client), "the new member knows the leader"), (b"sync", "down", "1"))
        same(until(lambda: link_of(voter), "the new member is listed"), b"err")

        founder.end()
        founder.arguments += ["--group", founder.address]
        founder.start()
        until(lambda: link_of(replica) == b"ok", "a read replica is usable although it never votes")
        until(lambda: link_of(voter) == b"ok", "the new member is usable")
        until(lambda: own_link(replica.client()) == (b"connected", "up", "0"), "the synchronization has ended")


def case_loading(options):
    """A voter or a read replica that has restarted is not offered to clients until it has the data."""
    with Group(options.server, "--group-journal-size", 1024, election_ms=1000) as group:
        leader, (voter, observer) = group.leader(), group.followers()
        replica = group.newcomer("--group-join", leader.address, "--group-replica", "yes")
        until(lambda: replica.info()["master_link_status"] == "up", "the read replica has joined")
        late = (voter, replica)

        def are_listed_as(link):
            lists = [listed(each.client(), "replicas") for each in (leader, observer)]
            entries = [each.get(member.port) for each in lists for member in late]
            return all(each and each[b"master-link-status"] == link and int(each[b"last-ping-reply"]) < 500
                       for each in entries)

        for member in late:
            member.kill()
        for _ in range(100):
            same(leader.ask("SET", "a", "x" * 2000), b"OK")
        until(lambda: leader.ask("SAVE") == b"OK", "the leader has a snapshot")
        for member in (leader, observer):
            member.kill()
        obstacles = [os.path.join(member.data, "group", "image.draft") for member in late]
        for member, obstacle in zip(late, obstacles):
            member.start()
            os.mkdir(obstacle)  # The member cannot store the snapshot that it needs.
        for member in (leader, observer):
            member.start()
        until(lambda: all("fetching a Raft snapshot" in member.said() for member in late), "both need the snapshot")
        until(lambda: are_listed_as(b"err"), "the members reply, but their links are down")
        same(sum("state=send_bulk" in value for value in group.leader().info().values()), 2)
        for member, obstacle in zip(late, obstacles):
            member.kill()
            os.rmdir(obstacle)
            member.start()
        until(lambda: are_listed_as(b"ok"), "the members are usable")


class GuardedMember(SentinelMember):
    login = ("data-word",)


def guarded(options, *arguments):
    return Group(options.server, "--requirepass", "data-word", *SECRET, *arguments, size=1, member=GuardedMember)


def case_forwarding(options):
    """A follower that forwards its other clients still answers as a Sentinel, also while the leader dies."""
    with Group(options.server, "--group-forward", "yes", election_ms=1000, member=SentinelMember) as group:
        follower = group.followers()[0]
        client = at(follower.port)
        same(client.ask("SET", "a", 1), b"OK")
        same(client.ask("SENTINEL", "MYID"), follower.ask("CLUSTER", "MYID"))
        fails(at(follower.sentinel_port).ask("GET", "a"), "on the Sentinel port")
        check_failures(group)
        [last] = group.awake()
        reply = until(lambda: last.attempt(lambda: last.ask("SET", "a", 2)), "a write is refused")
        fails(reply, "LOADING This member is waiting for a leader")


def case_passwords(options):
    with guarded(options, "--sentinel-master-name", "jobs") as group:
        member = group.leader()
        client = at(member.sentinel_port)
        for command in ("SENTINEL masters", "SUBSCRIBE a", "INFO", "ROLE", "HELLO 3"):
            fails(client.ask(*command.split()), "NOAUTH")
        same(client.ask("AUTH", "data-word"), b"OK")
        same([client.ask("SENTINEL", "get-master-addr-by-name", name) for name in ("jobs", NAME)], [address_of(member), None])
        fails(client.ask("GET", "a"), "on the Sentinel port")

        member.arguments += ["--sentinel-user", "finder"]
        member.restart()
        client, on_data = at(member.sentinel_port), at(member.port)
        fails(client.ask("AUTH", "data-word"), "WRONGPASS")  # The user does not exist yet.
        same(group.leader().ask("ACL", "SETUSER", "finder", "on", ">own-word"), b"OK")
        fails(on_data.ask("AUTH", "own-word"), "WRONGPASS")
        same(client.ask("AUTH", "own-word"), b"OK")
        same(client.ask_map("HELLO", 2, "AUTH", "default", "own-word")[b"mode"], b"sentinel")
        same(client.ask("SENTINEL", "get-master-addr-by-name", "jobs"), address_of(member))
        fails(client.ask("SENTINEL", "FAILOVER", "jobs"), "NOPERM")
        subscribed(client)
        member.ask("ACL", "SETUSER", "finder", "+ping")
        same(client.ask("PING"), [b"pong", b""])


def case_no_password(options):
    with guarded(options, "--sentinel-auth", "no") as group:
        member = group.leader()
        client, subscriber = at(member.sentinel_port, 3), at(member.sentinel_port)
        subscriber.connection.sendall(encode("SUBSCRIBE", *range(14)))  # as many channels as Lettuce names
        same([subscriber.read()[2] for _ in range(14)], list(range(1, 15)))
        fails(at(member.port).ask("SENTINEL", "masters"), "NOAUTH")
        fails(client.ask("SENTINEL", "FAILOVER", NAME), "NOAUTH")
        admin = member.client()
        admin.ask("CONFIG", "SET", "login-timeout", 1)
        same(connect(member).recv(1), b"")  # This client is younger than the others, and is closed for not logging in.
        admin.ask("CONFIG", "SET", "login-timeout", 60)
        same(client.ask("SENTINEL", "get-master-addr-by-name", NAME), address_of(member))
        same(subscriber.ask("PING"), [b"pong", b""])

        # The Sentinel port may take half of the connections, but then the ordinary port still lets clients log in.
        admin.ask("CONFIG", "SET", "maxclients", 40)
        crowd = [at(member.sentinel_port) for _ in range(18)]
        same([each.ask("PING") for each in crowd], [b"PONG"] * 18)
        with socket.create_connection(("127.0.0.1", member.sentinel_port), TIMEOUT_S) as refused:
            expect(b"that have not logged in" in refused.recv(200), "the Sentinel port is full")
        same(member.client().ask("PING"), b"PONG")


def case_own_password_beside_an_open_port(options):
    arguments = "--user", "finder", "on", ">own-word", "--sentinel-user", "finder"
    with Group(options.server, *SECRET, *arguments, size=1, member=SentinelMember) as group:
        member = group.leader()
        client = at(member.sentinel_port)
        for words in (("masters",), ("FAILOVER", NAME)):
            fails(client.ask("SENTINEL", *words), "NOAUTH")
        same(client.ask("AUTH", "own-word"), b"OK")
        same(client.ask("SENTINEL", "get-master-addr-by-name", NAME), address_of(member))
        same(at(member.port).ask("SET", "a", 1), b"OK")


def case_tls(options):
    """Each client learns the kind of port that it uses. The Sentinel port uses TLS if there is no plain port."""
    with Certificates() as certificates:

        def secure(plain):
            return certificates.context().wrap_socket(plain, server_hostname="localhost")

        class TlsMember(SentinelMember):
            def __init__(self, *arguments):
                super().__init__(*arguments)
                self.tls_port, self.tls_claim = reserve_port()
                self.arguments += certificates.server_arguments(self.tls_port, "no")

        with Group(options.server, size=2, member=TlsMember) as group:
            old, [new] = group.leader(), group.followers()
            client = at(new.tls_port, wrap=secure)
            until(lambda: client.ask("SENTINEL", "get-master-addr-by-name", NAME)[1] == b"%d" % old.tls_port, "TLS is named")
            until(lambda: list(listed(at(old.tls_port, wrap=secure), "replicas")) == [new.tls_port], "both ports are known")
            plain, encrypted = subscribed(at(new.sentinel_port)), subscribed(at(new.tls_port, wrap=secure))
            same(client.ask("SENTINEL", "FAILOVER", NAME), b"OK")
            await_switch(plain, old.port, new.port)
            await_switch(encrypted, old.tls_port, new.tls_port)

        class OnlyTlsMember(SentinelMember):
            def command(self):
                return [*super().command(), "--port", "0", *map(str, certificates.server_arguments(self.port, "no"))]

        with Group(options.server, size=1, member=OnlyTlsMember) as group:
            client = at(group.leader().sentinel_port, wrap=secure)
            same(client.ask("SENTINEL", "get-master-addr-by-name", NAME), address_of(group.leader()))
            fails(client.ask("GET", "a"), "on the Sentinel port")


def case_refusals(options):
    with stopped_at_end(ServerProcess(options.server)) as server:
        for command in ("masters", "get-master-addr-by-name mymaster", "failover mymaster", "myid"):
            fails(client_of(server).ask("SENTINEL", *command.split()), "not a member of a Raft group")
    with contextlib.ExitStack() as stack:
        member = SentinelMember(options.server)
        stack.callback(member.discard)
        for command, text in (
            ([options.server, "--sentinel-port", member.sentinel_port], "set 'group-address'"),
            ([*member.command(), "--sentinel-port", member.port], "must differ"),
            ([*member.command(), "--sentinel-master-name", "a,b"], "without spaces or commas"),
        ):
            outcome = subprocess.run([*map(str, command), "--check-config"], capture_output=True, text=True)
            expect(outcome.returncode != 0 and text in outcome.stderr, "%r is refused: %s" % (command, outcome.stderr))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", default="build/redis-8.8/bin/redis-server", type=os.path.abspath)
    parser.add_argument("--tls", type=int, default=1)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    names = options.cases or ["group", "forwarding", "passwords", "no_password", "own_password_beside_an_open_port",
                              "election", "silence", "joining", "loading", "refusals", *["tls"] * options.tls]
    with ThreadPoolExecutor(3) as pool:  # The cases mostly wait for timeouts.
        list(pool.map(lambda name: globals()["case_" + name](options), names))


if __name__ == "__main__":
    main()
