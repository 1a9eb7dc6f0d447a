#!/usr/bin/env python3
"""The setting `databases`, flushes and the keys of a slot: databases.py --server PROGRAM"""
import argparse
import tempfile

from attack_tools import wait_until
from group_process import Group
from server_process import ServerProcess, stopped_at_end
from wire import Failure, client_of, expect

MANY = 20000  # A flush of this many keys is offloaded from the thread of its client.


def fill(client, count):
    for first in range(0, count, 1000):
        client.ask("MSET", *(word for number in range(first, first + 1000) for word in (b"key:%d" % number, b"value")))


def memory_field(client, name):
    return int(client.ask("INFO", "memory").split(name + b":")[1].split()[0])


def high_databases_are_kept(program, folder):
    settings = ("--dir", folder, "--appendonly", "yes")
    with stopped_at_end(ServerProcess(program, *settings, "--databases", "1024")) as server:
        client = client_of(server)
        expect(isinstance(client.ask("SELECT", 1024), Failure), "database 1024 does not exist")
        for words in (("MULTI",), ("SELECT", 1023), ("SET", "k", "last"), ("COPY", "k", "k", "DB", 256), ("EXEC",)):
            client.ask(*words)
        expect(b" db=1023 " in client.ask("CLIENT", "INFO"), "the client is in the last database")
        client.ask("EVAL", "redis.call('SELECT', 256) redis.call('MOVE', 'k', 300)", 0)
        client.ask("SWAPDB", 300, 2)
        expect(b"db1023:keys=1," in client.ask("INFO", "keyspace"), "INFO has the last database")

    status, refusal = server.refuse("--port", "0", *settings)
    expect(status == 1 and "at least 1024" in refusal, "too few databases are refused: " + refusal)

    with stopped_at_end(ServerProcess(program, *settings, "--databases", "1024")) as server:
        client = client_of(server)
        for database, value in ((1023, b"last"), (2, b"last"), (256, None), (300, None), (0, None)):
            client.ask("SELECT", database)
            expect(client.ask("GET", "k") == value, "database %d after the restart" % database)


def one_database_is_enough(program):
    with stopped_at_end(ServerProcess(program, "--databases", "1")) as server:
        client = client_of(server)
        for words in (("SELECT", 1), ("SWAPDB", 0, 1), ("MOVE", "k", 1), ("COPY", "k", "l", "DB", 1)):
            expect("out of range" in str(client.ask(*words)), "%r is out of range" % (words,))
        for words in (("MULTI",), ("SELECT", 1), ("SET", "k", "v")):
            client.ask(*words)
        expect(client.ask("EXEC")[1] == b"OK" and client.ask("GET", "k") == b"v", "a refused SELECT changes nothing")


def flushes_free_their_memory(program):
    with stopped_at_end(ServerProcess(program)) as server:
        client, other = client_of(server), client_of(server)
        other.ask("SELECT", 1)
        other.ask("SET", "stays", "v")
        fill(client, MANY)
        expect(client.ask("FLUSHDB") == b"OK" and client.ask("DBSIZE") == 0, "FLUSHDB")
        expect(memory_field(client, b"lazyfree_pending_objects") == 0, "FLUSHDB has freed the keys before its reply")
        for flush in ([("FLUSHDB", "ASYNC")], [("MULTI",), ("FLUSHDB",), ("EXEC",)]):
            fill(client, MANY)
            for words in flush:
                client.ask(*words)
            expect(client.ask("DBSIZE") == 0, "%r removes the keys at once" % flush)
            wait_until(lambda: memory_field(client, b"lazyfree_pending_objects") == 0, "the keys are freed")
        expect(other.ask("KEYS", "*") == [b"stays"], "the other database keeps its key")


def a_group_counts_the_keys_of_a_slot(program):
    with Group(program) as group:
        leader = group.leader()
        slot = leader.ask("CLUSTER", "KEYSLOT", "t")
        leader.ask("MSET", "{t}a", 1, "{t}b", 2, "{t}c", 3)
        leader.ask("DEL", "{t}c")
        for member in [leader] + group.followers():
            wait_until(lambda: member.ask("CLUSTER", "COUNTKEYSINSLOT", slot) == 2, "the slot has two keys")
        expect(sorted(leader.ask("CLUSTER", "GETKEYSINSLOT", slot, 10)) == [b"{t}a", b"{t}b"], "the keys of the slot")
        expect(leader.ask("CLUSTER", "GETKEYSINSLOT", slot + 1, 10) == [], "the next slot is empty")


def a_member_warns_of_hidden_keys(program):
    with Group(program, "--databases", "8", size=1) as group:
        leader = group.leader()
        client = leader.client()
        for words in (("SET", "k", "v"), ("SWAPDB", 0, 5)):
            expect(client.ask(*words) == b"OK", "%r" % (words,))
        expect("databases in a server" not in leader.said(), "a member with enough databases does not warn")
        leader.arguments += ["--databases", "2"]
        leader.restart()
        wait_until(lambda: "(databases in a server) to at least 6" in leader.said(), "the member names the setting")


def a_group_explains_a_refused_database(program):
    """The leader cannot know the version of a member that is down."""
    with Group(program, "--databases", "32") as group:
        group.followers()[0].end()
        leader = group.leader()
        leader.restart()
        client = group.leader().client()
        client.ask("SELECT", 16)
        wait_until(lambda: "only after every member" in str(client.ask("SET", "k", "v")), "the refusal names its cause")


def main(program):
    with tempfile.TemporaryDirectory() as folder:
        high_databases_are_kept(program, folder)
    one_database_is_enough(program)
    flushes_free_their_memory(program)
    a_group_counts_the_keys_of_a_slot(program)
    a_member_warns_of_hidden_keys(program)
    a_group_explains_a_refused_database(program)


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    main(parser.parse_args().server)
