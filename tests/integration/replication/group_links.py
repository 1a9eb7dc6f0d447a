"""Tests which servers may join a group, and which directories a member accepts: group_links.py SERVER [tls]"""

import contextlib
import pathlib
import shutil
import socket
import subprocess
import sys

from certificates import Certificates
from group_process import LINK_OFFSET, Group, Member, until
from server_process import TIMEOUT_S
from wire import encode, expect

SECRET = "what-only-members-know"


def founder(program, *arguments):
    """A group of one, which needs no election."""
    return Group(program, *arguments, size=1, election_ms=1000)


def expect_joining(group, *arguments):
    leader = group.leader()
    leader.ask("SET", "large", "x" * 3000000)
    group.newcomer("--group-join", leader.address, *arguments)
    group.settle()
    group.digest()


def expect_refusal(group, reason, *arguments):
    newcomer = group.newcomer("--group-join", group.leader().address, *arguments)
    until(lambda: reason in newcomer.said(), "it says: " + reason)
    expect(len(group.leader().peers()) == 1, "it is no member")
    newcomer.end()


def expect_exit(command, status, text):
    ended = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, check=False)
    said = ended.stdout + ended.stderr
    expect(ended.returncode == status and text in said, "%s: %r" % (text, (ended.returncode, said)))


def call(member):
    return socket.create_connection((member.host, member.port + LINK_OFFSET), TIMEOUT_S)


def secret(program):
    with founder(program, "--group-secret", SECRET) as group:
        leader = group.leader()
        shown = pathlib.Path("/proc/%d/cmdline" % leader.process.pid).read_text(encoding="utf-8")
        expect(SECRET not in shown + repr(leader.ask("CONFIG", "GET", "*")) + leader.said(), "the secret is hidden")
        expect_refusal(group, "'group-secret' is different", "--group-secret", SECRET.upper())
        with call(leader) as connection:
            connection.sendall(bytes(range(256)))
            expect(connection.recv(1) == b"", "garbage gets no answer")
        expect_joining(group)


def tls(program):
    def presenting(identity):
        return "--tls-cert-file", identity[0], "--tls-key-file", identity[1]

    with Certificates() as ours, Certificates() as theirs:
        with founder(program, "--group-tls", "yes", "--loglevel", "verbose", *ours.server_arguments(0, auth_clients="no")) as group:
            leader = group.leader()
            expect_refusal(group, "unknown authority", "--tls-ca-cert-file", theirs.ca)
            expect_refusal(group, "no link to", *presenting(theirs.server))
            until(lambda: "unknown authority" in leader.said(), "the called side names the cause")
            expect_refusal(group, "'group-tls' is different", "--group-tls", "no")
            with ours.context().wrap_socket(call(leader), server_hostname="localhost"):
                until(lambda: "Certificate is required" in leader.said(), "a caller needs a certificate")
            both = ours.issue("both", extension="extendedKeyUsage=1.3.6.1.4.1.311.20.2.2,clientAuth,serverAuth")
            expect_joining(group, *presenting(both))
            expect_joining(group, "--tls-protocols", "TLSv1.2", *presenting(ours.client))
            for purpose in ("serverAuth", "clientAuth"):
                renewed, _ = ours.issue("server", extension="extendedKeyUsage=1.3.6.1.4.1.311.20.2.2," + purpose)
                reply = leader.ask("CONFIG", "SET", "tls-cert-file", renewed)
                expect("needs both" in str(reply), repr(reply))
                expect_exit([*leader.command(), "--check-config"], 1, "needs both")


def directories(program):
    with founder(program) as group:
        member = group.leader()
        member.ask("SET", "a", "kept")
        recovery = [*member.command(), "--group-recover", "yes"]
        expect_exit(recovery, 3, "in use")
        member.end()
        expect_exit([program, "--port", "0", "--dir", member.data], 1, "set 'group-address'")
        with socket.create_server((member.host, member.port + LINK_OFFSET)):
            expect_exit(member.command(), 2, "--group-port")
        expect_exit(recovery, 0, "lost")
        member.start()
        expect(group.leader().ask("GET", "a") == b"kept", "a recovery keeps the data")

        member.wipe()
        expect_exit(recovery, 1, "the 'dir' of a member")
        shutil.copytree(pathlib.Path(__file__).parents[2] / "golden/v1/snapshot_and_log", member.data)
        pathlib.Path(member.data, "MANIFEST").unlink()
        expect_exit(member.command(), 1, "an empty directory")


class LimitedMember(Member):
    prefix = ("prlimit", "--nofile=256")


def descriptors(program):
    """A leader that has as many clients as it allows still has descriptors for its links to eight other members."""
    with Group(program, "--threads", 1, size=1, member=LimitedMember) as group, contextlib.ExitStack() as clients:
        leader = group.leader()
        admin = leader.client()
        for _ in range(int(admin.ask("CONFIG", "GET", "maxclients")[1]) - 8):  # The test itself needs a few places.
            client = clients.enter_context(socket.create_connection((leader.host, leader.port), TIMEOUT_S))
            client.sendall(encode("PING"))
            expect(client.recv(100) == b"+PONG\r\n", "the client is served")
        for count in range(2, 10):
            group.newcomer("--group-join", leader.address)
            until(lambda count=count: admin.info("replication")["group_members"] == str(count), "it has joined")
        group.settle()
        expect("Too many open files" not in leader.said(), "the leader has enough descriptors")


if __name__ == "__main__":
    secret(sys.argv[1])
    directories(sys.argv[1])
    descriptors(sys.argv[1])
    if "tls" in sys.argv[2:]:
        tls(sys.argv[1])
