#!/usr/bin/python3
"""blitzdb-cli, blitzdb-check and /metrics with a group: group_tools.py --server PROGRAM [CASE...]"""

import argparse
import concurrent.futures
import os
import shutil
import socket
import subprocess
import threading
from pathlib import Path

from certificates import Certificates
from group_process import Group, Member, ask_all, until
from monitoring import get, values
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end
from wire import Client, encode, expect, receive

ELECTION_MS = 1000
KEYS = 600


class Tools:
    """Runs the tools that are in the same directory as the server."""

    def __init__(self, server):
        self.server = server

    def group(self, *arguments, **options):
        return Group(self.server, *arguments, election_ms=ELECTION_MS, **options)

    def run(self, *words, status=0, says="", given="", program="blitzdb-cli"):
        command = [str(word) for word in (Path(self.server).with_name(program), *words)]
        done = subprocess.run(command, input=given, capture_output=True, text=True, timeout=TIMEOUT_S)
        said = done.stdout + done.stderr
        expect(done.returncode == status and says in said, "%s: %d, %r" % (command, done.returncode, said))
        return done.stdout

    def cluster(self, member, *words, **wanted):
        return self.run("cluster", *words, "-p", member.port, **wanted)


def fill(member):
    client = member.client()
    ask_all(client, [("SET", "key%d" % i, i, "PXAT", 4000000000000 + i) for i in range(KEYS - 2)])
    ask_all(client, [("HSET", "hash", "a", 1), ("RPUSH", "large", *["x" * 1000] * 400)])
    client.close()


def case_usage(tools):
    server = ServerProcess(tools.server)
    with stopped_at_end(server):
        for words in ("add", "status x", "remove a b", "move 1 2", "move 2 1 a", "move 0 16384 a", "status --json"):
            tools.cluster(server, *words.split(), status=2)
        tools.cluster(server, "status", status=1, says="not a member")
        tools.run("cluster", "--help", says="hand-over")


def check_redirections(tools, follower):
    at = ("-s", follower.socket)
    tools.run(*at, "-e", "set", "a", 1, status=1, says="MOVED")
    expect(tools.run(*at, "-c", given="select 2\nincr a\nselect 2\nincr a\n") == "OK\n1\nOK\n2\n", "-c follows")
    tools.run(*at, "-c", "--no-raw", "get", "a", says="-> Redirected to 127.0.0.1:")
    tools.run(*at, "-c", given="multi\nincr a\nexec\n", says="MOVED")
    tools.run(*at, "cluster", "keyslot", "foo", says="12182")


def check_surveys(tools, group):
    leader, at = group.leader(), ("-s", group.followers()[0].socket)
    leader.ask("FT.CREATE", "pets", "SCHEMA", "kind", "TAG")
    leader.ask("HSET", "pet", "kind", "tortoise")
    group.digest()
    tools.run(*at, "--indexes", says="(kind TAG)")
    for mode in ("--bigkeys", "--memkeys"):
        tools.run(*at, mode, says='"pet"')
    group.followers()[0].ask("ACL", "SETUSER", "plain", "on", "nopass", "~*", "+@read")
    tools.run(*at, "--user", "plain", "-a", "any", "--bigkeys", status=1, says="MOVED")
    leader.ask("FT.DROPINDEX", "pets", "DD")


def check_transfers(tools, group):
    leader, follower = group.leader(), group.followers()[0]
    fill(leader)
    before, dump = group.digest(), os.path.join(leader.folder, "dump")
    tools.run("dump", "-p", follower.port, "-o", dump)
    for own_file in Path(leader.data, "group/ballot"), max(Path(leader.data).glob("group/*.journal")):
        tools.run("dump", "-p", follower.port, "-o", own_file, status=2, says="is part of a database")
    leader.ask("FLUSHALL")
    tools.run("restore", "-p", follower.port, dump)
    expect(group.digest() == before, "a dump brings all back")
    single = ServerProcess(tools.server)
    with stopped_at_end(single):
        tools.run("import", "--no-state", "--from", "redis://" + follower.address, "-p", single.port)
        expect(Client(single).ask("DBSIZE") == KEYS, "a single server gets all")
        leader.ask("FLUSHALL")
        tools.run("import", "--no-state", "--from", "redis://127.0.0.1:%d" % single.port, "-p", follower.port)
    expect(group.digest() == before, "and gives all")


def check_members(tools, group):
    old, heir = group.leader(), group.followers()[0]
    tools.cluster(heir, "hand-over", heir.address, says=heir.address + " leads")
    new = group.newcomer()
    tools.cluster(old, "remove", new.address, status=1, says="no member has this address")
    tools.cluster(old, "hand-over", "localhost:%d" % old.port, status=1, says="exactly as in")
    for _ in range(2):
        tools.cluster(old, "add", new.address, says="votes; members: 4")
        expect(heir.peers()[new.address]["role"] == "follower", "add waits until it votes")
    tools.cluster(old, "remove", heir.address, says="can be stopped; members: 3")
    heir.end()
    leader = group.settle()
    rows = [line.split()[:2] for line in tools.cluster(new, "status", says="this group: 0-16383").splitlines()[2:-1]]
    roles = {member.address: "leader" if member is leader else "follower" for member in group.awake()}
    expect(dict(rows) == roles, "status shows %r" % rows)


def check_losses(tools, group):
    first, survivor = group.leader(), group.followers()[0]
    first.kill()
    tools.run("dump", "-p", survivor.port, "--connect-timeout", 0, "-o", os.path.join(survivor.folder, "late"))
    leader = group.leader()
    tools.cluster(survivor, "status", status=1, says="unreachable")
    leader.kill()
    tools.cluster(group.awake()[0], "status", "--connect-timeout", 0.3, status=1, says="no leader was found")


def case_group(tools):
    with tools.group() as group:
        check_redirections(tools, group.followers()[0])
        check_surveys(tools, group)
        check_transfers(tools, group)
        check_members(tools, group)
        check_losses(tools, group)


def case_slots(tools):
    with tools.group(size=1) as one, tools.group(size=1) as two, tools.group(size=1) as three:
        a, b, c = one.leader(), two.leader(), three.leader()
        fill(a)
        before = one.digest()
        tools.cluster(a, "move", 8192, 16383, b.address, says="slots 8192-16383 belong")
        tools.cluster(b, "status", says="slots of %s: 0-8191" % a.address)
        tools.run("-p", a.port, "-c", given="watch bar\nget foo\n", says="MOVED")
        for member in (a, b):
            tools.run("dump", "-p", member.port, "-o", member.folder + "/dump", "--scan", status=3, says="other groups")
            tools.run("restore", "-p", c.port, "--skip-existing", member.folder + "/dump")
        expect(three.digest() == before, "the dumps of all groups have all")
        tools.run("restore", "-p", a.port, "--replace", a.folder + "/dump")
        tools.cluster(a, "move", 0, 1, c.address, status=1, says="empty")
        c.ask("FLUSHALL")
        for _ in range(2):
            tools.cluster(b, "move", 0, 16383, c.address, says="16383 belong")
        for owner in (a, c):
            tools.cluster(c, "move", 0, 0, owner.ask("CLUSTER", "MYID").decode(), says=owner.address)
        expect(three.digest() == before, "the slots of two groups have moved")


def case_repeated_move(tools):
    """The tool waits for the migration that an interrupted run has begun, and then moves the remaining slots."""
    with tools.group(size=1) as one, tools.group(size=1) as two:
        source, target = one.leader(), two.leader()
        fill(source)
        before = one.digest()
        tools.cluster(source, "move", 0, 0, target.address)
        target.pause()
        ask_all(source.client(), [("CLUSTER", "MOVE", 1, 9000, target.address), ("CONFIG", "RESETSTAT")])
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            run = pool.submit(tools.cluster, source, "move", 1, 16383, target.address, says="16383 belong")
            until(lambda: run.done() or "cmdstat_cluster|info" in source.info("commandstats"), "the tool waits")
            target.resume()
            run.result()
        expect(two.digest() == before, "all keys have moved")


def case_directory(tools):
    with tools.group(size=1) as group:
        member = group.leader()
        fill(member)
        tools.cluster(member, "remove", member.address, status=1, says="only member")
        tools.run(member.data, program="blitzdb-check", status=2, says="in use")
        group_id, dump = member.info()["group_id"], member.folder + "/dump"
        tools.run("dump", "-p", member.port, "-o", dump)
        member.kill()
        before = {path: path.is_file() and path.read_bytes() for path in Path(member.data).rglob("*")}
        tools.run(member.data, program="blitzdb-check", says="a member of group " + group_id)
        tools.run("check", member.data, "--salvage", member.folder + "/out", status=2, says="will restore it")
        for words in ((), ("--write",), ("info",), ("export",), ("restore", dump)):
            tools.run(*words, "--dir", member.data, status=1, says="member of a group")
        after = {path: path.is_file() and path.read_bytes() for path in Path(member.data).rglob("*")}
        expect(after == before, "no tool changes it")
        segment = min(Path(member.data).rglob("*.journal"))
        segment.write_bytes(b"damage" + segment.read_bytes()[6:])
        tools.run(member.data, program="blitzdb-check", status=1, says=segment.name + " is damaged")


def case_ask(tools):
    """Uses a server that redirects its client to itself forever."""
    heard = []

    def serve():
        for _ in range(17):
            with listener.accept()[0] as connection:
                if heard:
                    heard.append(receive(connection, len(encode("ASKING"))))
                    connection.sendall(b"+OK\r\n")
                heard.append(receive(connection, len(encode("GET", "a"))))
                connection.sendall(b"-ASK 1 :%d\r\n" % port)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        threading.Thread(target=serve, daemon=True).start()
        tools.run("-p", port, "-2", "-c", "-e", "GET", "a", status=1, says="ASK 1")
    expect(heard[1:] == [encode("ASKING"), encode("GET", "a")] * 16, "ASKING comes first, and there is an end")


def case_metrics(tools):
    class Watched(Member):
        def __init__(self, *arguments):
            self.http_port = free_port()
            super().__init__(*arguments, "--http-port", self.http_port)

    with tools.group(size=2, member=Watched) as group:
        leader = group.leader()
        for member in group.members:
            text = get(member.http_port, "/metrics")[1]
            found = {name.removeprefix("blitzdb_group_"): value for name, value in values(text).items()}
            wanted = dict(is_leader=member is leader, has_leader=1, members=2, term=int(leader.info()["group_term"]))
            if member is leader:
                wanted.update({'member_votes{member="%s"}' % each: 1 for each in group.members})
            expect(wanted.items() <= found.items() and ('role="master"' in text) == (member is leader), text)
            if shutil.which("promtool"):
                subprocess.run(["promtool", "check", "metrics"], input=text, text=True, check=True)


def case_tls(tools):
    """The login and the TLS settings follow a redirection to the leader, whose certificate must match its own name."""

    class Guarded(Member):
        login = ("secret",)

        def command(self):
            return [*super().command(), "--port", "0", *files.server_arguments(self.port, "no")]

    with Certificates() as files:
        files.server = files.issue("server", hosts="DNS:localhost")
        with tools.group("--requirepass", "secret", "--group-secret", "x" * 16, size=2, member=Guarded) as group:
            at = ("-h", "localhost", "-p", group.followers()[0].port, "--cacert", files.ca, "-a", "secret")
            tools.run(*at, "-c", "get", "a", status=1, says="another name")
            tools.run(*at, "--sni", "localhost", "-c", "-e", "get", "a")
            tools.run(*at, "--sni", "localhost", "cluster", "hand-over", says="leads")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="*", default="usage ask directory group slots repeated_move".split())
    options = parser.parse_args()
    for case in options.cases:
        print(case, flush=True)
        globals()["case_" + case](Tools(options.server))


if __name__ == "__main__":
    main()
