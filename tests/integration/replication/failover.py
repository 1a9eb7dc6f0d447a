#!/usr/bin/python3
"""Checks that a Raft group on separate machines keeps its guarantees to third-party clients under faults.

    failover.py --server build/dev/bin/blitzdb-server

First the leader suffers one fault after another, and each fault lasts until every client works again. Then members are
added, removed, replaced and restarted, all are killed, and a majority is lost. In the end all members hold the same
data, no acknowledged write is lost or duplicated, no read was stale, and no command that got an error took effect.
Times are only reported. The test needs root or user namespaces, haproxy, npm and redis-py 6 or later, and exits with
status 77 without them.
"""

import argparse
import collections
import contextlib
import itertools
import math
import os
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
from clients import SKIPPED, install_node_clients, need  # noqa: E402
from failover_ledger import LIST, check_itself, untruths  # noqa: E402
from failover_load import Load  # noqa: E402
from failover_machines import FAULTS, Machine, SmallMachine, lay_network  # noqa: E402
from faults_disk import mount_in_namespace  # noqa: E402
from group_process import Group, ask_all, until  # noqa: E402
from server_process import TIMEOUT_S  # noqa: E402
from wire import expect  # noqa: E402

SETTINGS = ("--protected-mode", "no", "--group-secret", "known-to-the-members-only")


class Trial:
    """A group under load, and a spare machine."""

    def __init__(self, group, load, modules):
        self.group, self.load = group, load
        self.pauses = collections.defaultdict(list)
        self.founders = list(group.members)
        self.spare = group.new_member()
        group.members.append(self.spare)
        load.start(group.members, modules)
        for member in self.founders:
            load.stay_with(member)

    @contextlib.contextmanager
    def event(self, name):
        """Records the time without writes, from the start of the event until all clients have recovered."""
        self.load.rush()
        begin = time.monotonic()
        try:
            yield
            self.group.settle()
            self.load.wait_for_clients()
        except AssertionError as error:
            raise AssertionError("%s: %s" % (name, error)) from error
        self.pauses[name].append(self.load.pauses(begin))

    def insist(self, commands):
        """Sends commands that are safe to repeat to the current leader, and returns the replies."""

        def replies():
            leader = self.group.leader()
            return leader.attempt(lambda: ask_all(leader.client(), commands))

        return until(replies, "the leader answers")

    def fail_over(self, fault):
        leader = self.group.leader()
        others = [member for member in self.founders if member is not leader]
        with self.event(fault.__name__), fault(leader, others):
            self.group.leader(but=leader)
            self.load.wait_for_clients()

    def order(self, is_done, *words):
        """Sends an admin request. It is repeated only if an election interrupts it, as may happen on a busy machine."""
        while not is_done(leader := self.group.settle()):
            term = leader.info()["group_term"]
            reply = leader.attempt(lambda: leader.ask("CLUSTER", *words))
            if reply == b"OK":
                return
            expect(self.group.leader().info()["group_term"] != term, "%s answered %s" % (words, reply))

    def hand_over(self):
        heir = self.group.followers()[0]
        self.order(lambda leader: leader is heir, "HANDOVER", heir.address)

    def join(self, member):
        member.arguments = [*self.spare.arguments, "--group-join", self.group.leader().address]
        member.start()
        self.group.settle()

    def add(self):
        self.join(self.spare)

    def remove(self):
        self.order(lambda leader: leader is not self.spare, "HANDOVER")
        self.order(lambda leader: self.spare.address not in leader.peers(), "MEMBER", "REMOVE", self.spare.address)
        self.spare.end()
        expect(len(self.group.leader().peers()) == len(self.founders), "the founders are left")

    def replace(self):
        member = self.group.followers()[0]
        member.wipe()
        member.start()

    def rolling_restart(self):
        for member in self.founders:
            member.restart()
            self.group.settle()

    def all_killed(self):
        for member in self.founders:
            member.process.kill()
        for member in self.founders:
            member.wait()
            member.start()

    def majority_lost(self):
        """The member that was the leader until the end has every acknowledged write."""
        survivor = self.group.leader()
        lost = [member for member in self.founders if member is not survivor]
        for member in lost:
            member.wipe()
        survivor.end()
        done = subprocess.run([*survivor.command(), "--group-recover", "yes"], capture_output=True, timeout=TIMEOUT_S)
        expect(done.returncode == 0, "the recovery: %s" % done)
        survivor.start()
        for member in lost:
            self.join(member)

    def operate(self):
        steps = self.hand_over, self.add, self.remove, self.replace, self.rolling_restart
        for step in (*steps, self.all_killed, self.majority_lost):
            with self.event(step.__name__):
                step()

    def add_with_image(self, mebibytes):
        def has_image(member):
            sizes = member.attempt(lambda: [path.stat().st_size for path in Path(member.data).rglob("*")])
            return sizes and max(sizes) > mebibytes << 20

        with self.event("fill"):
            for number in range(mebibytes):
                self.insist([("SET", f"{number}:{part}", os.urandom(1 << 16)) for part in range(16)])
        with self.event("save"):
            leader = self.group.leader()
            until(lambda: leader.ask("SAVE") == b"OK" and has_image(leader), "the image is written")
        with self.event("add"):
            self.add()
        expect(has_image(self.spare), "the new member has got the image")

    def report(self):
        print("| seconds without writes, p50 / p99 | times | the group | %s |" % " | ".join(
            client.name for client in self.load.clients))
        print("|---" * (3 + len(self.load.clients)) + "|")
        for name, rows in self.pauses.items():
            ranks = [math.ceil(share * len(rows)) - 1 for share in (0.5, 0.99)]
            cells = [" / ".join("%.2f" % sorted(column)[rank] for rank in ranks) for column in zip(*rows)]
            print("| %s | %d | %s |" % (name.replace("_", " "), len(rows), " | ".join(cells)))

    def judge(self):
        calls = self.load.finish()
        self.group.digest()
        keys = {call.words[1] for call in calls} - {LIST}
        tokens, counts = self.insist([("LRANGE", LIST, 0, -1), ("MGET", *keys)])
        counters = {key: int(count or 0) for key, count in zip(keys, counts)}
        found = untruths(calls, [token.decode() for token in tokens], counters)
        print("calls:", dict(collections.Counter(call.outcome for call in calls)))
        expect(not found, "%s, such as %s" % (collections.Counter(verdict for verdict, _ in found), found[:5]))
        print("lost writes 0, stale reads 0, doubled increments 0, done despite an error 0\n")


def run(options):
    faults = [fault for fault in FAULTS if options.fault in (None, fault.__name__)]
    machine = Machine if options.image_mib else SmallMachine
    with Group(options.server, *SETTINGS, election_ms=500, member=machine) as group, Load(options.pause_ms / 1000) as load:
        trial = Trial(group, load, options.modules)
        load.callback(trial.report)
        if options.image_mib:
            trial.add_with_image(options.image_mib)
        else:
            deadline = time.monotonic() + options.seconds
            for fault in itertools.islice(itertools.cycle(faults), options.failovers):
                if time.monotonic() < deadline:
                    trial.fail_over(fault)
            trial.operate()
        trial.judge()


def need_clients(options):
    os.environ["PATH"] += ":/usr/sbin"
    need("haproxy")
    need("ip")
    install_node_clients(options.modules)
    sys.path.insert(0, options.redis_py)
    with contextlib.suppress(ImportError):
        import redis

        if redis.VERSION >= (6,):
            return
    print("redis-py 6 or later is not installed; tests/run.sh installs it where micromamba is")
    sys.exit(SKIPPED)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--modules", default="build/dev/tests/clients", help="the clients from npm are installed here")
    parser.add_argument("--redis-py", default="build/redis-py", help="is searched before the system's modules")
    parser.add_argument("--failovers", type=int, default=20)
    parser.add_argument("--seconds", type=float, default=math.inf, help="after which no more failovers begin")
    parser.add_argument("--fault", choices=[fault.__name__ for fault in FAULTS], help="only this one")
    parser.add_argument("--pause-ms", type=float, default=25, help="of each client between its calls")
    parser.add_argument("--image-mib", type=int, help="instead of all that: a member joins a group that holds so much")
    options = parser.parse_args()
    need_clients(options)
    status = mount_in_namespace("--net")
    if status is not None:
        sys.exit(status)
    check_itself()
    lay_network()
    run(options)


if __name__ == "__main__":
    main()
