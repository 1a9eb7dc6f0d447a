#!/usr/bin/python3
"""Everybody does everything at once, made for ThreadSanitizer: what one thread of the server does to another.

    crossfire.py --server build/tsan/bin/blitzdb-server [--batches 60] [--clients 6] [--seed N]

Each client is a process that sends batches of random commands: those of differential.py, and among them those that
reach beyond their own connection (settings, subscriptions, kills, pauses, snapshots, statistics, emptied databases).
Meanwhile somebody reads the metrics, others connect and are gone, and the log file is opened again. What single
commands answer is looked at elsewhere; here every batch must be answered to its end unless its connection was closed,
and the server must end as it should, and start again with what it has kept.
"""

import argparse
import multiprocessing
import os
import random
import signal
import sys
import urllib.request

sys.dont_write_bytecode = True
from attack_tools import Attackers, storm_once  # noqa: E402
from collection_stream import CollectionGenerator  # noqa: E402
from command_stream import Generator  # noqa: E402
from seed import default_seed  # noqa: E402
from server_process import ServerProcess, failure_output, free_port  # noqa: E402
from wire import ask, connect, encode, expect  # noqa: E402

BATCH = 40  # commands

# A blank separates words; a # becomes a small number.
BEYOND = """
client list|client list id # #|client info|client kill id #|client kill type pubsub|client pause 1 all
client pause 2 write|client unpause|client tracking on|client tracking on bcast prefix k|client tracking on redirect #
client tracking on optin|client caching yes|client tracking off|client trackinginfo|client no-touch on|client reply skip
client unblock #|client setname n#|client setinfo lib-name l#|client durability always|client durability default
hello 3|subscribe c#|subscribe a b c|psubscribe c*|ssubscribe s#|unsubscribe|publish c# text|publish a text|spublish s# t
pubsub channels|pubsub numsub a b|monitor|config get *|config resetstat|config set appendfsync always
config set appendfsync everysec|config set appendfsync no|config set maxmemory 20mb|config set maxmemory 0
config set maxmemory-policy allkeys-lru|config set maxmemory-policy noeviction|config set notify-keyspace-events KEA
config set notify-keyspace-events K$xe|config set slowlog-log-slower-than 0|config set slowlog-log-slower-than 10000
config set slowlog-max-len #|config set latency-monitor-threshold 1|config set latency-monitor-threshold 0
config set tracking-table-max-keys #|config set tracking-table-max-keys 0|config set loglevel debug
config set loglevel warning|config set timeout 60|config set timeout 0|config set maxclients 9#
config set client-output-buffer-limit pubsub_1mb_1kb_1|config set save 1_1|config set latency-tracking no
config set latency-tracking yes|info|info everything|info commandstats|command docs get|command list|command getkeys get a
latency latest|latency reset|latency histogram|latency doctor|latency graph command|slowlog get|slowlog reset|slowlog len
memory stats|memory doctor|memory usage a|bgsave|save|bgrewriteaof|lastsave|flushall|flushdb async|swapdb 0 1|select 1
waitaof 1 0 5|wait 1 1|watch a b|multi|exec|discard|keys *|scan 0 count 100|dbsize|randomkey|object freq a|object idletime a
debug sleep 0.001|lolwut|acl whoami|acl log|auth x|reset|time|ping|set a # px 1|expire a 0|getex b px 1
mset a # b # k1 # k2 #|mget a b k1 k2 k3|del a b|copy a b replace|rename a b|move a 1|sort none store a
blpop l1 l2 0.00#|blmove l1 l2 left right 0.00#|brpoplpush l2 l1 0.00#|bzpopmin z1 z2 0.00#|blmpop 0.00# 2 l3 l1 left
rpush l1 # #|zadd z1 # m#|hsetex h1 px # fields 2 a 1 m# 2|hpexpire h2 # fields 1 a|pexpire s1 #|memory usage z1
"""


def beyond(chooser):
    lines = BEYOND.strip().replace("\n", "|").split("|")
    words = chooser.choice(lines).replace("#", "%d" % chooser.randint(1, 30)).split()
    return [word.replace("_", " ").encode() for word in words]


def read_until(connection, end):
    """Reads until the stream ends with these bytes; False if the connection was closed before."""
    tail = b""
    while not tail.endswith(end):
        piece = connection.recv(1 << 16)
        if not piece:
            return False
        tail = (tail + piece)[-len(end):]
    return True


def fire(address, stop, seed, batches, answered):
    """Sends the batches and counts those that were answered. RESET behind each one ends whatever the session was in."""
    chooser = random.Random(seed)
    generators = Generator(seed), CollectionGenerator(seed)
    connection = None
    for number in range(batches):
        if connection is None:
            connection = connect(address, unix=chooser.random() < 0.5)
        commands = []
        while len(commands) < BATCH:
            commands += [beyond(chooser)] if chooser.random() < 0.5 else chooser.choice(generators).next()
        token = b"end of batch %d of client %d" % (number, seed)
        farewell = encode("CLIENT", "REPLY", "ON") + encode("RESET") + encode("ECHO", token)
        try:
            connection.sendall(b"".join(encode(*command) for command in commands) + farewell)
            is_open = read_until(connection, token + b"\r\n")
        except (ConnectionResetError, BrokenPipeError):
            is_open = False
        if is_open:
            with answered.get_lock():
                answered.value += 1
        else:
            connection.close()  # killed, or dropped for what it left unread
            connection = None


def look_on(address, stop, http_port, pid):
    """Reads the metrics, and lets the server open its log again."""
    while not stop.wait(0.05):
        with urllib.request.urlopen("http://127.0.0.1:%d/metrics" % http_port) as metrics:
            expect(b"redis_up" in metrics.read(), "the metrics are whole")
        os.kill(pid, signal.SIGHUP)


def come_and_go(address, stop):
    number = 0
    while not stop.wait(0.005):
        storm_once(address, number)
        number += 1


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--batches", type=int, default=60, help="of each client")
    parser.add_argument("--clients", type=int, default=6)
    parser.add_argument("--seed", type=int, default=default_seed())
    options = parser.parse_args()
    print("seed %d" % options.seed, flush=True)
    http_port = free_port()
    server = ServerProcess(
        options.server, "--threads", "4", "--dir", "DATA", "--http-port", str(http_port), "--save", "",
        "--enable-debug-command", "yes")
    try:
        others = [Attackers(server, 1, look_on, http_port, server.process.pid), Attackers(server, 1, come_and_go)]
        answered = multiprocessing.Value("q")
        clients = [
            Attackers(server, 1, fire, options.seed + i, options.batches, answered) for i in range(options.clients)]
        for client in clients:
            client.finish()
        for other in others:
            other.stop()
        expect(server.signal(signal.SIGTERM) == 0, "the server ends as it should")
        server.start()
        ask(connect(server), "PING", answer=b"+PONG\r\n")
    except AssertionError:
        server.signal(signal.SIGTERM)
        print(failure_output(server.said()))
        raise
    finally:
        server.stop()
    sent = options.clients * options.batches
    print("%d batches of %d commands, %d answered to their end" % (sent, BATCH, answered.value))
    expect(answered.value > sent / 4, "most connections live for more than a batch")


if __name__ == "__main__":
    main()
