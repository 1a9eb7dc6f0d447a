"""Migrates slots among three groups during network partitions: sharding_partitions.py SERVER [--rounds N] [--tls 0]

A migration may be aborted or completed. Either way each slot has one owner, and no increment is lost or duplicated.
"""

import argparse
import contextlib
import sys

from certificates import Certificates
from failover_machines import Machine, lay_network, partitioned
from faults_disk import mount_in_namespace
from group_process import Group, until
from sharding import ALL, Ledger, Load, fill, info, meet, ranges, same

KEYS, COUNTERS = 1000, 20
SETTINGS = ("--group-secret", "what-only-members-know", "--threads", 1)


def cut_leader(group, everybody):
    leader = group.leader()
    with partitioned(leader, [member for member in everybody if member is not leader]):
        group.leader(but=leader)


def cut_giver(source, _, everybody):
    cut_leader(source, everybody)


def cut_taker(_, target, everybody):
    cut_leader(target, everybody)


def cut_between(source, target, _):
    """Partitions the source from the target. The third group still reaches both."""
    with contextlib.ExitStack() as cuts:
        for member in (source.leader(), *source.followers()):
            cuts.enter_context(partitioned(member, (target.leader(), *target.followers())))
        until(lambda: b"master,fail" in source.leader().ask("CLUSTER", "NODES"), "the other group is missed")


def order_move(source, target):
    giver = source.leader()
    return giver.attempt(lambda: giver.ask("CLUSTER", "MOVE", *ALL, target.leader().address)) == b"OK"


def finish_move(source, target, groups):
    def is_over():
        order_move(source, target)  # refused, unless the previous migration was aborted
        leaders = [group.leader() for group in groups]
        return all(ranges(one) == [(*ALL, target.leader().port)] and info(one, "move_state") == "none" for one in leaders)

    until(lambda: source.members[0].attempt(is_over), "all know the new owner")


def go_round(groups, rounds):
    everybody = [member for group in groups for member in group.members]
    ledger = Ledger(everybody)
    with Load(ledger) as load:
        for turn, cut in enumerate((cut_giver, cut_taker, cut_between) * rounds):
            source, target = groups[turn % 3], groups[(turn + 1) % 3]
            until(lambda: order_move(source, target), "the move begins")
            cut(source, target, everybody)
            finish_move(source, target, groups)
            load.go_on()
    for step in range(COUNTERS):
        ledger(step)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("server")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--tls", type=int, default=1)
    options = parser.parse_args()
    status = mount_in_namespace("--net")
    if status is not None:
        sys.exit(status)
    lay_network()
    with contextlib.ExitStack() as stack:
        tls = ("--group-tls", "yes", *stack.enter_context(Certificates()).server_arguments(0)) if options.tls else ()
        groups = [stack.enter_context(Group(options.server, *SETTINGS, *tls, election_ms=1000, member=Machine)) for _ in range(3)]
        fill(groups[0].leader(), KEYS)
        for group in groups[1:]:
            until(lambda: meet(groups[0].leader(), group.leader()) == b"OK", "they have met")
        go_round(groups, options.rounds)
        same([group.settle().ask("DBSIZE") for group in groups], [KEYS + COUNTERS, 0, 0])


if __name__ == "__main__":
    main()
