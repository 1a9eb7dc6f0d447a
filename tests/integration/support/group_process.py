"""Starts a group of blitzdb-servers for a test, finds its leader, and compares what its members hold.

    with Group(program, "--maxmemory", "64mb") as group:
        leader = group.leader()
        leader.ask("SET", "a", 1)
        leader.kill()  # or end(), pause(), wipe(); start() and resume() bring it back
        group.leader().ask("GET", "a")
        group.digest()  # waits until all that are awake hold the same
"""

import contextlib
import hashlib
import os
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

from server_process import TIMEOUT_S, claim_port, failure_output
from wire import Client, Failure, encode, expect

LINK_OFFSET = 10000  # the distance from the client port to the peer port
PORTS = range(12000, 22000)  # neither port is among those that the system hands out by itself
PATIENT_MS = 2000  # an election timeout so long that a busy machine deposes no leader
CONTENTS = {
    b"string": ("GET",),
    b"list": ("LRANGE", 0, -1),
    b"hash": ("HGETALL",),
    b"set": ("SMEMBERS",),
    b"zset": ("ZRANGE", 0, -1, "WITHSCORES"),
}


def until(probe, what, timeout_s=TIMEOUT_S, pause_max_s=0.05):
    """Calls `probe` until its result is true, and returns that result."""
    deadline = time.monotonic() + timeout_s
    pause_s = 0.005
    while not (answer := probe()):
        expect(time.monotonic() < deadline, "waited in vain until " + what)
        select.select([], [], [], pause_s)  # The pause only saves processor time. Nothing depends on its length.
        pause_s = min(2 * pause_s, pause_max_s)
    return answer


def reserve_port():
    """Returns a free port with another free one LINK_OFFSET above it, and a socket whose name reserves both against
    other tests.
    """
    return claim_port(PORTS, (0, LINK_OFFSET))


def ask_all(client, commands):
    """Returns the replies to the commands, none of which may fail."""
    client.connection.sendall(b"".join(encode(*command) for command in commands))
    replies = [client.read() for _ in commands]
    for command, reply in zip(commands, replies):
        if isinstance(reply, Failure):
            raise AssertionError("%r answered %s" % (command, reply))
    return replies


def fingerprints(client, keys):
    """Returns for each key a hash of its type, expiry and value, independent of the order within a hash or a set."""
    kinds = ask_all(client, [("TYPE", key) for key in keys])
    readers = [CONTENTS.get(kind, ("DUMP",)) for kind in kinds]
    values = ask_all(client, [(name, key, *rest) for key, (name, *rest) in zip(keys, readers)])
    deadlines = ask_all(client, [("PEXPIRETIME", key) for key in keys])
    for key, kind, value, deadline in zip(keys, kinds, values, deadlines):
        if kind in (b"hash", b"set"):
            value = sorted(client.as_map(value).items() if kind == b"hash" else value)
        text = value if isinstance(value, bytes) else repr(value).encode()
        yield hashlib.sha256(repr((key, kind, deadline)).encode() + text).digest()


class Member:
    """A server that keeps its address and its directory over restarts. wire.Client takes it as a server."""

    prefix = ()  # a command that starts the server
    host = "127.0.0.1"
    login = ()  # the arguments of AUTH, if client() needs any

    def __init__(self, program, *arguments):
        self.program = program
        self.arguments = list(arguments)
        self.port, self.claim = reserve_port()
        self.address = "%s:%d" % (self.host, self.port)
        self.folder = tempfile.mkdtemp(prefix="blitzdb-test-")
        self.socket = os.path.join(self.folder, "socket")
        self.data = os.path.join(self.folder, "data")
        self.log = os.path.join(self.folder, "log")
        self.process = None
        self.is_paused = False

    def __repr__(self):
        return self.address

    def command(self):
        place = ["--bind", self.host, "--port", self.port, "--unixsocket", self.socket, "--dir", self.data]
        words = [*self.prefix, self.program, *place, "--group-address", self.address, *self.arguments]
        return [str(word) for word in words]

    def start(self, **popen):
        """Starts or restarts the server on its data, and waits until it replies, which it does even without a leader."""
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.command(), stdin=subprocess.DEVNULL, stdout=log, stderr=log, **popen)
        until(self.state, "%s answers" % self)

    def said(self):
        """Returns the log messages of all its starts so far."""
        with open(self.log, "a+", errors="replace") as log:
            log.seek(0)
            return log.read()

    def client(self, protocol=2):
        """Returns a new connection to its Unix socket."""
        connection = socket.socket(socket.AF_UNIX)
        connection.settimeout(TIMEOUT_S)
        connection.connect(self.socket)
        client = Client(self, protocol, connection)
        if self.login:
            client.ask("AUTH", *self.login)
            client.ask("HELLO", protocol)
        return client

    def ask(self, *words):
        """Runs one command on a new connection."""
        with contextlib.closing(self.client()) as client:
            return client.ask(*words)

    def info(self, section="replication"):
        with contextlib.closing(self.client()) as client:
            return client.info(section)

    def attempt(self, probe):
        """Returns the result of a function, or None if the server, which must be running, does not reply now."""
        expect(self.process.poll() is None, "%s has ended by itself, status %s" % (self, self.process.returncode))
        try:
            return probe()
        except (ConnectionError, FileNotFoundError, AssertionError):
            return None

    def state(self):
        """Returns leader, follower, loading, electing or waiting, or None if the server does not reply yet."""
        return self.attempt(lambda: self.info().get("group_state"))

    def peers(self):
        """Returns the INFO fields of each member that this server knows, by address."""
        info = self.info()
        lines = [info["group_member%d" % index] for index in range(int(info["group_members"]))]
        peers = [dict(field.split("=") for field in line.split(",")) for line in lines]
        return {peer["address"].partition("@")[0]: peer for peer in peers}

    def digest(self):
        """Returns a hash of all keys of all keyspaces, read as a client reads them."""
        found = set()
        with contextlib.closing(self.client()) as client:
            for keyspace in sorted({"db0", *client.info("keyspace")}):
                client.ask("READONLY")  # A single server may refuse it.
                ask_all(client, [("SELECT", keyspace[2:])])
                cursor = None
                while cursor != b"0":
                    [(cursor, keys)] = ask_all(client, [("SCAN", cursor or 0, "COUNT", 100)])
                    found.update(keyspace.encode() + mark for mark in fingerprints(client, keys))
        return hashlib.sha256(b"".join(sorted(found))).hexdigest()

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        self.is_paused = True

    def resume(self):
        self.process.send_signal(signal.SIGCONT)
        self.is_paused = False

    def wait(self):
        """Waits for its end, and returns the exit status."""
        status = self.process.wait(TIMEOUT_S)
        self.process, self.is_paused = None, False
        return status

    def kill(self):
        """Kills the server with SIGKILL, if it is running."""
        if self.process:
            self.process.kill()
            self.wait()

    def end(self):
        """Stops the server gracefully, if it is running, and checks the exit status. The data are kept."""
        if self.process:
            # The order matters: a late SIGCONT would cancel the SIGSTOP that LeakSanitizer waits for at the exit.
            self.resume()
            self.process.terminate()
            status = self.wait()
            expect(status == 0, "%s ended with status %d" % (self, status))

    def restart(self):
        self.end()
        self.start()

    def wipe(self):
        """Kills the server and deletes its data."""
        self.kill()
        shutil.rmtree(self.data)

    def discard(self):
        self.kill()
        self.claim.close()
        shutil.rmtree(self.folder, ignore_errors=True)


class SentinelMember(Member):
    """A member that also has a Sentinel port."""

    def __init__(self, program, *arguments):
        self.sentinel_port, self.sentinel_claim = reserve_port()
        super().__init__(program, "--sentinel-port", self.sentinel_port, *arguments)

    def discard(self):
        super().discard()
        self.sentinel_claim.close()


class Group:
    """A Raft group that runs within its `with` block, which begins when all members have joined. A failure prints their
    logs.
    """

    def __init__(self, program, *arguments, size=3, election_ms=PATIENT_MS, member=Member):
        self.new_member = lambda *more: member(program, "--group-election-timeout", election_ms, *arguments, *more)
        self.members = [self.new_member() for _ in range(size)]
        for founder in self.members:
            founder.arguments += ["--group", ",".join(each.address for each in self.members)]

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.push(self)
            for member in self.members:
                member.start()
            self.settle()
            on_failure.pop_all()
        return self

    def __exit__(self, failure, *_):
        is_sound = False
        try:
            if failure is None:
                self.end()
                is_sound = True
        finally:
            for member in self.members:
                if not is_sound:
                    print("%s said:\n%s" % (member, failure_output(member.said())), file=sys.stderr)
                member.discard()

    def end(self):
        """Stops all members gracefully. A sanitizer's finding counts even if its process was killed."""
        for member in self.members:
            member.end()
            said = member.said()
            expect("Sanitizer" not in said and "runtime error" not in said, "a sanitizer blames %s" % member)

    def awake(self):
        return [member for member in self.members if member.process and not member.is_paused]

    def leader(self, but=None):
        """Waits until exactly one of the running, unpaused members is the leader. The member `but` is ignored."""

        def only_leader():
            leaders = [member for member in self.awake() if member is not but and member.state() == "leader"]
            return len(leaders) == 1 and leaders[0]

        return until(only_leader, "there is a leader")

    def followers(self):
        leader = self.leader()
        return [member for member in self.awake() if member is not leader]

    def settle(self):
        """Waits until all running, unpaused members follow one leader and are voters. Returns the leader."""

        def whole():
            leader = self.leader()
            peers = leader.attempt(leader.peers) or {}
            others = [member for member in self.awake() if member is not leader]
            roles = [(member.state(), peers.get(member.address, {}).get("role")) for member in others]
            return all(role == ("follower", "follower") for role in roles) and leader

        return until(whole, "all follow one leader")

    def newcomer(self, *arguments):
        """Starts an empty server: it waits to be added, or asks for that if it is given --group-join."""
        member = self.new_member(*arguments)
        self.members.append(member)
        member.start()
        return member

    def digest(self):
        """Waits until all running, unpaused members hold the same data, and returns its hash."""

        def common():
            digests = {member.attempt(member.digest) for member in self.awake()}
            return len(digests) == 1 and digests.pop()

        return until(common, "all members hold the same")
