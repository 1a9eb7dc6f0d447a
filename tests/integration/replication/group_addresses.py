#!/usr/bin/python3
"""Announced endpoints, and settings that differ: group_addresses.py --server PROGRAM [CASE...]"""

import argparse
import contextlib
import socket
import subprocess
from pathlib import Path

from certificates import Certificates
from group_process import Group, Member, reserve_port, until
from group_tools import Tools
from server_process import TIMEOUT_S
from wire import Client, Failure, expect

OTHER_HOST = "127.0.0.2"
SLOT_OF_A = 15495


class Announcer(Member):
    """Announces another host, on which it also listens."""

    def command(self):
        return super().command() + ["--bind", self.host, OTHER_HOST, "--cluster-announce-ip", OTHER_HOST,
                                    "--cluster-announce-hostname", "m%d.test" % self.port]


def same(found, wanted):
    expect(found == wanted, "%r instead of %r" % (found, wanted))


def redirection(client, *words):
    """Returns the first MOVED or ASK that a member sends, even if it has only just started."""

    def redirected():
        reply = client.ask(*words or ("GET", "a"))
        return isinstance(reply, Failure) and reply.startswith(("MOVED", "ASK")) and reply

    return until(redirected, "%r is redirected" % (words,))


def slot_owners(client):
    """Returns the host, the port and the further names of each member in CLUSTER SLOTS, by port."""
    nodes = [node for entry in client.ask("CLUSTER", "SLOTS") for node in entry[2:]]
    return {port: (host, client.as_map(names)) for host, port, _, names in nodes}


def shard_leader(client):
    return client.as_map(client.as_map(client.ask("CLUSTER", "SHARDS")[0])[b"nodes"][0])


def check_replies(leader, follower):
    host, name = OTHER_HOST.encode(), b"m%d.test" % leader.port
    same(redirection(follower), "MOVED %d %s:%d" % (SLOT_OF_A, OTHER_HOST, leader.port))
    same(redirection(follower, "FT.SEARCH", "index", "*"), "ASK 0 %s:%d" % (OTHER_HOST, leader.port))
    same(follower.ask("ROLE")[1:3], [host, leader.port])
    same(follower.info()["master_host"], OTHER_HOST)
    expect([host, b"%d" % follower.port] in [entry[:2] for entry in leader.ask("ROLE")[2]], "ROLE of the leader")
    expect(leader.info()["slave0"].startswith("ip=%s," % OTHER_HOST), "INFO of the leader")
    line = b" %s:%d@%d,%s master " % (host, leader.port, leader.port + 10000, name)
    expect(line in follower.ask("CLUSTER", "NODES"), "CLUSTER NODES")
    expect(follower.ask("CLUSTER", "HANDOVER").endswith("ask %s:%d" % (OTHER_HOST, leader.port)), "the advice")
    with contextlib.closing(follower.client()) as client:
        for kind, endpoint, names in (("hostname", name, {b"ip": host}),
                                      ("unknown-endpoint", b"", {b"ip": host, b"hostname": name}),
                                      ("ip", host, {b"hostname": name})):
            client.ask("CONFIG", "SET", "cluster-preferred-endpoint-type", kind)
            same(redirection(client), "MOVED %d %s:%d" % (SLOT_OF_A, endpoint.decode(), leader.port))
            same(slot_owners(client)[leader.port], (endpoint or None, names))
            node = shard_leader(client)
            same([node[field] for field in (b"ip", b"endpoint", b"hostname")], [host, endpoint, name])


def check_changes(leader, follower):
    expect("without a port" in leader.ask("CONFIG", "SET", "cluster-announce-ip", "a b"), "a bad host is refused")
    leader.ask("CONFIG", "SET", "cluster-announce-port", 7, "cluster-announce-hostname", "")
    until(lambda: redirection(follower).endswith(OTHER_HOST + ":7"), "the change has spread")
    follower.ask("CONFIG", "SET", "cluster-preferred-endpoint-type", "hostname")
    same(redirection(follower), "MOVED %d ?:7" % SLOT_OF_A)


def case_replies(tools):
    with Group(tools.server, member=Announcer) as group:
        leader, follower = group.leader(), group.followers()[0]
        check_replies(leader, follower)
        # The greeting of the leader tells a restarted member about all members before it can redirect.
        follower.restart()
        same(redirection(follower), "MOVED %d %s:%d" % (SLOT_OF_A, OTHER_HOST, group.leader().port))
        same(follower.ask("CLUSTER", "NODES").count(OTHER_HOST.encode()), 3)
        check_changes(group.leader(), group.followers()[0])


def case_tls(tools):
    """The member address has the TLS port on one member, and the plain port on the other."""

    class Twofold(Member):
        count = 0

        def __init__(self, *arguments):
            super().__init__(*arguments)
            other, claim = reserve_port()
            stack.enter_context(claim)
            Twofold.count += 1
            self.plain, self.secure = (self.port, other) if Twofold.count % 2 else (other, self.port)
            self.arguments += ["--port", self.plain, *files.server_arguments(self.secure, "no")]

        def tls_client(self):
            connection = socket.create_connection((self.host, self.secure), TIMEOUT_S)
            return Client(self, 2, files.context().wrap_socket(connection, server_hostname=self.host))

    with contextlib.ExitStack() as stack:
        files = stack.enter_context(Certificates())
        group = stack.enter_context(tools.group(size=2, member=Twofold))
        for _ in range(2):
            leader, [follower] = group.settle(), group.followers()
            for client, port in ((follower.client(), leader.plain), (follower.tls_client(), leader.secure)):
                with contextlib.closing(client):
                    same(redirection(client), "MOVED %d 127.0.0.1:%d" % (SLOT_OF_A, port))
                    same(client.ask("ROLE")[2], port)
                    expect(port in slot_owners(client), "CLUSTER SLOTS has the port of the client's kind")
                    expect(client.ask("CLUSTER", "HANDOVER").endswith(":%d" % port), "so has the advice")
                    same([shard_leader(client)[name] for name in (b"port", b"tls-port")], [leader.plain, leader.secure])
            tools.run("cluster", "status", "-p", follower.secure, "--cacert", files.ca)
            tools.run("cluster", "hand-over", "127.0.0.1:%d" % follower.plain, "-p", follower.plain,
                      says=follower.address + " leads")
        leader, [follower] = group.settle(), group.followers()
        leader.ask("CONFIG", "SET", "cluster-announce-tls-port", 7)
        with contextlib.closing(follower.tls_client()) as client:
            until(lambda: redirection(client).endswith(":7"), "TLS clients get the announced port")
        expect(redirection(follower).endswith(":%d" % leader.plain), "plain clients keep their port")


def case_tools(tools):
    """The tools reach members whose address is of no use to clients, and members whose endpoint is of no use here."""

    class Hidden(Announcer):
        """Only the port for members is right in its address, as if it were behind NAT."""

        def __init__(self, *arguments):
            super().__init__(*arguments)
            closed, claim = reserve_port()
            stack.enter_context(claim)
            self.address = "%s:%d" % (self.host, closed)
            self.arguments += ["--group-address", "%s@%d" % (self.address, closed + 10000)]
            self.arguments += ["--cluster-announce-port", self.port]
            self.endpoint = "%s:%d" % (OTHER_HOST, self.port)

    with contextlib.ExitStack() as stack:
        group = stack.enter_context(tools.group(size=2, member=Hidden))
        leader, [follower] = group.leader(), group.followers()
        tools.cluster(follower, "hand-over", follower.endpoint, says=follower.address + " leads")
        new = group.newcomer()
        tools.cluster(leader, "add", new.address, says="votes; members: 3")
        group.settle()
        tools.cluster(leader, "status")
        tools.cluster(leader, "remove", follower.endpoint, says=follower.address + " is removed")
        follower.end()

        # The one member of the other group announces a port at which another server answers.
        other = stack.enter_context(tools.group("--cluster-announce-port", leader.port, size=1)).leader()
        tools.cluster(leader, "move", 15000, 16383, other.address, says="belong to")
        until(lambda: redirection(new) == "MOVED %d 127.0.0.1:%d" % (SLOT_OF_A, leader.port), "the slots have moved")
        tools.cluster(leader, "move", 15000, 15000, new.endpoint, says="belong to the group of " + new.address)
        other.restart()
        expect(redirection(other, "GET", "b").split()[2] in (leader.endpoint, new.endpoint), "the first redirection")


def case_differences(tools):
    class Guarded(Member):
        login = ("secret",)

    def warnings():
        command = [Path(tools.server).with_name("blitzdb-cli"), "cluster", "status", "-p", str(first.port)]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
        same(done.returncode, 0)
        return {line.split()[5].rstrip(":"): line for line in done.stderr.splitlines()}

    with tools.group("--requirepass", "secret", "--group-secret", "x" * 16, size=2, member=Guarded) as group:
        first, second = group.members
        same(first.info()["group_differences"], "0")  # although each member has salted the password differently
        for member in group.members:
            member.ask("ACL", "SETUSER", "default", "nopass")
            member.login = ()
        second.ask("CONFIG", "SET", "maxmemory", "100mb", "notify-keyspace-events", "Ex")
        second.ask("ACL", "SETUSER", "extra", "on", ">word")
        until(lambda: set(warnings()) == {"maxmemory", "notify-keyspace-events", "users"}, "three settings differ")
        line = warnings()["maxmemory"]
        expect('%s has "0"' % first in line and '%s has "104857600"' % second in line, line)
        first.ask("CONFIG", "SET", "maxmemory", "100mb", "notify-keyspace-events", "xE")
        first.ask("ACL", "SETUSER", "extra", "on", ">word")
        until(lambda: not warnings(), "the settings agree again")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="*", default="replies tools differences".split())
    options = parser.parse_args()
    for case in options.cases:
        print(case, flush=True)
        globals()["case_" + case](Tools(options.server))


if __name__ == "__main__":
    main()
