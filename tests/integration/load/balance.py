#!/usr/bin/python3
"""Connections share one thread under a light load, spread under a heavy one, and lose nothing when they move.

balance.py --server PROGRAM [--group 1]
"""

import argparse
import select
import signal

from group_process import Group, until
from server_process import ServerProcess, stopped_at_end
from wire import Client, connect, encode, expect


def same(got, wanted):
    expect(got == wanted, "got %r, expected %r" % (got, wanted))


def threads_in_use(client):
    return int(client.info("server")["blitzdb_threads_in_use"])


class Users:
    """Pairs of clients, each of which is in the middle of something whenever it can move."""

    def __init__(self, server):
        self.control, self.rounds = Client(server), 0
        self.subscribers, self.queuers, self.stutterers, self.waiters = ([Client(server), Client(server)] for _ in range(4))
        for client in self.subscribers:
            client.ask("SUBSCRIBE", "news")
        for number, client in enumerate(self.queuers):
            client.ask("SELECT", 1 + number)
            client.ask("WATCH", "untouched")
            client.ask("MULTI")
        for client in self.stutterers:
            client.connection.sendall(encode("PING")[:-3])

    def play_round(self, busy_s):
        """Uses every client. DEBUG SLEEP is the load. Returns the number of threads that have clients."""
        self.rounds += 1
        messages = [b"%d.%d" % (self.rounds, i) for i in range(4)]
        for client in self.waiters:
            client.connection.sendall(encode("BLPOP", "jobs", 0))
        for _ in range(10):
            same(self.control.ask("DEBUG", "SLEEP", busy_s / 10), b"OK")
        for message in messages:
            same(self.control.ask("PUBLISH", "news", message), 2)
        self.control.ask("RPUSH", "jobs", "job", "job")
        for client in self.stutterers:
            client.connection.sendall(encode("PING")[-3:] + encode("PING")[:-3])
        same(len(self.control.ask("CLIENT", "LIST").splitlines()), 9)
        for subscriber, queuer, stutterer, waiter in zip(self.subscribers, self.queuers, self.stutterers, self.waiters):
            same([subscriber.read()[2] for _ in messages], messages)
            same(queuer.ask("INCR", "rounds"), b"QUEUED")
            same(stutterer.read(), b"PONG")
            same(waiter.read(), [b"jobs", b"job"])
        return threads_in_use(self.control)


def connections_follow_the_load(server):
    users = Users(server)
    several = min(2, int(users.control.info("server")["threads"]))
    for _ in range(2):
        until(lambda: users.play_round(0) == 1, "one thread serves the light load", pause_max_s=0.5)
        until(lambda: users.play_round(0.2) >= several, "the heavy load is spread")
        users.play_round(0.2)
    for client in users.queuers:
        same(client.ask("EXEC"), list(range(1, users.rounds + 1)))
    same(users.control.ask("CLIENT", "KILL", "TYPE", "pubsub"), 2)
    for client in users.subscribers:
        same(client.reader.read(), b"")


def only_a_leader_gathers(group):
    leader, follower = group.leader(), group.followers()[0]
    connections_follow_the_load(leader)
    several = min(2, int(follower.info("server")["threads"]))
    forwarded, watchers = ([Client(member) for _ in range(4)] for member in (follower, leader))
    for number, client in enumerate(forwarded):
        same(client.ask("INCR", "forwarded"), number + 1)
    expect(int(follower.info("server")["blitzdb_threads_in_use"]) >= several, "the follower has gathered its clients")
    for client in watchers:
        client.ask("WATCH", "watched")
    same(leader.ask("CLUSTER", "HANDOVER", follower.address), b"OK")
    same(group.leader(but=leader).ask("SET", "watched", 1), b"OK")
    for client in watchers:  # They move again now, and must not miss the change of the role.
        same([client.ask("PING"), client.ask("MULTI"), client.ask("SET", "watched", 2)], [b"PONG", b"OK", b"QUEUED"])
        client.ask("EXEC")
    same(follower.ask("GET", "watched"), b"1")


def a_former_leader_spreads_its_readers(group):
    def threads_after_reading():
        same([client.ask("GET", "absent") for client in readers], [None] * len(readers))
        return threads_in_use(readers[0])

    leader = group.leader()
    readers = [Client(leader) for _ in range(8)]
    several = min(2, int(readers[0].info("server")["threads"]))
    until(lambda: threads_after_reading() == 1, "the readers are gathered", pause_max_s=0.5)
    same(leader.ask("CLUSTER", "HANDOVER"), b"OK")
    group.leader(but=leader)
    group.settle()
    expect(threads_after_reading() >= several, "the tunnels have kept all readers on one thread")


def new_connections_avoid_a_stalled_thread(server):
    def is_served_by_another_thread():
        with connect(server) as connection:
            connection.sendall(encode("INFO", "server"))
            return select.select([connection], [], [], 1)[0] and b"threads_in_use:2" in connection.recv(65536)

    sleeper = Client(server)
    has_one_thread = sleeper.info("server")["threads"] == "1"
    sleeper.connection.sendall(encode("DEBUG", "SLEEP", 600))
    until(lambda: has_one_thread or is_served_by_another_thread(), "a new client is served")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--group", type=int, default=0, help="whether the server has Raft groups")
    options = parser.parse_args()
    program = options.server
    if options.group:
        with Group(program, "--enable-debug-command", "yes", "--group-forward", "yes") as group:
            only_a_leader_gathers(group)
        with Group(program, "--group-forward", "yes") as group:
            a_former_leader_spreads_its_readers(group)
    with stopped_at_end(ServerProcess(program, "--enable-debug-command", "yes")) as server:
        connections_follow_the_load(server)
    with stopped_at_end(ServerProcess(program, "--enable-debug-command", "yes")) as server:
        new_connections_avoid_a_stalled_thread(server)
        server.signal(signal.SIGKILL)
    with stopped_at_end(ServerProcess(program, "--threads", "3")) as server:
        clients = [Client(server) for _ in range(3)]
        same(threads_in_use(clients[0]), 3)


if __name__ == "__main__":
    main()
