#!/usr/bin/python3
"""Tests that a member stops handing out jobs before it closes connections on purpose, and that no job is lost.

    drain.py --server build/dev/bin/blitzdb-server [CASE ...]
"""

import argparse
import concurrent.futures
import os
import socket
import sys
import time

sys.dont_write_bytecode = True
from forwarding import OK, block, expect_closed, fails, same, send, tunneled  # noqa: E402
from group_process import Group, until  # noqa: E402
from wire import expect  # noqa: E402

ELECTION_MS = 10000  # A drain must outlast a few writes, even on a busy machine.
DRAIN_S = ELECTION_MS / 2000
POP = ("BRPOP", "jobs", 0)


def await_drain(leader, blocking_keys=0):
    """Waits until the drained consumers have left the queues of their keys."""
    client = leader.client()
    until(lambda: client.info("clients")["total_blocking_keys"] == str(blocking_keys), "the drain has begun")


def expect_drain(group, members, begin):
    """Checks that the consumers on these members get no job after `begin`, while their other commands still run."""
    leader = group.leader()
    early, late, writers = ([member.client() for member in members] for _ in range(3))
    for consumer in early:
        block(leader, consumer, *POP)
    began = time.monotonic()
    begin()
    await_drain(leader)
    for count, (writer, consumer) in enumerate(zip(writers, late), 1):
        same(writer.ask("LPUSH", "jobs", "job"), count)
        same([writer.ask(*command) for command in (["MULTI"], POP, ["DISCARD"])], [OK, b"QUEUED", OK])
        send(consumer, POP)
    for consumer in early + late:
        expect_closed(consumer)
    expect(time.monotonic() - began > DRAIN_S - 0.01, "the connections stay open during the drain")


def a_transfer(group, leader, follower):
    admin = leader.client()
    expect_drain(group, [leader, follower], lambda: send(admin, ("CLUSTER", "HANDOVER")))
    same(admin.read(), OK)
    for member in (leader, follower):
        same(member.ask(*POP), [b"jobs", b"job"])


def a_shutdown_of_the_leader(group, leader, follower):
    admin = leader.client()
    expect_drain(group, [leader, follower], lambda: send(admin, ("SHUTDOWN",)))
    same(leader.wait(), 0)
    same(follower.ask("LLEN", "jobs"), 2)


def a_shutdown_of_a_follower(group, leader, follower):
    expect_drain(group, [follower], follower.process.terminate)
    same(follower.wait(), 0)
    same(leader.ask(*POP), [b"jobs", b"job"])


def a_stopping_follower_is_not_made_the_leader(group, leader, follower):
    """Only the follower has seen a consumer, so the leader would transfer during the follower's drain."""
    admin, forwarded, first, second = leader.client(), tunneled(follower), follower.client(), follower.client()
    same(first.ask("READONLY"), OK)
    fails(first.ask(*POP), "MOVED")
    send(first, ("SHUTDOWN",))
    until(lambda: "requested a shutdown" in follower.said(), "the first SHUTDOWN has run")
    send(second, ("SHUTDOWN",))
    send(admin, ("CLUSTER", "HANDOVER", follower.address))
    expect_closed(first)
    expect(not os.path.exists(follower.socket), "the first SHUTDOWN returns only when the server has stopped")
    expect_closed(forwarded)
    same(follower.wait(), 0)
    fails(admin.read(), "ERR")


def a_failed_transfer(group, leader, follower):
    """The consumers go on afterwards, except for one that has disconnected. A reader is never held up."""
    admin, gone, consumer, reader = (leader.client() for _ in range(4))
    block(leader, gone, *POP)
    block(leader, consumer, *POP)
    block(leader, reader, "XREAD", "BLOCK", 0, "STREAMS", "events", "$")
    send(admin, ("CLUSTER", "HANDOVER", follower.address))
    await_drain(leader, blocking_keys=1)
    follower.kill()
    gone.connection.shutdown(socket.SHUT_WR)
    same(leader.ask("LPUSH", "jobs", "first", "second"), 2)
    same(leader.ask("XADD", "events", "1-1", "a", "b"), b"1-1")
    same(reader.read(), [[b"events", [[b"1-1", [b"a", b"b"]]]]])
    expect_closed(gone)
    fails(admin.read(), "ERR")
    same(consumer.read(), [b"jobs", b"first"])
    same(leader.ask("LRANGE", "jobs", 0, -1), [b"second"])


def timeouts_go_on(group, leader, follower):
    """A reader moves to the new leader after the drain, and waits there only for the rest of its timeout."""
    admin, consumer, reader = (leader.client() for _ in range(3))
    timeout_s = DRAIN_S + 2
    block(leader, consumer, *POP)
    began = time.monotonic()
    block(leader, reader, "XREAD", "BLOCK", int(timeout_s * 1000), "STREAMS", "events", "$")
    same(admin.ask("CLUSTER", "HANDOVER", follower.address), OK)
    same(reader.read(), None)
    waited_s = time.monotonic() - began
    expect(timeout_s <= waited_s < timeout_s + DRAIN_S, "the reader waited for %.1f seconds" % waited_s)


def a_timeout_that_ends_in_a_failed_transfer(group, leader, follower):
    admin, consumer = leader.client(), leader.client()
    timeout_s = DRAIN_S - 1
    block(leader, consumer, "BRPOP", "jobs", timeout_s)
    send(admin, ("CLUSTER", "HANDOVER", follower.address))
    await_drain(leader)
    follower.kill()
    fails(admin.read(), "ERR")
    failed = time.monotonic()
    same(consumer.read(), None)
    expect(time.monotonic() - failed < timeout_s - 1, "the timeout does not start again")


def run(case, server):
    with Group(server, "--group-forward", "yes", "--threads", 1, election_ms=ELECTION_MS) as group:
        case(group, group.leader(), group.followers()[0])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    cases = [a_transfer, a_shutdown_of_the_leader, a_shutdown_of_a_follower, a_failed_transfer]
    cases += [a_stopping_follower_is_not_made_the_leader, timeouts_go_on, a_timeout_that_ends_in_a_failed_transfer]
    chosen = [case for case in cases if not options.cases or case.__name__ in options.cases]
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:  # The cases mostly wait.
        for case, outcome in [(case, pool.submit(run, case, options.server)) for case in chosen]:
            outcome.result()
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
