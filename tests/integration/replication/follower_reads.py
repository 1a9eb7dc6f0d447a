#!/usr/bin/python3
"""Tests what a client can read from a member that does not lead, and the read replicas that exist for this.

    follower_reads.py --server build/dev/bin/blitzdb-server [--old RELEASED-SERVER] [--scripts 0] [CASE ...]
"""

import argparse
import concurrent.futures
import contextlib
import os
import select
import subprocess
import sys

sys.dont_write_bytecode = True
from group_process import Group, ask_all, until  # noqa: E402
from server_process import TIMEOUT_S  # noqa: E402
from wire import Failure, encode, expect  # noqa: E402

READ = "return redis.call('get', KEYS[1])"
GET_OR_SET = "return redis.call('get', KEYS[1]) or redis.call('set', KEYS[1], 'made')"
SPIN = "for i = 1, 3000000 do end "  # This takes so long that the script moves to the job pool.
LIBRARY = "#!lua name=lib\nredis.register_function('fetch', function(KEYS) %s end)" % GET_OR_SET


def equal(got, wanted):
    expect(got == wanted, "got %r, wanted %r" % (got, wanted))


def reader_of(member):
    client = member.client()
    client.ask("READONLY")
    return contextlib.closing(client)


def transact(client, *commands):
    ask_all(client, [("MULTI",), *commands])
    return client.ask("EXEC")


def scripts_run_until_they_write(options):
    with Group(options.server) as group, reader_of(group.followers()[0]) as reader, \
            contextlib.closing(group.followers()[0].client()) as subscriber:
        leader, follower = group.leader(), group.followers()[0]
        leader.ask("FUNCTION", "LOAD", LIBRARY)
        leader.ask("SET", "k", "kept")
        until(lambda: reader.ask("FCALL", "fetch", 1, "k") == b"kept", "the follower runs the function")
        moved = follower.ask("GET", "absent")
        expect(isinstance(moved, Failure) and moved.endswith(leader.address), "the follower redirects: %r" % moved)
        equal(follower.ask("EVAL", READ, 1, "absent"), moved)

        subscriber.ask("SUBSCRIBE", "news")
        announce = "redis.call('publish', 'news', 'rolled back') "
        hidden = "pcall(redis.call, 'set', KEYS[1], 1) redis.pcall('set', KEYS[1], 1) "
        for script in (GET_OR_SET, "#!lua\n" + GET_OR_SET, SPIN + GET_OR_SET):
            equal(reader.ask("EVAL", script, 1, "k"), b"kept")
            equal(reader.ask("EVAL", script, 1, "absent"), moved)
            equal(transact(reader, ("GET", "k"), ("EVAL", script, 1, "k")), [b"kept", b"kept"])
            equal(transact(reader, ("PUBLISH", "news", "rolled back"), ("EVAL", script, 1, "absent")), moved)
        equal(reader.ask("EVALSHA", leader.ask("EVAL", "return redis.sha1hex(ARGV[1])", 0, GET_OR_SET), 1, "k"), b"kept")
        equal(reader.ask("FCALL", "fetch", 1, "absent"), moved)
        equal(reader.ask("EVAL", announce + hidden + "return 'done'", 1, "absent"), moved)
        equal(reader.ask("EVAL", "while true do " + hidden + "end", 1, "absent"), moved)
        equal(reader.ask("EVAL", "return redis.call('flushall')", 0), "ASK 0 " + leader.address)
        expect("read-only scripts" in reader.ask("EVAL_RO", GET_OR_SET, 1, "absent"), "EVAL_RO keeps its error")
        equal(transact(reader, ("EVAL", READ, 1, "absent"), ("CLIENT", "SETNAME", "irreversible")), moved)

        equal(reader.ask("EVAL", "return redis.call('publish', 'news', 'sent')", 0), 1)
        equal(subscriber.read(), [b"message", b"news", b"sent"])
        equal([member.ask("DBSIZE") for member in (leader, follower)], [1, 1])
        with reader_of(leader) as writer:
            equal(writer.ask("EVAL", GET_OR_SET, 1, "absent"), b"OK")


def an_endless_script_holds_up_no_new_leader(options):
    with Group(options.server, "--group-forward", "yes", "--group-max-lag", "24000", election_ms=1000) as group:
        leader, follower = group.leader(), group.followers()[0]
        endless = encode("EVAL", "while true do redis.call('get', KEYS[1]) end", 1, "k")
        with reader_of(follower) as reader, contextlib.closing(leader.client()) as writer:
            follower.ask("CONFIG", "SET", "busy-reply-threshold", 100)
            reader.connection.sendall(endless)
            until(lambda: follower.ask("SCRIPT", "KILL") == b"OK", "SCRIPT KILL finds the follower's overdue script")
            expect("killed" in reader.read(), "the script has been killed")

            # Each write makes the script retry and keep its locks for longer, in the end for six seconds.
            reader.connection.sendall(endless)
            until(lambda: ask_all(writer, [("INCR", "k"), ("WAIT", 2, 3000)])[1] < 2, "the script holds up the follower")
            equal(leader.ask("CLUSTER", "HANDOVER", follower.address), b"OK")
            equal(follower.ask("SET", "other", 0), b"OK")


def a_script_that_would_hold_up_a_follower_is_redirected(options):
    with Group(options.server, "--group-max-lag", "4000", election_ms=1000) as group:
        leader, follower = group.leader(), group.followers()[0]
        with reader_of(follower) as reader, contextlib.closing(leader.client()) as writer:
            until(lambda: reader.ask("GET", "k") is None, "the follower serves reads")
            reader.connection.sendall(encode("EVAL", "while true do redis.call('get', KEYS[1]) end", 1, "k"))
            until(lambda: writer.ask("INCR", "k") and select.select([reader.connection], [], [], 0)[0], "the script ends")
            equal(reader.read(), follower.ask("GET", "k"))


def role_of(member, leader):
    return leader.peers().get(member.address, {}).get("role")


def add_replica(options, group):
    """Starts a read replica, and waits until it serves reads."""
    replica = group.new_member("--group-join", group.leader().address, "--group-replica", "yes")
    replica.program = options.server
    group.members.append(replica)
    replica.start()
    until(lambda: replica.state() == "follower", "the read replica follows")
    return replica


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S)
    return done.returncode, done.stdout


def members_that_wait_has_counted_return_the_write(options):
    with Group(options.server) as group, contextlib.ExitStack() as stack:
        add_replica(options, group)
        writer = stack.enter_context(contextlib.closing(group.leader().client()))
        readers = [stack.enter_context(reader_of(member)) for member in group.followers()]
        for number in range(100):
            value = b"%d" % number
            if number % 2:
                equal(ask_all(writer, [("SET", "k", value), ("WAIT", 3, 0)]), [b"OK", 3])
            else:
                equal([writer.ask("SET", "k", value), writer.ask("WAIT", 3, 0)], [b"OK", 3])
            equal([reader.ask("GET", "k") for reader in readers], [value] * 3)
        for number in range(10 * options.scripts):
            library = "#!lua name=lib\nredis.register_function('version', function() return %d end)" % number
            ask_all(writer, [("FUNCTION", "LOAD", "REPLACE", library), ("WAIT", 3, 0)])
            equal([reader.ask("FCALL", "version", 0) for reader in readers], [number] * 3)


def a_replica_keeps_its_role(options):
    with Group(options.server, election_ms=1000) as group:
        group.leader().ask("SET", "k", "kept")
        replica = add_replica(options, group)
        first = group.leader()
        expect("read replica" in first.ask("CLUSTER", "HANDOVER", replica.address), "it takes no hand-over")
        first.kill()
        leader = group.leader()
        first.start()
        replica.restart()
        until(lambda: first.state() == replica.state() == "follower", "both follow again")
        equal(role_of(replica, leader), "replica")
        equal([replica.info()[field] for field in ("group_replica", "slave_priority")], ["1", "0"])
        until(lambda: leader.ask("CLUSTER", "NODES").count(b"slave,nofailover ") == 1, "CLUSTER NODES marks it")
        until(lambda: repr(leader.ask("CLUSTER", "SHARDS")).count("online") == 4, "CLUSTER SHARDS lists it")

        replica.end()
        replica.arguments += ["--group-replica", "no"]
        status, said = run(*replica.command())
        expect(status != 0 and "has joined as a read replica" in said, said)
        status, said = run(*replica.command(), "--group-replica", "yes", "--group-join", "", "--group", replica.address)
        expect(status != 0 and "cannot found a group" in said, said)
        replica.wipe()
        replica.start()
        equal(role_of(replica, group.settle()), "follower")
        group.digest()


def the_group_does_not_depend_on_its_replicas(options):
    cli = os.path.join(os.path.dirname(options.server), "blitzdb-cli")
    with Group(options.server, size=1, election_ms=500) as group:
        leader = group.leader()
        invited = group.newcomer("--group-replica", "yes")
        if os.path.exists(cli):
            status, said = run(cli, "-p", str(leader.port), "cluster", "add", invited.address)
            expect(status == 0 and "is a read replica" in said, said)
        else:
            equal(leader.ask("CLUSTER", "MEMBER", "ADD", invited.address), b"OK")
        paused = add_replica(options, group)
        invited.kill()
        paused.pause()
        term = leader.info()["group_term"]
        until(lambda: leader.ask("INCR", "k") > 0 and leader.ask("CLUSTER", "NODES").count(b",fail") == 2, "both fail")
        with contextlib.closing(leader.client()) as writer:
            equal(ask_all(writer, [("SET", "k", 0), ("WAIT", 1, 10)]), [b"OK", 0])
            paused.resume()
            equal(writer.ask("WAIT", 1, 0), 1)
        equal(leader.info()["group_term"], term)
        if os.path.exists(cli):
            status, said = until(lambda: (result := run(cli, "-p", str(leader.port), "cluster", "status"))
                                 and " replica  " in result[1] and result, "one read replica is ready")
            expect(status == 0 and "unreachable" in said and "(read replica" in said, said)


def a_removed_replica_says_so(options):
    with Group(options.server, size=1, election_ms=500) as group:
        leader = group.leader()
        replica = add_replica(options, group)
        replica.end()
        equal(leader.ask("CLUSTER", "MEMBER", "REMOVE", replica.address), b"OK")
        replica.start()
        until(lambda: "was removed from its group" in replica.said(), "the replica warns")
        until(lambda: str(replica.ask("GET", "k")).endswith(leader.address), "the replica redirects")
        info = replica.info("replication")
        equal((info["group_state"], info["master_link_status"]), ("removed", "down"))
        equal(replica.ask("ROLE")[3], b"connect")


def a_removed_member_closes_its_subscribers(options):
    with Group(options.server, election_ms=1000) as group, contextlib.closing(group.followers()[0].client()) as subscriber:
        removed = group.followers()[0]
        subscriber.ask("SUBSCRIBE", "news")
        equal(group.leader().ask("CLUSTER", "MEMBER", "REMOVE", removed.address), b"OK")
        equal(subscriber.connection.recv(1), b"")
        expect("was removed" in removed.ask("PSUBSCRIBE", "*"), "a new subscriber is told why it would get nothing")


def an_old_leader_promotes_no_replica(options):
    with Group(options.old, size=1, election_ms=1000) as group:
        old = group.leader()
        replica = add_replica(options, group)
        voter = group.new_member("--group-join", old.address)
        voter.program = options.server
        group.members.append(voter)
        voter.start()
        until(lambda: role_of(voter, old) == "follower", "the member that joined later is promoted")
        equal(role_of(replica, old), "joining")
        cli = os.path.join(os.path.dirname(options.server), "blitzdb-cli")
        if os.path.exists(cli):
            until(lambda: run(cli, "-p", str(old.port), "cluster", "status")[0] == 0, "the group is ready")
        until(lambda: old.ask("CLUSTER", "HANDOVER", voter.address) == b"OK", "the new version leads")
        equal(role_of(replica, group.leader()), "replica")
        with contextlib.closing(voter.client()) as writer:
            equal(ask_all(writer, [("SET", "k", 1), ("WAIT", 2, 0)]), [b"OK", 2])


CASES = [members_that_wait_has_counted_return_the_write, a_replica_keeps_its_role,
         the_group_does_not_depend_on_its_replicas, a_removed_replica_says_so, a_removed_member_closes_its_subscribers]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--old", help="the server of release 0.1.1")
    parser.add_argument("--scripts", type=int, default=1)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    cases = CASES + [scripts_run_until_they_write, an_endless_script_holds_up_no_new_leader,
                     a_script_that_would_hold_up_a_follower_is_redirected] * options.scripts
    cases += [an_old_leader_promotes_no_replica] * bool(options.old)
    chosen = [case for case in cases if not options.cases or case.__name__ in options.cases]
    with concurrent.futures.ThreadPoolExecutor() as pool:  # the cases mostly wait for timers
        for case, outcome in [(case, pool.submit(case, options)) for case in chosen]:
            outcome.result()
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
