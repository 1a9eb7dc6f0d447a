"""A running server with the clients of one row."""

import contextlib
import ctypes
import itertools
import os
import re
import secrets
import selectors
import socket
import tempfile
import time
from threading import Event
from typing import Iterable, Iterator, Optional, Sequence

import server_peers
from server_peers import Failure, Server

from .model import Command, arguments, encode

TIMEOUT_S = 120
# Every request ends with this command, so a client finds the end of the replies without parsing them.
LAST_COMMAND, LAST_REPLY = encode(["PING no-more-replies"]), b"\r\nno-more-replies\r\n"


def request_of(commands: Iterable[Command]) -> bytes:
    return encode(commands) + LAST_COMMAND


def cluster_options(is_own: bool) -> list[str]:
    """Returns the options for a cluster of one member."""
    port = str(server_peers.free_port())
    if not is_own:
        return ["--cluster-enabled", "yes", "--cluster-port", port]
    return ["--group", "127.0.0.1:{port}", "--group-address", "127.0.0.1:{port}", "--group-port", port,
            "--group-secret", secrets.token_hex(16)]


@contextlib.contextmanager
def started(program: str, is_own: bool, has_log: bool, is_cluster: bool, parent: Optional[str]) -> Iterator[Server]:
    """Runs a server with its default number of threads on all processors."""
    command = [program, "--port", "{port}", "--bind", "127.0.0.1", "--save", ""]
    if has_log:
        command += ["--dir", "{dir}/data", "--appendonly", "yes", "--appendfsync", "everysec"]
    if is_cluster:
        command += cluster_options(is_own)
    processors = ",".join(map(str, os.sched_getaffinity(0)))
    with tempfile.TemporaryDirectory(prefix="blitzdb-sweep-", dir=parent) as folder:
        os.mkdir(os.path.join(folder, "data"))
        server = Server("BlitzDB" if is_own else "Redis", "log" if has_log else "memory", command, processors,
                        os.path.abspath(folder))
        try:
            server.wait_until_ready()  # Until the server listens, the next one could be given the same port.
            yield server
        finally:
            server.process.kill()
            server.process.wait()


class Session:
    """The connections to a server. They stay open until close() is called."""

    def __init__(self, server: Server, clients: int) -> None:
        server.wait_until_ready()
        self.server = server
        self.buffer = bytearray(1 << 18)
        self.subscribers = selectors.DefaultSelector()
        self.clients = [self.connect() for _ in range(clients)]
        if f"process_id:{server.process.pid}\r".encode() not in self.ask(["INFO server"]):
            raise Failure(f"Another program has taken the port of {server.name}.")
        self.ask(["CONFIG RESETSTAT"])  # A server may have replied with LOADING while it started.
        clock = ctypes.c_int()
        if ctypes.CDLL(None).clock_getcpuclockid(server.process.pid, ctypes.byref(clock)) != 0:
            raise Failure(f"The CPU time of {server.name} cannot be read.")
        self.clock = clock.value

    def connect(self) -> socket.socket:
        connection = socket.create_connection(("127.0.0.1", self.server.port), TIMEOUT_S)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def close(self) -> None:
        for connection in [*self.clients, *(key.data for key in self.subscribers.get_map().values())]:
            connection.close()
        self.subscribers.close()

    def receive(self, connection: socket.socket) -> memoryview:
        size = connection.recv_into(self.buffer)
        if size == 0:
            raise Failure(f"{self.server.name} has closed a connection.")
        return memoryview(self.buffer)[:size]

    def skip_replies(self, connection: socket.socket) -> None:
        end = b""
        while not end.endswith(LAST_REPLY):
            end = end[-len(LAST_REPLY):] + self.receive(connection)[-len(LAST_REPLY):]

    def ask(self, commands: Iterable[Command]) -> bytes:
        """Runs commands and returns their replies in RESP."""
        self.clients[0].sendall(request_of(commands))
        replies = bytearray()
        while not replies.endswith(LAST_REPLY):
            replies += self.receive(self.clients[0])
        return bytes(replies)

    def knows(self, commands: Iterable[Command]) -> bool:
        names = {str(arguments(command)[0]) for command in commands}
        return not any(self.ask([f"COMMAND INFO {name}"]).startswith(b"*1\r\n$-1") for name in names)

    def load(self, commands: Iterable[Command]) -> None:
        rest = iter(commands)
        while part := list(itertools.islice(rest, 100)):
            self.ask(part)

    def subscribe(self, command: Command) -> None:
        connection = self.connect()
        self.subscribers.register(connection, selectors.EVENT_READ, connection)
        connection.sendall(encode([command]))
        self.receive(connection)

    def play(self, requests: Sequence[bytes]) -> None:
        """Sends one request on each connection, waits for all replies, and repeats that until none is left."""
        for first in range(0, len(requests), len(self.clients)):
            for connection, request in zip(self.clients, requests[first:first + len(self.clients)], strict=True):
                connection.sendall(request)
            for connection in self.clients:
                self.skip_replies(connection)
            if self.subscribers.get_map():
                for key, _ in self.subscribers.select(0):
                    self.receive(key.data)

    def cpu_us(self, requests: Sequence[bytes]) -> float:
        """Returns the CPU time that all threads of the server take for the requests."""
        before = time.clock_gettime_ns(self.clock)
        self.play(requests)
        Event().wait(0.001)  # The kernel adds the latest time of a thread when that thread blocks.
        return (time.clock_gettime_ns(self.clock) - before) / 1000

    def check_errors(self) -> None:
        """Fails if the server has replied with an error to any command so far."""
        errors = re.findall(r"errorstat_(\S+)", self.ask(["INFO errorstats"]).decode())
        if errors:
            raise Failure(f"{self.server.name} has replied with errors: {', '.join(errors)}")
