"""BlitzDB and Redis side by side: both get the same commands, and the first difference ends the run."""

import contextlib
import os
import re
import select
import socket
import subprocess
import sys
import threading

from command_stream import encode, encode_inline
from redis_process import redis_version
from replies import COMPARE, elements, has_word, kind_of, pairs, parse, text_of

TIMEOUT_S = 60  # only stops a test that hangs
DATABASES = 16


class Server:
    """A server of our own, stopped at the end. `address` is a port or the path of a socket."""

    def __init__(self, name, arguments, directory, address=None):
        self.name = name
        self.address = address
        self.output = []
        self.process = subprocess.Popen(
            arguments, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        watchdog = threading.Timer(TIMEOUT_S, self.process.kill)
        watchdog.start()
        ready = self.read_until_ready()
        watchdog.cancel()
        if not ready or not self.address:
            self.process.kill()
            sys.exit("%s did not start:\n%s" % (name, b"".join(self.output).decode(errors="replace")))
        self.reader = threading.Thread(target=lambda: self.output.extend(self.process.stdout))
        self.reader.start()

    def read_until_ready(self):
        for line in self.process.stdout:
            self.output.append(line)
            port = re.search(rb"port (\d+)", line)
            if port and not self.address:
                self.address = int(port.group(1))
            if b"eady to accept connections" in line:  # Redis: "The server is now ready ..." on a path
                return True
        return False

    def connect(self):
        return Connection(self)

    def stop(self):
        """Stops the server. Returns true if it was still running and exited cleanly, which a sanitizer finding
        prevents.
        """
        self.process.terminate()
        try:
            self.process.wait(TIMEOUT_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.reader.join()
        if self.process.returncode != 0:
            print("%s ended with %d:" % (self.name, self.process.returncode))
            print(b"".join(self.output[-50:]).decode(errors="replace"))
        return self.process.returncode == 0


class Connection:
    """A connection that sends bytes and returns each reply unparsed. Push messages between the replies are kept."""

    def __init__(self, server):
        self.server = server
        if isinstance(server.address, int):
            self.socket = socket.create_connection(("127.0.0.1", server.address))
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        else:
            self.socket = socket.socket(socket.AF_UNIX)
            self.socket.connect(server.address)
        self.socket.setblocking(False)
        self.received = b""
        self.pushes = []

    def exchange(self, data, count):
        """Sends the data and returns the next `count` replies. It reads while it writes, to avoid a deadlock."""
        replies, sent = [], data
        with contextlib.suppress(BlockingIOError):
            data = data[self.socket.send(data) :]
        while data or len(replies) < count:
            readable, writable, _ = select.select([self.socket], [self.socket] if data else [], [], TIMEOUT_S)
            if writable:
                data = data[self.socket.send(data) :]
            if readable:
                received = self.socket.recv(1 << 20)
                if not received:
                    raise ConnectionError("%s closed after reply %d to %.9000r" % (self.server.name, len(replies), sent))
                self.received += received
                self.take_replies(replies, count)
            if not readable and not writable:
                raise ConnectionError("%s does not answer after reply %d" % (self.server.name, len(replies)))
        return replies

    def take_replies(self, replies, count):
        start = 0
        while len(replies) < count and start < len(self.received):
            try:
                _, end = parse(self.received, start)
            except ValueError:  # The rest of a line has not arrived yet.
                break
            if end > len(self.received):
                break
            raw = self.received[start:end]
            (self.pushes if kind_of(raw) == b">" else replies).append(raw)
            start = end
        self.received = self.received[start:]

    def send(self, command):
        return self.exchange(encode(command), 1)[0]

    def ask(self, *command):
        return self.send([part.encode() for part in command])


def walk(connection, reply, command, at):
    """Continues a scan, whose cursor is word `at`, to its end. Returns the results as a sorted array."""
    name = command[0].lower()
    has_pairs = name == b"zscan" or (name == b"hscan" and not has_word(command[3:], b"novalues"))
    seen = set()
    while True:
        cursor, found = parse(reply)[0]
        seen.update(pairs(found) if has_pairs else zip(found))
        if text_of(cursor) == b"0":
            parts = [part for each in sorted(seen) for part in each]
            return b"*%d\r\n" % len(parts) + b"".join(parts)
        reply = connection.send(command[:at] + [text_of(cursor)] + command[at + 1 :])


class Difference(Exception):
    pass


class Run:
    """One stream through both servers. Sessions are pairs of connections: (BlitzDB's, Redis's)."""

    rules = COMPARE
    probed = {b"scan"}  # commands that a single reply cannot verify

    def __init__(self, ours, theirs, generator):
        self.servers = (ours, theirs)
        self.generator = generator
        self.sessions = [self.open_session() for _ in range(3)]
        self.compared = 0
        self.queues = {}  # of MULTI, by session

    def open_session(self):
        return tuple(server.connect() for server in self.servers)

    def fail(self, command, ours, theirs):
        shown = lambda raw: repr(raw if len(raw) < 2000 else raw[:2000] + b"...")
        raise Difference(
            "difference at command %d\n  command: %r\n  blitzdb: %s\n  redis:   %s"
            % (self.compared, command, shown(ours), shown(theirs))
        )

    def note(self, session, command, ours, theirs):
        """Checks a reply. The reply of EXEC is checked as one reply for each queued command."""
        queue = self.queues.get(session)
        name = command[0].lower()
        if name == b"exec" and queue and kind_of(ours) == kind_of(theirs) == b"*" and ours != theirs:
            parts = elements(ours), elements(theirs)
            if len(parts[0]) != len(queue) or len(parts[1]) != len(queue):
                self.fail(command, ours, theirs)
            for queued, our_part, their_part in zip(queue, *parts):
                self.check(queued, our_part, their_part)
        else:
            self.check(command, ours, theirs)
        if name in (b"multi", b"exec", b"discard", b"reset") and kind_of(theirs) != b"-":
            self.queues[session] = []
        elif theirs == b"+QUEUED\r\n":
            self.queues[session].append(command)

    def check(self, command, ours, theirs):
        if ours != theirs:
            compare = self.rules.get(command[0].lower())
            if compare is None or b"-" in (kind_of(ours), kind_of(theirs)) or not compare(command, ours, theirs):
                self.fail(command, ours, theirs)
        self.compared += 1

    def batch(self, session, commands):
        """Sends the commands as one pipeline to both servers and compares reply by reply; returns those of Redis."""
        inline = lambda command: encode_inline(command) if self.generator.chance(2) else None
        data = b"".join(inline(command) or encode(command) for command in commands)
        ours, theirs = (connection.exchange(data, len(commands)) for connection in session)
        for command, our_reply, their_reply in zip(commands, ours, theirs):
            self.note(session, command, our_reply, their_reply)
        return theirs

    def scan(self, session, command):
        """Compares SCAN and related commands, whose complete iterations must find the same elements."""
        at = 1 if command[0].lower() == b"scan" else 2
        first = [connection.send(command) for connection in session]
        if kind_of(first[0]) == b"-" or kind_of(first[1]) == b"-":
            self.check(command, *first)
            return
        if command[at] == b"0":  # The meaning of any other cursor depends on the server.
            self.check(command, *(walk(connection, reply, command, at) for connection, reply in zip(session, first)))

    def probe(self, session, command):
        self.scan(session, command)

    def commands(self, count, with_probes=True):
        """Runs the command stream. A probe needs several requests, so it ends the current pipeline."""
        while self.compared < count:
            session = self.generator.pick(self.sessions)
            size = 1 if self.generator.chance(20) else self.generator.random.randint(2, 60)
            pending = []
            probes = []
            while len(pending) < size and not probes:
                for command in self.generator.next():
                    (probes if command[0].lower() in self.probed else pending).append(command)
            self.batch(session, pending)
            for command in probes if with_probes else []:
                self.probe(session, command)

    def whole(self, session, key):
        """Compares all that a key holds."""
        self.batch(session, [[b"get", key], [b"pexpiretime", key]])

    def database(self, session):
        keys, _ = self.batch(session, [[b"keys", b"*"], [b"dbsize"]])
        for key in sorted(elements(keys)):
            self.whole(session, text_of(key))

    def contents(self):
        """Compares all keys, values and expiries of every database."""
        session = self.open_session()
        for database in range(DATABASES):
            self.batch(session, [[b"select", b"%d" % database]])
            self.database(session)

    def deliberate(self, rows):
        """Checks that the deliberate differences are as listed, and removes their traces."""
        for reason, commands, theirs_expected, ours_expected in rows:
            session = self.open_session()
            ours, theirs = ([each.ask(*text.split()) for text in commands][-1] for each in session)
            if (ours, theirs) != (ours_expected, theirs_expected):
                raise Difference(
                    "not as written down (%s)\n  commands: %r\n  blitzdb: %r\n  redis:   %r"
                    % (reason, commands, ours, theirs)
                )
            for connection in session:
                connection.ask("flushall")


def start_servers(options, directory):
    """Starts BlitzDB on a free port, and Redis on a Unix socket, because Redis cannot choose a free port itself."""
    redis_socket = os.path.join(directory, "redis.sock")
    redis_options = ["--port", "0", "--unixsocket", redis_socket, "--save", "", "--appendonly", "no"]
    command = [os.path.abspath(options.server), "--port", "0", "--reported-version", redis_version(options.redis)]
    ours = Server("blitzdb-server", command, directory)
    try:
        theirs = Server("redis-server", [options.redis] + redis_options, directory, redis_socket)
    except BaseException:
        ours.stop()
        raise
    return ours, theirs
