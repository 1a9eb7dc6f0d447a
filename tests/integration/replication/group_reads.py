#!/usr/bin/python3
"""A read on the leader waits for the uncommitted changes that it may have seen, and for no others.

    group_reads.py --server build/dev/bin/blitzdb-server --gate build/dev/lib/libsync_gate.so [--scripts 0]

The group has one member, and commits nothing while its syncs are held. It has one worker, so a command that was sent
earlier has run, and its reply has been sent or held, once another client has had two replies.
"""

import argparse
import contextlib
import select
import sys

sys.dont_write_bytecode = True
from gated_member import gated_member  # noqa: E402
from group_process import Group, ask_all  # noqa: E402
from wire import encode, expect  # noqa: E402

SETTINGS = ("--threads", 1, "--group-reads", "local")  # A lease could expire while the syncs are held.
DATA = ["FLUSHALL", "SET cold 1", "HSET hash field 1", "SET hot old", "RPUSH list a", "SET weight:a 1", "RPUSH queue job"]
COLD_READS = {"GET cold": b"1", "MGET cold absent": [b"1", None], "HGET hash field": b"1", "EXISTS absent": 0}

# Each case has pipelines that write, each on its own connection, and pipelines that must wait, with their last replies.
CASES = [
    (["SET hot new"], {"GET hot": b"new", "MGET cold hot": [b"1", b"new"], "GET cold; GET cold; GET hot": b"new"}),
    (["SET hot new"], {"GET hot; GET cold": b"1", "SET other 1; GET cold": b"1", "SET cold 2 NX": None}),
    (["SET hot longer"], {"STRLEN hot": 6, "MULTI; GET hot; EXEC": [b"longer"], "WATCH hot": b"OK"}),
    (["DEL hot"], {"GET hot": None, "DBSIZE": 5, "KEYS ho*": [], "SCAN 0 MATCH ho* COUNT 100000": [b"0", []]}),
    (["PEXPIREAT hot 1"], {"EXISTS hot": 0}),
    (["PEXPIREAT hot 99999999999999"], {"PEXPIRETIME hot": 99999999999999}),
    (["RENAME hot renamed"], {"GET hot": None, "GET renamed": b"old"}),
    (["COPY list copy"], {"LLEN copy": 1}),
    (["MOVE hot 1"], {"GET hot": None, "SELECT 1; GET hot": b"old"}),
    (["MULTI; SET hot new; RPUSH list b; EXEC"], {"GET hot": b"new", "LLEN list": 2}),
    (["SET weight:a 2"], {"SORT_RO list BY nosort GET weight:*": [b"2"]}),
    (["BLMOVE empty queue LEFT LEFT 0", "RPUSH empty first"], {"LINDEX queue 0": b"first", "LLEN empty": 0}),
    (["MSET " + " ".join(f"key:{i} {i}" for i in range(20))], {"GET key:19": b"19"}),
]
SCRIPT_CASES = [
    (["EVAL return(redis.call('SET','hot','new')) 0"], {"GET hot": b"new", "EVAL_RO return(redis.call('GET','hot')) 0": b"new"}),
]
# These changes affect every key.
WIDE_CASES = [(["FLUSHALL"], {"GET cold": None}), (["SWAPDB 0 1"], {"GET cold": None, "SELECT 1; GET cold": b"1"})]


class Pipeline:
    """Commands that have run on a connection of their own."""

    def __init__(self, leader, text, witness):
        self.text = text
        self.commands = [command.split() for command in text.split(";")]
        self.client = leader.client()
        self.client.connection.sendall(b"".join(encode(*command) for command in self.commands))
        witness.ask("PING")
        witness.ask("PING")

    def has_reply(self):
        return bool(select.select([self.client.connection], [], [], 0)[0])

    def last_reply(self):
        with contextlib.closing(self.client):
            return [self.client.read() for _ in self.commands][-1]


def check(group, witness, case, cold_reads):
    writes, reads = case
    leader = group.leader()
    ask_all(witness, [command.split() for command in DATA])
    with leader.syncs_held():
        waiting = [Pipeline(leader, text, witness) for text in [*writes, *reads]]
        for text, expected in cold_reads.items():
            expect(witness.ask(*text.split()) == expected, f"{text} is answered beside {writes}")
        if cold_reads:
            expect(ask_all(witness, [("GET", "cold")] * 3) == [b"1"] * 3, f"a pipeline is answered beside {writes}")
        for pipeline in waiting:
            expect(not pipeline.has_reply(), f"{pipeline.text} was answered before {writes} was committed")
    for pipeline in waiting:
        reply = pipeline.last_reply()
        expect(reply == reads.get(pipeline.text, reply), f"{pipeline.text} answered {reply!r} after {writes}")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True)
    parser.add_argument("--scripts", type=int, default=1)
    options = parser.parse_args()
    with Group(options.server, *SETTINGS, size=1, member=gated_member(options.gate)) as group:
        with contextlib.closing(group.leader().client()) as witness:
            for case in CASES + SCRIPT_CASES * options.scripts:
                check(group, witness, case, COLD_READS)
            for case in WIDE_CASES:
                check(group, witness, case, {})
    print("passed")


if __name__ == "__main__":
    main()
