"""The clients of failover.py. Each one is a thread that records every call.

The third-party clients are unmodified. Their options set timeouts, and stop them from resending a command after a
broken connection, which would duplicate it on any server. In addition, one writer and one reader stay with each member
whatever it replies. They see what a deposed leader replies, and the first moment at which a new leader accepts writes.
"""

import bisect
import contextlib
import functools
import itertools
import json
import math
import shutil
import socket
import subprocess
import threading
import time
from pathlib import Path

from failover_ledger import DONE, LIST, REFUSED, UNKNOWN, Call, answered
from group_process import until
from wire import Client, Failure, expect

TIMEOUTS = {"socket_timeout": 0.5, "socket_connect_timeout": 0.5}
PROXY = """
listen leader
    bind 127.0.0.1:6379
    mode tcp
    timeout connect 500ms
    timeout check 500ms
    timeout client 1h
    timeout server 1h
    option tcp-check
    tcp-check send "INFO replication\\r\\nQUIT\\r\\n"
    tcp-check expect string role:master
    default-server check inter 200ms rise 1 fall 1 on-marked-down shutdown-sessions
"""


class Loyal(Client):
    """A client that stays with one member. It connects without a handshake, so that a paused server finds a command
    waiting when it resumes.
    """

    def __init__(self, member, timeout_s):
        self.connect = functools.partial(socket.create_connection, (member.host, member.port), timeout_s)
        self.connection = None

    def __call__(self, words):
        try:
            if self.connection is None:
                self.connection = self.connect()
                self.reader = self.connection.makefile("rb")
            reply = self.ask(*words)
        except (OSError, AssertionError) as error:
            self.connection = self.reader = None
            return UNKNOWN, str(error)
        return REFUSED if isinstance(reply, Failure) else DONE, reply.decode() if isinstance(reply, bytes) else reply


def python_clients(members):
    import redis

    def call(client, words):
        try:
            return DONE, client.execute_command(*words)
        except (redis.ResponseError, redis.BusyLoadingError) as error:
            # While the client looks for the leader after a broken connection, it may get errors that do not belong to
            # the command.
            return UNKNOWN if error.__context__ else REFUSED, repr(error)
        except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
            return UNKNOWN, repr(error)

    options = {"retry": redis.retry.Retry(redis.backoff.NoBackoff(), 0), "decode_responses": True, **TIMEOUTS}
    nodes = [redis.cluster.ClusterNode(member.host, member.port) for member in members]
    return {
        "redis-py": functools.partial(call, redis.RedisCluster(startup_nodes=nodes, **options)),
        "haproxy": functools.partial(call, redis.Redis("127.0.0.1", **options)),
    }


def call_node(process, words):
    process.stdin.write(json.dumps(words) + "\n")
    return json.loads(process.stdout.readline())


class Worker(threading.Thread):
    """A thread that sends several kinds of commands in rotation."""

    def __init__(self, load, name, call, *kinds):
        super().__init__(name=name, daemon=True)
        self.load, self.call, self.kinds = load, call, kinds
        self.calls = []
        self.start()

    def run(self):
        counter = self.name
        for number, kind in enumerate(itertools.cycle(self.kinds)):
            token = f"{self.name}/{number}"
            rest = {"RPUSH": (LIST, token), "LINDEX": (LIST, "-1"), "INCR": (counter,)}[kind]
            begin = time.monotonic()
            outcome, reply = self.call((kind, *rest))
            self.calls.append(Call(begin, time.monotonic(), self.name, (kind, *rest), outcome, reply))
            if (kind, outcome) == ("INCR", UNKNOWN):
                counter = token
            rushes = outcome == DONE and begin < self.load.rush_end
            if self.load.is_over.wait(0 if rushes else self.load.pause_s):
                return

    def since(self, moment):
        """Returns the calls that began after this moment."""
        return self.calls[bisect.bisect(self.calls, (moment,)):]

    def has_worked(self, moment):
        expect(self.is_alive(), self.name + " has given up")
        return all(answered(self.since(moment), kind) for kind in self.kinds)


def longest_pause(workers, begin, end):
    """Returns the longest time, in seconds, in which none of the workers had a write acknowledged."""
    writes = answered([call for worker in workers for call in worker.since(begin - 60)], "RPUSH", "INCR")
    moments = [begin, *sorted(call.end for call in writes if begin < call.end < end), end]
    return max(later - earlier for earlier, later in itertools.pairwise(moments))


class Load(contextlib.ExitStack):
    """The load runs from start() to finish(). Everything that it has started ends with its `with` block."""

    def __init__(self, pause_s):
        super().__init__()
        self.pause_s = pause_s
        self.rush_end = 0
        self.is_over = threading.Event()
        self.clients, self.loyal = [], []

    def spawn(self, *command, **popen):
        process = self.enter_context(subprocess.Popen(command, **popen))
        self.callback(process.kill)
        return process

    def start(self, members, modules):
        configuration = Path(members[0].folder, "haproxy.cfg")
        configuration.write_text(PROXY + "".join(f"    server {each.name} {each.address}\n" for each in members))
        self.spawn("haproxy", "-q", "-n", "100", "-f", configuration)
        calls = python_clients(members)
        script = shutil.copy(Path(__file__).with_name("failover_client.mjs"), modules)  # where node finds them
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
        for name in ("ioredis", "node-redis"):
            node = self.spawn("node", script, name, *(member.address for member in members), **pipes)
            calls[name] = functools.partial(call_node, node)
        self.callback(self.is_over.set)
        self.clients = [Worker(self, name, call, "RPUSH", "LINDEX", "INCR") for name, call in calls.items()]
        self.wait_for_clients()

    def stay_with(self, member):
        self.loyal.append(Worker(self, member.name, Loyal(member, 5), "RPUSH"))
        self.loyal.append(Worker(self, member.name, Loyal(member, 0.2), "LINDEX"))

    def wait_for_clients(self):
        """Waits until each client has successfully sent every kind of command again."""
        moment = time.monotonic()
        for client in self.clients:
            try:
                until(functools.partial(client.has_worked, moment), client.name + " works")
            except AssertionError as error:
                raise AssertionError("%s; its last calls: %s" % (error, client.calls[-3:])) from None

    def rush(self):
        """Starts a short burst without pauses and returns during it, so that the next fault hits calls in flight."""
        moment, self.rush_end = time.monotonic(), math.inf
        until(lambda: all(client.since(moment) for client in self.clients), "all rush", pause_max_s=0.005)
        self.rush_end = time.monotonic() + 0.01

    def pauses(self, begin):
        """Returns the longest time without writes since `begin`, for the group and for each client."""
        end = time.monotonic()
        parties = [self.clients + self.loyal, *([client] for client in self.clients)]
        return [longest_pause(workers, begin, end) for workers in parties]

    def finish(self):
        """Stops the load, and returns all calls."""
        self.is_over.set()
        workers = self.clients + self.loyal
        until(lambda: not any(worker.is_alive() for worker in workers), "all clients have their last answer")
        return [call for worker in workers for call in worker.calls]
