#!/usr/bin/python3
"""A leader's lease holds across restarts of its followers, and ends when the leader's machine is suspended.

    group_leases.py --server build/dev/bin/blitzdb-server --suspend build/dev/lib/libsuspend_clock.so [CASE ...]
"""

import argparse
import os
import sys
import time

sys.dont_write_bytecode = True
from group_process import Group, Member, until  # noqa: E402
from wire import Failure, expect  # noqa: E402

LONG_TIMEOUT_MS = 4000


def restarted_followers_keep_their_promise(options):
    """The time is a lower bound that the protocol guarantees, so a slow machine cannot fail the test."""
    with Group(options.server, election_ms=LONG_TIMEOUT_MS) as group:
        old = group.leader()
        followers = group.followers()
        old.ask("SET", "key", "old")
        old.pause()
        for follower in followers:
            follower.kill()
            follower.arguments += ["--group-election-timeout", 300]
        restarted = time.monotonic()
        for follower in followers:
            follower.start()
        group.leader()
        waited_ms = (time.monotonic() - restarted) * 1000
        expect(waited_ms >= LONG_TIMEOUT_MS - 1, "a leader was elected after only %d ms" % waited_ms)
        old.kill()


def a_suspend_ends_the_lease(options):
    class SuspendedMember(Member):
        def start(self):
            self.suspend_file = os.path.join(self.folder, "suspended")
            environment = dict(os.environ, LD_PRELOAD=os.path.abspath(options.suspend), SUSPEND_FILE=self.suspend_file)
            environment["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
            super().start(env=environment)

        def suspend(self):
            open(self.suspend_file, "wb").close()

    with Group(options.server, election_ms=1000, member=SuspendedMember) as group:
        leader = group.leader()
        followers = group.followers()
        leader.ask("SET", "key", "old")
        for follower in followers:
            follower.pause()
        leader.suspend()
        reply = leader.attempt(lambda: leader.ask("GET", "key"))
        expect(reply is None or isinstance(reply, Failure), "the leader answered %r with a lease from before" % reply)

        # The two clocks of this member now differ by an hour, and it must still serve as the leader and as a follower.
        for follower in followers:
            follower.resume()
        until(lambda: group.settle().ask("CLUSTER", "HANDOVER", leader.address) == b"OK", "it leads again")
        expect(leader.ask("GET", "key") == b"old", "a leader whose machine was suspended earlier serves reads")
        successor = group.followers()[0]
        until(lambda: group.settle().ask("CLUSTER", "HANDOVER", successor.address) == b"OK", "it follows again")
        until(lambda: 0 <= int(leader.info().get("group_lag_ms", -1)) < 60000, "it reports a true lag")


def a_former_leader_remembers_its_followers(options):
    with Group(options.server, election_ms=500) as group:
        leader, (early, late) = group.leader(), group.followers()
        early.kill()
        until(lambda: int(leader.peers()[early.address]["silent_ms"]) > 300, "one follower is silent")
        expect(leader.ask("SET", "key", "new") == b"OK", "the other follower completes the quorum")
        late.kill()
        until(lambda: leader.state() != "leader", "the leader steps down")
        peers = leader.peers()
        first, second = peers[early.address], peers[late.address]
        expect(int(first["silent_ms"]) >= int(second["silent_ms"]) + 300, "wrong silences: %r" % peers)
        expect(int(first["position"]) < int(second["position"]), "wrong positions: %r" % peers)


def a_dead_follower_never_appears_to_recover(options):
    """A silence that fell between two reports of the leader would make the Sentinel flag `s_down` flap."""
    with Group(options.server, election_ms=300) as group:
        group.settle()
        dead, observer = group.followers()
        dead.kill()
        longest_by_term = {}

        def is_long_dead():
            info = observer.info()
            [line] = [value for value in info.values() if value.startswith("address=%s,role=" % dead.address)]
            silent_ms, term = int(line.rpartition("=")[2]), info["group_term"]
            if info["group_state"] == "follower" and silent_ms > 300:
                expect(silent_ms >= longest_by_term.get(term, 0), "the silence fell to %d ms" % silent_ms)
                longest_by_term[term] = silent_ms
            return silent_ms > 1200

        until(is_long_dead, "the leader has reported the silence several times", pause_max_s=0.005)


CASES = [
    restarted_followers_keep_their_promise,
    a_suspend_ends_the_lease,
    a_former_leader_remembers_its_followers,
    a_dead_follower_never_appears_to_recover,
]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--suspend", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for case in CASES:
        if not options.cases or case.__name__ in options.cases:
            case(options)
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
